#include "daybook/app/internal/access/access_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

Caller CallerWith(const runtime::CallerRights& rights) {
  return {.name = rights.name,
          .readable = rights.reads_all ? ClientSet::All() : ClientSet::Of(rights.readable),
          .writable = rights.writes_all ? ClientSet::All() : ClientSet::Of(rights.writable),
          .roles = rights.has_all_roles ? RoleSet::All() : RoleSet::Of(rights.roles)};
}

bool IsEmptied(const runtime::internal::AggregateUse& use) {
  if (!use.has_events || use.command == nullptr) return false;
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  use.state.GetReflection()->ListFields(use.state, &fields);
  return fields.empty();
}

absl::Status CheckReadsOrWrites(const Caller& caller, const std::string& owner_field, const Message& state) {
  if (owner_field.empty() || caller.readable.IsAll() || caller.writable.IsAll()) return absl::OkStatus();
  const std::string owner = ClientOf(state, owner_field);
  const bool is_named = caller.readable.Contains(owner) || caller.writable.Contains(owner);
  return !owner.empty() && is_named ? absl::OkStatus() : Denied();
}

absl::Status CheckAnyAdmits(const std::vector<Requirements>& alternatives, const Caller& caller, std::string_view key,
                            const Message& state) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Condition> conditions, BindAny(alternatives, caller));
  const auto admits = [&](const Condition& condition) { return condition.CheckCaller(key, state).ok(); };
  return std::ranges::any_of(conditions, admits) ? absl::OkStatus() : conditions.front().CheckCaller(key, state);
}

}  // namespace

AccessRules::AccessRules(const ServiceParts& parts) : unknown_{internal::OwnerRuleOf(parts, "")} {
  for (const AggregatePart& aggregate : parts.aggregates) {
    AggregateRules& own = aggregates_[aggregate.category];
    own.owner = internal::OwnerRuleOf(parts, aggregate.category);
    for (const Message* const command : aggregate.commands) {
      own.commands[command->GetDescriptor()] = internal::RequirementsOf(parts, aggregate.category, *command);
    }
    own.readers = ReadersOf(parts, aggregate);
    own.writes_need_rule = ProtectionOf(parts, aggregate.category).writes;
  }
}

const AccessRules::AggregateRules& AccessRules::Of(std::string_view category) const {
  const auto found = aggregates_.find(category);
  return found == aggregates_.end() ? unknown_ : found->second;
}

const Requirements& AccessRules::RequirementsOf(std::string_view category, const Message& command) const {
  const AggregateRules& own = Of(category);
  const auto found = own.commands.find(command.GetDescriptor());
  return found == own.commands.end() ? own.owner : found->second;
}

absl::StatusOr<Condition> AccessRules::BindCommand(const Caller& caller, std::string_view category,
                                                   const Message& command) const {
  const Requirements& required = RequirementsOf(category, command);
  if (!caller.roles.IsAll() && required.empty() && !required.is_unprotected && Of(category).writes_need_rule) {
    return RuleMissing(absl::StrCat("send ", command.GetTypeName()), "send the command as the service");
  }
  absl::StatusOr<Condition> condition = Condition::Bind(required, caller);
  if (condition.ok() && required.needs_all_clients && !caller.writable.IsAll()) return Denied();
  return condition;
}

absl::StatusOr<StateGuard> AccessRules::GuardOf(const Caller& caller, std::string_view category, std::string_view key,
                                                const Message& command) const {
  DAYBOOK_RETURN_IF_ERROR(CheckMayWrite(caller));
  if (caller.roles.IsAll() && caller.writable.IsAll()) return StateGuard();
  DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, BindCommand(caller, category, command));
  // Sharing an aggregate must not let every client change it.
  if (!caller.writable.IsAll() && condition.owner_field().empty() && RequirementsOf(category, command).empty()) {
    return Denied();
  }
  return condition.GuardOf(key, command);
}

absl::Status AccessRules::CheckUse(const runtime::CallerRights& rights,
                                   const runtime::internal::AggregateUse& use) const {
  if (use.is_lead && !IsEmptied(use)) return absl::OkStatus();
  absl::Status verdict = CheckUseBy(CallerWith(rights), use);
  if (verdict.ok() || use.is_lead) return verdict;
  return Annotate(verdict, "The command uses the aggregate " + std::string(use.category));
}

absl::Status AccessRules::CheckUseBy(const Caller& caller, const runtime::internal::AggregateUse& use) const {
  if (use.command != nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, BindCommand(caller, use.category, *use.command));
    if (IsEmptied(use)) DAYBOOK_RETURN_IF_ERROR(condition.CheckEmptied(use.key, use.state));
    if (use.is_lead) return absl::OkStatus();
    const StateGuard guard = condition.GuardOf(use.key, *use.command);
    return guard ? guard(use.state) : absl::OkStatus();
  }
  const AggregateRules& own = Of(use.category);
  if (!caller.roles.IsAll()) {
    if (own.readers.empty()) return RuleMissing("read the " + std::string(use.category), "use Acting::kAsService");
    DAYBOOK_RETURN_IF_ERROR(CheckAnyAdmits(own.readers, caller, use.key, use.state));
  }
  return CheckReadsOrWrites(caller, own.owner.owner_field, use.state);
}

bool AccessRules::RestrictsOutcomes(const Caller& caller) const {
  if (!caller.readable.IsAll() && !caller.writable.IsAll()) return true;
  if (caller.roles.IsAll()) return false;
  for (const auto& [category, own] : aggregates_) {
    for (const auto& [type, required] : own.commands) {
      const absl::StatusOr<Condition> condition = Condition::Bind(required, caller);
      if (!condition.ok() || !condition->unmet().empty()) return true;
    }
  }
  return false;
}

absl::Status AccessRules::CheckOutcome(const Caller& caller, const runtime::CommandOutcome& outcome,
                                       absl::FunctionRef<absl::StatusOr<std::unique_ptr<Message>>()> load) const {
  if (!outcome.sender.empty()) return outcome.sender == caller.name ? absl::OkStatus() : Denied();
  // The process that stored the outcome may have aggregates that this one lacks.
  if (!aggregates_.contains(outcome.stream.category())) return Denied();
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Message> state, load());
  // An outcome does not record its command, so the rules by caller of any command suffice.
  const AggregateRules& own = Of(outcome.stream.category());
  std::vector<Requirements> alternatives;
  for (const auto& [type, required] : own.commands) {
    if (!required.rules.empty()) alternatives.push_back({.rules = required.rules});
  }
  if (!alternatives.empty() && !CheckAnyAdmits(alternatives, caller, outcome.stream.key(), *state).ok())
    return Denied();
  return CheckReadsOrWrites(caller, own.owner.owner_field, *state);
}

}  // namespace daybook::app::internal
