// What EraseBeneficiary decides. Spec checks each erasure.
#include <gtest/gtest.h>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/tests/bos_images.h"

namespace beneficiary {
namespace {

TEST(EraseSpec, ARemovedBeneficiaryIsPurgedOnce) {
  BeneficiarySpec()
      .Given(RegisteredHere(), events::v1::BeneficiaryRemoved())
      .When(commands::v1::EraseBeneficiary())
      .Then(events::v1::BeneficiaryPurged())
      .ThenRetryIsUnchanged();
}

TEST(EraseSpec, OneThatBosHasDeletedIsPurgedToo) {
  AfterFirstSync()
      .When(Sync(Image("deleted: true")))
      .When(commands::v1::EraseBeneficiary())
      .Then(events::v1::BeneficiaryPurged());
}

TEST(EraseSpec, ABeneficiaryMustBeRemovedFirst) {
  BeneficiarySpec()
      .Given(RegisteredHere())
      .When(commands::v1::EraseBeneficiary())
      .ThenRejected(daybook::Code::kFailedPrecondition, "NOT_REMOVED");
}

TEST(EraseSpec, AnUnknownBeneficiaryIsNotFound) {
  BeneficiarySpec().When(commands::v1::EraseBeneficiary()).ThenRejected(daybook::Code::kNotFound, "NOT_REGISTERED");
}

TEST(EraseSpec, AnErasedBeneficiaryCannotBeRestored) {
  BeneficiarySpec()
      .Given(RegisteredHere(), events::v1::BeneficiaryRemoved())
      .When(commands::v1::EraseBeneficiary())
      .When(commands::v1::RestoreBeneficiary())
      .ThenRejected(daybook::Code::kNotFound, "NOT_REGISTERED");
}

}  // namespace
}  // namespace beneficiary
