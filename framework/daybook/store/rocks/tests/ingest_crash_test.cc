// Crashes at every step of sealing a run, writing its files and having RocksDB take them in.
#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/crash_work.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::store {
namespace {

constexpr internal::RunLimits kTinyRuns = {.sealed_at = 4, .writers_wait = 12};

TEST(IngestCrashTest, AnEventStoreOpensAfterACrashInAnIngest) {
  Rig whole;
  ASSERT_EQ(AppendAndSnapshot(whole, Between::kIngest), 9);
  CrashHereAndThere(50, whole.faults().operations(),
                    [](const Crash& crash) { CheckAnEventStoreAfter(crash, Between::kIngest); });
}

// The same with runs of two batches, which are ingested beside the commits.
TEST(IngestCrashTest, AnEventStoreOpensAfterACrashBesideAnIngest) {
  Rig whole(kTinyRuns);
  ASSERT_EQ(AppendAndSnapshot(whole, Between::kIngest), 9);
  CrashHereAndThere(50, whole.faults().operations(),
                    [&](const Crash& crash) { CheckAnEventStoreAfter(crash, Between::kIngest, kTinyRuns); });
}

TEST(IngestCrashTest, AnUnsyncedEventStoreOpensAfterACrashDuringAnIngest) {
  Rig whole(kTinyRuns, Durability::kUnsynced);
  ASSERT_EQ(AppendAndSnapshot(whole, Between::kIngest), 9);
  CrashHereAndThere(100, whole.faults().operations(), [&](const Crash& crash) {
    CheckAnEventStoreAfter(crash, Between::kIngest, kTinyRuns, Durability::kUnsynced);
  });
}

// What opening an unsynced store says after its index took in ten batches, and the power failed.
absl::Status OpenAfterAnIngestAndAPowerCut() {
  Rig rig({}, Durability::kUnsynced);
  absl::Status status = rig.Open();
  if (status.ok()) status = rig.Append(1, 10);
  if (status.ok()) status = rig.store().IngestAll();
  if (!status.ok()) return absl::InternalError(status.message());
  rig.CutPower(testing::Unsynced::kLost);
  status = rig.Open();
  if (!status.ok()) return status;
  std::string wrong;
  EXPECT_EQ(WholeBatches(rig.store(), wrong), 10) << wrong;
  return absl::OkStatus();
}

TEST(IngestCrashTest, TheIndexOfAnUnsyncedStoreIsNeverAheadOfItsLog) {
  const absl::Status opened = OpenAfterAnIngestAndAPowerCut();
  EXPECT_TRUE(opened.ok()) << opened;
}

TEST(IngestCrashTest, GoesRedIfTheIndexRunsAheadOfTheLog) {
  const testing::SeededBug bug("index_ahead_of_log");
  const absl::Status opened = OpenAfterAnIngestAndAPowerCut();
  EXPECT_TRUE(absl::IsDataLoss(opened)) << opened;
}

// RocksDB deletes the files of a failed ingest, but the MANIFEST on the disk may name them.
TEST(IngestCrashTest, AnEventStoreOpensAfterAFailedSyncInAnIngest) { CheckFailedSyncs(Between::kIngest); }

TEST(IngestCrashTest, AnEventStoreOpensAfterAFullDiskBesideAnIngest) { CheckFullDisks(40'000, 1'500, kTinyRuns); }

}  // namespace
}  // namespace daybook::store
