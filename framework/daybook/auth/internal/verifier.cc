#include "daybook/auth/internal/verifier.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "daybook/auth/internal/claims.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::auth::internal {

absl::StatusOr<app::Caller> Verifier::Identify(app::HeaderValues headers) {
  constexpr absl::string_view kScheme = "Bearer ";
  const std::vector<std::string_view> values = headers("Authorization");
  if (values.size() != 1 || !absl::StartsWithIgnoreCase(ToAbsl(values.front()), kScheme)) {
    return WithReason(absl::UnauthenticatedError("The request needs exactly one header Authorization: Bearer TOKEN."),
                      "TOKEN_REQUIRED");
  }
  return Verify(ToStd(absl::StripAsciiWhitespace(ToAbsl(values.front().substr(kScheme.size())))));
}

absl::StatusOr<app::Caller> Verifier::Verify(std::string_view token) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<const KeySet> keys, issuer_.keys());
  std::shared_ptr<const app::Caller> caller = cache_.Find(token, *keys);
  if (caller == nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(app::Caller verified, VerifyUncached(std::string(token), *keys));
    if (!verified.readable.IsAll() && verified.readable.ids().empty() && !has_warned_.exchange(true)) {
      Log(LogLevel::kWarning,
          "a valid token has no clients, so its caller sees no client's data. That is normal for an operator; "
          "otherwise, check --oidc_clients_claim. This is logged once",
          {{"claim", options_.clients_claim}, {"caller", verified.name}});
    }
    caller = std::make_shared<const app::Caller>(std::move(verified));
    cache_.Add(token, keys, caller);
  }
  if (ToAbslTime(clock_.Now()) < caller->expires_at) return *caller;
  return WithReason(absl::UnauthenticatedError("The bearer token has expired. Get a new one."), "TOKEN_EXPIRED");
}

absl::StatusOr<app::Caller> Verifier::VerifyUncached(const std::string& token, const KeySet& keys) {
  const std::vector<std::string> parts = absl::StrSplit(token, absl::MaxSplits('.', 3));
  const auto part = [&](std::size_t index) {
    return parts.size() == 3 ? ParseObject(FromBase64Url(parts[index])) : std::nullopt;
  };
  const std::optional<boost::json::object> header = part(0);
  const std::optional<boost::json::object> claims = part(1);
  if (!header || !claims)
    return InvalidToken("it is not a signed JWT. Configure the provider to issue JWT access tokens");
  if (header->contains("crit")) return InvalidToken("it needs an extension that is not supported");
  const KeySet::Verdict verdict = keys.Verify(token, TextOf(*header, "kid"), TextOf(*header, "alg"));
  if (verdict == KeySet::Verdict::kValid) return CallerOfClaims(*claims, options_, ToAbslTime(clock_.Now()));
  issuer_.RequestRefresh();  // a new key can also have no id, or its predecessor's
  if (verdict == KeySet::Verdict::kWrongSignature) return InvalidToken("its signature is wrong");
  if (verdict == KeySet::Verdict::kWrongAlgorithm)
    return InvalidToken("its algorithm must be RS256, RS384, RS512, ES256, ES384 or ES512, and fit the issuer's key");
  return WithRetryAfter(InvalidToken("its key is unknown, or not for RS256, RS384, RS512, ES256, ES384 or ES512. If "
                                     "the key is new, try again in five seconds"),
                        absl::Seconds(5));
}

}  // namespace daybook::auth::internal
