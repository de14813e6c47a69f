#include "beneficiary/migration/write_back/change.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace beneficiary::write_back {
namespace {

using state::v1::BeneficiaryState;

BeneficiaryState State(const std::string& text) {
  BeneficiaryState state;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString("lifecycle: LIFECYCLE_REGISTERED id: '1' " + text, &state));
  return state;
}

const char kSynced[] = R"(client_id: "C" details { name: "Acme" } origin { system: "bos" instance: "uk" id: "12" }
    address { city: "Madrid" } aliases { alias: "a" legacy_id: "3" } screening { status: SCREENING_STATUS_CLEAR }
    bos_image { client_id: "C" details { name: "Acme" } screening_status: SCREENING_STATUS_CLEAR
                address { city: "Madrid" } aliases { alias: "a" legacy_id: "3" }
                created_at_us: 5 written_revision: 4 written_rows: "alias:3" })";

TEST(WriteBackChangeTest, WhatBosHasReplacesItself) {
  const auto change = ChangeFor(State(kSynced), daybook::Revision(9), "uk");
  ASSERT_TRUE(change);
  EXPECT_EQ(change->replaces().DebugString(), change->with().DebugString());
  EXPECT_FALSE(ChangeFor(BeneficiaryState(), daybook::Revision(), "uk"));
}

TEST(WriteBackChangeTest, AChangeNamesWhatItReplaces) {
  BeneficiaryState state = State(kSynced);
  state.mutable_details()->set_name("New");
  state.clear_address();
  const auto change = ChangeFor(state, daybook::Revision(9), "uk");
  ASSERT_TRUE(change);
  EXPECT_EQ(change->revision(), 9'000'000'000);
  EXPECT_EQ(change->legacy_id(), "12");
  EXPECT_EQ(change->replaces().details().name(), "Acme");
  EXPECT_EQ(change->with().details().name(), "New");
  EXPECT_FALSE(change->with().has_address());
  EXPECT_FALSE(ChangeFor(state, daybook::Revision(9), "eu"));  // another BOS has it
  EXPECT_EQ(InstanceOf(state), "uk");
}

TEST(WriteBackChangeTest, AChangeContinuesAboveTheRevisionOfBos) {
  BeneficiaryState state = State(std::string(kSynced) + "write_notes { after_revisions: 2 tags: 77 }");
  state.mutable_bos_image()->set_written_revision(117'000'000'005);
  EXPECT_EQ(ChangeFor(state, daybook::Revision(3), "uk").value_or(v1::Change()).revision(), 118'000'000'077);
}

TEST(WriteBackChangeTest, AWriteOfAnotherLogIsNotKnownUntilItsImageHasArrived) {
  const BeneficiaryState state = State(std::string(kSynced) + "write_notes { after_revisions: 2 tags: 77 }");
  const auto known = [&](std::int64_t answered) {
    return ChangeFor(state, daybook::Revision(9), "uk", answered).value_or(v1::Change()).known_revision();
  };
  EXPECT_EQ(known(5'000'000'077), 5'000'000'077);
  EXPECT_EQ(known(5'000'000'078), 4);
}

// BOS has the old values, and not the time of the last change.
TEST(WriteBackChangeTest, WhatWasChangedThereAndBackIsAChange) {
  BeneficiaryState state = State(kSynced);
  state.set_updated_at_us(8);
  const auto change = ChangeFor(state, daybook::Revision(9), "uk");
  ASSERT_TRUE(change);
  EXPECT_EQ(change->with().updated_at_us(), 8);
}

TEST(WriteBackChangeTest, WhatWasCreatedHereReplacesNothing) {
  const auto change =
      ChangeFor(State("details { name: 'Acme' } origin { system: 'daybook' id: '1' }"), daybook::Revision(1), "uk");
  ASSERT_TRUE(change);
  EXPECT_FALSE(change->has_replaces());
  EXPECT_EQ(change->legacy_id(), "");
  EXPECT_EQ(change->with().details().name(), "Acme");
}

}  // namespace
}  // namespace beneficiary::write_back
