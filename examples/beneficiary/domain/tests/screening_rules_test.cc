// Which results count, and which changes need a new one.
#include "beneficiary/domain/screening_rules.h"

#include <gtest/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/tests/bos_images.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary::screening_rules_test {
namespace {

using commands::v1::AddAlias;
using commands::v1::AmendBeneficiary;
using commands::v1::RecordScreeningResult;
using commands::v1::RequestScreening;
using commands::v1::RequestScreeningReview;
using events::v1::ScreeningResultRecorded;

constexpr auto kPending = types::v1::SCREENING_STATUS_PENDING;
constexpr auto kClear = types::v1::SCREENING_STATUS_CLEAR;
constexpr auto kBlocked = types::v1::SCREENING_STATUS_BLOCKED;

// A beneficiary from BOS, in a service that screens.
BeneficiarySpec FromBos(const std::string& status = "PENDING") {
  BeneficiarySpec spec;
  spec.WithProcesses({"screening"}).At(5'000).When(Sync(Image("screening_status: SCREENING_STATUS_" + status)));
  return spec;
}

RecordScreeningResult ByPerson(types::v1::ScreeningStatus status) {
  RecordScreeningResult result;
  result.set_status(status);
  return result;
}

RecordScreeningResult ByProvider(types::v1::ScreeningStatus status, BeneficiarySpec& about) {
  RecordScreeningResult result = ByPerson(status);
  result.set_subject(SubjectDigest(about.state(), daybook::SystemNameBasedIds()));
  return result;
}

types::v1::ScreeningStatus StatusOf(BeneficiarySpec& spec) { return spec.state().screening().status(); }

template <class Command>
types::v1::ScreeningStatus After(BeneficiarySpec spec, const Command& command) {
  EXPECT_TRUE(spec.When(command).decision().emits()) << command.ShortDebugString();
  return StatusOf(spec);
}

AmendBeneficiary Rename() { return Make<AmendBeneficiary>("name: 'Other'"); }

TEST(ScreeningRulesSpec, EveryChangeThatMattersIsPendingUnlessItIsBlockedByHand) {
  for (const std::string status : {"CLEAR", "BLOCKED"}) {
    SCOPED_TRACE(status);
    const auto expected = status == "CLEAR" ? kPending : kBlocked;
    EXPECT_EQ(After(FromBos(status), Rename()), expected);
    EXPECT_EQ(After(FromBos(status), Make<AmendBeneficiary>("aliases { aliases: 'new' }")), expected);
    EXPECT_EQ(After(FromBos(status), Make<AddAlias>("alias: 'new'")), expected);
    EXPECT_EQ(After(FromBos(status), Make<commands::v1::AddBankAccount>(Quoted("bank_account", kAccountB))), expected);
    EXPECT_EQ(After(FromBos(status), Make<commands::v1::AmendBankAccount>("account_id: 'acc-7' account_holder: 'X'")),
              expected);
    EXPECT_EQ(After(FromBos(status).When(commands::v1::RemoveBeneficiary()), commands::v1::RestoreBeneficiary()),
              expected);
    for (const char* const change :
         {"details { name: 'Other' }", "address { country_code: 'PT' }", "aliases { alias: 'new' legacy_id: '3' }"}) {
      EXPECT_EQ(After(FromBos(status), Sync(Image("screening_status: SCREENING_STATUS_" + status + " " + change))),
                expected);
    }
  }
}

TEST(ScreeningRulesSpec, NoRevisionShowsTheChangeAsClear) {
  BeneficiarySpec spec = FromBos("CLEAR");
  EXPECT_TRUE(std::holds_alternative<ScreeningResultRecorded>(spec.When(Rename()).decision().events().front()));
}

TEST(ScreeningRulesSpec, OtherChangesAndServicesWithoutScreeningKeepTheResult) {
  EXPECT_EQ(After(FromBos("CLEAR"), Make<AmendBeneficiary>("email_notification: true")), kClear);
  EXPECT_EQ(After(FromBos("CLEAR"), Make<commands::v1::RemoveAlias>("alias: 'a'")), kClear);
  EXPECT_EQ(After(FromBos("CLEAR").WithProcesses({"write_back"}), Rename()), kClear);
  EXPECT_EQ(After(FromBos("CLEAR").WithProcesses({}),
                  Sync(Image("screening_status: SCREENING_STATUS_CLEAR details { name: 'Other' }"))),
            kClear);
}

TEST(ScreeningRulesSpec, AResultAboutOtherDataIsRefused) {
  BeneficiarySpec spec = FromBos();
  const RecordScreeningResult late = ByProvider(kClear, spec);
  spec.When(Rename()).When(late).ThenRejected(Code::kFailedPrecondition, "SCREENING_OUTDATED");
  spec.When(Make<RequestScreeningReview>("reason: 'UNDECIDED' subject: '" + late.subject() + "'"))
      .ThenRejected(Code::kFailedPrecondition, "SCREENING_OUTDATED");
  EXPECT_EQ(After(spec, ByProvider(kClear, spec)), kClear);
}

TEST(ScreeningRulesSpec, NothingFromTheProcessUndoesALaterDecision) {
  for (const auto decision : {kClear, kBlocked}) {
    BeneficiarySpec spec = FromBos("CLEAR");
    spec.When(Rename()).When(ByPerson(decision)).As("screening");  // the name has changed at revision 4
    spec.When(Make<RequestScreening>("revision: 4")).ThenNothing();
    spec.When(ByProvider(decision == kClear ? kBlocked : kClear, spec)).ThenNothing();
    spec.When(Make<RequestScreeningReview>("reason: 'NO_ANSWER_IN_TIME'")).ThenNothing();
  }
}

// Its blocks do not say who has set them, and its commands have neither a revision nor a subject.
TEST(ScreeningRulesSpec, WhatAnEarlierReleaseHasStoredLiftsNoBlock) {
  BeneficiarySpec spec = FromBos();
  spec.As("screening").When(ByPerson(kClear)).ThenRejected(Code::kFailedPrecondition, "SCREENING_OUTDATED");
  spec.Given(Make<ScreeningResultRecorded>("screening { status: SCREENING_STATUS_BLOCKED checked_at_us: 7 }"));
  spec.When(RequestScreening()).ThenNothing().When(ByPerson(kClear)).ThenNothing();
  EXPECT_EQ(After(spec, Rename()), kBlocked);
  EXPECT_EQ(After(spec, Make<RecordScreeningResult>("status: SCREENING_STATUS_CLEAR manual: true")), kClear);
}

TEST(ScreeningRulesSpec, TheProvidersOwnBlockEndsWithAChangeUnlessSomebodyHasConfirmedIt) {
  BeneficiarySpec spec = FromBos();
  spec.When(ByProvider(kBlocked, spec));
  EXPECT_EQ(After(spec, Rename()), kPending);
  EXPECT_EQ(After(BeneficiarySpec(spec).When(ByPerson(kBlocked)), Rename()), kBlocked);
  const auto blocked = Image("screening_status: SCREENING_STATUS_BLOCKED");
  EXPECT_EQ(After(BeneficiarySpec(spec).When(Sync(blocked)), Rename()), kBlocked);
  auto echo = EchoOf(spec.state(), blocked);
  echo.add_written_parts("screening_status");
  EXPECT_EQ(After(BeneficiarySpec(spec).When(Sync(echo)), Rename()), kPending);
}

TEST(ScreeningRulesSpec, ABlockWinsAConflictWhateverTheTimes) {
  BeneficiarySpec cleared = FromBos();
  cleared.When(ByProvider(kClear, cleared));
  commands::v1::SyncFromBos earlier = Sync(Image("screening_status: SCREENING_STATUS_BLOCKED"));
  earlier.mutable_source()->set_time_us(1);
  earlier.mutable_source()->set_owner("daybook");
  EXPECT_EQ(After(cleared, earlier), kBlocked);

  BeneficiarySpec blocked = FromBos("CLEAR");
  commands::v1::SyncFromBos later = Sync(Image());
  later.mutable_source()->set_time_us(60'000'000);
  EXPECT_EQ(StatusOf(blocked.When(ByPerson(kBlocked)).When(later)), kBlocked);
  const auto& conflict = std::get<events::v1::ConflictResolved>(blocked.decision().events().front());
  EXPECT_EQ(conflict.rule(), types::v1::CONFLICT_RULE_BLOCK);
  EXPECT_EQ(conflict.winner(), types::v1::SIDE_DAYBOOK);
}

TEST(ScreeningRulesSpec, BosClearsOnlyTheNameThatItHas) {
  const auto cleared = Sync(Image("screening_status: SCREENING_STATUS_CLEAR"));
  EXPECT_EQ(After(FromBos(), cleared), kClear);
  EXPECT_EQ(After(FromBos().When(Rename()), cleared), kPending);
}

TEST(ScreeningRulesSpec, TheEchoOfAnAliasNeedsNoScreening) {
  BeneficiarySpec spec = FromBos();
  spec.When(Make<AddAlias>("alias: 'new'"));
  const auto echo = EchoOf(spec.state(), Image("aliases { alias: 'new' legacy_id: '3' } written_parts: 'aliases'"));
  spec.When(ByPerson(kClear));
  EXPECT_EQ(StatusOf(spec.When(Sync(echo))), kClear);
  for (const Beneficiary::Event& event : spec.decision().events()) {
    EXPECT_FALSE(std::visit([](const auto& e) { return NeedsScreening(e); }, event));
  }
}

TEST(ScreeningRulesSpec, AnUndoneNameIsScreenedAgain) {
  BeneficiarySpec spec = FromBos();
  spec.When(Rename());
  spec.When(ByProvider(kClear, spec));
  EXPECT_EQ(After(spec, Make<commands::v1::UndoHere>("parts: 'name'")), kPending);
}

}  // namespace
}  // namespace beneficiary::screening_rules_test
