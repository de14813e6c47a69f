// Crashes at every step of what the stores on disk do. Whatever is left of unsynced bytes, the store opens again, and
// everything acknowledged is there.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <string>

#include "absl/strings/numbers.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/crash_work.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::store {
namespace {

using testing::DataFault;
using testing::Unsynced;

std::string NewestLog(const std::string& directory) {
  std::string newest;
  for (const auto& file : std::filesystem::directory_iterator(directory)) {
    if (file.path().extension() == ".log") newest = std::max(newest, file.path().string());
  }
  return newest;
}

// --- The event store -------------------------------------------------------------------------------------------------

TEST(RocksCrashTest, AnEventStoreOpensWithEveryAcknowledgedBatch) {
  CrashEverywhere([](const Crash& crash) { return CheckAnEventStoreAfter(crash, Between::kOpenAgain); });
}

TEST(RocksCrashTest, AnUnsyncedEventStoreOpensWithAPrefixOfItsBatches) {
  CrashEverywhere(
      [](const Crash& crash) { return CheckAnEventStoreAfter(crash, Between::kOpenAgain, {}, Durability::kUnsynced); });
}

TEST(RocksCrashTest, AnUnsyncedEventStoreOpensAfterACrashInAFlush) {
  Rig whole({}, Durability::kUnsynced);
  ASSERT_EQ(AppendAndSnapshot(whole, Between::kFlush), 9);
  CrashHereAndThere(5, whole.faults().operations(), [](const Crash& crash) {
    CheckAnEventStoreAfter(crash, Between::kFlush, {}, Durability::kUnsynced);
  });
}

TEST(RocksCrashTest, AnUnsyncedEventStoreSyncsNoBatchUntilItIsClosed) {
  Rig rig({}, Durability::kUnsynced);
  ASSERT_TRUE(rig.Open().ok());
  const std::uint64_t syncs = rig.faults().syncs();
  ASSERT_TRUE(rig.Append(1, 20).ok());
  EXPECT_EQ(rig.faults().syncs(), syncs);
  EXPECT_EQ(rig.store().DurableWatermark(), Position(40));
  rig.Close();
  rig.CutPower(Unsynced::kLost);
  ASSERT_TRUE(rig.Open().ok());
  std::string wrong;
  EXPECT_EQ(WholeBatches(rig.store(), wrong), 20) << wrong;
}

// RocksDB sleeps for a second after a failed flush, so this one takes only some of the steps.
TEST(RocksCrashTest, AnEventStoreOpensAfterACrashInAFlush) {
  Rig whole;
  ASSERT_EQ(AppendAndSnapshot(whole, Between::kFlush), 9);
  CrashHereAndThere(5, whole.faults().operations(),
                    [](const Crash& crash) { CheckAnEventStoreAfter(crash, Between::kFlush); });
}

TEST(RocksCrashTest, AnEventStoreOpensAfterAFullDiskFreeSpaceAndAKill) { CheckFullDisks(12'000, 700); }

// RocksDB would write new files beside a log that ends with half a batch. A kill at that moment locks the store.
TEST(RocksCrashTest, RocksDbDoesNotResumeByItselfWhenAFullDiskHasSpace) {
  Rig rig;
  ASSERT_TRUE(rig.Open().ok());
  rig.faults().SetSpaceLeft(0);
  ASSERT_FALSE(rig.Append(1, 1).ok());
  // A call to resume is refused as long as RocksDB is at it by itself.
  const rocksdb::Status resumed = rig.store().database().Resume();
  EXPECT_FALSE(resumed.IsBusy()) << resumed.ToString();
}

// Release 0.1.0 let RocksDB resume. What a kill at that moment left can be opened, too.
TEST(RocksCrashTest, AStoreThatWasKilledWhileRocksDbResumedOpensAgain) {
  CrashEverywhere([](const Crash& crash) {
    Rig rig;
    EXPECT_TRUE(rig.Open().ok());
    EXPECT_TRUE(rig.Append(1, 3).ok());
    rig.faults().SetSpaceLeft(100);  // for half of a batch
    EXPECT_FALSE(rig.Append(4, 4).ok());
    rig.faults().SetSpaceLeft(std::nullopt);
    rig.faults().PowerOffAfter(crash.steps);
    const bool resumed = rig.store().database().Resume().ok();
    rig.CutPower(Unsynced::kKept);
    const absl::Status opened = rig.Open();
    EXPECT_TRUE(opened.ok()) << opened << DataFault("a store cannot be opened after a full disk");
    if (!opened.ok()) return true;
    std::string wrong;
    EXPECT_EQ(WholeBatches(rig.store(), wrong), 3) << wrong << DataFault("acknowledged batches are missing");
    return resumed;
  });
}

// RocksDB deletes the newest of several logs first, and that takes a while. A kill in between leaves a gap.
TEST(RocksCrashTest, AnOldLogThatNothingNeedsDoesNotLockTheStore) {
  Rig rig;
  ASSERT_TRUE(rig.Open().ok());
  ASSERT_TRUE(rig.Append(1, 3).ok());
  const std::string old_log = NewestLog(rig.path());
  const std::string kept = rig.path() + ".kept";
  std::filesystem::copy_file(old_log, kept);
  ASSERT_TRUE(rig.store().FlushAll().ok());
  ASSERT_TRUE(rig.Append(4, 6).ok());
  ASSERT_TRUE(rig.store().FlushAll().ok());
  ASSERT_TRUE(rig.Append(7, 9).ok());
  rig.CutPower(Unsynced::kKept);
  ASSERT_NE(NewestLog(rig.path()), old_log);
  std::filesystem::copy_file(kept, old_log, std::filesystem::copy_options::overwrite_existing);
  const absl::Status opened = rig.Open();
  ASSERT_TRUE(opened.ok()) << opened << DataFault("a store cannot be opened after a kill");
  std::string wrong;
  EXPECT_EQ(WholeBatches(rig.store(), wrong), 9) << wrong << DataFault("acknowledged batches are missing");
}

TEST(RocksCrashTest, AnEventStoreOpensAfterAFailedSyncOfAnyFile) { CheckFailedSyncs(Between::kOpenAgain); }

// --- The key-value store ---------------------------------------------------------------------------------------------

class KeyValueRig {
 public:
  absl::Status Open() {
    kv_.reset();
    auto kv = OpenRocksKeyValueOn(faults_.file_system(), {.path = path_});
    if (!kv.ok()) return kv.status();
    kv_ = *std::move(kv);
    for (int i = 0; i < 2; ++i) {
      const absl::StatusOr<TableId> table = kv_->OpenTable(absl::StrCat("t", i));
      if (!table.ok()) return table.status();
      tables_[i] = *table;
    }
    return absl::OkStatus();
  }

  // Batch `n` says n in both tables, and replaces the rows of the batch before.
  absl::Status Write(int n, Durability durability) {
    WriteBatch batch;
    for (const TableId table : tables_) {
      batch.DeleteRange(table, "row", "rox");
      batch.Put(table, "n", absl::StrCat(n));
      batch.Put(table, absl::StrCat("row", n), std::string(3000, 'x'));
    }
    return kv_->Write(batch, durability);
  }

  // The last batch that both tables hold whole; -1 if they hold anything else.
  int Last() const {
    int last = 0;
    for (const TableId table : tables_) {
      const auto n = kv_->Get(table, "n");
      int here = 0;
      if (!n.ok() || !absl::SimpleAtoi(n->value_or("0"), &here)) return -1;
      if (table == tables_[0]) last = here;
      if (here != last) return -1;
      const auto rows = kv_->Scan(table, "row", "rox");
      int found = 0;
      absl::StatusOr<bool> more = false;
      while ((more = rows->Next()).ok() && *more) {
        if (rows->key() != absl::StrCat("row", here)) return -1;
        ++found;
      }
      if (!more.ok() || found != (here > 0 ? 1 : 0)) return -1;
    }
    return last;
  }

  void CutPower(Unsynced unsynced, std::uint64_t seed) {
    faults_.PowerOff();
    kv_.reset();
    faults_.PowerOn(unsynced, seed);
  }
  testing::FaultFileSystem& faults() { return faults_; }

 private:
  const testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/kv";
  testing::FaultFileSystem faults_;
  std::unique_ptr<KeyValue> kv_;
  TableId tables_[2];
};

struct Written {
  int synced = 0;  // the last batch whose sync has returned
  int all = 0;     // the last one that was written or tried
};

Written WriteBothWays(KeyValueRig& rig) {
  Written written;
  if (!rig.Open().ok()) return written;
  for (int n = 1; n <= 12; ++n) {
    const Durability durability = n % 4 == 0 ? Durability::kSynced : Durability::kUnsynced;
    written.all = n;
    if (!rig.Write(n, durability).ok()) break;
    if (durability == Durability::kSynced) written.synced = n;
  }
  return written;
}

TEST(RocksCrashTest, AKeyValueStoreOpensWithAPrefixThatHoldsEverySyncedBatch) {
  CrashEverywhere([](const Crash& crash) {
    KeyValueRig rig;
    rig.faults().PowerOffAfter(crash.steps);
    const Written written = WriteBothWays(rig);
    const bool at_the_end = !rig.faults().is_off();
    rig.CutPower(crash.left, crash.seed);
    const absl::Status opened = rig.Open();
    EXPECT_TRUE(opened.ok()) << opened << DataFault("a store cannot be opened after a crash");
    if (!opened.ok()) return true;
    const int last = rig.Last();
    EXPECT_TRUE(last >= written.synced && last <= written.all)
        << last << ", synced up to " << written.synced << DataFault("synced batches are missing, or half of one");
    EXPECT_TRUE(rig.Write(last + 1, Durability::kSynced).ok());
    return at_the_end;
  });
}

}  // namespace
}  // namespace daybook::store
