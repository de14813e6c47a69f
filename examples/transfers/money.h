#ifndef DAYBOOK_TRANSFERS_MONEY_H_
#define DAYBOOK_TRANSFERS_MONEY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace transfers {

// "1.11" is 11100: ten-thousandths, at most 9999999999.9999. nullopt: not an amount, which has no sign, no leading
// zeros and at most four decimals.
std::optional<std::int64_t> ParseAmount(std::string_view text);

// These count the decimals without trailing zeros, so 1 for "1.10", and for 11000 ten-thousandths. Text that is not a
// decimal number has none.
int SignificantDecimals(std::string_view text);
int SignificantDecimals(std::int64_t amount);

// Conditions and fulfilments are 32 bytes in base64url. nullopt: the text is not.
std::optional<std::string> ParseBytes32(std::string_view text);
// Whether the condition is the SHA-256 of the fulfilment.
bool Fulfils(std::string_view fulfilment, std::string_view condition);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_MONEY_H_
