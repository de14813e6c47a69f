#include "consolidation/cell.h"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "daybook/cdc/table_schema.h"

namespace tables {
namespace {

constexpr std::int64_t kSecond = 1'000'000;
constexpr std::int64_t kDay = 86'400 * kSecond;

std::string TimeText(std::int64_t micros) {
  const std::int64_t seconds = micros / kSecond;
  std::string text = absl::StrFormat("%02d:%02d:%02d", seconds / 3600, seconds / 60 % 60, seconds % 60);
  if (micros % kSecond == 0) return text;
  absl::StrAppendFormat(&text, ".%06d", micros % kSecond);
  return text.erase(text.find_last_not_of('0') + 1);
}

std::string DateText(std::int64_t days, const std::string& time) {
  const absl::CivilDay day = absl::CivilDay(1970) + days;
  const bool is_bc = day.year() < 1;
  return absl::StrFormat("%04d-%02d-%02d%s%s", is_bc ? 1 - day.year() : day.year(), day.month(), day.day(), time,
                         is_bc ? " BC" : "");
}

std::string IntegerText(v1::Type type, std::int64_t number) {
  if (type == v1::INTEGER) return std::to_string(number);
  if (type == v1::TIME) return TimeText(number);
  if (number == daybook::cdc::kInfiniteFuture) return "infinity";
  if (number == daybook::cdc::kInfinitePast) return "-infinity";
  if (type == v1::DATE) return DateText(number, "");
  const std::int64_t rest = number % kDay;
  const std::string time = " " + TimeText(rest < 0 ? rest + kDay : rest) + (type == v1::TIMESTAMPTZ ? "+00" : "");
  return DateText(number / kDay - (rest < 0 ? 1 : 0), time);
}

std::string FloatText(double number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number > 0 ? "Infinity" : "-Infinity";
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number).ptr};
}

}  // namespace

std::optional<std::string> InputText(const v1::Cell& cell) {
  switch (cell.value_case()) {
    case v1::Cell::kBoolean:
      return cell.boolean() ? "t" : "f";
    case v1::Cell::kInteger:
      return IntegerText(cell.type(), cell.integer());
    case v1::Cell::kReal:
      return FloatText(cell.real());
    case v1::Cell::kText:
      return cell.text();
    case v1::Cell::kBinary:
      return "\\x" + absl::BytesToHexString(cell.binary());
    case v1::Cell::VALUE_NOT_SET:
      break;
  }
  return std::nullopt;
}

}  // namespace tables
