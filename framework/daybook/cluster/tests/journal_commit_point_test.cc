#include "daybook/cluster/internal/journal_commit_point.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_place.h"
#include "daybook/cluster/tests/instance.h"

namespace daybook::cluster {
namespace {

using ::testing::HasSubstr;

class JournalCommitPointTest : public ::testing::Test {
 protected:
  void SetUp() override { MakeJournal(*bus_); }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
};

TEST_F(JournalCommitPointTest, WhatOneInstanceWritesReachesTheOthers) {
  OnePartition a(*bus_);
  OnePartition b(*bus_);
  EXPECT_EQ(a.Begin(), WriterEpoch(1));
  const auto first = a.Write("x", "1");
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ(first->first, Position(1));
  EXPECT_EQ(first->last_revisions, std::vector<Revision>{Revision(1)});
  ASSERT_TRUE(a.Write("x", "2").ok());
  EXPECT_EQ(a.Log(), "1 2");
  EXPECT_EQ(b.LogToEnd(), "1 2");
}

TEST_F(JournalCommitPointTest, TheLastToBeginOwnsThePartitionAndTheOthersAreTold) {
  OnePartition a(*bus_);
  OnePartition b(*bus_);
  a.Begin();
  ASSERT_TRUE(a.Write("x", "1").ok());
  EXPECT_EQ(b.Begin(), WriterEpoch(2));
  EXPECT_EQ(b.Log(), "1");  // all that the former leader has committed
  const absl::Status late = a.Write("x", "late").status();
  EXPECT_EQ(late.code(), absl::StatusCode::kAborted);
  EXPECT_EQ(ReasonOf(late), "TERM_OVER");
  EXPECT_EQ(ReasonOf(a.commit_point().Confirm()), "TERM_OVER");
  EXPECT_TRUE(b.commit_point().Confirm().ok());
  ASSERT_TRUE(b.Write("x", "2").ok());
  EXPECT_EQ(a.LogToEnd(), "1 2");
  // And back again.
  EXPECT_EQ(a.Begin(), WriterEpoch(3));
  ASSERT_TRUE(a.Write("x", "3").ok());
  EXPECT_EQ(b.LogToEnd(), "1 2 3");
}

TEST_F(JournalCommitPointTest, ABatchLargerThanARecordGoesInPieces) {
  OnePartition a(*bus_, {.record_bytes_max = 1000});
  OnePartition b(*bus_);
  a.Begin();
  const std::string large(12'345, 'x');
  ASSERT_TRUE(a.Write("x", large).ok());
  ASSERT_TRUE(a.Write("x", "small").ok());
  EXPECT_EQ(b.LogToEnd(), large + " small");
}

// What Append refuses must not get into the journal, where it would stop every copy.
TEST_F(JournalCommitPointTest, WhatNoCopyCouldApplyIsNotSent) {
  OnePartition a(*bus_);
  OnePartition b(*bus_);
  store::Batch batch;
  batch.epoch = a.Begin();
  const StreamId stream("payee", "x");
  batch.appends.push_back({stream, store::ExpectedRevision::Exactly(Revision(4)), {{"t", "e", "d"}}});
  EXPECT_EQ(a.commit_point().Commit(batch).status().code(), absl::StatusCode::kAborted);
  batch.appends[0].expected = store::ExpectedRevision::Any();
  batch.first_position = Position(9);
  EXPECT_EQ(a.commit_point().Commit(batch).status().code(), absl::StatusCode::kInternal);
  batch.first_position = Position(1);
  batch.inputs.push_back({std::string(kJournalInput), "mine"});
  EXPECT_EQ(a.commit_point().Commit(batch).status().code(), absl::StatusCode::kInvalidArgument);
  batch.inputs.clear();
  ASSERT_TRUE(a.commit_point().Commit(batch).ok());  // the term continues
  EXPECT_EQ(b.LogToEnd(), "d");
}

TEST_F(JournalCommitPointTest, NothingIsWrittenWithoutATerm) {
  OnePartition a(*bus_);
  const absl::Status status = a.Write("x", "1").status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(status.message()), HasSubstr("no term has begun"));
}

TEST_F(JournalCommitPointTest, ACancelledTermIsOver) {
  OnePartition a(*bus_);
  a.Begin();
  a.commit_point().Cancel();
  EXPECT_EQ(a.Write("x", "1").status().code(), absl::StatusCode::kCancelled);
}

// Follower and leader read the same partition of the journal at the same time.
TEST_F(JournalCommitPointTest, TheLeadersFollowerReadsAlong) {
  OnePartition a(*bus_, {.record_bytes_max = 200});
  OnePartition b(*bus_);
  a.Begin();
  const auto follow = [](OnePartition& instance) {
    return std::jthread([&instance](const std::stop_token& stop) {
      while (!stop.stop_requested()) EXPECT_TRUE(instance.follower().ReadOn(absl::Milliseconds(5)).ok());
    });
  };
  std::string expected;
  {
    const std::jthread along_a = follow(a);
    const std::jthread along_b = follow(b);
    for (int i = 0; i < 500; ++i) {
      const std::string data(static_cast<std::size_t>(i + 1), 'x');
      ASSERT_TRUE(a.Write(absl::StrCat(i % 7), data).ok());
      expected.append(i == 0 ? "" : " ").append(data);
    }
  }
  EXPECT_TRUE(a.LogToEnd() == expected);
  EXPECT_TRUE(b.LogToEnd() == expected);
}

}  // namespace
}  // namespace daybook::cluster
