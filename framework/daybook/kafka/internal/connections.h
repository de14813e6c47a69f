#ifndef DAYBOOK_KAFKA_INTERNAL_CONNECTIONS_H_
#define DAYBOOK_KAFKA_INTERNAL_CONNECTIONS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/record.h"

namespace daybook::bus::internal {

// A client's connections to brokers, as librdkafka's threads report them, which they do before they hand on anything
// that came over a new one. Its error callback is no substitute: it says nothing if a broker closes a connection.
//
// Thread safety: every method from any thread. It must live as long as librdkafka's threads.
class Connections {
 public:
  // `state`: librdkafka's name for it. Brokers that have no id yet serve no records.
  void OnState(std::int32_t broker, std::string_view state);

  // Where a topic may have been recreated between two fetches.
  struct Interruptions {
    std::set<TopicPartition> rejected;  // a broker has rejected a fetch
    std::set<TopicPartition> resumed;   // fetching has continued after the queue was full
    std::set<std::int32_t> stalled;     // brokers whose fetches were far apart, as when this process was frozen
  };

  void OnRejectedFetch(TopicPartition partition);
  void OnFetchResponse(std::int32_t broker);
  void OnQueueFull();
  void OnFetchingBegins(TopicPartition partition);
  // Sets how long a broker may hold a fetch.
  void SetFetchWait(absl::Duration wait);
  // Returns the interruptions since the last call.
  std::optional<Interruptions> TakeInterruptions();
  // Call it before an assignment whose offsets have just been checked.
  void ForgetPauses();

  // How many were lost.
  std::uint64_t lost() const { return lost_.load(std::memory_order_acquire); }

  // The number of the connection made last. No two connections of this process have the same one.
  std::uint32_t newest() const { return newest_.load(std::memory_order_acquire); }

 private:
  std::atomic<std::uint64_t> lost_ = 0;
  std::atomic<std::uint32_t> newest_ = 0;
  std::atomic<bool> has_interruptions_ = false;
  absl::Mutex mu_;
  Interruptions interruptions_ ABSL_GUARDED_BY(mu_);
  // A full queue also delays the first fetch of other partitions, and librdkafka does not report that.
  bool was_queue_full_ ABSL_GUARDED_BY(mu_) = false;
  absl::Duration fetch_wait_ ABSL_GUARDED_BY(mu_);
  std::map<std::int32_t, absl::Duration> fetched_at_ ABSL_GUARDED_BY(mu_);  // monotonic, by broker
  std::set<std::int32_t> up_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_CONNECTIONS_H_
