#include "daybook/cluster/internal/journal_batch.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace daybook::cluster {
namespace {

store::Batch FullBatch() {
  const StreamId a("payee", "a");
  const StreamId b("payee", "b/c");
  const std::string binary("\0\xff\x01", 3);
  store::Batch batch;
  batch.appends.push_back({a, store::ExpectedRevision::Any(), {{"t.A", "envelope", "data", {"email:x", "y"}}}});
  batch.appends.push_back({b, store::ExpectedRevision::Exists(), {{"t.B", "", binary}, {"t.C", binary, ""}}});
  batch.outcomes = {
      {CommandId(*Uuid::Parse("157402e8-078d-5764-bea8-198235e56fd6")), Timestamp::FromMillis(-5), binary}};
  batch.snapshots = {{b, Revision(9), Position(12), 0xfedcba9876543210, "state"}};
  batch.deadlines_set = {{Timestamp::FromMillis(7), "p", "k", binary}};
  batch.deadlines_cleared = {{Timestamp::FromMillis(8), "p", "old", ""}};
  batch.inputs = {{"topic/0", "17"}};
  return batch;
}

TEST(JournalBatchTest, EveryRowComesBack) {
  const store::Batch batch = FullBatch();
  const std::vector<Revision> revisions = {Revision(0), Revision(7)};
  const std::string bytes = EncodeBatch(batch, Position(11), revisions);
  const absl::StatusOr<store::Batch> copy = DecodeBatch(bytes);
  ASSERT_TRUE(copy.ok()) << copy.status();
  EXPECT_EQ(copy->first_position, Position(11));
  ASSERT_EQ(copy->appends.size(), 2u);
  EXPECT_EQ(copy->appends[0].events[0].tags, (std::vector<std::string>{"email:x", "y"}));
  EXPECT_EQ(copy->appends[1].stream, batch.appends[1].stream);
  ASSERT_EQ(copy->appends[1].events.size(), 2u);
  ASSERT_EQ(copy->outcomes.size(), 1u);
  EXPECT_EQ(copy->outcomes[0].decided_at, Timestamp::FromMillis(-5));
  ASSERT_EQ(copy->snapshots.size(), 1u);
  EXPECT_EQ(copy->snapshots[0].fingerprint, 0xfedcba9876543210u);
  ASSERT_EQ(copy->deadlines_set.size(), 1u);
  ASSERT_EQ(copy->deadlines_cleared.size(), 1u);
  ASSERT_EQ(copy->inputs.size(), 1u);
  // All of it, byte for byte: it encodes to the same again.
  EXPECT_EQ(EncodeBatch(*copy, Position(11), revisions), bytes);
}

// A copy whose stream is at another revision is not equal, and must notice.
TEST(JournalBatchTest, ACopyExpectsTheRevisionThatTheLeaderHad) {
  const absl::StatusOr<store::Batch> copy =
      DecodeBatch(EncodeBatch(FullBatch(), Position(11), std::vector<Revision>{Revision(0), Revision(7)}));
  ASSERT_TRUE(copy.ok()) << copy.status();
  EXPECT_TRUE(copy->appends[0].expected.Admits(Revision(0)));
  EXPECT_FALSE(copy->appends[0].expected.Admits(Revision(1)));
  EXPECT_TRUE(copy->appends[1].expected.Admits(Revision(7)));
  EXPECT_FALSE(copy->appends[1].expected.Admits(Revision(8)));
}

TEST(JournalBatchTest, CutOrExtendedBytesAreDataLoss) {
  const std::string bytes = EncodeBatch(FullBatch(), Position(11), std::vector<Revision>{Revision(0), Revision(7)});
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(DecodeBatch(bytes.substr(0, size)).status().code(), absl::StatusCode::kDataLoss) << size;
  }
  EXPECT_EQ(DecodeBatch(bytes + "x").status().code(), absl::StatusCode::kDataLoss);
}

}  // namespace
}  // namespace daybook::cluster
