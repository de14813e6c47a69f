#include "daybook/app/internal/access/operator_gate.h"

#include <algorithm>
#include <any>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/access/authentication.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/base/internal/rate_limiter.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/page.h"

namespace daybook::app::internal {
namespace {

AdminLevel LevelOfRoute(const http::Router::Route& route) {
  if (route.path_template == "/checkpoints" || route.path_template == "/checkpoints/{name}")
    return AdminLevel::kCheckpoint;
  if (route.path_template.starts_with("/continuous_backup/")) return AdminLevel::kBackupFeed;
  const bool reads = route.method == http::Method::kGet || route.method == http::Method::kHead;
  return reads ? AdminLevel::kView : AdminLevel::kAction;
}

class AuditLog {
 public:
  explicit AuditLog(LogLevel (*level)()) : level_(level) {}

  // `caller` is null if it is unknown.
  void Record(const http::Request& request, const Caller* caller, AdminLevel level, const absl::Status& verdict) {
    if (verdict.ok() && level == AdminLevel::kView) return;
    const std::string name = caller != nullptr ? caller->name : "anonymous";
    const std::string method(http::MethodName(request.method()));
    const std::string route(request.route());
    const std::string peer(request.peer());
    if (!verdict.ok()) {
      const std::string reason =
          ReasonOf(verdict).empty() ? absl::StatusCodeToString(verdict.code()) : ReasonOf(verdict);
      if (!IsDue(caller != nullptr ? absl::StrCat(reason, " ", method, route, " ", name) : reason)) return;
      Log(level_(), "admin request refused",
          {{"method", method}, {"route", route}, {"reason", reason}, {"peer", peer}, {"caller", name}});
    } else if (level != AdminLevel::kData && level != AdminLevel::kBackupFeed) {
      Log(level_(), "admin action requested",
          {{"method", method},
           {"target", std::string(request.target())},
           {"peer", peer},
           {"origin", std::string(request.Header("Origin").value_or(""))},
           {"caller", name}});
    } else if (IsDue(absl::StrCat(route, " ", name))) {
      Log(level_(), "admin data read", {{"route", route}, {"peer", peer}, {"caller", name}});
    }
  }

 private:
  bool IsDue(const std::string& key) { return repeats_.Take(key) == absl::ZeroDuration(); }

  LogLevel (*const level_)();
  RateLimiter repeats_{{.tokens_per_second = 1.0 / 60}};
};

// A browser adds cookies to the requests of other pages too, including those on another port of the same host.
absl::Status CheckFromConsole(const http::Request& request) {
  const std::string_view origin = request.Header("Origin").value_or("");
  const std::string host(request.Header("Host").value_or(""));
  if (origin.empty() || origin == "http://" + host || origin == "https://" + host ||
      request.Header("Sec-Fetch-Site") == "same-origin")
    return absl::OkStatus();
  return absl::PermissionDeniedError("In a browser, only the service's own console may do this.");
}

struct OperatorGate {
  explicit OperatorGate(const EdgeSettings& edges)
      : authentication(*edges.admission.authentication), roles(edges.admin_roles) {}

  absl::StatusOr<Caller> Identify(const http::Request& request) const {
    const auto headers = [&](std::string_view name) { return request.HeaderAll(name); };
    return Authenticate(UsesSession(request) ? authentication.identify_session : authentication.identify, headers);
  }

  http::Response Refuse(const absl::Status& why, const http::Request& request) const {
    const bool opens_console = (request.path() == "/" || request.path() == "/console") &&
                               absl::StrContains(ToAbsl(request.Header("Accept").value_or("")), "text/html");
    if (!opens_console || !absl::IsUnauthenticated(why) || request.Header("Authorization")) {
      return RefuseUnknownCaller(authentication, why, request);
    }
    if (!UsesSession(request))
      return RefuseUnknownCaller(authentication, Annotate(why, "The console's sign-in needs --oidc_console_client"),
                                 request);
    http::Response response(http::StatusCode::kSeeOther);
    response.AddHeader("Location", request.path() == "/" ? "console/login?root" : "console/login");
    return response;
  }

  bool UsesSession(const http::Request& request) const {
    return authentication.identify_session && !request.Header("Authorization");
  }

  const Authentication authentication;
  const AdminRoles roles;
  AuditLog audit{AuditLogLevel};
};

// The attachment of an authenticated request.
struct Operator {
  Caller caller;
  std::shared_ptr<OperatorGate> gate;  // null if the request has the peer secret
};

void RecordPeer(const http::Request& request, const Caller* caller, AdminLevel level, const absl::Status& verdict) {
  static auto* const audit = new AuditLog(AuditLogLevel);
  audit->Record(request, caller, level, verdict);
}

// Checks a request that lacks the right secret.
absl::Status CheckWithoutSecret(const AdminAccess& access, const http::Request& request, PeerSecret::Match match,
                                AdminLevel level) {
  const bool has_sent = match == PeerSecret::Match::kWrong;
  if (access.has_roles) {
    if (!has_sent || request.Header("Authorization")) return absl::OkStatus();  // RequireOperators decides
  } else {
    if (console::internal::CheckLocal(request.peer(), "localhost", "").ok()) return absl::OkStatus();
    // Programs that have no secret yet still watch each other.
    if (access.secret.is_optional && !has_sent && level == AdminLevel::kView) return absl::OkStatus();
  }
  const char* const step = !has_sent ? "Other machines get only probes and metrics here. Send the service's peer "
                                       "secret, as with --peer_secret_file, or connect over loopback."
                           : access.secret.text.empty()
                               ? "This program has no peer secret. Start it with the same --peer_secret_file."
                               : "The peer secret is wrong. Use the same --peer_secret_file as this program.";
  return WithReason(absl::PermissionDeniedError(step), "PEER_SECRET_REQUIRED");
}

absl::Status AuthorizeWithoutRoles(const http::Request& request, AdminLevel level) {
  static auto* const audit = new AuditLog([] { return LogLevel::kInfo; });
  const std::string_view host = request.Header("Host").value_or("");
  const std::string_view origin = request.Header("Origin").value_or("");
  absl::Status verdict = level == AdminLevel::kData ? console::internal::CheckLocal(request.peer(), host, origin)
                                                    : console::internal::CheckSameOrigin(host, origin);
  audit->Record(request, nullptr, level, verdict);
  return verdict;
}

}  // namespace

absl::Status CheckLevel(const Caller& caller, const AdminRoles& roles, AdminLevel level) {
  const bool sees_data = caller.roles.Contains(roles.data);
  const bool acts = caller.roles.Contains(roles.action);
  if (level == AdminLevel::kView) return sees_data || acts ? absl::OkStatus() : CheckRoles(caller, {roles.view});
  // The daybook command uses a checkpoint both to read events and to make a backup.
  if ((level == AdminLevel::kCheckpoint || level == AdminLevel::kBackupFeed) && acts) return absl::OkStatus();
  if (level != AdminLevel::kAction) return CheckRoles(caller, {roles.data});
  DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, {roles.action}));
  return CheckMayWrite(caller);
}

const Caller* OperatorOf(const http::Request& request) {
  const auto* const known = std::any_cast<Operator>(&request.attachment());
  return known != nullptr ? &known->caller : nullptr;
}

absl::Status AuthorizeAdmin(const http::Request& request, AdminLevel level) {
  const auto* const known = std::any_cast<Operator>(&request.attachment());
  if (known == nullptr) return AuthorizeWithoutRoles(request, level);
  if (known->gate == nullptr) {
    RecordPeer(request, &known->caller, level, absl::OkStatus());
    return absl::OkStatus();
  }
  absl::Status verdict = CheckFromConsole(request);
  verdict.Update(CheckLevel(known->caller, known->gate->roles, level));
  known->gate->audit.Record(request, &known->caller, level, verdict);
  return verdict;
}

void GuardAdminPages(const AdminAccess& access, http::Router& pages) {
  const auto shared = std::make_shared<const AdminAccess>(access);
  pages.ForEach([&](http::Router::Route& route) {
    if (route.options.skips_authentication) return;
    route.handler = [shared, level = LevelOfRoute(route), inner = std::move(route.handler)](http::Request request,
                                                                                            http::Responder responder) {
      const PeerSecret::Match match = shared->secret.Compare(request.HeaderAll(kPeerSecretHeader));
      if (match == PeerSecret::Match::kRight) {
        request.Attach(Operator{Caller::Unlimited("a holder of the peer secret"), nullptr});
        RecordPeer(request, OperatorOf(request), level, absl::OkStatus());
      } else if (const absl::Status verdict = CheckWithoutSecret(*shared, request, match, level); !verdict.ok()) {
        RecordPeer(request, nullptr, level, verdict);
        return responder.Send(verdict);
      }
      inner(std::move(request), std::move(responder));
    };
  });
}

void RequireOperators(const EdgeSettings& edges, http::Router& pages) {
  const auto gate = std::make_shared<OperatorGate>(edges);
  pages.ForEach([&](http::Router::Route& route) {
    if (route.options.skips_authentication) return;
    route.options.forbidden_challenge = ForbiddenChallengeOf(gate->authentication);
    route.handler = [gate, level = LevelOfRoute(route), inner = std::move(route.handler)](http::Request request,
                                                                                          http::Responder responder) {
      if (OperatorOf(request) != nullptr) return inner(std::move(request), std::move(responder));  // by the secret
      absl::StatusOr<Caller> caller = gate->Identify(request);
      if (!caller.ok()) {
        gate->audit.Record(request, nullptr, level, caller.status());
        return responder.Send(gate->Refuse(caller.status(), request));
      }
      request.Attach(Operator{*std::move(caller), gate});
      const absl::Status verdict = AuthorizeAdmin(request, level);
      if (!verdict.ok()) return responder.Send(gate->Refuse(verdict, request));
      inner(std::move(request), std::move(responder));
    };
  });
}

LogLevel AuditLogLevel() { return std::max(LogLevel::kInfo, CurrentLogLevel()); }

}  // namespace daybook::app::internal
