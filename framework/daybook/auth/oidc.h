#ifndef DAYBOOK_AUTH_OIDC_H_
#define DAYBOOK_AUTH_OIDC_H_

#include <string>
#include <vector>

#include "daybook/app/internal/access/admission.h"
#include "daybook/http/client.h"

namespace daybook::auth {

// The settings of bearer tokens. Each member corresponds to the flag --oidc_NAME. Thread safety: a value type.
struct OidcOptions {
  std::string issuer;          // exactly as in the claim `iss`; https, unless it is on loopback
  std::string audience;        // the claim `aud` must contain it
  std::string keys_file = {};  // a JSON Web Key Set; "" = discover the keys at the issuer
  std::string ca_file = {};    // verifies the issuer's certificate; "" = the system's CAs

  // A dot reaches into a nested claim, as in "realm_access.roles".
  std::string caller_claim = "sub";
  std::string clients_claim = "clients";  // "none" = the service has no tenants
  std::string write_clients_claim = {};   // "" = callers may write the clients that they may read
  std::string roles_claim = "roles";

  std::string console_client = {};       // the console's client id at the issuer; "" = it has no sign-in
  std::string console_secret_file = {};  // for an issuer without public clients
  std::string console_url = {};          // the admin address as browsers reach it; "" = the request's scheme and Host
  std::vector<std::string> console_parameters = {"scope=openid"};  // for the authorization request

  http::ProxyUse proxy = http::ProxyUse::kNever;  // --outbound_proxy

  std::string discovery_url = {};         // "" = /.well-known/openid-configuration below the issuer
  std::vector<std::string> tenants = {};  // the values of {tenantid} in `issuer`, or "*"
  std::vector<std::string> extra_audiences = {};
  std::string audience_fallback_claim = {};  // replaces `aud` in tokens that lack it
  std::vector<std::string> extra_roles_claims = {};
  std::string write_scope = {};               // tokens without it are read-only; "" = writes need no scope
  std::vector<std::string> grants = {};       // SUBJECT=role:ROLE, SUBJECT=read:CLIENT or SUBJECT=write:CLIENT
  std::vector<std::string> also_accept = {};  // id_token, unchecked_binding or typ:TYPE

  // What the claims may grant, or "*". If these are empty, the main issuer may grant everything. An extra issuer, or
  // one with {tenantid}, may then grant no role, and clients only by name.
  std::vector<std::string> allowed_roles = {};
  std::vector<std::string> allowed_clients = {};

  std::string extra_issuers_file = {};  // a JSON object with the name and settings of each further issuer

  std::string console_key_file = {};  // instances with the same key share sessions; "" = each process has its own
};

// Verifies JSON Web Tokens from an OpenID Connect provider, on REST, gRPC and subscriptions. It does nothing until
// --oidc_issuer is set. docs/guides/authentication.md describes the settings.
//
//   app.Authenticate(daybook::auth::Oidc());
//
// Invariants:
//   1. No API request waits for the provider. A thread per issuer fetches the keys, and keeps them through an outage.
//   2. A token is never logged, written to a file or quoted in an error.
//   3. Callers of different issuers never have the same name.
app::Authentication Oidc();

// Like Oidc(), but with the given options instead of settings, as an embedded app needs.
app::Authentication Oidc(OidcOptions options);

}  // namespace daybook::auth

#endif  // DAYBOOK_AUTH_OIDC_H_
