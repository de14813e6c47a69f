// Starts and stops an embedded app. Nothing here may refer to an object that defines a flag, or to rpc::Server.
#include "daybook/app/embedded.h"

#include <atomic>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/api.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/access/access_checks.h"
#include "daybook/app/internal/access/authentication.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/listeners.h"
#include "daybook/app/internal/new_store.h"
#include "daybook/grpc/internal/server.h"
#include "daybook/host/internal/assembly.h"
#include "daybook/observe/internal/private_files.h"

namespace daybook {
namespace {

constexpr absl::Duration kEmbeddedDrainTimeout = absl::Seconds(10);

absl::StatusOr<app::Settings> EmbeddedSettings(const EmbedOptions& options) {
  app::Settings settings;
  settings.data_dir = options.data_dir;
  settings.init = options.init;
  settings.edges.http_address = options.http_address;
  settings.edges.admin_address = options.admin_address;
  settings.edges.admission = options.admission;
  settings.edges.open_access = options.open_access;
  settings.edges.behind_proxy = options.behind_proxy;
  settings.edges.drain_timeout = kEmbeddedDrainTimeout;
  if (options.adjust) options.adjust(settings);
  if (settings.data_dir.empty()) return absl::InvalidArgumentError("App::Embed needs a data_dir");
  if (!settings.edges.grpc_address.empty()) {
    return absl::InvalidArgumentError("App::Embed starts no gRPC server. Remove grpc_address, and call AddServicesTo");
  }
  if (settings.verify || !settings.show_state.empty() || settings.wait_for_data || settings.queries_only) {
    return absl::InvalidArgumentError(
        "App::Embed does not support verify, show_state, wait_for_data and queries_only. Use App::Main for them");
  }
  if (!(settings.process_inline_share >= 0 && settings.process_inline_share <= 1)) {
    return absl::InvalidArgumentError(
        absl::StrCat("process_inline_share is ", settings.process_inline_share, ": set it to a number from 0 to 1"));
  }
  return settings;
}

absl::Status ReadSettingsWithoutFlags(const App& app, const app::Settings& settings) {
  absl::Status read;
  const std::string flag = internal::FirstFlagReadBy([&] { read = app.ReadExtensionSettings(settings); });
  if (flag.empty()) return read;
  return absl::InvalidArgumentError(absl::StrCat("App::Embed cannot run the extension that reads --", flag,
                                                 ", because an embedded app has no flags. Pass options to "
                                                 "erasure::Sweep and auth::Oidc, and a source to Listen. Clusters, "
                                                 "Kafka and change data capture need App::Main"));
}

// The messages that Embed shares with Main name flags.
absl::Status WithOptionsHint(const absl::Status& status) {
  return Annotate(status, "cannot start the embedded app, whose flags are in EmbedOptions or an extension's options");
}

// Typed calls state their caller's rights, so the headers are required only by a listener.
app::Settings WithoutUnusedAccessCheck(app::Settings settings) {
  app::EdgeSettings& edges = settings.edges;
  if (edges.http_address.empty() && !edges.admission.knows_clients() && !edges.admission.knows_roles()) {
    edges.behind_proxy = false;
    edges.open_access = true;
  }
  return settings;
}

}  // namespace

struct EmbeddedApp::Impl {
  // An app in a global variable cannot close its stores, because RocksDB's globals are gone by then. It ends with the
  // process instead, which loses nothing that was acknowledged.
  static void DeleteUnlessExiting(Impl* impl) {
    if (!internal::IsExiting()) delete impl;
  }

  Impl(const App& app, LogSink sink) : scope(std::move(sink)), info(app.info()), parts(app::internal::PartsOf(app)) {}

  absl::StatusOr<app::internal::PublicAddresses> Serve(app::Engine& engine, app::internal::Routes routes) {
    DAYBOOK_RETURN_IF_ERROR(routes.rest.status());
    DAYBOOK_ASSIGN_OR_RETURN(
        api, app::internal::Api::Make(info.name, parts, engine, routes.admission, absl::OkStatus(), {}));
    services = std::move(routes.grpc);
    DAYBOOK_RETURN_IF_ERROR(app::internal::RequireAuthentication(routes.edges->admission, services, host));
    edges.admission = routes.edges->admission;
    if (edges.http_address.empty()) return app::internal::PublicAddresses();
    DAYBOOK_ASSIGN_OR_RETURN(rest, app::internal::StartRest(edges, std::move(routes.rest), host));
    host.AtStop([this] { app::internal::DrainListener("rest", rest, edges.drain_timeout); });
    return app::internal::PublicAddresses{.rest = rest->address()};
  }

  const internal::EmbeddingScope scope;
  const AppInfo info;
  const app::internal::ServiceParts parts;
  app::EdgeSettings edges;
  std::shared_ptr<const app::internal::Api> api;
  std::vector<rpc::ServiceEntry> services;
  std::atomic<bool> has_server = false;
  std::unique_ptr<http::Server> rest;
  app::Host host{{info.name, info.version, ""}};  // last, so that it stops first
};

absl::StatusOr<std::unique_ptr<EmbeddedApp>> App::Embed(EmbedOptions options) const {
  const std::shared_ptr<EmbeddedApp::Impl> impl(new EmbeddedApp::Impl(*this, std::move(options.log)),
                                                &EmbeddedApp::Impl::DeleteUnlessExiting);
  DAYBOOK_ASSIGN_OR_RETURN(const app::Settings given, EmbeddedSettings(options));
  DAYBOOK_RETURN_IF_ERROR(ReadSettingsWithoutFlags(*this, given));
  const app::Settings settings = app::internal::AdjustedSettings(*this, extensions_, given);
  impl->edges = settings.edges;
  DAYBOOK_RETURN_IF_ERROR(app::CheckIsNoBackup(settings.data_dir));
  if (settings.init) DAYBOOK_RETURN_IF_ERROR(WithOptionsHint(app::internal::InitLog(settings)));
  observe::WarnIfOthersCanRead(settings.data_dir);
  DAYBOOK_RETURN_IF_ERROR(
      WithOptionsHint(app::internal::StartServiceWith(std::bind_front(&EmbeddedApp::Impl::Serve, impl.get()), *this,
                                                      WithoutUnusedAccessCheck(settings), extensions_, impl->host)));
  internal::WatchForExit();
  return std::unique_ptr<EmbeddedApp>(new EmbeddedApp(impl));
}

EmbeddedApp::EmbeddedApp(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

EmbeddedApp::~EmbeddedApp() {
  if (impl_.use_count() == 1 || internal::IsExiting()) return;
  Log(LogLevel::kWarning, "the app keeps running until the gRPC server with its services is destroyed",
      {{"app", impl_->info.name}});
}

absl::Status EmbeddedApp::AddServicesTo(::grpc::ServerBuilder& builder, const std::string& authority) {
  DAYBOOK_RETURN_IF_ERROR(WithOptionsHint(app::internal::CheckAccess(impl_->parts, impl_->edges)));
  if (impl_->has_server.exchange(true)) {
    return absl::FailedPreconditionError(
        "AddServicesTo was called before, and gRPC binds a service to one server. Add more ports to that server");
  }
  for (const rpc::ServiceEntry& entry : impl_->services) {
    rpc::internal::AddToHostServer(entry, entry.name.starts_with("daybook.v1.") ? authority : "", impl_, builder);
  }
  return absl::OkStatus();
}

const app::internal::Api& EmbeddedApp::api() const { return *impl_->api; }
const observe::Health& EmbeddedApp::health() const { return impl_->host.health(); }
observe::Metrics& EmbeddedApp::metrics() const { return impl_->host.metrics(); }
app::Engine& EmbeddedApp::engine() const { return impl_->api->engine; }
std::uint16_t EmbeddedApp::http_port() const { return impl_->rest != nullptr ? impl_->rest->port() : 0; }
std::uint16_t EmbeddedApp::admin_port() const { return impl_->host.admin_port(); }

}  // namespace daybook
