#ifndef DAYBOOK_AUTH_INTERNAL_TRUST_H_
#define DAYBOOK_AUTH_INTERNAL_TRUST_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/auth/oidc.h"

namespace daybook::auth::internal {

// The clients claim of a service without tenants. It is not "", which an unset variable would give by accident.
inline constexpr char kNoTenants[] = "none";
inline constexpr char kTenantPlaceholder[] = "{tenantid}";

// The entries of --oidc_also_accept.
inline constexpr char kIdToken[] = "id_token";
inline constexpr char kUncheckedBinding[] = "unchecked_binding";
inline constexpr char kTypePrefix[] = "typ:";

// The rights that a token or the settings grant. The client "*" stands for all.
struct Grant {
  std::vector<std::string> roles;
  std::vector<std::string> readable;
  std::vector<std::string> writable;
};

// The checked settings of one issuer. Thread safety: a value type.
struct Trust {
  bool has_tenants() const { return options.issuer.find(kTenantPlaceholder) != std::string::npos; }
  // Whether its claims grant roles, or all clients, only if the settings allow that.
  bool is_limited() const { return !name.empty() || has_tenants(); }
  bool lists_clients() const { return allows_no_clients || !options.allowed_clients.empty(); }

  bool MayGrantAllRoles() const;
  bool MayGrantAllClients() const;
  bool AlsoAccepts(const std::string& kind) const;
  bool HasAudience(const std::string& audience) const;
  // Returns the tenant in a token's `iss`, which is "" without has_tenants(), or nullopt if it is another issuer.
  std::optional<std::string> TenantOf(std::string_view issuer) const;
  // Says in an error which issuer's settings it is about.
  absl::Status Locate(const absl::Status& error) const;

  OidcOptions options;
  std::string name = {};                         // "" for the main issuer
  std::vector<std::string> reserved_names = {};  // for the main issuer: the names of the others
  std::map<std::string, Grant> grants = {};      // by subject
  bool allows_no_clients = false;                // its entry has "allowed_clients": []
};

// Rewrites an error for an extra issuer, whose settings are keys: --oidc_NAME becomes `prefix` and NAME.
absl::Status NameKeys(const absl::Status& error, const std::string& prefix = "");

std::string DiscoveryUrl(const OidcOptions& options);

// Returns the main issuer, followed by the extra ones. The error names the wrong setting.
absl::StatusOr<std::vector<Trust>> ReadTrusts(const OidcOptions& options);

// Parses the text of --oidc_extra_issuers_file, without checking the values.
absl::StatusOr<std::vector<Trust>> ParseExtraIssuers(const std::string& text, const OidcOptions& main);

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_TRUST_H_
