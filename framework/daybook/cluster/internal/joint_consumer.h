#ifndef DAYBOOK_CLUSTER_INTERNAL_JOINT_CONSUMER_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOINT_CONSUMER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/consumer.h"

namespace daybook::cluster::internal {

// Reads all partitions of a journal with one consumer, and gives each follower a consumer of its own partition. With a
// real one for each, an instance would have many connections, and each command would cost several fetches.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto joint, JointConsumer::Open(bus, options));
//   for (…) followers.push_back(Follower::Open({.journal = partition}, joint->NewPart(), *store));
//   DAYBOOK_RETURN_IF_ERROR(joint->Start(absl::Seconds(30)));   // until then nothing is read
//
// Thread safety: NewPart and Start from one thread; each part as a bus::Consumer. It outlives the parts.
// Invariants:
//   1. What one part has not polled yet, keeps the others from reading more once it has queue_bytes_max. A part that is
//      assigned nothing, or is gone, keeps nobody.
//   2. An error of one partition is an error of all.
class JointConsumer {
 public:
  static absl::StatusOr<std::unique_ptr<JointConsumer>> Open(bus::Bus& bus, const bus::ConsumerOptions& options);
  ~JointConsumer();

  // It reads what it is assigned before Start: one partition.
  std::unique_ptr<bus::Consumer> NewPart();
  // Errors as bus::Consumer::Assign.
  absl::Status Start(absl::Duration timeout);

 private:
  class Part;
  struct Queued {
    bus::RecordBatch records;  // none: the partition has been read to its end
    std::size_t bytes = 0;
  };
  struct State {
    bus::Start start;
    std::deque<Queued> queue;
    bool has_ended = false;     // and the queue says so
    bool is_caught_up = false;  // and the part has polled that
  };

  JointConsumer(std::unique_ptr<bus::Consumer> reader, std::unique_ptr<bus::Consumer> asker, std::size_t bytes_max)
      : reader_(std::move(reader)), asker_(std::move(asker)), bytes_max_(bytes_max) {}

  void Run(const std::stop_token& stop);
  // What a Kafka client has to say, such as its figures, piles up in memory until somebody polls it.
  void PollAsker() ABSL_LOCKS_EXCLUDED(mu_);
  void Share(bus::RecordBatch batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void NoteEnds(const std::vector<bus::PartitionProgress>& progress) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Add(State& part, Queued next) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::optional<Queued> Take(State& part) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Remove(std::int32_t partition);

  const std::unique_ptr<bus::Consumer> reader_;  // driven by the thread
  const std::unique_ptr<bus::Consumer> asker_;   // reads nothing, so its questions do not wait behind a fetch
  const std::size_t bytes_max_;
  absl::Duration poll_asker_at_;  // used by the thread only

  absl::Mutex mu_;
  bool is_asking_ ABSL_GUARDED_BY(mu_) = false;
  std::map<std::int32_t, State> parts_ ABSL_GUARDED_BY(mu_);  // by partition
  std::size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;                // in all queues
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOINT_CONSUMER_H_
