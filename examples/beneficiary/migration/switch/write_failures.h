#ifndef BENEFICIARY_MIGRATION_SWITCH_WRITE_FAILURES_H_
#define BENEFICIARY_MIGRATION_SWITCH_WRITE_FAILURES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "beneficiary/migration/switch/internal/outage.h"
#include "beneficiary/migration/switch/mode.h"
#include "daybook/base/clock.h"

namespace beneficiary::switching {

// How a write ended.
struct WriteResult {
  enum class Kind : std::uint8_t {
    kSucceeded,
    kRejected,  // 4xx: the caller's mistake, which proves neither that writes work nor that they fail
    kFailed,    // 5xx, or no response
  };
  Kind kind = Kind::kSucceeded;
  std::string cause = {};  // of kFailed
};

// Decides from the latest writes whether the writes to a side fail, and logs when failures begin and end.
//
//   failures.Add(Side::kDaybook, {WriteResult::Kind::kFailed, "it answered 503"});
//   if (const auto failing = failures.Of(Side::kDaybook)) …
//
// A side is failing if its last two writes failed, or if failures came back twice after a success within the last
// kWindow writes. So one success ends an outage, but does not hide intermittent failures. A side is no longer failing
// kExpiry after its last failure.
//
// Thread safety: every method from any thread.
class WriteFailures {
 public:
  static constexpr std::size_t kWindow = 20;
  static constexpr absl::Duration kExpiry = absl::Minutes(5);

  struct Failing {
    std::size_t failed = 0;  // of the last `writes`
    std::size_t writes = 0;
    std::string cause;      // of the last failure
    std::string next_step;  // if nothing else is known about the side
  };

  // `addresses`: where the sides take writes, by Side. `clock` outlives it.
  WriteFailures(const std::array<std::string, 2>& addresses, const daybook::Clock& clock);

  void Add(Side side, const WriteResult& result);
  // Forgets the failures of a side, because their cause is gone.
  void Forget(Side side);
  std::optional<Failing> Of(Side side) const;

 private:
  struct Latest {
    std::deque<bool> failed;  // the newest last
    std::string cause;
    absl::Duration failed_at;
  };

  const std::array<std::string, 2> next_steps_;
  const daybook::Clock& clock_;
  std::array<internal::Outage, 2> outages_;

  mutable absl::Mutex mu_;
  std::array<Latest, 2> latest_ ABSL_GUARDED_BY(mu_);
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_WRITE_FAILURES_H_
