#ifndef DAYBOOK_PROJECTION_INTERNAL_FIRST_EVENTS_H_
#define DAYBOOK_PROJECTION_INTERNAL_FIRST_EVENTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/strings.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::projection::internal {

// Where an event of some type can be read again. Thread safety: a value type.
struct EventExample {
  static EventExample Of(const store::EventView& event, PartitionId partition) {
    return {std::string(event.type), std::string(event.stream), partition,
            event.revision.value() + event.count - event.index - 1};
  }

  std::string type;
  std::string stream;
  PartitionId partition;
  std::uint64_t last = 0;  // the revision that ends its command
};

// The first event of each type that this process has projected, live or in a replay. A sample of a large log would
// miss the rare ones. Thread safety: every method from any thread.
class FirstEvents {
 public:
  void Note(const store::EventView& event, PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_) {
    const absl::MutexLock lock(&mu_);
    if (types_.emplace(event.type).second) examples_.push_back(EventExample::Of(event, partition));
  }
  std::vector<EventExample> examples() const ABSL_LOCKS_EXCLUDED(mu_) {
    const absl::MutexLock lock(&mu_);
    return examples_;
  }

 private:
  mutable absl::Mutex mu_;
  StringSet types_ ABSL_GUARDED_BY(mu_);
  std::vector<EventExample> examples_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_FIRST_EVENTS_H_
