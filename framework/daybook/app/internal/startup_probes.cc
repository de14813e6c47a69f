#include "daybook/app/internal/startup_probes.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/http/problem.h"

namespace daybook::app::internal {
namespace {

constexpr int kAdminPathSegmentsMax = 8;

// A 404 would tell a script that the page does not exist.
http::Router RefuseWhileStarting(const observe::Health& health) {
  const auto refuse = [&health](const http::Request& /*request*/) {
    std::string text = "This page is not available yet";
    for (const auto& check : health.Report()) absl::StrAppend(&text, "; ", check.status.message());
    return http::ProblemOf(WithReason(absl::UnavailableError(text), "STARTING"));
  };
  using enum http::Method;
  http::Router router;
  for (const http::Method method : {kGet, kPost, kPut, kPatch, kDelete}) {
    router.Add(method, "/", http::Answering(refuse));
    std::string path;
    for (int i = 0; i < kAdminPathSegmentsMax; ++i) {
      absl::StrAppend(&path, "/{segment", i, "}");
      router.Add(method, path, http::Answering(refuse));
    }
  }
  return router;
}

}  // namespace

void StartupProbes::UseTls(const std::optional<TlsFiles>& tls) {
  if (!tls || tls_) return;
  tls_ = tls;
  Close();
}

absl::Status StartupProbes::Listen(const std::string& address) {
  if (address.empty() || server_ != nullptr) return absl::OkStatus();
  metrics_ = std::make_unique<observe::Metrics>();  // each attempt adds the process's metrics
  DAYBOOK_ASSIGN_OR_RETURN(server_, AdminServer::Start({.address = address, .tls = tls_}, build_, health_, *metrics_,
                                                       RefuseWhileStarting(health_)));
  wanted_address_ = address;
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<AdminServer>> StartupProbes::HandOver(const std::string& address,
                                                                     const observe::Health& health,
                                                                     observe::Metrics& metrics, http::Router pages) {
  GuardAdminPages(access_, pages);
  if (server_ != nullptr && address == std::exchange(wanted_address_, "")) {
    return AdminServer::TakeOver(*server_, build_, health, metrics, std::move(pages));
  }
  server_.reset();
  return AdminServer::Start({.address = address, .tls = tls_}, build_, health, metrics, std::move(pages));
}

}  // namespace daybook::app::internal
