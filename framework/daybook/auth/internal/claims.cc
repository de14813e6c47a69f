#include "daybook/auth/internal/claims.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::auth::internal {
namespace {

constexpr absl::Duration kClockSkewMax = absl::Minutes(1);  // by which the issuer's clock may be ahead

// A name can contain dots itself, as in "https://example.org/roles", so the whole path is tried first.
const boost::json::value* FindClaim(const boost::json::object& claims, const std::string& path) {
  if (const boost::json::value* const whole = claims.if_contains(path)) return whole;
  for (std::size_t dot = path.find('.'); dot != std::string::npos; dot = path.find('.', dot + 1)) {
    const boost::json::value* const outer = claims.if_contains(path.substr(0, dot));
    if (outer == nullptr || !outer->is_object()) continue;
    if (const boost::json::value* const inner = FindClaim(outer->get_object(), path.substr(dot + 1))) return inner;
  }
  return nullptr;
}

// Some issuers write ids as numbers.
std::string NameIn(const boost::json::value* value) {
  return value != nullptr && (value->is_int64() || value->is_uint64()) ? boost::json::serialize(*value) : TextOf(value);
}

// Reads an array, or one text that `separators` divide. A missing claim is empty.
absl::StatusOr<std::vector<std::string>> NamesIn(const boost::json::object& claims, const std::string& path,
                                                 const std::string& separators = "") {
  const boost::json::value* const claim = FindClaim(claims, path);
  std::vector<std::string> names;
  if (claim == nullptr || claim->is_null() || *claim == "") return names;
  if (claim->is_array()) {
    for (const boost::json::value& one : claim->get_array()) names.push_back(NameIn(&one));
  } else if (claim->is_string() && !separators.empty()) {
    names = absl::StrSplit(TextOf(claim), absl::ByAnyChar(separators), absl::SkipEmpty());
  } else {
    names.push_back(NameIn(claim));
  }
  if (std::ranges::count(names, "") == 0) return names;
  return InvalidToken(absl::StrCat("its claim ", path, " must be a name or an array of names"));
}

absl::StatusOr<app::ClientSet> ClientsIn(const boost::json::object& claims, const std::string& path) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> ids, NamesIn(claims, path));
  if (std::ranges::count(ids, "*") > 0) return app::ClientSet::All();
  if (ids.size() > app::Admission::kClientIdsMax || !std::ranges::all_of(ids, app::Admission::IsClientId)) {
    return InvalidToken(absl::StrCat(
        "its claim ", path, " must have at most 1000 client ids of 1 to 64 ASCII letters, digits and -_.:@|+"));
  }
  return app::ClientSet::Of(std::move(ids));
}

absl::StatusOr<absl::Time> TimeIn(const boost::json::object& claims, const char* name) {
  const boost::json::value* const claim = claims.if_contains(name);
  if (claim == nullptr || !claim->is_number())
    return InvalidToken(absl::StrCat("its claim ", name, " must be a time in seconds"));
  return absl::UnixEpoch() + absl::Seconds(claim->to_number<double>());
}

}  // namespace

absl::Status InvalidToken(const std::string& why) {
  return WithReason(absl::UnauthenticatedError(absl::StrCat("The bearer token is invalid: ", why, ".")),
                    "TOKEN_INVALID");
}

absl::StatusOr<app::Caller> CallerOfClaims(const boost::json::object& claims, const OidcOptions& options,
                                           absl::Time now) {
  if (TextOf(claims, "iss") != options.issuer) return InvalidToken("its issuer must be " + options.issuer);
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> audiences, NamesIn(claims, "aud"));
  if (std::ranges::count(audiences, options.audience) == 0)
    return InvalidToken("its audience must include " + options.audience);
  if (claims.contains("nbf")) {
    DAYBOOK_ASSIGN_OR_RETURN(const absl::Time begins, TimeIn(claims, "nbf"));
    if (begins > now + kClockSkewMax) return InvalidToken("its validity has not begun. Check the clocks");
  }
  app::Caller caller;
  DAYBOOK_ASSIGN_OR_RETURN(caller.expires_at, TimeIn(claims, "exp"));
  caller.name = NameIn(FindClaim(claims, options.caller_claim));
  if (caller.name.empty())
    return InvalidToken(absl::StrCat("its claim ", options.caller_claim, " must name the caller"));
  caller.readable = app::ClientSet::All();
  if (options.clients_claim != kNoTenants) {
    DAYBOOK_ASSIGN_OR_RETURN(caller.readable, ClientsIn(claims, options.clients_claim));
  }
  caller.writable = caller.readable;
  if (!options.write_clients_claim.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(caller.writable, ClientsIn(claims, options.write_clients_claim));
  }
  // Other claims are not split, or the role "Former Admins" would grant "Admins".
  const bool is_scope = options.roles_claim == "scope" || options.roles_claim == "scp";
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> roles, NamesIn(claims, options.roles_claim, is_scope ? " " : ""));
  caller.roles = app::RoleSet::Of(std::move(roles));
  return caller;
}

}  // namespace daybook::auth::internal
