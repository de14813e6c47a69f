#include "daybook/auth/internal/issuer.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::auth::internal {
namespace {

constexpr absl::Duration kRefreshInterval = absl::Minutes(1);
constexpr absl::Duration kRefreshPauseMin = absl::Seconds(5);
constexpr absl::Duration kQuickRefreshInterval = absl::Seconds(1);
constexpr absl::Duration kRefreshPoll = absl::Milliseconds(100);

absl::Status IssuerUnavailable() {
  return WithReason(
      absl::UnavailableError("The service has not reached its identity provider since it started. Try again later."),
      "ISSUER_UNAVAILABLE");
}

}  // namespace

absl::Status Issuer::Start() {
  const absl::Status first = Refresh();
  if (absl::IsInvalidArgument(first) || (!options_.keys_file.empty() && !keys().ok())) return first;
  task_.emplace(kRefreshPoll, [this] { RefreshIfDue(); });
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const KeySet>> Issuer::keys() const {
  const absl::MutexLock lock(&mu_);
  if (keys_ == nullptr) return IssuerUnavailable();
  return keys_;
}

absl::StatusOr<Issuer::Endpoints> Issuer::endpoints() const {
  const absl::MutexLock lock(&mu_);
  if (!endpoints_) return IssuerUnavailable();
  return *endpoints_;
}

absl::Status Issuer::problem() const {
  const absl::MutexLock lock(&mu_);
  return problem_;
}

void Issuer::RefreshIfDue() {
  absl::Duration pause = is_refresh_wanted_ ? kRefreshPauseMin : kRefreshInterval;
  if (!options_.keys_file.empty() || !keys().ok()) pause = kQuickRefreshInterval;
  if (MonotonicNow() - refreshed_at_ < pause) return;
  is_refresh_wanted_ = false;
  if (!Refresh().ok()) RequestRefresh();
}

absl::Status Issuer::Refresh() {
  absl::Status result;
  if (options_.keys_file.empty()) {
    const absl::StatusOr<Endpoints> found = Discover();
    result = found.ok() ? Adopt(found->keys, client_.Get(found->keys)) : found.status();
  } else {
    result =
        Annotate(Adopt(options_.keys_file, daybook::internal::ReadTextFile(options_.keys_file)), "--oidc_keys_file");
    if (!options_.console_client.empty() && !endpoints().ok()) result.Update(Discover().status());
  }
  refreshed_at_ = MonotonicNow();
  if (!absl::IsCancelled(result) && status_.NoteReload(result)) {
    Log(LogLevel::kWarning, "cannot refresh the issuer's keys", {{"error", std::string(result.message())}});
  }
  const absl::MutexLock lock(&mu_);
  problem_ = result;
  return result;
}

absl::StatusOr<Issuer::Endpoints> Issuer::Discover() {
  const std::string url = absl::StrCat(absl::StripSuffix(options_.issuer, "/"), "/.well-known/openid-configuration");
  DAYBOOK_ASSIGN_OR_RETURN(const std::string text, client_.Get(url));
  const std::optional<boost::json::object> document = ParseObject(text);
  if (!document || TextOf(*document, "jwks_uri").empty())
    return absl::UnavailableError(url + " is not a discovery document. Check --oidc_issuer");
  if (TextOf(*document, "issuer") != options_.issuer) {
    return absl::InvalidArgumentError(
        absl::StrCat("the provider's name is ", TextOf(*document, "issuer"), ". Set --oidc_issuer to exactly that"));
  }
  const absl::MutexLock lock(&mu_);
  endpoints_ = {TextOf(*document, "authorization_endpoint"), TextOf(*document, "token_endpoint"),
                TextOf(*document, "jwks_uri")};
  return *endpoints_;
}

absl::Status Issuer::Adopt(const std::string& source, const absl::StatusOr<std::string>& text) {
  if (!text.ok() || (!keys_text_.empty() && *text == keys_text_)) return text.status();
  absl::StatusOr<KeySet> parsed = KeySet::Parse(*text);
  if (!parsed.ok()) return absl::UnavailableError(absl::StrCat(source, ": ", parsed.status().message()));
  const bool is_empty = parsed->empty();
  keys_text_ = is_empty ? "" : *text;
  {
    const absl::MutexLock lock(&mu_);
    // An empty set withdraws the known keys.
    if (!is_empty || keys_ != nullptr) keys_ = std::make_shared<const KeySet>(*std::move(parsed));
  }
  if (is_empty)
    return absl::InvalidArgumentError(source +
                                      " has no signing key for RS256, RS384, RS512, ES256, ES384 or ES512, so no token "
                                      "is valid. RSA keys need at least 2048 bits");
  Log(LogLevel::kInfo, "loaded the issuer's keys", {{"source", source}});
  return absl::OkStatus();
}

}  // namespace daybook::auth::internal
