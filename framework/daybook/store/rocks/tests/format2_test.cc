// What is different about format 2: index and outcomes are in memory until they are ingested, a run at a time.
#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/index_damage.h"
#include "daybook/store/rocks/internal/recent_row.h"
#include "daybook/store/rocks/internal/run_files.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::store {
namespace {

using internal::Family;
using testing::DataFault;
using testing::SeededBug;

constexpr internal::RunLimits kSmallRuns = {.sealed_at = 8, .writers_wait = 32};

int RowsOf(internal::RocksEventStore& store, Family family) {
  int rows = 0;
  const std::unique_ptr<rocksdb::Iterator> all(store.database().NewIterator(internal::Reading(), store.family(family)));
  for (all->SeekToFirst(); all->Valid(); all->Next()) ++rows;
  return rows;
}

// A store of format 1, with the batches 1 to 30: ten were compacted, ten flushed, and ten are in the write-ahead log.
void UnpackFormat1(const Rig& rig) {
  std::filesystem::create_directories(rig.path());
  const std::string unpack = absl::StrCat("tar -xzf " DAYBOOK_STORE_TEST_DATA "/format1.tar.gz -C '", rig.path(), "'");
  ASSERT_EQ(std::system(unpack.c_str()), 0) << unpack;  // NOLINT(concurrency-mt-unsafe)
}

TEST(Format2Test, ADirectoryOfFormat1IsChangedAndStaysSo) {
  Rig rig;
  std::string wrong;
  UnpackFormat1(rig);
  ASSERT_EQ(RocksEventReader::Open(rig.path()).value()->format(), 1U);
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  EXPECT_EQ(WholeBatches(rig.store(), wrong), 30) << wrong;
  ASSERT_TRUE(rig.Append(31, 40).ok());
  ASSERT_EQ(rig.store().IngestAll(), absl::OkStatus());
  ASSERT_TRUE(rig.Append(41, 50).ok());
  rig.Close();
  EXPECT_EQ(RocksEventReader::Open(rig.path()).value()->format(), 2U);
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  EXPECT_EQ(WholeBatches(rig.store(), wrong), 50) << wrong;
}

TEST(Format2Test, EventsOfFormat1CanBeGivenTags) {
  Rig rig;
  UnpackFormat1(rig);
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  ASSERT_EQ(rig.store().AddTags({{"tag", Position(2)}}), absl::OkStatus());
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  EXPECT_EQ(*rig.store().FindTag("tag"), Position(2));
}

// Format 1 merged the index level by level, and format 2 merges runs of similar size.
TEST(Format2Test, TheLatestHeadsCountHoweverTheIndexWasMerged) {
  Rig rig(kSmallRuns);
  std::string wrong;
  UnpackFormat1(rig);
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  for (int batches = 30; batches < 90; batches += 2) {
    ASSERT_TRUE(rig.Append(batches + 1, batches + 2).ok());
    ASSERT_EQ(rig.store().IngestAll(), absl::OkStatus());
    ASSERT_EQ(WholeBatches(rig.store(), wrong), batches + 2) << wrong << DataFault("the index differs from the log");
  }
}

// The names of the files of the log, once RocksDB has nothing left to merge or to move.
std::set<std::string> SettledLogFiles(internal::RocksEventStore& store) {
  const auto is_zero = [&](const std::string& property) {
    std::uint64_t number = 0;
    return store.database().GetIntProperty(store.family(Family::kEvents), property, &number) && number == 0;
  };
  EXPECT_TRUE(testing::Eventually([&] {
    return is_zero(rocksdb::DB::Properties::kCompactionPending) &&
           is_zero(rocksdb::DB::Properties::kNumRunningCompactions);
  }));
  rocksdb::ColumnFamilyMetaData log;
  store.database().GetColumnFamilyMetaData(store.family(Family::kEvents), &log);
  std::set<std::string> names;
  for (const rocksdb::LevelMetaData& level : log.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) names.insert(file.name);
  }
  return names;
}

// A file that is written again takes processor time from commands, and the next backup has to copy it.
TEST(Format2Test, AFileOfTheLogIsWrittenOnce) {
  Rig rig(kSmallRuns);
  std::set<std::string> before;
  for (int flushes = 0; flushes < 24; ++flushes) {
    if (flushes % 6 == 0) {
      ASSERT_EQ(rig.Open(), absl::OkStatus());
    }
    ASSERT_TRUE(rig.Append(2 * flushes + 1, 2 * flushes + 2).ok());
    ASSERT_EQ(rig.store().FlushAll(), absl::OkStatus());
    const std::set<std::string> now = SettledLogFiles(rig.store());
    ASSERT_TRUE(std::includes(now.begin(), now.end(), before.begin(), before.end())) << "after flush " << flushes;
    before = now;
  }
  std::string files;
  ASSERT_TRUE(
      rig.store().database().GetProperty(rig.store().family(Family::kEvents), "rocksdb.num-files-at-level0", &files));
  EXPECT_LT(std::stoi(files), 4) << "each of these is searched by every read";
  std::string wrong;
  EXPECT_EQ(WholeBatches(rig.store(), wrong), 48) << wrong << DataFault("batches are missing");
}

// RocksDB sleeps for a second after a failed flush, so the first tier takes only some of the steps.
TEST(Format2Test, ACrashWhileADirectoryIsChangedLosesNothing) {
  Rig whole;
  UnpackFormat1(whole);
  ASSERT_EQ(whole.Open(), absl::OkStatus());
  std::mt19937_64 random(Seed());
  for (const std::uint64_t steps : SampleBelow(whole.faults().operations(), 6)) {
    const Crash crash = {steps, kLeft[random() % std::size(kLeft)], random()};
    SCOPED_TRACE(Describe(crash));
    Rig rig;
    UnpackFormat1(rig);
    rig.faults().PowerOffAfter(crash.steps);
    const absl::Status changed = rig.Open();
    EXPECT_TRUE(changed.ok() || rig.faults().is_off()) << changed;
    rig.CutPower(crash.left, crash.seed);
    ASSERT_EQ(rig.Open(), absl::OkStatus()) << DataFault("a store cannot be opened after a crash");
    std::string wrong;
    EXPECT_EQ(WholeBatches(rig.store(), wrong), 30) << wrong << DataFault("acknowledged batches are missing");
    EXPECT_TRUE(rig.Append(31, 32).ok());
  }
}

TEST(Format2Test, ARebuiltIndexLeavesTagsThatStoredEventsWereGivenLater) {
  Rig rig;
  ASSERT_TRUE(rig.Open().ok());
  Batch batch;
  batch.appends = {{StreamOf(1), ExpectedRevision::Any(), {{"test.v1.Tagged", "", "x", {"tag"}}}}};
  ASSERT_TRUE(rig.store().Append(batch).ok());
  batch.appends[0].events[0].tags.clear();
  ASSERT_TRUE(rig.store().Append(batch).ok());
  ASSERT_TRUE(rig.store().AddTags({{"tag", Position(2)}}).ok());
  rig.Close();
  std::ofstream(absl::StrCat(rig.path(), "/", internal::IndexDamage::kFileName)).close();
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  EXPECT_TRUE(rig.store().index_was_damaged());
  EXPECT_EQ(*rig.store().FindTag("tag"), Position(2));
}

TEST(Format2Test, TagsAreFoundWhereverTheirRunIs) {
  Rig rig(kSmallRuns);
  ASSERT_TRUE(rig.Open().ok());
  for (std::uint64_t n = 1; n <= 60; ++n) {
    Batch batch;
    batch.appends = {{StreamOf(n), ExpectedRevision::Any(), {{"test.v1.Tagged", "", "x"}}}};
    batch.appends[0].events[0].tags = {absl::StrCat("tag ", n % 40), "all"};
    ASSERT_TRUE(rig.store().Append(batch).ok());
    for (std::uint64_t tag = 0; tag < 40; ++tag) {
      const std::uint64_t last = n < tag ? 0 : n - (n - tag) % 40;
      ASSERT_EQ(*rig.store().FindTag(absl::StrCat("tag ", tag)), Position(last)) << n;
    }
    ASSERT_EQ(*rig.store().FindTag("all"), Position(n));
    if (n % 25 == 0) {
      rig.Close();
      if (n == 50) std::ofstream(absl::StrCat(rig.path(), "/", internal::IndexDamage::kFileName)).close();
      ASSERT_EQ(rig.Open(), absl::OkStatus());
      EXPECT_EQ(rig.store().index_was_damaged(), n == 50);
    }
  }
  ASSERT_EQ(rig.store().IngestAll(), absl::OkStatus());
  EXPECT_EQ(RowsOf(rig.store(), Family::kTags), 41);
}

// Ids above the highest one in the files are not looked for there.
TEST(Format2Test, OutcomesAreFoundInWhateverOrderTheirIdsCome) {
  Rig rig(kSmallRuns);
  ASSERT_TRUE(rig.Open().ok());
  const auto id = [](std::uint64_t n) { return IdOf(n * 37 % 61); };  // 1 to 60, mixed
  std::vector<CommandId> all;
  for (std::uint64_t n = 1; n <= 60; ++n) all.push_back(id(n));
  for (std::uint64_t n = 1; n <= 60; ++n) {
    Batch batch;
    batch.outcomes.push_back({id(n), kNeverExpires, absl::StrCat(n)});
    ASSERT_TRUE(rig.store().Append(batch).ok());
    if (n % 25 == 0) {
      rig.Close();
      ASSERT_EQ(rig.Open(), absl::OkStatus());
    }
    const auto together = rig.store().FindOutcomes(all, Timestamp());
    ASSERT_TRUE(together.ok()) << together.status();
    for (std::uint64_t k = 1; k <= 60; ++k) {
      const auto alone = rig.store().FindOutcome(id(k), Timestamp());
      ASSERT_TRUE(alone.ok()) << alone.status();
      ASSERT_EQ(alone->has_value(), k <= n) << k << " of " << n << DataFault("a command would be done twice");
      ASSERT_EQ((*together)[k - 1].has_value(), k <= n) << k << " of " << n;
    }
  }
}

// Readers in both directions, of heads and of outcomes, while runs move from memory to files.
TEST(Format2Test, ReadersMissNothingDuringIngests) {
  constexpr std::uint64_t kBatches = 600;
  Rig rig(kSmallRuns);
  ASSERT_TRUE(rig.Open().ok());
  std::atomic<std::uint64_t> acknowledged{0};
  std::string wrong;
  std::jthread reader([&] {
    while (acknowledged < kBatches && wrong.empty()) {
      const std::uint64_t before = acknowledged;
      const StreamId stream = StreamOf(before);
      const std::uint64_t expected = (before / 3 + (before % 3 == 0 ? 0 : 1)) * 2;  // what it had then
      for (const Direction direction : {Direction::kForwards, Direction::kBackwards}) {
        std::vector<std::uint64_t> revisions;
        const std::unique_ptr<EventCursor> events = rig.store().ReadStream(stream, Revision(), direction);
        absl::StatusOr<bool> more = false;
        while ((more = events->Next()).ok() && *more) revisions.push_back(events->event().revision.value());
        if (!more.ok()) wrong = more.status().ToString();
        if (direction == Direction::kBackwards) std::reverse(revisions.begin(), revisions.end());
        for (std::size_t i = 0; i < revisions.size(); ++i) {
          if (revisions[i] != i + 1) wrong = absl::StrCat("revision ", revisions[i], " in place of ", i + 1);
        }
        if (revisions.size() < expected) wrong = absl::StrCat(revisions.size(), " revisions of ", expected);
      }
      if (before > 0 && !rig.store().FindOutcome(IdOf(before), Timestamp())->has_value()) {
        wrong = absl::StrCat("no outcome of batch ", before);
      }
    }
  });
  for (std::uint64_t n = 1; n <= kBatches; ++n) {
    ASSERT_TRUE(rig.Append(n, n).ok());
    acknowledged = n;
  }
  reader.join();
  EXPECT_EQ(wrong, "");
  EXPECT_GT(RowsOf(rig.store(), Family::kIndex), 0) << "nothing was ingested";
  EXPECT_EQ(WholeBatches(rig.store(), wrong), static_cast<int>(kBatches)) << wrong;
}

TEST(Format2Test, TheMarkIsTheLastBatchInTheFilesAndOlderRowsGo) {
  Rig rig;
  ASSERT_TRUE(rig.Open().ok());
  ASSERT_TRUE(rig.Append(1, 7).ok());
  EXPECT_EQ(RowsOf(rig.store(), Family::kIndex), 0);
  EXPECT_EQ(RowsOf(rig.store(), Family::kRecent), 7);
  ASSERT_EQ(rig.store().IngestAll(), absl::OkStatus());
  std::string value;
  ASSERT_TRUE(
      rig.store()
          .database()
          .Get(internal::Reading(), rig.store().family(Family::kIndex), internal::ToSlice(internal::kIndexMark), &value)
          .ok());
  const std::optional<internal::CommitRow> mark = internal::ParseCommitValue(value, internal::kIndexMark);
  ASSERT_TRUE(mark.has_value());
  EXPECT_EQ(mark->number, 7u);
  EXPECT_EQ(mark->last, Position(14));
  ASSERT_EQ(rig.store().FlushAll(), absl::OkStatus());
  EXPECT_EQ(RowsOf(rig.store(), Family::kRecent), 1) << "only the last batch is of use";
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  std::string wrong;
  EXPECT_EQ(WholeBatches(rig.store(), wrong), 7) << wrong;
  ASSERT_TRUE(rig.Append(8, 9).ok());
}

TEST(Format2Test, WhatACrashLeftOfAnIngestIsRemoved) {
  Rig rig;
  const std::string folder = absl::StrCat(rig.path(), "/", internal::RunFiles::kFolder);
  std::filesystem::create_directories(folder);
  std::ofstream(folder + "/7.index") << "half a file";
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  EXPECT_TRUE(std::filesystem::is_empty(folder));
}

// RocksDB deletes the files of an ingest whose MANIFEST sync has failed, but the MANIFEST on the disk names them.
std::string CheckAFailedManifestSyncLeavesTheStoreWhole(int nth) {
  Rig rig;
  if (const absl::Status opened = rig.Open(); !opened.ok()) return opened.ToString();
  if (const absl::Status appended = rig.Append(1, 5); !appended.ok()) return appended.ToString();
  std::string manifest;
  for (const auto& entry : std::filesystem::directory_iterator(rig.path())) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with("MANIFEST-")) manifest = name;
  }
  rig.faults().FailSync(nth, manifest);
  if (rig.store().IngestAll().ok()) return "the failed sync was not heard";
  if (rig.Append(6, 6).ok()) return "a write after the failed ingest was not refused";
  std::string wrong;
  if (WholeBatches(rig.store(), wrong) != 5) return "reads do not go on: " + wrong;
  if (const absl::Status opened = rig.Open(); !opened.ok()) return opened.ToString();
  return WholeBatches(rig.store(), wrong) == 5 ? "" : wrong;
}

TEST(Format2Test, AFailedManifestSyncLeavesTheStoreWhole) {
  for (const int nth : {1, 2}) EXPECT_EQ(CheckAFailedManifestSyncLeavesTheStoreWhole(nth), "") << nth;
}

TEST(Format2Test, GoesRedIfTablesAreDeletedAfterAFailedManifestSync) {
  const SeededBug bug("tables_deleted_after_failed_manifest");
  EXPECT_NE(CheckAFailedManifestSyncLeavesTheStoreWhole(2), "");
}

TEST(Format2Test, ATableThatOnlyALaterVersionUsesIsRefusedOnceItHoldsRows) {
  Rig rig;
  ASSERT_TRUE(rig.Open().ok());
  ASSERT_TRUE(
      rig.store().database().Put(rocksdb::WriteOptions(), rig.store().family(Family::kProcesses), "k", "v").ok());
  const absl::Status status = rig.Open();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_NE(status.ToString().find("\"processes\""), std::string::npos) << status;
}

TEST(Format2Test, AMissingRowOfABatchIsDataLoss) {
  Rig rig;
  ASSERT_TRUE(rig.Open().ok());
  ASSERT_TRUE(rig.Append(1, 5).ok());
  ASSERT_TRUE(rig.store()
                  .database()
                  .Delete(rocksdb::WriteOptions(), rig.store().family(Family::kRecent), internal::RecentKey(3))
                  .ok());
  const absl::Status status = rig.Open();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss);
  EXPECT_NE(status.ToString().find("batch 3"), std::string::npos) << status;
}

}  // namespace
}  // namespace daybook::store
