// What stays where BOS and this service have both changed the same, and what is kept of the rest.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/tests/bos_images.h"

namespace beneficiary {
namespace {

using commands::v1::AmendBankAccount;
using commands::v1::AmendBeneficiary;
using events::v1::ConflictResolved;
using types::v1::Side;
using types::v1::SIDE_BOS;
using types::v1::SIDE_DAYBOOK;

constexpr std::int64_t kChangedHereMs = 100'000;
const std::vector<Side> kOwners = {types::v1::SIDE_UNSPECIFIED, SIDE_BOS, SIDE_DAYBOOK};

Side WinnerOf(Side owner) { return owner == SIDE_DAYBOOK ? SIDE_DAYBOOK : SIDE_BOS; }

commands::v1::SyncFromBos CommittedAt(std::int64_t committed_ms, const types::v1::BosImage& image,
                                      Side owner = SIDE_BOS) {
  commands::v1::SyncFromBos c = beneficiary::Sync(image);
  c.mutable_source()->set_time_us(committed_ms * 1000);
  if (owner != types::v1::SIDE_UNSPECIFIED) c.mutable_source()->set_owner(owner == SIDE_DAYBOOK ? "daybook" : "bos");
  return c;
}

// BOS and this service agree, and then `change` is made here.
template <class Command>
BeneficiarySpec AfterChangeHere(const Command& change, const char* file = __builtin_FILE(),
                                int line = __builtin_LINE()) {
  BeneficiarySpec spec = AfterFirstSync(file, line);
  spec.At(kChangedHereMs).When(change);
  return spec;
}

std::vector<ConflictResolved> ConflictsOf(BeneficiarySpec& spec) {
  std::vector<ConflictResolved> out;
  if (!spec.decision().emits()) return out;
  for (const Beneficiary::Event& event : spec.decision().events()) {
    if (const auto* const e = std::get_if<ConflictResolved>(&event)) out.push_back(*e);
  }
  return out;
}

TEST(ConflictSpec, ChangesOfDifferentFieldsBothStay) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here' address { city: 'Toledo' }"));
  spec.When(CommittedAt(1, Image("details { purpose_code: 'BOS' } address { floor: '3' }"))).ThenState([](auto& s) {
    return s.details().name() == "Here" && s.details().purpose_code() == "BOS" && s.address().city() == "Toledo" &&
           s.address().floor() == "3";
  });
  EXPECT_TRUE(ConflictsOf(spec).empty());
}

TEST(ConflictSpec, OfTheSameFieldTheLaterCommitStaysWhoeverOwnsIt) {
  const auto image = Image("details { name: 'There' }");
  for (const Side owner : kOwners) {
    for (const auto& [committed_ms, stays] : {std::pair(98'999, "Here"), std::pair(101'001, "There")}) {
      BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here'"));
      spec.When(CommittedAt(committed_ms, image, owner));
      EXPECT_EQ(spec.state().details().name(), stays);
      ASSERT_EQ(ConflictsOf(spec).size(), 1u);
      ConflictResolved expected = Make<ConflictResolved>(
          R"(field: "/name" value_at_bos: "There" value_here: "Here" rule: CONFLICT_RULE_LATER
             client_id: "EBPCLI000042" changed_here_at_us: 100000000)");
      expected.set_changed_at_bos_us(committed_ms * 1000);
      expected.set_winner(stays == std::string("Here") ? SIDE_DAYBOOK : SIDE_BOS);
      EXPECT_EQ(ConflictsOf(spec)[0].DebugString(), expected.DebugString());
    }
  }
}

TEST(ConflictSpec, ChangesThatArriveTogetherAreComparedByTheirOwnCommits) {
  BeneficiarySpec spec =
      AfterChangeHere(Make<AmendBeneficiary>("name: 'Here' purpose_code: 'HERE' address { city: 'Here' floor: 'H' }"));
  auto sync =
      CommittedAt(200'000, Image("details { name: 'Old' purpose_code: 'NEW' } address { city: 'Old' floor: '?' }"));
  sync.MergeFrom(Make<commands::v1::SyncFromBos>(R"(
      changes { field: "" time_us: 1 } changes { field: "/address" time_us: 50000000 }
      changes { field: "/address/floor" }
      changes { field: "/name" time_us: 50000000 } changes { field: "/purpose_code" time_us: 200000000 })"));
  spec.When(sync);
  EXPECT_EQ(spec.state().details().name(), "Here");
  EXPECT_EQ(spec.state().details().purpose_code(), "NEW");
  EXPECT_EQ(spec.state().address().city(), "Here");
  ASSERT_EQ(ConflictsOf(spec).size(), 4u);
  EXPECT_EQ(ConflictsOf(spec).front().changed_at_bos_us(), 50'000'000);
  EXPECT_EQ(ConflictsOf(spec)[2].rule(), types::v1::CONFLICT_RULE_OWNER) << "the time of the floor is unknown";
}

TEST(ConflictSpec, WithinTheClocksUncertaintyTheOwnersValueStays) {
  const auto image = Image("details { name: 'There' }");
  for (const Side owner : kOwners) {
    for (const std::int64_t committed_ms : {99'000, 100'000, 101'000}) {
      BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here'"));
      spec.When(CommittedAt(committed_ms, image, owner));
      EXPECT_EQ(spec.state().details().name(), owner == SIDE_DAYBOOK ? "Here" : "There");
      ASSERT_EQ(ConflictsOf(spec).size(), 1u);
      EXPECT_EQ(ConflictsOf(spec)[0].rule(), types::v1::CONFLICT_RULE_OWNER);
      EXPECT_EQ(ConflictsOf(spec)[0].winner(), WinnerOf(owner));
    }
  }
}

// As in a snapshot.
TEST(ConflictSpec, WithoutATimeTheOwnersValueStays) {
  for (const Side owner : kOwners) {
    BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here'"));
    spec.When(CommittedAt(0, Image("details { name: 'There' }"), owner));
    EXPECT_EQ(spec.state().details().name(), owner == SIDE_DAYBOOK ? "Here" : "There");
  }
}

TEST(ConflictSpec, EachFieldOfAnAccountIsDecidedByItself) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBankAccount>("account_id: 'acc-7' account_holder: 'Here'"));
  spec.At(200'000).When(Make<AmendBankAccount>("account_id: 'acc-7' bank_name: 'Here'"));
  auto image = Image();
  image.mutable_bank_accounts(0)->set_account_holder("There");
  image.mutable_bank_accounts(0)->mutable_bank()->set_name("There");
  spec.When(CommittedAt(150'000, image)).ThenState([](auto& s) {
    return s.bank_accounts(0).account_holder() == "There" && s.bank_accounts(0).bank().name() == "Here";
  });
  ASSERT_EQ(ConflictsOf(spec).size(), 2u);
  EXPECT_EQ(ConflictsOf(spec)[0].field(), "/bank_accounts/acc-7/account_holder");
  EXPECT_EQ(ConflictsOf(spec)[1].field(), "/bank_accounts/acc-7/bank/name");
}

TEST(ConflictSpec, AnAccountThatOneSideRemovesAndTheOtherOneChangesIsTheOwners) {
  auto without = Image();
  without.mutable_bank_accounts()->DeleteSubrange(0, 1);
  auto changed = Image();
  changed.mutable_bank_accounts(0)->set_account_holder("There");
  for (const Side owner : kOwners) {
    BeneficiarySpec changed_here = AfterChangeHere(Make<AmendBankAccount>("account_id: 'acc-7' account_holder: 'H'"));
    changed_here.When(CommittedAt(1'000'000, without, owner));
    EXPECT_EQ(changed_here.state().bank_accounts_size(), owner == SIDE_DAYBOOK ? 2 : 1);

    BeneficiarySpec removed_here = AfterChangeHere(Make<commands::v1::RemoveBankAccount>("account_id: 'acc-7'"));
    removed_here.When(CommittedAt(1'000'000, changed, owner));
    EXPECT_EQ(removed_here.state().bank_accounts_size(), owner == SIDE_DAYBOOK ? 1 : 2);

    for (BeneficiarySpec* const spec : {&changed_here, &removed_here}) {
      ASSERT_EQ(ConflictsOf(*spec).size(), 1u);
      EXPECT_EQ(ConflictsOf(*spec)[0].rule(), types::v1::CONFLICT_RULE_REMOVAL);
      EXPECT_EQ(ConflictsOf(*spec)[0].winner(), WinnerOf(owner));
    }
  }
}

// BOS has deleted its row, and writes a new one.
TEST(ConflictSpec, AnAccountThatStaysWithoutBosHasNoKeyThere) {
  auto without = Image();
  without.mutable_bank_accounts()->DeleteSubrange(0, 1);
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBankAccount>("account_id: 'acc-7' account_holder: 'Here'"));
  spec.When(CommittedAt(1'000'000, without, SIDE_DAYBOOK)).ThenState([](auto& s) {
    return s.bank_accounts(1).id() == "acc-7" && s.bank_accounts(1).legacy_id().empty();
  });
}

TEST(ConflictSpec, AnAddressThatOneSideRemovesAndTheOtherOneChangesIsTheOwners) {
  auto without = Image();
  without.clear_address();
  for (const Side owner : kOwners) {
    BeneficiarySpec changed_here = AfterChangeHere(Make<AmendBeneficiary>("address { city: 'Toledo' }"));
    changed_here.When(CommittedAt(1'000'000, without, owner));
    EXPECT_EQ(changed_here.state().has_address(), owner == SIDE_DAYBOOK);
    ASSERT_EQ(ConflictsOf(changed_here).size(), 1u);
    EXPECT_EQ(ConflictsOf(changed_here)[0].value_here(), "C. de Sevilla, Toledo, ES");

    BeneficiarySpec removed_here = AfterChangeHere(Make<AmendBeneficiary>("address { remove: true }"));
    removed_here.When(CommittedAt(1'000'000, Image("address { city: 'Toledo' }"), owner));
    EXPECT_EQ(removed_here.state().has_address(), owner != SIDE_DAYBOOK);
    EXPECT_EQ(ConflictsOf(removed_here).size(), 1u);
  }
}

TEST(ConflictSpec, AHardDeleteWinsAndWhatIsLostIsKept) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here' address { city: 'Toledo' }"));
  spec.When(Make<commands::v1::AddAlias>("alias: 'here'")).When(commands::v1::ForgetFromBos());
  spec.ThenState([](auto& s) { return s.lifecycle() == Beneficiary::State::LIFECYCLE_PURGED; });
  std::vector<std::string> lost;
  for (const ConflictResolved& e : ConflictsOf(spec)) {
    EXPECT_EQ(e.rule(), types::v1::CONFLICT_RULE_HARD_DELETE);
    lost.push_back(e.field() + "=" + e.value_here());
  }
  EXPECT_EQ(lost, (std::vector<std::string>{"/name=Here", "/address/city=Toledo", "/aliases=here"}));
}

TEST(ConflictSpec, OfTwoNewDefaultAccountsOneStays) {
  auto image = Image();
  image.mutable_bank_accounts(0)->set_is_default(false);
  *image.add_bank_accounts() = Make<types::v1::BankAccount>("id: 'acc-40' legacy_id: '40' is_default: true");
  for (const Side owner : kOwners) {
    BeneficiarySpec spec = AfterChangeHere(Make<commands::v1::MakeBankAccountDefault>("account_id: 'acc-30'"));
    spec.When(CommittedAt(kChangedHereMs, image, owner));
    std::vector<std::string> defaults;
    for (const auto& account : spec.state().bank_accounts()) {
      if (account.is_default()) defaults.push_back(account.id());
    }
    const bool is_ours = owner == SIDE_DAYBOOK;
    EXPECT_EQ(defaults, std::vector<std::string>{is_ours ? "acc-30" : "acc-40"});
    ASSERT_EQ(ConflictsOf(spec).size(), 1u);
    EXPECT_EQ(ConflictsOf(spec)[0].field(),
              is_ours ? "/bank_accounts/acc-40/default" : "/bank_accounts/acc-30/default");
    EXPECT_EQ(ConflictsOf(spec)[0].winner(), WinnerOf(owner));
  }
}

// Both stay: if the beneficiary is restored, it has the change.
TEST(ConflictSpec, ARemovalThatCanBeUndoneIsAFieldOfItsOwn) {
  BeneficiarySpec removed_there = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here'"));
  removed_there.When(CommittedAt(kChangedHereMs, Image("deleted: true active: false"))).ThenState([](auto& s) {
    return s.removed() && !s.active() && s.details().name() == "Here";
  });
  EXPECT_TRUE(ConflictsOf(removed_there).empty());

  BeneficiarySpec removed_here = AfterChangeHere(commands::v1::RemoveBeneficiary());
  removed_here.When(CommittedAt(kChangedHereMs, Image("details { name: 'There' }"))).ThenState([](auto& s) {
    return s.removed() && s.details().name() == "There";
  });
  EXPECT_TRUE(ConflictsOf(removed_here).empty());
}

// ---- BOS has a change from here

// With the first change after FirstSync(). Its tag depends only on its time and revision.
types::v1::BosImage Echo(std::string_view changes) {
  return EchoOf(AfterChangeHere(Make<AmendBeneficiary>("name: 'First'")).state(), Image(changes));
}

// BOS has written "First", and "Third" is on its way.
TEST(ConflictSpec, AnOlderValueFromHereIsNoChangeOfBos) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'First'"));
  spec.When(Make<AmendBeneficiary>("name: 'Second'")).When(Make<AmendBeneficiary>("name: 'Third'"));
  spec.When(CommittedAt(kChangedHereMs, Echo("details { name: 'First' } written_parts: 'name'")));
  EXPECT_EQ(spec.state().details().name(), "Third");
  EXPECT_TRUE(ConflictsOf(spec).empty());
  EXPECT_EQ(spec.state().changes_here_size(), 2);  // those that BOS does not have
}

// Its user has seen what was changed here.
TEST(ConflictSpec, WhatBosChangesRightAfterAWriteFromHereStays) {
  for (const Side owner : kOwners) {
    BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here' email_notification: true"));
    spec.When(commands::v1::DeactivateBeneficiary());  // not written yet
    spec.When(CommittedAt(kChangedHereMs,
                          Echo("details { name: 'There' email_notification: false } written_parts: 'name' "
                               "written_parts: 'email_notification'"),
                          owner));
    EXPECT_EQ(spec.state().details().name(), "There");
    EXPECT_FALSE(spec.state().details().email_notification());
    EXPECT_FALSE(spec.state().active());
    EXPECT_TRUE(ConflictsOf(spec).empty());
  }
}

TEST(ConflictSpec, AnAliasThatBosRemovesRightAfterAWriteFromHereGoes) {
  BeneficiarySpec spec = AfterChangeHere(Make<commands::v1::AddAlias>("alias: 'here'"));
  spec.When(CommittedAt(kChangedHereMs, Echo("written_parts: 'aliases'")));
  EXPECT_EQ(spec.state().aliases_size(), 2);
}

TEST(ConflictSpec, AnAliasThatBosRemovesGoesAlthoughOthersWereAddedHereSinceTheWrite) {
  BeneficiarySpec spec = AfterChangeHere(Make<commands::v1::AddAlias>("alias: 'written'"));
  spec.When(Make<commands::v1::AddAlias>("alias: 'later'"));
  spec.When(Make<commands::v1::AddAlias>("alias: 'last'"));
  spec.When(CommittedAt(kChangedHereMs, Echo("written_parts: 'aliases'")));
  std::vector<std::string> aliases;
  for (const types::v1::Alias& row : spec.state().aliases()) aliases.push_back(row.alias());
  EXPECT_EQ(aliases, (std::vector<std::string>{"a", "b", "later", "last"}));
}

TEST(ConflictSpec, AnAliasThatBosRemovesGoesAlthoughAnotherWasRemovedHereSinceTheWrite) {
  BeneficiarySpec spec = AfterChangeHere(Make<commands::v1::AddAlias>("alias: 'written'"));
  spec.When(Make<commands::v1::RemoveAlias>("alias: 'a'"));
  spec.When(Make<commands::v1::AddAlias>("alias: 'later'"));
  spec.When(CommittedAt(kChangedHereMs, Echo("written_parts: 'aliases'")));
  std::vector<std::string> aliases;
  for (const types::v1::Alias& row : spec.state().aliases()) aliases.push_back(row.alias());
  EXPECT_EQ(aliases, (std::vector<std::string>{"b", "later"}));
}

// BOS keeps the row of a text that was taken away here and given again.
TEST(ConflictSpec, WhatWasWrittenHasTheRowsOfBos) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("email_addresses {}"));
  spec.When(Make<AmendBeneficiary>("email_addresses { email_addresses: 'e@x.y' email_addresses: 'b@x.y' }"));
  auto echo = EchoOf(spec.state(), Image("written_parts: 'emails' written_rows: 'email:11'"));
  *echo.mutable_emails(1) = Make<types::v1::Email>("email: 'b@x.y' legacy_id: '11'");
  spec.When(CommittedAt(kChangedHereMs, echo)).ThenState([](auto& s) {
    return s.emails_size() == 2 && s.emails(0).legacy_id() == "5" && s.emails(1).legacy_id() == "11";
  });
}

TEST(ConflictSpec, WhatBothHaveChangedSinceTheWriteIsAConflict) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here' address { city: 'Toledo' }"));
  spec.At(kChangedHereMs + 10'000).When(Make<AmendBeneficiary>("name: 'Later' address { remove: true }"));
  auto echo =
      Echo("details { name: 'There' } address { city: 'Toledo' } written_parts: 'name' written_parts: 'address'");
  spec.When(CommittedAt(kChangedHereMs + 5'000, echo)).ThenState([](auto& s) {
    return s.details().name() == "Later" && !s.has_address();
  });
  ASSERT_EQ(ConflictsOf(spec).size(), 1u);
  EXPECT_EQ(ConflictsOf(spec)[0].value_at_bos(), "There");
}

TEST(ConflictSpec, AnAccountThatWasRemovedSinceTheWriteStaysRemovedUntilBosChangesIt) {
  auto echo = Echo("written_parts: 'account 7'");
  echo.mutable_bank_accounts(0)->set_account_holder("Here");
  for (const bool is_changed_there : {false, true}) {
    BeneficiarySpec spec = AfterChangeHere(Make<AmendBankAccount>("account_id: 'acc-7' account_holder: 'Here'"));
    spec.When(Make<AmendBankAccount>("account_id: 'acc-7' account_holder: 'Later'"));
    spec.When(Make<commands::v1::RemoveBankAccount>("account_id: 'acc-7'"));
    if (is_changed_there) echo.mutable_bank_accounts(0)->set_account_holder("There");
    spec.When(CommittedAt(kChangedHereMs, echo));
    EXPECT_EQ(spec.state().bank_accounts_size(), is_changed_there ? 2 : 1);
    EXPECT_EQ(ConflictsOf(spec).size(), is_changed_there ? 1u : 0u);
  }
}

// Then it is no longer known what BOS was told.
TEST(ConflictSpec, AfterVeryManyChangesNothingIsOverwrittenUnseen) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here'"));
  spec.At(kChangedHereMs + 10'000).When(Make<AmendBeneficiary>("name: 'Last'"));
  for (int i = 0; i < 300; ++i) spec.When(Make<AmendBeneficiary>("purpose_code: '" + std::to_string(i) + "'"));
  EXPECT_EQ(spec.state().changes_here_size(), 200);
  spec.When(CommittedAt(kChangedHereMs, Echo("details { name: 'Here' } written_parts: 'name'"), SIDE_DAYBOOK));
  EXPECT_EQ(spec.state().details().name(), "Last");
  EXPECT_EQ(ConflictsOf(spec).size(), 1u);
}

// It can be personal data that BOS has masked since.
TEST(ConflictSpec, TheStateKeepsNoEarlierValue) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here'"));
  EXPECT_EQ(spec.state().changes_here_size(), 1);
  auto image = Image("details { name: '*****' }");
  spec.When(CommittedAt(kChangedHereMs + 5'000, image));
  EXPECT_EQ(spec.state().SerializeAsString().find("Acme"), std::string::npos);
  EXPECT_EQ(spec.state().SerializeAsString().find("Here"), std::string::npos);
}

TEST(ConflictSpec, AValueThatStayedIsNoConflictAgain) {
  BeneficiarySpec spec = AfterChangeHere(Make<AmendBeneficiary>("name: 'Here'"));
  spec.When(CommittedAt(1, Image("details { name: 'There' }")));
  spec.When(CommittedAt(1'000'000, Image("details { name: 'There' } updated_at_us: 300")));
  EXPECT_EQ(spec.state().details().name(), "Here");
  EXPECT_TRUE(ConflictsOf(spec).empty());
}

}  // namespace
}  // namespace beneficiary
