#include "beneficiary/api/identifiers.h"

#include "daybook/core/uuid.h"

namespace beneficiary::api {

using daybook::Uuid;

std::optional<std::string> CanonicalUuid(std::string_view text) {
  const std::optional<Uuid> id = Uuid::Parse(text);
  if (!id) return std::nullopt;
  return id->ToString();
}

}  // namespace beneficiary::api
