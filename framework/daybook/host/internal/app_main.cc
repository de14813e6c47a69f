// App::Main is an object of its own: a program that has another main does not get its settings.
#include <iostream>
#include <optional>

#include "daybook/admin/internal/state_page.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/access/access_checks.h"
#include "daybook/app/internal/access/access_report.h"
#include "daybook/app/internal/access/exposures.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/data_wait.h"
#include "daybook/app/internal/new_store.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/host/internal/assembly.h"
#include "daybook/host/internal/plan_upgrade.h"
#include "daybook/host/internal/verify.h"
#include "daybook/observe/internal/run_program.h"

namespace daybook {

absl::Status App::Run(const app::Settings& settings) const {
  if (settings.verify) return app::PrintVerification(*this, settings.data_dir, std::cout);
  if (!settings.show_state.empty()) {
    return app::PrintState(parts_.aggregates, settings.data_dir, settings.show_state, settings.show_state_at,
                           std::cout);
  }
  if (settings.print_access) {
    return app::internal::PrintAccess(parts_, extensions_,
                                      app::internal::AdjustedSettings(*this, extensions_, settings), std::cout);
  }
  if (!settings.plan_upgrade.empty()) {
    DAYBOOK_RETURN_IF_ERROR(app::internal::CheckExposures(parts_, {}));
    return app::internal::PrintUpgradePlan(parts_, extensions_, settings, std::cout);
  }
  DAYBOOK_RETURN_IF_ERROR(app::CheckIsNoBackup(settings.data_dir));  // before an extension creates topics or files
  for (const auto& extension : extensions_) {
    if (const std::optional<absl::Status> done = extension->RunInstead(*this, settings)) return *done;
  }
  if (settings.init) return app::internal::InitLog(settings);
  if (!settings.relocate_from.empty()) {
    return absl::InvalidArgumentError(
        "--relocate_from uses the cluster's import. Link daybook::topics, and add "
        "app.With(daybook::topics::Cluster()). It needs no Kafka");
  }
  const app::Settings adjusted = app::internal::AdjustedSettings(*this, extensions_, settings);
  // With --wait_for_data, the start would refuse this only after the running process has stopped.
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckPorts(parts_, extensions_, adjusted.edges));
  const app::DataWait wait = {
      adjusted.wait_for_data ? adjusted.data_dir : "", adjusted.edges.admin_address, {}, adjusted.edges.admin_tls};
  return app::ServeUntilShutdown({info_.name, info_.version, ""}, wait, [&](app::Host& host) {
    return app::internal::StartService(*this, adjusted, extensions_, host).status();
  });
}

int App::Main(int argc, char** argv) {
  ConfigOptions about = {
      info_.name, info_.about, info_.version, EnvPrefixOf(info_.name), info_.renamed_settings, info_.default_settings};
  about.former_env_prefixes = info_.former_env_prefixes;
  about.defaults.try_emplace("data_dir", info_.name + "-data");
  const auto read = [this]() -> absl::StatusOr<app::Settings> {
    DAYBOOK_ASSIGN_OR_RETURN(app::Settings settings, app::ReadSettings(info_.name));
    DAYBOOK_RETURN_IF_ERROR(ReadExtensionSettings(settings));
    return settings;
  };
  absl::Status ended;
  const int code = observe::RunProgram(argc, argv, about, read,
                                       [&](const app::Settings& settings) { return ended = Run(settings); });
  // Only a process that serves checks its ports, but these are settings, and a supervisor should not restart it.
  return ReasonOf(ended) == "PORT_UNPROTECTED" ? 2 : code;
}

}  // namespace daybook
