// Starts a service that owns its process. This is a separate object, because it links the flags for logs, traces and
// the proxy, which an embedded app must not have.
#include <optional>

#include "absl/cleanup/cleanup.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/edges.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/startup_probes.h"
#include "daybook/app/json_calls.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/host/internal/assembly.h"
#include "daybook/host/internal/tracing.h"
#include "daybook/observe/internal/long_start.h"
#include "daybook/observe/internal/program_settings.h"
#include "daybook/observe/program.h"

namespace daybook {
namespace app {
namespace {

constexpr absl::Duration kLivenessPoll = absl::Milliseconds(500);

// A process that needs a restart ends with an error, because supervisors such as systemd do not probe /livez.
absl::Status AwaitEnd(observe::ShutdownSignal& shutdown, Host& host) {
  const bool has_served = !shutdown.raised();
  absl::Status result;
  while (!shutdown.WaitFor(kLivenessPoll)) {
    if (ReasonOf(host.health().alive()) != "RESTART_NEEDED") continue;
    result = host.health().alive();
    shutdown.Raise();
  }
  shutdown.Wait();
  host.NoteStopping();
  if (has_served) shutdown.Linger(observe::ShutdownDelay());
  return result;
}

}  // namespace

absl::StatusOr<const Edges*> internal::StartService(const App& app, const Settings& settings,
                                                    std::vector<std::shared_ptr<Extension>> extensions, Host& host) {
  SetDefaultPartnerProxy(http::ConfiguredProxyUse());
  const Edges* edges = nullptr;
  const auto serve = [&](Engine& /*engine*/, Routes routes) -> absl::StatusOr<PublicAddresses> {
    DAYBOOK_ASSIGN_OR_RETURN(edges, Edges::Serve(*routes.edges, std::move(routes.rest), std::move(routes.grpc), host));
    return PublicAddresses{edges->rest_address(), edges->grpc_address()};
  };
  DAYBOOK_RETURN_IF_ERROR(StartServiceWith(serve, app, settings, std::move(extensions), host));
  return edges;
}

absl::Status ServeUntilShutdown(observe::BuildInfo build, absl::FunctionRef<absl::Status(Host&)> start) {
  return ServeUntilShutdown(std::move(build), DataWait(), start);
}

absl::Status ServeUntilShutdown(observe::BuildInfo build, const DataWait& wait,
                                absl::FunctionRef<absl::Status(Host&)> start) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto shutdown, observe::ShutdownSignal::Install());
  Host host(build);
  return internal::WhenDataIsFree(internal::HostAccess(host).probes(), wait, *shutdown, [&]() -> absl::Status {
    std::optional<observe::LongStart> begun(*shutdown);
    const absl::Cleanup stop = [&host] { host.Stop(); };  // before the next process gets the data directory
    DAYBOOK_RETURN_IF_ERROR(host.ServeProbes(wait.admin_address));
    DAYBOOK_RETURN_IF_ERROR(ExportTraces(build, host));
    DAYBOOK_RETURN_IF_ERROR(start(host));
    host.NoteStarted();
    begun.reset();
    return AwaitEnd(*shutdown, host);
  });
}

}  // namespace app

struct RunningApp::Impl {
  explicit Impl(const observe::BuildInfo& build) : host(build) {}

  app::Host host;
  const app::Edges* edges = nullptr;
};

RunningApp::RunningApp(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

RunningApp::~RunningApp() { Stop(); }

void RunningApp::Stop() {
  if (impl_ == nullptr) return;
  impl_->host.Stop();
  impl_.reset();
}

std::uint16_t RunningApp::http_port() const { return impl_->edges->rest_port(); }
std::uint16_t RunningApp::grpc_port() const { return impl_->edges->grpc_port(); }
std::uint16_t RunningApp::admin_port() const { return impl_->host.admin_port(); }

absl::StatusOr<std::unique_ptr<RunningApp>> App::Start(const app::Settings& settings) const {
  const observe::BuildInfo build = {info_.name, info_.version, ""};
  std::unique_ptr<RunningApp> running(new RunningApp(std::make_unique<RunningApp::Impl>(build)));
  app::Host& host = running->impl_->host;
  DAYBOOK_RETURN_IF_ERROR(app::ExportTraces(build, host));
  const app::Settings adjusted = app::internal::AdjustedSettings(*this, extensions_, settings);
  DAYBOOK_ASSIGN_OR_RETURN(running->impl_->edges, app::internal::StartService(*this, adjusted, extensions_, host));
  return running;
}

}  // namespace daybook
