#include "beneficiary/migration/switch/write_failures.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"

namespace beneficiary::switching {

WriteFailures::WriteFailures(const std::array<std::string, 2>& addresses, const daybook::Clock& clock)
    : next_steps_{absl::StrCat("Check BOS at ", addresses[0], " and its PostgreSQL, whose disk may be full."),
                  absl::StrCat("Check that beneficiary runs at ", addresses[1],
                               " (--daybook_write_address). Its log and its /readyz name the cause.")},
      clock_(clock) {}

void WriteFailures::Add(Side side, const WriteResult& result) {
  if (result.kind == WriteResult::Kind::kRejected) return;
  const bool failed = result.kind == WriteResult::Kind::kFailed;
  const auto index = static_cast<std::size_t>(side);
  const absl::Duration now = clock_.Monotonic();
  {
    absl::MutexLock lock(&mu_);
    Latest& latest = latest_[index];
    latest.failed.push_back(failed);
    if (latest.failed.size() > kWindow) latest.failed.pop_front();
    if (failed) {
      latest.cause = result.cause;
      latest.failed_at = now;
    }
  }
  const auto news = failed ? outages_[index].Add(result.cause, now) : outages_[index].End(now);
  if (!news) return;
  const std::string name(SideName(side));
  const auto count = static_cast<std::int64_t>(news->requests);
  const std::int64_t seconds = absl::ToInt64Seconds(news->lasted);
  if (!failed) {
    return daybook::Log(daybook::LogLevel::kInfo, "writes succeed again",
                        {{"side", name}, {"failed", count}, {"seconds", seconds}});
  }
  daybook::Log(
      daybook::LogLevel::kError,
      news->kind == internal::Outage::News::Kind::kBegins ? "writes fail" : "writes still fail",
      {{"side", name}, {"cause", news->cause}, {"failed", count}, {"seconds", seconds}, {"next", next_steps_[index]}});
}

void WriteFailures::Forget(Side side) {
  absl::MutexLock lock(&mu_);
  latest_[static_cast<std::size_t>(side)].failed.clear();
}

std::optional<WriteFailures::Failing> WriteFailures::Of(Side side) const {
  const auto index = static_cast<std::size_t>(side);
  absl::MutexLock lock(&mu_);
  const Latest& latest = latest_[index];
  std::size_t failed = 0;
  std::size_t runs = 0;
  std::size_t in_a_row = 0;
  for (const bool has_failed : latest.failed) {
    in_a_row = has_failed ? in_a_row + 1 : 0;
    if (has_failed) ++failed;
    if (in_a_row == 1) ++runs;
  }
  if ((in_a_row < 2 && runs < 3) || clock_.Monotonic() - latest.failed_at >= kExpiry) return std::nullopt;
  return Failing{failed, latest.failed.size(), latest.cause, next_steps_[index]};
}

}  // namespace beneficiary::switching
