#include "daybook/app/internal/access/exposures.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

bool LacksRule(const Requirements& required) { return required.empty() && !required.is_unprotected; }

std::string WithoutRule(const std::string& route) {
  return route + " has no rule, but its data is protected. Add Allow or Needs, or declare it open with Unprotected()";
}

// Returns a field in which any caller can name itself to pass all rules; "" if there is none.
std::string SelfAssertedField(const Requirements& required, const Message& state) {
  if (!required.roles.empty() || required.is_unprotected) return "";
  std::string found;
  for (const rules::CallerRule& rule : required.rules) {
    const auto field = std::ranges::find_if(rule.fields, [&](const std::string& name) {
      return name != kKeyField && !CanNameCaller(*state.GetDescriptor(), name);
    });
    if (field == rule.fields.end()) return "";
    found = *field;
  }
  return found;
}

void AddExposuresOfAggregate(const ServiceParts& parts, const AggregatePart& aggregate, Exposures& found) {
  const Protection protection = ProtectionOf(parts, aggregate.category);
  for (const CommandPart& route : parts.commands) {
    if (route.category != aggregate.category) continue;
    const Requirements required = RequirementsOf(parts, route.category, *route.type);
    if (protection.writes && LacksRule(required)) found.push_back(WithoutRule(NameOfRoute(route)));
    if (const std::string field = SelfAssertedField(required, *aggregate.fold.empty); !field.empty()) {
      found.push_back(absl::StrCat(
          NameOfRoute(route), " admits anyone who names itself in ", field,
          ", because the state has no such field. Correct CallerIs, or declare the route open with Unprotected()"));
    }
  }
  for (const HistoryPart& route : parts.histories) {
    if (route.category != aggregate.category) continue;
    const Requirements required = RequirementsOf(parts, route);
    if (protection.reads && LacksRule(required)) found.push_back(WithoutRule("GET " + route.path));
  }
}

void AddExposuresOfQuery(const ServiceParts& parts, const QueryPart& query, Exposures& found) {
  if (query.is_unprotected || !IsModelProtected(parts, query.model)) return;
  const RowRules rows = RowRulesOf(parts, query);
  const auto has_rule = [&](const Message* type) { return rows.contains(type->GetDescriptor()); };
  const bool rows_decide = std::ranges::any_of(query.rows, has_rule);
  if (!rows_decide && RequirementsOf(parts, query).empty()) found.push_back(WithoutRule("GET " + query.path));
}

// Shared() speaks of the query's own read model, but turns off the owner rule for all of them.
void AddExposuresOfSharing(const ServiceParts& parts, const QueryPart& query, Exposures& found) {
  if (!query.is_shared) return;
  for (const QueryPart::Source& source : query.more_sources) {
    for (const Message* const type : source.rows) {
      if (OwnerFieldOf(*type->GetDescriptor(), parts.OwnerField()) == nullptr ||
          HasSharedView(parts, source.model, type))
        continue;
      found.push_back(absl::StrCat("GET ", query.path, " is Shared, but also reads ", type->GetTypeName(),
                                   ", which has an owner. Remove Shared()"));
    }
  }
}

void AddExposuresOfProcess(const ServiceParts& parts, const ProcessReach& process, Exposures& found) {
  if (process.is_across_owners) return;
  const std::string exposure = absl::StrCat(process.outbox ? "the timers of " : "the commands of ", process.category,
                                            " may change any client's aggregates");
  const bool can_be_held = CanBeHeld(parts, process);
  if (parts.owner_field.empty() && can_be_held && !TriggersOf(parts, process).empty()) {
    // A client_id may be no tenant at all, and holding the process would then fail its commands.
    found.push_back(exposure + ". Add OwnedBy(\"client_id\") to hold them to one client, or AcrossOwners()");
  } else if (!parts.owner_field.empty() && !can_be_held) {
    found.push_back(exposure + ", and cannot be held to one client. Check their keys, and add AcrossOwners()");
  }
}

// A row has no key, so it cannot inherit CallerIs("id") without that field.
absl::Status CheckInheritedFields(const ServiceParts& parts, const ViewPart& view) {
  for (const rules::CallerRule& rule : RequirementsOf(parts, view).rules) {
    for (const std::string& field : rule.fields) {
      if (CanNameCaller(*view.type->GetDescriptor(), field)) continue;
      return absl::InvalidArgumentError(absl::StrCat("App::Protect: the rows of ", view.path, " have no string field ",
                                                     field, ". Add it, or give their type a rule of its own"));
    }
  }
  return absl::OkStatus();
}

// Routes to the same command or read share their rules, so opening one would open the others.
absl::Status CheckOpenTogether(const ServiceParts& parts) {
  absl::Status result;
  const auto check = [&](const auto& route, const Requirements& required) {
    if (route.is_unprotected == required.is_unprotected) return;
    result.Update(absl::InvalidArgumentError(
        "App::Unprotected on another route would open " + route.path +
        " too, because they share their rules. Declare it on both, or give one its own command or row type"));
  };
  for (const CommandPart& route : parts.commands) check(route, RequirementsOf(parts, route.category, *route.type));
  for (const ViewPart& route : parts.views) check(route, RequirementsOf(parts, route));
  for (const HistoryPart& route : parts.histories) check(route, RequirementsOf(parts, route));
  return result;
}

// A rule on any other type would protect nothing.
absl::Status CheckIsRowType(const ServiceParts& parts, const Message* type) {
  bool is_row = std::ranges::count(parts.views, type, &ViewPart::type) > 0;
  bool has_other_use = false;
  bool has_unknown_rows = false;
  for (const AggregatePart& aggregate : parts.aggregates) {
    is_row |= aggregate.fold.empty == type;
    has_other_use |=
        std::ranges::count(aggregate.commands, type) + std::ranges::count(aggregate.events, type, &EventPart::type) > 0;
  }
  for (const QueryPart& query : parts.QueriesPerSource()) {
    is_row |= std::ranges::count(query.rows, type) > 0;
    has_other_use |= query.request == type || (query.read && query.response == type);
    has_unknown_rows |= query.rows.empty();
  }
  if (is_row || (has_unknown_rows && !has_other_use)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("App::Protect: no route reads ", type->GetTypeName(),
                                                 " as a row. Protect its aggregate, or use Allow on its route. If a "
                                                 "query reads it, make it the projection's RowMessage"));
}

}  // namespace

std::string NameOfRoute(const CommandPart& route) {
  return absl::StrCat(ToAbsl(http::MethodName(route.method)), " ", route.path);
}

std::vector<Requirements> SubscriptionsOf(const std::vector<std::shared_ptr<Extension>>& extensions) {
  std::vector<Requirements> found;
  for (const std::shared_ptr<Extension>& extension : extensions) {
    const auto* const server = dynamic_cast<const ServesLog*>(extension.get());
    if (server == nullptr) continue;
    if (auto required = server->RequirementsOfSubscribers()) found.push_back(*std::move(required));
  }
  return found;
}

Exposures ExposuresOf(const ServiceParts& parts, const std::vector<Requirements>& subscriptions) {
  Exposures found;
  for (const AggregatePart& aggregate : parts.aggregates) AddExposuresOfAggregate(parts, aggregate, found);
  for (const ViewPart& view : parts.views) {
    if (LacksRule(RequirementsOf(parts, view)) && IsModelProtected(parts, view.model)) {
      found.push_back(WithoutRule("GET " + view.path));
    }
  }
  for (const QueryPart& query : parts.QueriesPerSource()) AddExposuresOfQuery(parts, query, found);
  for (const QueryPart& query : parts.queries) AddExposuresOfSharing(parts, query, found);
  for (const ProcessReach& process : parts.reaches) AddExposuresOfProcess(parts, process, found);
  if (std::ranges::any_of(subscriptions, LacksRule) && RestrictsAnyRead(parts)) {
    found.emplace_back(
        "GET /events gives protected data to subscribers without a role. Use subscriptions::ServeWith, and set .roles "
        "or .is_unprotected");
  }
  return found;
}

absl::Status CheckExposures(const ServiceParts& parts, const std::vector<Requirements>& subscriptions) {
  for (const ViewPart& view : parts.views) DAYBOOK_RETURN_IF_ERROR(CheckInheritedFields(parts, view));
  for (const ProtectionPart& one : parts.protections) DAYBOOK_RETURN_IF_ERROR(CheckIsRowType(parts, one.type));
  DAYBOOK_RETURN_IF_ERROR(CheckOpenTogether(parts));
  const Exposures exposures = ExposuresOf(parts, subscriptions);
  if (exposures.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError("the access rules are incomplete: " + absl::StrJoin(exposures, "; "));
}

}  // namespace daybook::app::internal
