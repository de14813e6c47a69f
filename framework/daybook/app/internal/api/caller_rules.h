#ifndef DAYBOOK_APP_INTERNAL_API_CALLER_RULES_H_
#define DAYBOOK_APP_INTERNAL_API_CALLER_RULES_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/service_parts.h"

namespace daybook::app::internal {

// The rules of App::Allow. A request must pass all of them. Thread safety: free functions.
using CallerRules = std::vector<rules::CallerRule>;

// Adds a rule to the most recently declared route. kInvalidArgument: a role or field is invalid there.
absl::Status AddCallerRule(const rules::CallerRule& rule, ServiceParts& parts);

// Returns the rules that the caller's roles do not satisfy, so that the data must name it. Fails with
// CALLER_NOT_ALLOWED if one of them has no field.
absl::StatusOr<CallerRules> UnmetRules(const CallerRules& all, const Caller& caller);

// Returns whether a row or a request names the caller, for each of the rules.
bool NamesCaller(const CallerRules& unmet, const std::string& caller, const Message& message);

// Applies the rules to a row or a request. Fails with CALLER_NOT_ALLOWED.
absl::Status CheckCaller(const CallerRules& all, const Caller& caller, const Message& message);

// Returns a guard that applies the rules to an aggregate's state. `command` is null for a read.
StateGuard CallerGuardOf(const CallerRules& unmet, const std::string& caller, std::string_view key,
                         const Message* command);

// Returns text such as "the role staff, or the caller in student_id".
std::string DescribeRule(const rules::CallerRule& rule);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_API_CALLER_RULES_H_
