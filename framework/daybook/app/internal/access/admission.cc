#include "daybook/app/internal/access/admission.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/app/internal/access/authentication.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::app {

namespace {

constexpr double kRateMax = 1e6;

// A header's name that gRPC metadata can have too (its "-bin" ones are encoded).
bool IsHeaderName(std::string_view name) {
  return !name.empty() && name.size() <= 100 && !absl::EndsWithIgnoreCase(ToAbsl(name), "-bin") &&
         std::all_of(name.begin(), name.end(), [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; });
}

bool IsIdentity(std::string_view text) {
  return !text.empty() && text.size() <= Admission::kIdentityBytesMax &&
         std::all_of(text.begin(), text.end(), [](char c) { return absl::ascii_isgraph(c); });
}

absl::Status Malformed(std::string_view reason, std::string_view header, std::string_view what) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat("The header ", ToAbsl(header), " ", ToAbsl(what), ".")),
                    reason);
}

// What a header lists.
struct Listed {
  const char* items;
  std::string_view reason;
  bool (*is_item)(std::string_view);
};
constexpr Listed kListedClients = {"client ids of 1 to 64 ASCII letters, digits and -_.:@|+", "CLIENTS_MALFORMED",
                                   &Admission::IsClientId};
constexpr Listed kListedRoles = {"roles of 1 to 256 bytes without semicolons or quotes", "ROLES_MALFORMED",
                                 &Admission::IsRole};

absl::StatusOr<ClientSet> ReadList(const Listed& listed, std::string_view header, Admission::Values values_of) {
  const std::vector<std::string_view> values = values_of(header);
  if (values.empty()) return ClientSet();
  // Which of two would be the proxy's own?
  if (values.size() > 1) return Malformed(listed.reason, header, "occurs more than once");
  const std::string_view text = ToStd(absl::StripAsciiWhitespace(ToAbsl(values.front())));
  if (text.empty()) return ClientSet();
  if (text == "*") return ClientSet::All();
  std::vector<std::string> ids;
  for (const absl::string_view part : absl::StrSplit(ToAbsl(text), ',')) {
    const std::string_view id = ToStd(absl::StripAsciiWhitespace(part));
    if (!listed.is_item(id)) {
      return Malformed(listed.reason, header,
                       absl::StrCat("is neither * nor a comma-separated list of ", listed.items));
    }
    if (ids.size() == Admission::kClientIdsMax) {
      return Malformed(listed.reason, header, absl::StrCat("has more than ", Admission::kClientIdsMax, " entries"));
    }
    ids.emplace_back(id);
  }
  return ClientSet::Of(std::move(ids));
}

// Without the port, and the same for both edges: "127.0.0.1:53412" and gRPC's "ipv4:127.0.0.1:53412" are "127.0.0.1".
std::string HostOf(std::string_view peer) {
  for (const std::string_view scheme : {"ipv4:", "ipv6:"}) {
    if (peer.substr(0, scheme.size()) == scheme) peer.remove_prefix(scheme.size());
  }
  std::string host(peer.substr(0, peer.rfind(':')));
  for (const auto& [escape, bracket] : {std::pair("%5B", "["), std::pair("%5D", "]")}) {
    if (const std::size_t at = host.find(escape); at != std::string::npos) host.replace(at, 3, bracket);
  }
  return host;
}

// Whose limit a request counts against.
std::string CountedAs(const std::vector<std::string_view>& identities, std::string_view peer) {
  const bool named = identities.size() == 1 && IsIdentity(identities.front());
  return named ? absl::StrCat("i", ToAbsl(identities.front())) : absl::StrCat("p", HostOf(peer));
}

}  // namespace

bool Admission::IsListable(std::string_view text) {
  return !text.empty() && text.size() <= kClientIdBytesMax &&
         std::all_of(text.begin(), text.end(), [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; });
}

// Client ids are part of paths and of the keys of rows, so they have no /, % or space.
bool Admission::IsClientId(std::string_view text) {
  const auto is_allowed = [](char c) { return absl::ascii_isalnum(c) || absl::StrContains("-_.:@|+", c); };
  return !text.empty() && text.size() <= kClientIdBytesMax && std::ranges::all_of(text, is_allowed);
}

// Roles are only compared. A semicolon or a quote indicates a proxy that writes the list in another syntax.
bool Admission::IsRole(std::string_view text) {
  const auto is_refused = [](char c) { return absl::ascii_iscntrl(c) || absl::StrContains(",;\"", c); };
  return !text.empty() && text.size() <= kRoleBytesMax && text != "*" && text.front() != ' ' && text.back() != ' ' &&
         std::ranges::none_of(text, is_refused);
}

absl::Status Admission::Check(const AdmissionOptions& options) {
  if (options.authentication && !options.authentication->identify) {
    return absl::InvalidArgumentError("App::Authenticate needs the function `identify`");
  }
  if (options.read_clients_header.empty() != options.write_clients_header.empty()) {
    return absl::InvalidArgumentError("read_clients_header and write_clients_header must be set together");
  }
  std::vector<std::string> names;
  if (!options.read_clients_header.empty()) names = {options.read_clients_header, options.write_clients_header};
  if (!options.roles_header.empty()) names.push_back(options.roles_header);
  if (!names.empty() || !options.identity_header.empty()) names.insert(names.begin(), options.identity_header);
  for (std::string& name : names) {
    if (!IsHeaderName(name)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "\"", name, "\" cannot be the name of a header: use letters, digits, - and _, and do not end it with -bin"));
    }
    absl::AsciiStrToLower(&name);
  }
  std::sort(names.begin(), names.end());
  if (std::adjacent_find(names.begin(), names.end()) != names.end()) {
    return absl::InvalidArgumentError(
        "the caller's identity, its roles and its lists of clients need separate headers");
  }
  const auto within = [](double value, double low) { return value >= low && value <= kRateMax; };
  if (options.requests_per_second_max == 0) return absl::OkStatus();
  if (!within(options.requests_per_second_max, 1e-3) || !within(options.requests_burst, 1)) {
    return absl::InvalidArgumentError(
        "a rate limit must be 0.001 to 1000000 requests per second, with a burst of 1 to 1000000");
  }
  if (options.callers_max < 1) return absl::InvalidArgumentError("callers_max must be at least 1");
  return absl::OkStatus();
}

Admission::Admission(AdmissionOptions options) : options_(std::move(options)), open_(!options_.opens_when) {
  DAYBOOK_CHECK(Check(options_).ok(), "options that Check has passed");
  if (options_.requests_per_second_max > 0) {
    limiter_.emplace(RateLimiterOptions{options_.requests_per_second_max, options_.requests_burst, options_.callers_max,
                                        options_.clock});
  }
}

absl::StatusOr<Caller> Admission::Admit(std::string_view edge, Values values, std::string_view peer) {
  absl::StatusOr<Caller> caller =
      options_.authentication ? AdmitAuthenticated(values, peer) : AdmitByHeaders(values, peer);
  if (!caller.ok() && options_.on_refused) options_.on_refused(edge, ReasonOf(caller.status()));
  if (caller.ok()) caller->accepts_partial_results = Prefer::Parse(values("Prefer")).value_or(Prefer()).is_lenient;
  return caller;
}

absl::StatusOr<Caller> Admission::AdmitByHeaders(Values values, std::string_view peer) {
  const std::vector<std::string_view> identities = IdentitiesIn(values);
  DAYBOOK_RETURN_IF_ERROR(IsOpen());
  DAYBOOK_RETURN_IF_ERROR(TakeTurn(identities, peer));
  return Identify(identities, values);
}

// The caller is verified first, so that nobody can use up another's rate limit.
absl::StatusOr<Caller> Admission::AdmitAuthenticated(Values values, std::string_view peer) {
  absl::StatusOr<Caller> caller = internal::Authenticate(options_.authentication->identify, values);
  if (!caller.ok()) return caller;
  DAYBOOK_RETURN_IF_ERROR(IsOpen());
  if (limiter_) DAYBOOK_RETURN_IF_ERROR(TakeTurn({caller->name}, peer));
  return caller;
}

absl::StatusOr<std::string> Admission::WithSecurityScheme(std::string document) const {
  if (!options_.authentication) return document;
  boost::system::error_code error;
  const boost::json::value scheme = boost::json::parse(options_.authentication->security_scheme, error);
  boost::json::value api = boost::json::parse(document, error);
  if (!scheme.is_object() || !api.is_object()) {
    return absl::InvalidArgumentError("Authentication::security_scheme and the OpenAPI document must be JSON objects");
  }
  boost::json::value& components = api.get_object()["components"];
  if (!components.is_object()) components.emplace_object();
  components.get_object()["securitySchemes"].emplace_object()["caller"] = scheme;
  api.get_object()["security"] = boost::json::parse(R"([{"caller":[]}])");
  return boost::json::serialize(api);
}

std::vector<std::string_view> Admission::IdentitiesIn(Values values) const {
  if (options_.identity_header.empty()) return {};
  return values(options_.identity_header);
}

void Admission::Uncount(Values values, std::string_view peer) {
  if (!limiter_) return;
  if (!options_.authentication) return limiter_->GiveBack(CountedAs(IdentitiesIn(values), peer));
  const absl::StatusOr<Caller> caller = internal::Authenticate(options_.authentication->identify, values);
  if (caller.ok()) limiter_->GiveBack(CountedAs({caller->name}, peer));
}

absl::Status Admission::IsOpen() {
  if (open_.load(std::memory_order_relaxed)) return absl::OkStatus();
  const absl::Status behind = options_.opens_when();
  if (behind.ok()) {
    open_.store(true, std::memory_order_relaxed);
    return absl::OkStatus();
  }
  if (absl::IsUnavailable(behind)) {
    return WithRetryAfter(
        WithReason(absl::UnavailableError("The read models have not caught up since the start. Try again later."),
                   "CATCHING_UP"),
        absl::Seconds(1));
  }
  // It holds only part of the data, and no more will come. Why is for the operator: /readyz?verbose says it.
  return WithReason(absl::UnavailableError("A read model stopped before it had caught up. This process cannot serve "
                                           "requests until an operator has repaired it."),
                    "READ_MODEL_STOPPED");
}

absl::StatusOr<Caller> Admission::Identify(const std::vector<std::string_view>& identities, Values values) const {
  if (identities.empty() || (identities.size() == 1 && identities.front().empty())) {
    if (!Restricts()) return Caller::Unlimited("anonymous");
    return WithReason(absl::UnauthenticatedError("The request has no caller identity. The reverse proxy must add it."),
                      "IDENTITY_REQUIRED");
  }
  if (identities.size() > 1 || !IsIdentity(identities.front())) {
    return Malformed(
        "IDENTITY_MALFORMED", options_.identity_header,
        absl::StrCat("must occur exactly once, with 1 to ", kIdentityBytesMax,
                     " visible ASCII characters; the reverse proxy must remove any value that the caller sent"));
  }
  Caller caller = Caller::Unlimited(std::string(identities.front()));
  if (!options_.read_clients_header.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(caller.readable, ReadList(kListedClients, options_.read_clients_header, values));
    DAYBOOK_ASSIGN_OR_RETURN(caller.writable, ReadList(kListedClients, options_.write_clients_header, values));
    if (!options_.gives_roles_to_writers || !caller.writable.IsAll()) caller.roles = RoleSet();
  }
  if (!options_.roles_header.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(caller.roles, ReadList(kListedRoles, options_.roles_header, values));
  }
  return caller;
}

absl::Status Admission::TakeTurn(const std::vector<std::string_view>& identities, std::string_view peer) {
  if (!limiter_) return absl::OkStatus();
  const absl::Duration wait = limiter_->Take(CountedAs(identities, peer));
  if (wait <= absl::ZeroDuration()) return absl::OkStatus();
  return WithRetryAfter(
      WithReason(absl::ResourceExhaustedError("The caller has sent too many requests. Try again later."),
                 "RATE_LIMITED"),
      wait);
}

}  // namespace daybook::app
