#include "daybook/app/internal/admin/operator_gate.h"

#include <any>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "daybook/app/internal/api/access_rules.h"
#include "daybook/app/internal/api/authentication.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

bool IsAdminAction(const http::Request& request) {
  return request.method() != http::Method::kGet && request.method() != http::Method::kHead;
}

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
  absl::StatusOr<Operator> Admit(const http::Request& request) const {
    const auto headers = [&](std::string_view name) { return request.HeaderAll(name); };
    DAYBOOK_ASSIGN_OR_RETURN(
        const Caller caller,
        Authenticate(UsesSession(request) ? authentication.identify_session : authentication.identify, headers));
    DAYBOOK_RETURN_IF_ERROR(CheckFromConsole(request));
    // The daybook command reads a running service's events from a checkpoint.
    const bool is_checkpoint = request.route() == "/checkpoints" || request.route() == "/checkpoints/{name}";
    if (is_checkpoint && !caller.roles.Contains(roles.action)) {
      DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, {roles.data}));
    } else if (IsAdminAction(request)) {
      DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, {roles.action}));
    } else if (!caller.roles.Contains(roles.data) && !caller.roles.Contains(roles.action)) {
      DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, {roles.view}));
    }
    return Operator{caller.name, CheckRoles(caller, {roles.data})};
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
    response.AddHeader("Location", "console/login");
    return response;
  }

  bool UsesSession(const http::Request& request) const {
    return authentication.identify_session && !request.Header("Authorization");
  }

  Authentication authentication;
  AdminRoles roles;
};

}  // namespace

const Operator* OperatorOf(const http::Request& request) { return std::any_cast<Operator>(&request.attachment()); }

void RequireOperators(const EdgeSettings& edges, http::Router& pages) {
  const auto gate =
      std::make_shared<const OperatorGate>(OperatorGate{*edges.admission.authentication, edges.admin_roles});
  pages.ForEach([&](http::Router::Route& route) {
    if (route.options.skips_authentication) return;
    route.handler = [gate, inner = std::move(route.handler)](http::Request request, http::Responder responder) {
      absl::StatusOr<Operator> admitted = gate->Admit(request);
      if (!admitted.ok()) return responder.Send(gate->Refuse(admitted.status(), request));
      request.Attach(*std::move(admitted));
      if (IsAdminAction(request)) LogAdminAction(request);
      inner(std::move(request), std::move(responder));
    };
  });
}

void LogAdminAction(const http::Request& request) {
  const Operator* const known = OperatorOf(request);
  // An operator could otherwise hide an action by raising the log level first.
  Log(known != nullptr ? std::max(LogLevel::kInfo, CurrentLogLevel()) : LogLevel::kInfo, "admin action requested",
      {{"method", std::string(http::MethodName(request.method()))},
       {"target", std::string(request.target())},
       {"peer", std::string(request.peer())},
       {"origin", std::string(request.Header("Origin").value_or(""))},
       {"caller", known != nullptr ? known->name : "anonymous"}});
}

}  // namespace daybook::app::internal
