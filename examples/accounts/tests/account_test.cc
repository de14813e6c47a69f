#include "accounts/account.h"

#include <gtest/gtest.h>

#include <string>

#include "accounts/tests/messages.h"
#include "daybook/codec/event_codec.h"
#include "daybook/testing/spec.h"

namespace accounts {
namespace {

using daybook::Code;
using Spec = daybook::testing::Spec<Account>;

v1::CreateAccount Create(const std::string& email, const std::string& holder = "Acme Ltd") {
  auto command = Make<v1::CreateAccount>("client_id: 'acme'");
  command.set_holder(holder);
  command.set_email(email);
  return command;
}
v1::AccountCreated Created(const std::string& email = "pay@acme.example") {
  return Make<v1::AccountCreated>("client_id: 'acme' holder: 'Acme Ltd' email: '" + email + "'");
}
v1::EmailReleased Released() { return Make<v1::EmailReleased>("email: 'pay@acme.example'"); }
v1::AccountEnabled Enabled(int enablement) {
  return Make<v1::AccountEnabled>("enablement: " + std::to_string(enablement));
}
template <class Event>
daybook::TaggedEvent OfAnotherAccount() {
  return {daybook::StreamId("account", "other"), std::string(Event::descriptor()->full_name()), daybook::Position(1)};
}

TEST(AccountDetailsSpec, SpacesAndLetterCaseDoNotMatter) {
  Spec().When(Create(" Pay@ACME.example\t", " Acme Ltd ")).Then(Created());
  Spec().Given(Created()).When(Make<v1::ChangeEmail>("email: ' PAY@acme.example '")).ThenNothing();
}

TEST(AccountDetailsSpec, AllViolationsAreReportedTogether) {
  Spec()
      .When(Make<v1::CreateAccount>("client_id: 'a/b' holder: ' '"))
      .ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/client_id", "/holder", "/email"});
  Spec().When(v1::DisableAccount()).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/reason"});
}

TEST(AccountDetailsSpec, AMalformedAddressIsRejected) {
  for (const char* const email : {"", "@", "pay", "pay@", "@acme", "a@b@c", "p y@acme", "päy@acme"}) {
    SCOPED_TRACE(email);
    Spec().When(Create(email)).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/email"});
  }
  Spec().Given(Created()).When(v1::ChangeEmail()).ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/email"});
}

TEST(AccountDetailsSpec, TheLongestAddressFitsIntoATag) {
  const std::string longest = std::string(238, 'a') + "@b";
  Spec().When(Create(longest)).Then(Created(longest));
  EXPECT_LE(Account::TagOf(longest).size(), 255U);
  Spec()
      .When(Create(longest + "c", std::string(201, 'h')))
      .ThenRejected(Code::kInvalidArgument, "VALIDATION_FAILED", {"/holder", "/email"});
}

TEST(AccountDetailsSpec, AnAddressIsTakenUntilItIsReleased) {
  const std::string tag = "email:new@acme.example";
  const auto create = Create("New@acme.example");
  const auto change = Make<v1::ChangeEmail>("email: 'New@acme.example'");
  for (const auto& claim : {OfAnotherAccount<v1::AccountCreated>(), OfAnotherAccount<v1::EmailChanged>()}) {
    Spec().GivenTagged(tag, claim).When(create).ThenRejected(Code::kAlreadyExists, "EMAIL_TAKEN");
    Spec().GivenTagged(tag, claim).Given(Created()).When(change).ThenRejected(Code::kAlreadyExists, "EMAIL_TAKEN");
  }
  Spec()
      .GivenTagged(tag, OfAnotherAccount<v1::EmailReleased>())
      .Given(Created())
      .When(change)
      .Then(Released(), Make<v1::EmailChanged>("email: 'new@acme.example'"))
      .ThenRetryIsUnchanged();
}

TEST(AccountDetailsSpec, OnlyAValidatedAccountCanBeEnabled) {
  Spec spec;
  spec.When(v1::EnableAccount()).ThenRejected(Code::kNotFound, "ACCOUNT_NOT_FOUND");
  spec.Given(Created()).When(v1::EnableAccount()).ThenRejected(Code::kFailedPrecondition, "WRONG_STATUS");
  spec.When(Make<v1::RecordValidation>("valid: true")).Then(v1::AccountValidated()).ThenRetryIsUnchanged();
  spec.When(v1::EnableAccount()).Then(Enabled(1)).ThenRetryIsUnchanged();

  Spec rejected;
  rejected.Given(Created()).When(Make<v1::RecordValidation>("reason: 'no'"));
  rejected.Then(Make<v1::AccountRejected>("reason: 'no'"));
  rejected.When(v1::EnableAccount()).ThenRejected(Code::kFailedPrecondition, "WRONG_STATUS");
}

TEST(AccountDetailsSpec, DisablingRemovesTheCard) {
  const auto disable = Make<v1::DisableAccount>("reason: 'fraud'");
  Spec spec;
  spec.Given(Created(), v1::AccountValidated()).When(disable).ThenRejected(Code::kFailedPrecondition, "WRONG_STATUS");
  spec.Given(Enabled(1)).When(Make<v1::CompleteEnabling>("enablement: 1 card_id: 'c1'"));
  EXPECT_EQ(spec.state().card_id(), "c1");
  spec.When(disable).Then(Make<v1::AccountDisabled>("reason: 'fraud'")).ThenRetryIsUnchanged();
  EXPECT_EQ(spec.state().card_id(), "");
  spec.When(v1::EnableAccount()).Then(Enabled(2));
  EXPECT_EQ(spec.state().reason(), "");
}

TEST(AccountDetailsSpec, AnEarlierRunOfTheSagaDoesNotAffectALaterEnablement) {
  Spec spec;
  spec.Given(Created(), v1::AccountValidated(), Enabled(1), v1::AccountDisabled(), Enabled(2));
  spec.When(Make<v1::CompleteEnabling>("enablement: 1 card_id: 'c1'")).ThenNothing();
  spec.When(Make<v1::AbortEnabling>("enablement: 1 reason: 'no'")).ThenNothing();
  spec.When(Make<v1::AbortEnabling>("enablement: 2 reason: 'no'")).Then(Make<v1::AccountDisabled>("reason: 'no'"));
}

TEST(AccountDetailsSpec, DeactivationIsFinalAndReleasesTheAddress) {
  Spec().When(v1::DeactivateAccount()).ThenRejected(Code::kNotFound, "ACCOUNT_NOT_FOUND");
  Spec spec;
  spec.Given(Created()).When(v1::DeactivateAccount()).Then(Released(), v1::AccountDeactivated()).ThenRetryIsUnchanged();
  spec.When(Make<v1::RecordValidation>("valid: true")).ThenNothing();
  spec.When(v1::EnableAccount()).ThenRejected(Code::kFailedPrecondition, "WRONG_STATUS");
  spec.When(Make<v1::ChangeEmail>("email: 'a@b'")).ThenRejected(Code::kFailedPrecondition, "WRONG_STATUS");
  spec.When(Create("a@b")).ThenRejected(Code::kFailedPrecondition, "WRONG_STATUS");
}

TEST(AccountDetailsSpec, AHolderIsForgottenOnlyAfterDeactivation) {
  Spec().When(v1::ForgetHolder()).ThenRejected(Code::kNotFound, "ACCOUNT_NOT_FOUND");
  Spec spec;
  spec.Given(Created(), v1::AccountValidated(), Enabled(1), Make<v1::AccountDisabled>("reason: 'moved abroad'"));
  spec.When(v1::ForgetHolder()).ThenRejected(Code::kFailedPrecondition, "WRONG_STATUS");
  spec.When(v1::DeactivateAccount()).When(v1::ForgetHolder()).Then(v1::HolderForgotten()).ThenRetryIsUnchanged();
  spec.ThenState(Make<v1::AccountDetails>("client_id: 'acme' status: STATUS_DEACTIVATED enablement: 1"));
  EXPECT_TRUE(Account::TagsOf(Created("")).empty());
}

TEST(AccountDetailsSpec, ARetiredEventIsReadAsItsParts) {
  const auto old = Make<v1::EmailReplaced>("old_email: 'pay@acme.example' new_email: 'bills@acme.example'");
  const auto parts = daybook::codec::EventCodec<Account::Event>(AccountUpcasters())
                         .DecodeAll(old.GetTypeName(), old.SerializeAsString());
  ASSERT_TRUE(parts.ok()) << parts.status();
  ASSERT_EQ(parts->size(), 2U);
  EXPECT_EQ(std::get<v1::EmailReleased>(parts->front()).email(), old.old_email());
  Spec().Given(Created()).Given(*parts).When(Make<v1::ChangeEmail>("email: 'bills@acme.example'")).ThenNothing();
}

}  // namespace
}  // namespace accounts
