#include "daybook/cluster/internal/follower.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_batch.h"
#include "daybook/cluster/tests/instance.h"
#include "daybook/cluster/tests/simulated_journal.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/forwarding_bus.h"

namespace daybook::cluster {
namespace {

using ::testing::HasSubstr;

class FollowerTest : public ::testing::Test {
 protected:
  void SetUp() override { MakeJournal(*bus_); }

  // Writes a value to the journal that no commit point would.
  void Send(std::optional<std::string_view> value) {
    const auto producer = *bus_->NewProducer({});
    ASSERT_TRUE(
        producer->Send({.topic = Journal().topic, .partition = Journal().partition, .value = value}, [](auto) {}).ok());
    ASSERT_TRUE(producer->Flush(kLong).ok());
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
};

TEST_F(FollowerTest, ARestartContinuesBehindTheLastBatch) {
  OnePartition a(*bus_, {.record_bytes_max = 100});
  OnePartition b(*bus_);
  a.Begin();
  std::string expected;
  for (int i = 0; i < 20; ++i) {
    const std::string data(static_cast<std::size_t>(1 + 13 * i), 'x');
    ASSERT_TRUE(a.Write("x", data).ok());
    expected.append(i == 0 ? "" : " ").append(data);
    if (i % 3 == 0) b.Restart();
    EXPECT_EQ(b.LogToEnd(), expected);
  }
  EXPECT_EQ(b.follower().term(), a.follower().term());
}

TEST_F(FollowerTest, AnUnknownVersionStopsTheCopyAndIsNotSkipped) {
  OnePartition a(*bus_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  OnePartition b(*bus_);
  Send("\x02 what a later release writes");
  for (int i = 0; i < 2; ++i) {
    const absl::Status status = b.follower().ReadToEnd(kLong);
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(status.message()), HasSubstr("update this instance"));
  }
  EXPECT_EQ(b.Log(), "1");
  // The leader commits nothing that its own copy cannot follow.
  EXPECT_FALSE(a.Write("x", "2").ok());
  b.Restart();
  EXPECT_FALSE(b.follower().ReadToEnd(kLong).ok());
}

// The reader of a busy broker.
class LateReader final : public testing::ForwardingConsumer {
 public:
  using ForwardingConsumer::ForwardingConsumer;

  absl::StatusOr<bus::RecordBatch> Poll(const bus::PollOptions& options) override {
    return is_late ? bus::RecordBatch() : ForwardingConsumer::Poll(options);
  }
  absl::StatusOr<bus::OffsetRange> Offsets(const bus::TopicPartition& partition, absl::Duration timeout) override {
    ++questions;
    return ForwardingConsumer::Offsets(partition, timeout);
  }

  bool is_late = false;
  int questions = 0;
};

TEST_F(FollowerTest, ABrokerThatIsLateIsNotKeptBusyWithQuestions) {
  auto reader = std::make_unique<LateReader>(*bus_->NewConsumer({.name = "late"}));
  LateReader& late = *reader;
  const auto store = store::NewMemoryEventStore();
  const auto follower = *Follower::Open({.journal = Journal()}, std::move(reader), *store);
  const auto producer = *bus_->NewProducer({.name = "journal"});
  JournalCommitPoint leader({}, *follower, *producer);
  ASSERT_TRUE(leader.Begin().ok());
  late.is_late = true;
  ASSERT_TRUE(leader.Confirm().ok());
  const int before = late.questions;
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(follower->ReadOn(absl::ZeroDuration()).ok());
  EXPECT_EQ(late.questions, before);
  // After a while it could be that the brokers have lost the record.
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(follower->ReadOn(absl::ZeroDuration()).ok());
  EXPECT_GT(late.questions, before);
}

TEST_F(FollowerTest, ACopyOfAnotherJournalIsRefused) {
  OnePartition a(*bus_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  ASSERT_TRUE(bus_->admin().DeleteTopic(Journal().topic, kLong).ok());
  MakeJournal(*bus_);
  const auto made_anew = Follower::Open({.journal = Journal()}, *bus_, a.store());
  EXPECT_EQ(made_anew.status().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_NE(ReasonOf(made_anew.status()), "");
  EXPECT_THAT(std::string(made_anew.status().message()), HasSubstr("--cluster_import"));
  const auto another = Follower::Open({.journal = {"other", bus::BusPartition(0)}}, *bus_, a.store());
  EXPECT_THAT(std::string(another.status().message()), HasSubstr("a replica of the journal test.journal/0"));
}

TEST_F(FollowerTest, AStoreWithEventsOfItsOwnIsRefused) {
  const auto store = store::NewMemoryEventStore();
  store::Batch batch;
  batch.appends.push_back({StreamId("payee", "x"), store::ExpectedRevision::Any(), {{"t", "e", "d"}}});
  ASSERT_TRUE(store->Append(batch).ok());
  const absl::Status status = Follower::Open({.journal = Journal()}, *bus_, *store).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(ReasonOf(status), "REPLICA_MISMATCH");
}

// Nobody else may write to it: a copy that differs is noticed by the next batch.
TEST_F(FollowerTest, ACopyThatDiffersStops) {
  OnePartition a(*bus_);
  OnePartition b(*bus_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  EXPECT_EQ(b.LogToEnd(), "1");
  store::Batch strange;
  strange.epoch = WriterEpoch(1);
  strange.appends.push_back({StreamId("payee", "y"), store::ExpectedRevision::Any(), {{"t", "e", "strange"}}});
  ASSERT_TRUE(b.store().Append(strange).ok());
  ASSERT_TRUE(a.Write("x", "2").ok());
  const absl::Status status = b.follower().ReadToEnd(kLong);
  EXPECT_THAT(std::string(status.message()), HasSubstr("this replica differs from the journal"));
  EXPECT_EQ(b.follower().health(), status);
}

TEST_F(FollowerTest, AJournalWithoutItsBeginningIsRefused) {
  OnePartition a(*bus_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  ASSERT_TRUE(bus_->admin().DeleteRecords(Journal(), bus::Offset(1), kLong).ok());
  OnePartition b(*bus_);
  EXPECT_EQ(b.follower().ReadToEnd(kLong).code(), absl::StatusCode::kDataLoss);
}

TEST_F(FollowerTest, AJournalThatHasExpiredEntirelyIsRefusedAtOnce) {
  OnePartition a(*bus_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  ASSERT_TRUE(bus_->admin().DeleteRecords(Journal(), bus::Offset(2), kLong).ok());
  OnePartition b(*bus_);
  EXPECT_EQ(b.follower().ReadToEnd(kLong).code(), absl::StatusCode::kDataLoss);
}

// Brokers can lose records that they have acknowledged. No instance may then continue as if these were still there.
class LostRecordsTest : public ::testing::Test {
 protected:
  LostRecordsTest() { journal_.CalmDown(); }

  SimulatedJournal journal_{1, 2};
  const std::unique_ptr<bus::Bus> bus_a_ = journal_.NewBus(0);
  const std::unique_ptr<bus::Bus> bus_b_ = journal_.NewBus(1);
};

TEST_F(LostRecordsTest, TheLeaderConfirmsNothingAfterTheLoss) {
  OnePartition a(*bus_a_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  ASSERT_TRUE(a.Write("x", "2").ok());
  journal_.Lose(1);
  // Its place is again the one behind "1", and then the next one would lie where it is expected.
  EXPECT_FALSE(a.Write("x", "3").ok());
  EXPECT_FALSE(a.Write("x", "4").ok());
  EXPECT_FALSE(a.follower().health().ok());
}

TEST_F(LostRecordsTest, ACopyDoesNotStartAheadOfTheJournal) {
  OnePartition a(*bus_a_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  ASSERT_TRUE(a.Write("x", "2").ok());
  OnePartition b(*bus_b_);
  EXPECT_EQ(b.LogToEnd(), "1 2");
  journal_.Lose(1);
  EXPECT_EQ(ReasonOf(Follower::Open({.journal = Journal()}, *bus_b_, b.store()).status()), "TOPIC_RECREATED");
}

}  // namespace
}  // namespace daybook::cluster
