// What SyncFromBos and ForgetFromBos decide: the difference to the last image, over what was changed here.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/merge/tests/bos_images.h"

namespace beneficiary {
namespace {

using namespace events::v1;  // NOLINT: the tests read as sentences
using commands::v1::AmendBeneficiary;
using commands::v1::ForgetFromBos;
using commands::v1::SyncFromBos;
using types::v1::BosImage;
using State = Beneficiary::State;

// ---- beginning

TEST(SyncSpec, TheFirstImageRegistersTheBeneficiaryWhole) {
  const BosImage image = Image();
  auto expected = Make<BeneficiaryRegistered>(
      R"(id: "id-1" client_id: "EBPCLI000042" screening { status: SCREENING_STATUS_PENDING } active: true
         origin { system: "bos" instance: "uk" id: "1234" } created_at_us: 100 updated_at_us: 200)");
  *expected.mutable_details() = image.details();
  *expected.mutable_address() = image.address();
  *expected.mutable_aliases() = image.aliases();
  *expected.mutable_emails() = image.emails();
  *expected.mutable_bank_accounts() = image.bank_accounts();
  *expected.mutable_regulatory() = image.regulatory();
  BeneficiarySpec().On("id-1").At(9).When(Sync(image)).Then(expected, Synced(image, 200)).ThenRetryIsUnchanged();
}

TEST(SyncSpec, TheFirstImageMayBeRemovedAlready) {
  BeneficiarySpec().When(Sync(Image("deleted: true active: false"))).ThenState([](const State& s) {
    return s.removed() && !s.active();
  });
}

// Comparing each row with each other one would take minutes, and nobody could write meanwhile.
TEST(SyncSpec, ManyRowsAreMergedInTheirOrder) {
  constexpr int kRows = 20'000;
  BosImage image = Image();
  for (int id = 100; id < 100 + kRows; ++id) {
    types::v1::Alias& alias = *image.add_aliases();
    alias.set_alias("alias " + std::to_string(id));
    alias.set_legacy_id(std::to_string(id));
    types::v1::Email& email = *image.add_emails();
    email.set_email(std::to_string(id) + "@x.y");
    email.set_legacy_id(std::to_string(id));
  }
  AfterFirstSync().When(Sync(image)).ThenState([&](const State& s) {
    return std::equal(s.aliases().begin(), s.aliases().end(), image.aliases().begin(), image.aliases().end(),
                      [](const auto& a, const auto& b) { return a.legacy_id() == b.legacy_id(); }) &&
           std::equal(s.emails().begin(), s.emails().end(), image.emails().begin(), image.emails().end(),
                      [](const auto& a, const auto& b) { return a.legacy_id() == b.legacy_id(); });
  });
}

TEST(SyncSpec, AnEmptyImageRegistersToo) {
  BeneficiarySpec().When(Sync(BosImage())).ThenRetryIsUnchanged().ThenState([](const State& s) {
    return s.lifecycle() == State::LIFECYCLE_REGISTERED && s.has_bos_image();
  });
}

TEST(SyncSpec, LegacyDataThatBreaksRulesIsAccepted) {
  BeneficiarySpec()
      .When(Sync(Image("details { name: '' } bank_accounts { iban: '?' currency: 'x' }")))
      .ThenState([](const State& s) { return s.bank_accounts_size() == 3; });
}

TEST(SyncSpec, AnEqualImageIsUnchanged) { AfterFirstSync().When(Sync(Image())).ThenNothing(); }

// ---- each part that BOS can change

TEST(SyncSpec, DetailsAreAmendedWithTheRowsTime) {
  const BosImage image = Image("details { name: 'Acme SL' reason_for_trade: '' } updated_at_us: 300");
  AfterFirstSync()
      .At(9)
      .When(Sync(image))
      .Then(Make<DetailsAmended>(
                "details { name: 'Acme SL' type: ENTITY_TYPE_BUSINESS reference_information: 'Invoice' } "
                "changed: 'name' changed: 'reason_for_trade' updated_at_us: 300"),
            Synced(image, 300))
      .ThenRetryIsUnchanged()
      .ThenState([](const State& s) { return s.updated_at_us() == 300; });
}

TEST(SyncSpec, TypeAndEmailNotificationAreDetailsToo) {
  const BosImage image = Image("details { type: ENTITY_TYPE_PERSONAL email_notification: true }");
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<DetailsAmended>("details { name: 'Acme' type: ENTITY_TYPE_PERSONAL email_notification: true "
                                 "reference_information: 'Invoice' reason_for_trade: 'rent' } "
                                 "changed: 'type' changed: 'email_notification' updated_at_us: 200"),
            Synced(image, 200));
}

TEST(SyncSpec, AnotherClientIsAMove) {
  const BosImage image = Image("client_id: 'EBPCLI000043' updated_at_us: 300");
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<MovedToClient>("client_id: 'EBPCLI000043' previous_client_id: 'EBPCLI000042' updated_at_us: 300"),
            Synced(image, 300))
      .ThenState([](const State& s) { return s.client_id() == "EBPCLI000043"; });
}

TEST(SyncSpec, AnAddressChangesWithoutMovingUpdatedAt) {
  const BosImage image = Image("address { city: 'Toledo' floor: '2' }");
  AfterFirstSync()
      .At(9)
      .When(Sync(image))
      .Then(
          Make<AddressChanged>("address { city: 'Toledo' street_name: 'C. de Sevilla' floor: '2' country_code: 'ES' } "
                               "changed: 'floor' changed: 'city'"),
          Synced(image, 200))
      .ThenState([](const State& s) { return s.updated_at_us() == 200; });
}

TEST(SyncSpec, AnAddressAndRegulatoryDetailsGoAndCome) {
  BosImage without = Image();
  without.clear_address();
  without.clear_regulatory();
  AfterFirstSync()
      .When(Sync(without))
      .Then(Make<AddressChanged>("changed: 'street_name' changed: 'city' changed: 'country_code'"),
            Make<RegulatoryDetailsChanged>("changed: 'inn' changed: 'kpp'"), Synced(without, 200))
      .ThenState([](const State& s) { return !s.has_address() && !s.has_regulatory(); })
      .When(Sync(Image()))
      .Then(Make<AddressChanged>("address { city: 'Madrid' street_name: 'C. de Sevilla' country_code: 'ES' } "
                                 "changed: 'street_name' changed: 'city' changed: 'country_code'"),
            Make<RegulatoryDetailsChanged>("regulatory { inn: '1' kpp: '2' } changed: 'inn' changed: 'kpp'"),
            Synced(Image(), 200));
}

TEST(SyncSpec, ARowOfBlanksIsStillARow) {
  BosImage empty = Image();
  empty.mutable_regulatory()->Clear();
  BosImage none = Image();
  none.clear_regulatory();
  AfterFirstSync()
      .When(Sync(empty))
      .Then(Make<RegulatoryDetailsChanged>("regulatory {} changed: 'inn' changed: 'kpp'"), Synced(empty, 200))
      .When(Sync(none))
      .Then(RegulatoryDetailsChanged(), Synced(none, 200));
}

TEST(SyncSpec, AliasesComeAndGoInLegacyOrder) {
  BosImage image = Image();
  image.clear_aliases();
  *image.add_aliases() = Make<types::v1::Alias>("alias: 'b' legacy_id: '2'");
  *image.add_aliases() = Make<types::v1::Alias>("alias: 'c' legacy_id: '3'");
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<AliasRemoved>("alias { alias: 'a' legacy_id: '1' }"),
            Make<AliasAdded>("alias { alias: 'c' legacy_id: '3' }"), Synced(image, 200));
}

TEST(SyncSpec, AnAliasInsertedAgainUnderANewKeyMoves) {
  BosImage image = Image();
  image.mutable_aliases()->SwapElements(0, 1);
  image.mutable_aliases(1)->set_legacy_id("3");
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<AliasRemoved>("alias { alias: 'a' legacy_id: '1' }"),
            Make<AliasAdded>("alias { alias: 'a' legacy_id: '3' }"), Synced(image, 200))
      .ThenState([](const State& s) { return s.aliases(0).alias() == "b" && s.aliases(1).alias() == "a"; });
}

TEST(SyncSpec, ARenamedAliasIsAnotherInTheSamePlace) {
  const BosImage image = [] {
    BosImage i = Image();
    i.mutable_aliases(0)->set_alias("z");
    return i;
  }();
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<AliasRemoved>("alias { alias: 'a' legacy_id: '1' }"),
            Make<AliasAdded>("alias { alias: 'z' legacy_id: '1' }"), Synced(image, 200))
      .ThenState([](const State& s) { return s.aliases(0).alias() == "z"; });
}

TEST(SyncSpec, OneOfTwoEqualEmailsGoes) {
  BosImage image = Image();
  image.mutable_emails()->DeleteSubrange(0, 1);
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<EmailAddressesChanged>("emails { email: 'e@x.y' legacy_id: '10' }"), Synced(image, 200));
}

TEST(SyncSpec, AnEmailWithASmallerKeyComesFirst) {
  BosImage image = Image();
  image.clear_emails();
  *image.add_emails() = Make<types::v1::Email>("email: 'f@x.y' legacy_id: '4'");
  *image.add_emails() = Make<types::v1::Email>("email: 'e@x.y' legacy_id: '5'");
  *image.add_emails() = Make<types::v1::Email>("email: 'e@x.y' legacy_id: '10'");
  AfterFirstSync().When(Sync(image)).ThenState([](const State& s) {
    return s.emails_size() == 3 && s.emails(0).email() == "f@x.y";
  });
}

TEST(SyncSpec, AccountsComeGoAndChange) {
  BosImage image = Image();
  image.mutable_bank_accounts()->DeleteSubrange(0, 1);
  image.mutable_bank_accounts(0)->set_account_number("2");
  image.mutable_bank_accounts(0)->mutable_bank()->set_name("JPMorgan");
  image.mutable_bank_accounts(0)->set_is_default(true);
  *image.add_bank_accounts() =
      Make<types::v1::BankAccount>("id: 'acc-31' legacy_id: '31' currency: 'EUR' active: true");
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<BankAccountRemoved>("account_id: 'acc-7' legacy_id: '7'"),
            Make<BankAccountAmended>(
                R"(bank_account { id: "acc-30" legacy_id: "30" currency: "USD" account_number: "2"
                                  daily_limit: "10.5000" bank { name: "JPMorgan" country_code: "US" }
                                  is_default: true active: true }
                   changed: "account_number" changed: "bank.name" changed: "is_default")"),
            Make<BankAccountAdded>("bank_account { id: 'acc-31' legacy_id: '31' currency: 'EUR' active: true }"),
            Synced(image, 200));
}

TEST(SyncSpec, AnAccountWithASmallerKeyTakesItsPlace) {
  BosImage image = Image();
  *image.add_bank_accounts() = Make<types::v1::BankAccount>("id: 'acc-9' legacy_id: '9'");
  image.mutable_bank_accounts()->SwapElements(1, 2);
  AfterFirstSync().When(Sync(image)).ThenState([](const State& s) {
    return s.bank_accounts_size() == 3 && s.bank_accounts(1).legacy_id() == "9";
  });
}

TEST(SyncSpec, BosFlagsAreFollowedAsTheyAre) {
  BosImage image = Image("active: false deleted: true screening_status: SCREENING_STATUS_BLOCKED updated_at_us: 300");
  AfterFirstSync()
      .When(Sync(image))
      .Then(Make<ScreeningResultRecorded>("screening { status: SCREENING_STATUS_BLOCKED } updated_at_us: 300"),
            Make<BeneficiaryDeactivated>("reason: 'BOS' updated_at_us: 300"),
            Make<BeneficiaryRemoved>("updated_at_us: 300"), Synced(image, 300))
      .When(Sync(Image("updated_at_us: 400")))
      .Then(Make<ScreeningResultRecorded>("screening { status: SCREENING_STATUS_PENDING } updated_at_us: 400"),
            Make<BeneficiaryActivated>("updated_at_us: 400"), Make<BeneficiaryRestored>("updated_at_us: 400"),
            Synced(Image("updated_at_us: 400"), 400));
}

TEST(SyncSpec, NoAccountAtBosDoesNotDeactivate) {
  BosImage image = Image();
  image.clear_bank_accounts();
  AfterFirstSync().When(Sync(image)).ThenState([](const State& s) { return s.active() && s.bank_accounts().empty(); });
}

TEST(SyncSpec, ARowTouchedWithoutAChangeMovesUpdatedAtOnly) {
  const BosImage image = Image("updated_at_us: 300");
  AfterFirstSync().When(Sync(image)).Then(Synced(image, 300)).ThenState([](const State& s) {
    return s.updated_at_us() == 300;
  });
}

TEST(SyncSpec, AChangedCreationTimeIsTakenOver) {
  const BosImage image = Image("created_at_us: 50");
  AfterFirstSync().When(Sync(image)).Then(Synced(image, 200)).ThenState([](const State& s) {
    return s.created_at_us() == 50;
  });
}

// ---- changed here

TEST(SyncSpec, WhatWasChangedHereAndNotThereStays) {
  const BosImage image = Image("details { reason_for_trade: 'salary' } address { city: 'Toledo' } updated_at_us: 300");
  auto spec = AfterFirstSync();
  spec.Given(Make<DetailsAmended>("details { name: 'Ours' type: ENTITY_TYPE_BUSINESS reference_information: 'Invoice' "
                                  "reason_for_trade: 'rent' } updated_at_us: 250"),
             Make<AddressChanged>("address { city: 'Madrid' street_name: 'Ours' country_code: 'ES' }"))
      .When(Sync(image))
      .Then(Make<DetailsAmended>("details { name: 'Ours' type: ENTITY_TYPE_BUSINESS reference_information: 'Invoice' "
                                 "reason_for_trade: 'salary' } changed: 'reason_for_trade' updated_at_us: 300"),
            Make<AddressChanged>("address { city: 'Toledo' street_name: 'Ours' country_code: 'ES' } changed: 'city'"),
            Synced(image, 300));
}

TEST(SyncSpec, BosWinsWhereBothChanged) {
  const BosImage image = Image("details { name: 'Theirs' } updated_at_us: 300");
  auto spec = AfterFirstSync();
  spec.Given(Make<DetailsAmended>("details { name: 'Ours' type: ENTITY_TYPE_BUSINESS reference_information: 'Invoice' "
                                  "reason_for_trade: 'rent' } updated_at_us: 5000"))
      .When(Sync(image))
      .ThenState([](const State& s) { return s.details().name() == "Theirs" && s.updated_at_us() == 300; });
}

TEST(SyncSpec, TheSameChangeOnBothSidesIsNoEvent) {
  const BosImage image = Image("details { name: 'Same' } active: false updated_at_us: 300");
  auto spec = AfterFirstSync();
  spec.Given(Make<DetailsAmended>("details { name: 'Same' type: ENTITY_TYPE_BUSINESS reference_information: 'Invoice' "
                                  "reason_for_trade: 'rent' } updated_at_us: 250"),
             Make<BeneficiaryDeactivated>("updated_at_us: 260"))
      .When(Sync(image))
      .Then(Synced(image, 300));
}

TEST(SyncSpec, AChildsChangeAtBosLeavesTheTimeOfALocalChange) {
  auto spec = AfterFirstSync();
  spec.Given(Make<BeneficiaryDeactivated>("updated_at_us: 5000"))
      .When(Sync(Image("address { city: 'Toledo' }")))
      .ThenState([](const State& s) { return s.updated_at_us() == 5000 && !s.active(); });
}

TEST(SyncSpec, AScreeningTimeFromHereIsKept) {
  auto spec = AfterFirstSync();
  spec.Given(Make<ScreeningResultRecorded>("screening { status: SCREENING_STATUS_CLEAR checked_at_us: 7 }"))
      .When(Sync(Image("screening_status: SCREENING_STATUS_BLOCKED")))
      .ThenState([](const State& s) {
        return s.screening().status() == types::v1::SCREENING_STATUS_BLOCKED && s.screening().checked_at_us() == 7;
      });
}

TEST(SyncSpec, AResultOfBosEndsAReview) {
  auto spec = AfterFirstSync();
  spec.Given(Make<ScreeningResultRecorded>("screening { status: SCREENING_STATUS_PENDING review: 'UNDECIDED' }"))
      .When(Sync(Image("screening_status: SCREENING_STATUS_CLEAR")))
      .ThenState([](const State& s) {
        return s.screening().status() == types::v1::SCREENING_STATUS_CLEAR && s.screening().review().empty();
      });
}

TEST(SyncSpec, ARemovalHereStaysUntilBosChangesTheFlag) {
  auto removed_here = AfterFirstSync();
  removed_here.Given(Make<BeneficiaryRemoved>("updated_at_us: 250"));
  removed_here.When(Sync(Image("details { name: 'n' } updated_at_us: 300"))).ThenState([](const State& s) {
    return s.removed();
  });
  removed_here.When(Sync(Image("details { name: 'n' } deleted: true updated_at_us: 310")))
      .ThenState([](const State& s) { return s.removed(); });
  removed_here.When(Sync(Image("details { name: 'n' } updated_at_us: 320"))).ThenState([](const State& s) {
    return !s.removed();
  });
}

TEST(SyncSpec, AliasesAddedHereStayBehindTheLegacyOnes) {
  BosImage image = Image();
  *image.add_aliases() = Make<types::v1::Alias>("alias: 'c' legacy_id: '3'");
  auto spec = AfterFirstSync();
  spec.Given(Make<AliasAdded>("alias { alias: 'ours' }")).When(Sync(image)).ThenState([](const State& s) {
    return s.aliases_size() == 4 && s.aliases(2).alias() == "c" && s.aliases(3).alias() == "ours";
  });
}

TEST(SyncSpec, AnAliasRemovedHereStaysRemovedUntilBosInsertsItAgain) {
  auto spec = AfterFirstSync();
  spec.Given(Make<AliasRemoved>("alias { alias: 'a' legacy_id: '1' }"));
  spec.When(Sync(Image("updated_at_us: 300"))).ThenState([](const State& s) { return s.aliases_size() == 1; });
  BosImage again = Image("updated_at_us: 310");
  again.mutable_aliases()->SwapElements(0, 1);
  again.mutable_aliases(1)->set_legacy_id("3");
  spec.When(Sync(again))
      .Then(Make<AliasAdded>("alias { alias: 'a' legacy_id: '3' }"), Synced(again, 310))
      .ThenState([](const State& s) { return s.aliases(1).alias() == "a"; });
}

TEST(SyncSpec, AnAliasAddedHereAndThenAtBosTakesItsLegacyPlace) {
  BosImage image = Image();
  *image.add_aliases() = Make<types::v1::Alias>("alias: 'ours' legacy_id: '3'");
  auto spec = AfterFirstSync();
  spec.Given(Make<AliasAdded>("alias { alias: 'first' }"), Make<AliasAdded>("alias { alias: 'ours' }"))
      .When(Sync(image))
      .Then(Make<AliasRemoved>("alias { alias: 'ours' }"), Make<AliasAdded>("alias { alias: 'ours' legacy_id: '3' }"),
            Synced(image, 200))
      .ThenState([](const State& s) { return s.aliases(2).alias() == "ours" && s.aliases(3).alias() == "first"; });
}

TEST(SyncSpec, AnAliasRemovedAndAddedAgainHereGoesWhenBosDeletesIt) {
  BosImage image = Image();
  image.mutable_aliases()->DeleteSubrange(0, 1);
  auto spec = AfterFirstSync();
  spec.Given(Make<AliasRemoved>("alias { alias: 'a' legacy_id: '1' }"), Make<AliasAdded>("alias { alias: 'a' }"))
      .When(Sync(image))
      .Then(Make<AliasRemoved>("alias { alias: 'a' }"), Synced(image, 200));
}

TEST(SyncSpec, TwoRowsWithTheSameAliasForAMomentEndAsOne) {
  BosImage both = Image();  // the new row seen before the old one's deletion
  *both.add_aliases() = Make<types::v1::Alias>("alias: 'a' legacy_id: '3'");
  BosImage settled = both;
  settled.mutable_aliases()->DeleteSubrange(0, 1);
  AfterFirstSync().When(Sync(both)).When(Sync(settled)).ThenState([](const State& s) {
    return s.aliases_size() == 2 && s.aliases(0).alias() == "b" && s.aliases(1).legacy_id() == "3";
  });
}

TEST(SyncSpec, EmailsReplacedHereKeepWhatBosDidNotTouch) {
  BosImage image = Image();
  *image.add_emails() = Make<types::v1::Email>("email: 'new@x.y' legacy_id: '11'");
  auto spec = AfterFirstSync();
  spec.Given(Make<EmailAddressesChanged>("emails { email: 'e@x.y' legacy_id: '5' } emails { email: 'ours@x.y' }"))
      .When(Sync(image))
      .Then(Make<EmailAddressesChanged>("emails { email: 'e@x.y' legacy_id: '5' } "
                                        "emails { email: 'new@x.y' legacy_id: '11' } emails { email: 'ours@x.y' }"),
            Synced(image, 200));
}

TEST(SyncSpec, AnAccountIsMergedFieldByField) {
  BosImage image = Image();
  image.mutable_bank_accounts(0)->set_currency("GBP");
  auto spec = AfterFirstSync();
  spec.Given(Make<BankAccountAmended>(R"(bank_account { id: "acc-7" legacy_id: "7" account_holder: "Ours"
                                         currency: "EUR" iban: "ES91" swift_code: "CAIXESBBXXX"
                                         bank { name: "Ours" country_code: "ES" } is_default: true active: false })"))
      .When(Sync(image))
      .Then(Make<BankAccountAmended>(R"(bank_account { id: "acc-7" legacy_id: "7" account_holder: "Ours"
                                        currency: "GBP" iban: "ES91" swift_code: "CAIXESBBXXX"
                                        bank { name: "Ours" country_code: "ES" } is_default: true active: false }
                                        changed: "currency")"),
            Synced(image, 200));
}

TEST(SyncSpec, AnAccountRemovedHereStaysRemovedUntilItsOwnRowChanges) {
  auto spec = AfterFirstSync();
  spec.Given(Make<BankAccountRemoved>("account_id: 'acc-7'"));
  BosImage renamed_bank = Image();
  renamed_bank.mutable_bank_accounts(0)->mutable_bank()->set_name("Caixa");
  spec.When(Sync(renamed_bank)).Then(Synced(renamed_bank, 200));
  BosImage changed = renamed_bank;
  changed.mutable_bank_accounts(0)->set_iban("ES92");
  BankAccountAdded back;
  *back.mutable_bank_account() = changed.bank_accounts(0);
  const auto conflict = Make<ConflictResolved>(
      R"(field: "/bank_accounts/acc-7" value_at_bos: "EUR, ES92" winner: SIDE_BOS rule: CONFLICT_RULE_REMOVAL
         client_id: "EBPCLI000042")");
  spec.When(Sync(changed)).Then(back, conflict, Synced(changed, 200)).ThenState([](const State& s) {
    return s.bank_accounts(0).id() == "acc-7";
  });
}

TEST(SyncSpec, AccountsAddedHereStayBehindTheLegacyOnes) {
  BosImage image = Image();
  *image.add_bank_accounts() = Make<types::v1::BankAccount>("id: 'acc-40' legacy_id: '40'");
  auto spec = AfterFirstSync();
  spec.Given(Make<BankAccountAdded>("bank_account { id: 'ours' active: true }"))
      .When(Sync(image))
      .ThenState([](const State& s) {
        return s.bank_accounts_size() == 4 && s.bank_accounts(2).id() == "acc-40" && s.bank_accounts(3).id() == "ours";
      });
}

TEST(SyncSpec, ADefaultMadeHereStaysWhenBosDoesNotTouchTheFlags) {
  auto spec = AfterFirstSync();
  spec.Given(Make<BankAccountMadeDefault>("account_id: 'acc-30'"))
      .When(Sync(Image("updated_at_us: 300")))
      .ThenState([](const State& s) { return !s.bank_accounts(0).is_default() && s.bank_accounts(1).is_default(); });
}

TEST(SyncSpec, APartRemovedHereStaysAwayUntilBosChangesIt) {
  auto spec = AfterFirstSync();
  spec.Given(AddressChanged(), RegulatoryDetailsChanged());
  spec.When(Sync(Image("updated_at_us: 300"))).ThenState([](const State& s) {
    return !s.has_address() && !s.has_regulatory();
  });
  const BosImage image = Image("address { city: 'Toledo' } updated_at_us: 310");
  spec.When(Sync(image)).ThenState([](const State& s) {
    return s.address().city() == "Toledo" && s.address().street_name() == "C. de Sevilla" && !s.has_regulatory();
  });
}

TEST(SyncSpec, ARemovedBeneficiaryIsSyncedToo) {
  auto spec = AfterFirstSync();
  spec.Given(Make<BeneficiaryRemoved>("updated_at_us: 250"))
      .When(Sync(Image("address { city: 'Toledo' }")))
      .ThenState([](const State& s) { return s.address().city() == "Toledo" && s.removed(); });
}

// ---- forgetting

TEST(ForgetSpec, PurgesOnce) {
  AfterFirstSync()
      .When(ForgetFromBos())
      .Then(BeneficiaryPurged())
      .ThenRetryIsUnchanged()
      .ThenState(Make<State>("lifecycle: LIFECYCLE_PURGED id: 'id-1'"));
  BeneficiarySpec().When(ForgetFromBos()).ThenNothing();
}

TEST(ForgetSpec, TheSameKeyCreatedAgainGoesOnAsIfNew) {
  auto spec = AfterFirstSync();
  spec.Given(Make<AliasAdded>("alias { alias: 'ours' }"), BeneficiaryPurged());
  BeneficiarySpec fresh;
  const auto expected = fresh.On("id-1").When(Sync(Image())).decision().events();
  spec.When(Sync(Image())).Then(expected).ThenState([](const State& s) { return s.aliases_size() == 2; });
}

TEST(ForgetSpec, ARemovedOneCanBeForgotten) {
  auto spec = AfterFirstSync();
  spec.Given(BeneficiaryRemoved()).When(ForgetFromBos()).Then(BeneficiaryPurged());
}

// ---- what was written back from here

// BOS has applied the first change, and what was changed here since is not lost.
TEST(SyncSpec, AnEchoUndoesNothing) {
  BosImage echo = Image("written_parts: 'name' written_parts: 'address'");
  echo.mutable_details()->set_name("First");
  echo.mutable_details()->set_purpose_code("BOS");  // a user of BOS, at the same time
  echo.mutable_address()->set_city("First");
  echo.set_active(false);
  auto spec = AfterFirstSync();
  spec.When(Make<AmendBeneficiary>("name: 'First' address { city: 'First' }"));
  echo = EchoOf(spec.state(), echo);
  spec.When(Make<AmendBeneficiary>("name: 'Second' address { remove: true }"));
  spec.When(Sync(echo)).ThenState([](const State& s) {
    return s.details().name() == "Second" && s.details().purpose_code() == "BOS" && !s.has_address() && !s.active();
  });
  spec.When(Sync(echo)).ThenNothing();
  echo.mutable_details()->set_name("BOS");  // later: a change of BOS's as always
  spec.When(Sync(echo)).ThenState([](const State& s) { return s.details().name() == "BOS"; });
}

TEST(SyncSpec, AnEchoDoesNotUndoWhatWasChangedBackSince) {
  BosImage echo = Image("written_parts: 'name' written_parts: 'active'");
  echo.mutable_details()->set_name("First");
  echo.set_active(false);
  auto spec = AfterFirstSync();
  spec.When(Make<AmendBeneficiary>("name: 'First'")).When(commands::v1::DeactivateBeneficiary());
  echo = EchoOf(spec.state(), echo);
  spec.When(Make<AmendBeneficiary>("name: 'Acme'")).When(commands::v1::ActivateBeneficiary());
  spec.When(Sync(echo)).ThenState([](const State& s) { return s.details().name() == "Acme" && s.active(); });
}

TEST(SyncSpec, AnEchoOfTheCreationUndoesNothing) {
  const auto echo = Make<BosImage>(
      R"(client_id: "EBPCLI000042" details { name: "Acme" type: ENTITY_TYPE_BUSINESS } active: true
         screening_status: SCREENING_STATUS_PENDING address { city: "Madrid" } created_at_us: 1000 updated_at_us: 1000
         written_revision: 1 written_rows: "bank_account:7" written_parts: "address" written_parts: "active"
         written_parts: "account a" )" +
      Quoted("bank_accounts", std::string(kAccountA) + "legacy_id: '7'"));
  BeneficiarySpec spec;
  spec.On("x").Given(RegisteredHere("address { city: 'Madrid' }"));
  spec.When(Make<AmendBeneficiary>("address { remove: true }"));
  spec.When(Make<commands::v1::AmendBankAccount>("account_id: 'a' active: false"));  // deactivates it, too
  spec.When(Sync(echo)).ThenState([](const State& s) {
    return !s.active() && !s.has_address() && !s.bank_accounts(0).active() && s.bank_accounts(0).legacy_id() == "7";
  });
}

// Revision 3 is the last one here.
TEST(SyncSpec, WhatBosChangedAfterTheLastChangeHereStays) {
  BosImage echo = Image("written_revision: 3 written_parts: 'name'");
  echo.mutable_details()->set_name("BOS");
  auto spec = AfterFirstSync();
  spec.Given(Make<DetailsAmended>("details { name: 'Here' type: ENTITY_TYPE_BUSINESS }"));
  spec.When(Sync(echo)).ThenState([](const State& s) { return s.details().name() == "BOS"; });
}

TEST(SyncSpec, AnEchoBringsBackNoRowThatWasRemovedSince) {
  auto spec = AfterFirstSync();
  const std::string emails = "email_addresses: 'e@x.y' email_addresses: 'e@x.y' ";
  spec.When(Make<commands::v1::AddBankAccount>(Quoted("bank_account", kAccountB)));
  spec.When(Make<commands::v1::AddAlias>("alias: 'new'"));
  spec.When(Make<AmendBeneficiary>(Quoted("email_addresses", emails + "email_addresses: 'new@x.y'")));
  BosImage echo = EchoOf(spec.state(), Image(R"(aliases { alias: "new" legacy_id: "3" }
      emails { email: "new@x.y" legacy_id: "11" }
      written_rows: "alias:3" written_rows: "email:11" written_rows: "bank_account:31")"));
  *echo.add_bank_accounts() = spec.state().bank_accounts(2);
  echo.mutable_bank_accounts(2)->set_legacy_id("31");
  spec.When(Make<commands::v1::RemoveBankAccount>("account_id: '" + echo.bank_accounts(2).id() + "'"));
  spec.When(Make<commands::v1::RemoveAlias>("alias: 'new'"));
  spec.When(Make<AmendBeneficiary>(Quoted("email_addresses", emails)));
  spec.When(Sync(echo)).ThenState([](const State& s) {
    return s.aliases_size() == 2 && s.emails_size() == 2 && s.bank_accounts_size() == 2;
  });
  echo.clear_written_rows();  // BOS has them from its own users
  auto other = AfterFirstSync();
  other.When(Sync(echo)).ThenState([](const State& s) {
    return s.aliases_size() == 3 && s.emails_size() == 3 && s.bank_accounts_size() == 3;
  });
}

TEST(SyncSpec, ABeneficiaryWithANewKeyIsNotForgottenWithTheOldOne) {
  SyncFromBos moved = Sync(Image("written_revision: 20"));
  moved.set_legacy_id("99");
  auto spec = AfterFirstSync();
  spec.When(moved).ThenState([](const State& s) { return s.at_bos().id() == "99" && s.origin().id() == "1234"; });
  spec.When(Make<ForgetFromBos>("instance: 'uk' legacy_id: '1234'")).ThenNothing();
  spec.When(Make<ForgetFromBos>("instance: 'uk' legacy_id: '99'")).Then(BeneficiaryPurged());
}

TEST(SyncSpec, ANewKeyIsRecordedEvenIfNothingElseHasChanged) {
  SyncFromBos sync = Sync(Image("written_revision: 20"));
  auto spec = AfterFirstSync();
  spec.When(sync);
  sync.set_legacy_id("99");
  spec.When(sync).ThenState([](const State& s) { return s.at_bos().id() == "99"; });
  spec.When(sync).ThenNothing();
  spec.When(Make<ForgetFromBos>("instance: 'uk' legacy_id: '1234'")).ThenNothing();
}

// BOS has deleted and inserted it under the same key, so that the new row knows nothing of what was written.
TEST(SyncSpec, ARowThatWasMadeAnewIsNoReasonToWait) {
  auto spec = AfterFirstSync();
  spec.When(Sync(Image("written_revision: 20")));
  BosImage anew = Image("updated_at_us: 300");
  spec.When(Sync(anew)).ThenState([](const State& s) { return s.bos_image().written_revision() == 20; });
  spec.When(Sync(anew)).ThenNothing();
}

TEST(SyncSpec, WhatWasCreatedHereGetsItsKeysFromTheEcho) {
  BeneficiarySpec spec;
  spec.On("id-1").Given(Make<BeneficiaryRegistered>(
      R"(id: "id-1" client_id: "EBPCLI000042" details { name: "Acme" type: ENTITY_TYPE_BUSINESS }
         aliases { alias: "a" } emails { email: "e@x.y" }
         bank_accounts { id: "acc" currency: "EUR" iban: "ES91" bank { name: "B" } is_default: true active: true }
         screening { status: SCREENING_STATUS_PENDING } active: true origin { system: "daybook" id: "id-1" }
         created_at_us: 90)"));
  const auto echo = Make<BosImage>(
      R"(client_id: "EBPCLI000042" details { name: "Acme" type: ENTITY_TYPE_BUSINESS } active: true
         screening_status: SCREENING_STATUS_PENDING aliases { alias: "a" legacy_id: "1" }
         emails { email: "e@x.y" legacy_id: "5" } bank_accounts { id: "acc" legacy_id: "7" currency: "EUR" iban: "ES91"
           bank { name: "B" } is_default: true active: true }
         created_at_us: 100 updated_at_us: 100 written_revision: 1
         written_rows: "alias:1" written_rows: "email:5" written_rows: "bank_account:7")");
  spec.When(Sync(echo)).ThenState([](const State& s) {
    return s.at_bos().id() == "1234" && s.at_bos().instance() == "uk" && s.origin().system() == "daybook" &&
           s.aliases_size() == 1 && s.aliases(0).legacy_id() == "1" && s.emails_size() == 1 &&
           s.emails(0).legacy_id() == "5" && s.bank_accounts_size() == 1 && s.bank_accounts(0).legacy_id() == "7";
  });
}

// BOS has taken the purpose, and refused the name, the address, the alias and the accounts.
TEST(SyncSpec, AnEchoLeavesWhatBosHasRefused) {
  auto spec = AfterFirstSync();
  const auto change = [&](const auto& command) { spec.When(command); };
  change(Make<commands::v1::AmendBeneficiary>("name: 'Refused' purpose_code: 'GDS' address { city: 'Refused' }"));
  change(Make<commands::v1::AddAlias>("alias: 'refused'"));
  change(Make<commands::v1::RemoveBankAccount>("account_id: 'acc-7'"));
  change(Make<commands::v1::AmendBankAccount>("account_id: 'acc-30' account_holder: 'Refused'"));
  const auto is_as_here = [](const State& s) {
    return s.details().name() == "Refused" && s.details().purpose_code() == "GDS" && s.address().city() == "Refused" &&
           s.aliases_size() == 3 && s.bank_accounts_size() == 1 && s.bank_accounts(0).account_holder() == "Refused";
  };
  spec.ThenState(is_as_here);
  const BosImage echo = EchoOf(spec.state(), Image("details { purpose_code: 'GDS' } written_parts: 'purpose_code'"));
  spec.When(Sync(echo)).ThenState(is_as_here);
}

// ---- undoing what BOS has refused

TEST(UndoSpec, ThesePartsBecomeAsBosHasThem) {
  auto spec = AfterFirstSync();
  spec.When(
      Make<commands::v1::AmendBeneficiary>("name: 'Here' purpose_code: 'GDS' address { remove: true } "
                                           "email_addresses { email_addresses: 'here@x.y' }"));
  spec.When(Make<commands::v1::AddAlias>("alias: 'here'"));
  spec.When(Make<commands::v1::RemoveBankAccount>("account_id: 'acc-7'"));
  spec.When(Make<commands::v1::AmendBankAccount>("account_id: 'acc-30' account_holder: 'Here'"));
  spec.When(
      Make<commands::v1::UndoHere>("parts: 'name' parts: 'address' parts: 'aliases' parts: 'emails' "
                                   "parts: 'account 7' parts: 'account 30'"));
  spec.ThenRetryIsUnchanged().ThenState([](const State& s) {
    const BosImage image = Image();
    return s.details().name() == "Acme" && s.details().purpose_code() == "GDS" && s.address().city() == "Madrid" &&
           s.aliases_size() == 2 && s.emails_size() == 2 && s.bank_accounts_size() == 2 &&
           s.bank_accounts(0).SerializeAsString() == image.bank_accounts(0).SerializeAsString() &&
           s.bank_accounts(1).SerializeAsString() == image.bank_accounts(1).SerializeAsString();
  });
}

TEST(UndoSpec, WhatHasChangedSinceThePersonSawItStays) {
  auto spec = AfterFirstSync();
  auto undo = Make<commands::v1::UndoHere>("parts: 'name'");
  spec.When(Make<commands::v1::AmendBeneficiary>("name: 'Refused'"));
  undo.set_seen(MarkOf(undo.parts(), spec.state()));
  spec.When(Make<commands::v1::AmendBeneficiary>("name: 'Newer'"))
      .When(undo)
      .ThenRejected(daybook::Code::kFailedPrecondition, "CHANGED_SINCE");
  undo.set_seen(MarkOf(undo.parts(), spec.state()));
  // Another part does not matter.
  spec.When(Make<commands::v1::AmendBeneficiary>("purpose_code: 'GDS'")).When(undo).ThenState([](const State& s) {
    return s.details().name() == "Acme" && s.details().purpose_code() == "GDS";
  });
}

TEST(UndoSpec, WithoutPartsAllBecomesAsBosHasIt) {
  auto spec = AfterFirstSync();
  spec.When(Make<commands::v1::AmendBeneficiary>("name: 'Here' regulatory { remove: true }"));
  spec.When(commands::v1::RemoveBeneficiary()).When(commands::v1::UndoHere()).ThenState([](const State& s) {
    return s.details().name() == "Acme" && s.regulatory().inn() == "1" && !s.removed() && s.updated_at_us() == 200;
  });
}

TEST(UndoSpec, WhatBosNeverHadIsGone) {
  BeneficiarySpec spec;
  spec.When(Make<commands::v1::RegisterBeneficiary>(
      "client_id: 'EBPCLI000042' details { name: 'Acme' type: ENTITY_TYPE_BUSINESS }"));
  spec.When(Make<commands::v1::UndoHere>("parts: 'name'"))
      .ThenRejected(daybook::Code::kFailedPrecondition, "NOT_AT_BOS");
  spec.When(commands::v1::UndoHere()).Then(BeneficiaryPurged()).ThenRetryIsUnchanged();
}

}  // namespace
}  // namespace beneficiary
