#include "daybook/app/internal/api/access_rules.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/api/path_template.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {

namespace {

template <class Part>
void AddRequirements(const Part& route, Requirements& required) {
  for (const std::string& role : route.roles) {
    if (std::ranges::count(required.roles, role) == 0) required.roles.push_back(role);
  }
  required.rules.insert(required.rules.end(), route.caller_rules.begin(), route.caller_rules.end());
}

}  // namespace

const google::protobuf::FieldDescriptor* OwnerFieldOf(const google::protobuf::Descriptor& type,
                                                      const std::string& name) {
  using google::protobuf::FieldDescriptor;
  const FieldDescriptor* const field = type.FindFieldByName(name);
  return field != nullptr && field->type() == FieldDescriptor::TYPE_STRING && !field->is_repeated() ? field : nullptr;
}

std::string ClientOf(const Message& message, const std::string& owner_field) {
  const google::protobuf::FieldDescriptor* const field = OwnerFieldOf(*message.GetDescriptor(), owner_field);
  return field == nullptr ? "" : message.GetReflection()->GetString(message, field);
}

bool IsAllowed(const ClientSet& allowed, const std::string& owner_field, const Message& message) {
  if (allowed.IsAll() || owner_field.empty()) return true;
  const std::string client = ClientOf(message, owner_field);
  return !client.empty() && allowed.Contains(client);
}

absl::Status Denied() {
  return WithReason(absl::PermissionDeniedError("The caller may not access this client's data, or it does not exist."),
                    "CLIENT_NOT_ALLOWED");
}

absl::Status CheckRoles(const Caller& caller, const std::vector<std::string>& roles) {
  for (const std::string& role : roles) {
    if (caller.roles.Contains(role)) continue;
    return WithReason(
        absl::PermissionDeniedError(absl::StrCat("This request needs the role ", role, ", which the caller lacks.")),
        "ROLE_REQUIRED");
  }
  return absl::OkStatus();
}

Requirements RequirementsOf(const ServiceParts& parts, const ViewPart& view) {
  const auto key_parts = [](const ViewPart& of) { return PathTemplate(of.path).variables().size(); };
  Requirements required;
  for (const ViewPart& other : parts.views) {
    if (other.kind == view.kind && other.type == view.type && key_parts(other) == key_parts(view) &&
        parts.FirstVersionOf(other.model) == parts.FirstVersionOf(view.model)) {
      AddRequirements(other, required);
    }
  }
  return required;
}

Requirements RequirementsOf(const ServiceParts& parts, const HistoryPart& history) {
  Requirements required;
  for (const HistoryPart& other : parts.histories) {
    if (other.category == history.category) AddRequirements(other, required);
  }
  return required;
}

Requirements RequirementsOf(const ServiceParts& parts, const QueryPart& query) {
  Requirements required;
  for (const QueryPart& other : parts.queries) {
    if (other.request == query.request && other.response == query.response &&
        parts.FirstVersionOf(other.model) == parts.FirstVersionOf(query.model)) {
      AddRequirements(other, required);
    }
  }
  return required;
}

AccessRules::AccessRules(const ServiceParts& parts)
    : owner_field_(parts.OwnerField()),
      is_owner_declared_(!parts.owner_field.empty()),
      shared_categories_(parts.shared_categories) {
  for (const CommandPart& command : parts.commands) {
    if (!command.roles.empty() || !command.caller_rules.empty()) restricted_commands_.push_back(command);
  }
}

std::string AccessRules::OwnerField(std::string_view category) const {
  return std::ranges::count(shared_categories_, category) > 0 ? "" : owner_field_;
}

Requirements AccessRules::RequirementsOf(std::string_view category, const Message& command) const {
  Requirements required;
  for (const CommandPart& route : restricted_commands_) {
    if (route.category == category && route.type->GetDescriptor() == command.GetDescriptor()) {
      AddRequirements(route, required);
    }
  }
  return required;
}

absl::StatusOr<StateGuard> AccessRules::GuardOf(const Caller& caller, std::string_view category, std::string_view key,
                                                const Message& command) const {
  const Requirements required = RequirementsOf(category, command);
  DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, required.roles));
  DAYBOOK_ASSIGN_OR_RETURN(const CallerRules unmet, UnmetRules(required.rules, caller));
  StateGuard by_owner;
  if (!caller.writable.IsAll()) {
    // Sharing an aggregate must not let every client change it.
    if (required.empty() && OwnerField(category).empty()) return Denied();
    by_owner = OwnerGuardOf(caller.writable, category, command);
  }
  if (unmet.empty()) return by_owner;
  // The caller's rule comes first, so that its error does not reveal whether the aggregate exists.
  return StateGuard([by_caller = CallerGuardOf(unmet, caller.name, key, &command),
                     by_owner = std::move(by_owner)](const Message& state) {
    DAYBOOK_RETURN_IF_ERROR(by_caller(state));
    return by_owner ? by_owner(state) : absl::OkStatus();
  });
}

bool AccessRules::RestrictsOutcomes(const Caller& caller) const {
  return std::ranges::any_of(restricted_commands_, [&](const CommandPart& route) {
    const absl::StatusOr<CallerRules> unmet = UnmetRules(route.caller_rules, caller);
    return !unmet.ok() || !unmet->empty();
  });
}

bool AccessRules::MaySeeOutcome(const Caller& caller, const StreamId& stream, const Message& state) const {
  bool has_rules = false;
  for (const CommandPart& route : restricted_commands_) {
    if (route.category != stream.category() || route.caller_rules.empty()) continue;
    has_rules = true;
    const absl::StatusOr<CallerRules> unmet = UnmetRules(RequirementsOf(route.category, *route.type).rules, caller);
    if (unmet.ok() && CallerGuardOf(*unmet, caller.name, stream.key(), nullptr)(state).ok()) return true;
  }
  return !has_rules;
}

absl::Status AccessRules::CheckUse(const runtime::CallerRights& rights,
                                   const runtime::internal::AggregateUse& use) const {
  const std::string field = OwnerField(use.category);
  if (field.empty()) return absl::OkStatus();
  if (rights.is_unknown) {
    return absl::UnavailableError(
        "An instance of an earlier release has forwarded this command without the caller's rights. Try again after its "
        "upgrade.");
  }
  if (use.command != nullptr)
    return OwnerGuardOf(ClientSet::Of(rights.writable), use.category, *use.command)(use.state);
  const std::string owner = ClientOf(use.state, field);
  const bool is_named = std::ranges::count(rights.writable, owner) + std::ranges::count(rights.readable, owner) > 0;
  return rights.reads_all || (!owner.empty() && is_named) ? absl::OkStatus() : Denied();
}

StateGuard AccessRules::OwnerGuardOf(const ClientSet& writable, std::string_view category,
                                     const Message& command) const {
  const std::string field = OwnerField(category);
  if (field.empty()) return nullptr;
  return StateGuard(
      [writable, field, named = ClientOf(command, field), is_declared = is_owner_declared_](const Message& state) {
        const std::string owner = ClientOf(state, field);
        if (is_declared && owner.empty() && state.ByteSizeLong() > 0) return Denied();  // any client could claim it
        const bool known = !owner.empty() || !named.empty();
        const bool allowed = (owner.empty() || writable.Contains(owner)) && (named.empty() || writable.Contains(named));
        return known && allowed ? absl::OkStatus() : Denied();
      });
}

}  // namespace daybook::app::internal
