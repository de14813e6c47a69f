#include "beneficiary/screening/screening.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <string_view>

#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "daybook/testing/process_spec.h"

namespace beneficiary {
namespace {

using commands::v1::RecordScreeningResult;
using commands::v1::RequestScreening;
using commands::v1::RequestScreeningReview;
using events::v1::AddressChanged;
using events::v1::AliasAdded;
using events::v1::BankAccountAdded;
using events::v1::BankAccountAmended;
using events::v1::BeneficiaryPurged;
using events::v1::BeneficiaryRegistered;
using events::v1::BeneficiaryRemoved;
using events::v1::BeneficiaryRestored;
using events::v1::DetailsAmended;
using events::v1::ScreeningResultRecorded;
using screening::v1::Answer;
using screening::v1::Question;
using std::chrono::hours;
using std::chrono::seconds;

constexpr std::string_view kOne = "beneficiary/1";
constexpr std::string_view kProvider = Screening::kProvider;

BeneficiaryRegistered Registered(const std::string& status = "PENDING", const std::string& rest = "") {
  return Make<BeneficiaryRegistered>("screening { status: SCREENING_STATUS_" + status + " } " + rest);
}
ScreeningResultRecorded Recorded(const std::string& status, const std::string& review = "") {
  return Make<ScreeningResultRecorded>("screening { status: SCREENING_STATUS_" + status + " review: '" + review +
                                       "' }");
}
RecordScreeningResult Record(const std::string& status) {
  return Make<RecordScreeningResult>("status: SCREENING_STATUS_" + status);
}
RequestScreeningReview Review(const std::string& reason) {
  return Make<RequestScreeningReview>("reason: '" + reason + "'");
}
RequestScreening RequestFor(int revision) { return Make<RequestScreening>("revision: " + std::to_string(revision)); }
Answer Says(const std::string& result) { return Make<Answer>("result: RESULT_" + result); }
Answer SaysNothing(const std::string& reason = "NO_ANSWER") {
  return Make<Answer>("reason: '" + reason + "' patience { tries_max: 3 pause_us: 30000000 }");
}

class Spec : public daybook::testing::ProcessSpec<Screening> {
 public:
  using ProcessSpec::ProcessSpec;
  // Registered, and the provider was asked.
  static Spec Asked(const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
    Spec spec(file, line);
    spec.Given(kOne, Registered()).WhenDeadline("ask").ThenCalls(kProvider, Question());
    return spec;
  }
};

TEST(ScreeningSpec, ANewBeneficiaryIsScreened) {
  Spec().When(kOne, Registered()).ThenWaits("ask", seconds(1)).ThenSends();
  Spec::Asked().WhenAnswered(kProvider, Says("CLEAR")).ThenSends(kOne, Record("CLEAR"));
  Spec::Asked().WhenAnswered(kProvider, Says("BLOCKED")).ThenSends(kOne, Record("BLOCKED"));
}

TEST(ScreeningSpec, WhatBosHasScreenedIsNotAskedAboutUntilItChanges) {
  Spec().When(kOne, Registered("CLEAR")).ThenNothing();
  Spec().When(kOne, Registered("BLOCKED")).ThenNothing();
  Spec().When(kOne, Registered("PENDING", "removed: true")).ThenNothing();
  Spec()
      .Given(kOne, Registered("CLEAR"))
      .When(kOne, Make<DetailsAmended>("changed: 'name'"))
      .ThenSends(kOne, RequestFor(2))
      .ThenWaits("ask", seconds(1));
}

TEST(ScreeningSpec, AChangeMattersIfTheProviderWouldBeToldSomethingNew) {
  const auto asks = [](const auto& event) {
    Spec().When(kOne, event).ThenSends(kOne, RequestFor(1)).ThenWaits("ask", seconds(1));
  };
  asks(Make<DetailsAmended>("changed: 'purpose_code' changed: 'name'"));
  asks(Make<DetailsAmended>("changed: 'type'"));
  asks(Make<AddressChanged>("changed: 'city' changed: 'country_code'"));
  asks(AliasAdded());
  asks(BankAccountAdded());
  for (const char* const field : {"account_holder", "swift_code", "bank.name", "bank.country_code"}) {
    asks(Make<BankAccountAmended>("changed: '" + std::string(field) + "'"));
  }
  asks(BeneficiaryRestored());
  Spec().When(kOne, Make<DetailsAmended>("changed: 'email_notification'")).ThenNothing();
  Spec().When(kOne, Make<AddressChanged>("changed: 'city'")).ThenNothing();
  Spec().When(kOne, Make<AliasAdded>("known: true")).ThenNothing();
  Spec().When(kOne, Make<BankAccountAmended>("changed: 'iban' changed: 'is_default'")).ThenNothing();
}

TEST(ScreeningSpec, AChangeWhileTheProviderIsAskedAsksAgain) {
  Spec spec = Spec::Asked();
  spec.When(kOne, Make<DetailsAmended>("changed: 'name'")).ThenSends(kOne, RequestFor(2));
  EXPECT_EQ(spec.reaction().cancelled_calls().size(), 1u);
  spec.WhenDeadline("ask").ThenCalls(kProvider, Question());
}

TEST(ScreeningSpec, WithoutAResultItAsksAgainAndThenLeavesItToPeople) {
  Spec::Asked()
      .WhenAnswered(kProvider, SaysNothing())
      .ThenWaits("ask", seconds(30))
      .WhenDeadline("ask")
      .ThenCalls(kProvider, Question())
      .WhenAnswered(kProvider, SaysNothing())
      .ThenWaits("ask", seconds(60))
      .WhenDeadline("ask")
      .WhenAnswered(kProvider, SaysNothing("WRONG_STATUS"))
      .ThenSends(kOne, Review("WRONG_STATUS"));
  Spec::Asked().WhenAnswered(kProvider, Says("UNDECIDED")).ThenSends(kOne, Review("UNDECIDED"));
}

TEST(ScreeningSpec, PausesThatTheProviderAsksForCostNoTriesForADay) {
  const auto busy = Make<Answer>("reason: 'WRONG_STATUS' retry_after_us: 3600000000 patience { tries_max: 1 }");
  Spec spec = Spec::Asked();
  for (int i = 0; i < 24; ++i) spec.WhenAnswered(kProvider, busy).ThenWaits("ask", hours(1)).WhenDeadline("ask");
  spec.WhenAnswered(kProvider, busy).ThenSends(kOne, Review("WRONG_STATUS"));
}

TEST(ScreeningSpec, ACallThatFailsIsATryToo) {
  const daybook::Reject failure{daybook::Code::kFailedPrecondition, "NO_ANSWER_IN_TIME", "", {}};
  Spec spec = Spec::Asked();
  for (int i = 1; i < 10; ++i) {
    spec.WhenCallFails(kProvider, failure).ThenWaits("ask", std::min<seconds>(seconds(30) * (1 << (i - 1)), hours(1)));
    spec.WhenDeadline("ask").ThenCalls(kProvider, Question());
  }
  spec.WhenCallFails(kProvider, failure).ThenSends(kOne, Review("NO_ANSWER_IN_TIME"));
}

TEST(ScreeningSpec, TheTriesOfOneScreeningShareAKey) {
  Spec spec = Spec::Asked();
  spec.ThenCallHasKey(kProvider, "round 1");
  spec.WhenAnswered(kProvider, SaysNothing()).WhenDeadline("ask").ThenCallHasKey(kProvider, "round 1");
  spec.WhenAnswered(kProvider, Says("CLEAR")).Given(kOne, Recorded("CLEAR")).Given(kOne, Recorded("PENDING"));
  spec.WhenDeadline("ask").ThenCallHasKey(kProvider, "round 2");
}

TEST(ScreeningSpec, AnOutdatedResultAsksAgain) {
  const auto result = Make<RecordScreeningResult>("status: SCREENING_STATUS_CLEAR subject: 's'");
  Spec::Asked()
      .WhenAnswered(kProvider, Make<Answer>("result: RESULT_CLEAR subject: 's'"))
      .ThenSends(kOne, result)
      .WhenRefused(kOne, result, {daybook::Code::kFailedPrecondition, "SCREENING_OUTDATED", "", {}})
      .ThenWaits("ask", seconds(1));
}

TEST(ScreeningSpec, AResultOfSomebodyElseEndsTheQuestions) {
  Spec spec = Spec::Asked();
  spec.When(kOne, Recorded("CLEAR"));
  EXPECT_EQ(spec.reaction().cancelled_calls().size(), 1u);
  EXPECT_FALSE(spec.state().asking());
  Spec waiting = Spec::Asked();
  waiting.Given(kOne, Recorded("PENDING", "UNDECIDED"));  // its own
  EXPECT_FALSE(waiting.state().asking());
  waiting.When(kOne, Recorded("BLOCKED"));  // a person decides
  EXPECT_FALSE(waiting.state().asking());
}

TEST(ScreeningSpec, PendingAsksForAScreening) {
  Spec().When(kOne, Recorded("PENDING")).ThenSends().ThenWaits("ask", seconds(1));  // of an old beneficiary
  Spec().When(kOne, Recorded("CLEAR")).ThenNothing();
  // A call in flight may have found the beneficiary clear.
  Spec::Asked().When(kOne, Recorded("PENDING")).ThenSends().ThenWaits("ask", seconds(1));
  Spec::Asked()
      .Given(kOne, Recorded("PENDING", "UNDECIDED"))
      .When(kOne, Recorded("PENDING"))
      .ThenWaits("ask", seconds(1));
}

TEST(ScreeningSpec, ARemovedOneIsScreenedWhenItIsRestored) {
  Spec spec = Spec::Asked();
  spec.Given(kOne, BeneficiaryRemoved());
  EXPECT_FALSE(spec.state().asking());
  spec.When(kOne, BeneficiaryRestored()).ThenSends(kOne, RequestFor(3)).ThenWaits("ask", seconds(1));
  spec.WhenDeadline("ask").WhenAnswered(kProvider, Says("NOT_ASKED")).ThenNothing();
  spec.Given(kOne, BeneficiaryPurged()).When(kOne, Registered()).ThenWaits("ask", seconds(1));
}

TEST(ScreeningSpec, MaskingReplacesAQuestionInFlightAndStartsNone) {
  Spec spec = Spec::Asked();
  spec.When(kOne, events::v1::BeneficiaryMasked()).ThenWaits("ask", seconds(1));
  spec.WhenDeadline("ask").WhenAnswered(kProvider, Says("NOT_ASKED"));
  spec.When(kOne, events::v1::BeneficiaryMasked()).ThenNothing();
}

TEST(ScreeningSpec, TheProviderLearnsNamesAndCountriesOnly) {
  const auto state = Make<state::v1::BeneficiaryState>(
      R"(id: "1" client_id: "EBPCLI000042" details { name: "Acme" type: ENTITY_TYPE_PERSONAL purpose_code: "X" }
         address { city: "Madrid" country_code: "ES" } aliases { alias: "acme-es" legacy_id: "3" }
         emails { email: "a@acme.es" }
         bank_accounts { id: "a" account_holder: "Acme SL" iban: "ES91" swift_code: "CAIXESBB"
                         bank { name: "CaixaBank" country_code: "ES" } })");
  EXPECT_EQ(SubjectOf(state).SerializeAsString(), Make<screening::v1::Subject>(R"(
      id: "1" type: "personal" name: "Acme" aliases: "acme-es" country_code: "ES"
      bank_accounts { holder: "Acme SL" bank_name: "CaixaBank" bank_country_code: "ES" swift_code: "CAIXESBB" })")
                                                      .SerializeAsString());
}

}  // namespace
}  // namespace beneficiary
