// What a sync decides when BOS has masked a beneficiary. Spec checks each erasure.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <variant>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/merge/hash.h"
#include "beneficiary/migration/merge/tests/bos_images.h"

namespace beneficiary {
namespace {

// As `mask` in bos/beneficiaries/services.py.
types::v1::BosImage MaskedImage() {
  types::v1::BosImage image = Image(R"(details { name: "*****" reference_information: "" } updated_at_us: 300
                                       address { address_line_1: "*****" street_name: "*****" })");
  image.clear_aliases();
  for (types::v1::Email& row : *image.mutable_emails()) row.set_email("*****");
  for (types::v1::BankAccount& account : *image.mutable_bank_accounts()) {
    account.set_account_holder("*****");
    account.set_account_number("*****");
    account.clear_iban();
  }
  return image;
}

commands::v1::SyncFromBos ErasingSync(const types::v1::BosImage& image) {
  commands::v1::SyncFromBos command = Sync(image);
  command.set_erase_masked(true);
  return command;
}

template <class Event>
std::ptrdiff_t CountEmitted(BeneficiarySpec& spec) {
  if (!spec.decision().emits()) return 0;
  const auto& events = spec.decision().events();
  return std::count_if(events.begin(), events.end(), [](const auto& e) { return std::holds_alternative<Event>(e); });
}

bool Erases(BeneficiarySpec& spec) { return CountEmitted<events::v1::BeneficiaryMasked>(spec) == 1; }

TEST(MaskingSpec, TheUsualEventsPrecedeTheErasureAndTheImageFollowsIt) {
  BeneficiarySpec plain = AfterFirstSync();
  auto expected = plain.When(Sync(MaskedImage())).decision().events();
  EXPECT_FALSE(Erases(plain));
  events::v1::BeneficiaryMasked masked;
  *masked.mutable_state() = plain.state();
  masked.mutable_state()->set_masked(true);
  masked.mutable_state()->clear_bos_image();
  expected.insert(expected.end() - 1, masked);
  AfterFirstSync().When(ErasingSync(MaskedImage())).Then(expected).ThenRetryIsUnchanged();
}

TEST(MaskingSpec, AResyncErasesWhatWasMaskedEarlier) {
  BeneficiarySpec spec = AfterFirstSync();
  spec.When(Sync(MaskedImage())).When(ErasingSync(MaskedImage())).ThenRetryIsUnchanged();
  EXPECT_TRUE(Erases(spec));
  EXPECT_EQ(spec.decision().events().size(), 2U);
}

TEST(MaskingSpec, TheFirstImageMayBeMaskedAlready) {
  BeneficiarySpec spec;
  EXPECT_TRUE(Erases(spec.When(ErasingSync(MaskedImage())).ThenRetryIsUnchanged()));
}

TEST(MaskingSpec, ARenameAloneErasesNothing) {
  EXPECT_FALSE(Erases(AfterFirstSync().When(ErasingSync(Image("details { name: '*****' }")))));
}

TEST(MaskingSpec, LaterChangesAreErasedOnlyByAnotherMasking) {
  types::v1::BosImage image = MaskedImage();
  BeneficiarySpec spec = AfterFirstSync();
  spec.When(ErasingSync(image));
  image.set_deleted(true);
  EXPECT_FALSE(Erases(spec.When(ErasingSync(image))));
  *image.add_aliases() = Make<types::v1::Alias>("alias: 'new' legacy_id: '3'");
  EXPECT_FALSE(Erases(spec.When(ErasingSync(image))));
  EXPECT_TRUE(Erases(spec.When(ErasingSync(MaskedImage()))));
  image = MaskedImage();
  image.mutable_details()->set_name("Acme");
  EXPECT_FALSE(Erases(spec.When(ErasingSync(image))));
  EXPECT_TRUE(Erases(spec.When(ErasingSync(MaskedImage()))));
}

TEST(MaskingSpec, ATransactionThatArrivesInPartsIsErasedWithItsLastPart) {
  types::v1::BosImage part = MaskedImage();
  *part.mutable_emails() = Image().emails();
  BeneficiarySpec spec = AfterFirstSync();
  EXPECT_TRUE(Erases(spec.When(ErasingSync(part)).ThenRetryIsUnchanged()));
  EXPECT_TRUE(Erases(spec.When(ErasingSync(MaskedImage())).ThenRetryIsUnchanged()));
}

TEST(MaskingSpec, NoValueOrHashFromHereOutlastsItButABlockDoes) {
  BeneficiarySpec spec = AfterFirstSync();
  for (const char* const change :
       {"name: 'Secret One' reference_information: 'Secret' address { street_name: 'Secret' }", "name: 'Secret Two'",
        "email_addresses { email_addresses: 'Secret@x.y' }", "aliases { aliases: 'Secret' }",
        "new_bank_accounts { currency: 'EUR' iban: 'DE89370400440532013000' }"}) {
    ASSERT_TRUE(spec.At(9'000).When(Make<commands::v1::AmendBeneficiary>(change)).decision().emits()) << change;
  }
  spec.When(Make<commands::v1::RecordScreeningResult>("status: SCREENING_STATUS_BLOCKED manual: true"));
  commands::v1::SyncFromBos sync = ErasingSync(MaskedImage());
  sync.mutable_source()->set_owner("daybook");
  spec.When(sync).ThenRetryIsUnchanged();

  EXPECT_EQ(CountEmitted<events::v1::ConflictResolved>(spec), 0);
  types::v1::BosImage expected = MaskedImage();
  expected.set_screening_status(types::v1::SCREENING_STATUS_BLOCKED);
  EXPECT_EQ(ImageForBos(spec.state()).DebugString(), expected.DebugString());
  EXPECT_TRUE(spec.state().write_notes().removed_rows().empty());
  for (const state::v1::ChangeHere& change : spec.state().changes_here()) {
    EXPECT_THAT(change.before_hash(), ::testing::AnyOf(0U, internal::HashOf("pending"))) << change.field();
  }
}

}  // namespace
}  // namespace beneficiary
