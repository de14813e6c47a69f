#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_COMMAND_SERVICE_WATCH_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_COMMAND_SERVICE_WATCH_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/core/uuid.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/forwarding/internal/command_links.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"
#include "daybook/topics/internal/query/followed_history.h"

namespace daybook::topics::internal {

// The command side that a query service expects.
struct ExpectedCommandSide {
  std::vector<std::string> addresses;
  std::vector<std::string> categories;  // of this program's aggregates; the command side must have one of them
  bool supplies_events = false;
  app::internal::SchemaReader reader = {};  // this program, which must be able to read the command side's events
};

// An event that a query service holds. A record on a topic lacks the stored bytes, so it has an id instead of a tip.
struct HeldEvent {
  store::internal::LogMark mark;
  std::optional<Uuid> id = std::nullopt;
};

// Returns the number of partitions of the first suitable instance. kFailedPrecondition: no address belongs to this
// service. kUnavailable: try again.
absl::StatusOr<std::size_t> PartitionsOfCommandSide(forwarding::CommandLinks& links,
                                                    const ExpectedCommandSide& expected);

// Polls the instances of the command side, and chooses one for each partition: the leader if possible.
//
// Thread safety: every method from any thread. The links and the history outlive it.
// Invariants:
//   1. An instance is chosen only after its log has been compared with the events that this process holds, and its
//      schemas with the program's, and the history has its timelines.
//   2. Requests name the session that was compared, so an instance refuses them after a restart until it is compared
//      again.
class CommandServiceWatch {
 public:
  struct Route {
    std::string address;
    std::uint64_t session = 0;
    std::string loading = {};  // why the instance's first load is incomplete; "" = it is complete
  };

  // Has polled every instance once when it returns.
  CommandServiceWatch(forwarding::CommandLinks& links, ExpectedCommandSide expected, std::size_t partitions,
                      FollowedHistory& history);
  ~CommandServiceWatch();

  // Return OK if commands can be sent to all partitions, or to this one. Otherwise they return the cause, for
  // operators.
  absl::Status health() const;
  absl::Status health(PartitionId partition) const;
  // Returns the instance for commands. While there is none, it returns the last one, or "".
  std::string AddressOf(PartitionId partition) const;
  std::uint64_t SessionOf(const std::string& address) const;

  // Returns the instance for events. kFailedPrecondition: the command side has another log. kUnavailable: try again.
  absl::StatusOr<Route> EventsOf(PartitionId partition) const;
  // Returns the end of the command side's log, or 0 if it is unknown. An unreachable instance's last response counts.
  Position EndOf(PartitionId partition) const;
  // Returns SCHEMA_INCOMPATIBLE if that is why no instance is used.
  absl::Status SchemaConflict() const;
  // Records an event that this process holds.
  void NoteHeld(PartitionId partition, const HeldEvent& event);
  // Returns whether every instance has been polled since the first event of each partition was recorded.
  bool HasCompared() const;
  // Starts to fetch the events after `held`. Pass its error to ExplainFetchError.
  std::unique_ptr<forwarding::PendingFetch> Fetch(const Route& route, PartitionId partition, const HeldEvent& held,
                                                  const store::BatchLimits& limits) const;
  // Returns the end of the log, if it has that event. Errors as ExplainFetchError.
  absl::StatusOr<Position> Verify(const Route& route, PartitionId partition, const HeldEvent& held) const;

 private:
  struct Instance;
  struct Choice {
    const Instance* for_commands = nullptr;
    const Instance* for_events = nullptr;
  };

  void Poll(Instance& instance) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status Compare(Instance& instance, const v1::Copies& described, const std::vector<HeldEvent>& held) const;
  // Identifies an instance whose events cannot be compared, because it has --copies or this service holds none yet.
  absl::Status CompareClusters(const Instance& instance, const v1::Copies& described) const ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status CompareSchemas(Instance& instance) const;
  absl::Status FollowTimelines(const v1::Copies& described);
  std::vector<std::uint64_t> ForeignLogs() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Choose(int partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  forwarding::CommandLinks& links_;
  const ExpectedCommandSide expected_;
  const std::size_t partitions_;
  FollowedHistory& history_;
  std::vector<std::unique_ptr<Instance>> instances_;
  mutable absl::Mutex mu_;
  std::vector<HeldEvent> held_ ABSL_GUARDED_BY(mu_);
  std::vector<Choice> choices_ ABSL_GUARDED_BY(mu_);
  std::list<daybook::internal::PeriodicTask> polls_;  // one for each instance, so that a frozen one delays no other
};

// Adds the next step. kFailedPrecondition (reason HISTORY_CONFLICT): the instance has another log. Every other error
// becomes kUnavailable.
absl::Status ExplainFetchError(const std::string& address, const absl::Status& error);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_COMMAND_SERVICE_WATCH_H_
