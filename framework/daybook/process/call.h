#ifndef DAYBOOK_PROCESS_CALL_H_
#define DAYBOOK_PROCESS_CALL_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace daybook::process {

// An external call by a process instance, as its handler sees it.
struct OutsideCall {
  std::string id;           // a UUID; the same after a crash, but new for each Reaction::Call
  std::string process_key;  // the calling process instance
  absl::Duration time_limit;
  std::string type;  // full name of the request's message
  std::string question;
  // A UUID to send as Idempotency-Key: the same for all attempts that give Reaction::Call the same key, and different
  // for every other step, process instance and process manager. It equals `id` if the call has no key.
  std::string key = {};
};

// The response to an external call, as a serialized message.
struct OutsideAnswer {
  std::string type;
  std::string answer;
};

// Receives the response, or the error. kCancelled means that the request was not sent because the service is stopping;
// the call is then retried.
//
// Thread safety: from any thread. Only the first response to a call is used, and only if it arrives within the timeout.
using AnswerHandler = absl::AnyInvocable<void(absl::StatusOr<OutsideAnswer>)>;

// Like AnswerHandler, for responses of one message type.
template <class Answer>
using AnswerOf = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

// Executes a call. It must not block: it starts the call, and invokes `done` later.
using CallHandler = std::function<void(const OutsideCall& call, AnswerHandler done)>;

// Returns the error for a call that the other service has definitely refused: it had no effect, and is not retried. Its
// reason is CALL_REFUSED. After any other error, the call may or may not have taken effect.
absl::Status CallRefusedError(std::string_view message);

// Attaches the first 1,000 bytes of the other service's response to an error. The process instance gets them in the
// failure's message, and operators see them in the console. They are never logged, because they may be personal.
absl::Status WithResponse(absl::Status error, std::string_view response);

// Retries a failed call with exponential backoff and jitter, until it succeeds, is refused or is cancelled. Attempts
// share one OutsideCall::key, and are logged but not stored. To limit the total time, cancel the call at a deadline.
struct RetryPolicy {
  absl::Duration delay_min = absl::Seconds(1);  // the first delay, also after a restart; jitter takes off up to half
  absl::Duration delay_max = absl::Minutes(1);
  absl::Duration retry_after_max = absl::Hours(24);  // limits a delay that the error requests with WithRetryAfter
};

struct CallOptions {
  std::size_t in_flight_max = 16;                   // concurrent calls per destination; further calls wait
  absl::Duration time_limit = absl::Seconds(30);    // timeout per attempt
  std::optional<RetryPolicy> retry = std::nullopt;  // without one, the process instance gets every failure
  // Names the destination of a call, such as a bank, if the calls to one name have several. A destination that hangs
  // then delays only its own calls. It must not block. Without it, all calls to the name have one destination.
  std::string (*destination_of)(const OutsideCall& call) = nullptr;
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_CALL_H_
