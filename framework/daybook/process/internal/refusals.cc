#include "daybook/process/internal/refusals.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/process/internal/advance.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::process::internal {

std::string ResponseOf(const absl::Status& error) {
  return std::string(error.GetPayload(ToAbsl(kResponsePayload)).value_or(absl::Cord()));
}

absl::Status WithoutResponse(absl::Status error) {
  error.ErasePayload(ToAbsl(kResponsePayload));
  return error;
}

bool IsTransient(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kInternal:  // the aggregate's code threw: a new version may not
    case absl::StatusCode::kDataLoss:
      return true;
    default:
      return false;
  }
}

v1::Refusal RefusalOf(const Reject& rejection) {
  v1::Refusal refusal;
  refusal.set_code(static_cast<int>(rejection.code));
  refusal.set_reason(rejection.reason);
  refusal.set_message(rejection.message);
  return refusal;
}

v1::Refusal RefusalOf(const absl::Status& status) {
  const std::string reason = ReasonOf(status);
  return RefusalOf(Reject{
      Code::kFailedPrecondition, reason.empty() ? "NOT_CARRIED_OUT" : reason, std::string(status.message()), {}});
}

v1::Refusal BadKeyRefusal(std::string_view type) {
  return RefusalOf(
      Reject{Code::kInvalidArgument,
             "BAD_STREAM_KEY",
             absl::StrCat("The key for ", ToAbsl(type), " is empty or invalid. Check the field that it comes from."),
             {}});
}

std::string DestinationOf(const CallOptions& options, const std::string& row_value) {
  v1::TodoCall todo;
  todo.ParseFromString(row_value);
  return DestinationOf(options, OutsideCallOf(todo.process_key(), todo.call()));
}

std::string DestinationOf(const CallOptions& options, const OutsideCall& call) {
  if (options.destination_of == nullptr) return "";
  std::string destination;
  const absl::Status named =
      runtime::internal::GuardUserCode("destination_of", [&] { destination = options.destination_of(call); });
  return named.ok() ? destination : "";
}

OutsideCall OutsideCallOf(std::string_view process_key, const v1::SentCall& call) {
  const std::string id = UuidOf(call.id()).ToString();
  const std::string key = call.key().empty() ? id : UuidOf(call.key()).ToString();
  return {id, std::string(process_key), absl::ZeroDuration(), call.type(), call.payload(), key};
}

v1::ProcessCallAnswer AnswerTo(const v1::SentCall& call, absl::StatusOr<OutsideAnswer> given) {
  v1::ProcessCallAnswer answer;
  answer.set_call_id(call.id());
  if (given.ok()) {
    answer.set_type(std::move(given->type));
    answer.set_answer(std::move(given->answer));
  } else {
    const std::string reason = ReasonOf(given.status());
    const std::string response = ResponseOf(given.status());
    const std::string message = absl::StrCat(given.status().message(), response.empty() ? "" : ": ", response);
    *answer.mutable_failure() = RefusalOf(
        Reject{Code::kFailedPrecondition, reason.empty() ? "NO_ANSWER" : reason, ReplaceInvalidUtf8(message), {}});
  }
  return answer;
}

void AddLetter(v1::SentCall call, std::span<const std::string> expected, v1::ProcessCallAnswer& answer) {
  if (!answer.has_failure() || std::ranges::count(expected, call.to()) > 0) return;
  v1::OutboxLetter& letter = *answer.mutable_letter();
  letter.set_id(call.id());
  letter.set_reason(answer.failure().reason());
  letter.set_message(answer.failure().message());
  *letter.mutable_call() = std::move(call);
}

void AddLetter(v1::SentCommand command, std::span<const std::string> expected, v1::ProcessAnswer& answer) {
  if (!answer.has_refusal() || std::ranges::count(expected, answer.refusal().reason()) > 0) return;
  v1::OutboxLetter& letter = *answer.mutable_letter();
  letter.set_id(command.id());
  letter.set_reason(answer.refusal().reason());
  letter.set_message(answer.refusal().message());
  *letter.mutable_command() = std::move(command);
}

}  // namespace daybook::process::internal
