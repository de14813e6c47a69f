// BOS has writes that this log lacks: it is a second follower, or was restored from a backup.
#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/merge/tests/bos_images.h"

namespace beneficiary::other_log_test {
namespace {

using commands::v1::AmendBeneficiary;
using State = Beneficiary::State;

// An alias, an e-mail address and an account that another log has written, under an untagged revision.
types::v1::BosImage WithWrittenRows() {
  return Image(R"(written_revision: 3 written_parts: "aliases" written_parts: "emails"
      aliases { alias: "new" legacy_id: "3" } emails { email: "new@x.y" legacy_id: "11" }
      bank_accounts { id: "new" legacy_id: "31" currency: "EUR" bank {} }
      written_rows: "alias:3" written_rows: "email:11" written_rows: "bank_account:31")");
}

// The log that release 0.2.0 made of that image: it has the image, and none of the rows.
BeneficiarySpec WithSkippedRows() {
  BeneficiarySpec spec = AfterFirstSync();
  spec.Given(Synced(WithWrittenRows(), 200));
  return spec;
}

template <class Holder>
std::string RowsOf(const Holder& holder) {
  std::string text;
  for (const auto& row : holder.aliases()) text += row.alias() + " ";
  for (const auto& row : holder.emails()) text += row.email() + " ";
  for (const auto& row : holder.bank_accounts()) text += row.id() + " ";
  return text;
}

int ConflictsIn(BeneficiarySpec& spec) {
  int count = 0;
  for (const auto& event : spec.decision().events()) {
    count += std::holds_alternative<events::v1::ConflictResolved>(event) ? 1 : 0;
  }
  return count;
}

TEST(OtherLogSpec, AFollowerTakesTheRowsThatAnotherLogHasWritten) {
  BeneficiarySpec spec = AfterFirstSync();
  EXPECT_EQ(RowsOf(spec.When(Sync(WithWrittenRows())).state()), RowsOf(WithWrittenRows()));
  spec.ThenRetryIsUnchanged();
}

// Both logs have changed the name at revision 3.
TEST(OtherLogSpec, AWriteAtAReusedRevisionIsNoEcho) {
  BeneficiarySpec lost = AfterFirstSync();
  lost.At(1'000).When(Make<AmendBeneficiary>("name: 'Lost'"));
  const auto untagged = Image("written_revision: 3 written_parts: 'name' details { name: 'Lost' }");
  for (const types::v1::BosImage& image : {untagged, EchoOf(lost.state(), untagged)}) {
    BeneficiarySpec restored = AfterFirstSync();
    restored.At(9'000).When(Make<AmendBeneficiary>("name: 'Restored'"));
    commands::v1::SyncFromBos sync = Sync(image);
    sync.mutable_source()->set_time_us(1'000'000);
    EXPECT_EQ(restored.When(sync).state().details().name(), "Restored");
    EXPECT_EQ(ConflictsIn(restored), 1);
    EXPECT_GT(RevisionForBos(restored.state(), 5, image.written_revision()), image.written_revision());
  }
}

// Release 0.2.0 wrote "First", and the echo arrives after the upgrade.
TEST(OtherLogSpec, AnUntaggedWriteOfAnEarlierReleaseIsAnEcho) {
  auto first = Make<events::v1::DetailsAmended>("here { at_us: 5 after_revision: 2 }");
  *first.mutable_details() = Image("details { name: 'First' }").details();
  BeneficiarySpec spec = AfterFirstSync();
  spec.Given(first).When(Make<AmendBeneficiary>("name: 'Second'"));
  spec.When(Sync(Image("written_revision: 3 written_parts: 'name' details { name: 'First' }")));
  EXPECT_EQ(spec.state().details().name(), "Second");
  EXPECT_EQ(ConflictsIn(spec), 0);
}

// The creation is sent again with its Idempotency-Key, before the image from BOS has arrived.
TEST(OtherLogSpec, ARepeatedCreationTakesWhatBosHasChangedAndKeepsLaterChanges) {
  BeneficiarySpec spec;
  spec.On("x").Given(RegisteredHere());
  types::v1::BosImage image = ImageForBos(spec.state());
  image.set_written_revision(7'000'000'001);
  image.mutable_details()->set_name("Renamed");
  image.mutable_bank_accounts(0)->set_legacy_id("7");
  image.mutable_bank_accounts(0)->set_daily_limit("5");
  image.add_written_rows("bank_account:7");
  spec.When(Make<commands::v1::AmendBankAccount>("account_id: 'a' account_holder: 'Later'"));
  commands::v1::SyncFromBos sync = Sync(image);
  sync.mutable_source()->set_owner("daybook");
  spec.When(sync).ThenState([](const State& s) {
    const auto& account = s.bank_accounts(0);
    return s.details().name() == "Renamed" && s.bank_accounts_size() == 1 && account.legacy_id() == "7" &&
           account.daily_limit() == "5" && account.account_holder() == "Later";
  });
  EXPECT_EQ(ConflictsIn(spec), 0);
}

TEST(OtherLogSpec, TheSameImageRepairsALogThatHasSkippedRows) {
  BeneficiarySpec spec = WithSkippedRows();
  EXPECT_EQ(RowsOf(spec.When(Sync(WithWrittenRows())).state()), RowsOf(WithWrittenRows()));
  spec.ThenRetryIsUnchanged();
}

TEST(OtherLogSpec, ARepairKeepsChangesThatWaitForBos) {
  BeneficiarySpec spec = WithSkippedRows();
  spec.When(Make<commands::v1::AddAlias>("alias: 'waits'")).When(Sync(WithWrittenRows()));
  EXPECT_EQ(RowsOf(spec.state()), "a b new waits e@x.y e@x.y new@x.y acc-7 acc-30 new ");
  spec.When(Make<commands::v1::RemoveAlias>("alias: 'new'"));
  spec.When(Make<AmendBeneficiary>("email_addresses { email_addresses: 'e@x.y' }"));
  spec.When(Make<commands::v1::RemoveBankAccount>("account_id: 'new'"));
  spec.When(Sync(WithWrittenRows())).ThenNothing();
  EXPECT_EQ(RowsOf(ImageForBos(spec.state())), "a b waits e@x.y acc-7 acc-30 ");
}

TEST(OtherLogSpec, AWriteBeforeTheRepairRemovesNoRowAtBos) {
  BeneficiarySpec spec = WithSkippedRows();
  spec.When(Make<AmendBeneficiary>("name: 'Later'"));
  EXPECT_EQ(RowsOf(ImageForBos(spec.state())), RowsOf(WithWrittenRows()));
}

}  // namespace
}  // namespace beneficiary::other_log_test
