#include <string>
#include <vector>

#include "daybook/auth/oidc.h"
#include "daybook/base/config.h"

DAYBOOK_FLAG(std::string, oidc_issuer, "Tokens", "",
             "the OpenID Connect issuer whose bearer tokens callers need; empty = a proxy identifies them");
DAYBOOK_FLAG(std::string, oidc_audience, "Tokens", "", "the value that the claim aud of each token must contain");
DAYBOOK_FLAG(std::string, oidc_keys_file, "Tokens", "",
             "a JSON Web Key Set, which is read again every second; empty = discover the keys at the issuer");
DAYBOOK_FLAG(std::string, oidc_ca_file, "Tokens", "",
             "CA certificates for verifying the issuer (PEM); empty = the system's");
DAYBOOK_FLAG(std::string, oidc_caller_claim, "Tokens", "sub",
             "the claim that names the caller; a dot reaches into a nested claim");
DAYBOOK_FLAG(std::string, oidc_clients_claim, "Tokens", "clients",
             "the claim with the caller's clients, or *; none = every caller has all clients");
DAYBOOK_FLAG(std::string, oidc_write_clients_claim, "Tokens", "",
             "the claim with the clients that the caller may write; empty = the clients that it may read");
DAYBOOK_FLAG(std::string, oidc_roles_claim, "Tokens", "roles",
             "the claim with the caller's roles, such as realm_access.roles");
DAYBOOK_FLAG(std::string, oidc_discovery_url, "Tokens", "",
             "the issuer's discovery document; empty = /.well-known/openid-configuration below the issuer");
DAYBOOK_FLAG(std::vector<std::string>, oidc_tenants, "Tokens", {},
             "the tenants that may stand for {tenantid} in the issuer, or *");
DAYBOOK_FLAG(std::vector<std::string>, oidc_extra_audiences, "Tokens", {},
             "further audiences, any of which a token may have instead");
DAYBOOK_FLAG(std::string, oidc_audience_fallback_claim, "Tokens", "",
             "the claim that replaces aud in tokens that lack it, such as client_id");
DAYBOOK_FLAG(std::vector<std::string>, oidc_extra_roles_claims, "Tokens", {},
             "further claims whose roles the caller also has");
DAYBOOK_FLAG(std::string, oidc_write_scope, "Tokens", "",
             "the scope that a token needs to change anything; empty = writes need no scope");
DAYBOOK_FLAG(std::vector<std::string>, oidc_grants, "Tokens", {},
             "rights in addition to the claims: SUBJECT=role:ROLE, SUBJECT=read:CLIENT or SUBJECT=write:CLIENT");
DAYBOOK_FLAG(std::vector<std::string>, oidc_also_accept, "Tokens", {},
             "the other kinds of token to accept: id_token, unchecked_binding or typ:TYPE");
DAYBOOK_FLAG(std::vector<std::string>, oidc_allowed_roles, "Tokens", {},
             "the roles that the claims may grant, or *; empty = all, but none if the issuer has {tenantid}");
DAYBOOK_FLAG(std::vector<std::string>, oidc_allowed_clients, "Tokens", {},
             "the clients that the claims may grant, or *; empty = all, but only by name if the issuer has {tenantid}");
DAYBOOK_FLAG(std::string, oidc_extra_issuers_file, "Tokens", "",
             "a JSON object with the name and settings of each further issuer");
DAYBOOK_FLAG(std::string, oidc_console_client, "Tokens", "",
             "the console's client id at the issuer; empty = the console has no sign-in");
DAYBOOK_FLAG(std::string, oidc_console_secret_file, "Tokens", "",
             "a file with that client's secret; empty = it is a public client");
DAYBOOK_FLAG(std::string, oidc_console_key_file, "Tokens", "",
             "a file with a random key, by which instances share console sessions; empty = each process has its own");
DAYBOOK_FLAG(std::string, oidc_console_url, "Tokens", "",
             "the admin address as browsers reach it; empty = the request's scheme and Host");
DAYBOOK_FLAG(std::vector<std::string>, oidc_console_parameters, "Tokens", {"scope=openid"},
             "parameters of the console's authorization request: NAME=VALUE, separated by commas");

namespace daybook::auth {
namespace {

OidcOptions ReadOidcOptions() {
  return {.issuer = FlagValue(FLAGS_oidc_issuer),
          .audience = FlagValue(FLAGS_oidc_audience),
          .keys_file = FlagValue(FLAGS_oidc_keys_file),
          .ca_file = FlagValue(FLAGS_oidc_ca_file),
          .caller_claim = FlagValue(FLAGS_oidc_caller_claim),
          .clients_claim = FlagValue(FLAGS_oidc_clients_claim),
          .write_clients_claim = FlagValue(FLAGS_oidc_write_clients_claim),
          .roles_claim = FlagValue(FLAGS_oidc_roles_claim),
          .console_client = FlagValue(FLAGS_oidc_console_client),
          .console_secret_file = FlagValue(FLAGS_oidc_console_secret_file),
          .console_url = FlagValue(FLAGS_oidc_console_url),
          .console_parameters = FlagValue(FLAGS_oidc_console_parameters),
          .proxy = http::ConfiguredProxyUse(),
          .discovery_url = FlagValue(FLAGS_oidc_discovery_url),
          .tenants = FlagValue(FLAGS_oidc_tenants),
          .extra_audiences = FlagValue(FLAGS_oidc_extra_audiences),
          .audience_fallback_claim = FlagValue(FLAGS_oidc_audience_fallback_claim),
          .extra_roles_claims = FlagValue(FLAGS_oidc_extra_roles_claims),
          .write_scope = FlagValue(FLAGS_oidc_write_scope),
          .grants = FlagValue(FLAGS_oidc_grants),
          .also_accept = FlagValue(FLAGS_oidc_also_accept),
          .allowed_roles = FlagValue(FLAGS_oidc_allowed_roles),
          .allowed_clients = FlagValue(FLAGS_oidc_allowed_clients),
          .extra_issuers_file = FlagValue(FLAGS_oidc_extra_issuers_file),
          .console_key_file = FlagValue(FLAGS_oidc_console_key_file)};
}

// Any of these turns it on, so that a forgotten issuer stops the start instead of leaving the service open.
bool WantsTokens() {
  const OidcOptions options = ReadOidcOptions();
  return !options.issuer.empty() || !options.audience.empty() || !options.keys_file.empty() ||
         !options.console_client.empty() || !options.discovery_url.empty() || !options.extra_issuers_file.empty() ||
         !options.write_scope.empty() || !options.grants.empty();
}

}  // namespace

app::Authentication Oidc() {
  return {.is_enabled = WantsTokens,
          .start = [](app::EdgeSettings& edges, app::Host& host) { return Oidc(ReadOidcOptions()).start(edges, host); },
          .describe = [](const app::EdgeSettings& edges) { return Oidc(ReadOidcOptions()).describe(edges); }};
}

}  // namespace daybook::auth
