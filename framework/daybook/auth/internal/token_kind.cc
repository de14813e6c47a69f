#include "daybook/auth/internal/token_kind.h"

#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "daybook/auth/internal/claims.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/client_certificate.h"
#include "daybook/base/status.h"

namespace daybook::auth::internal {
namespace {

// Most providers give all their tokens the type JWT. Cognito names the kind in `token_use`, and Keycloak in `typ`.
std::string DeclaredUse(const boost::json::object& claims) {
  return absl::AsciiStrToLower(TextOf(claims, claims.contains("token_use") ? "token_use" : "typ"));
}

bool IsIdToken(const boost::json::object& claims) {
  const std::string use = DeclaredUse(claims);
  if (use == "id" || claims.contains("at_hash") || claims.contains("c_hash") || claims.contains("s_hash")) return true;
  // Some providers copy the nonce into their access tokens.
  const bool grants_access = use == "access" || use == "bearer" || claims.contains("scope") || claims.contains("scp");
  return claims.contains("nonce") && !grants_access;
}

bool IsRefreshOrLogoutToken(const boost::json::object& claims) {
  const std::string use = DeclaredUse(claims);
  const boost::json::value* const events = claims.if_contains("events");
  return use == "refresh" || use == "offline" ||
         (events != nullptr && events->is_object() &&
          events->get_object().contains("http://schemas.openid.net/event/backchannel-logout"));
}

std::string ThumbprintOf(std::string_view pem) {
  const std::vector<absl::string_view> parts = absl::StrSplit(ToAbsl(pem), "-----");
  std::string der;
  return parts.size() > 2 && absl::Base64Unescape(parts[2], &der) ? Sha256(der) : "";
}

}  // namespace

absl::Status RefuseRefreshOrLogoutToken(const boost::json::object& claims) {
  if (!IsRefreshOrLogoutToken(claims)) return absl::OkStatus();
  return InvalidToken("it is a refresh or logout token. Send an access token");
}

absl::Status CheckTokenKind(const boost::json::object& header, const boost::json::object& claims, const Trust& trust) {
  const std::string media_type = header.contains("typ") ? absl::AsciiStrToLower(TextOf(header, "typ")) : "jwt";
  const std::string type(absl::StripPrefix(media_type, "application/"));
  if (type == "at+jwt") return absl::OkStatus();
  if (type != "jwt" && !trust.AlsoAccepts(kTypePrefix + type) && !trust.AlsoAccepts(kTypePrefix + media_type)) {
    return InvalidToken(
        "its header typ must be at+jwt or JWT. Send an access token. If the provider gives those another type, the "
        "service needs --oidc_also_accept=typ:TYPE");
  }
  DAYBOOK_RETURN_IF_ERROR(RefuseRefreshOrLogoutToken(claims));
  if (!IsIdToken(claims) || trust.AlsoAccepts(kIdToken)) return absl::OkStatus();
  return InvalidToken(
      "it is an ID token. Send an access token. If the provider has no JWT access tokens, the service needs "
      "--oidc_also_accept=id_token");
}

absl::StatusOr<std::string> BoundThumbprint(const boost::json::object& claims, const Trust& trust) {
  const boost::json::value* const binding = claims.if_contains("cnf");
  if (binding == nullptr || binding->is_null() || trust.AlsoAccepts(kUncheckedBinding)) return "";
  if (binding->is_object() && binding->get_object().size() == 1) {
    std::string thumbprint = FromBase64Url(TextOf(binding->get_object(), "x5t#S256"));
    if (!thumbprint.empty()) return thumbprint;
  }
  return InvalidToken(
      "its claim cnf has a binding that the service cannot verify, such as DPoP. Send a certificate-bound or unbound "
      "token");
}

absl::Status CheckClientCertificate(const std::string& thumbprint, app::HeaderValues headers) {
  const std::vector<std::string_view> presented = headers(daybook::internal::ClientCertificateHeader());
  if (presented.size() != 1) {
    return InvalidToken(
        "it is bound to a client certificate, but this connection has none. Use mutual TLS. If a proxy verifies the "
        "binding, the service needs --oidc_also_accept=unchecked_binding");
  }
  if (ThumbprintOf(presented.front()) == thumbprint) return absl::OkStatus();
  return InvalidToken("it is bound to another client certificate. Get a token with this connection's certificate");
}

}  // namespace daybook::auth::internal
