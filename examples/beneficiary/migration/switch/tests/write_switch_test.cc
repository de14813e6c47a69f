#include "beneficiary/migration/switch/write_switch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "beneficiary/migration/switch/tests/writes_fixture.h"

namespace beneficiary::switching {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

using WriteSwitchTest = WritesTest;

TEST_F(WriteSwitchTest, AllWritesGoToBosUntilSomebodyMovesThem) {
  const Reply created = Send("POST", "/beneficiaries", R"({"client_id":"EBPCLI000001","name":"Caro"})");
  EXPECT_EQ(created.Header("X-Answered-By"), "bos");
  EXPECT_THAT(created.body, HasSubstr("Caro"));
  EXPECT_EQ(Rename("11").status, 200);
  EXPECT_EQ(Send("DELETE", "/beneficiaries/22").status, 204);
  EXPECT_THAT(bos_.written(),
              ElementsAre("POST /beneficiaries", "PATCH /beneficiaries/11", "DELETE /beneficiaries/22"));
  EXPECT_THAT(daybook_.written(), IsEmpty());
  EXPECT_EQ(Rename("22").status, 404);
}

TEST_F(WriteSwitchTest, OneClientsWritesGoToDaybookAndComeBack) {
  ASSERT_EQ(Move(kAna, "daybook").status, 200);
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "daybook");
  EXPECT_EQ(Rename("22").Header("X-Answered-By"), "bos");
  EXPECT_EQ(Send("POST", "/beneficiaries", R"({"client_id":"EBPCLI000001"})").Header("X-Answered-By"), "daybook");
  EXPECT_EQ(Send("POST", "/beneficiaries", R"({"client_id":"EBPCLI000002"})").Header("X-Answered-By"), "bos");
  EXPECT_EQ(Send("GET", "/beneficiaries/11").Header("X-Answered-By"), "daybook") << "it has the latest write";
  EXPECT_EQ(Send("GET", "/beneficiaries/22").Header("X-Answered-By"), "bos");
  EXPECT_EQ(Rename("404").status, 404);
  ASSERT_EQ(Send("DELETE", "/api/writes/clients/EBPCLI000001").status, 200);
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "bos");
}

TEST_F(WriteSwitchTest, WhereWritesGoSurvivesARestart) {
  ASSERT_EQ(Move(kAna, "daybook").status, 200);
  Start();
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "daybook");
}

// The other side would carry it out once more.
TEST_F(WriteSwitchTest, ARetryGoesWhereItsFirstAttemptWent) {
  const Headers key = {{"Idempotency-Key", "one"}};
  EXPECT_EQ(Rename("11", key).Header("X-Answered-By"), "bos");
  const std::string body = R"({"client_id":"EBPCLI000001"})";
  EXPECT_EQ(Send("POST", "/beneficiaries", body, key).Header("X-Answered-By"), "bos");
  ASSERT_EQ(Move(kAna, "daybook").status, 200);
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(Rename("11", key).Header("X-Answered-By"), "bos");
    EXPECT_EQ(Send("POST", "/beneficiaries", body, key).Header("X-Answered-By"), "bos");
    EXPECT_EQ(Rename("11", {{"Idempotency-Key", "two"}}).Header("X-Answered-By"), "daybook");
    Start();
  }
  ASSERT_EQ(Move(kAna, "bos").status, 200);
  EXPECT_EQ(Rename("11", {{"Idempotency-Key", "two"}}).Header("X-Answered-By"), "daybook");
}

TEST_F(WriteSwitchTest, AKeyCountsForOneCaller) {
  const auto rename = [this](const std::string& caller) {
    return std::string(Rename("11", {{"Idempotency-Key", "1"}, {"X-Caller-Identity", caller}}).Header("X-Answered-By"));
  };
  EXPECT_EQ(rename("ebo"), "bos");
  ASSERT_EQ(Move(kAna, "daybook").status, 200);
  EXPECT_EQ(rename("app"), "daybook");
  EXPECT_EQ(rename("ebo"), "bos");
}

TEST_F(WriteSwitchTest, ARetryOfARemovalIsAnsweredByTheSideThatRemoved) {
  ASSERT_EQ(Move(kAna, "daybook").status, 200);
  EXPECT_EQ(Send("DELETE", "/beneficiaries/11", "", {{"Idempotency-Key", "one"}}).Header("X-Answered-By"), "daybook");
  EXPECT_EQ(Send("DELETE", "/beneficiaries/11", "", {{"Idempotency-Key", "one"}}).Header("X-Answered-By"), "daybook");
}

TEST_F(WriteSwitchTest, AnIdOfDaybookWorksAtBosToo) {
  daybook_.Put("3f0e6c1a", FakeSide::Beneficiary{kAna, "Acme", "11"});  // created there, and known to BOS as 11
  EXPECT_EQ(Rename("3f0e6c1a").Header("X-Answered-By"), "bos");
  EXPECT_THAT(bos_.written(), ElementsAre("PATCH /beneficiaries/11"));
  daybook_.Put("4a4a4a4a", FakeSide::Beneficiary{kAna, "Late"});  // not known to BOS yet
  const Reply early = Rename("4a4a4a4a");
  EXPECT_EQ(early.status, 503);
  EXPECT_EQ(early.Header("Retry-After"), "1");
  EXPECT_EQ(Send("GET", "/beneficiaries/4a4a4a4a").Header("X-Answered-By"), "daybook");
  EXPECT_EQ(Rename("5b5b5b5b").status, 404);
}

// It would take a retry under another path for a new write.
TEST_F(WriteSwitchTest, DaybookGetsTheIdThatTheCallerUses) {
  ASSERT_EQ(Move(kAna, "daybook").status, 200);
  daybook_.Put("3f0e6c1a", FakeSide::Beneficiary{kAna, "Acme", "11"});
  EXPECT_EQ(Rename("3f0e6c1a").Header("X-Answered-By"), "daybook");
  EXPECT_THAT(daybook_.written(), ElementsAre("PATCH /beneficiaries/3f0e6c1a"));
}

TEST_F(WriteSwitchTest, AWriteIsNeverTriedOnTheOtherSide) {
  ASSERT_EQ(Move("", "daybook").status, 200);
  daybook_.Stop();
  EXPECT_EQ(Rename("11").status, 502);
  EXPECT_THAT(bos_.written(), IsEmpty());
}

TEST_F(WriteSwitchTest, AWriteWhoseClientCannotBeLookedUpHasFailed) {
  daybook_.Stop();
  ASSERT_EQ(Move(kAna, "daybook", R"(["*"])").status, 200);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Send("GET", "/beneficiaries/3f0e6c1a").status, 503);
  EXPECT_FALSE(failures_.Of(Side::kDaybook)) << "these are reads";
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Rename("3f0e6c1a").status, 503);
  EXPECT_TRUE(failures_.Of(Side::kDaybook));
  EXPECT_FALSE(failures_.Of(Side::kBos));
}

}  // namespace
}  // namespace beneficiary::switching
