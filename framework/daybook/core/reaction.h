#ifndef DAYBOOK_CORE_REACTION_H_
#define DAYBOOK_CORE_REACTION_H_

#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/core/decision.h"
#include "daybook/core/process_manager.h"
#include "daybook/core/recorded.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/timestamp.h"

namespace daybook {

// A deadline of a process that has passed.
struct DeadlineReached {
  std::string_view name;
  Timestamp due;
};

// A command that the process sent and its aggregate carried out, or had nothing to do for.
struct CommandDone {
  const StreamId& stream;
  std::string_view type;  // full name of the command's message

  template <class Message>
  bool Is() const {
    return type == Message::descriptor()->full_name();
  }
};

// A command that the process sent and its aggregate refused.
struct CommandRefused {
  const StreamId& stream;
  std::string_view type;  // full name of the command's message
  const Reject& rejection;

  template <class Message>
  bool Is() const {
    return type == Message::descriptor()->full_name();
  }
};

// What a call to the outside came to: an answer, or the reason why there is none.
struct CallAnswered {
  std::string_view to;              // as it was given to Reaction::Call
  std::string_view type;            // full name of the answer's message; "" if there is none
  std::string_view answer;          // the message
  const Reject* failure = nullptr;  // why there is no answer; nullptr: there is one

  // The answer; nullopt if there is none, or if it is not such a message.
  template <class Message>
  std::optional<Message> As() const {
    Message message;
    if (failure != nullptr || type != message.GetTypeName() || !message.ParseFromString(std::string(answer))) {
      return std::nullopt;
    }
    return message;
  }
};

namespace internal {

// The due time of a deadline that is never reached.
inline constexpr Timestamp kNever = Timestamp::FromMicros(std::numeric_limits<std::int64_t>::max());

// Rounds up. Saturates where the conversions of <chrono> would overflow.
template <class Rep, class Period>
std::chrono::microseconds SaturatedMicros(std::chrono::duration<Rep, Period> time) {
  using Micros = std::chrono::microseconds;
  const std::chrono::duration<long double, std::micro> exact = time;
  if (exact.count() <= static_cast<long double>(Micros::min().count())) return Micros::min();
  if (exact.count() < static_cast<long double>(Micros::max().count())) return std::chrono::ceil<Micros>(exact);
  return Micros::max();
}

// When a deadline that is set at `now` is due. A time before 1970 cannot be stored, and becomes `now`.
inline Timestamp DueAt(Timestamp now, std::chrono::microseconds after) {
  std::int64_t due_us = 0;
  if (__builtin_add_overflow(now.micros(), after.count(), &due_us)) return after.count() > 0 ? kNever : now;
  return due_us < 0 ? now : Timestamp::FromMicros(due_us);
}

}  // namespace internal

// What a process does: commands, calls to the outside, deadlines, and its end.
//
//   static void React(State& state, const Recorded<pb::Registered>& r, Reaction& out) {
//     out.Send(StreamId("check", out.process_key()), StartCheck(r.event));
//     out.SetDeadline("no answer", std::chrono::minutes(1));
//   }
//
// Thread safety: one thread, during the call.
class Reaction {
 public:
  explicit Reaction(std::string_view process_key = {}) : process_key_(process_key) {}

  // The process that reacts: what RouteOf gave.
  const std::string& process_key() const { return process_key_; }

  struct Command {
    StreamId stream;
    std::string type;
    std::string payload;
  };
  struct Question {
    std::string to;
    std::string type;
    std::string payload;
    std::string key = {};  // as given to Call
  };
  struct Deadline {
    std::string name;
    std::chrono::microseconds after;
  };

  // Sends a command, a protobuf message, to an aggregate. The commands of one process are sent in order, each after the
  // one before it was answered.
  template <class Message>
  void Send(StreamId stream, const Message& command) {
    commands_.push_back({std::move(stream), command.GetTypeName(), command.SerializeAsString()});
  }

  // Asks somebody outside the service, whom the service knows by this name. React gets a CallAnswered, whatever
  // happens. A process has one call to each name: another one replaces it, and the answer to the first one is not
  // taken.
  //
  // `key` names the step of the process, such as "issue card". Give every attempt of a step the same key, and a step
  // that is meant to take effect again a new one. The attempts then share one OutsideCall::key. Keys must differ only
  // within one process, from its start to its end, and for one name. Without a key, each call is a step of its own.
  template <class Message>
  void Call(std::string_view to, const Message& question, std::string_view key = {}) {
    calls_.push_back({std::string(to), question.GetTypeName(), question.SerializeAsString(), std::string(key)});
  }
  void CancelCall(std::string_view to) { cancelled_calls_.emplace_back(to); }

  // Calls React with DeadlineReached when `after` has passed. A deadline with the same name is replaced. One with a
  // negative duration is reached at once, and one beyond the range of Timestamp, such as hours::max(), never.
  void SetDeadline(std::string_view name, std::chrono::microseconds after) {
    deadlines_.push_back({std::string(name), after});
  }
  template <class Rep, class Period>
  void SetDeadline(std::string_view name, std::chrono::duration<Rep, Period> after) {
    deadlines_.push_back({std::string(name), internal::SaturatedMicros(after)});
  }
  void CancelDeadline(std::string_view name) { cancelled_.emplace_back(name); }

  // The process is done: its deadlines and calls are cancelled, and it reacts to nothing more. Its commands are still
  // sent.
  void End() { ended_ = true; }

  const std::vector<Command>& commands() const { return commands_; }
  const std::vector<Deadline>& deadlines() const { return deadlines_; }
  const std::vector<std::string>& cancelled() const { return cancelled_; }
  const std::vector<Question>& calls() const { return calls_; }
  const std::vector<std::string>& cancelled_calls() const { return cancelled_calls_; }
  bool ended() const { return ended_; }

 private:
  std::string process_key_;
  std::vector<Command> commands_;
  std::vector<Deadline> deadlines_;
  std::vector<std::string> cancelled_;
  std::vector<Question> calls_;
  std::vector<std::string> cancelled_calls_;
  bool ended_ = false;
};

namespace internal {

template <class P, class Input>
concept ReactsTo = requires(typename P::State& state, const Input& input, Reaction& out) {
  { P::React(state, input, out) } -> std::same_as<void>;
};

template <class P, class E>
struct CheckReact {
  static_assert(ReactsTo<P, Recorded<E>>, "process lacks: static void React(State&, const Recorded<E>&, Reaction&)");
  static constexpr bool kOk = ReactsTo<P, Recorded<E>>;
};

template <class P, class Inputs>
struct CheckReactions : std::false_type {};
template <class P, class... Es>
struct CheckReactions<P, std::variant<Es...>> : std::bool_constant<(CheckReact<P, Es>::kOk && ...)> {};

}  // namespace internal

// A process manager that can run. For each event that it listens to, RouteOf says which process it concerns, and React
// says what that process does. It also reacts to deadlines, and to commands that were refused; and if it calls the
// outside, to the answers.
//
//   struct Onboarding {
//     static constexpr std::string_view kCategory = "onboarding";     // stream prefix; on disk for ever
//     using State = pb::OnboardingState;
//     using Input = std::variant<pb::Registered, pb::Verified>;
//     static Route RouteOf(const Recorded<pb::Registered>&);          // …one each
//     static void React(State&, const Recorded<pb::Registered>&, Reaction&);   // …one each
//     static void React(State&, const DeadlineReached&, Reaction&);
//     static void React(State&, const CommandRefused&, Reaction&);
//     static void React(State&, const CallAnswered&, Reaction&);   // only if it uses Reaction::Call
//     static void React(State&, const CommandDone&, Reaction&);    // only if it wants to know
//   };
//   static_assert(daybook::RunnableProcess<Onboarding>);
//
// Invariant: React reads nothing but its arguments, so the same input gives the same reaction.
template <class P>
concept RunnableProcess = ProcessManager<P> && internal::CheckReactions<P, typename P::Input>::value &&
    internal::ReactsTo<P, DeadlineReached> && internal::ReactsTo<P, CommandRefused>;

// A process manager that hears of its commands that were carried out.
template <class P>
concept HearsCommandsDone = RunnableProcess<P> && internal::ReactsTo<P, CommandDone>;

// A process manager that may call the outside.
template <class P>
concept CallingProcess = RunnableProcess<P> && internal::ReactsTo<P, CallAnswered>;

}  // namespace daybook

#endif  // DAYBOOK_CORE_REACTION_H_
