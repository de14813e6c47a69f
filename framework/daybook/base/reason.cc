#include "daybook/base/reason.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace daybook {
namespace {

constexpr char kReasonUrl[] = "daybook/reason";
constexpr char kRetryAfterUrl[] = "daybook/retry_after_ms";

}  // namespace

absl::Status WithReason(absl::Status status, std::string_view reason) {
  status.SetPayload(kReasonUrl, absl::Cord(ToAbsl(reason)));
  return status;
}

std::string ReasonOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kReasonUrl);
  return payload.has_value() ? std::string(*payload) : std::string();
}

absl::Status WithRetryAfter(absl::Status status, absl::Duration delay) {
  const std::int64_t delay_ms = std::max<std::int64_t>(1, absl::ToInt64Milliseconds(delay));
  // Debian's Abseil exports Cord(std::string&&) under a name that Clang mangles differently.
  status.SetPayload(kRetryAfterUrl, absl::Cord(absl::string_view(absl::StrCat(delay_ms))));
  return status;
}

std::optional<absl::Duration> RetryAfterOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kRetryAfterUrl);
  std::int64_t delay_ms = 0;
  if (!payload.has_value() || !absl::SimpleAtoi(std::string(*payload), &delay_ms)) return std::nullopt;
  return absl::Milliseconds(delay_ms);
}

}  // namespace daybook
