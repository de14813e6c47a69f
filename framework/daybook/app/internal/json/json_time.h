#ifndef DAYBOOK_APP_INTERNAL_JSON_JSON_TIME_H_
#define DAYBOOK_APP_INTERNAL_JSON_JSON_TIME_H_

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "daybook/app/internal/json/json_buffer.h"

// Converts the usual values of google.protobuf.Timestamp exactly as protobuf does, but much faster. A usual value is in
// the years 1970 to 9999, and its text is in UTC. Callers pass all others to protobuf's converter.
namespace daybook::app::internal {

struct JsonTime {
  std::int64_t seconds = 0;
  std::int32_t nanos = 0;
};

enum class TimeDigits : bool {
  kShortest,  // 0, 3, 6 or 9
  kMicroseconds,
};

// Writes a JSON string. Writes nothing and returns false for an unusual value.
inline bool TryPutTime(JsonTime time, JsonBuffer& out, TimeDigits fraction = TimeDigits::kShortest) {
  constexpr std::int64_t kSecondsMax = 253'402'300'799;
  if (time.seconds < 0 || time.seconds > kSecondsMax || time.nanos < 0 || time.nanos > 999'999'999) return false;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(time.seconds / 86'400))};
  const auto second_of_day = static_cast<unsigned>(time.seconds % 86'400);
  std::array<char, 32> text;
  std::size_t size = 0;
  const auto put = [&](char separator, unsigned number, std::size_t digits) {
    text[size] = separator;
    for (std::size_t i = digits; i > 0; --i, number /= 10) text[size + i] = static_cast<char>('0' + number % 10);
    size += 1 + digits;
  };
  put('"', static_cast<int>(date.year()), 4);
  put('-', static_cast<unsigned>(date.month()), 2);
  put('-', static_cast<unsigned>(date.day()), 2);
  put('T', second_of_day / 3600, 2);
  put(':', second_of_day / 60 % 60, 2);
  put(':', second_of_day % 60, 2);
  if (fraction == TimeDigits::kMicroseconds) {
    put('.', time.nanos / 1000, 6);
  } else if (time.nanos != 0) {
    put('.', time.nanos, 9);
    if (time.nanos % 1000 == 0) size -= time.nanos % 1'000'000 == 0 ? 6 : 3;
  }
  text[size++] = 'Z';
  text[size++] = '"';
  out.Put(std::string_view(text.data(), size));
  return true;
}

// Reads a text like 2026-11-01T09:30:00.5Z. Returns nullopt for an unusual text, which may still be valid.
inline std::optional<JsonTime> TryParseTime(std::string_view text) {
  constexpr std::string_view kForm = "0000-00-00T00:00:00.000000000";
  constexpr std::size_t kPoint = kForm.find('.');
  if (!text.ends_with('Z')) return std::nullopt;
  text.remove_suffix(1);
  if (text.size() < kPoint || text.size() == kPoint + 1 || text.size() > kForm.size()) return std::nullopt;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (kForm[i] == '0' ? text[i] < '0' || text[i] > '9' : text[i] != kForm[i]) return std::nullopt;
  }
  const auto number_at = [&](std::size_t first, std::size_t digits) {
    int number = 0;
    for (std::size_t i = first; i < first + digits; ++i) number = 10 * number + (i < text.size() ? text[i] - '0' : 0);
    return number;
  };
  const std::chrono::year_month_day date = std::chrono::year(number_at(0, 4)) / number_at(5, 2) / number_at(8, 2);
  const int hour = number_at(11, 2);
  const int minute = number_at(14, 2);
  const int second = number_at(17, 2);
  if (!date.ok() || date.year() < std::chrono::year(1970) || hour > 23 || minute > 59 || second > 59) {
    return std::nullopt;
  }
  const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  return JsonTime{((days * 24 + hour) * 60 + minute) * 60 + second, number_at(kPoint + 1, 9)};
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_JSON_TIME_H_
