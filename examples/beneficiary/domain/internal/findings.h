#ifndef BENEFICIARY_DOMAIN_INTERNAL_FINDINGS_H_
#define BENEFICIARY_DOMAIN_INTERNAL_FINDINGS_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/core/decision.h"

namespace beneficiary::internal {

// A place names a field. It holds only views, so that no string is built for the many fields that are valid.
struct Place {
  std::string_view parent;  // This is "", "/address" or the pointer of a list, for example.
  int index = -1;           // An element of a list has a position,
  std::string_view key;     // and a key that stays the same when its position changes.
  std::string_view field;

  Place Field(std::string_view name) const { return {parent, index, key, name}; }
};

struct Finding {
  daybook::Violation violation;
  std::string identity;  // Two findings with the same identity are the same, even if their list has been reordered.
  bool is_warning;       // A warning appears under /validation, but never causes a command to be refused.
};

// Collects the findings of one validation.
struct Findings {
  void Refuse(const Place& place, std::string_view code, std::string_view value, std::string detail) {
    std::string pointer(place.parent);
    if (place.index >= 0) pointer.append("/").append(std::to_string(place.index));
    if (!place.field.empty()) pointer.append("/").append(place.field);
    std::string identity;
    for (const std::string_view part : {place.parent, place.key, place.field, code, value}) {
      identity.append(part).push_back('\0');
    }
    all.push_back({{std::move(pointer), std::string(code), std::move(detail)}, std::move(identity), false});
  }

  void Warn(const Place& place, std::string_view code, std::string_view value, std::string detail) {
    Refuse(place, code, value, std::move(detail));
    all.back().is_warning = true;
  }

  std::vector<Finding> all;
};

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_FINDINGS_H_
