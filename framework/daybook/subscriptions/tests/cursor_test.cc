#include "daybook/subscriptions/internal/cursor.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "daybook/base/reason.h"
#include "daybook/runtime/internal/forwarding_partition.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/store/memory/memory_event_store.h"

namespace daybook::subscriptions::internal {
namespace {

// A replica that learns the end of the cluster's log only when the test says so.
struct LaggingReplica final : runtime::SharedPartition, runtime::CommandTransport {
  runtime::Leader leader() const override { return {}; }
  std::uint64_t RequestBarrier() override { return 1; }
  bool HasReachedBarrier(std::uint64_t /*asked*/) const override { return is_current; }
  void Execute(const std::string&, runtime::CommandMessage, runtime::OutcomeHandler) override {}

  std::atomic<bool> is_current = false;
};

class ReplicaCursorTest : public ::testing::Test {
 protected:
  static void AppendTo(store::EventStore& log) {
    store::Batch batch;
    batch.appends.push_back({StreamId("tab", "a"), store::ExpectedRevision::Any(), {{"a.Type", "", ""}}});
    ASSERT_TRUE(log.Append(batch).ok());
  }
  // Returns the cursor after the first event, as the leader issues it.
  static std::string CursorOfLeader() {
    const std::unique_ptr<store::EventStore> leader = store::NewMemoryEventStore();
    AppendTo(*leader);
    return "0:" + store::internal::MarkAt(*leader, Position(1)).value().value().ToString();
  }
  Cursor Parse(const std::string& text) { return Cursor::Parse(text, {&partition_}).value(); }

  LaggingReplica replica_;
  const std::unique_ptr<store::EventStore> log_ = store::NewMemoryEventStore();
  runtime::StandingPartition here_{{}, *log_};
  runtime::ForwardingPartition partition_{here_, replica_, replica_};
};

TEST_F(ReplicaCursorTest, AReplicaThatIsBehindTheCursorWaits) {
  Cursor cursor = Parse(CursorOfLeader());
  EXPECT_FALSE(cursor.Verify().value());
  EXPECT_EQ(cursor.Format().value(), CursorOfLeader());
  AppendTo(*log_);
  EXPECT_TRUE(cursor.Verify().value());
}

TEST_F(ReplicaCursorTest, ACursorBeyondTheEndOfTheClusterIsRefused) {
  Cursor cursor = Parse(CursorOfLeader());
  EXPECT_FALSE(cursor.Verify().value());
  replica_.is_current = true;
  EXPECT_EQ(ReasonOf(cursor.Verify().status()), "LOG_REPLACED");
}

TEST_F(ReplicaCursorTest, EndIsTheEndOfTheCluster) {
  Cursor cursor = Parse("End");
  EXPECT_FALSE(cursor.Verify().value());
  EXPECT_FALSE(cursor.is_known());
  AppendTo(*log_);
  replica_.is_current = true;
  EXPECT_TRUE(cursor.Verify().value());
  EXPECT_EQ(cursor.Format().value(), CursorOfLeader());
}

}  // namespace
}  // namespace daybook::subscriptions::internal
