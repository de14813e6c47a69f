#include "daybook/auth/internal/trust_report.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace daybook::auth::internal {
namespace {

bool HasWildcard(const std::vector<std::string>& names) { return std::ranges::count(names, "*") > 0; }

std::string JoinWithExtras(const std::string& first, std::vector<std::string> extras) {
  if (!first.empty()) extras.insert(extras.begin(), first);
  return absl::StrJoin(extras, " or ");
}

// Without a claim, all callers get the same clients.
std::string DescribeClients(const Trust& trust, const std::string& claim) {
  if (trust.allows_no_clients) return "none, because allowed_clients is empty";
  const std::string allowed = absl::StrJoin(trust.options.allowed_clients, ", ");
  if (claim.empty()) return "every caller gets " + (trust.MayGrantAllClients() ? "all clients" : allowed);
  if (trust.MayGrantAllClients()) return absl::StrCat("the claim ", claim, ": any client, or * for all");
  return absl::StrCat("the claim ", claim, allowed.empty() ? ": any client by name, but not *" : ": only ", allowed);
}

std::string DescribeRoles(const Trust& trust) {
  const OidcOptions& options = trust.options;
  const std::string claims = JoinWithExtras(options.roles_claim, options.extra_roles_claims);
  if (claims.empty()) return "none, because no claim is named";
  if (trust.MayGrantAllRoles()) return absl::StrCat("the claim ", claims, ": any role");
  if (options.allowed_roles.empty()) return "none, because allowed_roles is empty";
  return absl::StrCat("the claim ", claims, ": only ", absl::StrJoin(options.allowed_roles, ", "));
}

std::string DescribeGrant(const Grant& grant) {
  const auto clients = [](const std::vector<std::string>& ids) {
    return HasWildcard(ids) ? "all clients" : absl::StrJoin(ids, ", ");
  };
  std::vector<std::string> rights;
  for (const std::string& role : grant.roles) rights.push_back("has the role " + role);
  if (!grant.readable.empty()) rights.push_back("reads " + clients(grant.readable));
  if (!grant.writable.empty()) rights.push_back("writes " + clients(grant.writable));
  return absl::StrJoin(rights, "; ");
}

std::string DescribeKinds(const Trust& trust) {
  const std::vector<std::string>& others = trust.options.also_accept;
  return others.empty() ? "only access tokens" : "access tokens, and also " + absl::StrJoin(others, ", ");
}

}  // namespace

void DescribeTrust(const Trust& trust, TrustReport& report) {
  const OidcOptions& options = trust.options;
  report.emplace_back(trust.name.empty() ? "the main issuer" : "the issuer " + trust.name, options.issuer);
  if (trust.has_tenants())
    report.emplace_back("  tenants",
                        HasWildcard(options.tenants) ? "every tenant" : absl::StrJoin(options.tenants, ", "));
  std::string audiences = JoinWithExtras(options.audience, options.extra_audiences);
  if (!options.audience_fallback_claim.empty())
    absl::StrAppend(&audiences, "; without aud, in the claim ", options.audience_fallback_claim);
  report.emplace_back("  audience", audiences);
  const std::string prefix =
      absl::StrCat(trust.name, trust.name.empty() ? "" : ":", trust.has_tenants() ? "TENANT:" : "");
  report.emplace_back(
      "  caller", absl::StrCat("the claim ", options.caller_claim, prefix.empty() ? "" : ", with the prefix ", prefix));
  report.emplace_back("  clients",
                      DescribeClients(trust, options.clients_claim == kNoTenants ? "" : options.clients_claim));
  report.emplace_back("  writable clients", options.write_clients_claim.empty()
                                                ? "the same"
                                                : DescribeClients(trust, options.write_clients_claim));
  report.emplace_back("  roles", DescribeRoles(trust));
  for (const auto& [subject, grant] : trust.grants)
    report.emplace_back("  grant", absl::StrCat(subject, " ", DescribeGrant(grant)));
  report.emplace_back("  write scope", options.write_scope.empty() ? "writes need no scope" : options.write_scope);
  report.emplace_back("  kinds of token", DescribeKinds(trust));
}

}  // namespace daybook::auth::internal
