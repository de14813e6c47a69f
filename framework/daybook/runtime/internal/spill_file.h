#ifndef DAYBOOK_RUNTIME_INTERNAL_SPILL_FILE_H_
#define DAYBOOK_RUNTIME_INTERNAL_SPILL_FILE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/periodic_task.h"

namespace daybook::runtime::internal {

// A cache of values on disk, by key. Values are appended to segments, without a sync, and the oldest segment is dropped
// when it is too old or the size limit is reached. The segments are files without a name: no backup or copy sees them,
// and the system frees them when the process ends, however it ends.
//
//   spill.Put("payee/7", bytes);
//   std::optional<std::string_view> bytes = spill.Take("payee/7");
//
// Thread safety: Put and Take from one thread at a time; the others from any thread.
// Invariants:
//   1. Take returns the bytes of the key's last Put, or nothing. Any value may be lost at any time.
//   2. After a disk error, or when the disk is nearly full, all segments are dropped, and none is written for a while.
class SpillFile {
 public:
  // Outdated values may hold personal data that has since been removed from the state.
  static constexpr absl::Duration kAgeMax = absl::Hours(24);
  static constexpr absl::Duration kPauseAfterError = absl::Minutes(1);

  // Uses no file until the first Put. Its index in memory grows with the number of keys, up to 1/32 of `bytes_max`.
  SpillFile(std::string directory, std::uint64_t bytes_max, const Clock& clock);
  ~SpillFile();

  void Put(std::string_view key, std::string_view value);
  // Removes the value, and returns it. The view is valid until the next Take.
  std::optional<std::string_view> Take(std::string_view key);

  void Clear();
  // Drops segments that are too old, and all if the disk is nearly full. A background thread calls it regularly.
  void Trim();

 private:
  class Segment;
  // Offsets count all bytes that were ever put, so a place in a dropped segment is never mistaken for another.
  struct Place {
    std::uint64_t offset = 0;
    std::uint32_t size = 0;  // 0 = free
    std::uint32_t tag = 0;   // of the key's hash
  };
  static constexpr std::size_t kBucketPlaces = 8;
  struct alignas(64) Bucket {
    std::array<Place, kBucketPlaces> places;
  };

  // The key's place; otherwise the one that is least worth keeping.
  Place& PlaceOf(std::uint32_t tag) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Doubles the index if it is a third full and below its limit.
  void GrowIndex() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Makes sure that the last segment can take `size` more bytes. False if it cannot.
  bool MakeRoom(std::size_t size) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status AddSegment() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status CheckFreeSpace() const;
  // Returns whether `status` is OK. If not, drops everything and pauses.
  bool Check(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::string directory_;
  const std::uint64_t bytes_max_;
  const Clock& clock_;

  absl::Mutex mu_;
  std::deque<std::unique_ptr<Segment>> segments_ ABSL_GUARDED_BY(mu_);  // oldest first
  std::vector<Bucket> index_ ABSL_GUARDED_BY(mu_);
  std::size_t places_used_ ABSL_GUARDED_BY(mu_) = 0;
  std::uint64_t end_ ABSL_GUARDED_BY(mu_) = 0;  // the offset of the next record
  std::string record_ ABSL_GUARDED_BY(mu_);     // that Take has read
  std::optional<absl::Duration> failed_at_ ABSL_GUARDED_BY(mu_);

  std::optional<daybook::internal::PeriodicTask> trimmer_;  // from the first Put on
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_SPILL_FILE_H_
