#ifndef DAYBOOK_PROCESS_INTERNAL_REFUSALS_H_
#define DAYBOOK_PROCESS_INTERNAL_REFUSALS_H_

#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/decision.h"
#include "daybook/process/call.h"
#include "daybook/v1/process.pb.h"

namespace daybook::process::internal {

// The reason of CallRefusedError.
inline constexpr std::string_view kCallRefused = "CALL_REFUSED";

// The status payload of WithResponse.
inline constexpr std::string_view kResponsePayload = "daybook/call-response";
std::string ResponseOf(const absl::Status& error);
// Returns an error that may be logged.
absl::Status WithoutResponse(absl::Status error);

// Whether a command that failed with this error must be retried, because it has no known outcome.
bool IsTransient(const absl::Status& status);

// Why a command was not carried out, as the process is told. Thread safety: free functions.
v1::Refusal RefusalOf(const Reject& rejection);
v1::Refusal RefusalOf(const absl::Status& status);
// For a command whose stream has no valid key.
v1::Refusal BadKeyRefusal(std::string_view type);

// Returns the destination of the call in a to-do row; "" if `destination_of` throws.
std::string DestinationOf(const CallOptions& options, const std::string& row_value);
std::string DestinationOf(const CallOptions& options, const OutsideCall& call);

// A stored call as its handler sees it, without the time limit.
OutsideCall OutsideCallOf(std::string_view process_key, const v1::SentCall& call);

// What a call to the outside came to, as the process is told.
v1::ProcessCallAnswer AnswerTo(const v1::SentCall& call, absl::StatusOr<OutsideAnswer> given);

// These add an outbox's dead letter to a response, if it is a refusal that is not among the `expected`.
void AddLetter(v1::SentCall call, std::span<const std::string> expected, v1::ProcessCallAnswer& answer);
void AddLetter(v1::SentCommand command, std::span<const std::string> expected, v1::ProcessAnswer& answer);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_REFUSALS_H_
