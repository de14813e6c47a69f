#include "daybook/app/internal/access/policy.h"

#include <algorithm>
#include <utility>

namespace daybook::app::internal {
namespace {

void AddRules(const CallerRules& added, Requirements& required) {
  for (const rules::CallerRule& rule : added) {
    const auto is_same = [&](const auto& other) { return other.roles == rule.roles && other.fields == rule.fields; };
    if (std::ranges::none_of(required.rules, is_same)) required.rules.push_back(rule);
  }
}

template <class Part>
void AddRequirements(const Part& route, Requirements& required) {
  for (const std::string& role : route.roles) {
    if (std::ranges::count(required.roles, role) == 0) required.roles.push_back(role);
  }
  AddRules(route.caller_rules, required);
  required.is_unprotected |= route.is_unprotected;
}

template <class Part>
Requirements OwnerRuleOfRows(const ServiceParts& parts, const Part& route) {
  return {route.is_shared ? "" : parts.OwnerField(), !parts.owner_field.empty()};
}

// Any version counts, because a route serves whichever is current.
bool ModelFollows(const ServiceParts& parts, const std::string& model, std::string_view category) {
  return std::ranges::any_of(parts.models, [&](const ModelPart& one) {
    return std::ranges::count(one.categories, category) > 0 &&
           parts.FirstVersionOf(one.name) == parts.FirstVersionOf(model);
  });
}

CallerRules RulesOfAggregate(const ServiceParts& parts, std::string_view category) {
  CallerRules found;
  for (const ProtectionPart& protection : parts.protections) {
    if (protection.category == category) found.push_back(protection.rule);
  }
  return found;
}

CallerRules RulesOfRows(const ServiceParts& parts, const std::string& model, const Message* type) {
  CallerRules own;
  CallerRules inherited;
  for (const ProtectionPart& protection : parts.protections) {
    if (protection.type != type) continue;
    if (protection.category.empty()) own.push_back(protection.rule);
    if (ModelFollows(parts, model, protection.category)) inherited.push_back(protection.rule);
  }
  return own.empty() ? inherited : own;
}

// Routes to the same rows share their rules. Totals take those of the lists, because they sum what a caller may list.
bool TakesRulesOf(const ViewPart& view, const ViewPart& other) {
  if (view.kind == ViewPart::Kind::kTotals) return !view.is_unprotected && other.kind == ViewPart::Kind::kList;
  return other.kind == view.kind && other.KeyVariables().size() == view.KeyVariables().size();
}

// The right to read totals, or a part of each row, gives no right to whole rows.
bool ShowsWholeRows(const ViewPart& view) { return view.kind != ViewPart::Kind::kTotals && view.shown_field.empty(); }

bool HasRuleByField(const Requirements& required) {
  return std::ranges::any_of(required.rules, [](const rules::CallerRule& rule) { return !rule.fields.empty(); });
}

}  // namespace

Requirements OwnerRuleOf(const ServiceParts& parts, std::string_view category) {
  const bool is_shared = std::ranges::count(parts.shared_categories, category) > 0;
  return {is_shared ? "" : parts.OwnerField(), !parts.owner_field.empty()};
}

Requirements RequirementsOf(const ServiceParts& parts, std::string_view category, const Message& command) {
  Requirements required = OwnerRuleOf(parts, category);
  for (const CommandPart& route : parts.commands) {
    if (route.category == category && route.type->GetDescriptor() == command.GetDescriptor()) {
      AddRequirements(route, required);
      required.needs_all_clients |= route.needs_all_clients;
    }
  }
  if (!required.is_unprotected) AddRules(RulesOfAggregate(parts, category), required);
  return required;
}

Requirements RequirementsOf(const ServiceParts& parts, const ViewPart& view) {
  Requirements required = OwnerRuleOfRows(parts, view);
  AddRequirements(view, required);
  for (const ViewPart& other : parts.views) {
    if (other.type == view.type && parts.FirstVersionOf(other.model) == parts.FirstVersionOf(view.model) &&
        TakesRulesOf(view, other)) {
      AddRequirements(other, required);
    }
  }
  if (view.kind == ViewPart::Kind::kTotals) required.is_unprotected = view.is_unprotected;
  if (!required.is_unprotected) AddRules(RulesOfRows(parts, view.model, view.type), required);
  return required;
}

Requirements RequirementsOf(const ServiceParts& parts, const HistoryPart& history) {
  Requirements required = OwnerRuleOf(parts, history.category);
  for (const HistoryPart& other : parts.histories) {
    if (other.category == history.category && other.kind == history.kind) AddRequirements(other, required);
  }
  if (!required.is_unprotected) AddRules(RulesOfAggregate(parts, history.category), required);
  return required;
}

Requirements RequirementsOf(const ServiceParts& parts, const QueryPart& query) {
  Requirements required = OwnerRuleOfRows(parts, query);
  AddRequirements(query, required);
  for (const QueryPart& other : parts.queries) {
    if (other.request == query.request && other.response == query.response &&
        parts.FirstVersionOf(other.model) == parts.FirstVersionOf(query.model)) {
      AddRequirements(other, required);
    }
  }
  required.is_unprotected = query.is_unprotected;  // each has its own handler
  return required;
}

std::vector<Requirements> ReadersOf(const ServiceParts& parts, const AggregatePart& aggregate) {
  const std::string& category = aggregate.category;
  if (!ProtectionOf(parts, category).reads) return {Requirements()};
  if (CallerRules own = RulesOfAggregate(parts, category); !own.empty()) return {{.rules = std::move(own)}};
  std::vector<Requirements> readers;
  for (const ViewPart& view : parts.views) {
    if (view.type == aggregate.fold.empty && ShowsWholeRows(view) && ModelFollows(parts, view.model, category)) {
      readers.push_back(RequirementsOf(parts, view));
    }
  }
  for (const HistoryPart& history : parts.histories) {
    if (history.category == category) readers.push_back(RequirementsOf(parts, history));
  }
  return readers;
}

RowRules RowRulesOf(const ServiceParts& parts, const QueryPart& query) {
  RowRules found;
  if (query.is_unprotected) return found;
  // Other views count only for types that this read model does not show whole. They can only restrict.
  RowRules elsewhere;
  for (const ViewPart& view : parts.views) {
    if (view.kind == ViewPart::Kind::kTotals) continue;
    Requirements required = RequirementsOf(parts, view);
    if (ShowsWholeRows(view) && parts.FirstVersionOf(view.model) == parts.FirstVersionOf(query.model)) {
      found[view.type->GetDescriptor()].push_back(std::move(required));
    } else if (!required.empty()) {
      elsewhere[view.type->GetDescriptor()].push_back(std::move(required));
    }
  }
  found.merge(elsewhere);
  for (const ProtectionPart& protection : parts.protections) {
    CallerRules of_type = RulesOfRows(parts, query.model, protection.type);
    if (of_type.empty()) continue;
    std::vector<Requirements>& alternatives = found[protection.type->GetDescriptor()];
    if (alternatives.empty()) alternatives.emplace_back();
    for (Requirements& required : alternatives) AddRules(of_type, required);
  }
  return found;
}

bool HasSharedView(const ServiceParts& parts, const std::string& model, const Message* type) {
  return std::ranges::any_of(parts.views, [&](const ViewPart& view) {
    return view.is_shared && view.type == type && ShowsWholeRows(view) &&
           parts.FirstVersionOf(view.model) == parts.FirstVersionOf(model);
  });
}

// With OwnedBy, every route has the owner rule. A role then only reserves its own route, unless it hides rows.
Protection ProtectionOf(const ServiceParts& parts, std::string_view category) {
  bool is_protected = !RulesOfAggregate(parts, category).empty();
  bool hides_rows = false;
  const auto note = [&](const Requirements& required) {
    is_protected |= parts.owner_field.empty() ? !required.empty() : HasRuleByField(required);
  };
  for (const CommandPart& route : parts.commands) {
    if (route.category == category) note(RequirementsOf(parts, category, *route.type));
  }
  for (const HistoryPart& route : parts.histories) {
    if (route.category == category) note(RequirementsOf(parts, route));
  }
  for (const QueryPart& route : parts.QueriesPerSource()) {
    if (!ModelFollows(parts, route.model, category)) continue;
    note(RequirementsOf(parts, route));
    for (const Message* const row : route.rows) note({.rules = RulesOfRows(parts, route.model, row)});
  }
  for (const ViewPart& route : parts.views) {
    if (!ModelFollows(parts, route.model, category)) continue;
    const Requirements required = RequirementsOf(parts, route);
    note(required);
    hides_rows |= route.kind != ViewPart::Kind::kTotals && !required.empty();
  }
  return {.reads = is_protected || hides_rows, .writes = is_protected};
}

bool IsModelProtected(const ServiceParts& parts, const std::string& model) {
  return std::ranges::any_of(parts.aggregates, [&](const AggregatePart& one) {
    return ModelFollows(parts, model, one.category) && ProtectionOf(parts, one.category).reads;
  });
}

bool RestrictsAnyRead(const ServiceParts& parts) {
  const auto has_rule = [&](const auto& route) { return !RequirementsOf(parts, route).empty(); };
  const auto is_protected = [&](const AggregatePart& one) { return ProtectionOf(parts, one.category).reads; };
  const auto has_reserved_totals = [&](const ViewPart& view) {
    return view.kind == ViewPart::Kind::kTotals && has_rule(view);
  };
  return !parts.protections.empty() || std::ranges::any_of(parts.views, has_reserved_totals) ||
         std::ranges::any_of(parts.aggregates, is_protected) || std::ranges::any_of(parts.histories, has_rule) ||
         std::ranges::any_of(parts.queries, has_rule);
}

std::vector<const AggregatePart*> TriggersOf(const ServiceParts& parts, const ProcessReach& process) {
  const auto starts = [&](const EventPart& event) {
    return !process.saga || std::ranges::count(process.saga->start_types, event.type->GetTypeName()) > 0;
  };
  std::vector<const AggregatePart*> triggers;
  for (const AggregatePart& one : parts.aggregates) {
    if (std::ranges::count(process.followed, one.category) > 0 && std::ranges::any_of(one.events, starts)) {
      triggers.push_back(&one);
    }
  }
  return triggers;
}

bool CanBeHeld(const ServiceParts& parts, const ProcessReach& process) {
  const auto has_owner = [&](const AggregatePart* trigger) {
    const std::string field = OwnerRuleOf(parts, trigger->category).owner_field;
    return OwnerFieldOf(*trigger->fold.empty->GetDescriptor(), field) != nullptr;
  };
  return (process.saga || process.outbox) && std::ranges::all_of(TriggersOf(parts, process), has_owner);
}

bool IsHeld(const ServiceParts& parts, const ProcessReach& process) {
  return !process.is_across_owners && !parts.owner_field.empty() && CanBeHeld(parts, process);
}

}  // namespace daybook::app::internal
