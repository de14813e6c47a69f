#ifndef DAYBOOK_APP_INTERNAL_API_ACCESS_RULES_H_
#define DAYBOOK_APP_INTERNAL_API_ACCESS_RULES_H_

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/api/caller_rules.h"
#include "daybook/app/internal/service_parts.h"

// Decides what a caller may do, from the owners and roles that a service declares (docs/guides/access.md).
namespace daybook::app::internal {

// Returns the type's singular string field with this name, or null.
const google::protobuf::FieldDescriptor* OwnerFieldOf(const google::protobuf::Descriptor& type,
                                                      const std::string& name);

// Returns the client in the message's `owner_field`, or "".
std::string ClientOf(const Message& message, const std::string& owner_field);

// Returns whether `allowed` has the client in the message's `owner_field`. A message without a client is allowed only
// for all clients. An empty `owner_field` marks shared data, which is always allowed.
bool IsAllowed(const ClientSet& allowed, const std::string& owner_field, const Message& message);

// Returns CLIENT_NOT_ALLOWED, which is the same for foreign data and for missing data.
absl::Status Denied();

// Returns ROLE_REQUIRED, naming the first of `roles` that the caller lacks.
absl::Status CheckRoles(const Caller& caller, const std::vector<std::string>& roles);

// What Needs and Allow demand of a route's callers.
struct Requirements {
  std::vector<std::string> roles;
  CallerRules rules;

  bool empty() const { return roles.empty() && rules.empty(); }
};

// Returns the requirements of a view or list, and those of every other route that returns the same rows.
Requirements RequirementsOf(const ServiceParts& parts, const ViewPart& view);
// Returns the requirements of all History routes of the same aggregate.
Requirements RequirementsOf(const ServiceParts& parts, const HistoryPart& history);
// Returns the requirements of all queries with the same read model, request and response.
Requirements RequirementsOf(const ServiceParts& parts, const QueryPart& query);

// The rules of a service's aggregates. Thread safety: const, from any thread.
class AccessRules {
 public:
  explicit AccessRules(const ServiceParts& parts);

  // Returns the owner field of the aggregate's state; "" if the aggregate is shared.
  std::string OwnerField(std::string_view category) const;

  // Returns the requirements of all routes to this command.
  Requirements RequirementsOf(std::string_view category, const Message& command) const;

  // Checks the caller's roles, and returns a guard that requires the clients of both the state and the command. The
  // guard is null if the state does not matter. It also applies the rules by caller. `key` is "" if it is
  // generated. Fails with ROLE_REQUIRED, CALLER_NOT_ALLOWED or CLIENT_NOT_ALLOWED.
  absl::StatusOr<StateGuard> GuardOf(const Caller& caller, std::string_view category, std::string_view key,
                                     const Message& command) const;

  // Returns whether the rules by caller can hide an outcome from this caller.
  bool RestrictsOutcomes(const Caller& caller) const;
  // An outcome does not record its command or sender. So if the aggregate's commands have rules by caller, those of at
  // least one command must admit the caller.
  bool MaySeeOutcome(const Caller& caller, const StreamId& stream, const Message& state) const;

  // Returns the guard of the owner rule alone; null if the aggregate is shared.
  StateGuard OwnerGuardOf(const ClientSet& writable, std::string_view category, const Message& command) const;

  // Applies the owner rule to another aggregate that a decision uses. Fails with CLIENT_NOT_ALLOWED.
  absl::Status CheckUse(const runtime::CallerRights& rights, const runtime::internal::AggregateUse& use) const;

 private:
  std::string owner_field_;
  bool is_owner_declared_;
  std::vector<std::string> shared_categories_;
  std::vector<CommandPart> restricted_commands_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_API_ACCESS_RULES_H_
