#ifndef DAYBOOK_CONSOLE_INTERNAL_PROCESS_STEPS_H_
#define DAYBOOK_CONSOLE_INTERNAL_PROCESS_STEPS_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/console/internal/source.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/v1/saga.pb.h"

// Reads the past of a process instance from its stream. Thread safety: as Source.
namespace daybook::console::internal {

// The reason of process::CallRefusedError.
inline constexpr std::string_view kRefusedReason = "CALL_REFUSED";

struct StoredStep {
  Revision revision;
  Timestamp recorded_at;
  v1::ProcessAdvanced event;

  // An event that was not handled leaves the state as it was, and does not repeat it.
  bool has_state() const { return event.error().empty() && !event.ignored(); }
};

inline std::string_view CategoryOf(std::string_view stream) { return stream.substr(0, stream.find('/')); }
// Returns the message type of the states of a process manager's instances; "" if it is not known.
std::string_view InstanceType(const Source& source, std::string_view category);
bool IsSaga(const Source& source, std::string_view category);
// Returns an empty state if the bytes are erased or damaged.
v1::SagaState SagaIn(const std::string& state);
bool HasSamePending(const v1::SagaState& one, const v1::SagaState& other);

// Returns up to `limit` events, from the revision `from` backwards. Revision() stands for the last one.
absl::StatusOr<std::vector<StoredStep>> ReadSteps(const Source& source, const StreamId& stream, Revision from,
                                                  std::size_t limit);
// Returns when `saga` reached its pending step. Without one, it is the time of the last event, or Timestamp().
absl::StatusOr<Timestamp> WaitingSince(const Source& source, const StreamId& stream, const v1::SagaState& saga);
// Returns the failed calls that an instance retries itself, and that the runner therefore does not hold. Such an
// instance has reacted to the failure with a deadline at most an hour later, or is already making the call again.
absl::StatusOr<std::vector<process::ProcessFailure>> OwnRetries(const Source& source, const StreamId& stream,
                                                                const v1::ProcessState& state);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_PROCESS_STEPS_H_
