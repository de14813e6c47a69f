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

int SignificantDecimals(std::string_view text) {
  const std::size_t point = text.find('.');
  if (point == std::string_view::npos) return 0;
  const auto is_digits = [](std::string_view part) { return std::ranges::all_of(part, absl::ascii_isdigit); };
  const std::string_view decimals = text.substr(point + 1, text.find_last_not_of('0') - point);
  return is_digits(text.substr(0, point)) && is_digits(decimals) ? static_cast<int>(decimals.size()) : 0;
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
