#ifndef DAYBOOK_PROCESS_CALL_H_
#define DAYBOOK_PROCESS_CALL_H_

#include <cstddef>
#include <functional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace daybook::process {

// A call that a process makes to the outside, as seen by what carries it out.
struct OutsideCall {
  std::string id;           // a UUID; the same after a crash, but new for each Reaction::Call
  std::string process_key;  // who asks
  absl::Duration time_limit;
  std::string type;  // full name of the question's message
  std::string question;
  // A UUID to send as Idempotency-Key: the same for all attempts that give Reaction::Call the same key, and different
  // for every other step, process and process manager. It equals `id` if the call has no key.
  std::string key = {};
};

// An answer: a message in its wire form.
struct OutsideAnswer {
  std::string type;
  std::string answer;
};

// Takes the answer, or why there is none. kCancelled means that nobody was asked, because the service is stopping: the
// call is made again.
//
// Thread safety: from any thread. Only the first answer to a call is taken, and none after the time limit.
using AnswerHandler = absl::AnyInvocable<void(absl::StatusOr<OutsideAnswer>)>;

// The same for answers of one type of message.
template <class Answer>
using AnswerOf = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

// Carries out a call. It must not block: it hands the call on, and answers later.
using CallHandler = std::function<void(const OutsideCall& call, AnswerHandler done)>;

struct CallOptions {
  std::size_t in_flight_max = 16;                 // calls at a time; the others wait
  absl::Duration time_limit = absl::Seconds(30);  // for each; then the process is told that there is no answer
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_CALL_H_
