#ifndef BENEFICIARY_MIGRATION_SWITCH_LATENCY_HISTOGRAM_H_
#define BENEFICIARY_MIGRATION_SWITCH_LATENCY_HISTOGRAM_H_

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "absl/time/time.h"

namespace beneficiary::switching {

// How long answers took, in 16 buckets for each power of ten from 10 us to 100 s: 15 % wide, 450 bytes.
//
//   LatencyHistogram latencies;
//   latencies.Add(absl::Milliseconds(3));
//   absl::Duration p99 = latencies.Quantile(0.99);
//
// Thread safety: one thread at a time.
class LatencyHistogram {
 public:
  static constexpr std::size_t kBuckets = 7 * 16;

  void Add(absl::Duration latency) {
    ++counts_[BucketOf(latency)];
    ++total_;
  }
  void Add(const LatencyHistogram& other) {
    for (std::size_t i = 0; i < kBuckets; ++i) counts_[i] += other.counts_[i];
    total_ += other.total_;
  }

  std::uint64_t total() const { return total_; }
  std::uint32_t count(std::size_t bucket) const { return counts_[bucket]; }

  // The upper bound of a bucket; the last one holds all that is slower, too.
  static absl::Duration UpperBound(std::size_t bucket) {
    return absl::Microseconds(10 * std::pow(10.0, static_cast<double>(bucket + 1) / 16));
  }

  // The upper bound of the bucket that the share `q` (0 to 1) of all lies at or below; zero without any.
  absl::Duration Quantile(double q) const {
    if (total_ == 0) return absl::ZeroDuration();
    const double wanted = std::max(1.0, std::ceil(q * static_cast<double>(total_)));
    double seen = 0;
    for (std::size_t i = 0; i < kBuckets; ++i) {
      seen += counts_[i];
      if (seen >= wanted) return UpperBound(i);
    }
    return UpperBound(kBuckets - 1);
  }

 private:
  static std::size_t BucketOf(absl::Duration latency) {
    const double tens = absl::ToDoubleMicroseconds(latency) / 10;
    if (!(tens > 1)) return 0;
    // A latency that equals a bound belongs below it.
    const double bucket = std::ceil(std::log10(tens) * 16 - 1e-9) - 1;
    return static_cast<std::size_t>(std::clamp(bucket, 0.0, static_cast<double>(kBuckets - 1)));
  }

  std::array<std::uint32_t, kBuckets> counts_{};
  std::uint64_t total_ = 0;
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_LATENCY_HISTOGRAM_H_
