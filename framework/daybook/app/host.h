#ifndef DAYBOOK_APP_HOST_H_
#define DAYBOOK_APP_HOST_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/app/internal/admin_server.h"
#include "daybook/app/internal/checkpoints.h"
#include "daybook/app/internal/data_wait.h"
#include "daybook/app/internal/erased_data.h"
#include "daybook/app/internal/health_watch.h"
#include "daybook/http/router.h"
#include "daybook/observe/internal/admin_endpoints.h"
#include "daybook/observe/internal/health.h"
#include "daybook/observe/metrics.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::bus {
class DeadLetterBox;
}  // namespace daybook::bus

namespace daybook::app {

namespace internal {
class HostAccess;
class RestartWatch;
class StartupProbes;
class StatusRegistry;
}  // namespace internal

// Owns the parts of a running program, and serves its admin address. The parts stop in reverse order of their start.
//
//   absl::Status StartGateway(const Settings& settings, Host& host) {
//     DAYBOOK_RETURN_IF_ERROR(host.ServeProbes(settings.admin_address));
//     DAYBOOK_ASSIGN_OR_RETURN(auto opened, OpenKafkaBus(settings.kafka));
//     bus::Bus& topics = host.Keep(std::move(opened));
//     DAYBOOK_ASSIGN_OR_RETURN(auto started, Gateway::Start(topics, settings.gateway));
//     Gateway& gateway = host.Keep(std::move(started));
//     host.AtStop([&gateway, grace = settings.drain_timeout] { gateway.Stop(grace); });
//     host.health().AddCheck("gateway", [&gateway] { return gateway.Readiness(); });
//     return host.ServeAdmin(settings.admin_address);
//   }
//
// Thread safety: use it from one thread. metrics() and health() have their own rules.
class Host {
 public:
  explicit Host(observe::BuildInfo build);
  // Calls Stop().
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // The metrics and the health checks outlive every part.
  observe::Metrics& metrics() { return metrics_; }
  observe::Health& health() { return health_; }

  // Takes ownership of a part until the program has stopped.
  template <class Part>
  Part& Keep(std::unique_ptr<Part> part) {
    Part& kept = *part;
    parts_.push_back(std::shared_ptr<void>(std::move(part)));
    return kept;
  }

  // Registers `end` to be called at shutdown. The callbacks run in reverse order, before any part is destroyed.
  void AtStop(std::function<void()> end) { ends_.push_back(std::move(end)); }

  // Like AtStop, but `end` runs before all AtStop callbacks. Use it to end requests that would stay open for ever,
  // because the servers wait for requests in flight.
  void BeforeStop(std::function<void()> end) { first_ends_.push_back(std::move(end)); }

  // Registers `notify` to be called by NoteStopping, while the program still serves. An HTTP edge calls
  // http::Server::EndKeepAlive there.
  void AtStopNotice(std::function<void()> notify) { stop_notices_.push_back(std::move(notify)); }

  // Registers a store in the program's data directory. Online backups include the stores that were added before
  // ServeAdmin (checkpoints.h). The store must be one of the parts, or belong to one.
  void AddStore(const std::string& data_dir, store::OpenStore store);

  // Exposes dead letters at the admin address, where operators resend or discard them (topics/client.h). The box
  // must be one of the parts. Call it before ServeAdmin.
  void AddDeadLetters(bus::DeadLetterBox& box) { dead_letters_.push_back(&box); }
  // Returns how many dead letters wait in each place, such as a topic. Call it after ServeAdmin, from any thread.
  std::map<std::string, std::uint64_t> DeadLetterCounts() const;

  // Adds a readiness check. Unlike health().AddCheck, it keeps the checks that other parts have added here under the
  // same name: the first error is reported.
  void AddSharedCheck(const std::string& name, std::function<absl::Status()> check);

  // Adds a check that returns an error while a restart would cure the program. After five seconds of errors, /livez
  // fails with RESTART_NEEDED, and ServeUntilShutdown returns that error. The check runs on another thread, and must
  // not throw. Call it before NoteStarted. The host itself watches the added stores for a disk that was full.
  void AddRestartCheck(std::function<absl::Status()> check) { restart_checks_.push_back(std::move(check)); }

  // Adds a section to /status at a path such as "stages.reminders". `json` returns its current value, and is called
  // from any thread. Objects at the same path are merged. Call it before ServeAdmin.
  void AddStatus(std::string_view path, std::function<std::string()> json);

  // Returns the router for additional admin endpoints. Add them before ServeAdmin.
  http::Router& pages() { return pages_; }
  // Shows one of these pages, such as "/reminders", as a view of the console. Call it before ServeAdmin.
  void AddConsolePage(std::string title, std::string path) {
    console_pages_.emplace_back(std::move(title), std::move(path));
  }

  // Serves /livez, /readyz, /metrics and /version until ServeAdmin takes over the port. Other pages return 503. Call it
  // first; later calls do nothing. An address that is in use is left for ServeAdmin to report. kInvalidArgument: the
  // address is malformed.
  absl::Status ServeProbes(const std::string& address);
  // Shows the current step and its progress in /readyz, such as "loading rates: 3 of 9". Call it before NoteStarted.
  void NoteStartStep(std::string_view step);

  // Serves the console, /livez, /readyz, /metrics, /version and pages(); "" disables the admin address.
  // kFailedPrecondition: the address is in use.
  absl::Status ServeAdmin(const std::string& address);
  // Returns the admin address with the port that was actually bound; "-" if it is disabled.
  std::string admin_address() const;
  std::uint16_t admin_port() const;

  // Marks the end of startup: the program is ready as soon as every check passes. Before this call, /readyz reports
  // that it is starting.
  void NoteStarted();

  // Announces the shutdown: /readyz fails, but the program keeps serving. Stop calls it too. Idempotent.
  void NoteStopping();

  // Stops the parts in order. The admin address keeps responding until they have stopped. Idempotent.
  void Stop();

 private:
  friend class internal::HostAccess;

  const observe::BuildInfo build_;
  observe::Metrics metrics_;
  observe::Health health_;
  http::Router pages_;
  std::vector<std::function<void(http::Router&)>> page_visitors_;
  std::vector<std::pair<std::string, std::string>> console_pages_;
  std::unique_ptr<internal::StatusRegistry> status_;
  std::map<std::string, std::vector<std::function<absl::Status()>>> shared_checks_;
  std::vector<std::shared_ptr<void>> parts_;
  std::vector<std::function<void()>> first_ends_;
  std::vector<std::function<void()>> ends_;
  std::vector<std::function<void()>> stop_notices_;
  std::vector<std::function<absl::Status()>> restart_checks_;
  std::string data_dir_;
  std::vector<store::OpenStore> stores_;
  std::map<std::string, store::EventStore*> log_views_;  // by folder
  std::vector<bus::DeadLetterBox*> dead_letters_;
  std::vector<internal::DataCopy> copies_;
  std::unique_ptr<Checkpoints> checkpoints_;
  std::unique_ptr<internal::StartupProbes> probes_;
  std::unique_ptr<AdminServer> admin_;
  std::unique_ptr<HealthWatch> watch_;
  std::unique_ptr<internal::RestartWatch> restart_watch_;
};

// Starts a program with `start`, and stops it --shutdown_delay after the first SIGTERM or SIGINT. Returns the errors
// of `start`, or RESTART_NEEDED (see Host::AddRestartCheck).
//
//   return ServeUntilShutdown({"beneficiary", "0.1.0", ""},
//                             [&](Host& host) { return StartGateway(settings, host); });
absl::Status ServeUntilShutdown(observe::BuildInfo build, absl::FunctionRef<absl::Status(Host&)> start);

// Like the overload above, but first waits until no other OS process uses the data directory. It serves the probes at
// `wait.admin_address` from the beginning, even if it need not wait.
absl::Status ServeUntilShutdown(observe::BuildInfo build, const DataWait& wait,
                                absl::FunctionRef<absl::Status(Host&)> start);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_HOST_H_
