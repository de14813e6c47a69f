#ifndef DAYBOOK_CORE_TIMESTAMP_H_
#define DAYBOOK_CORE_TIMESTAMP_H_

#include <chrono>
#include <compare>
#include <cstdint>
#include <limits>
#include <ratio>

namespace google::protobuf {
class Timestamp;
}  // namespace google::protobuf

namespace daybook {

namespace internal {

// Rounds up. Saturates where the conversions of <chrono> would overflow.
template <class Rep, class Period>
std::chrono::microseconds SaturatedMicros(std::chrono::duration<Rep, Period> time) {
  using Micros = std::chrono::microseconds;
  const std::chrono::duration<long double, std::micro> exact = time;
  if (exact.count() <= static_cast<long double>(Micros::min().count())) return Micros::min();
  if (exact.count() < static_cast<long double>(Micros::max().count())) return std::chrono::ceil<Micros>(exact);
  return Micros::max();
}

}  // namespace internal

// A moment in UTC, counted in microseconds since 1970-01-01T00:00:00Z.
//
//   Timestamp t = Timestamp::FromMicros(1'700'000'000'000'000);
//
// Thread safety: a value type. Invariant: no leap seconds, as in POSIX time. base/clock.h formats and parses it.
class Timestamp {
 public:
  constexpr Timestamp() = default;

  static constexpr Timestamp FromMicros(std::int64_t us) { return Timestamp(us); }
  static constexpr Timestamp FromMillis(std::int64_t ms) { return Timestamp(ms * 1000); }

  // Converts a google.protobuf.Timestamp. It rounds down to microseconds, and clamps to protobuf's years 1 to 9999.
  template <class Proto = google::protobuf::Timestamp>
  static Timestamp FromProto(const Proto& time) {
    constexpr std::int64_t kSecondsMin = -62'135'596'800;
    constexpr std::int64_t kSecondsMax = 253'402'300'799;
    if (time.seconds() < kSecondsMin) return Timestamp(kSecondsMin * kMicrosPerSecond);
    if (time.seconds() > kSecondsMax) return Timestamp((kSecondsMax + 1) * kMicrosPerSecond - 1);
    return Timestamp(time.seconds() * kMicrosPerSecond + time.nanos() / 1000);
  }

  // Returns a google.protobuf.Timestamp: *row.mutable_opened_at() = recorded.metadata.recorded_at.ToProto();
  template <class Proto = google::protobuf::Timestamp>
  Proto ToProto() const {
    const std::int64_t rest = micros_ % kMicrosPerSecond;
    Proto time;
    time.set_seconds(micros_ / kMicrosPerSecond - (rest < 0 ? 1 : 0));
    time.set_nanos(static_cast<std::int32_t>((rest < 0 ? rest + kMicrosPerSecond : rest) * 1000));
    return time;
  }

  constexpr std::int64_t micros() const { return micros_; }
  constexpr std::int64_t millis() const { return micros_ / 1000; }

  // Move a time by a duration, and saturate at the ends of the range. As in <chrono>, a year has 365.2425 days, and a
  // month is a twelfth of that.
  template <class Rep, class Period>
  friend Timestamp operator+(Timestamp time, std::chrono::duration<Rep, Period> offset) {
    const std::int64_t us = internal::SaturatedMicros(offset).count();
    if (__builtin_add_overflow(time.micros_, us, &time.micros_)) return Timestamp(us > 0 ? kMicrosMax : kMicrosMin);
    return time;
  }
  template <class Rep, class Period>
  friend Timestamp operator-(Timestamp time, std::chrono::duration<Rep, Period> offset) {
    const std::int64_t us = internal::SaturatedMicros(offset).count();
    if (__builtin_sub_overflow(time.micros_, us, &time.micros_)) return Timestamp(us > 0 ? kMicrosMin : kMicrosMax);
    return time;
  }

  friend constexpr auto operator<=>(Timestamp, Timestamp) = default;

 private:
  static constexpr std::int64_t kMicrosPerSecond = 1'000'000;
  static constexpr std::int64_t kMicrosMin = std::numeric_limits<std::int64_t>::min();
  static constexpr std::int64_t kMicrosMax = std::numeric_limits<std::int64_t>::max();

  constexpr explicit Timestamp(std::int64_t us) : micros_(us) {}

  std::int64_t micros_ = 0;
};

}  // namespace daybook

#endif  // DAYBOOK_CORE_TIMESTAMP_H_
