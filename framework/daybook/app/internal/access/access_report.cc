#include "daybook/app/internal/access/access_report.h"

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/access/access_checks.h"
#include "daybook/app/internal/access/exposures.h"
#include "daybook/app/internal/access/query_condition.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

// Uses of data, each with who is allowed.
using AccessTable = std::vector<std::pair<std::string, std::string>>;

// `data` is the type that would have an undeclared owner field; null omits the owner rule.
std::string WhoMay(const Requirements& required, const Message* data, std::vector<std::string> terms = {}) {
  if (data != nullptr && !required.owner_field.empty() &&
      (required.is_owner_declared || OwnerFieldOf(*data->GetDescriptor(), required.owner_field) != nullptr)) {
    terms.push_back("the client in " + required.owner_field);
  }
  for (const std::string& role : required.roles) terms.push_back("the role " + role);
  for (const rules::CallerRule& rule : required.rules) terms.push_back(DescribeRule(rule));
  terms.erase(std::unique(terms.begin(), terms.end()), terms.end());
  return absl::StrCat(terms.empty() ? "every caller" : absl::StrJoin(terms, "; and "),
                      required.is_unprotected ? " (Unprotected)" : "");
}

// Data without the owner field belongs to no client, so a caller who has only some clients cannot use it.
std::string WhoMayUse(const Requirements& required, const Message& data, const AdmissionOptions& admission) {
  if (!admission.knows_clients() || required.owner_field.empty() ||
      OwnerFieldOf(*data.GetDescriptor(), required.owner_field) != nullptr) {
    return WhoMay(required, &data);
  }
  return WhoMay(required, nullptr, {"a caller with all clients"});
}

std::string WhoMaySend(const Requirements& required, const Message& command, const Message& state,
                       const AdmissionOptions& admission) {
  if (required.needs_all_clients || (required.empty() && required.owner_field.empty())) {
    return WhoMay(required, nullptr, {"the right to write all clients"});
  }
  if (OwnerFieldOf(*state.GetDescriptor(), required.owner_field) == nullptr &&
      OwnerFieldOf(*command.GetDescriptor(), required.owner_field) != nullptr) {
    return WhoMay(required, nullptr, {"any client that names itself in " + required.owner_field});
  }
  return WhoMayUse(required, state, admission);
}

std::string WhoMayByAny(const std::vector<Requirements>& alternatives) {
  std::set<std::string> terms;
  for (const Requirements& required : alternatives) terms.insert(WhoMay(required, nullptr));
  return terms.empty() ? "only the service" : absl::StrJoin(terms, "; alternatively, ");
}

void AddAggregateRoutes(const ServiceParts& parts, const AggregatePart& aggregate, const AdmissionOptions& admission,
                        AccessTable& table) {
  for (const CommandPart& route : parts.commands) {
    if (route.category != aggregate.category) continue;
    const Requirements required = RequirementsOf(parts, route.category, *route.type);
    table.emplace_back(NameOfRoute(route), WhoMaySend(required, *route.type, *aggregate.fold.empty, admission));
  }
  for (const HistoryPart& route : parts.histories) {
    if (route.category != aggregate.category) continue;
    table.emplace_back("GET " + route.path, WhoMayUse(RequirementsOf(parts, route), *aggregate.fold.empty, admission));
  }
}

void AddQueryRoute(const ServiceParts& parts, const QueryPart& query, const AdmissionOptions& admission,
                   AccessTable& table) {
  const QueryRules found = QueryRules::Of(parts, query);
  if (query.is_below_view) {
    table.emplace_back("GET " + query.path,
                       WhoMay(found.request, nullptr, {"a caller of GET " + parts.ViewAbove(query)->path}));
    return;
  }
  std::vector<std::string> owner;
  if (!query.is_shared && (admission.knows_clients() || found.request.is_owner_declared)) {
    owner.push_back("the client in each row's " + found.request.owner_field);
  }
  table.emplace_back("GET " + query.path, query.read ? WhoMay(found.request, nullptr, owner)
                                                     : WhoMayUse(found.request, *query.request, admission));
  std::vector<const Message*> types(query.rows.begin(), query.rows.end());
  for (const QueryPart::Source& more : query.more_sources)
    types.insert(types.end(), more.rows.begin(), more.rows.end());
  std::set<AccessTable::value_type> rows;
  for (const auto& [type, alternatives] : found.rows) {
    const bool may_be_read = types.empty() || std::ranges::count(types, type, &Message::GetDescriptor) > 0;
    if (may_be_read && std::ranges::none_of(alternatives, &Requirements::empty)) {
      rows.emplace(absl::StrCat("  any ", type->name(), " rows"), WhoMayByAny(alternatives));
    }
  }
  table.insert(table.end(), rows.begin(), rows.end());
}

void AddCustomRoutes(const Extension& extension, AccessTable& table) {
  boost::system::error_code error;
  const boost::json::value paths = boost::json::parse(extension.OpenApiPaths(), error);
  if (!paths.is_object() || dynamic_cast<const ServesLog*>(&extension) != nullptr) return;
  for (const auto& path : paths.get_object()) {
    for (const char* const method : {"get", "put", "post", "patch", "delete"}) {
      if (!path.value().is_object() || !path.value().get_object().contains(method)) continue;
      const auto* const operation = path.value().at(method).if_object();
      const auto* const who = operation != nullptr ? operation->if_contains("x-access") : nullptr;
      table.emplace_back(absl::StrCat(absl::AsciiStrToUpper(method), " ", path.key_c_str()),
                         who != nullptr && who->is_string() ? who->get_string().c_str() : "its handler decides");
    }
  }
}

AccessTable TableOfRoutes(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                          const AdmissionOptions& admission) {
  AccessTable table;
  for (const AggregatePart& aggregate : parts.aggregates) AddAggregateRoutes(parts, aggregate, admission, table);
  for (const ViewPart& view : parts.views) {
    table.emplace_back("GET " + view.path, WhoMayUse(RequirementsOf(parts, view), *view.type, admission));
  }
  for (const QueryPart& query : parts.queries) AddQueryRoute(parts, query, admission, table);
  if (!parts.commands.empty()) {
    table.emplace_back("POST " + parts.operations_path + ":batch", "as for each of its commands");
    table.emplace_back("GET " + parts.operations_path + "/{id}", "the sender, or an unrestricted caller");
  }
  if (parts.DeclaresRoutes()) table.emplace_back("GET /openapi.json", "every caller");
  for (const Requirements& required : SubscriptionsOf(extensions)) {
    table.emplace_back("GET /events", WhoMay(required, nullptr, {"the right to read all clients"}));
  }
  for (const std::shared_ptr<Extension>& extension : extensions) AddCustomRoutes(*extension, table);
  return table;
}

AccessTable TableOfParts(const ServiceParts& parts) {
  AccessTable table;
  for (const AggregatePart& aggregate : parts.aggregates) {
    if (!aggregate.is_used_by_others) continue;
    table.emplace_back("Read " + aggregate.category, WhoMayByAny(ReadersOf(parts, aggregate)));
    const bool needs_rule = ProtectionOf(parts, aggregate.category).writes;
    for (const Message* const command : aggregate.commands) {
      const Requirements required = RequirementsOf(parts, aggregate.category, *command);
      const bool is_closed = needs_rule && required.empty() && !required.is_unprotected;
      table.emplace_back(absl::StrCat("Try ", aggregate.category, " ", command->GetDescriptor()->name()),
                         is_closed ? WhoMayByAny({}) : WhoMay(required, nullptr));
    }
  }
  return table;
}

AccessTable TableOfProcesses(const ServiceParts& parts) {
  AccessTable table;
  for (const ProcessReach& process : parts.reaches) {
    table.emplace_back(process.category,
                       IsHeld(parts, process) ? "the aggregates of its trigger's client" : "every aggregate");
  }
  return table;
}

AccessTable TableOfUncheckedInputs(const ProcessRoles& roles) {
  AccessTable table;
  if (roles.Has(ProcessRole::kConsumer)) {
    table.emplace_back("command topics", "any producer with write access may send any command");
  }
  if (roles.Has(ProcessRole::kListener) || roles.Has(ProcessRole::kTopicListener)) {
    table.emplace_back("listeners", "their commands may change every aggregate");
  }
  return table;
}

AccessTable TableOfOperators(const EdgeSettings& edges) {
  const AdminRoles& roles = edges.admin_roles;
  AccessTable table = {{"probes, metrics", "everyone who can reach it"}};
  if (roles.view.empty()) {
    if (edges.peer_secret.is_optional) table.emplace_back("status", "everyone who can reach it");
    table.emplace_back("everything", "programs on its machine");
  } else {
    table.emplace_back("status", "the role " + roles.view + ", or one of those below");
    table.emplace_back("event data", "the role " + roles.data);
    table.emplace_back("actions", "the role " + roles.action);
  }
  if (!edges.peer_secret.text.empty()) table.emplace_back("everything", "holders of the peer secret");
  return table;
}

void PrintAccessTable(const char* title, const AccessTable& table, std::ostream& out) {
  if (table.empty()) return;
  std::size_t width = 0;
  for (const auto& [use, who] : table) width = std::max(width, use.size());
  out << '\n' << title << '\n';
  for (const auto& [use, who] : table) out << "  " << use << std::string(width + 2 - use.size(), ' ') << who << '\n';
}

const char* SourceOfRights(const AdmissionOptions& admission) {
  if (admission.authentication) return "Callers must authenticate.";
  if (admission.knows_clients() || admission.knows_roles()) return "Callers get their rights from a proxy's headers.";
  return "These settings identify no callers, so they enforce none of the rules.";
}

}  // namespace

absl::Status PrintAccess(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                         const Settings& settings, std::ostream& out) {
  DAYBOOK_RETURN_IF_ERROR(parts.mistake);
  const EdgeSettings& edges = settings.edges;
  out << SourceOfRights(edges.admission) << '\n';
  PrintAccessTable("Routes and their gRPC methods allow:", TableOfRoutes(parts, extensions, edges.admission), out);
  PrintAccessTable("Decisions that act as the caller allow, within its clients:", TableOfParts(parts), out);
  PrintAccessTable("Process managers and timers may change:", TableOfProcesses(parts), out);
  PrintAccessTable("No rule applies to:", TableOfUncheckedInputs(settings.roles), out);
  if (edges.admission.authentication && edges.admission.authentication->describe) {
    DAYBOOK_ASSIGN_OR_RETURN(const AccessTable sources, edges.admission.authentication->describe(edges));
    PrintAccessTable("Callers get their rights from:", sources, out);
  }
  if (!edges.admin_address.empty()) PrintAccessTable("The admin address allows:", TableOfOperators(edges), out);
  const std::vector<Requirements> subscriptions =
      edges.open_access ? std::vector<Requirements>() : SubscriptionsOf(extensions);
  const Exposures exposures = ExposuresOf(parts, subscriptions);
  if (!exposures.empty()) out << "\nThe service refuses to start:\n  " << absl::StrJoin(exposures, "\n  ") << '\n';
  DAYBOOK_RETURN_IF_ERROR(CheckExposures(parts, subscriptions));
  return CheckPorts(parts, extensions, edges);
}

}  // namespace daybook::app::internal
