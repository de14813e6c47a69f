#include "daybook/auth/internal/trust.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/auth/internal/provider_client.h"
#include "daybook/base/internal/json_parser.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"

namespace daybook::auth::internal {
namespace {

constexpr char kExtraIssuersFlag[] = "--oidc_extra_issuers_file";

absl::Status JsonErrorAt(absl::string_view text, std::size_t offset, const std::string& cause) {
  const absl::string_view before = text.substr(0, offset);
  const absl::string_view line = before.substr(before.rfind('\n') + 1);
  return absl::InvalidArgumentError(
      absl::StrCat("line ", std::ranges::count(before, '\n') + 1, ", column ", line.size() + 1, ": ", cause));
}

absl::Status ExplainJsonError(absl::string_view text, const daybook::internal::JsonError& error) {
  const absl::string_view before = absl::StripTrailingAsciiWhitespace(text.substr(0, error.offset));
  const absl::string_view next = text.substr(error.offset, 1);
  if (error.is_duplicate) return JsonErrorAt(text, error.offset, error.cause + ". Keep only one");
  if (absl::StartsWith(text, "\xEF\xBB\xBF")) return JsonErrorAt(text, 0, "JSON allows no byte order mark. Remove it");
  if (next == "/" || next == "#") return JsonErrorAt(text, error.offset, "JSON allows no comment. Remove it");
  if (absl::EndsWith(before, ",") && (next == "}" || next == "]"))
    return JsonErrorAt(text, before.size() - 1, "JSON allows no trailing comma. Remove it");
  return JsonErrorAt(text, error.offset, error.cause + ". Check the quotes, commas and brackets");
}

std::map<std::string, std::vector<std::string>*> ListSettingsOf(OidcOptions& options) {
  return {{"tenants", &options.tenants},
          {"extra_audiences", &options.extra_audiences},
          {"extra_roles_claims", &options.extra_roles_claims},
          {"grants", &options.grants},
          {"also_accept", &options.also_accept},
          {"allowed_roles", &options.allowed_roles},
          {"allowed_clients", &options.allowed_clients}};
}

absl::Status SetIssuerOption(const std::string& name, const boost::json::value& value, Trust& trust) {
  OidcOptions& options = trust.options;
  const std::map<std::string, std::string*> texts = {{"issuer", &options.issuer},
                                                     {"audience", &options.audience},
                                                     {"audience_fallback_claim", &options.audience_fallback_claim},
                                                     {"discovery_url", &options.discovery_url},
                                                     {"keys_file", &options.keys_file},
                                                     {"ca_file", &options.ca_file},
                                                     {"caller_claim", &options.caller_claim},
                                                     {"clients_claim", &options.clients_claim},
                                                     {"write_clients_claim", &options.write_clients_claim},
                                                     {"roles_claim", &options.roles_claim},
                                                     {"write_scope", &options.write_scope}};
  const std::map<std::string, std::vector<std::string>*> lists = ListSettingsOf(options);
  if (texts.contains(name)) {
    if (!value.is_string()) return absl::InvalidArgumentError(name + " must be a string");
    *texts.at(name) = TextOf(&value);
    absl::StripAsciiWhitespace(texts.at(name));
    if (!texts.at(name)->empty() || (name == "write_scope" && value == "")) return absl::OkStatus();
    return absl::InvalidArgumentError(name + " is empty. Give it a value, or remove the key");
  }
  if (!lists.contains(name)) {
    std::string known;
    for (const auto& text : texts) absl::StrAppend(&known, known.empty() ? "" : ", ", text.first);
    for (const auto& list : lists) absl::StrAppend(&known, ", ", list.first);
    return absl::InvalidArgumentError(absl::StrCat(name, " is not a setting of an issuer. Use one of ", known));
  }
  if (!value.is_array() || !std::ranges::all_of(value.get_array(), &boost::json::value::is_string))
    return absl::InvalidArgumentError(name + " must be an array of strings");
  for (const boost::json::value& one : value.get_array()) lists.at(name)->push_back(TextOf(&one));
  if (name == "allowed_clients") trust.allows_no_clients = options.allowed_clients.empty();
  return absl::OkStatus();
}

// A name with spaces around it would silently match no token.
absl::Status TrimNames(OidcOptions& options) {
  absl::StripAsciiWhitespace(&options.audience);
  for (const auto& [name, list] : ListSettingsOf(options)) {
    for (std::string& entry : *list) {
      absl::StripAsciiWhitespace(&entry);
      if (entry.empty())
        return absl::InvalidArgumentError(
            absl::StrCat("--oidc_", name, " has an empty entry. Fill it in, or remove it"));
    }
  }
  return absl::OkStatus();
}

bool IsClientOrAll(const std::string& text) { return text == "*" || app::Admission::IsClientId(text); }

absl::Status ReadGrants(Trust& trust) {
  for (const std::string& entry : trust.options.grants) {
    const std::size_t equals = entry.rfind('=');  // a subject can contain one itself
    const std::pair<std::string, std::string> right = absl::StrSplit(entry.substr(equals + 1), absl::MaxSplits(':', 1));
    const auto& [kind, name] = right;
    const bool is_right =
        kind == "role" ? app::Admission::IsRole(name) : (kind == "read" || kind == "write") && IsClientOrAll(name);
    if (equals == std::string::npos || equals == 0 || !is_right) {
      return absl::InvalidArgumentError(
          "--oidc_grants takes SUBJECT=role:ROLE, SUBJECT=read:CLIENT or SUBJECT=write:CLIENT, but got " + entry);
    }
    Grant& grant = trust.grants[entry.substr(0, equals)];
    (kind == "role" ? grant.roles : grant.readable).push_back(name);
    if (kind == "write") grant.writable.push_back(name);
  }
  return absl::OkStatus();
}

absl::Status CheckClaimSettings(const OidcOptions& options) {
  if (options.caller_claim.empty())
    return absl::InvalidArgumentError("--oidc_caller_claim must name a claim, such as sub");
  if (options.clients_claim.empty())
    return absl::InvalidArgumentError(
        "--oidc_clients_claim must name a claim, or be none if the service has no tenants");
  if (absl::StrContains(options.write_scope, ' '))
    return absl::InvalidArgumentError("--oidc_write_scope must name one scope, without spaces");
  if (!std::ranges::all_of(options.allowed_clients, IsClientOrAll))
    return absl::InvalidArgumentError("--oidc_allowed_clients takes client ids, or *");
  for (const std::string& kind : options.also_accept) {
    if (kind != kIdToken && kind != kUncheckedBinding && !kind.starts_with(kTypePrefix))
      return absl::InvalidArgumentError("--oidc_also_accept takes id_token, unchecked_binding or typ:TYPE, but got " +
                                        kind);
  }
  return absl::OkStatus();
}

absl::Status CheckTrust(const Trust& trust) {
  const OidcOptions& options = trust.options;
  if (options.issuer.empty() || options.audience.empty())
    return absl::InvalidArgumentError("bearer tokens need both --oidc_issuer and --oidc_audience");
  DAYBOOK_RETURN_IF_ERROR(CheckClaimSettings(options));
  if (trust.has_tenants() == options.tenants.empty()) {
    return absl::InvalidArgumentError(
        "{tenantid} in --oidc_issuer and --oidc_tenants need each other. List the ids of the tenants that you trust");
  }
  // Where a client's id stands for the audience, the console's must be one, and the kind of token tells them apart.
  const bool may_be_audience = trust.AlsoAccepts(kIdToken) || !options.audience_fallback_claim.empty();
  if (!options.console_client.empty() && trust.HasAudience(options.console_client) && !may_be_audience) {
    return absl::InvalidArgumentError(
        "--oidc_console_client must differ from --oidc_audience, or the console's ID tokens would pass as access "
        "tokens");
  }
  return Annotate(ParseProviderUrl(DiscoveryUrl(options)).status(),
                  options.discovery_url.empty() ? "--oidc_issuer" : "--oidc_discovery_url");
}

}  // namespace

std::string DiscoveryUrl(const OidcOptions& options) {
  if (!options.discovery_url.empty()) return options.discovery_url;
  return absl::StrReplaceAll(absl::StripSuffix(options.issuer, "/"), {{kTenantPlaceholder, "common"}}) +
         "/.well-known/openid-configuration";
}

absl::Status NameKeys(const absl::Status& error, const std::string& prefix) {
  absl::Status renamed(error.code(), absl::StrReplaceAll(error.message(), {{"--oidc_", prefix}}));
  error.ForEachPayload([&](absl::string_view type, const absl::Cord& payload) { renamed.SetPayload(type, payload); });
  return renamed;
}

bool Trust::MayGrantAllRoles() const {
  return options.allowed_roles.empty() ? !is_limited() : std::ranges::count(options.allowed_roles, "*") > 0;
}

bool Trust::MayGrantAllClients() const {
  if (lists_clients()) return std::ranges::count(options.allowed_clients, "*") > 0;
  return !is_limited() || options.clients_claim == kNoTenants;
}

bool Trust::AlsoAccepts(const std::string& kind) const {
  return std::ranges::any_of(options.also_accept,
                             [&](const std::string& one) { return absl::EqualsIgnoreCase(one, kind); });
}

bool Trust::HasAudience(const std::string& audience) const {
  return audience == options.audience || std::ranges::count(options.extra_audiences, audience) > 0;
}

std::optional<std::string> Trust::TenantOf(std::string_view issuer) const {
  if (!has_tenants()) return issuer == options.issuer ? std::optional<std::string>("") : std::nullopt;
  const std::string_view rest = issuer.substr(std::min(options.issuer.find(kTenantPlaceholder), issuer.size()));
  std::string tenant(rest.substr(0, rest.find_first_of("/.")));
  const bool is_listed = std::ranges::count(options.tenants, tenant) + std::ranges::count(options.tenants, "*") > 0;
  if (!is_listed || !app::Admission::IsListable(tenant) ||
      absl::StrReplaceAll(options.issuer, {{kTenantPlaceholder, tenant}}) != issuer)
    return std::nullopt;
  return tenant;
}

absl::Status Trust::Locate(const absl::Status& error) const {
  return name.empty() ? error
                      : Annotate(NameKeys(error), absl::StrCat("the issuer \"", name, "\" in ", kExtraIssuersFlag));
}

absl::StatusOr<std::vector<Trust>> ParseExtraIssuers(const std::string& text, const OidcOptions& main) {
  const auto document = daybook::internal::ParseJsonDocument(text, {.refuses_duplicates = true});
  if (!document) return Annotate(ExplainJsonError(text, document.error()), kExtraIssuersFlag);
  if (!document->is_object()) {
    return absl::InvalidArgumentError(absl::StrCat(
        kExtraIssuersFlag, R"( must hold an object, such as {"customers":{"issuer":"https://...","audience":"api"}})"));
  }
  std::vector<Trust> trusts;
  for (const auto& entry : document->get_object()) {
    // The scope is inherited, so that adding an issuer does not lift that restriction unnoticed.
    Trust trust = {.options = {.proxy = main.proxy, .write_scope = main.write_scope}, .name = std::string(entry.key())};
    if (!app::Admission::IsListable(trust.name)) {
      return absl::InvalidArgumentError(absl::StrCat(kExtraIssuersFlag, " has the name \"", trust.name,
                                                     "\". Each name must have 1 to 64 ASCII letters, digits, - and _"));
    }
    if (!entry.value().is_object())
      return trust.Locate(absl::InvalidArgumentError("it must be an object with the keys issuer and audience"));
    for (const auto& setting : entry.value().get_object())
      DAYBOOK_RETURN_IF_ERROR(trust.Locate(SetIssuerOption(std::string(setting.key()), setting.value(), trust)));
    trusts.push_back(std::move(trust));
  }
  return trusts;
}

absl::StatusOr<std::vector<Trust>> ReadTrusts(const OidcOptions& options) {
  std::vector<Trust> trusts;
  if (!options.extra_issuers_file.empty()) {
    const absl::StatusOr<std::string> text = daybook::internal::ReadTextFile(options.extra_issuers_file);
    if (!text.ok()) return Annotate(text.status(), kExtraIssuersFlag);
    DAYBOOK_ASSIGN_OR_RETURN(trusts, ParseExtraIssuers(*text, options));
  }
  Trust main = {.options = options};
  for (const Trust& extra : trusts) main.reserved_names.push_back(extra.name);
  trusts.insert(trusts.begin(), std::move(main));
  std::set<std::string> issuers;
  for (Trust& trust : trusts) {
    DAYBOOK_RETURN_IF_ERROR(trust.Locate(TrimNames(trust.options)));
    DAYBOOK_RETURN_IF_ERROR(trust.Locate(CheckTrust(trust)));
    DAYBOOK_RETURN_IF_ERROR(trust.Locate(ReadGrants(trust)));
    if (!issuers.insert(trust.options.issuer).second)
      return trust.Locate(absl::InvalidArgumentError(trust.options.issuer + " is named twice. Merge its settings"));
  }
  return trusts;
}

}  // namespace daybook::auth::internal
