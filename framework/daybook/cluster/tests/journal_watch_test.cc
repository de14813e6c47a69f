#include "daybook/cluster/internal/journal_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::cluster::journal_watch_test {
namespace {

class ReadOnlyBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Producer>> NewProducer(const bus::ProducerOptions& options) override {
    if (!allows_writes_) return absl::PermissionDeniedError("no right Write");
    return ForwardingBus::NewProducer(options);
  }
  void AllowWrites() { allows_writes_ = true; }

 private:
  std::atomic<bool> allows_writes_ = false;
};

TEST(JournalWatchTest, ReportsARefusedMarkerUntilItIsWritten) {
  const auto memory = bus::NewMemoryBus();
  ASSERT_EQ(memory->admin().CreateTopic(JournalTopic("journal", 1, 1), absl::Minutes(1)), absl::OkStatus());
  const bus::OutgoingRecord record = {.topic = "journal", .value = "first"};
  ASSERT_EQ(bus::SendAndWait(*memory, "test", {&record, 1}, absl::Minutes(1)), absl::OkStatus());
  ReadOnlyBus read_only(*memory);
  const auto watch = internal::JournalWatch::Start({.topic = "journal",
                                                    .interval = absl::Milliseconds(5),
                                                    .replicas = [] { return std::vector<PartitionState>(1); },
                                                    .on_loss = [](const std::string& loss) { ADD_FAILURE() << loss; }},
                                                   read_only);
  ASSERT_EQ(watch.status(), absl::OkStatus());
  ASSERT_TRUE(testing::Eventually([&] { return !(*watch)->findings().topic.ok(); }));
  EXPECT_THAT((*watch)->findings().topic.ToString(),
              ::testing::AllOf(::testing::HasSubstr("journal.marker"), ::testing::HasSubstr("no right Write")));
  read_only.AllowWrites();
  EXPECT_TRUE(testing::Eventually([&] { return (*watch)->findings().topic.ok(); }));
}

TEST(JournalWatchTest, WithARetentionAReplicaThatIsOvertakenIsNoLossOfTheJournal) {
  const auto memory = bus::NewMemoryBus();
  ASSERT_EQ(memory->admin().CreateTopic(JournalTopic("journal", 1, 1), absl::Minutes(1)), absl::OkStatus());
  const bus::OutgoingRecord record = {.topic = "journal", .value = "first"};
  ASSERT_EQ(bus::SendAndWait(*memory, "test", {&record, 1}, absl::Minutes(1)), absl::OkStatus());
  ASSERT_TRUE(memory->admin().DeleteRecords({"journal", bus::BusPartition(0)}, bus::Offset(1), absl::Minutes(1)).ok());
  std::vector<PartitionState> replicas(1);
  replicas[0].health = absl::DataLossError("records are missing");
  const auto watch = internal::JournalWatch::Start({.topic = "journal",
                                                    .interval = absl::Milliseconds(5),
                                                    .retention = absl::Hours(1),
                                                    .replicas = [&] { return replicas; },
                                                    .on_loss = [](const std::string& loss) { ADD_FAILURE() << loss; }},
                                                   *memory);
  ASSERT_EQ(watch.status(), absl::OkStatus());
  EXPECT_TRUE(testing::Eventually([&] { return (*watch)->findings().is_replica_expired; }));
}

}  // namespace
}  // namespace daybook::cluster::journal_watch_test
