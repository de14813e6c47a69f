#ifndef DAYBOOK_STORE_ROCKS_TESTS_CRASH_WORK_H_
#define DAYBOOK_STORE_ROCKS_TESTS_CRASH_WORK_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <random>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::store {

// What an event store does while it is crashed.
enum class Between { kOpenAgain, kFlush, kFlushOften, kIngest };

inline absl::Status Do(Between between, Rig& rig) {
  if (between == Between::kOpenAgain) return rig.Open();
  return between == Between::kIngest ? rig.store().IngestAll() : rig.store().FlushAll();
}

// Appends with unsynced snapshots between them, and moves what is in memory to files in the middle. Returns how many
// appends were acknowledged.
inline int AppendAndSnapshot(Rig& rig, Between between) {
  constexpr int kAppends = 9;
  if (!rig.Open().ok()) return 0;
  for (int n = 1; n <= kAppends; ++n) {
    if (!rig.Append(n, n).ok()) return n - 1;
    const SnapshotRow snapshot = {StreamOf(n), Revision(1), Position(1), 7, std::string(9000, 's')};
    if (n % 2 == 0 && !rig.store().WriteSnapshots({snapshot}).ok()) return n;
    if ((n == 5 || between == Between::kFlushOften) && !Do(between, rig).ok()) return n;
    if (n == 8 && between == Between::kIngest && !rig.store().IngestAll().ok()) return n;
  }
  return kAppends;
}

// Whether the work got to its end before the crash. A store that does not sync may lose its last batches, unless only
// the process ended.
inline bool CheckAnEventStoreAfter(const Crash& crash, Between between, const internal::RunLimits& limits = {},
                                   Durability durability = Durability::kSynced) {
  Rig rig(limits, durability);
  rig.faults().PowerOffAfter(crash.steps);
  const int acknowledged = AppendAndSnapshot(rig, between);
  const bool at_the_end = !rig.faults().is_off();
  rig.CutPower(crash.left, crash.seed);
  const absl::Status opened = rig.Open();
  EXPECT_TRUE(opened.ok()) << opened << testing::DataFault("a store cannot be opened after a crash");
  if (!opened.ok()) return true;
  std::string wrong;
  const int found = WholeBatches(rig.store(), wrong);
  const bool keeps_all = durability == Durability::kSynced || crash.left == testing::Unsynced::kKept;
  EXPECT_TRUE(found >= (keeps_all ? acknowledged : 0) && found <= acknowledged + 1)
      << found << " of " << acknowledged << ": " << wrong << testing::DataFault("acknowledged batches are missing");
  EXPECT_FALSE(rig.store().index_was_damaged()) << testing::DataFault("a crash has damaged the index");
  EXPECT_TRUE(rig.Append(found + 1, found + 2).ok());
  const absl::Status again = rig.Open();
  EXPECT_TRUE(again.ok()) << again << testing::DataFault("a store cannot be opened after a crash");
  if (!again.ok()) return true;
  EXPECT_EQ(WholeBatches(rig.store(), wrong), found + 2) << wrong << testing::DataFault("batches are missing");
  return at_the_end;
}

// The same work with each of its sampled syncs failing in turn.
inline void CheckFailedSyncs(Between between) {
  Rig whole;
  ASSERT_EQ(AppendAndSnapshot(whole, between), 9);
  for (const std::uint64_t syncs_before : SampleBelow(whole.faults().syncs(""), 12)) {
    if (::testing::Test::HasFailure()) return;
    const int nth = static_cast<int>(syncs_before) + 1;
    SCOPED_TRACE(absl::StrCat("sync ", nth));
    Rig rig;
    rig.faults().FailSync(nth, "");
    const int acknowledged = AppendAndSnapshot(rig, between);
    rig.CutPower(nth % 2 == 0 ? testing::Unsynced::kKept : testing::Unsynced::kHoles, Seed() + nth);
    const absl::Status opened = rig.Open();
    ASSERT_TRUE(opened.ok()) << opened << testing::DataFault("a store cannot be opened after a failed sync");
    std::string wrong;
    const int found = WholeBatches(rig.store(), wrong);
    EXPECT_TRUE(found == acknowledged || found == acknowledged + 1)
        << found << " of " << acknowledged << ": " << wrong << testing::DataFault("acknowledged batches are missing");
  }
}

// A disk that fills up after `space` more bytes, gets space again, and a process that is killed at some moment
// afterwards. `space` grows by random steps of at most `step_max`, up to `space_max`. Without kEveryCrash, the
// steps are longer.
inline void CheckFullDisks(std::uint64_t space_max, std::uint64_t step_max, const internal::RunLimits& limits = {}) {
  std::mt19937_64 random(Seed());
  if (!kEveryCrash) step_max *= kSampleRatio;
  for (std::uint64_t space = 0; space < space_max && !::testing::Test::HasFailure(); space += 1 + random() % step_max) {
    SCOPED_TRACE(absl::StrCat("space for ", space, " bytes"));
    Rig rig(limits);
    ASSERT_TRUE(rig.Open().ok());
    rig.faults().SetSpaceLeft(space);
    int acknowledged = 0;
    while (rig.Append(acknowledged + 1, acknowledged + 1).ok()) ++acknowledged;
    rig.faults().SetSpaceLeft(std::nullopt);
    rig.faults().PowerOffAfter(random() % 20);  // closing the store may still write
    rig.CutPower(testing::Unsynced::kKept);
    const absl::Status opened = rig.Open();
    ASSERT_TRUE(opened.ok()) << opened << testing::DataFault("a store cannot be opened after a full disk");
    std::string wrong;
    const int found = WholeBatches(rig.store(), wrong);
    EXPECT_TRUE(found == acknowledged || found == acknowledged + 1)
        << found << " of " << acknowledged << ": " << wrong << testing::DataFault("acknowledged batches are missing");
    EXPECT_FALSE(rig.store().index_was_damaged()) << testing::DataFault("a full disk has damaged the index");
  }
}

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_TESTS_CRASH_WORK_H_
