#include "accounts/sagas.h"

#include <gmock/gmock.h>
#include <google/protobuf/empty.pb.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "accounts/tests/messages.h"
#include "daybook/base/clock.h"
#include "daybook/process/call.h"
#include "daybook/process/testing/simulation.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/outbox_spec.h"
#include "daybook/testing/process_spec.h"

namespace accounts {
namespace {

using daybook::process::OutsideCall;
using daybook::process::Saga;
using daybook::testing::DataFault;
using daybook::testing::ProcessSpec;
using google::protobuf::Empty;

TEST(AccountSagasSpec, DisablingWaitsForTheCardAndThenUndoesBothSteps) {
  // [spec]
  const auto order = Make<v1::Order>("account_id: '7' card_id: 'c1'");
  ProcessSpec<Saga<Provisioning>> spec;
  spec.When("account/7", v1::AccountEnabled()).WhenAnswered("open ledger", Empty());
  spec.When("account/7", v1::AccountDisabled()).ThenNothing();  // the card is still being issued
  spec.WhenAnswered("issue card", Make<v1::Card>("id: 'c1'")).ThenCalls("cancel card", order);
  spec.WhenAnswered("cancel card", Empty()).ThenCalls("close ledger", order);
  // [spec]
}

TEST(AccountSagasSpec, TheHolderIsForgottenSevenYearsAfterTheDeactivation) {
  const daybook::Timestamp closed = daybook::ParseTimestamp("2012-03-01T00:00:00Z").value();
  daybook::testing::OutboxSpec<Retention, Account> spec;
  spec.At(closed).When(v1::AccountDisabled()).ThenNothing();
  spec.When(v1::AccountDeactivated());
  spec.ThenSchedules("forget", closed + std::chrono::years(7), "account/1", v1::ForgetHolder());
}

TEST(AccountSagasSpec, AnAccountIsRejectedWithTheValidatorsReason) {
  ProcessSpec<Saga<Validation>>()
      .When("account/7", Make<v1::AccountCreated>("holder: 'Acme Ltd' email: 'pay@acme.example'"))
      .ThenCalls("validate", Make<v1::Applicant>("account_id: '7' holder: 'Acme Ltd'"))
      .WhenAnswered("validate", Make<v1::Verdict>("reason: 'Unknown.'"))
      .ThenSends("account/7", Make<v1::RecordValidation>("reason: 'NOT_VALID: Unknown.'"));
}

// Clients change their accounts at random, while the service crashes, calls are lost, and the partners have an outage.
class SimulatedService {
 public:
  explicit SimulatedService(std::uint64_t seed)
      : simulation_({.seed = seed,
                     .partitions = 1 + seed % 3,
                     .kills = 30,
                     .lost_calls = 200,
                     .step_max = absl::Seconds(seed % 2 == 0 ? 1 : 100)}),
        outage_(daybook::ToAbslTime(simulation_.now()) + absl::Hours(simulation_.Random(5))) {
    simulation_.AddProcess<Saga<Validation>>();
    simulation_.AnswerCalls<v1::Applicant, v1::Verdict>("validate", [this](const auto&, const auto&) {
      return Make<v1::Verdict>(simulation_.Random(10) == 0 ? "valid: false" : "valid: true");
    });
    for (const char* const name : {"open ledger", "close ledger", "issue card", "cancel card"}) {
      simulation_.HandleCalls<v1::Order, v1::Card>(
          name, [this, name](const OutsideCall& call, const v1::Order& order) { return Respond(name, call, order); });
    }
    simulation_.Watch<v1::AccountDisabled>([this](const auto& r) { Note(r.event.reason()); });
    simulation_.Watch<v1::AccountRejected>([this](const auto& r) { Note(r.event.reason()); });
  }

  // Returns the reasons for which accounts were rejected or disabled.
  std::set<std::string> Run() {
    constexpr int kAccounts = 6;
    for (int i = 0; i < kAccounts; ++i) Use(std::to_string(i));
    EXPECT_EQ(simulation_.Run(), absl::OkStatus());
    std::set<std::string> emails;
    for (int i = 0; i < kAccounts; ++i) {
      const std::string key = std::to_string(i);
      const v1::AccountDetails& account = simulation_.StateOf<Account>(key);
      EXPECT_NE(account.status(), v1::STATUS_CREATED);
      EXPECT_TRUE(account.email().empty() || emails.insert(account.email()).second) << DataFault("a shared address");
      const std::string undone = "(open ledger;(issue card;cancel card;)?close ledger;)*";
      const bool is_enabled = account.status() == v1::STATUS_ENABLED;
      EXPECT_THAT(effects_[key], ::testing::MatchesRegex(is_enabled ? undone + "open ledger;issue card;" : undone))
          << DataFault("a step was repeated or lost");
      EXPECT_EQ(account.card_id(), cards_[key]) << DataFault("the bank has another card");
    }
    return reasons_;
  }

 private:
  void Note(const std::string& reason) { reasons_.insert(reason.substr(0, reason.find(':'))); }

  void Use(const std::string& key) {
    simulation_.Send<Account>(key, Make<v1::CreateAccount>("client_id: 'c' holder: 'h' email: 'a@" + key + "'"));
    for (int change = 0; change < 4; ++change) {
      const std::string email = "a@" + std::to_string(simulation_.Random(8));
      simulation_.Send<Account>(key, Make<v1::ChangeEmail>("email: '" + email + "'"), absl::Hours(6));
      simulation_.Send<Account>(key, v1::EnableAccount(), absl::Hours(6));
      if (change > 1) simulation_.Send<Account>(key, Make<v1::DisableAccount>("reason: 'asked'"), absl::Hours(5));
    }
    if (simulation_.Random(4) == 0) simulation_.Send<Account>(key, v1::DeactivateAccount(), absl::Hours(6));
  }

  // The bank executes each idempotency key once, and repeats its first response.
  absl::StatusOr<v1::Card> Respond(const std::string& name, const OutsideCall& call, const v1::Order& order) {
    const absl::Time now = daybook::ToAbslTime(simulation_.now());
    if (now >= outage_ && now < outage_ + absl::Hours(2)) return absl::UnavailableError("down");
    const auto [response, is_new] = responses_.try_emplace(call.key, daybook::process::CallRefusedError("no"));
    if (!is_new || simulation_.Random(8) == 0) return response->second;
    effects_[order.account_id()] += name + ";";
    std::string& card_id = cards_[order.account_id()];
    if (name == "cancel card" && order.card_id() == card_id) card_id.clear();
    if (name == "issue card") card_id = call.key;
    return response->second = Make<v1::Card>("id: '" + card_id + "'");
  }

  daybook::testing::Simulation<Saga<Provisioning>, Account> simulation_;
  const absl::Time outage_;
  std::map<std::string, absl::StatusOr<v1::Card>> responses_;  // by idempotency key
  std::map<std::string, std::string> effects_;                 // by account
  std::map<std::string, std::string> cards_;                   // by account
  std::set<std::string> reasons_;
};

TEST(AccountSagasTest, EachStepTakesEffectOnceOrIsCompensated) {
  std::set<std::string> reasons;
  for (std::uint64_t seed = 0; seed < 50 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    reasons.merge(SimulatedService(seed).Run());
  }
  EXPECT_THAT(reasons, ::testing::UnorderedElementsAre("asked", "CALL_REFUSED", "NOT_VALID", "STEP_TIMED_OUT"));
}

}  // namespace
}  // namespace accounts
