// Tests the row cache through its store. --gtest_random_seed repeats the random choices.
#include "daybook/store/rocks/internal/row_cache.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store {
namespace {

class RowCacheTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kBudgetBytes = std::uint64_t{1} << 20U;

  void Open(std::uint64_t budget_bytes, const std::shared_ptr<rocksdb::FileSystem>& files) {
    const RocksKeyValueOptions options = {.path = directory_.path() + "/kv", .block_cache_bytes = budget_bytes};
    kv_ = internal::RocksKeyValue::Open(options, files).value();
    rows_ = kv_->OpenTable("rows").value();
  }
  void Open(std::uint64_t budget_bytes = kBudgetBytes) { Open(budget_bytes, rocksdb::FileSystem::Default()); }

  void Put(const std::string& key, const std::string& value) {
    WriteBatch batch;
    batch.Put(rows_, key, value);
    ASSERT_EQ(kv_->Write(batch, Durability::kReplayable), absl::OkStatus());
  }
  std::optional<std::string> Read(const std::string& key) { return kv_->Snapshot()->Get(rows_, key).value(); }
  bool IsCached(const std::string& key) {
    std::string value;
    return kv_->row_cache().AppendTo(rows_, key, internal::RowCache::Ticket{UINT64_MAX}, value);
  }
  std::uint64_t BlockCacheBytes() {
    std::uint64_t bytes = 0;
    EXPECT_TRUE(kv_->database().GetIntProperty(rocksdb::DB::Properties::kBlockCacheCapacity, &bytes));
    return bytes;
  }

  const testing::TemporaryDirectory directory_;
  testing::FaultFileSystem faults_;
  std::unique_ptr<internal::RocksKeyValue> kv_;
  TableId rows_;
};

TEST_F(RowCacheTest, ARowStaysCachedWhileOthersAreWritten) {
  Open();
  Put("quiet", "1");
  EXPECT_EQ(kv_->Get(rows_, "quiet").value(), "1");
  EXPECT_FALSE(IsCached("quiet"));
  const auto snapshot = kv_->Snapshot();
  EXPECT_EQ(Read("quiet"), "1");
  WriteBatch batch;
  for (int i = 0; i < 10'000; ++i) batch.Put(rows_, absl::StrCat("busy", i), "2");
  batch.DeleteRange(rows_, "busy1", "busy2");
  ASSERT_EQ(kv_->Write(batch, Durability::kUnsynced), absl::OkStatus());
  std::string value;
  EXPECT_TRUE(kv_->row_cache().AppendTo(rows_, "quiet", kv_->row_cache().Horizon(), value));
  EXPECT_EQ(snapshot->Get(rows_, "quiet").value(), "1");
}

TEST_F(RowCacheTest, RowsTakeUpToHalfOfTheBudgetAndTheLeastRecentlyUsedGo) {
  constexpr int kRows = 2000;
  Open();
  for (int i = 0; i < kRows; ++i) Put(std::to_string(i), std::string(1000, 'x'));
  EXPECT_EQ(BlockCacheBytes(), kBudgetBytes);
  ASSERT_TRUE(Read("0").has_value());
  for (int i = 1; i < kRows; ++i) {
    ASSERT_TRUE(Read(std::to_string(i)).has_value());
    ASSERT_TRUE(IsCached(std::to_string(i)) && IsCached("0")) << i;
  }
  EXPECT_FALSE(IsCached("1"));
  EXPECT_EQ(BlockCacheBytes(), kBudgetBytes / 2);
  ASSERT_EQ(kv_->DropTable("rows"), absl::OkStatus());
  EXPECT_EQ(BlockCacheBytes(), kBudgetBytes);
}

TEST_F(RowCacheTest, AStoreWithoutABudgetCachesNothing) {
  Open(0);
  Put("a", "1");
  EXPECT_EQ(Read("a"), "1");
  EXPECT_FALSE(IsCached("a"));
}

TEST_F(RowCacheTest, ErasedValuesLeaveAndOlderSnapshotsDoNotBringThemBack) {
  Open();
  const std::array<std::string, 3> keys = {"overwritten", "deleted", "range"};
  for (const std::string& key : keys) Put(key, "secret");
  for (const std::string& key : keys) ASSERT_TRUE(Read(key) == "secret" && IsCached(key));
  const auto older = kv_->Snapshot();
  WriteBatch batch;
  batch.Put(rows_, "overwritten", "masked");
  batch.Delete(rows_, "deleted");
  batch.DeleteRange(rows_, "r", "s");
  ASSERT_EQ(kv_->Write(batch, Durability::kUnsynced), absl::OkStatus());
  for (const std::string& key : keys) {
    EXPECT_EQ(older->Get(rows_, key).value(), "secret");
    EXPECT_FALSE(IsCached(key)) << key << testing::DataFault("an erased value is cached");
  }
}

TEST_F(RowCacheTest, ASnapshotFromBeforeAnUnannouncedWriteAddsNoRow) {
  Open();
  Put("a", "1");
  const auto older = kv_->Snapshot();
  Put("a", "2");  // no snapshot has read the table yet
  EXPECT_EQ(older->Get(rows_, "a").value(), "1");
  EXPECT_EQ(Read("a"), "2") << testing::DataFault("a snapshot read an old row");
  EXPECT_EQ(older->Get(rows_, "a").value(), "1") << testing::DataFault("a snapshot read a later row");
}

TEST_F(RowCacheTest, ADroppedTableLeavesNoRows) {
  Open();
  Put("a", "1");
  const auto older = kv_->Snapshot();
  const internal::RowCache::Ticket horizon = kv_->row_cache().Horizon();
  const auto table = kv_->Find(rows_).value();
  EXPECT_EQ(Read("a"), "1");
  ASSERT_EQ(kv_->DropTable("rows"), absl::OkStatus());
  kv_->row_cache().Offer(table->cached, "a", "1", horizon);  // as a read that the drop overtook
  EXPECT_FALSE(IsCached("a"));
  EXPECT_EQ(older->Get(rows_, "a").status().code(), absl::StatusCode::kNotFound);
  rows_ = kv_->OpenTable("rows").value();
  EXPECT_EQ(Read("a"), std::nullopt);
}

TEST_F(RowCacheTest, OnlyAWriteWithAnUnknownEffectKeepsItsRowsOut) {
  Open(kBudgetBytes, faults_.file_system());
  Put("a", "1");
  EXPECT_EQ(Read("a"), "1");
  WriteBatch batch;
  batch.Put(rows_, "a", "2");
  WriteBatch refused = batch;
  refused.Put(TableId(99), "a", "2");
  EXPECT_EQ(kv_->Write(refused, Durability::kSynced).code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(Read("a"), "1");
  EXPECT_TRUE(IsCached("a"));
  faults_.FailSync(1);
  EXPECT_FALSE(kv_->Write(batch, Durability::kSynced).ok());
  EXPECT_EQ(Read("a"), kv_->Get(rows_, "a").value());
  EXPECT_FALSE(IsCached("a"));
}

// Each thread writes its own keys, and reads everybody's through old and new snapshots. Every batch also stores its
// number, which tells what a snapshot must contain.
class RowCacheModelTest : public RowCacheTest {
 protected:
  static constexpr std::size_t kThreads = 3;
  static constexpr std::size_t kBatches = 300;
  static constexpr std::size_t kKeys = 40;

  struct Script {
    std::vector<WriteBatch> batches;
    std::vector<std::map<std::string, std::string>> states = {{}};  // by the number of batches written
  };

  static std::string Key(std::size_t thread, std::size_t i) { return absl::StrCat(thread, "/", 100 + i); }

  Script MakeScript(std::size_t thread) const {
    std::mt19937_64 random(seed_ + thread);
    Script script;
    for (std::size_t number = 1; number <= kBatches; ++number) {
      WriteBatch& batch = script.batches.emplace_back();
      std::map<std::string, std::string> state = script.states.back();
      for (int change = 0; change < 3; ++change) {
        const std::size_t i = random() % kKeys;
        const std::string key = Key(thread, i);
        if (const auto kind = random() % 16; kind == 0) {
          batch.DeleteRange(rows_, key, Key(thread, i + 3));
          state.erase(state.lower_bound(key), state.lower_bound(Key(thread, i + 3)));
        } else if (kind == 1) {
          batch.Delete(rows_, key);
          state.erase(key);
        } else {
          batch.Put(rows_, key, state[key] = absl::StrCat(key, "@", number, std::string(random() % 140, '.')));
        }
      }
      batch.Put(rows_, absl::StrCat("number", thread), std::to_string(number));
      script.states.push_back(std::move(state));
    }
    return script;
  }

  void Check(const KeyValueReader& snapshot, std::mt19937_64& random) {
    const std::size_t thread = random() % kThreads;
    const std::string number_key = absl::StrCat("number", thread);
    const auto numbers = snapshot.Scan(rows_, number_key, PrefixEnd(number_key));  // a scan bypasses the cache
    const std::size_t number = numbers->Next().value() ? std::stoul(std::string(numbers->value())) : 0;
    const std::map<std::string, std::string>& state = scripts_[thread].states[number];
    for (int read = 0; read < 20; ++read) {
      const std::string key = Key(thread, random() % kKeys);
      const auto expected = state.find(key);
      const std::optional<std::string> found = snapshot.Get(rows_, key).value();
      if (expected == state.end() ? found.has_value() : found != expected->second) ++wrong_reads_;
    }
  }

  void Work(std::size_t thread) {
    std::mt19937_64 random(seed_ + kThreads + thread);
    std::array<std::unique_ptr<KeyValueReader>, 4> older;
    for (auto& snapshot : older) snapshot = kv_->Snapshot();
    for (const WriteBatch& batch : scripts_[thread].batches) {
      EXPECT_EQ(kv_->Write(batch, Durability::kReplayable), absl::OkStatus());
      Check(*older[random() % older.size()], random);
      Check(*(older[random() % older.size()] = kv_->Snapshot()), random);
      if (thread == 0 && &batch == &scripts_[0].batches[kBatches / 2]) {
        EXPECT_EQ(kv_->ReviewBypass(0), absl::OkStatus());  // later batches bypass the write-ahead log
      }
    }
  }

  int CountWrongReads() {
    Open(std::uint64_t{32} << 10U);  // holds about half of the rows, and none of the longest
    for (std::size_t thread = 0; thread < kThreads; ++thread) scripts_.push_back(MakeScript(thread));
    std::vector<std::jthread> threads;
    for (std::size_t thread = 0; thread < kThreads; ++thread) threads.emplace_back([this, thread] { Work(thread); });
    threads.clear();
    return wrong_reads_;
  }

  const std::uint64_t seed_ = static_cast<std::uint64_t>(::testing::UnitTest::GetInstance()->random_seed());
  const ::testing::ScopedTrace trace_{__FILE__, __LINE__, absl::StrCat("--gtest_random_seed=", seed_)};
  std::vector<Script> scripts_;
  std::atomic<int> wrong_reads_ = 0;
};

TEST_F(RowCacheModelTest, EverySnapshotReadsItsOwnValues) {
  EXPECT_EQ(CountWrongReads(), 0) << testing::DataFault("a snapshot read another value than its own");
}

TEST_F(RowCacheModelTest, GoesRedWhenOldRowsAreCached) {
  const testing::SeededBug bug("row_cache_takes_old_rows");
  EXPECT_GT(CountWrongReads(), 0);
}

}  // namespace
}  // namespace daybook::store
