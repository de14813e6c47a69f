#ifndef DAYBOOK_TRANSFERS_MONEY_H_
#define DAYBOOK_TRANSFERS_MONEY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace transfers {

// Returns an amount in ten-thousandths, so "1.11" is 11100. Returns nullopt unless the text has no sign, no leading
// zeros, at most ten digits before the point and at most four after it.
std::optional<std::int64_t> ParseAmount(std::string_view text);

// Returns the limit that a refused amount breaks, as in "is too large: …", or nullopt if the text is not a number.
std::optional<std::string> LimitBrokenBy(std::string_view text);

// These count the decimals without trailing zeros, so 1 for "1.10", and for 11000 ten-thousandths. Text that is not a
// decimal number has none.
int SignificantDecimals(std::string_view text);
int SignificantDecimals(std::int64_t amount);

// Conditions and fulfilments are 32 bytes in base64url. Returns nullopt for any other text.
std::optional<std::string> ParseBytes32(std::string_view text);
// Returns whether the condition is the SHA-256 of the fulfilment.
bool Fulfils(std::string_view fulfilment, std::string_view condition);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_MONEY_H_
