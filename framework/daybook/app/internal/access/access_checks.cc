#include "daybook/app/internal/access/access_checks.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/app/internal/access/exposures.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/ports.h"
#include "daybook/app/ticks.h"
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

bool HasOwner(const ServiceParts& parts, const Message& type) {
  return OwnerFieldOf(*type.GetDescriptor(), parts.OwnerField()) != nullptr;
}

absl::Status CheckAuthenticated(const ServiceParts& parts, const EdgeSettings& edges) {
  if (edges.open_access)
    return absl::InvalidArgumentError(
        "--open_access contradicts authentication. Remove --open_access to restrict callers");
  if (!edges.admission.read_clients_header.empty() || !edges.admission.roles_header.empty()) {
    return absl::InvalidArgumentError(
        "the service authenticates its callers, so the headers for clients and roles would restrict nobody. Remove "
        "--read_clients_header, --write_clients_header and --roles_header, and put those rights into the tokens. To "
        "keep some callers read-only, set --oidc_write_clients_claim");
  }
  const bool grants_all = edges.admission.authentication->grants_all_clients;
  if (grants_all && !parts.owner_field.empty()) {
    return absl::InvalidArgumentError(
        "this service declares an owner, but every caller would get all clients. Set --oidc_clients_claim");
  }
  for (const AggregatePart& aggregate : parts.aggregates) {
    if (!grants_all || !HasOwner(parts, *aggregate.fold.empty)) continue;
    if (std::ranges::count(parts.shared_categories, aggregate.category) > 0) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "the aggregate ", aggregate.category,
        " has a client_id, but every caller would get all clients. To separate tenants, name a claim in "
        "--oidc_clients_claim. If every caller may access all clients, confirm that with --oidc_allowed_clients=*"));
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
  if (missing.empty() || parts.has_default_rights) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("this service declares access rules, but does not know where callers' rights come from. Set ",
                   missing, parts.authentication ? ", or turn authentication on, as with --oidc_issuer" : ""));
}

absl::Status CheckHasTenants(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                             const EdgeSettings& edges) {
  const bool assumes_tenants = edges.admission.authentication && edges.admission.authentication->assumes_tenants;
  if (!assumes_tenants || !parts.DeclaresRoutes() || !parts.shared_categories.empty()) return absl::OkStatus();
  const auto has_owned_state = [&](const AggregatePart& one) { return HasOwner(parts, *one.fold.empty); };
  const auto has_owned_rows = [&](const ViewPart& view) { return HasOwner(parts, *view.type); };
  // Handwritten routes can use a caller's clients in ways that the app does not know.
  const auto has_own_api = [](const std::shared_ptr<Extension>& one) {
    return dynamic_cast<ServesLog*>(one.get()) == nullptr && one->OpenApiPaths() != "{}";
  };
  if (std::ranges::any_of(parts.aggregates, has_owned_state) || std::ranges::any_of(parts.views, has_owned_rows) ||
      std::ranges::any_of(extensions, has_own_api)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      "no aggregate has an owner field, so only tokens with all clients could use the data. If that is intended, "
      "confirm it with --oidc_allowed_clients=*. If the service has no tenants and every valid token may use it, set "
      "--oidc_clients_claim=none");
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
