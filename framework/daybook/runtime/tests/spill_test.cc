// States that leave the cache, and come back from the spill file or from the log.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/types.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/load_state.h"
#include "daybook/runtime/internal/spill_file.h"
#include "daybook/runtime/internal/state_cache.h"
#include "daybook/runtime/partition.h"
#include "daybook/runtime/snapshot_policy.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/passing_store.h"
#include "daybook/store/event_store.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::runtime {
namespace {

using internal::SpillFile;

std::uint64_t SpillSeed() {
  const int given = GTEST_FLAG_GET(random_seed);
  const std::uint64_t seed = given != 0 ? static_cast<std::uint64_t>(given) : std::random_device()() % 1'000'000 + 1;
  std::cout << "the same again: --gtest_random_seed=" << seed << "\n";
  return seed;
}

// The descriptors of this process's files in `directory`. Segments have no name.
std::vector<int> SegmentsIn(const testing::TemporaryDirectory& directory) {
  const std::string prefix = std::filesystem::canonical(directory.path()).string() + "/";
  std::vector<int> files;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    if (!std::filesystem::read_symlink(entry, closed).string().starts_with(prefix)) continue;
    files.push_back(std::stoi(entry.path().filename()));
  }
  return files;
}

class SpillFileTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kBytesMax = 64 * 1024;

  static std::string ValueOf(int n) { return absl::StrCat(n, std::string(1000, 'x')); }
  void PutRange(int first, int end) {
    for (int n = first; n < end; ++n) spill_.Put(absl::StrCat(n), ValueOf(n));
  }
  // Takes the values, and returns how many were found, and how many of those were altered.
  std::pair<int, int> TakeRange(int first, int end) {
    std::pair<int, int> counts;
    for (int n = first; n < end; ++n) {
      const std::optional<std::string_view> value = spill_.Take(absl::StrCat(n));
      counts.first += value.has_value();
      counts.second += value.has_value() && *value != ValueOf(n);
    }
    return counts;
  }
  void DamageSegments() {
    for (const int file : SegmentsIn(directory_)) EXPECT_EQ(pwrite(file, "?", 1, 500), 1);
  }

  const testing::TemporaryDirectory directory_;
  testing::FakeClock clock_;
  SpillFile spill_{directory_.path(), kBytesMax, clock_};
};

TEST_F(SpillFileTest, ReturnsTheLastValueOrNoneAndKeepsItsLimit) {
  std::mt19937_64 random(SpillSeed());
  std::map<std::string, std::string> last;
  int found = 0;
  for (int step = 0; step < 5000; ++step) {
    const std::string key = absl::StrCat(random() % 300);
    if (random() % 3 != 0) {
      last[key] = absl::StrCat(step, std::string(random() % 20 == 0 ? kBytesMax : random() % 600, 'x'));
      spill_.Put(key, last[key]);
    } else if (const std::optional<std::string_view> value = spill_.Take(key)) {
      ASSERT_EQ(*value, last[key]) << testing::DataFault("an outdated value");
      ++found;
    }
  }
  EXPECT_GT(found, 200);
  off_t bytes = 0;
  for (const int file : SegmentsIn(directory_)) bytes += lseek(file, 0, SEEK_END);
  EXPECT_GT(bytes, kBytesMax / 2);
  EXPECT_LE(bytes, kBytesMax);
  EXPECT_TRUE(std::filesystem::is_empty(directory_.path()));
}

TEST_F(SpillFileTest, ItsIndexGrowsWithTheKeysAndNotWithTheLimit) {
  const auto peak_kib = [] {
    rusage usage = {};
    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_maxrss;
  };
  const auto before = peak_kib();
  SpillFile(directory_.path(), std::uint64_t{16} << 30U, clock_).Put("key", "value");
  EXPECT_LT(peak_kib() - before, 64 * 1024);

  constexpr int kKeys = 20'000;
  SpillFile growing(directory_.path(), std::uint64_t{64} << 20U, clock_);
  for (int n = 0; n < kKeys; ++n) growing.Put(absl::StrCat(n), absl::StrCat(-n));
  int found = 0;
  for (int n = 0; n < kKeys; ++n) found += growing.Take(absl::StrCat(n)) == absl::StrCat(-n) ? 1 : 0;
  EXPECT_GT(found, kKeys * 98 / 100);
}

TEST_F(SpillFileTest, DropsOldSegmentsEvenIfNothingIsWritten) {
  PutRange(0, 8);
  clock_.Advance(SpillFile::kAgeMax - absl::Hours(1));
  PutRange(8, 16);
  clock_.Advance(absl::Hours(1));
  spill_.Trim();
  EXPECT_EQ(TakeRange(0, 8), std::pair(0, 0));
  EXPECT_EQ(TakeRange(8, 16), std::pair(8, 0));
  clock_.Advance(SpillFile::kAgeMax);
  spill_.Trim();
  EXPECT_TRUE(SegmentsIn(directory_).empty());
}

TEST_F(SpillFileTest, ADamagedOrShortenedFileReturnsNothing) {
  PutRange(0, 16);
  DamageSegments();
  EXPECT_EQ(TakeRange(0, 16), std::pair(0, 0)) << testing::DataFault("damaged bytes were used");
  clock_.Advance(SpillFile::kPauseAfterError);
  PutRange(0, 16);
  for (const int file : SegmentsIn(directory_)) ASSERT_EQ(ftruncate(file, 100), 0);
  EXPECT_EQ(TakeRange(0, 16), std::pair(0, 0)) << testing::DataFault("missing bytes were used");
}

TEST_F(SpillFileTest, GoesRedWithoutTheChecksum) {
  const testing::SeededBug bug("spill_checksum_unchecked");
  PutRange(0, 16);
  DamageSegments();
  EXPECT_GT(TakeRange(0, 16).second, 0);
}

TEST_F(SpillFileTest, AFailedWriteFreesTheFilesUntilThePauseIsOver) {
  PutRange(0, 6);
  const int full = open("/dev/full", O_RDWR | O_CLOEXEC);
  for (const int file : SegmentsIn(directory_)) ASSERT_EQ(dup2(full, file), file);
  close(full);
  PutRange(6, 16);
  EXPECT_TRUE(SegmentsIn(directory_).empty());
  EXPECT_EQ(TakeRange(0, 16), std::pair(0, 0));
  clock_.Advance(SpillFile::kPauseAfterError);
  PutRange(0, 16);
  EXPECT_EQ(TakeRange(0, 16), std::pair(16, 0));
}

class ReplayCounter final : public PassingStore {
 public:
  using PassingStore::PassingStore;
  std::unique_ptr<store::EventCursor> ReadStream(const StreamId& stream, Revision from,
                                                 store::Direction direction) override {
    ++replays;
    return PassingStore::ReadStream(stream, from, direction);
  }
  std::atomic<int> replays = 0;
};

// A partition whose cache keeps nothing that is durable.
class SpilledStateTest : public RuntimeTest {
 protected:
  void SetUp() override { Start(directory_.path()); }
  void Start(const std::string& spill_directory) {
    PartitionOptions options = Options();
    options.state_cache_bytes_max = 0;
    options.spill_directory = spill_directory;
    options.spill_bytes_max = 1 << 20;
    accounts_.reset();
    partition_.reset();
    partition_ = Partition::Start(options, counter_, gate_).value();
    accounts_.emplace(*partition_);
  }

  // Executor::Load would read the log instead.
  bool DeciderHasBalance(std::string_view key, std::int64_t balance) {
    std::int64_t seen = -1;
    const auto guard = [&](const pb::AccountState& state) {
      seen = state.balance();
      return absl::CancelledError("only looking");
    };
    Answers answers;
    accounts_->ExecuteGuarded(key, Open(), {}, guard, answers.Named(""));
    answers.Wait(1);
    return seen == balance;
  }

  bool IsRightAfterEvolveThrew() {
    EXPECT_TRUE(Do("a", Open()).ok());
    EXPECT_FALSE(Do("a", Deposit(5, "throw in evolve")).ok());
    return DeciderHasBalance("a", 0);
  }

  const testing::TemporaryDirectory directory_;
  ReplayCounter counter_{*store_};
};

TEST_F(SpilledStateTest, EvictedStatesAreNotReplayed) {
  std::mt19937_64 random(SpillSeed());
  std::vector<std::int64_t> balances(20);
  for (std::size_t n = 0; n < balances.size(); ++n) ASSERT_TRUE(Do(absl::StrCat(n), Open()).ok());
  for (int step = 0; step < 500; ++step) {
    const std::size_t n = random() % balances.size();
    balances[n] += step;
    Send("", absl::StrCat(n), Deposit(step, "note"));
    if (random() % 5 == 0) answers_.Wait(step + 1);
  }
  answers_.Wait(500);
  for (std::size_t n = 0; n < balances.size(); ++n) {
    EXPECT_TRUE(DeciderHasBalance(absl::StrCat(n), balances[n])) << testing::DataFault("a wrong state");
  }
  EXPECT_GT(partition_->stats().states_loaded, 2 * balances.size());
  EXPECT_EQ(counter_.replays, 0);
}

TEST_F(SpilledStateTest, SnapshotsAreStillTaken) {
  ASSERT_TRUE(Do("a", Open()).ok());
  for (int i = 0; i < 15; ++i) ASSERT_TRUE(Do("a", Deposit(1, "", 10)).ok());
  partition_->Stop(absl::InfiniteDuration());
  EXPECT_EQ(partition_->stats().snapshots_written, 1);
}

TEST_F(SpilledStateTest, AStateInWhichUserCodeThrewIsNotKept) {
  EXPECT_TRUE(IsRightAfterEvolveThrew()) << testing::DataFault("a broken state was used");
}

TEST_F(SpilledStateTest, GoesRedWhenABrokenStateIsSpilled) {
  const testing::SeededBug bug("broken_state_spilled");
  EXPECT_FALSE(IsRightAfterEvolveThrew());
}

TEST_F(SpilledStateTest, NothingOutlivesAPoisonedPartition) {
  ASSERT_TRUE(Do("a", Open()).ok());
  ASSERT_TRUE(Do("a", Deposit(1)).ok());
  gate_.Fail(GatedCommitPoint::Failure::kBeforeWriting);
  EXPECT_FALSE(Do("a", Deposit(10)).ok());
  EXPECT_FALSE(Do("a", Deposit(100)).ok());
  gate_.Fail(GatedCommitPoint::Failure::kNone);
  Start(directory_.path());
  EXPECT_TRUE(SegmentsIn(directory_).empty());
  EXPECT_TRUE(DeciderHasBalance("a", 1)) << testing::DataFault("a state that was not durable");
}

TEST_F(SpilledStateTest, ANewTermSeesWhatAnotherLeaderWrote) {
  ASSERT_TRUE(Do("a", Open()).ok());
  ASSERT_TRUE(Do("b", Open()).ok());
  Start("");
  ASSERT_TRUE(Do("a", Deposit(7)).ok());
  Start(directory_.path());
  EXPECT_TRUE(DeciderHasBalance("a", 7)) << testing::DataFault("a state of an earlier term");
}

TEST_F(SpilledStateTest, WithoutAUsableDirectoryStatesAreReplayed) {
  Start(directory_.path() + "/missing");
  ASSERT_TRUE(Do("a", Open()).ok());
  ASSERT_TRUE(Do("a", Deposit(7)).ok());
  EXPECT_TRUE(DeciderHasBalance("a", 7));
  EXPECT_GT(counter_.replays, 0);
}

struct AccountWithAnotherFold : Account {
  static constexpr int kFoldVersion = 2;
};

// The log has an account with a balance of 7 at revision 2 and position 2.
class SpilledMismatchTest : public RuntimeTest {
 protected:
  // Spills a balance of 1000 with this head, and returns the balance that is loaded with `ops`.
  std::int64_t LoadAfterSpilling(const store::StreamHead& head, const internal::AggregateOps& ops) {
    if (Do("a", Open())->result == Result::kCommitted) {
      EXPECT_TRUE(Do("a", Deposit(7)).ok());
    }
    internal::StateCache cache(
        {.state_cache_bytes_max = 0, .spill_directory = directory_.path(), .spill_bytes_max = 1 << 20});
    internal::CachedState state = {StreamId("account", "a"), &ops_, ops_.NewState(), head.revision, head.position};
    internal::TypedOps<Account>::Of(*state.state).set_balance(1000);
    state.fingerprint = ops_.state_fingerprint();
    cache.Insert(std::move(state));
    cache.Shrink(0, [](internal::CachedState& /*state*/) {});
    return internal::TypedOps<Account>::Of(*cache.Load(*store_, ops, StreamId("account", "a"))->state).balance();
  }

  const testing::TemporaryDirectory directory_;
  const internal::TypedOps<Account> ops_{SnapshotPolicy::Never(), {}};
};

TEST_F(SpilledMismatchTest, AStateIsUsedOnlyWithTheSameHeadAndFingerprint) {
  EXPECT_EQ(LoadAfterSpilling({Revision(2), Position(2)}, ops_), 1000);
  EXPECT_EQ(LoadAfterSpilling({Revision(1), Position(1)}, ops_), 7) << testing::DataFault("behind the log");
  EXPECT_EQ(LoadAfterSpilling({Revision(3), Position(3)}, ops_), 7) << testing::DataFault("ahead of the log");
  EXPECT_EQ(LoadAfterSpilling({Revision(2), Position(5)}, ops_), 7) << testing::DataFault("of another log");
  const internal::TypedOps<AccountWithAnotherFold> refolded(SnapshotPolicy::Never(), {});
  EXPECT_EQ(LoadAfterSpilling({Revision(2), Position(2)}, refolded), 7) << testing::DataFault("of another fold");
}

TEST_F(SpilledMismatchTest, GoesRedWhenTheHeadIsNotCompared) {
  const testing::SeededBug bug("spilled_head_unchecked");
  EXPECT_EQ(LoadAfterSpilling({Revision(1), Position(1)}, ops_), 1000);
}

}  // namespace
}  // namespace daybook::runtime
