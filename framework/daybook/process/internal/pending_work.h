#ifndef DAYBOOK_PROCESS_INTERNAL_PENDING_WORK_H_
#define DAYBOOK_PROCESS_INTERNAL_PENDING_WORK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/timestamp.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/event_store.h"
#include "daybook/v1/process.pb.h"

// Answers other modules' questions about pending work, so that they need not know how it is stored. A to-do list lags
// behind the log. Thread safety: free functions.
namespace daybook::process::internal {

enum class WorkKind : std::uint8_t { kInput, kCommand, kCall, kDeadline, kLetter };

struct ListedWork {
  std::string process_key;
  bool is_stuck = false;  // it is a deadline that only a stuck saga has
  LogPlace input = {};    // of an event to handle
};
// Returns whether to continue.
using WorkVisitor = absl::FunctionRef<absl::StatusOr<bool>(const ListedWork&)>;

// Visits each piece of work, so an instance can come repeatedly. Deadlines come in the order of their times.
absl::Status VisitWork(const projection::ReadModel& list, WorkKind kind, WorkVisitor visit);
// These two visit instances in the order of their keys, from `first` on.
absl::Status VisitStarted(const projection::ReadModel& list, const std::string& first, WorkVisitor visit);
absl::Status VisitStuckSagas(const projection::ReadModel& list, const std::string& first, WorkVisitor visit);
// Visits the sagas that wait for their next attempt. No event may be later than `latest`.
absl::Status VisitBackoffs(const projection::ReadModel& list, Timestamp latest, WorkVisitor visit);
// Visits each saga once that is stuck, or waits for its next attempt. `list` must be a snapshot.
absl::Status VisitRetryingSagas(const projection::ReadModel& list, WorkVisitor visit);

// Returns an outbox's dead letters, in no useful order.
absl::StatusOr<std::vector<v1::TodoLetter>> ListLetters(const projection::ReadModel& list, std::size_t count_max);

// Returns whether the event at this place waits to be handled.
absl::StatusOr<bool> HasInput(const projection::ReadModel& list, const LogPlace& place);
// Lowers each stream's entry to its first revision that waits to be handled.
absl::Status FindFirstInputs(const projection::ReadModel& list, std::map<std::string, std::uint64_t>& revisions);

// kUnavailable: the outbox may still read the event at this position, or an earlier one of its stream.
absl::Status CheckOutboxHasPassed(store::EventStore& log, std::string_view outbox, Position position);

// Returns the instance's own state, serialized. That of an outbox is an OutboxState.
std::string OwnStateOf(const v1::ProcessState& process);

// The pending work of one instance, with its payloads. It includes an outbox's dead letters.
struct InstanceWork {
  std::vector<v1::SentCommand> commands;  // with those of timers
  std::vector<v1::SentCall> calls;
  bool has_deadlines = false;
  LogPlaces handled;  // its last inputs
};
enum class InstanceKind : std::uint8_t { kProcess, kOutbox };
absl::StatusOr<InstanceWork> ReadInstanceWork(store::EventStore& log, const StreamId& instance, InstanceKind kind);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_PENDING_WORK_H_
