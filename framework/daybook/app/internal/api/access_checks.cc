#include "daybook/app/internal/api/access_checks.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/app/internal/access/exposures.h"
#include "daybook/app/internal/startup/erasure_rule.h"
#include "daybook/app/ports.h"
#include "daybook/app/ticks.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {

namespace {

bool DeclaresRoles(const ServiceParts& parts) {
  const auto has_roles = [](const auto& route) { return !route.roles.empty(); };
  return parts.has_caller_rules || std::ranges::any_of(parts.commands, has_roles) ||
         std::ranges::any_of(parts.views, has_roles) || std::ranges::any_of(parts.histories, has_roles) ||
         std::ranges::any_of(parts.queries, has_roles);
}

absl::Status CheckOwnerFields(const ServiceParts& parts) {
  const auto check = [&](const Message& type, const std::string& use, const std::string& sharing) {
    if (OwnerFieldOf(*type.GetDescriptor(), parts.owner_field) != nullptr) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("App::OwnedBy: ", type.GetTypeName(), ", ", use,
                                                   ", has no string field ", parts.owner_field,
                                                   ". Add the field. If every client may read this data, ", sharing));
  };
  for (const AggregatePart& aggregate : parts.aggregates) {
    const bool is_process = aggregate.fold.empty->GetTypeName() == "daybook.v1.ProcessState";
    if (is_process || StoresTicks(aggregate)) continue;
    if (std::ranges::count(parts.shared_categories, aggregate.category) > 0) continue;
    DAYBOOK_RETURN_IF_ERROR(check(*aggregate.fold.empty, "the state of the aggregate " + aggregate.category,
                                  "call App::Shared<Aggregate>() instead"));
  }
  for (const ViewPart& view : parts.views) {
    if (view.is_shared) continue;
    DAYBOOK_RETURN_IF_ERROR(check(*view.type, "the row of " + view.path, "call Shared() after the route instead"));
  }
  return absl::OkStatus();
}

absl::Status CheckAuthenticated(const ServiceParts& parts, const EdgeSettings& edges) {
  if (edges.open_access)
    return absl::InvalidArgumentError(
        "--open_access contradicts authentication. Remove --open_access to restrict callers");
  if (!edges.admission.read_clients_header.empty() || !edges.admission.roles_header.empty()) {
    Log(LogLevel::kWarning,
        "the service authenticates its callers, so it ignores the headers for clients and roles. Remove those "
        "settings. To keep some callers read-only, set --oidc_write_clients_claim");
  }
  const bool grants_all = edges.admission.authentication->grants_all_clients;
  if (grants_all && !parts.owner_field.empty()) {
    return absl::InvalidArgumentError(
        "this service declares an owner, but every caller would get all clients. Set --oidc_clients_claim");
  }
  const auto has_owner = [&](const AggregatePart& one) {
    return OwnerFieldOf(*one.fold.empty->GetDescriptor(), parts.OwnerField()) != nullptr;
  };
  if (grants_all && std::ranges::any_of(parts.aggregates, has_owner)) {
    Log(LogLevel::kWarning,
        "the aggregates have a client_id, but every caller may access all clients. To separate tenants, set "
        "--oidc_clients_claim");
  }
  if (!grants_all && parts.shared_categories.empty() && std::ranges::none_of(parts.aggregates, has_owner)) {
    Log(LogLevel::kWarning,
        "no aggregate has an owner field, so only callers with all clients can use the data. If the service has no "
        "tenants, set --oidc_clients_claim=none");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckAccess(const ServiceParts& parts, const EdgeSettings& edges) {
  if (!parts.owner_field.empty()) DAYBOOK_RETURN_IF_ERROR(CheckOwnerFields(parts));
  DAYBOOK_RETURN_IF_ERROR(Admission::Check(edges.admission));
  if (edges.admission.authentication) return CheckAuthenticated(parts, edges);
  const bool has_clients = !edges.admission.read_clients_header.empty();
  const bool has_roles = !edges.admission.roles_header.empty();
  if (edges.open_access) {
    if (!has_clients && !has_roles) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "--open_access contradicts --roles_header, --read_clients_header and --write_clients_header. Remove "
        "--open_access to restrict callers");
  }
  std::string missing;
  if (!parts.owner_field.empty() && !has_clients) missing = "--read_clients_header and --write_clients_header";
  if (DeclaresRoles(parts) && !has_roles) absl::StrAppend(&missing, missing.empty() ? "" : " and ", "--roles_header");
  if (missing.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("this service declares access rules, but does not know where callers' rights come from. Set ",
                   missing, parts.authentication ? ", or turn authentication on, as with --oidc_issuer" : ""));
}

absl::Status CheckPorts(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                        const EdgeSettings& edges) {
  const auto needs_role = [](const Requirements& subscribers) { return !subscribers.roles.empty(); };
  const char* const step = parts.authentication ? "Turn authentication on, as with --oidc_issuer,"
                                                : "Call app.Authenticate(auth::Oidc()) and set --oidc_issuer";
  const bool has_rules = DeclaresRules(parts) || std::ranges::any_of(SubscriptionsOf(extensions), needs_role);
  // Handwritten routes can have rules that the app does not know, and personal data is never public.
  return CheckApiPorts(edges, {step, has_rules || HasPersonalData(parts.aggregates)});
}

bool DeclaresRules(const ServiceParts& parts) { return !parts.owner_field.empty() || DeclaresRoles(parts); }

}  // namespace daybook::app::internal
