// Rule R15: sending aggregates again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "daybook/cdc/tests/gateway_fixture.h"

namespace daybook::cdc::resend_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class GatewayResendTest : public test::GatewayFixture {
 protected:
  // As a process starts whose own log takes the commands.
  std::vector<std::string> StartAndCatchUp(const std::vector<Record>& records) {
    options_.sink_may_be_ahead = true;
    options_.role = Role::kStandby;
    Open();
    for (const Record& record : records) EXPECT_THAT(Sent({record}), IsEmpty());
    gateway_->SetRole(Role::kActive);
    return Quiet();
  }
  void LoseRows() {
    gateway_.reset();
    kv_ = store::NewMemoryKeyValue();
  }
  bool AreIdsUnique() const { return std::set(sink_.ids.begin(), sink_.ids.end()).size() == sink_.ids.size(); }
};

TEST_F(GatewayResendTest, EveryAggregateIsSentOnceMoreAlsoAcrossARestart) {
  options_.fan_out_chunk = 1;
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", 10), make_.Owner(2, "Bob", 11), make_.MakeRow(1, "Fiat", 12)}).size(), 3U);
  EXPECT_THAT(Sent({make_.Delete("owner", 2, 13)}), ElementsAre("owner/2 forgotten"));
  ASSERT_EQ(gateway_->Resend(), absl::OkStatus());
  ASSERT_EQ(Open().Tick(), absl::OkStatus());
  EXPECT_TRUE(counters().resending);
  ASSERT_EQ(gateway_->Drain(absl::Seconds(1)), absl::OkStatus());
  ASSERT_EQ(Open().Flush(), absl::OkStatus());
  EXPECT_THAT(Quiet(), ElementsAre("owner/1 Ann [] {}", "owner/2 forgotten", "make/1 Fiat"));
  EXPECT_FALSE(counters().resending);
  EXPECT_TRUE(AreIdsUnique());
  Open();
  EXPECT_THAT(Sent({make_.Owner(1, "Ann", 14, "", 'u')}), IsEmpty());
}

TEST_F(GatewayResendTest, AStandbyResendsWhenItBecomesActive) {
  EXPECT_EQ(Sent({make_.Owner(1, "Ann", 10)}).size(), 1U);
  gateway_->SetRole(Role::kStandby);
  ASSERT_EQ(gateway_->Resend(), absl::OkStatus());
  EXPECT_THAT(Quiet(), IsEmpty());
  gateway_->SetRole(Role::kActive);
  EXPECT_THAT(Quiet(), ElementsAre("owner/1 Ann [] {}"));
}

// The sink has the note, and Bob. Both are deleted while the rows are lost.
TEST_F(GatewayResendTest, LostRowsSendOnlyThePresentStateUnderNewIds) {
  std::vector<Record> records = {make_.Owner(1, "Ann", 10), make_.Owner(2, "Bob", 11)};
  EXPECT_EQ(StartAndCatchUp(records).size(), 2U);
  records.push_back(make_.Note(1, 1, "hello", 12));
  EXPECT_THAT(Sent({records.back()}), ElementsAre("owner/1 Ann [hello,] {}"));
  LoseRows();
  records.push_back(make_.Delete("note", 1, 13));
  records.push_back(make_.Delete("owner", 2, 14));
  EXPECT_THAT(StartAndCatchUp(records), UnorderedElementsAre("owner/1 Ann [] {}", "owner/2 forgotten"));
  EXPECT_TRUE(AreIdsUnique());
}

// If the rows were rolled back, the sink may have the state in between.
TEST_F(GatewayResendTest, WhatChangedAndChangedBackBeforeTheStartIsSent) {
  EXPECT_EQ(StartAndCatchUp({make_.Owner(1, "Ann", 10), make_.Owner(2, "Bob", 11)}).size(), 2U);
  EXPECT_THAT(StartAndCatchUp({make_.Note(1, 1, "hello", 12), make_.Delete("note", 1, 13)}),
              ElementsAre("owner/1 Ann [] {}"));
}

}  // namespace
}  // namespace daybook::cdc::resend_test
