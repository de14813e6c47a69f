// A field of the details that BOS has no column for. An unknown field stands in for one.
#include <google/protobuf/unknown_field_set.h>
#include <gtest/gtest.h>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/builders.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/merge/tests/bos_images.h"

namespace beneficiary {
namespace {

BeneficiarySpec WithFieldOnlyHere() {
  events::v1::DetailsAmended amended;
  *amended.mutable_details() = Image().details();
  types::v1::Details::GetReflection()->MutableUnknownFields(amended.mutable_details())->AddVarint(1'000, 1);
  BeneficiarySpec spec = AfterFirstSync();
  spec.Given(Here(amended, 9'000, 2));
  return spec;
}

bool HasFieldOnlyHere(const types::v1::Details& details) {
  return !types::v1::Details::GetReflection()->GetUnknownFields(details).empty();
}

TEST(OnlyHereSpec, BosDoesNotGetIt) {
  BeneficiarySpec spec = WithFieldOnlyHere();
  spec.When(Make<commands::v1::AmendBeneficiary>("name: 'New'"));
  ASSERT_TRUE(HasFieldOnlyHere(spec.state().details()));
  EXPECT_EQ(ImageForBos(spec.state()).details().name(), "New");
  EXPECT_FALSE(HasFieldOnlyHere(ImageForBos(spec.state()).details()));
}

TEST(OnlyHereSpec, ItOutlastsAChangeOfBos) {
  BeneficiarySpec spec = WithFieldOnlyHere();
  spec.When(Sync(Image("details { name: 'New' }")));
  EXPECT_EQ(spec.state().details().name(), "New");
  EXPECT_TRUE(HasFieldOnlyHere(spec.state().details()));
}

TEST(OnlyHereSpec, ItOutlastsAnUndo) {
  BeneficiarySpec spec = WithFieldOnlyHere();
  spec.When(Make<commands::v1::AmendBeneficiary>("name: 'New'")).When(commands::v1::UndoHere());
  EXPECT_EQ(spec.state().details().name(), "Acme");
  EXPECT_TRUE(HasFieldOnlyHere(spec.state().details()));
}

}  // namespace
}  // namespace beneficiary
