#include "beneficiary/migration/switch/serve.h"

#include <array>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "beneficiary/migration/switch/admin.h"
#include "beneficiary/migration/switch/daybook_watch.h"
#include "beneficiary/migration/switch/evidence.h"
#include "beneficiary/migration/switch/health_watch.h"
#include "beneficiary/migration/switch/mode_table.h"
#include "beneficiary/migration/switch/switch.h"
#include "beneficiary/migration/switch/switch_metrics.h"
#include "beneficiary/migration/switch/write_failures.h"
#include "beneficiary/migration/switch/writes.h"
#include "daybook/app/admin_protection.h"
#include "daybook/app/answers.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/ports.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "daybook/http/server.h"

namespace beneficiary::switching {

namespace app = daybook::app;
namespace http = daybook::http;
namespace observe = daybook::observe;
using daybook::Clock;
using daybook::Log;
using daybook::LogLevel;

namespace {

// Random, so that fingerprints tell nothing outside this process.
std::uint64_t MaskingKey() {
  const daybook::Uuid id = daybook::UuidSource::System().New(Clock::System().Now());
  return daybook::ReadBigEndian64(reinterpret_cast<const char*>(id.bytes().data()) + 8);
}

Writes::OnResult RecordingWrites(WriteFailures& failures, observe::Metrics& metrics) {
  return [&failures, count = CountingWrites(metrics)](Side side, const WriteResult& result) {
    count(side, result);
    failures.Add(side, result);
  };
}

// BOS and Daybook receive the token too, and decide which clients it covers.
absl::Status RequireTokens(const app::AdmissionOptions& options, http::Router& router) {
  if (!options.authentication) return absl::InvalidArgumentError("--authenticate_clients needs --oidc_issuer");
  const auto admission = std::make_shared<app::Admission>(options);
  router.ForEach([&](http::Router::Route& route) {
    auto serve = [writes = route.method != http::Method::kGet,
                  inner = std::make_shared<const http::Handler>(std::move(route.handler))](
                     const app::Caller& caller, http::Request request, http::Responder responder) {
      if (writes && caller.is_read_only)
        return responder.Send(daybook::WithReason(
            absl::PermissionDeniedError("The caller may only read. Use a token with the scope for writes."),
            "SCOPE_REQUIRED"));
      (*inner)(std::move(request), std::move(responder));
    };
    route.handler = app::Admitting(admission, "beneficiary-switch", std::move(serve));
  });
  return absl::OkStatus();
}

absl::StatusOr<const http::Server*> ServeClients(const Settings& settings, const app::AdmissionOptions& admission,
                                                 Switch& parallel, Writes& writes, app::Host& host) {
  http::Router router;
  writes.AddRoutes(router);
  router.Add(http::Method::kGet, "/client/beneficiaries", parallel.handler(), {.body_form = http::BodyForm::kAsSent});
  if (settings.authenticate_clients) DAYBOOK_RETURN_IF_ERROR(RequireTokens(admission, router));
  http::ServerOptions options;
  options.address = settings.http_address;
  options.io_threads = settings.http_threads;
  options.on_answered = [latency = host.metrics().GetHistogram(
                             "switch_answer_seconds", "Time from a request to its response",
                             observe::Metrics::LatencyBounds())](const http::Answered& answered) mutable {
    latency.Observe(absl::ToDoubleSeconds(answered.latency));
  };
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<http::Server> started, http::Server::Start(std::move(router), options));
  http::Server& edge = host.Keep(std::move(started));
  host.AtStopNotice([&edge] { edge.EndKeepAlive(); });
  host.AtStop([&edge, limit = settings.drain_timeout] {
    const absl::Status drained = edge.Drain(limit);
    if (drained.ok()) return;
    Log(LogLevel::kWarning, "requests were cut off", {{"edge", std::string("rest")}, {"error", drained.ToString()}});
  });
  return &edge;
}

}  // namespace

absl::Status Init(const Settings& settings) {
  DAYBOOK_RETURN_IF_ERROR(app::CheckIsNoBackup(settings.data_dir));
  if (ModeTable::ExistsIn(settings.data_dir)) {
    return absl::FailedPreconditionError(settings.data_dir + " already has a switch's data. Start without --init");
  }
  return ModeTable::Open(settings.data_dir, settings.initial_mode, Clock::System()).status();
}

absl::Status CheckDataDirectory(const Settings& settings) {
  DAYBOOK_RETURN_IF_ERROR(app::CheckIsNoBackup(settings.data_dir));
  std::error_code error;
  const bool is_missing =
      std::filesystem::symlink_status(settings.data_dir, error).type() == std::filesystem::file_type::not_found;
  const bool is_local =
      !app::IsBeyondLoopback(settings.http_address) && !app::IsBeyondLoopback(settings.edges.admin_address);
  if (ModeTable::ExistsIn(settings.data_dir) || (is_missing && is_local)) return absl::OkStatus();
  return absl::NotFoundError("there is no data in " + settings.data_dir +
                             ". Mount its volume, or correct --data_dir. Only if this switch is new, run it once with "
                             "--init");
}

absl::Status Serve(const Settings& settings, app::Host& host) {
  app::EdgeSettings edges = settings.edges;
  DAYBOOK_RETURN_IF_ERROR(app::ProtectAdmin(daybook::auth::Oidc(), edges, host));
  SwitchOptions options = settings.options;
  options.comparer.masking.key = MaskingKey();
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<ModeTable> opened,
                           ModeTable::Open(settings.data_dir, settings.initial_mode, Clock::System()));
  ModeTable& modes = host.Keep(std::move(opened));
  Evidence& evidence = host.Keep(std::make_unique<Evidence>(Clock::System(), CountingObserver(host.metrics())));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Switch> started, Switch::Start(options, modes, evidence, Clock::System()));
  Switch& parallel = host.Keep(std::move(started));
  host.AtStop([&parallel] { parallel.Stop(); });
  ExposeSwitch(modes, parallel, host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<DaybookWatch> watching, DaybookWatch::Start(settings.processes));
  DaybookWatch& watch = host.Keep(std::move(watching));
  const auto following = [&watch] { return watch.Now(daybook::MonotonicNow()); };
  ExposeHealth(evidence, following, host.metrics());
  WriteFailures& failures = host.Keep(std::make_unique<WriteFailures>(
      std::array{WriteAddressOf(options, Side::kBos), WriteAddressOf(options, Side::kDaybook)}, Clock::System()));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Writes> begun, Writes::Start(settings.data_dir, options, Clock::System(),
                                                                        RecordingWrites(failures, host.metrics())));
  Writes& writes = host.Keep(std::move(begun));
  host.AtStop([&writes] { writes.Stop(); });
  ExposeWrites(writes, host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<HealthWatch> health,
                           HealthWatch::Start(settings.writers, {writes.modes(), failures, evidence, following}));
  const auto write_health = [&kept = host.Keep(std::move(health))] { return kept.writes(); };
  ExposeWriteHealth(write_health, host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(const http::Server* const edge,
                           ServeClients(settings, edges.admission, parallel, writes, host));
  AddAdmin({modes, evidence, options, [&parallel] { return parallel.stats(); }, BENEFICIARY_VERSION,
            settings.admin_host_names, following, write_health},
           host.pages());
  writes.AddAdmin(settings.admin_host_names, host.pages());
  DAYBOOK_RETURN_IF_ERROR(host.ServeAdmin(settings.edges.admin_address));
  Log(LogLevel::kInfo, "serving",
      {{"rest", edge->address()},
       {"admin", host.admin_address()},
       {"bos", options.bos.address},
       {"daybook", options.daybook.address},
       {"mode", std::string(ModeName(modes.Current()->for_all))},
       {"data_dir", settings.data_dir}});
  return absl::OkStatus();
}

}  // namespace beneficiary::switching
