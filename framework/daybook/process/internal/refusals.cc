#include "daybook/process/internal/refusals.h"

#include <string>
#include <utility>

#include "daybook/base/reason.h"
#include "daybook/process/internal/advance.h"

namespace daybook::process::internal {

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
    *answer.mutable_failure() = RefusalOf(Reject{
        Code::kFailedPrecondition, reason.empty() ? "NO_ANSWER" : reason, std::string(given.status().message()), {}});
  }
  return answer;
}

}  // namespace daybook::process::internal
