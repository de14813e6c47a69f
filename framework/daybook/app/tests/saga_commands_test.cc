// Operators' verdicts and erasures, which reach a saga as commands to its aggregate.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/app/tests/account_sagas.h"
#include "daybook/app/tests/order_saga.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/process/internal/process_aggregate.h"

namespace saga_test {
namespace {

using daybook::process::Saga;

class SagaCommandsTest : public ::testing::Test {
 protected:
  using Process = daybook::process::ProcessAggregate<Saga<Checkout>>;
  using Resolution = daybook::v1::ProcessResolution;
  using State = daybook::v1::SagaState;

  // Returns the reason of a rejection, "unchanged" or "".
  template <class C>
  std::string Execute(const C& command) {
    Context context;
    context.stream = daybook::StreamId("checkout", "7");
    context.revision = daybook::Revision(steps_++);
    context.ids = &daybook::SystemNameBasedIds();
    const Process::Decision decision = Process::Decide(process_, command, context);
    if (decision.rejected()) return decision.rejection().reason;
    if (decision.unchanged()) return "unchanged";
    last_ = std::get<daybook::v1::ProcessAdvanced>(decision.events().front());
    Process::Evolve(process_, last_);
    return last_.error();
  }

  void Give(const google::protobuf::Message& event, std::uint64_t revision) {
    daybook::v1::ProcessInput input;
    input.set_position(revision);
    input.set_verb(daybook::v1::ProcessInput::VERB_START_OR_CONTINUE);
    input.set_type(std::string(event.GetTypeName()));
    input.set_event(event.SerializeAsString());
    input.set_stream("order/7");
    input.set_revision(revision);
    daybook::codec::EncodeEnvelope(daybook::EventMetadata(), *input.mutable_envelope());
    ASSERT_EQ(Execute(input), "");
  }
  void Place(std::string_view buyer) {
    auto placed = With<v1::Placed>(buyer);
    placed.set_item("kettle");
    Give(placed, 1);
  }
  // Responds to the pending call. With a reason, the call fails.
  void Respond(const std::string& reason = "") {
    daybook::v1::ProcessCallAnswer answer;
    answer.set_call_id(process_.calls(0).id());
    if (!reason.empty()) answer.mutable_failure()->set_reason(reason);
    if (!reason.empty()) answer.mutable_failure()->set_message("no account for Mira");
    ASSERT_EQ(Execute(answer), "");
  }
  std::string Mark(std::string_view step, Resolution::Outcome outcome) {
    Resolution resolution;
    resolution.set_is_undo(step.starts_with("undo "));
    resolution.set_step(std::string(step.substr(resolution.is_undo() ? step.find(' ') + 1 : 0)));
    resolution.set_outcome(outcome);
    resolution.set_note("checked");
    return Execute(daybook::process::internal::AsSagaCommand(resolution));
  }
  std::string Erase(const std::string& stream = "order/7") {
    daybook::v1::ProcessErasure erasure;
    erasure.set_stream(stream);
    erasure.set_revision(3);
    return Execute(daybook::process::internal::AsSagaCommand(erasure));
  }

  State state() const {
    State state;
    state.ParseFromString(process_.state());
    return state;
  }
  std::string call() const { return process_.calls_size() == 1 ? process_.calls(0).to() : ""; }
  const daybook::v1::ProcessState& process() const { return process_; }
  const daybook::v1::ProcessAdvanced& last() const { return last_; }
  bool ShowsName() const { return last_.SerializeAsString().find("Mira") != std::string::npos; }

 private:
  daybook::v1::ProcessState process_;
  daybook::v1::ProcessAdvanced last_;
  std::uint64_t steps_ = 0;
};

TEST_F(SagaCommandsTest, AVerdictMustNameThePendingAction) {
  EXPECT_EQ(Mark("request", Resolution::OUTCOME_DONE), "NO_PENDING_STEP");
  Place("");
  EXPECT_EQ(Mark("ship", Resolution::OUTCOME_DONE), "OTHER_STEP_PENDING");
  EXPECT_EQ(Mark("undo request", Resolution::OUTCOME_DONE), "OTHER_STEP_PENDING");
  EXPECT_EQ(Mark("request", Resolution::OUTCOME_UNSPECIFIED), "BAD_RESOLUTION");
  EXPECT_EQ(Mark("request", Resolution::OUTCOME_DONE), "");
  EXPECT_EQ(last().resolution().note(), "checked");
  EXPECT_EQ(call(), "");
  EXPECT_EQ(Mark("payment", Resolution::OUTCOME_FAILED), "");
  EXPECT_EQ(call(), "void payment");
}

TEST_F(SagaCommandsTest, ASagaIsMarkedAsStuckUntilAnOperatorGivesUpItsUndo) {
  Place("");
  Respond();
  Give(v1::Withdrawn(), 2);
  Respond("CALL_REFUSED");
  EXPECT_EQ(last().failure_reason(), "CALL_REFUSED");
  EXPECT_THAT(process().SerializeAsString(), ::testing::HasSubstr("daybook.saga.stuck-mark"));
  EXPECT_EQ(Mark("undo request", Resolution::OUTCOME_FAILED), "");
  EXPECT_EQ(state().phase(), State::PHASE_COMPENSATED);
  EXPECT_THAT(state().not_undone(), ::testing::ElementsAre("request"));
  EXPECT_EQ(process().deadlines_size(), 0);
}

TEST_F(SagaCommandsTest, AnErasureRemovesUnmarkedCopiesAndStillCompensates) {
  EXPECT_EQ(Erase(), "unchanged");
  Place("Mira");
  const std::string key = process().calls(0).key();
  EXPECT_EQ(Erase("order/8"), "");
  EXPECT_TRUE(ShowsName());
  EXPECT_EQ(Erase(), "");
  EXPECT_FALSE(ShowsName());
  EXPECT_THAT(last().calls(0).payload(), ::testing::HasSubstr("kettle"));
  EXPECT_EQ(process().calls(0).key(), key);
  EXPECT_EQ(state().failure(), "request: DATA_ERASED");
  EXPECT_EQ(Erase(), "unchanged");
  Respond();
  EXPECT_EQ(call(), "void payment");
  Respond("CALL_REFUSED");
  EXPECT_FALSE(ShowsName());
}

TEST_F(SagaCommandsTest, ARefusalOfAnErasedRequestProvesNothing) {
  Place("Mira");
  EXPECT_EQ(Erase(), "");
  Respond("CALL_REFUSED");
  EXPECT_THAT(state().stuck(), ::testing::HasSubstr("Ask the partner"));
  EXPECT_EQ(Mark("request", Resolution::OUTCOME_DONE), "");
  EXPECT_EQ(call(), "void payment");
}

TEST_F(SagaCommandsTest, ASagaThatLosesNoDataContinues) {
  Place("");
  EXPECT_EQ(Erase(), "");
  EXPECT_EQ(call(), "request payment");
  Respond();
  EXPECT_EQ(state().phase(), State::PHASE_EXECUTING);
  EXPECT_TRUE(state().pending().is_wait());
}

}  // namespace
}  // namespace saga_test
