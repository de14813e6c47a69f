#include "transfers/money.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"

namespace transfers {
namespace {

constexpr std::size_t kDecimals = 4;
constexpr std::size_t kDigitsMax = 10;

bool IsDigits(std::string_view text) { return std::ranges::all_of(text, absl::ascii_isdigit); }

}  // namespace

std::optional<std::int64_t> ParseAmount(std::string_view text) {
  const std::size_t point = std::min(text.find('.'), text.size());
  std::string digits(text.substr(0, point));
  std::string decimals(point == text.size() ? "0" : text.substr(point + 1));
  if (digits.empty() || digits.size() > kDigitsMax || (digits.size() > 1 && digits[0] == '0')) return std::nullopt;
  if (decimals.empty() || decimals.size() > kDecimals) return std::nullopt;
  decimals.resize(kDecimals, '0');
  digits += decimals;
  std::int64_t amount = 0;
  if (!std::all_of(digits.begin(), digits.end(), absl::ascii_isdigit) || !absl::SimpleAtoi(digits, &amount)) {
    return std::nullopt;
  }
  return amount;
}

std::optional<std::string> LimitBrokenBy(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  const std::string_view digits = text.substr(0, text.find('.'));
  const std::string_view decimals = text.substr(std::min(digits.size() + 1, text.size()));
  if (digits.empty() || !IsDigits(digits) || !IsDigits(decimals)) return std::nullopt;
  if (is_negative) return "must not be negative";
  if (digits.size() > 1 && digits[0] == '0') return "must not have a leading zero";
  if (digits.size() > kDigitsMax) return "is too large: at most ten digits are allowed before the point";
  if (decimals.size() > kDecimals) return "is too long: at most four decimals are allowed, including zeros";
  if (ParseAmount(text) == 0) return "must be above zero";
  return std::nullopt;
}

int SignificantDecimals(std::string_view text) {
  const std::size_t point = text.find('.');
  if (point == std::string_view::npos) return 0;
  const std::string_view decimals = text.substr(point + 1, text.find_last_not_of('0') - point);
  return IsDigits(text.substr(0, point)) && IsDigits(decimals) ? static_cast<int>(decimals.size()) : 0;
}

int SignificantDecimals(std::int64_t amount) {
  int decimals = kDecimals;
  for (; decimals > 0 && amount % 10 == 0; amount /= 10) --decimals;
  return decimals;
}

std::optional<std::string> ParseBytes32(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(daybook::ToAbsl(text), &bytes) || bytes.size() != 32) return std::nullopt;
  return bytes;
}

bool Fulfils(std::string_view fulfilment, std::string_view condition) {
  const std::optional<std::string> secret = ParseBytes32(fulfilment);
  return secret && ParseBytes32(condition) == daybook::Sha256(*secret);
}

}  // namespace transfers
