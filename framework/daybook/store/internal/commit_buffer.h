#ifndef DAYBOOK_STORE_INTERNAL_COMMIT_BUFFER_H_
#define DAYBOOK_STORE_INTERNAL_COMMIT_BUFFER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/store/event_store.h"

// A chain is the sequence of a process's commits, in all partitions, as one stream of bytes.
// docs/internals/formats/backup.md describes its encoding.
namespace daybook::store::internal {

// In a checkpoint: the ChainPlace at which the logs were copied.
inline constexpr char kChainPlaceFile[] = "chain-place";

// Smaller steps of the wall clock go unnoticed. Clock::System() itself can be off by a tenth of a second.
inline constexpr absl::Duration kClockStepMin = absl::Milliseconds(250);

// What a chain's id says about its process.
struct ChainOrigin {
  std::string process;        // a random id
  absl::Duration clock_step;  // the sum of the wall clock's steps between the process's start and the chain's

  // nullopt for a chain of release 0.5.0, which can span a step.
  static std::optional<ChainOrigin> Of(std::string_view chain);
};

// A point between two commits. Those before `offset` have a time up to `time`, and all others a later one.
struct ChainPlace {
  std::string chain;  // its id
  std::uint64_t offset = 0;
  Timestamp time;

  std::string ToString() const;
  static std::optional<ChainPlace> Parse(std::string_view text);
};

struct ChainCommit {
  Timestamp time;
  PartitionId partition;
  std::string_view batch;  // see batch_encoding.h
};

// Removes the first commit from a part of a chain. nullopt: it is incomplete.
std::optional<ChainCommit> ConsumeCommit(std::string_view& commits);

// Holds the end of a chain in memory until a backup has stored it.
//
// Thread safety: every method from any thread.
// Invariants:
//   1. Add never waits for a reader. If the buffer is full, it discards everything and starts a new chain.
//   2. Times increase along a chain, and keep pace with the monotonic clock. A clock step starts a new chain.
//   3. The lag is zero only if a base backup and all commits after it are stored.
class CommitBuffer {
 public:
  static constexpr std::size_t kBytesMax = std::size_t{64} << 20;

  enum class Base : std::uint8_t { kPending, kStored, kRefused };
  struct Backlog {
    std::uint64_t begin = 0;  // the first offset that can be read
    ChainPlace end;
    absl::Duration age;  // of the commit at `begin`
  };

  // The clock outlives the buffer.
  explicit CommitBuffer(const Clock& clock, std::size_t bytes_max = kBytesMax);

  void Add(PartitionId partition, const Batch& batch, const Appended& appended);

  ChainPlace End();
  Backlog backlog();
  // Returns up to `bytes_max` bytes; nullopt if the buffer does not have this offset.
  std::optional<std::string> Read(std::string_view chain, std::uint64_t offset, std::size_t bytes_max) const;
  // Drops the commits before `offset`, which a backup has stored. It ignores an earlier chain.
  void Release(std::string_view chain, std::uint64_t offset, Base base);

  // The age of the oldest commit that cannot be restored. Those of an earlier process count from this one's start,
  // or from `lag` ago if InheritLag was called.
  absl::Duration Lag() const;
  void InheritLag(absl::Duration lag);
  // Returns whether all commits became restorable in time.
  bool AwaitRestorable(absl::Duration timeout) const;

 private:
  struct Added {
    std::uint64_t end;  // the offset after the commit
    absl::Duration at;  // monotonic
  };

  void StartChain() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Reads the wall clock, and starts a new chain if it has been stepped.
  Timestamp ReadClock() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  ChainPlace EndLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsRestorable() const ABSL_SHARED_LOCKS_REQUIRED(mu_) { return !gap_since_ && added_.empty(); }

  const Clock& clock_;
  const std::size_t bytes_max_;
  const std::string process_;
  const absl::Duration first_clock_offset_;  // the wall clock minus the monotonic one

  mutable absl::Mutex mu_;
  absl::Duration clock_offset_ ABSL_GUARDED_BY(mu_) = first_clock_offset_;
  std::string chain_ ABSL_GUARDED_BY(mu_);
  std::uint64_t begin_ ABSL_GUARDED_BY(mu_) = 0;
  std::deque<char> bytes_ ABSL_GUARDED_BY(mu_);
  std::deque<Added> added_ ABSL_GUARDED_BY(mu_);
  Timestamp last_time_ ABSL_GUARDED_BY(mu_);
  std::optional<absl::Duration> gap_since_ ABSL_GUARDED_BY(mu_);  // set while commits before begin_ need a base
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_COMMIT_BUFFER_H_
