#include "daybook/cluster/internal/journal_record.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/testing/internal/fake_ids.h"

namespace daybook::cluster {
namespace {

using ::testing::HasSubstr;

const Uuid kWriter = testing::FakeIds::Numbered(7);

std::string Sealed(std::string bytes) {
  AppendBigEndian64(bytes, Hash64(bytes));
  return bytes;
}

// docs/internals/formats/journal.md shows these bytes.
TEST(JournalRecordTest, TheBytesAreThoseOfTheFormatsPage) {
  const std::string open = EncodeRecord(OpenRecord{WriterEpoch(300), kWriter, bus::Generation(4), "b1:7000"});
  EXPECT_EQ(ToHex(open),
            "0101ac02"
            "00000000000070008000000000000007"
            "0000000000000004"
            "0762313a37303030" +
                ToHex(open.substr(open.size() - 8)));
  const std::string batch = EncodeRecord(BatchRecord{WriterEpoch(300), kWriter, RecordNumber(2), true, "xyz"});
  EXPECT_EQ(ToHex(batch),
            "0102ac02"
            "00000000000070008000000000000007"
            "02"
            "01"
            "78797a" +
                ToHex(batch.substr(batch.size() - 8)));
}

TEST(JournalRecordTest, RecordsComeBackAsTheyWere) {
  const std::string opened = EncodeRecord(OpenRecord{WriterEpoch(3), kWriter, bus::Generation(-1), ""});
  const auto open = DecodeRecord(opened);
  ASSERT_TRUE(open.ok()) << open.status();
  EXPECT_EQ(std::get<OpenRecord>(*open).epoch, WriterEpoch(3));
  EXPECT_EQ(std::get<OpenRecord>(*open).writer, kWriter);
  EXPECT_EQ(std::get<OpenRecord>(*open).generation, bus::Generation(-1));
  const std::string bytes("\0\xff piece", 8);
  const std::string value = EncodeRecord(BatchRecord{WriterEpoch(3), kWriter, RecordNumber(1'000'000), false, bytes});
  const auto batch = DecodeRecord(value);
  ASSERT_TRUE(batch.ok()) << batch.status();
  EXPECT_EQ(std::get<BatchRecord>(*batch).number, RecordNumber(1'000'000));
  EXPECT_FALSE(std::get<BatchRecord>(*batch).is_last);
  EXPECT_EQ(std::get<BatchRecord>(*batch).bytes, bytes);
  EXPECT_LE(value.size(), bytes.size() + kBatchRecordOverhead);
}

TEST(JournalRecordTest, ALaterVersionIsAnErrorThatSaysWhatToDo) {
  for (const std::string& later : {Sealed("\x02 in a form of its own"), Sealed("\x01\x09 a kind of its own")}) {
    const absl::Status status = DecodeRecord(later).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(status.message()), HasSubstr("update this instance"));
  }
}

TEST(JournalRecordTest, EveryDamagedByteIsSeen) {
  const std::string good = EncodeRecord(BatchRecord{WriterEpoch(3), kWriter, RecordNumber(1), true, "bytes"});
  for (std::size_t i = 0; i < good.size(); ++i) {
    std::string bad = good;
    bad[i] = static_cast<char>(bad[i] ^ 0x10);
    EXPECT_FALSE(DecodeRecord(bad).ok()) << i;
    EXPECT_FALSE(DecodeRecord(good.substr(0, i)).ok()) << i;
  }
}

}  // namespace
}  // namespace daybook::cluster
