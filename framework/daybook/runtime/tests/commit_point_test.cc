#include "daybook/runtime/internal/commit_point.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>

#include "daybook/base/reason.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/memory/memory_event_store.h"

namespace daybook::runtime {
namespace {

// Has terms of its own, like an engine with several instances, and counts calls of Confirm.
//
// Thread safety: every method from any thread.
class TermCommitPoint final : public CommitPoint {
 public:
  explicit TermCommitPoint(store::EventStore& store) : store_(store) {}

  absl::StatusOr<WriterEpoch> Begin() override {
    store::Batch batch;  // what the former owner has committed and this store did not have
    batch.epoch = WriterEpoch(6);
    batch.appends.push_back({StreamId("account", "old"), store::ExpectedRevision::NoStream(), {{"t", "", ""}}});
    const absl::Status appended = store_.Append(batch).status();
    if (!appended.ok()) return appended;
    return WriterEpoch(7);
  }
  absl::StatusOr<store::Appended> Commit(const store::Batch& batch) override {
    EXPECT_EQ(batch.epoch, WriterEpoch(7));
    return store_.Append(batch);
  }
  absl::Status Confirm() override {
    ++confirmed;
    return is_owner ? absl::OkStatus() : absl::AbortedError("another instance has taken over");
  }

  std::atomic<int> confirmed{0};
  std::atomic<bool> is_owner{true};

 private:
  store::EventStore& store_;
};

class CommitPointTest : public ::testing::Test {
 protected:
  void SetUp() override {
    auto started = Partition::Start({}, *store_, commit_point_);
    ASSERT_TRUE(started.ok()) << started.status();
    partition_ = *std::move(started);
    accounts_ = std::make_unique<Executor<Account>>(*partition_);
  }

  Outcome Do(Account::Command command, CommandOptions options = {}) {
    return accounts_->ExecuteAndWait("1", std::move(command), std::move(options));
  }

  const std::unique_ptr<store::EventStore> store_ = store::NewMemoryEventStore();
  TermCommitPoint commit_point_{*store_};
  std::unique_ptr<Partition> partition_;
  std::unique_ptr<Executor<Account>> accounts_;
};

TEST_F(CommitPointTest, ATermBeginsBeforeTheLogsEndIsRead) {
  const Outcome outcome = Do(Open());
  ASSERT_TRUE(outcome.ok()) << outcome.status();
  EXPECT_EQ(outcome->position, Position(2));
}

TEST_F(CommitPointTest, AnAnswerThatStoresNothingIsConfirmed) {
  ASSERT_TRUE(Do(Open(), {.id = CommandId(testing::FakeIds::Numbered(1, Clock::System().Now()))}).ok());
  EXPECT_EQ(commit_point_.confirmed, 0);
  const CommandOptions stale = {.expected = store::ExpectedRevision::NoStream()};
  EXPECT_EQ(ReasonOf(Do(Deposit(1), stale).status()), "REVISION_MISMATCH");
  EXPECT_EQ(commit_point_.confirmed, 1);
}

TEST_F(CommitPointTest, AFormerOwnerRefusesNothingBecauseOfItsOldState) {
  const CommandId id = CommandId(testing::FakeIds::Numbered(1, Clock::System().Now()));
  ASSERT_TRUE(Do(Open(), {.id = id}).ok());
  commit_point_.is_owner = false;
  // What is stored stays true under another owner.
  const Outcome repeated = Do(Open(), {.id = id});
  ASSERT_TRUE(repeated.ok()) << repeated.status();
  EXPECT_TRUE(repeated->duplicate);
  EXPECT_EQ(commit_point_.confirmed, 0);
  const CommandOptions stale = {.expected = store::ExpectedRevision::NoStream()};
  EXPECT_EQ(ReasonOf(Do(Deposit(1), stale).status()), "PARTITION_POISONED");
  EXPECT_EQ(ReasonOf(partition_->health()), "PARTITION_POISONED");
}

}  // namespace
}  // namespace daybook::runtime
