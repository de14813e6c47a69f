#include "daybook/cluster/internal/joint_consumer.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/interruptible.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/testing/eventually.h"

namespace daybook::cluster::internal {
namespace {

constexpr int kPartitions = 3;
constexpr absl::Duration kLong = absl::Minutes(1);  // reached only by a test that fails

class JointConsumerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(bus_->admin().CreateTopic({.topic = "journal", .partitions = kPartitions}, kLong).ok());
    producer_ = *bus_->NewProducer({.name = "test"});
  }
  void Open(std::size_t bytes_max = 1 << 20) {
    joint_ = *JointConsumer::Open(*bus_, {.name = "journal", .queue_bytes_max = bytes_max});
    for (int i = 0; i < kPartitions; ++i) parts_.push_back(joint_->NewPart());
  }
  static bus::TopicPartition Number(int partition) { return {"journal", bus::BusPartition(partition)}; }
  absl::Status AssignAll() {
    for (int i = 0; i < kPartitions; ++i) {
      const bus::Start start = {.partition = Number(i), .next = {}, .last = {}};
      const absl::Status assigned = parts_[static_cast<std::size_t>(i)]->Assign({&start, 1}, kLong);
      if (!assigned.ok()) return assigned;
    }
    return joint_->Start(kLong);
  }
  void Write(int partition, const std::string& value) {
    ASSERT_TRUE(producer_
                    ->Send({.topic = "journal", .partition = bus::BusPartition(partition), .value = value},
                           [](const absl::StatusOr<bus::Delivery>& sent) { EXPECT_TRUE(sent.ok()) << sent.status(); })
                    .ok());
    ASSERT_TRUE(producer_->Flush(kLong).ok());
  }
  // The next `count` records of a partition.
  std::string Read(int partition, int count) {
    std::string all;
    while (count > 0) {
      const auto batch = parts_[static_cast<std::size_t>(partition)]->Poll({.timeout = kLong});
      if (!batch.ok()) return batch.status().ToString();
      for (const bus::Record& record : batch->records()) {
        EXPECT_EQ(record.partition, bus::BusPartition(partition));
        all.append(*record.value).append(" ");
        --count;
      }
    }
    return all;
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  std::unique_ptr<bus::Producer> producer_;
  std::unique_ptr<JointConsumer> joint_;
  std::vector<std::unique_ptr<bus::Consumer>> parts_;
};

TEST_F(JointConsumerTest, EachPartGetsTheRecordsOfItsPartitionInTheirOrder) {
  for (int i = 0; i < 3 * kPartitions; ++i) Write(i % kPartitions, absl::StrCat(i));
  Open();
  ASSERT_TRUE(AssignAll().ok());
  EXPECT_EQ(Read(2, 3), "2 5 8 ");
  EXPECT_EQ(Read(0, 3), "0 3 6 ");
  Write(1, "more");
  EXPECT_EQ(Read(1, 4), "1 4 7 more ");
  EXPECT_EQ(parts_[1]->Offsets(Number(1), kLong)->end, bus::Offset(4));
}

TEST_F(JointConsumerTest, APartHasCaughtUpOnceItHasBeenGivenEverything) {
  Write(1, "first");
  Open();
  ASSERT_TRUE(AssignAll().ok());
  EXPECT_EQ(Read(1, 1), "first ");
  for (const auto& part : parts_) {
    EXPECT_TRUE(testing::Eventually([&] { return part->Poll({}).ok() && part->CaughtUp(); }));
  }
}

TEST_F(JointConsumerTest, AnInterruptionEndsOnePoll) {
  Open();
  ASSERT_TRUE(AssignAll().ok());
  ASSERT_TRUE(testing::Eventually([&] { return parts_[0]->Poll({}).ok() && parts_[0]->CaughtUp(); }));
  dynamic_cast<bus::internal::Interruptible&>(*parts_[0]).Interrupt();
  EXPECT_TRUE(parts_[0]->Poll({.timeout = absl::Hours(1)})->empty());
  Write(0, "later");
  EXPECT_EQ(Read(0, 1), "later ");
}

TEST_F(JointConsumerTest, APartThatReadsNoMoreHoldsNobodyUp) {
  Open(/*bytes_max=*/1024);
  ASSERT_TRUE(AssignAll().ok());
  for (int i = 0; i < 8; ++i) Write(0, std::string(1024, 'x'));
  Write(1, "behind");
  ASSERT_TRUE(parts_[0]->Assign({}, kLong).ok());
  EXPECT_EQ(Read(1, 1), "behind ");
}

TEST_F(JointConsumerTest, AJournalThatCannotBeContinuedIsAnErrorOfStart) {
  Open();
  const bus::Start start = {.partition = Number(1), .next = bus::Offset(7), .last = {}};
  ASSERT_TRUE(parts_[1]->Assign({&start, 1}, kLong).ok());
  EXPECT_EQ(ReasonOf(joint_->Start(kLong)), "OFFSET_OUT_OF_RANGE");
}

}  // namespace
}  // namespace daybook::cluster::internal
