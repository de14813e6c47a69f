#ifndef DAYBOOK_BASE_INTERNAL_VIOLATIONS_H_
#define DAYBOOK_BASE_INTERNAL_VIOLATIONS_H_

#include <string_view>
#include <vector>

#include "daybook/core/decision.h"

// The limit on every list of errors: 100 entries or 64 KiB. A list that would exceed it ends with TOO_MANY_ERRORS.
namespace daybook::internal {

// Appends a violation, unless the list is full.
void AddViolation(std::vector<Violation>& list, std::string_view pointer, std::string_view code,
                  std::string_view detail);

// Returns the start of a list that was built without the limit.
std::vector<Violation> LimitViolations(const std::vector<Violation>& all);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_VIOLATIONS_H_
