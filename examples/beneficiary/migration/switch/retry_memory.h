#ifndef BENEFICIARY_MIGRATION_SWITCH_RETRY_MEMORY_H_
#define BENEFICIARY_MIGRATION_SWITCH_RETRY_MEMORY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "beneficiary/migration/switch/internal/outage.h"
#include "beneficiary/migration/switch/mode.h"
#include "daybook/base/clock.h"

namespace beneficiary::switching {

// Remembers to which side a write with an Idempotency-Key went first, so that its retries go there too: the other side
// would carry it out once more. Kept over restarts in DIRECTORY/retries, and the older ones in retries.old.
//
//   Side side = memory.SideOf("POST /beneficiaries EBPCLI000042 key-1", Side::kDaybook);   // kBos if it went there
//
// Thread safety: every method from any thread. Each call may write 34 bytes, without a sync.
// Invariant: a key is kept for at least `kept`, unless more than `keys_max` others came after it. Memory and disk hold
// twice as many at most.
class RetryMemory {
 public:
  struct Limits {
    absl::Duration kept = absl::Hours(12);
    std::size_t keys_max = 250'000;
  };

  // kUnavailable: a file cannot be read or written; kDataLoss: it is damaged.
  static absl::StatusOr<std::unique_ptr<RetryMemory>> Open(const std::string& directory, const daybook::Clock& clock,
                                                           Limits limits);
  static absl::StatusOr<std::unique_ptr<RetryMemory>> Open(const std::string& directory, const daybook::Clock& clock) {
    return Open(directory, clock, Limits());
  }
  ~RetryMemory();

  // Where `attempt` went first. If that is not known, it goes to `side` now, and that is remembered.
  Side SideOf(std::string_view attempt, Side side);

 private:
  using Key = std::array<std::uint8_t, 16>;
  struct Part {
    daybook::Timestamp since;
    absl::flat_hash_map<Key, Side> sides;
  };

  RetryMemory(std::string path, const daybook::Clock& clock, Limits limits)
      : path_(std::move(path)), clock_(clock), limits_(limits) {}
  // What the file holds; an empty part if there is none.
  absl::StatusOr<Part> Read(const std::string& path) const;
  absl::Status OpenFile() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status Add(const Key& key, Side side) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::string path_;
  const daybook::Clock& clock_;
  const Limits limits_;

  absl::Mutex mu_;
  Part old_ ABSL_GUARDED_BY(mu_);
  Part new_ ABSL_GUARDED_BY(mu_);
  int file_ ABSL_GUARDED_BY(mu_) = -1;
  internal::Outage outage_;
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_RETRY_MEMORY_H_
