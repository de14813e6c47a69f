#include "daybook/store/rocks/rocks_key_value.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <random>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store {
namespace {

using testing::Unsynced;

class RocksKeyValueTest : public ::testing::Test {
 protected:
  absl::Status Open() {
    kv_.reset();
    absl::StatusOr<std::unique_ptr<KeyValue>> kv = OpenRocksKeyValueOn(faults_.file_system(), {.path = path_});
    if (!kv.ok()) return kv.status();
    kv_ = *std::move(kv);
    const absl::StatusOr<TableId> left = kv_->OpenTable("left");
    const absl::StatusOr<TableId> right = kv_->OpenTable("right");
    if (!left.ok() || !right.ok()) return absl::InternalError("no tables");
    left_ = *left;
    right_ = *right;
    return absl::OkStatus();
  }

  // Writes `n` to both tables.
  absl::Status Write(int n, Durability durability) {
    WriteBatch batch;
    batch.Put(left_, "n", std::to_string(n));
    batch.Put(left_, std::string(100, 'x'), std::to_string(n));
    batch.Put(right_, "n", std::to_string(n));
    return kv_->Write(batch, durability);
  }

  // The last number written, which both tables must agree on.
  int Last() {
    const std::string left = (*kv_->Get(left_, "n")).value_or("0");
    EXPECT_EQ(left, (*kv_->Get(right_, "n")).value_or("0")) << "half a batch";
    int last = -1;
    EXPECT_TRUE(absl::SimpleAtoi(left, &last)) << left;
    return last;
  }

  const testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/kv";
  testing::FaultFileSystem faults_;
  std::unique_ptr<KeyValue> kv_;
  TableId left_;
  TableId right_;
};

// Memtables and files compare keys with different code. These keys differ around the ends of words and of varints.
TEST_F(RocksKeyValueTest, MemtablesAndFilesOrderKeysAndVersionsAlike) {
  using Rows = std::vector<std::pair<std::string, std::string>>;
  const unsigned seed = std::random_device()();
  SCOPED_TRACE(absl::StrCat("seed ", seed));
  std::mt19937 random(seed);
  ASSERT_TRUE(Open().ok());
  std::map<std::string, std::string> expected;
  WriteBatch batch;
  for (int version = 0; version < 5000; ++version) {
    std::string key(1 + random() % 18 + random() % 2 * 110, '\0');
    for (auto more = random() % 3; more > 0; --more) key += "\x00\x01\x7f\x80\xff"[random() % 5];
    batch.Put(left_, key, expected[key] = std::to_string(version));
    if (random() % 4 != 0) continue;
    batch.Delete(left_, key);
    expected.erase(key);
  }
  ASSERT_TRUE(kv_->Write(batch, Durability::kSynced).ok());
  for (const char* const place : {"memtable", "file"}) {
    Rows found;
    for (const auto rows = kv_->Scan(left_, "", "\x01"); rows->Next().value();) {
      found.emplace_back(rows->key(), rows->value());
      EXPECT_EQ(kv_->Get(left_, rows->key()).value(), rows->value()) << place;
    }
    EXPECT_EQ(found, Rows(expected.begin(), expected.end())) << place;
    ASSERT_TRUE(Open().ok());  // recovery flushes
  }
}

// RocksDB merges concurrent batches in a buffer that these growing batches keep reallocating, on different threads.
// ThreadSanitizer must not report that as a race.
TEST_F(RocksKeyValueTest, ConcurrentWritersAllSucceed) {
  constexpr int kWriters = 8;
  constexpr std::size_t kBatches = 200;
  kv_ = OpenRocksKeyValue({.path = path_}).value();  // the mutex in `faults_` would order the writers
  left_ = kv_->OpenTable("left").value();
  std::vector<std::jthread> writers;
  for (int writer = 0; writer < kWriters; ++writer) {
    writers.emplace_back([this, writer] {
      const Durability durability = writer == 0 ? Durability::kSynced : Durability::kUnsynced;  // a sync queues others
      for (std::size_t i = 1; i <= kBatches; ++i) {
        WriteBatch batch;
        batch.Put(left_, std::to_string(writer), std::string(i * i, 'x'));
        EXPECT_EQ(kv_->Write(batch, durability), absl::OkStatus());
      }
    });
  }
  writers.clear();
  for (int writer = 0; writer < kWriters; ++writer) {
    EXPECT_EQ(kv_->Get(left_, std::to_string(writer)).value().value_or("").size(), kBatches * kBatches);
  }
}

TEST_F(RocksKeyValueTest, UnsyncedBatchesSurviveTheProcess) {
  ASSERT_TRUE(Open().ok());
  for (int n = 1; n <= 20; ++n) ASSERT_TRUE(Write(n, Durability::kUnsynced).ok());
  // What the operating system holds at this moment is what a killed process leaves behind.
  const std::string copy = path_ + ".killed";
  std::filesystem::copy(path_, copy);
  const absl::StatusOr<std::unique_ptr<KeyValue>> killed = OpenRocksKeyValue({.path = copy});
  ASSERT_TRUE(killed.ok()) << killed.status();
  EXPECT_EQ(**(*killed)->Get(*(*killed)->OpenTable("left"), "n"), "20");
}

TEST_F(RocksKeyValueTest, APowerCutLeavesAPrefixWithEverySyncedBatch) {
  for (const Unsynced unsynced : {Unsynced::kLost, Unsynced::kTorn, Unsynced::kGarbled}) {
    for (std::uint64_t seed = 0; seed < 15; ++seed) {
      std::filesystem::remove_all(path_);
      ASSERT_TRUE(Open().ok());
      for (int n = 1; n <= 20; ++n) {
        ASSERT_TRUE(Write(n, n == 10 ? Durability::kSynced : Durability::kUnsynced).ok());
      }
      faults_.PowerOff();
      kv_.reset();
      faults_.PowerOn(unsynced, seed);
      const absl::Status opened = Open();
      ASSERT_TRUE(opened.ok()) << opened << " seed " << seed;
      EXPECT_GE(Last(), 10) << "seed " << seed;
      if (unsynced == Unsynced::kLost) {
        EXPECT_EQ(Last(), 10);
      }
    }
  }
}

TEST_F(RocksKeyValueTest, AnEmptySyncedBatchKeepsEveryBatchBeforeIt) {
  for (const Unsynced unsynced : {Unsynced::kLost, Unsynced::kTorn, Unsynced::kGarbled}) {
    std::filesystem::remove_all(path_);
    ASSERT_TRUE(Open().ok());
    for (int n = 1; n <= 10; ++n) ASSERT_TRUE(Write(n, Durability::kUnsynced).ok());
    ASSERT_TRUE(kv_->Write(WriteBatch(), Durability::kSynced).ok());
    ASSERT_TRUE(Write(11, Durability::kUnsynced).ok());
    faults_.PowerOff();
    kv_.reset();
    faults_.PowerOn(unsynced, 1);
    ASSERT_TRUE(Open().ok());
    EXPECT_GE(Last(), 10);
  }
}

TEST_F(RocksKeyValueTest, AFailedSyncPoisonsWritesAndReadsGoOn) {
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Write(1, Durability::kSynced).ok());
  faults_.FailSync(1);
  EXPECT_FALSE(Write(2, Durability::kSynced).ok());
  EXPECT_EQ(Write(3, Durability::kSynced).code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(Write(3, Durability::kUnsynced).code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(kv_->OpenTable("new").status().code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(Last(), 1);
  ASSERT_TRUE(Open().ok());
  EXPECT_LE(Last(), 2);
  EXPECT_TRUE(Write(3, Durability::kSynced).ok());
}

TEST_F(RocksKeyValueTest, AnEventStoreIsNotAKeyValueStore) {
  ASSERT_TRUE(OpenRocksEventStore({.path = path_}).ok());
  EXPECT_EQ(Open().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(RocksKeyValueTest, ADamagedFileIsDataLossNamingTheFile) {
  ASSERT_TRUE(Open().ok());
  for (int n = 1; n <= 50; ++n) ASSERT_TRUE(Write(n, Durability::kUnsynced).ok());
  ASSERT_TRUE(Open().ok());  // what was in the log goes to files
  kv_.reset();
  int damaged = 0;
  for (const auto& entry : std::filesystem::directory_iterator(path_)) {
    if (entry.path().extension() != ".sst") continue;
    std::fstream bytes(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekp(5);
    bytes.write("damage", 6);
    ++damaged;
  }
  ASSERT_GT(damaged, 0);
  absl::Status status = Open();
  if (status.ok()) status = kv_->Get(left_, "n").status();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss) << status;
  EXPECT_NE(std::string(status.message()).find(".sst"), std::string::npos) << status;
}

// A store whose rows fill many small files of deeper levels.
class SmallFilesTest : public ::testing::Test {
 protected:
  static constexpr int kRows = 400;

  absl::Status Open() {
    kv_.reset();
    auto kv = internal::RocksKeyValue::Open({.path = path_}, rocksdb::FileSystem::Default());
    if (!kv.ok()) return kv.status();
    kv_ = *std::move(kv);
    const absl::StatusOr<TableId> rows = kv_->OpenTable("rows");
    if (!rows.ok()) return rows.status();
    rows_ = *rows;
    family_ = (*kv_->Find(rows_))->family;
    return absl::OkStatus();
  }

  void Fill() {
    ASSERT_TRUE(Open().ok());
    ASSERT_TRUE(kv_->database().SetOptions(family_, {{"target_file_size_base", "16384"}}).ok());
    std::mt19937_64 random(1);
    WriteBatch batch;
    for (int i = 0; i < kRows; ++i) {
      std::string value(1000, '\0');  // random, so that compression does not put all into one file
      for (char& byte : value) byte = static_cast<char>(random());
      batch.Put(rows_, Key(i), value);
    }
    ASSERT_TRUE(kv_->Write(batch, Durability::kUnsynced).ok());
    Compact();
  }
  void Compact() {
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    ASSERT_TRUE(kv_->database().CompactRange(options, family_, nullptr, nullptr).ok());
  }

  // How many rows a scan shows; nullopt if it ends with an error.
  std::optional<int> Scan() {
    const std::unique_ptr<KeyValueCursor> cursor = kv_->Scan(rows_, "", "");
    int rows = 0;
    absl::StatusOr<bool> more = false;
    while ((more = cursor->Next()).ok() && *more) ++rows;
    return more.ok() ? std::optional<int>(rows) : std::nullopt;
  }
  static std::string Key(int i) { return absl::StrCat("row", 1000 + i); }

  const testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/kv";
  std::unique_ptr<internal::RocksKeyValue> kv_;
  TableId rows_;
  rocksdb::ColumnFamilyHandle* family_ = nullptr;
};

TEST_F(SmallFilesTest, AScanNeverLeavesOutRowsWhereAFileBeginsWithADamagedBlock) {
  Fill();
  kv_.reset();
  testing::FaultFileSystem faults;
  std::size_t files = 0;
  int errors = 0;
  for (; faults.DamageBeginning(path_, files); ++files) {
    if (!Open().ok()) continue;
    const std::optional<int> rows = Scan();
    errors += rows ? 0 : 1;
    EXPECT_EQ(rows.value_or(kRows), kRows) << "file " << files << testing::DataFault("a scan left out rows");
    kv_.reset();
  }
  EXPECT_GT(errors, 10) << "of " << files << " files";
  faults.Heal();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Scan(), kRows);
}

// Release 0.1.0 left range deletions to RocksDB.
TEST_F(SmallFilesTest, RangesThatAnOlderReleaseDeletedStayDeleted) {
  Fill();
  const std::string begin = Key(100);
  const std::string end = Key(300);
  ASSERT_TRUE(kv_->database().DeleteRange(rocksdb::WriteOptions(), family_, begin, end).ok());
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Scan(), kRows - 200);
  EXPECT_FALSE((*kv_->Get(rows_, Key(200))).has_value());
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Scan(), kRows - 200);
}

}  // namespace
}  // namespace daybook::store
