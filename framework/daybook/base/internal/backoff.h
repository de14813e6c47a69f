#ifndef DAYBOOK_BASE_INTERNAL_BACKOFF_H_
#define DAYBOOK_BASE_INTERNAL_BACKOFF_H_

#include <algorithm>
#include <random>

#include "absl/time/time.h"

namespace daybook::internal {

// Exponential backoff with jitter, so that clients that fail together do not retry together.
//
//   Backoff backoff(absl::Milliseconds(50), absl::Seconds(5));
//   while (!Attempt().ok()) Wait(backoff.Next());
//
// Thread safety: one thread at a time.
class Backoff {
 public:
  Backoff(absl::Duration first, absl::Duration max) : first_(std::min(first, max)), max_(max), limit_(first_) {}

  // Returns a random delay between half of the current limit and the limit, which then doubles up to `max`.
  absl::Duration Next() {
    const absl::Duration delay = limit_ * std::uniform_real_distribution<double>(0.5, 1)(random_);
    limit_ = std::min(limit_ * 2, max_);
    return delay;
  }

  // Restores the first limit. Call it after progress.
  void Reset() { limit_ = first_; }

 private:
  absl::Duration first_;
  absl::Duration max_;
  absl::Duration limit_;
  std::minstd_rand random_{std::random_device()()};
};

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_BACKOFF_H_
