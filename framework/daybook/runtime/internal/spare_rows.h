#ifndef DAYBOOK_RUNTIME_INTERNAL_SPARE_ROWS_H_
#define DAYBOOK_RUNTIME_INTERNAL_SPARE_ROWS_H_

#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// Hands the rows of committed batches back to the decider, which reuses their memory. Otherwise one thread would
// allocate six blocks for each command, and another would free them. It keeps a few megabytes at most.
//
// Thread safety: Keep from any thread; the rest from the decider's.
class SpareRows {
 public:
  // Takes appends and outcomes out of `batch`. The caller clears what is left.
  void Keep(store::Batch& batch);

  // Fetches what was kept, if the decider is running out of rows.
  void Refill();
  // The row that TakeAppend will give. Rows have their old content.
  store::StreamAppend& NextAppend();
  store::StreamAppend TakeAppend();
  store::OutcomeRow TakeOutcome();

 private:
  struct Rows {
    std::vector<store::StreamAppend> appends;
    std::vector<store::OutcomeRow> outcomes;
  };

  Rows ready_;
  absl::Mutex mu_;
  Rows kept_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_SPARE_ROWS_H_
