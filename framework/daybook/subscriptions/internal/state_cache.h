#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_STATE_CACHE_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_STATE_CACHE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/base/internal/budget.h"
#include "daybook/store/event_store.h"

namespace daybook::subscriptions::internal {

// The states of aggregates at past revisions, for public events that need them. All subscribers share it.
//
// A subscriber reads each stream in order, so the state before an event is usually cached, and only that event is
// applied. Otherwise the stream is replayed. A superseded state stays for a while, for subscribers just behind.
// Thread safety: every method from any thread.
class StateCache {
 public:
  using State = std::shared_ptr<const google::protobuf::Message>;

  // The cache is emptied whenever `rewrites` (EngineCore::rewrites) changes. Null: the log is never rewritten.
  explicit StateCache(const std::atomic<std::uint64_t>* rewrites) : rewrites_(rewrites) {}

  std::uint64_t generation() const { return rewrites_ == nullptr ? 0 : rewrites_->load(); }

  // Returns the state after `event`, which is in `log`. The aggregate's Evolve and upcasters may throw. `read_in` is
  // the generation before the event was read: if it is over, the event may have erased values, and nothing is cached.
  absl::StatusOr<State> After(const store::EventView& event, const app::internal::StateFold& fold,
                              store::EventStore& log, std::uint64_t read_in) ABSL_LOCKS_EXCLUDED(mu_);
  // Returns the state before `event`.
  absl::StatusOr<State> Before(const store::EventView& event, const app::internal::StateFold& fold,
                               store::EventStore& log) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  using Key = std::pair<std::string, Revision>;
  struct Queue {
    std::size_t bytes_max = 0;
    std::size_t bytes = 0;
    std::list<Key> keys;  // the oldest first
  };
  struct Entry {
    State state;
    std::size_t bytes = 0;
    Queue* queue = nullptr;
    std::list<Key>::iterator place;
  };

  // `revision` is that of `event`, or the one before it.
  absl::StatusOr<State> At(Revision revision, const store::EventView& event, const app::internal::StateFold& fold,
                           store::EventStore& log, std::uint64_t read_in) ABSL_LOCKS_EXCLUDED(mu_);
  // Returns the latest cached state of the stream up to the key's revision; {0, null} if there is none.
  std::pair<Revision, State> Nearest(const Key& key, std::uint64_t generation) ABSL_LOCKS_EXCLUDED(mu_);
  void Insert(const Key& key, State state, Revision supersedes, std::uint64_t generation) ABSL_LOCKS_EXCLUDED(mu_);

  const std::atomic<std::uint64_t>* const rewrites_;
  absl::Mutex mu_;
  std::uint64_t generation_ ABSL_GUARDED_BY(mu_) = 0;  // the value of *rewrites_ that the entries belong to
  std::map<Key, Entry> entries_ ABSL_GUARDED_BY(mu_);
  Queue latest_ ABSL_GUARDED_BY(mu_) = {.bytes_max = daybook::internal::FitCache(64 << 20)};
  Queue superseded_ ABSL_GUARDED_BY(mu_) = {.bytes_max = daybook::internal::FitCache(16 << 20)};
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_STATE_CACHE_H_
