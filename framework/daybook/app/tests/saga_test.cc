#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "daybook/app/tests/account_sagas.h"
#include "daybook/app/tests/back_office.h"
#include "daybook/base/clock.h"
#include "daybook/process/testing/simulation.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/process_spec.h"

namespace saga_test {
namespace {

using daybook::process::OutsideCall;
using daybook::process::Saga;
using daybook::testing::ProcessSpec;
using daybook::v1::SagaState;
using ::testing::HasSubstr;
using AccountSimulation = daybook::testing::Simulation<Saga<Provisioning>, Account, Plan>;

// Clients enable and disable accounts at random, while the partner loses requests, refuses them and has an outage.
class SimulatedAccounts {
 public:
  explicit SimulatedAccounts(std::uint64_t seed)
      : simulation_({.seed = seed,
                     .partitions = 1 + seed % 3,
                     .kills = 30,
                     .lost_calls = 200,
                     .step_max = absl::Milliseconds(seed % 2 == 0 ? 2 : 2000)}),
        outage_(daybook::ToAbslTime(simulation_.now()) + absl::Seconds(simulation_.Random(200))) {
    simulation_.AddProcess<Saga<Validation>>();
    simulation_.AnswerCalls<v1::Applicant, v1::Verdict>(
        "validate", [this](const auto&, const auto&) -> absl::StatusOr<v1::Verdict> {
          if (IsDown()) return absl::UnavailableError("down");
          v1::Verdict verdict;
          verdict.set_valid(simulation_.Random(10) > 0);
          return verdict;
        });
    for (const char* const operation : {"open ledger", "close ledger", "issue card", "cancel card"}) Handle(operation);
    simulation_.Watch<v1::Disabled>([this](const auto& r) { reasons.insert("disabled " + r.event.reason()); });
    simulation_.Watch<v1::ValidationRecorded>(
        [this](const auto& r) { reasons.insert("validated " + r.event.rejection()); });
  }

  // Returns the faults.
  std::vector<std::string> Run() {
    constexpr int kAccounts = 8;
    for (int i = 0; i < kAccounts; ++i) {
      const std::string key = std::to_string(i);
      simulation_.Send<Account>(key, With<v1::Create>(key), absl::Seconds(20));
      for (int change = 0; change < 5; ++change) {
        simulation_.Send<Account>(key, With<v1::Enable>("gold"), absl::Minutes(8));
        if (change > 1) simulation_.Send<Account>(key, With<v1::Disable>("by client"), absl::Minutes(6));
      }
    }
    EXPECT_EQ(simulation_.Run(), absl::OkStatus());
    int enabled = 0;
    for (int i = 0; i < kAccounts; ++i) {
      const std::string key = std::to_string(i);
      const v1::Status status = simulation_.StateOf<Account>(key).status();
      if (status == v1::STATUS_CREATED) office_.faults.push_back(key + " was never validated");
      if (status == v1::STATUS_ENABLED) ++enabled;
      const auto wanted =
          status == v1::STATUS_ENABLED ? BackOffice::Holds::kLedgerAndCard : BackOffice::Holds::kNothing;
      if (office_.holds[key] != wanted) office_.faults.push_back("the partner disagrees about " + key);
    }
    if (simulation_.StateOf<Plan>("gold").seats() != enabled) office_.faults.emplace_back("the seats are miscounted");
    return office_.faults;
  }

  std::set<std::string> reasons;

 private:
  bool IsDown() const {
    const absl::Time now = daybook::ToAbslTime(simulation_.now());
    return now >= outage_ && now < outage_ + absl::Minutes(3);
  }

  void Handle(const std::string& operation) {
    simulation_.HandleCalls<v1::Order, v1::Card>(
        operation, [this, operation](const OutsideCall& call, const v1::Order& order) -> absl::StatusOr<v1::Card> {
          if (IsDown()) return absl::UnavailableError("down");
          const auto mood = simulation_.Random(8) == 0 ? BackOffice::Mood::kRefuses : BackOffice::Mood::kAccepts;
          if (const auto card = office_.Execute(operation, call.key, order, mood)) return *card;
          return daybook::process::CallRefusedError("no");
        });
  }

  AccountSimulation simulation_;
  const absl::Time outage_;
  BackOffice office_;
};

TEST(SagaSimulationTest, EachStepTakesEffectOnceOrIsCompensated) {
  std::set<std::string> reasons;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    SimulatedAccounts accounts(seed);
    ASSERT_THAT(accounts.Run(), ::testing::IsEmpty()) << daybook::testing::DataFault("a step was repeated or lost");
    reasons.merge(accounts.reasons);
  }
  EXPECT_THAT(reasons, ::testing::UnorderedElementsAre("disabled by client", "disabled CALL_REFUSED",
                                                       "disabled PLAN_FULL", "disabled STEP_TIMED_OUT", "validated ",
                                                       "validated NOT_VALID", "validated STEP_TIMED_OUT"));
}

TEST(SagaSimulationTest, GoesRedWhenALostResponseCountsAsARefusal) {
  const daybook::testing::SeededBug bug("saga_lost_response_is_refusal");
  bool found = false;
  for (std::uint64_t seed = 0; seed < 20 && !found; ++seed) found = !SimulatedAccounts(seed).Run().empty();
  EXPECT_TRUE(found);
}

TEST(SagaSimulationTest, TagsSurviveCrashesAndHaveTheirRealLimits) {
  AccountSimulation simulation({.kills = 500});
  std::vector<std::string> created;
  simulation.Watch<v1::Created>([&](const auto& recorded) { created.push_back(recorded.event.email()); });
  for (int i = 0; i < 20; ++i) simulation.Send<Account>(std::to_string(i), With<v1::Create>(i < 10 ? "ann" : "bob"));
  simulation.Send<Account>("long", With<v1::Create>(std::string(256, 'x')));
  ASSERT_EQ(simulation.Run(), absl::OkStatus());
  EXPECT_THAT(created, ::testing::UnorderedElementsAre("ann", "bob"));
}

v1::Order OrderOf(const std::string& plan, const std::string& card = "") {
  auto order = With<v1::Order>("7");
  order.set_plan(plan);
  order.set_card_id(card);
  return order;
}

TEST(SagaTest, ACancellationWaitsForTheStepInFlightAndARestartForTheCompensation) {
  ProcessSpec<Saga<Provisioning>> spec;
  spec.When("account/7", With<v1::Enabled>("gold")).ThenCalls("open ledger", OrderOf("gold"));
  spec.When("account/7", With<v1::Enabled>("again")).ThenNothing();
  spec.When("account/7", v1::Disabled()).ThenNothing();
  spec.When("account/7", With<v1::Enabled>("silver")).ThenNothing();
  spec.WhenAnswered("open ledger", v1::Done()).ThenCalls("close ledger", OrderOf("gold")).ThenSends();
  spec.WhenAnswered("close ledger", v1::Done()).ThenCalls("open ledger", OrderOf("silver"));
}

TEST(SagaTest, ATimeoutIsReportedAtOnceAndALateSuccessIsUndone) {
  ProcessSpec<Saga<Provisioning>> spec;
  spec.When("account/7", With<v1::Enabled>("gold")).WhenAnswered("open ledger", v1::Done());
  spec.WhenDone("plan/gold", v1::TakeSeat()).ThenWaits("daybook.saga.timeout", std::chrono::minutes(2));
  spec.WhenDeadline("daybook.saga.timeout").ThenSends("account/7", With<v1::Disable>("STEP_TIMED_OUT")).ThenCalls();
  spec.WhenDone("account/7", v1::Disable()).ThenNothing();
  spec.WhenAnswered("issue card", With<v1::Card>("c1")).ThenCalls("cancel card", OrderOf("gold", "c1"));
}

TEST(SagaTest, ACallWithoutAnUndoIsAbandonedAtItsTimeout) {
  ProcessSpec<Saga<Validation>> spec;
  spec.When("account/7", v1::Created()).WhenDeadline("daybook.saga.timeout");
  EXPECT_THAT(spec.reaction().cancelled_calls(), ::testing::ElementsAre("validate"));
  spec.WhenRefused("account/7", v1::RecordValidation(), Because("GONE"));
  spec.WhenDeadline("daybook.saga.rejected/GONE").ThenEnds();
  EXPECT_THAT(spec.state().failure(), HasSubstr("OnFailure was rejected: GONE"));
}

struct Declining : Provisioning {
  static std::optional<Reject> OnResponse(Data&, const CallAnswered& response) {
    if (response.As<v1::Verdict>()) return Because("DECLINED");
    return std::nullopt;
  }
};

TEST(SagaTest, AnUndoThatIsDeclinedInTheResponseIsStuck) {
  ProcessSpec<Saga<Declining>> spec;
  spec.When("account/7", With<v1::Enabled>("gold")).When("account/7", v1::Disabled());
  spec.WhenAnswered("open ledger", v1::Done()).WhenAnswered("close ledger", v1::Verdict());
  ASSERT_THAT(spec.state().stuck(), HasSubstr("the undo of 'ledger' was refused: DECLINED"));
  spec.WhenDeadline("daybook.saga.stuck").WhenAnswered("close ledger", v1::Done());
  EXPECT_EQ(spec.state().phase(), SagaState::PHASE_COMPENSATED);
}

// Its steps change as they would between releases.
struct Released {
  [[maybe_unused]] static constexpr std::string_view kCategory = "released";
  using Data = v1::Done;
  using StartsOn = std::variant<v1::Enabled>;
  using CancelsOn = std::variant<v1::Disabled>;
  static inline std::vector<SagaStep> steps;

  static Data Start(const Recorded<v1::Enabled>&) { return {}; }
  static std::vector<SagaStep> Steps(const Data&) { return steps; }
};

SagaStep Named(const std::string& name) {
  return {name, SagaStep::Call(name, v1::Done()), SagaStep::Call("undo " + name, v1::Done())};
}

TEST(SagaTest, AReleaseMayAddStepsButIsStuckWithoutOneThatIsInEffect) {
  const v1::Done done;
  ProcessSpec<Saga<Released>> spec;
  Released::steps = {Named("a")};
  spec.When("account/7", v1::Enabled());
  Released::steps = {Named("b"), Named("a")};
  spec.WhenAnswered("a", done).ThenCalls("b", done).WhenAnswered("b", done).ThenCalls();
  Released::steps = {Named("b")};
  spec.When("account/7", v1::Disabled()).WhenAnswered("undo b", done).ThenCalls();
  EXPECT_THAT(spec.state().stuck(), HasSubstr("no longer lists 'a'"));
  Released::steps = {Named("a")};
  spec.WhenDeadline("daybook.saga.stuck").WhenAnswered("undo a", done);
  EXPECT_EQ(spec.state().phase(), SagaState::PHASE_COMPENSATED);
  EXPECT_EQ(spec.state().stuck(), "");
}

TEST(SagaTest, InvalidStepsExecuteNothingUntilTheyAreCorrected) {
  ProcessSpec<Saga<Released>> spec;
  Released::steps = {Named("a"), Named("a")};
  spec.When("account/7", v1::Enabled()).ThenCalls();
  EXPECT_THAT(spec.state().stuck(), HasSubstr("two steps are named 'a'"));
  Released::steps = {{"a", SagaStep::Send<Plan>("gold", v1::TakeSeat()), std::nullopt, absl::Seconds(1)}};
  spec.WhenDeadline("daybook.saga.stuck").ThenSends();
  EXPECT_THAT(spec.state().stuck(), HasSubstr("cannot have a timeout"));
  Released::steps = {Named("a")};
  spec.WhenDeadline("daybook.saga.stuck").ThenCalls("a", v1::Done());
  EXPECT_EQ(spec.state().stuck(), "");
}

}  // namespace
}  // namespace saga_test
