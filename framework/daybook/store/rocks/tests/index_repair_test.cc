// Damage in the files that runs were written to. The index is rebuilt from the log. Outcomes are stored in no other
// place, so their damage is reported.
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/metadata.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/internal/index_damage.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::store {
namespace {

using internal::Family;
using testing::DataFault;

constexpr internal::RunLimits kDamagedRuns = {.sealed_at = 16, .writers_wait = 32};
constexpr int kInFiles = 20;  // batches
constexpr int kRepairBatches = 23;

// A closed store whose first batches are in files.
class DamagedRig : public Rig {
 public:
  explicit DamagedRig(Family family) : Rig(kDamagedRuns) {
    EXPECT_EQ(Open(), absl::OkStatus());
    EXPECT_EQ(Append(1, kInFiles), absl::OkStatus());
    EXPECT_EQ(store().FlushAll(), absl::OkStatus());
    EXPECT_EQ(Append(kInFiles + 1, kRepairBatches), absl::OkStatus());
    std::vector<rocksdb::LiveFileMetaData> all;
    store().database().GetLiveFilesMetaData(&all);
    for (const rocksdb::LiveFileMetaData& file : all) {
      if (file.column_family_name == internal::kFamilyNames[static_cast<std::size_t>(family)]) {
        files_.push_back(path() + file.name);
      }
    }
    EXPECT_FALSE(files_.empty());
    Close();
  }

  const std::string& file(std::size_t n) const { return files_[n % files_.size()]; }
  bool remembers_damage() const { return std::filesystem::exists(path() + "/" + internal::IndexDamage::kFileName); }

 private:
  std::vector<std::string> files_;
};

// The lowest bit of a byte. RocksDB 7.8 looks at the properties of a table before it has checked them. A build with
// asserts, such as Debian's, then ends the process if the highest bit of one of the bytes is wrong.
void FlipBit(const std::string& path, std::uint64_t offset) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  file.seekg(static_cast<std::streamoff>(offset));
  const char byte = static_cast<char>(file.get() ^ 1);
  file.seekp(static_cast<std::streamoff>(offset));
  file.put(byte);
}

// Opens the store and reads all of it, up to twice: the first time may find the damage.
void CheckIsRepaired(DamagedRig& rig) {
  std::string wrong;
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  if (WholeBatches(rig.store(), wrong) != kRepairBatches) {
    EXPECT_TRUE(absl::StrContains(wrong, "Open the store again")) << wrong << DataFault("a wrong answer");
    EXPECT_TRUE(rig.remembers_damage());
    ASSERT_EQ(rig.Open(), absl::OkStatus());
    EXPECT_TRUE(rig.store().index_was_damaged());
  }
  EXPECT_EQ(WholeBatches(rig.store(), wrong), kRepairBatches) << wrong;
  EXPECT_FALSE(rig.remembers_damage());
  ASSERT_EQ(rig.Append(kRepairBatches + 1, kRepairBatches + 10), absl::OkStatus());
  ASSERT_EQ(rig.Open(), absl::OkStatus());
  EXPECT_FALSE(rig.store().index_was_damaged());
  EXPECT_EQ(WholeBatches(rig.store(), wrong), kRepairBatches + 10) << wrong;
}

TEST(IndexRepairTest, AFlippedBitAnywhereInTheIndexIsRepaired) {
  std::mt19937_64 random(Seed());
  for (int round = 0; round < SampledRounds(25) && !HasFailure(); ++round) {
    DamagedRig rig(Family::kIndex);
    const std::string& file = rig.file(random());
    const std::uint64_t offset = random() % std::filesystem::file_size(file);
    SCOPED_TRACE(absl::StrCat("byte ", offset, " of ", std::filesystem::file_size(file)));
    FlipBit(file, offset);
    CheckIsRepaired(rig);
  }
}

TEST(IndexRepairTest, AFileOfTheIndexThatIsMissingOrCutShortIsRepaired) {
  for (const std::uint64_t left : {0, 100, 1000}) {
    DamagedRig rig(Family::kIndex);
    std::filesystem::resize_file(rig.file(0), left);
    CheckIsRepaired(rig);
  }
  DamagedRig rig(Family::kIndex);
  std::filesystem::remove(rig.file(0));
  CheckIsRepaired(rig);
}

TEST(IndexRepairTest, WhatACompactionFindsIsRepaired) {
  DamagedRig rig(Family::kIndex);
  FlipBit(rig.file(0), 5);
  // Without a file of its own, the mark would be read when the store opens.
  if (rig.Open().ok() && !rig.store().index_was_damaged()) {
    EXPECT_FALSE(rig.store().CompactAll().ok());
    EXPECT_TRUE(rig.remembers_damage());
  }
  CheckIsRepaired(rig);
}

TEST(IndexRepairTest, ACrashDuringTheRepairLosesNothing) {
  const auto damage = [](DamagedRig& rig) { std::filesystem::remove(rig.file(0)); };
  DamagedRig whole(Family::kIndex);
  damage(whole);
  const std::uint64_t before = whole.faults().operations();
  ASSERT_EQ(whole.Open(), absl::OkStatus());
  CrashHereAndThere(25, whole.faults().operations() - before, [&](const Crash& crash) {
    DamagedRig rig(Family::kIndex);
    damage(rig);
    rig.faults().PowerOffAfter(crash.steps);
    const absl::Status opened = rig.Open();
    EXPECT_TRUE(opened.ok() || rig.faults().is_off()) << opened;
    rig.CutPower(crash.left, crash.seed);
    CheckIsRepaired(rig);
  });
}

TEST(IndexRepairTest, DamagedOutcomesAreReportedAndNeverServed) {
  std::mt19937_64 random(Seed());
  int reported = 0;
  for (int round = 0; round < 25 && !HasFailure(); ++round) {
    DamagedRig rig(Family::kOutcomes);
    const std::string& file = rig.file(random());
    const std::uint64_t offset = random() % std::filesystem::file_size(file);
    SCOPED_TRACE(absl::StrCat("byte ", offset, " of ", std::filesystem::file_size(file)));
    FlipBit(file, offset);
    const absl::Status opened = rig.Open();
    EXPECT_TRUE(opened.ok() || absl::IsDataLoss(opened)) << opened;
    reported += opened.ok() ? 0 : 1;
    for (int n = 1; n <= kRepairBatches && opened.ok(); ++n) {
      const absl::StatusOr<std::optional<OutcomeRow>> outcome = rig.store().FindOutcome(IdOf(n), Timestamp());
      if (outcome.ok()) {
        ASSERT_TRUE(outcome->has_value()) << n << DataFault("an outcome is forgotten");
        EXPECT_EQ((*outcome)->value, absl::StrCat(n)) << DataFault("another outcome");
      } else {
        EXPECT_TRUE(absl::IsDataLoss(outcome.status())) << outcome.status();
        ++reported;
      }
    }
    EXPECT_FALSE(rig.remembers_damage()) << "the index is whole";
  }
  EXPECT_GT(reported, 0);
}

}  // namespace
}  // namespace daybook::store
