#ifndef DAYBOOK_AUTH_OIDC_H_
#define DAYBOOK_AUTH_OIDC_H_

#include <string>
#include <vector>

#include "daybook/app/admission.h"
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
  std::string console_url = {};          // the admin address as browsers reach it; "" = http:// and the request's Host
  std::vector<std::string> console_parameters = {"scope=openid"};  // for the authorization request

  http::ProxyUse proxy = http::ProxyUse::kNever;  // --outbound_proxy
};

// Verifies JSON Web Tokens from an OpenID Connect provider, on REST, gRPC and subscriptions. It does nothing until
// --oidc_issuer is set. docs/guides/authentication.md describes the settings.
//
//   app.Authenticate(daybook::auth::Oidc());
//
// Invariants:
//   1. A request never waits for the provider. One thread fetches the keys, and keeps them through an outage.
//   2. A token is never logged, written to a file or quoted in an error.
app::Authentication Oidc();

// Like Oidc(), but with the given options instead of settings, as an embedded app needs.
app::Authentication Oidc(OidcOptions options);

}  // namespace daybook::auth

#endif  // DAYBOOK_AUTH_OIDC_H_
