#ifndef DAYBOOK_CORE_OUTBOX_H_
#define DAYBOOK_CORE_OUTBOX_H_

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/core/decision.h"
#include "daybook/core/recorded.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/timestamp.h"

namespace daybook {

// Collects what an outbox does for one event: external calls, and commands that are sent at a later time.
//
//   struct Reminders {
//     static constexpr std::string_view kCategory = "reminders";  // stored, so never change it
//     using Input = std::variant<pb::Issued, pb::Paid>;
//     // One overload for each input. The state is the aggregate's, right after the event.
//     static void On(const pb::InvoiceState& state, const Recorded<pb::Issued>& r, Outgoing& out) {
//       out.Call("mail", MailOf(state));
//       out.Schedule("overdue", DueDateOf(state), r.stream, pb::MarkOverdue());
//     }
//     static void On(const pb::InvoiceState&, const Recorded<pb::Paid>&, Outgoing& out) { out.Cancel("overdue"); }
//   };
//   app.Outbox<Reminders, Invoice>();
//
// A refused call and a rejected command become dead letters, unless the outbox lists the call's name or the rejection's
// reason:
//
//   static constexpr std::string_view kExpectedRefusals[] = {"mail", "ALREADY_PAID"};
//
// Thread safety: use it from one thread, and only during the call to On.
// Invariant: On is deterministic, because it runs again after a crash.
class Outgoing {
 public:
  struct Action {
    enum class Kind : std::uint8_t { kCall, kSchedule, kCancel };
    Kind kind = Kind::kCall;
    std::string name;       // of the external service or the timer
    std::string type = {};  // full name of the request's or command's message
    std::string payload = {};
    StreamId stream = {};  // receives the command
    Timestamp due = {};

    friend bool operator==(const Action&, const Action&) = default;
  };

  // Calls the external service that is registered under the name `to`, until it succeeds or refuses. All attempts share
  // one idempotency key. Calls can overtake each other, and their responses are discarded.
  template <class Message>
  void Call(std::string_view to, const Message& request) {
    actions_.push_back(
        {Action::Kind::kCall, std::string(to), std::string(request.GetTypeName()), request.SerializeAsString()});
  }

  // Sends a command at the time `due`, or at once if that has passed; it takes effect once. Replaces this aggregate's
  // timer with the same name.
  template <class Message>
  void Schedule(std::string_view timer, Timestamp due, StreamId stream, const Message& command) {
    actions_.push_back({Action::Kind::kSchedule, std::string(timer), std::string(command.GetTypeName()),
                        command.SerializeAsString(), std::move(stream), due});
  }

  // Cancels this aggregate's timer, if it is set. A timer that is due may have fired already, so Decide must still
  // ignore a late command.
  void Cancel(std::string_view timer) { actions_.push_back({Action::Kind::kCancel, std::string(timer)}); }

  const std::vector<Action>& actions() const& { return actions_; }
  std::vector<Action> actions() && { return std::move(actions_); }

 private:
  std::vector<Action> actions_;
};

namespace internal {

// Returns the kExpectedRefusals of an outbox or a listener.
template <class T>
std::vector<std::string> ExpectedRefusalsOf() {
  std::vector<std::string> expected;
  if constexpr (requires { T::kExpectedRefusals; }) {
    for (const std::string_view one : T::kExpectedRefusals) expected.emplace_back(one);
  }
  return expected;
}

template <class O, class A, class E>
concept OutboxHandles = requires(const typename A::State& state, const Recorded<E>& recorded, Outgoing& out) {
  { O::On(state, recorded, out) } -> std::same_as<void>;
};

template <class O, class A, class E>
void CheckOutboxInput() {
  static_assert(IsAlternativeOf<E, typename A::Event>::value, "the outbox's Input has an event of another aggregate");
  static_assert(OutboxHandles<O, A, E>, "outbox lacks: static void On(const State&, const Recorded<E>&, Outgoing&)");
}

}  // namespace internal

}  // namespace daybook

#endif  // DAYBOOK_CORE_OUTBOX_H_
