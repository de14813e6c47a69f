#include "daybook/capture/internal/source_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/capture/tests/parcel_database.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::capture {
namespace {

using testing::Eventually;
using ::testing::HasSubstr;

const Source kUk = {"uk", "depot-uk"};

// A gateway that has read `next` records of a table's topic.
LiveGatewayStatus Status(std::int64_t next, std::uint64_t records = 0) {
  LiveGatewayStatus status;
  status.database = &Depot();
  status.partitions.push_back(
      {.partition = {"depot-uk.public.parcel", bus::BusPartition(0)}, .next = bus::Offset(next)});
  status.instances.emplace_back().source = kUk;
  status.instances.back().counters.records = records;
  return status;
}

class SourceWatchTest : public ::testing::Test {
 protected:
  void MakeTopic() { ASSERT_TRUE(bus_->admin().CreateTopic({.topic = HeartbeatTopic(kUk)}, absl::Seconds(5)).ok()); }
  void Beat() {
    auto producer = *bus_->NewProducer({.name = "debezium"});
    ASSERT_TRUE(producer->Send({.topic = HeartbeatTopic(kUk), .value = "{\"ts_ms\":1}"}, nullptr).ok());
    ASSERT_TRUE(producer->Flush(absl::Seconds(5)).ok());
  }
  std::unique_ptr<SourceWatch> Start(absl::Duration patience) {
    return SourceWatch::Start(*bus_, {.sources = {kUk}, .patience = patience});
  }

  std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
};

TEST_F(SourceWatchTest, AQuietDatabaseIsToldFromADeadConnectorByHeartbeats) {
  MakeTopic();
  Beat();
  const auto watch = Start(absl::Milliseconds(200));
  absl::Status silent;  // a second check may find that the first heartbeat has just been read
  EXPECT_TRUE(Eventually([&] { return absl::IsUnavailable(silent = watch->Check(Status(5))); }));
  EXPECT_THAT(std::string(silent.message()), HasSubstr("the connector of the depot uk"));
  EXPECT_EQ(watch->Note(Depot()), "");
  EXPECT_TRUE(Eventually([&] {
    Beat();
    return watch->Check(Status(5)).ok();
  }));
}

TEST_F(SourceWatchTest, AChangeIsASignOfLifeToo) {
  MakeTopic();
  Beat();
  const auto watch = Start(absl::Milliseconds(200));
  ASSERT_TRUE(Eventually([&] { return absl::IsUnavailable(watch->Check(Status(5))); }));
  EXPECT_EQ(watch->Check(Status(6, 1)), absl::OkStatus());
}

TEST_F(SourceWatchTest, AConnectorThatHasNeverSentAnythingHasNotBegun) {
  MakeTopic();
  const auto watch = Start(absl::Minutes(1));
  EXPECT_TRUE(Eventually([&] { return absl::IsUnavailable(watch->Check(Status(0))); }));
  Beat();
  EXPECT_TRUE(Eventually([&] { return watch->Check(Status(0)).ok(); }));
}

TEST_F(SourceWatchTest, WithoutHeartbeatsNothingIsJudgedButNoted) {
  const auto watch = Start(absl::Milliseconds(1));
  EXPECT_EQ(watch->Check(Status(5)), absl::OkStatus());
  EXPECT_THAT(watch->Note(Depot()), HasSubstr("heartbeat.interval.ms"));
}

// As with a full disk: Kafka Connect is content, and nothing comes.
TEST_F(SourceWatchTest, AConnectorThatRunsInSilencePointsToItsDatabase) {
  MakeTopic();
  Beat();
  const auto watch = Start(absl::Milliseconds(200));
  LiveGatewayStatus status = Status(5);
  const auto reason = [&] { return ReasonOf(watch->Check(status)); };
  status.instances.front().connector = ConnectorReport{.name = "uk", .asked_at = absl::ZeroDuration()};
  EXPECT_TRUE(Eventually([&] { return reason() == "CONNECTOR_SILENT"; })) << "it may have ended since it was asked";
  status.instances.front().connector->asked_at = MonotonicNow();
  EXPECT_EQ(reason(), "DATABASE_SILENT");
  EXPECT_THAT(std::string(watch->Check(status).message()), HasSubstr("the disk of the database is full"));
}

TEST_F(SourceWatchTest, AFailedTaskIsToldAtOnce) {
  const auto watch = Start(absl::Minutes(1));
  LiveGatewayStatus status = Status(5);
  status.instances.front().connector =
      ConnectorReport{.name = "uk", .running = absl::UnavailableError("task 0 FAILED")};
  EXPECT_EQ(watch->Check(status).message(), "task 0 FAILED");
}

// Refuses to describe the heartbeat topic of "depot-us", or to fetch, as Kafka does with OnRefusal::kRetry.
class HeartbeatRefusingBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    return std::make_unique<Consumer>(*ForwardingBus::NewConsumer(options), *this);
  }

  std::atomic<bool> refuses_describe = false;
  std::atomic<bool> refuses_read = false;

 private:
  class Consumer final : public testing::ForwardingConsumer {
   public:
    Consumer(std::unique_ptr<bus::Consumer> inner, const HeartbeatRefusingBus& bus)
        : ForwardingConsumer(std::move(inner)), bus_(bus) {}
    absl::StatusOr<std::int32_t> PartitionCount(std::string_view topic, absl::Duration timeout) override {
      if (bus_.refuses_describe && topic.ends_with("depot-us")) return absl::PermissionDeniedError("right Describe");
      return ForwardingConsumer::PartitionCount(topic, timeout);
    }
    absl::Status health() const override {
      return bus_.refuses_read ? absl::PermissionDeniedError("right Read") : absl::OkStatus();
    }

   private:
    const HeartbeatRefusingBus& bus_;
  };
};

TEST_F(SourceWatchTest, ARefusedTopicIsReportedAndTheOthersAreRead) {
  MakeTopic();
  Beat();
  HeartbeatRefusingBus refusing(*bus_);
  refusing.refuses_describe = true;
  testing::FakeClock clock;
  const auto watch = SourceWatch::Start(refusing, {.sources = {{"us", "depot-us"}, kUk}, .clock = &clock});
  ASSERT_TRUE(Eventually([&] { return !std::isnan(watch->SilentSeconds(1)); }));
  EXPECT_TRUE(Eventually([&] { return absl::IsPermissionDenied(watch->Check(Status(5))); }));
  EXPECT_THAT(watch->Note(Depot()), HasSubstr("right Describe"));
  refusing.refuses_describe = false;
  clock.Advance(absl::Seconds(10));
  EXPECT_TRUE(Eventually([&] { return watch->Check(Status(5)).ok(); }));
}

TEST_F(SourceWatchTest, ARefusedReadIsNotBlamedOnTheConnector) {
  MakeTopic();
  Beat();
  HeartbeatRefusingBus refusing(*bus_);
  refusing.refuses_read = true;
  const auto watch = SourceWatch::Start(refusing, {.sources = {kUk}, .patience = absl::Milliseconds(1)});
  ASSERT_TRUE(Eventually([&] { return absl::IsPermissionDenied(watch->Check(Status(5))); }));
  EXPECT_THAT(watch->Check(Status(5)).ToString(), HasSubstr("right Read"));
  refusing.refuses_read = false;
  EXPECT_TRUE(Eventually([&] { return ReasonOf(watch->Check(Status(5))) == "CONNECTOR_SILENT"; }));
}

}  // namespace
}  // namespace daybook::capture
