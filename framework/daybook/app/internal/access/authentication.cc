#include "daybook/app/internal/access/authentication.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/answers.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/app/internal/metrics/answer_metrics.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/grpc/internal/guarded_service.h"

namespace daybook::app::internal {
namespace {

// Returns an admission that only identifies callers, because the handlers apply the rate limit. Null: callers need no
// identity.
std::shared_ptr<Admission> IdentifyingAdmission(AdmissionOptions options, Host& host) {
  if (!options.knows_clients() && !options.knows_roles()) return nullptr;
  options.requests_per_second_max = 0;
  options.opens_when = nullptr;
  options.on_refused = RefusalMetrics(host.metrics());
  return std::make_shared<Admission>(std::move(options));
}

}  // namespace

void EnableAuthentication(const ServiceParts& parts, AdmissionOptions& options) {
  const std::optional<Authentication>& declared = parts.authentication;
  options.gives_roles_to_writers = parts.has_default_rights;
  if (declared && (!declared->is_enabled || declared->is_enabled())) options.authentication = declared;
}

absl::StatusOr<Caller> Authenticate(const std::function<absl::StatusOr<Caller>(HeaderValues)>& identify,
                                    HeaderValues headers) {
  try {
    absl::StatusOr<Caller> caller = identify(headers);
    if (!caller.ok()) {
      if (absl::IsUnauthenticated(caller.status()) && ReasonOf(caller.status()).empty())
        caller = WithReason(caller.status(), "IDENTITY_REQUIRED");
    } else if (caller->name.empty() || caller->name.size() > Admission::kIdentityBytesMax ||
               std::ranges::any_of(caller->name, [](unsigned char c) { return absl::ascii_iscntrl(c); })) {
      caller = WithReason(
          absl::UnauthenticatedError("The caller's name must have 1 to 256 bytes without control characters."),
          "IDENTITY_REQUIRED");
    }
    return caller;
  } catch (...) {  // its message might quote a credential
    return absl::InternalError("the authentication hook threw an exception");
  }
}

void ReserveProcessNames(const ServiceParts& parts, Authentication& authentication) {
  std::vector<std::string> reserved;
  for (const ModelPart& model : parts.models) {
    if (!model.process.empty()) reserved.push_back(model.process);
  }
  if (reserved.empty()) return;
  authentication.identify = [reserved, identify = std::move(authentication.identify)](HeaderValues headers) {
    absl::StatusOr<Caller> caller = identify(headers);
    if (caller.ok() && std::ranges::count(reserved, caller->name) > 0) {
      caller =
          absl::UnauthenticatedError("One of the service's process managers has this caller's name. Use another name.");
    }
    return caller;
  };
}

std::string ChallengeOf(const Authentication& authentication, const absl::Status& refusal) {
  const std::string reason = ReasonOf(refusal);
  const bool is_invalid = reason == "TOKEN_INVALID" || reason == "TOKEN_EXPIRED";
  return absl::StrCat(authentication.challenge, is_invalid ? R"( error="invalid_token")" : "");
}

std::string ForbiddenChallengeOf(const Authentication& authentication) {
  return authentication.challenge == "Bearer" ? R"(Bearer error="insufficient_scope")" : "";
}

http::Response RefuseUnknownCaller(const Authentication& authentication, const absl::Status& refusal,
                                   const http::Request& request) {
  http::Response response = RefuseWithProblem(refusal, request);
  ForbidCaching(response);
  if (absl::IsUnauthenticated(refusal)) response.AddHeader("WWW-Authenticate", ChallengeOf(authentication, refusal));
  return response;
}

void RequireAuthentication(const AdmissionOptions& options, http::Router& router, Host& host) {
  const std::shared_ptr<Admission> admission = IdentifyingAdmission(options, host);
  if (admission == nullptr) return;
  router.ForEach([&](http::Router::Route& route) {
    if (options.authentication && route.options.forbidden_challenge.empty())
      route.options.forbidden_challenge = ForbiddenChallengeOf(*options.authentication);
    if (route.options.skips_authentication) return;
    const bool writes = route.method != http::Method::kGet && route.method != http::Method::kHead &&
                        route.method != http::Method::kOptions;
    auto serve = [writes, count = RefusalMetrics(host.metrics()), inner = std::move(route.handler)](
                     const Caller& caller, http::Request request, http::Responder responder) {
      const absl::Status verdict = writes ? CheckMayWrite(caller) : absl::OkStatus();
      if (verdict.ok()) return inner(std::move(request), std::move(responder));
      count("rest", ReasonOf(verdict));
      SendAnswer(responder, request.path(), ProblemOfStatus(verdict));
    };
    route.handler = Admitting(admission, "daybook", std::move(serve));
  });
}

absl::Status RequireAuthentication(const AdmissionOptions& options, std::vector<rpc::ServiceEntry>& services,
                                   Host& host) {
  const std::shared_ptr<Admission> admission = IdentifyingAdmission(options, host);
  if (admission == nullptr) return absl::OkStatus();
  const auto guard = [admission](rpc::internal::CallMetadata metadata, std::string_view peer) {
    return admission->Admit("grpc", metadata, peer).status();
  };
  for (rpc::ServiceEntry& entry : services) {
    if (entry.skips_authentication) continue;
    DAYBOOK_ASSIGN_OR_RETURN(auto guarded, rpc::internal::GuardedService::Of(entry, guard));
    entry = host.Keep(std::move(guarded)).entry();
  }
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
