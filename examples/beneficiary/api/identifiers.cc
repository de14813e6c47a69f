#include "beneficiary/api/identifiers.h"

#include <algorithm>

#include "daybook/core/uuid.h"

namespace beneficiary::api {

using daybook::Uuid;

std::optional<std::string> CanonicalUuid(std::string_view text) {
  const std::optional<Uuid> id = Uuid::Parse(text);
  if (!id) return std::nullopt;
  return id->ToString();
}

bool LooksLikeClientId(std::string_view text) {
  constexpr std::string_view kPrefix = "EBPCLI";
  return text.size() == kPrefix.size() + 6 && text.substr(0, kPrefix.size()) == kPrefix &&
         std::all_of(text.begin() + kPrefix.size(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

}  // namespace beneficiary::api
