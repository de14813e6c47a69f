#ifndef DAYBOOK_APP_INTERNAL_ACCESS_POLICY_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_POLICY_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/app/internal/access/condition.h"
#include "daybook/app/internal/service_parts.h"

// Derives the requirements of every use of data from a service's declarations (docs/guides/access.md). They do not
// depend on a request, so callers keep the results. Thread safety: free functions.
namespace daybook::app::internal {

// Each includes the other routes to the same command or read, and the rule of App::Protect.
Requirements RequirementsOf(const ServiceParts& parts, std::string_view category, const Message& command);
Requirements RequirementsOf(const ServiceParts& parts, const ViewPart& view);
Requirements RequirementsOf(const ServiceParts& parts, const HistoryPart& history);
// These apply to the query's request.
Requirements RequirementsOf(const ServiceParts& parts, const QueryPart& query);

// Returns the aggregate's owner rule alone.
Requirements OwnerRuleOf(const ServiceParts& parts, std::string_view category);
// Returns the alternatives that let a decision read the aggregate.
std::vector<Requirements> ReadersOf(const ServiceParts& parts, const AggregatePart& aggregate);

// For each row type that has a rule, the alternatives that let the query see a row.
using RowRules = std::map<const google::protobuf::Descriptor*, std::vector<Requirements>>;
RowRules RowRulesOf(const ServiceParts& parts, const QueryPart& query);

// Returns whether a Shared view or list gives all clients the read model's rows of this type.
bool HasSharedView(const ServiceParts& parts, const std::string& model, const Message* type);

// Says which uses of an aggregate need a rule, because others have one.
struct Protection {
  bool reads = false;
  bool writes = false;
};
Protection ProtectionOf(const ServiceParts& parts, std::string_view category);
// Returns whether the read model gets the events of an aggregate whose reads need a rule.
bool IsModelProtected(const ServiceParts& parts, const std::string& model);
// Returns whether a subscriber would get what a rule hides.
bool RestrictsAnyRead(const ServiceParts& parts);

// Returns the aggregates whose events start a saga, or schedule an outbox's timers.
std::vector<const AggregatePart*> TriggersOf(const ServiceParts& parts, const ProcessReach& process);
// Returns whether it is a saga or an outbox whose triggers all have an owner field.
bool CanBeHeld(const ServiceParts& parts, const ProcessReach& process);
// Returns whether it stays with its trigger's client.
bool IsHeld(const ServiceParts& parts, const ProcessReach& process);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_POLICY_H_
