// The bytes that reach the disk, as docs/internals/formats/read-models.md has them.
#include <gtest/gtest.h>

#include "daybook/base/hash.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/large_values.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/projection/tests/picky.h"

namespace daybook::projection {
namespace {

using internal::Checkpoint;

TEST(ReadModelFormatTest, ACheckpointHasTheseBytes) {
  Checkpoint checkpoint;
  checkpoint.position = Position(0x0102);
  checkpoint.events = 3;
  for (std::size_t i = 0; i < checkpoint.tip.size(); ++i) checkpoint.tip[i] = static_cast<std::uint8_t>(0xa0 + i);
  const std::string bytes = internal::EncodeCheckpoint(checkpoint);
  EXPECT_EQ(ToHex(bytes),
            "01"
            "0000000000000102"
            "0000000000000003"
            "a0a1a2a3a4a5a6a7a8a9aaabacadaeaf"
            "00");
  const absl::StatusOr<Checkpoint> back = internal::DecodeCheckpoint(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(internal::EncodeCheckpoint(*back), bytes);
}

TEST(ReadModelFormatTest, ACheckpointOfATopicHasTheSourcesCursorBehindIt) {
  Checkpoint checkpoint;
  checkpoint.position = Position(1);
  checkpoint.cursor = "here";
  const std::string bytes = internal::EncodeCheckpoint(checkpoint);
  EXPECT_EQ(ToHex(bytes),
            "02"
            "0000000000000001"
            "0000000000000000"
            "00000000000000000000000000000000"
            "00"
            "0468657265");
  const absl::StatusOr<Checkpoint> back = internal::DecodeCheckpoint(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->cursor, "here");
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(internal::DecodeCheckpoint(bytes.substr(0, size)).status().code(), absl::StatusCode::kDataLoss) << size;
  }
}

// Releases before this format refuse it: they know 1 and 2.
TEST(ReadModelFormatTest, ACheckpointWithParkedEventsHasAFormatOfItsOwn) {
  Checkpoint checkpoint;
  checkpoint.position = Position(1);
  checkpoint.parked = 300;
  const std::string bytes = internal::EncodeCheckpoint(checkpoint);
  EXPECT_EQ(ToHex(bytes),
            "03"
            "0000000000000001"
            "0000000000000000"
            "00000000000000000000000000000000"
            "ac02"
            "00");
  const absl::StatusOr<Checkpoint> back = internal::DecodeCheckpoint(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->parked, 300u);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(internal::DecodeCheckpoint(bytes.substr(0, size)).status().code(), absl::StatusCode::kDataLoss) << size;
  }
}

// Releases before this format refuse it: they know 1 to 3.
TEST(ReadModelFormatTest, ACheckpointWithValuesInPiecesHasAFormatOfItsOwn) {
  Checkpoint checkpoint;
  checkpoint.position = Position(1);
  checkpoint.cursor = "here";
  checkpoint.large = 300;
  const std::string bytes = internal::EncodeCheckpoint(checkpoint);
  EXPECT_EQ(ToHex(bytes),
            "04"
            "0000000000000001"
            "0000000000000000"
            "00000000000000000000000000000000"
            "00"
            "0468657265"
            "ac02");
  const absl::StatusOr<Checkpoint> back = internal::DecodeCheckpoint(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->large, 300u);
  EXPECT_EQ(back->cursor, "here");
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(internal::DecodeCheckpoint(bytes.substr(0, size)).status().code(), absl::StatusCode::kDataLoss) << size;
  }
}

// Releases before this format refuse it: they know 1 to 4.
TEST(ReadModelFormatTest, ACheckpointWithStatesInRowsHasAFormatOfItsOwn) {
  Checkpoint checkpoint;
  checkpoint.position = Position(1);
  checkpoint.has_states_in_rows = true;
  const std::string bytes = internal::EncodeCheckpoint(checkpoint);
  EXPECT_EQ(ToHex(bytes),
            "05"
            "0000000000000001"
            "0000000000000000"
            "00000000000000000000000000000000"
            "00"
            "00"
            "00");
  EXPECT_TRUE(internal::DecodeCheckpoint(bytes).value().has_states_in_rows);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(internal::DecodeCheckpoint(bytes.substr(0, size)).status().code(), absl::StatusCode::kDataLoss) << size;
  }
}

TEST(ReadModelFormatTest, ALargeValueHasTheseRows) {
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  const store::TableId table = *models->OpenTable("rows");
  internal::LargeValues values(*models, table);
  store::WriteBatch batch;
  const std::string value = LongText(1, 17'000);
  ASSERT_TRUE(values.Put("row", value, batch).ok());
  ASSERT_TRUE(models->Write(batch, store::Durability::kUnsynced).ok());
  std::map<std::string, std::string> rows = Dump(*models, "rows");
  EXPECT_EQ(rows["row"], std::string("\0daybook: pieces", 16));
  std::string_view list = rows[std::string("\0mrow", 5)];
  std::string whole;
  std::size_t pieces = 0;
  for (; !list.empty(); list.remove_prefix(16), ++pieces) {
    std::uint64_t length = 0;
    ASSERT_TRUE(ConsumeVarint(list, length));
    const std::string piece = rows[std::string("\0v\3row", 6).append(list.substr(0, 16))];
    const auto hash = Hash128(piece);
    EXPECT_EQ(std::string_view(reinterpret_cast<const char*>(hash.data()), hash.size()), list.substr(0, 16));
    EXPECT_EQ(piece.size(), length);
    whole += piece;
  }
  EXPECT_EQ(whole, value);
  EXPECT_EQ(rows.size(), pieces + 2);
}

TEST(ReadModelFormatTest, AParkedEventHasTheseRows) {
  const RefusesBad refuses;
  AccountLog log;
  log.Append("a", {Deposited(5, "bad")});
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  ProjectionRunner runner(log.store(), *models, {});
  ASSERT_TRUE((runner.Add<Picky, Account>()).ok());
  runner.Start();
  RunTo(runner, log.end());
  const std::map<std::string, std::string> rows = Dump(*models, "picky.v1");
  ASSERT_EQ(rows.size(), 3u) << "the checkpoint, the event and the reason";
  const auto event = rows.find(std::string("\0pe\0\0\0\0\0\0\0\1", 11));
  ASSERT_TRUE(event != rows.end());
  const std::string head = ToHex(event->second).substr(0, 2 * 49);
  EXPECT_EQ(head,
            "096163636f756e742f61"                                    // key: account/a
            "096163636f756e742f61"                                    // stream
            "010001"                                                  // revision, index, count
            "19646179626f6f6b5f746573742e76312e4465706f7369746564");  // type: daybook_test.v1.Deposited
  EXPECT_TRUE(event->second.ends_with(std::string("\x08\x05\x12\x03") + "bad")) << ToHex(event->second);
  EXPECT_TRUE(rows.contains(std::string("\0pr", 3) + "account/a"));
}

TEST(ReadModelFormatTest, ACheckpointCutAnywhereIsDamage) {
  const std::string bytes = internal::EncodeCheckpoint(Checkpoint());
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(internal::DecodeCheckpoint(bytes.substr(0, size)).status().code(), absl::StatusCode::kDataLoss) << size;
  }
  EXPECT_EQ(internal::DecodeCheckpoint(bytes + "x").status().code(), absl::StatusCode::kDataLoss);
  EXPECT_EQ(internal::DecodeCheckpoint("\x07" + bytes.substr(1)).status().code(),
            absl::StatusCode::kFailedPrecondition);
}

TEST(ReadModelFormatTest, TheLogTipIsBoundToStreamPlaceAndEnvelope) {
  store::EventView event;
  event.stream = "account/a";
  event.revision = Revision(1);
  event.position = Position(2);
  event.envelope = "envelope";
  const LogTip tip = TipOf(event);
  const std::string_view raw(reinterpret_cast<const char*>(tip.data()), tip.size());
  EXPECT_EQ(ToHex(raw), "910367e99d4a9cab56f69b3885493421");
  store::EventView other = event;
  other.envelope = "envelopf";
  EXPECT_NE(TipOf(other), tip);
  other = event;
  other.position = Position(3);
  EXPECT_NE(TipOf(other), tip);
}

TEST(ReadModelFormatTest, AFoldedStateLiesUnderItsStreamWithRevisionMemoAndMessage) {
  AccountLog log;
  log.Append("a", {Opened("Ann"), Deposited(5, "n")});
  const std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
  ProjectionRunner runner(log.store(), *models, {});
  ASSERT_TRUE((runner.Add<ByBalance, Account>()).ok());
  runner.Start();
  ASSERT_TRUE(runner.WaitUntil("by_balance.v1", log.end(), absl::Seconds(30)).ok());
  const std::map<std::string, std::string> rows = Dump(*models, "by_balance.v1");
  const auto row = rows.find(std::string("\0s", 2) + "account/a");
  ASSERT_TRUE(row != rows.end());
  EXPECT_EQ(ToHex(row->second),
            "02"                                    // revision
            "1162616c616e63652f313030303030352f61"  // memo: "balance/1000005/a"
            "0801"
            "1005"
            "2205"
            "0a016e"
            "1005");  // open, balance, by_note; the owner is trimmed
}

}  // namespace
}  // namespace daybook::projection
