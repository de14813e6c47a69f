#ifndef BENEFICIARY_API_IDENTIFIERS_H_
#define BENEFICIARY_API_IDENTIFIERS_H_

#include <optional>
#include <string>
#include <string_view>

namespace beneficiary::api {

// Lower-case canonical text of a UUID written in any case; nullopt if it is none.
std::optional<std::string> CanonicalUuid(std::string_view text);

}  // namespace beneficiary::api

#endif  // BENEFICIARY_API_IDENTIFIERS_H_
