#include "daybook/base/clock.h"

#include <array>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "daybook/base/strings.h"

namespace daybook {
namespace {

constexpr absl::Time kYear10000 = absl::FromUnixSeconds(253'402'300'800);

class SystemClock final : public Clock {
 public:
  Timestamp Now() const override { return FromAbslTime(absl::Now()); }
  absl::Duration Monotonic() const override {
    return absl::FromChrono(std::chrono::steady_clock::now().time_since_epoch());
  }
};

}  // namespace

const Clock& Clock::System() {
  static const SystemClock* const clock = new SystemClock;
  return *clock;
}

std::string FormatTimestamp(Timestamp t) {
  // Formatting a date is slow, and consecutive events usually share their second.
  struct Second {
    absl::Time start = absl::InfinitePast();
    std::array<char, 32> text = {};
  };
  thread_local Second last;
  const absl::Time time = ToAbslTime(t);
  const absl::Time start = absl::FromUnixSeconds(absl::ToUnixSeconds(time));
  if (start != last.start) {
    last = {start};
    absl::FormatTime("%E4Y-%m-%d%ET%H:%M:%S.", start, absl::UTCTimeZone()).copy(last.text.data(), last.text.size() - 1);
  }
  return absl::StrCat(last.text.data(), absl::Dec(absl::ToInt64Microseconds(time - start), absl::kZeroPad6), "Z");
}

absl::StatusOr<Timestamp> ParseTimestamp(std::string_view text) {
  absl::Time time;
  std::string error;
  // Abseil also reads longer years, "infinite-future" and "infinite-past".
  if (!absl::ParseTime(absl::RFC3339_full, ToAbsl(text), &time, &error) || time >= kYear10000 ||
      time == absl::InfinitePast()) {
    return absl::InvalidArgumentError(absl::StrCat("not an RFC 3339 time: \"", ToAbsl(text), "\""));
  }
  return FromAbslTime(time);
}

}  // namespace daybook
