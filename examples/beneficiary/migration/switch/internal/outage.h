#ifndef BENEFICIARY_MIGRATION_SWITCH_INTERNAL_OUTAGE_H_
#define BENEFICIARY_MIGRATION_SWITCH_INTERNAL_OUTAGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace beneficiary::switching::internal {

// What the log is to say of a fault that many requests meet: that it begins, once a minute that it lasts, and that it
// has ended. A fault that comes and goes begins at most once a minute.
//
//   if (const auto news = outage.Add("connect: Connection refused", now)) Log(…);  // a request has met it
//   if (const auto news = outage.End(now)) Log(…);                                 // a request has not
//
// Thread safety: every method from any thread.
class Outage {
 public:
  static constexpr absl::Duration kInterval = absl::Minutes(1);

  struct News {
    enum class Kind { kBegins, kLasts, kEnds } kind;
    std::string cause;           // the latest one that was given
    std::uint64_t requests = 0;  // that have met it
    absl::Duration lasted;
  };

  // An empty cause: the same as before.
  std::optional<News> Add(const std::string& cause, absl::Duration now) {
    absl::MutexLock lock(&mu_);
    ++requests_;
    if (!cause.empty()) cause_ = cause;
    if (told_at_ && now - *told_at_ < kInterval) return std::nullopt;
    told_at_ = now;
    if (lasts_) return News{News::Kind::kLasts, cause_, requests_, now - began_at_};
    lasts_ = true;
    began_at_ = now;
    return News{News::Kind::kBegins, cause_, requests_, absl::ZeroDuration()};
  }

  std::optional<News> End(absl::Duration now) {
    absl::MutexLock lock(&mu_);
    if (!lasts_) return std::nullopt;
    lasts_ = false;
    return News{News::Kind::kEnds, cause_, std::exchange(requests_, 0), now - began_at_};
  }

 private:
  absl::Mutex mu_;
  bool lasts_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<absl::Duration> told_at_ ABSL_GUARDED_BY(mu_);  // that it begins, or lasts
  absl::Duration began_at_ ABSL_GUARDED_BY(mu_);
  std::uint64_t requests_ ABSL_GUARDED_BY(mu_) = 0;
  std::string cause_ ABSL_GUARDED_BY(mu_);
};

}  // namespace beneficiary::switching::internal

#endif  // BENEFICIARY_MIGRATION_SWITCH_INTERNAL_OUTAGE_H_
