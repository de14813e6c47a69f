#ifndef DAYBOOK_TRANSFERS_CURRENCY_H_
#define DAYBOOK_TRANSFERS_CURRENCY_H_

#include <optional>
#include <string>
#include <string_view>

namespace transfers {

// Returns the decimals of an ISO 4217 currency, or of a market code such as CNH. nullopt: it is not in use.
std::optional<int> DecimalsOf(std::string_view currency);

// Returns why an amount or a cap with this many decimals is not valid in this currency, or nullopt if it is.
std::optional<std::string> WhyNotPayable(int decimals, std::string_view currency);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_CURRENCY_H_
