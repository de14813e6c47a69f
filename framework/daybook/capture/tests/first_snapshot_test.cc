#include "daybook/capture/internal/first_snapshot.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "daybook/capture/tests/parcel_database.h"

namespace daybook::capture {
namespace {

using ::testing::HasSubstr;
using Stage = cdc::SnapshotCheck::Stage;

LiveGatewayStatus Status(Stage stage, std::uint64_t published, std::uint64_t outbox) {
  LiveGatewayStatus status;
  status.database = &Depot();
  status.partitions.push_back({.partition = {"depot-uk.public.parcel", bus::BusPartition(0)}, .next = bus::Offset(3)});
  status.instances.push_back({{"eu", "depot-eu"}, {}, {}});
  LiveGatewayStatus::Instance& one = status.instances.emplace_back();
  one.source = {"uk", "depot-uk"};
  one.snapshot.stage = stage;
  one.counters.published = published;
  one.counters.outbox = outbox;
  return status;
}

TEST(FirstSnapshotTest, ItIsReadToItsEndAndThenPublished) {
  FirstSnapshot snapshot;
  const absl::Status reading = snapshot.Check(Status(Stage::kReading, 10, 0));
  EXPECT_TRUE(absl::IsUnavailable(reading));
  EXPECT_THAT(std::string(reading.message()), HasSubstr("the depot uk"));
  EXPECT_TRUE(absl::IsUnavailable(snapshot.Check(Status(Stage::kEnded, 10, 5))));
  EXPECT_TRUE(absl::IsUnavailable(snapshot.Check(Status(Stage::kEnded, 14, 9)))) << "more has come meanwhile";
  EXPECT_TRUE(snapshot.Check(Status(Stage::kChecked, 15, 9)).ok()) << "which is not waited for";
}

TEST(FirstSnapshotTest, ALaterOneRepeatsWhatIsKnown) {
  FirstSnapshot snapshot;
  EXPECT_TRUE(snapshot.Check(Status(Stage::kNone, 0, 0)).ok()) << "an empty depot";
  EXPECT_TRUE(snapshot.Check(Status(Stage::kReading, 0, 7)).ok());
}

TEST(FirstSnapshotTest, OneThatBeginsAfterTheGatewayIsWaitedForToo) {
  FirstSnapshot snapshot;
  LiveGatewayStatus before = Status(Stage::kNone, 0, 0);
  before.partitions.front().next = bus::Offset();
  EXPECT_TRUE(snapshot.Check(before).ok()) << "nothing is there, and nothing is known to come";
  EXPECT_TRUE(absl::IsUnavailable(snapshot.Check(Status(Stage::kReading, 0, 7))));
}

}  // namespace
}  // namespace daybook::capture
