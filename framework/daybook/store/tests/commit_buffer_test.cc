#include "daybook/store/internal/commit_buffer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/store/internal/batch_encoding.h"
#include "daybook/store/rocks/internal/commit_tap.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store::internal::commit_buffer_test {
namespace {

using ::testing::ElementsAre;
using Base = CommitBuffer::Base;

constexpr std::size_t kBufferBytes = 1000;

// The buffer reads its clock while it adds a commit, so this one sees how much of the log is visible by then.
class WatchingClock final : public Clock {
 public:
  Timestamp Now() const override {
    if (log != nullptr) visible = log->DurableWatermark();
    return time.Now();
  }
  absl::Duration Monotonic() const override { return time.Monotonic(); }

  testing::FakeClock time;
  const EventStore* log = nullptr;
  mutable Position visible;
};

class CommitBufferTest : public ::testing::Test {
 protected:
  CommitBufferTest() { EXPECT_EQ(BufferCommits(*log_, buffer_), absl::OkStatus()); }

  absl::Status Append(const std::string& data, ExpectedRevision expected = ExpectedRevision::Any()) {
    Batch batch;
    batch.epoch = epoch_;
    batch.appends.push_back({StreamId("payee", "a"), expected, {{"t.T", "envelope", data}}});
    return log_->Append(batch).status();
  }
  void ReleaseAll(Base base) {
    const ChainPlace end = buffer_->End();
    buffer_->Release(end.chain, end.offset, base);
  }
  std::string Unreleased() {
    const CommitBuffer::Backlog backlog = buffer_->backlog();
    return buffer_->Read(backlog.end.chain, backlog.begin, kBufferBytes).value_or("unreadable");
  }
  bool IsBufferedBeforeItIsVisible() {
    clock_.log = log_.get();
    return Append("x").ok() && clock_.visible < log_->DurableWatermark();
  }

  WatchingClock clock_;
  const std::shared_ptr<CommitBuffer> buffer_ = std::make_shared<CommitBuffer>(clock_, kBufferBytes);
  const testing::TemporaryDirectory directory_;
  const std::unique_ptr<EventStore> log_ = OpenRocksEventStore({.path = directory_.path() + "/log"}).value();
  const WriterEpoch epoch_ = log_->ClaimEpoch().value();
};

TEST_F(CommitBufferTest, ACommitIsBufferedBeforeItCanHaveEffects) { EXPECT_TRUE(IsBufferedBeforeItIsVisible()); }

TEST_F(CommitBufferTest, GoesRedIfACommitIsBufferedAfterItIsVisible) {
  const testing::SeededBug bug("buffered_after_visible");
  EXPECT_FALSE(IsBufferedBeforeItIsVisible());
}

TEST_F(CommitBufferTest, HasOnlyAcceptedBatchesWithIncreasingTimesEvenIfTheClockIsSetBackALittle) {
  ASSERT_EQ(Append("first"), absl::OkStatus());
  const ChainPlace between = buffer_->End();
  clock_.time.StepWall(-kClockStepMin / 2);
  ASSERT_NE(Append("refused", ExpectedRevision::NoStream()), absl::OkStatus());
  ASSERT_EQ(Append("second"), absl::OkStatus());
  const std::string bytes = Unreleased();
  std::string_view commits = bytes;
  std::vector<std::string> found;
  while (const std::optional<ChainCommit> commit = ConsumeCommit(commits)) {
    const Batch batch = DecodeBatch(commit->batch).value();
    EXPECT_EQ(batch.first_position, Position(found.size() + 1));
    EXPECT_EQ(commit->time > between.time, !found.empty());
    found.emplace_back(batch.appends.at(0).events.at(0).data);
  }
  EXPECT_THAT(found, ElementsAre("first", "second"));
}

TEST_F(CommitBufferTest, AClockStepStartsANewChainThatRecordsIt) {
  const ChainOrigin first = ChainOrigin::Of(buffer_->End().chain).value();
  absl::Duration sum;
  for (const absl::Duration step : {absl::Hours(2), -absl::Hours(2), -absl::Seconds(1)}) {
    ReleaseAll(Base::kStored);
    ASSERT_EQ(Append("x"), absl::OkStatus());
    clock_.time.Advance(absl::Seconds(3));
    clock_.time.StepWall(step);
    sum += step;
    const CommitBuffer::Backlog backlog = buffer_->backlog();
    const ChainOrigin origin = ChainOrigin::Of(backlog.end.chain).value();
    EXPECT_EQ(origin.process, first.process);
    EXPECT_EQ(origin.clock_step, sum);
    EXPECT_EQ(backlog.begin, backlog.end.offset);
    EXPECT_EQ(backlog.end.time, clock_.Now());
    EXPECT_EQ(buffer_->Lag(), absl::Seconds(3));
  }
}

TEST_F(CommitBufferTest, TheLagOfAnIdleServiceGrowsOnceItIsRefused) {
  ReleaseAll(Base::kStored);
  ReleaseAll(Base::kRefused);
  clock_.time.Advance(absl::Seconds(3));
  EXPECT_EQ(buffer_->Lag(), absl::Seconds(3));
}

TEST_F(CommitBufferTest, TheLagIsZeroOnlyWithABaseAndAllLaterCommits) {
  clock_.time.Advance(absl::Seconds(5));
  EXPECT_EQ(buffer_->Lag(), absl::Seconds(5)) << "an earlier process may have left unprotected commits";
  ASSERT_EQ(Append("x"), absl::OkStatus());
  ReleaseAll(Base::kPending);
  EXPECT_EQ(buffer_->Lag(), absl::Seconds(5));
  EXPECT_FALSE(buffer_->AwaitRestorable(absl::ZeroDuration()));
  ReleaseAll(Base::kStored);
  clock_.time.Advance(absl::Hours(1));
  EXPECT_EQ(buffer_->Lag(), absl::ZeroDuration());
  ASSERT_EQ(Append("x"), absl::OkStatus());
  const ChainPlace first = buffer_->End();
  clock_.time.Advance(absl::Seconds(2));
  ASSERT_EQ(Append("y"), absl::OkStatus());
  clock_.time.Advance(absl::Seconds(1));
  EXPECT_EQ(buffer_->Lag(), absl::Seconds(3));
  buffer_->Release(first.chain, first.offset, Base::kStored);
  EXPECT_EQ(buffer_->Lag(), absl::Seconds(1));
}

TEST_F(CommitBufferTest, AnOverflowStartsANewChainAndKeepsTheLag) {
  ReleaseAll(Base::kStored);
  ASSERT_EQ(Append(std::string(kBufferBytes / 2, 'x')), absl::OkStatus());
  const ChainPlace old = buffer_->End();
  clock_.time.Advance(absl::Seconds(7));
  ASSERT_EQ(Append(std::string(kBufferBytes / 2, 'y')), absl::OkStatus());
  EXPECT_NE(buffer_->End().chain, old.chain);
  EXPECT_EQ(buffer_->Read(old.chain, 0, kBufferBytes), std::nullopt);
  EXPECT_EQ(Unreleased(), "");
  buffer_->Release(old.chain, old.offset, Base::kStored);
  EXPECT_EQ(buffer_->Lag(), absl::Seconds(7)) << "a late report about the old chain protects nothing";
  ReleaseAll(Base::kStored);
  EXPECT_EQ(buffer_->Lag(), absl::ZeroDuration());
}

}  // namespace
}  // namespace daybook::store::internal::commit_buffer_test
