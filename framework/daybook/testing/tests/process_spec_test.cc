#include "daybook/testing/process_spec.h"

#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <chrono>
#include <variant>

namespace daybook::testing {
namespace {

using google::protobuf::BoolValue;
using google::protobuf::Int64Value;
using google::protobuf::StringValue;

int g_reactions = 0;

template <class M, class V>
M Make(V value) {
  M message;
  message.set_value(value);
  return message;
}

// Answers each line of a letter after a minute. `true` begins a letter and `false` ends it.
struct Clerk {
  static constexpr std::string_view kCategory = "clerk";
  using State = Int64Value;  // lines so far
  using Input = std::variant<BoolValue, StringValue>;

  static Route RouteOf(const Recorded<BoolValue>& r) {
    return r.event.value() ? Route::Start(r.stream.key()) : Route::Stop(r.stream.key());
  }
  static Route RouteOf(const Recorded<StringValue>& r) {
    return r.event.value().empty() ? Route::Ignore() : Route::Continue(r.stream.key());
  }
  static void React(State&, const Recorded<BoolValue>&, Reaction&) {}
  static void React(State& state, const Recorded<StringValue>& r, Reaction& out) {
    state.set_value(state.value() + 1);
    if (r.event.value() == "impure") out.Send(r.stream, Make<Int64Value>(++g_reactions));
    if (r.event.value() == "stop waiting") return out.CancelDeadline("answer");
    if (r.event.value() == "ask") return out.Call("expert", r.event, "ask");
    out.SetDeadline("answer", std::chrono::minutes(1));
  }
  static void React(State& state, const DeadlineReached&, Reaction& out) {
    out.Send(StreamId("letter", out.process_key()), Make<Int64Value>(state.value()));
    out.Send(StreamId("archive", "a"), Make<StringValue>("answered"));
  }
  static void React(State&, const CommandRefused& refused, Reaction& out) {
    if (refused.type == "google.protobuf.Int64Value" && refused.rejection.reason == "FULL") out.End();
  }
  static void React(State& state, const CallAnswered& answered, Reaction& out) {
    if (answered.failure != nullptr && answered.failure->reason == "BUSY")
      out.Call("expert", Make<StringValue>("ask"), "again");
    if (const auto lines = answered.As<Int64Value>()) state = *lines;
  }
};

// Calls, and cannot take the answer.
struct Deaf {
  static constexpr std::string_view kCategory = "deaf";
  using State = Int64Value;
  using Input = std::variant<BoolValue>;

  static Route RouteOf(const Recorded<BoolValue>& r) { return Route::StartOrContinue(r.stream.key()); }
  static void React(State& state, const Recorded<BoolValue>& r, Reaction& out) {
    state.set_value(state.value() + 1);
    if (r.event.value()) out.Call("expert", r.event, "ask");
  }
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
};
static_assert(CallingProcess<Clerk> && !CallingProcess<Deaf>);

using ClerkSpec = ProcessSpec<Clerk>;
const BoolValue kBegin = Make<BoolValue>(true);
const BoolValue kEnd = Make<BoolValue>(false);
const StringValue kLine = Make<StringValue>("hello");

TEST(ProcessSpecTest, TheSentencesHold) {
  ClerkSpec().Given("letter/1", kBegin).When("letter/1", kLine).ThenWaits("answer", std::chrono::minutes(1));
  ClerkSpec()
      .Given("letter/1", kBegin)
      .Given("letter/1", kLine)
      .WhenDeadline("answer")
      .ThenSends("letter/1", Make<Int64Value>(1), "archive/a", Make<StringValue>("answered"));
  ClerkSpec().Given("letter/1", kBegin).When("letter/1", StringValue()).ThenNothing();
  ClerkSpec().When("letter/1", kLine).ThenNothing();  // of a letter that never began
  ClerkSpec().Given("letter/1", kBegin).When("letter/1", kEnd).ThenSends().ThenEnds();
  const Reject full{Code::kFailedPrecondition, "FULL", "", {}};
  ClerkSpec().Given("letter/1", kBegin).WhenRefused("letter/1", Make<Int64Value>(1), full).ThenEnds();
}

TEST(ProcessSpecTest, CallsAndAnswersHaveSentences) {
  const StringValue ask = Make<StringValue>("ask");
  const Reject busy{Code::kFailedPrecondition, "BUSY", "", {}};
  ClerkSpec spec;
  spec.Given("letter/1", kBegin).When("letter/1", ask).ThenCalls("expert", ask).ThenSends();
  spec.WhenCallFails("expert", busy).ThenCalls("expert", ask).ThenCallHasKey("expert", "again");
  EXPECT_NONFATAL_FAILURE(spec.ThenCallHasKey("expert", "other"), "the key of the call to expert differs");
  spec.WhenAnswered("expert", Make<Int64Value>(7)).ThenNothing().ThenCalls();
  EXPECT_EQ(spec.state().value(), 7);
  EXPECT_NONFATAL_FAILURE(spec.WhenAnswered("expert", ask), "is not waiting for such a response");
  EXPECT_NONFATAL_FAILURE(ClerkSpec().Given("letter/1", kBegin).When("letter/1", ask).ThenCalls(), "the calls differ");
  EXPECT_NONFATAL_FAILURE(ProcessSpec<Deaf>().When("x/1", kBegin), "lacks: static void React(State&, const CallAns");
}

TEST(ProcessSpecTest, StartOrContinueTakesBoth) {
  ProcessSpec<Deaf> spec;
  spec.When("x/1", kEnd).When("x/1", kEnd);
  EXPECT_EQ(spec.state().value(), 2);
}

TEST(ProcessSpecTest, MistakesAreNamed) {
  EXPECT_NONFATAL_FAILURE(ClerkSpec().Given("letter/1", kBegin).When("letter/1", kBegin), "is running already");
  EXPECT_NONFATAL_FAILURE(ClerkSpec().Given("letter/1", kBegin).Given("letter/1", kEnd).When("letter/1", kLine),
                          "has ended");
  EXPECT_NONFATAL_FAILURE(ClerkSpec().Given("letter/1", kBegin).WhenDeadline("answer"), "is not set");
  EXPECT_NONFATAL_FAILURE(ClerkSpec()
                              .Given("letter/1", kBegin)
                              .Given("letter/1", kLine)
                              .Given("letter/1", Make<StringValue>("stop waiting"))
                              .WhenDeadline("answer"),
                          "is not set");
  EXPECT_NONFATAL_FAILURE(ClerkSpec().Given("letter/1", kBegin).When("letter/1", Make<StringValue>("impure")),
                          "the reactions differ");
  EXPECT_NONFATAL_FAILURE(
      ClerkSpec().Given("letter/1", kBegin).When("letter/1", kLine).ThenSends("letter/1", Make<Int64Value>(1)),
      "the commands differ");
  EXPECT_NONFATAL_FAILURE(ClerkSpec().Given("letter/1", kBegin).When("letter/1", kLine).ThenNothing(),
                          "deadline answer in 60000000 us");
  EXPECT_NONFATAL_FAILURE(ClerkSpec().When("letter/1", kBegin).ThenEnds(), "has not ended");
}

}  // namespace
}  // namespace daybook::testing
