#ifndef DAYBOOK_CLUSTER_INTERNAL_PEER_LOGS_H_
#define DAYBOOK_CLUSTER_INTERNAL_PEER_LOGS_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/forwarding/internal/remote_event_store.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::cluster::internal {

using LogPage = std::shared_ptr<const v1::LogReply>;

// A subscription's request for its next page. After PeerLogs::Request, only PeerLogs touches it.
struct PageRequest {
  v1::LogQuery query;
  absl::Duration interval;  // grows while the log is idle
  absl::Duration due;       // on the monotonic clock
  std::shared_ptr<daybook::internal::Waker> waker;
  absl::StatusOr<LogPage> result = LogPage();
};

// Reads the logs of which this instance has no replica from their leaders or other holders (log_server.h).
//
// One thread polls each peer. A poll asks for the ends of all its logs, and for all pages and barriers that are due.
// The number of calls therefore depends on neither the load nor the number of readers.
//
// Thread safety: every method from any thread. Only Query and Stop block.
// Invariants:
//   1. end() never decreases, and covers every event that was returned.
//   2. A barrier passes only when a replica has caught up with the journal after RequestBarrier, and end() includes
//      that.
class PeerLogs : public std::enable_shared_from_this<PeerLogs> {
 public:
  struct Options {
    std::function<absl::Status(const std::string& address, const v1::ReadRequest&, absl::Duration timeout,
                               v1::ReadAnswer&)>
        call;
    std::vector<forwarding::ReplicaLocation> leaders;  // by partition
    std::string build;
    absl::Duration failover_time;  // a partition that is silent for longer is unreachable
    RisingClock* clock = nullptr;  // is set forward to the peers' times, until Stop
  };

  explicit PeerLogs(Options options);
  ~PeerLogs() { Stop(); }
  void Stop();

  // A partition with a replica is not polled. Null: the replica is gone.
  void SetReplica(PartitionId partition, std::shared_ptr<store::EventStore> replica);
  std::shared_ptr<store::EventStore> replica(PartitionId partition) const;

  // Reads from `holder` for as long as `leader` is the last known leader. An empty holder ends that.
  void SetStandIn(PartitionId partition, std::string leader, std::string holder);

  // These are as in store::MovableLog and runtime::Partition.
  Position end(PartitionId partition) const;
  absl::Status CheckReachable(PartitionId partition) const;
  void Expedite(PartitionId partition, Position position);
  std::uint64_t RequestBarrier(PartitionId partition);
  bool HasReachedBarrier(PartitionId partition, std::uint64_t asked) const;

  // Wakes the request's waker once it has a result, or the partition has a replica. Dropping the request cancels it.
  void Request(const std::shared_ptr<PageRequest>& request);
  // Returns null until there are events.
  absl::StatusOr<LogPage> ResultOf(const PageRequest& request) const;

  // Returns the source for reads of single streams. It has no address while the source is known not to respond, so that
  // only the first read blocks its thread.
  forwarding::ReplicaLocation ResponsiveLeader(PartitionId partition);
  // Calls the leader on this thread. It fails at once while the leader is known not to respond.
  absl::StatusOr<LogPage> Query(const v1::LogQuery& query);
  // Returns an unfiltered page of the last second that has this position, or null. Live subscribers share them.
  LogPage RecentPage(PartitionId partition, Position position) const;

 private:
  struct PeerLog {
    std::shared_ptr<store::EventStore> replica;
    std::string address;
    Position end;
    Position end_at_address;  // less than `end` while a stand-in is behind the former source
    std::string absent_leader;
    std::string stand_in;
    absl::Duration heard_at = -absl::InfiniteDuration();  // when the latest successful call began
    absl::Duration due;                                   // of the next poll, if nobody needs one earlier
    absl::Status failure;                                 // of the last poll at `address`, or of a later read
    bool is_reported = false;
    bool is_expedited = false;
    Position awaited;  // requests for events up to here are due at once
    std::uint64_t barriers_asked = 0;
    std::uint64_t barriers_passed = 0;
    std::uint64_t pending_covers = 0;  // the barriers that pass with `pending`
    std::optional<v1::LogBarrier> pending;
    std::vector<std::weak_ptr<PageRequest>> requests;
    std::deque<std::pair<absl::Duration, LogPage>> recent;  // with their expiry
  };
  struct Poller {
    daybook::internal::Waker waker;
    absl::Duration wakes_at;  // guarded by mu_
    std::atomic<bool> has_ended = false;
    std::jthread thread;
  };
  struct Poll;

  std::string SourceOf(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status FailureAt(PartitionId partition, const std::string& address) const ABSL_LOCKS_EXCLUDED(mu_);
  void NoteFailedRead(PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_);
  void WatchLeaders(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  void NoteLeader(PartitionId partition, const std::string& address) ABSL_LOCKS_EXCLUDED(mu_);
  void RunPoller(const std::string& address, Poller& poller, const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  static absl::Duration DueTime(const PeerLog& log);
  void Reschedule(const PeerLog& log) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Poll PlanPoll(const std::string& address) ABSL_LOCKS_EXCLUDED(mu_);
  void Execute(const std::string& address, const Poll& poll) ABSL_LOCKS_EXCLUDED(mu_);
  void Complete(PageRequest& request, const absl::StatusOr<LogPage>& page) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Returns one result for each query, and notes the ends.
  std::vector<absl::StatusOr<LogPage>> Call(const std::string& address, v1::LogQueries queries, absl::Duration timeout)
      ABSL_LOCKS_EXCLUDED(mu_);

  const Options options_;
  const absl::Duration started_at_ = MonotonicNow();
  mutable absl::Mutex mu_;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  absl::Duration grown_at_ ABSL_GUARDED_BY(mu_) = started_at_;  // when any log was last seen to grow
  std::vector<PeerLog> logs_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, std::unique_ptr<Poller>> pollers_ ABSL_GUARDED_BY(mu_);  // by address
  std::jthread watcher_;
};

absl::Status PartitionUnavailable(PartitionId partition, absl::string_view cause);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_PEER_LOGS_H_
