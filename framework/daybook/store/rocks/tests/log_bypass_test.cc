// Replayable batches that bypass the write-ahead log.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "daybook/base/status.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store {
namespace {

using testing::Unsynced;

constexpr std::uint64_t kAnyLoad = 0;
constexpr std::uint64_t kHugeLoad = std::uint64_t{1} << 40U;

// Batch n of a table adds the row n and sets the row "last", so a gap or half a batch shows.
class LogBypassTest : public ::testing::Test {
 protected:
  using Counts = std::array<int, 2>;

  absl::Status Open() {
    kv_.reset();
    DAYBOOK_ASSIGN_OR_RETURN(kv_, internal::RocksKeyValue::Open({.path = path_}, faults_.file_system()));
    DAYBOOK_ASSIGN_OR_RETURN(tables_[0], kv_->OpenTable("0"));
    DAYBOOK_ASSIGN_OR_RETURN(tables_[1], kv_->OpenTable("1"));
    written_ = CountsIn(*kv_);
    return absl::OkStatus();
  }

  absl::Status Write(std::size_t table, Durability durability) {
    const std::string number = std::to_string(written_.at(table) + 1);
    WriteBatch batch;
    batch.Put(tables_.at(table), number, "");
    batch.Put(tables_.at(table), "last", number);
    DAYBOOK_RETURN_IF_ERROR(kv_->Write(batch, durability));
    ++written_.at(table);
    if (durability != Durability::kReplayable) logged_ = written_;
    if (durability == Durability::kSynced) synced_ = written_;
    return absl::OkStatus();
  }

  // Leaves a batch in each table that is in memory only.
  absl::Status Bypass() {
    for (int round = 0; round < 2; ++round) {  // the first review may have seen a logged batch
      DAYBOOK_RETURN_IF_ERROR(kv_->ReviewBypass(kAnyLoad));
      DAYBOOK_RETURN_IF_ERROR(Write(0, Durability::kReplayable));
      DAYBOOK_RETURN_IF_ERROR(Write(1, Durability::kReplayable));
    }
    return absl::OkStatus();
  }

  absl::Status Work() {
    DAYBOOK_RETURN_IF_ERROR(Write(0, Durability::kSynced));
    DAYBOOK_RETURN_IF_ERROR(Bypass());
    DAYBOOK_RETURN_IF_ERROR(Write(1, Durability::kUnsynced));
    DAYBOOK_RETURN_IF_ERROR(Write(0, Durability::kReplayable));
    DAYBOOK_RETURN_IF_ERROR(Write(1, Durability::kSynced));
    DAYBOOK_RETURN_IF_ERROR(Bypass());
    return Write(0, Durability::kSynced);
  }

  static Counts CountsIn(KeyValue& kv) {
    Counts counts = {};
    for (std::size_t i = 0; i < counts.size(); ++i) {
      const TableId table = kv.OpenTable(std::to_string(i)).value();
      const std::unique_ptr<KeyValueCursor> rows = kv.Scan(table, "", "last");
      while (rows->Next().value()) ++counts.at(i);
      EXPECT_EQ(kv.Get(table, "last").value().value_or("0"), std::to_string(counts.at(i)))
          << testing::DataFault("a batch is missing before a later one");
    }
    return counts;
  }

  // What a kill would leave now. The store must not delete files meanwhile.
  Counts Stored() { return CountsIn(*ReadRocksKeyValue(path_).value()); }

  void Crash(Unsynced unsynced, std::uint64_t seed) {
    faults_.PowerOff();
    kv_.reset();
    faults_.PowerOn(unsynced, seed);
    const Counts promised = unsynced == Unsynced::kKept ? logged_ : synced_;
    ASSERT_EQ(Open(), absl::OkStatus());
    EXPECT_TRUE(written_[0] >= promised[0] && written_[1] >= promised[1]) << testing::DataFault("a batch was lost");
    logged_ = synced_ = written_;
  }

  const testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/kv";
  testing::FaultFileSystem faults_;
  std::unique_ptr<internal::RocksKeyValue> kv_;
  std::array<TableId, 2> tables_;
  Counts written_ = {};
  Counts logged_ = {};  // these survive the process
  Counts synced_ = {};
};

TEST_F(LogBypassTest, OnlyHeavyLoadBypassesTheLog) {
  ASSERT_EQ(Open(), absl::OkStatus());
  ASSERT_TRUE(kv_->database().DisableFileDeletions().ok());
  for (int i = 0; i < 2; ++i) {
    ASSERT_EQ(kv_->ReviewBypass(kHugeLoad), absl::OkStatus());
    ASSERT_EQ(Write(0, Durability::kReplayable), absl::OkStatus());
    EXPECT_EQ(Stored(), written_);
    ASSERT_EQ(Bypass(), absl::OkStatus());
    EXPECT_EQ(Stored(), (Counts{written_[0] - 1, written_[1] - 1}));
  }
}

TEST_F(LogBypassTest, MemtablesAreLargerOnlyUnderHeavyLoad) {
  ASSERT_EQ(Open(), absl::OkStatus());
  const auto bytes = [&] {
    return kv_->database().GetOptions(kv_->Find(tables_[0]).value()->family).write_buffer_size;
  };
  const std::size_t usual = bytes();
  ASSERT_EQ(Bypass(), absl::OkStatus());
  EXPECT_GT(bytes(), usual);
  ASSERT_EQ(Write(0, Durability::kSynced), absl::OkStatus());  // ends the bypass without a review
  ASSERT_EQ(kv_->ReviewBypass(kHugeLoad), absl::OkStatus());
  EXPECT_EQ(bytes(), usual);
}

TEST_F(LogBypassTest, ABackupAndAStopStoreEverything) {
  ASSERT_EQ(Open(), absl::OkStatus());
  ASSERT_EQ(Bypass(), absl::OkStatus());
  const std::string backup = directory_.path() + "/backup";
  ASSERT_EQ(MakeCheckpoint({{.folder = "rows", .rows = kv_.get()}}, backup).status(), absl::OkStatus());
  EXPECT_EQ(CountsIn(*ReadRocksKeyValue(backup + "/rows").value()), written_);
  ASSERT_EQ(Bypass(), absl::OkStatus());
  kv_.reset();
  EXPECT_EQ(Stored(), written_);
}

TEST_F(LogBypassTest, ABatchForSeveralTablesIsLogged) {
  ASSERT_EQ(Open(), absl::OkStatus());
  ASSERT_TRUE(kv_->database().DisableFileDeletions().ok());
  ASSERT_EQ(Bypass(), absl::OkStatus());
  WriteBatch batch;
  for (const TableId table : tables_) batch.Put(table, "shared", "");
  ASSERT_EQ(kv_->Write(batch, Durability::kReplayable), absl::OkStatus());
  ASSERT_EQ(Write(0, Durability::kReplayable), absl::OkStatus());
  EXPECT_EQ(Stored(), written_);
}

TEST_F(LogBypassTest, AFullDiskFailsTheFlushAndLaterWrites) {
  ASSERT_EQ(Open(), absl::OkStatus());
  ASSERT_EQ(Bypass(), absl::OkStatus());
  faults_.SetSpaceLeft(0);
  EXPECT_FALSE(Write(0, Durability::kSynced).ok());
  EXPECT_FALSE(Write(0, Durability::kReplayable).ok());
  kv_.reset();
  faults_.SetSpaceLeft({});
  EXPECT_EQ(Open(), absl::OkStatus());
}

TEST_F(LogBypassTest, WritersAndDroppedTablesDoNotDisturbIt) {
  ASSERT_EQ(Open(), absl::OkStatus());
  std::atomic<bool> is_done = false;
  std::jthread reviews([&] {
    while (!is_done) EXPECT_EQ(kv_->ReviewBypass(kAnyLoad), absl::OkStatus());
  });
  for (int round = 0; round < 30; ++round) {
    WriteBatch batch;
    batch.Put(kv_->OpenTable("brief").value(), "row", "");
    EXPECT_EQ(kv_->Write(batch, Durability::kReplayable), absl::OkStatus());
    for (std::size_t i = 0; i < 50; ++i) EXPECT_EQ(Write(i % 2, Durability::kReplayable), absl::OkStatus());
    EXPECT_EQ(kv_->DropTable("brief"), absl::OkStatus());
    EXPECT_EQ(Write(0, Durability::kSynced), absl::OkStatus());
  }
  is_done = true;
  reviews.join();
  Crash(Unsynced::kLost, 0);
}

TEST_F(LogBypassTest, APowerCutOrKillLeavesAPrefixOfEachTable) {
  const auto seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937 random(seed);
  constexpr std::array kCrashes = {Unsynced::kLost, Unsynced::kTorn, Unsynced::kGarbled, Unsynced::kHoles,
                                   Unsynced::kKept};
  bool is_complete = false;
  // RocksDB sleeps for a second after a failed flush, so each run tries only some steps.
  for (std::uint64_t step = random() % 40; !is_complete; step += 40) {
    SCOPED_TRACE(step);
    kv_.reset();
    std::filesystem::remove_all(path_);
    logged_ = synced_ = {};
    ASSERT_EQ(Open(), absl::OkStatus());
    for (int crash = 0; crash < 2; ++crash) {  // the second one shows what the first recovery has left
      faults_.PowerOffAfter(step);
      is_complete = Work().ok();
      ASSERT_NO_FATAL_FAILURE(Crash(kCrashes.at(random() % kCrashes.size()), random()));
    }
  }
}

}  // namespace
}  // namespace daybook::store
