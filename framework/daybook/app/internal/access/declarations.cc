// The methods of App that declare access rules.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/base/strings.h"

namespace daybook {
namespace app::internal {
namespace {

// What a rule's fields can refer to.
struct RuleTarget {
  const Message* request = nullptr;  // only singular fields count, because a caller could add itself to a list
  const Message* stored = nullptr;
  std::string category = {};
};

RuleTarget TargetOf(const CommandPart& route) { return {.request = route.type, .category = route.category}; }
RuleTarget TargetOf(const ViewPart& route) { return {.stored = route.type}; }
RuleTarget TargetOf(const QueryPart& route) { return {.request = route.request}; }
RuleTarget TargetOf(const HistoryPart& route) { return {.category = route.category}; }

// Returns false if no route has been declared.
template <class Visit>
bool VisitLastRoute(ServiceParts& parts, const Visit& visit) {
  using Kind = ServiceParts::Route;
  if (parts.last_route == Kind::kCommand) visit(parts.commands.back());
  if (parts.last_route == Kind::kView) visit(parts.views.back());
  if (parts.last_route == Kind::kQuery) visit(parts.queries.back());
  if (parts.last_route == Kind::kHistory) visit(parts.histories.back());
  return parts.last_route != Kind::kNone;
}

absl::Status CheckRule(const std::string& call, const rules::CallerRule& rule, RuleTarget target,
                       const ServiceParts& parts) {
  const auto refuse = [&](const auto&... why) { return absl::InvalidArgumentError(absl::StrCat(call, ": ", why...)); };
  if (!target.category.empty()) {
    const auto aggregate = std::ranges::find(parts.aggregates, target.category, &AggregatePart::category);
    if (aggregate == parts.aggregates.end()) return refuse("add its aggregate first, with App::Add");
    target.stored = aggregate->fold.empty;
  }
  if (rule.roles.empty() && rule.fields.empty()) return refuse("the rule is empty. Use Role or CallerIs");
  for (const std::string& role : rule.roles) {
    if (!Admission::IsRole(role)) return refuse("\"", role, "\" is not a valid role");
  }
  for (const std::string& field : rule.fields) {
    const bool is_key = field == kKeyField && !target.category.empty();
    const bool is_sent = target.request != nullptr && OwnerFieldOf(*target.request->GetDescriptor(), field) != nullptr;
    const bool is_stored = target.stored != nullptr && CanNameCaller(*target.stored->GetDescriptor(), field);
    if (is_key || is_sent || is_stored) continue;
    return refuse((target.stored != nullptr ? target.stored : target.request)->GetTypeName(), " has no string field ",
                  field, ". Add it, or correct CallerIs");
  }
  return absl::OkStatus();
}

}  // namespace
}  // namespace app::internal

App& App::OwnedBy(std::string_view field) {
  if (field.empty() || (!parts_.owner_field.empty() && parts_.owner_field != field)) {
    parts_.mistake.Update(absl::InvalidArgumentError("App::OwnedBy: a service has exactly one owner field"));
  }
  parts_.owner_field = field;
  return *this;
}

App& App::Needs(std::string_view role) {
  const auto refuse = [&](const char* why) {
    parts_.mistake.Update(absl::InvalidArgumentError(absl::StrCat("App::Needs(\"", ToAbsl(role), "\"): ", why)));
  };
  if (!app::Admission::IsRole(role)) {
    refuse("a role has 1 to 256 bytes without commas, semicolons, quotes or outer spaces, and is not *");
  }
  if (!app::internal::VisitLastRoute(parts_, [&](auto& route) { route.roles.emplace_back(role); })) {
    refuse("call it after the route that it restricts");
  }
  return *this;
}

App& App::NeedsAllClients() {
  if (parts_.last_route == app::internal::ServiceParts::Route::kCommand) {
    parts_.commands.back().needs_all_clients = true;
  } else {
    parts_.mistake.Update(absl::InvalidArgumentError("App::NeedsAllClients must follow a Command"));
  }
  return *this;
}

App& App::WithDefaultRights() {
  parts_.has_default_rights = true;
  return *this;
}

App& App::Allow(const rules::CallerRule& rule) {
  const auto add = [&](auto& route) {
    const absl::Status checked =
        app::internal::CheckRule("App::Allow on " + route.path, rule, app::internal::TargetOf(route), parts_);
    parts_.mistake.Update(checked);
    if (checked.ok()) route.caller_rules.push_back(rule);
  };
  if (!app::internal::VisitLastRoute(parts_, add)) {
    parts_.mistake.Update(absl::InvalidArgumentError("App::Allow must follow the route that it restricts"));
  }
  parts_.has_caller_rules = true;
  return *this;
}

void App::AddProtection(app::internal::ProtectionPart protection) {
  parts_.mistake.Update(app::internal::CheckRule(absl::StrCat("App::Protect on ", protection.type->GetTypeName()),
                                                 protection.rule,
                                                 {.stored = protection.type, .category = protection.category}, parts_));
  parts_.protections.push_back(std::move(protection));
  parts_.has_caller_rules = true;
  parts_.last_route = app::internal::ServiceParts::Route::kNone;  // a chained Needs must not go to an earlier route
}

App& App::Unprotected() {
  if (!parts_.follows_route ||
      !app::internal::VisitLastRoute(parts_, [](auto& route) { route.is_unprotected = true; })) {
    parts_.mistake.Update(absl::InvalidArgumentError("App::Unprotected must directly follow the route that it opens"));
  }
  return *this;
}

App& App::Shared() {
  if (parts_.last_route == app::internal::ServiceParts::Route::kView) {
    parts_.views.back().is_shared = true;
  } else if (parts_.last_route == app::internal::ServiceParts::Route::kQuery) {
    parts_.queries.back().is_shared = true;
  } else {
    parts_.mistake.Update(absl::InvalidArgumentError(
        "App::Shared() must follow a View or a List, or a Query. To share an aggregate, call "
        "App::Shared<Aggregate>()"));
  }
  return *this;
}

App& App::AcrossOwners() {
  if (parts_.reaches.empty()) {
    parts_.mistake.Update(
        absl::InvalidArgumentError("App::AcrossOwners must follow a Process, a ProcessIf or an Outbox"));
  } else {
    parts_.reaches.back().is_across_owners = true;
  }
  return *this;
}

}  // namespace daybook
