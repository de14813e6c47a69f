#ifndef DAYBOOK_TESTING_OUTBOX_SPEC_H_
#define DAYBOOK_TESTING_OUTBOX_SPEC_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <exception>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/core/aggregate.h"
#include "daybook/core/outbox.h"
#include "daybook/testing/process_spec.h"

namespace daybook::testing {

// Given-when-then tests for the outbox O of the aggregate A. Each object follows one aggregate.
//
//   using RemindersSpec = daybook::testing::OutboxSpec<Reminders, Invoice>;
//   RemindersSpec().When(Issued(due)).ThenCalls("mail", Mail()).ThenSchedules("overdue", due, "invoice/1", Mark());
//   RemindersSpec().Given(Issued(due)).When(Paid()).ThenCancels("overdue");
//
// Thread safety: use it from one thread. A failure is reported as a gtest failure at the line of `RemindersSpec()`.
// Every step also checks that On does not throw, and that it is deterministic, by calling it twice.
template <class O, Aggregate A>
class OutboxSpec {
 public:
  using State = typename A::State;

  explicit OutboxSpec(const char* file = __builtin_FILE(), int line = __builtin_LINE()) : file_(file), line_(line) {}

  // Sets the aggregate's key, which is "1" by default.
  OutboxSpec& On(std::string_view key) {
    stream_ = StreamId(A::kCategory, key);
    return *this;
  }
  // Sets the time at which the following events are recorded.
  OutboxSpec& At(std::int64_t now_ms) { return At(Timestamp::FromMillis(now_ms)); }
  OutboxSpec& At(Timestamp now) {
    metadata_.recorded_at = now;
    return *this;
  }

  // Delivers earlier events, and discards their actions.
  template <class... Es>
  OutboxSpec& Given(const Es&... events) {
    (When(events), ...);
    actions_.clear();
    return *this;
  }
  // Folds the event into the state, and passes it to On if it is an input.
  template <class E>
  OutboxSpec& When(const E& event) {
    step_ = internal::Describe(event);
    ++events_;
    A::Evolve(state_, event);
    actions_.clear();
    if constexpr (daybook::internal::IsAlternativeOf<E, typename O::Input>::value) {
      daybook::internal::CheckOutboxInput<O, A, E>();
      try {
        actions_ = ActionsOf(event);
        CheckSame(ActionsOf(event), actions_, "On is not deterministic");
      } catch (const std::exception& error) {
        Fail(std::string("On threw: ") + error.what());
      }
    }
    return *this;
  }

  // Expects exactly these calls, in this order. The arguments alternate between the callee's name and the request.
  template <class... NamesAndRequests>
  OutboxSpec& ThenCalls(const NamesAndRequests&... expected) {
    Outgoing wanted;
    AddCalls(wanted, expected...);
    return CheckKind(Kind::kCall, wanted, "the calls differ");
  }
  // Expects exactly these timers, in this order. Each takes four arguments: its name, its time, a stream and a command.
  template <class... Timers>
  OutboxSpec& ThenSchedules(const Timers&... expected) {
    Outgoing wanted;
    AddTimers(wanted, expected...);
    return CheckKind(Kind::kSchedule, wanted, "the timers differ");
  }
  // Expects that exactly the timers with these names are cancelled, in this order.
  template <class... Names>
  OutboxSpec& ThenCancels(const Names&... expected) {
    Outgoing wanted;
    (wanted.Cancel(expected), ...);
    return CheckKind(Kind::kCancel, wanted, "the cancelled timers differ");
  }
  // Expects that the last event has made no call, and has set or cancelled no timer.
  OutboxSpec& ThenNothing() {
    CheckSame({}, actions_, "the outbox did something");
    return *this;
  }

  // Return the state and the last event's actions, for checks that the methods above cannot express.
  const State& state() const { return state_; }
  const std::vector<Outgoing::Action>& actions() const { return actions_; }

 private:
  using Actions = std::vector<Outgoing::Action>;
  using Kind = Outgoing::Action::Kind;

  template <class E>
  Actions ActionsOf(const E& event) const {
    Outgoing out;
    O::On(state_, Recorded<E>{event, stream_, Revision(events_), Position(events_), PartitionId(), metadata_}, out);
    return std::move(out).actions();
  }

  static void AddCalls(Outgoing& /*wanted*/) {}
  template <class Request, class... More>
  static void AddCalls(Outgoing& wanted, std::string_view to, const Request& request, const More&... more) {
    wanted.Call(to, request);
    AddCalls(wanted, more...);
  }
  static void AddTimers(Outgoing& /*wanted*/) {}
  template <class C, class... More>
  void AddTimers(Outgoing& wanted, std::string_view name, Timestamp due, std::string_view stream, const C& command,
                 const More&... more) {
    const auto id = StreamId::Parse(stream);
    if (!id) Fail("not a stream, which is written category/key: " + std::string(stream));
    wanted.Schedule(name, due, id.value_or(StreamId()), command);
    AddTimers(wanted, more...);
  }

  static std::string Describe(const Actions& actions) {
    std::string text;
    for (const Outgoing::Action& action : actions) {
      text += (action.kind == Kind::kCall ? "call to " : "timer ") + action.name;
      if (action.kind == Kind::kSchedule)
        text += " at " + std::to_string(action.due.micros()) + " us to " + action.stream.text();
      text +=
          action.kind == Kind::kCancel ? " cancelled\n" : ": " + internal::DescribeBytes(action.type, action.payload);
    }
    return text.empty() ? "nothing\n" : text;
  }

  OutboxSpec& CheckKind(Kind kind, const Outgoing& wanted, std::string_view headline) {
    Actions actual = actions_;
    std::erase_if(actual, [kind](const Outgoing::Action& action) { return action.kind != kind; });
    CheckSame(wanted.actions(), actual, headline);
    return *this;
  }
  void CheckSame(const Actions& expected, const Actions& actual, std::string_view headline) {
    const std::string want = Describe(expected);
    const std::string got = Describe(actual);
    if (want != got) Fail(std::string(headline) + "\n--- expected\n" + want + "--- actual\n" + got);
  }
  void Fail(const std::string& what) { ADD_FAILURE_AT(file_, line_) << what << "\nwhen: " << step_; }

  const char* file_;
  int line_;
  StreamId stream_{A::kCategory, "1"};
  State state_;
  EventMetadata metadata_;
  Actions actions_;
  std::uint64_t events_ = 0;
  std::string step_ = "(nothing)";
};

}  // namespace daybook::testing

#endif  // DAYBOOK_TESTING_OUTBOX_SPEC_H_
