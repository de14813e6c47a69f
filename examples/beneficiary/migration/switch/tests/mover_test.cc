#include "beneficiary/migration/switch/mover.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "absl/synchronization/notification.h"
#include "beneficiary/migration/switch/tests/writes_fixture.h"
#include "daybook/testing/fake_clock.h"

namespace beneficiary::switching {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

using MoverTest = WritesTest;

TEST_F(MoverTest, IfTheSidesDifferTheMoveIsRefusedUntilAPersonAcceptsIt) {
  StartWithFakeClock();
  daybook_.Put("11", FakeSide::Beneficiary{kAna, "Other"});
  const Reply refused = Move(kAna, "daybook");
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.body, AllOf(HasSubstr("urn:daybook:problem:sides-differ"), HasSubstr("in 1 place."),
                                  HasSubstr("/EBPCLI000001/beneficiary_id=11/name"), Not(HasSubstr("Acme"))));
  EXPECT_EQ(Rename("22").Header("X-Answered-By"), "bos");
  EXPECT_EQ(Move(kAna, "daybook", R"(["/EBPCLI000001/beneficiary_id=11/other"])").status, 409);
  EXPECT_EQ(Move(kAna, "daybook", R"(["/EBPCLI000001/beneficiary_id=11/name"])").status, 200);
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "daybook");
  const Reply shown = Send("GET", "/api/writes");
  EXPECT_THAT(shown.body, HasSubstr(R"("accepted":["/EBPCLI000001/beneficiary_id=11/name"])"));
  EXPECT_THAT(shown.body, HasSubstr(R"("refused":[{"client":"EBPCLI000001","to":"daybook","by":"ops")"));
}

TEST_F(MoverTest, NoDifferenceIsLeftOut) {
  StartWithFakeClock();
  for (int id = 100; id < 170; ++id) {
    bos_.Put(std::to_string(id), FakeSide::Beneficiary{kAna, "Acme"});
    daybook_.Put(std::to_string(id), FakeSide::Beneficiary{kAna, "Other"});
  }
  EXPECT_THAT(Move(kAna, "daybook").body, HasSubstr("in 70 places."));
}

TEST_F(MoverTest, NewWritesWaitForThoseUnderWayAndThenGoToTheNewSide) {
  bos_.Hang();
  auto first = SendLater("PATCH", "/beneficiaries/11", R"({"name":"First"})");
  ASSERT_TRUE(Eventually([&] { return bos_.hanging() == 1; }));
  auto moved = Later([this] { return Move(kAna, "daybook"); });
  // Eva's writes do not wait; Ana's do from some moment on.
  std::vector<std::future<Reply>> later = SendUntilHeld();
  const std::size_t before = bos_.hanging();
  auto of_eva = SendLater("PATCH", "/beneficiaries/22", R"({"name":"Eva's"})");
  ASSERT_TRUE(Eventually([&] { return bos_.hanging() > before; }));
  bos_.Resume();
  EXPECT_EQ(moved.get().status, 200);
  EXPECT_EQ(first.get().Header("X-Answered-By"), "bos");
  EXPECT_EQ(of_eva.get().Header("X-Answered-By"), "bos");
  EXPECT_EQ(later.back().get().Header("X-Answered-By"), "daybook");
  for (std::size_t i = 0; i + 1 < later.size(); ++i) EXPECT_EQ(later[i].get().status, 200);
}

TEST_F(MoverTest, IfAWriteTakesTooLongTheOthersGoWhereTheyWentBefore) {
  options_.hold_max = absl::Milliseconds(200);
  Start();
  bos_.Hang();
  auto first = SendLater("PATCH", "/beneficiaries/11", R"({"name":"First"})");
  ASSERT_TRUE(Eventually([&] { return bos_.hanging() == 1; }));
  const Reply refused = Move(kAna, "daybook");
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(
      refused.body,
      HasSubstr("A write was still in flight after 200ms. The writes of EBPCLI000001 still go to bos. Try again."));
  bos_.Resume();
  EXPECT_EQ(first.get().status, 200);
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "bos");
  EXPECT_EQ(Move(kAna, "daybook").status, 200);
}

TEST_F(MoverTest, WhatIsWrittenDuringTheMoveMustReachTheOtherSide) {
  StartWithFakeClock();
  bos_.Hang();
  bos_.Follow(false);  // Daybook does not hear of it
  auto first = SendLater("PATCH", "/beneficiaries/11", R"({"name":"First"})");
  ASSERT_TRUE(Eventually([&] { return bos_.hanging() == 1; }));
  auto moved = Later([this] { return Move(kAna, "daybook"); });
  ASSERT_TRUE(Eventually([&] { return writes_->mover().status().compared == 1; }));
  bos_.Resume();
  const Reply refused = moved.get();
  EXPECT_EQ(refused.status, 409) << refused.body;
  EXPECT_THAT(refused.body, HasSubstr("beneficiary_id=11/name"));
  EXPECT_EQ(first.get().status, 200);
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "bos");
}

TEST_F(MoverTest, AnAcceptedDifferenceMayBeWrittenToDuringTheMove) {
  StartWithFakeClock();
  daybook_.Put("11", FakeSide::Beneficiary{kAna, "Other"});
  bos_.Hang();
  bos_.Follow(false);
  auto first = SendLater("PATCH", "/beneficiaries/11", R"({"name":"First"})");
  ASSERT_TRUE(Eventually([&] { return bos_.hanging() == 1; }));
  auto moved = Later([this] { return Move(kAna, "daybook", R"(["/EBPCLI000001/beneficiary_id=11/name"])"); });
  ASSERT_TRUE(Eventually([&] { return writes_->mover().status().compared == 1; }));
  bos_.Resume();
  const Reply reply = moved.get();
  EXPECT_EQ(reply.status, 200) << reply.body;
  EXPECT_EQ(first.get().status, 200);
}

TEST_F(MoverTest, WhatArrivesALittleLaterIsNoDifference) {
  daybook_.Put("11", FakeSide::Beneficiary{kAna, "Old"});
  auto moved = Later([this] { return Move(kAna, "daybook"); });
  ASSERT_TRUE(Eventually([&] { return writes_->mover().status().moving.has_value(); }));
  daybook_.Put("11", FakeSide::Beneficiary{kAna, "Acme"});
  EXPECT_EQ(moved.get().status, 200);
}

// What the other side shows is always a little older, so that the sides are never equal while somebody writes.
TEST_F(MoverTest, AClientThatIsWrittenToAllTheTimeMovesToo) {
  options_.hold_max = absl::Minutes(10);
  StartWithFakeClock();
  bos_.Follow(false);
  absl::Notification over;
  std::jthread writer([&] {
    for (int i = 0; !over.HasBeenNotified(); ++i) {
      Send("PATCH", "/beneficiaries/11", R"({"name":"Name )" + std::to_string(i) + "\"}");
    }
  });
  std::jthread echo([&] {
    while (writes_->modes().Current()->Of(kAna) == Mode::kBos && !over.HasBeenNotified()) {
      const auto before = bos_.Find("11");
      over.WaitForNotificationWithTimeout(absl::Milliseconds(20));
      daybook_.Put("11", before);
    }
  });
  const Reply moved = Move(kAna, "daybook");
  over.Notify();
  EXPECT_EQ(moved.status, 200) << moved.body;
}

TEST_F(MoverTest, AllMoveButThoseWithAModeOfTheirOwn) {
  StartWithFakeClock();
  ASSERT_EQ(Move(kEva, "bos").status, 200);
  daybook_.Put("22", FakeSide::Beneficiary{kEva, "Other"});  // stays, so that it does not matter
  ASSERT_EQ(Move("", "daybook").status, 200);
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "daybook");
  EXPECT_EQ(Rename("22").Header("X-Answered-By"), "bos");
  daybook_.Put("22", FakeSide::Beneficiary{kEva, "Other"});
  const Reply refused = Send("DELETE", "/api/writes/clients/EBPCLI000002");
  EXPECT_EQ(refused.status, 409) << "this would move it, too";
  EXPECT_EQ(
      Send("DELETE", "/api/writes/clients/EBPCLI000002?accept=%2FEBPCLI000002%2Fbeneficiary_id%3D22%2Fname").status,
      200);
}

TEST_F(MoverTest, AClientWithAModeOfItsOwnDoesNotWaitForTheOthers) {
  ASSERT_EQ(Move(kEva, "bos").status, 200);
  bos_.Hang();
  auto first = SendLater("PATCH", "/beneficiaries/11", R"({"name":"First"})");
  auto of_eva = SendLater("PATCH", "/beneficiaries/22", R"({"name":"Eva's"})");
  ASSERT_TRUE(Eventually([&] { return bos_.hanging() == 2; }));
  auto moved = Later([this] { return Move("", "daybook"); });
  std::vector<std::future<Reply>> later = SendUntilHeld();
  const std::size_t before = bos_.hanging();
  auto next_of_eva = SendLater("PATCH", "/beneficiaries/22", R"({"name":"Eva's"})");
  EXPECT_TRUE(Eventually([&] { return bos_.hanging() > before; }));
  bos_.Resume();
  EXPECT_EQ(moved.get().status, 200);
  EXPECT_EQ(first.get().Header("X-Answered-By"), "bos");
  EXPECT_EQ(of_eva.get().Header("X-Answered-By"), "bos");
  EXPECT_EQ(next_of_eva.get().Header("X-Answered-By"), "bos");
}

// Writes are held for 2 s at most, even if both sides hang.
TEST(TwoSidesTest, TheSecondSideHasOnlyTheTimeThatIsLeft) {
  daybook::testing::FakeClock clock;
  FakeSide daybook;
  FakeSide bos;
  daybook.Put("11", FakeSide::Beneficiary{kAna, "Acme"});
  daybook.OnRead([&] { clock.Advance(absl::Minutes(10)); });
  bos.BeSilent();
  SwitchOptions options;
  options.bos.address = bos.address();
  options.daybook.address = daybook.address();
  options.compare_timeout = absl::Minutes(10);
  const auto sides = TwoSides::Start(options, clock);
  ASSERT_TRUE(sides.ok()) << sides.status();
  absl::Notification compared;
  std::jthread comparer([&] {
    (*sides)->CompareBeneficiary("11", absl::Minutes(5));
    compared.Notify();
  });
  EXPECT_TRUE(compared.WaitForNotificationWithTimeout(absl::Seconds(30)));
  (*sides)->Stop();
}

TEST_F(MoverTest, ASideThatDoesNotAnswerIsADifference) {
  StartWithFakeClock();
  ASSERT_EQ(Move(kAna, "daybook").status, 200);
  daybook_.Stop();
  const Reply refused = Move(kAna, "bos");
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.body, HasSubstr("/EBPCLI000001/no answer"));
  EXPECT_EQ(Move(kAna, "bos", R"(["*"])").status, 200) << "in an emergency nothing is compared";
  EXPECT_EQ(Rename("11").Header("X-Answered-By"), "bos");
}

TEST_F(MoverTest, WhatMakesNoSenseIsRefusedAtOnce) {
  EXPECT_EQ(Move(kAna, "shadow").status, 400);
  EXPECT_EQ(Move(kAna, "nowhere").status, 400);
  EXPECT_EQ(Send("PUT", "/api/writes/all", R"({"mode":"daybook","accept":"x"})").status, 400);
  EXPECT_EQ(Send("PUT", "/api/writes/all", R"({"mode":"daybook"})", {{"If-Match", "\"7\""}}).status, 412);
  EXPECT_EQ(Send("DELETE", "/api/writes/clients/EBPCLI000001").status, 404);
  EXPECT_EQ(Send("PUT", "/api/writes/all", "{}", {{"Origin", "http://evil.example"}}).status, 403);
  EXPECT_THAT(writes_->mover().status().refused, IsEmpty());
}

}  // namespace
}  // namespace beneficiary::switching
