// App::Main is an object of its own: a program that has another main does not get its settings.
#include <iostream>
#include <optional>

#include "daybook/app/app.h"
#include "daybook/app/data_directory.h"
#include "daybook/app/data_wait.h"
#include "daybook/app/state_page.h"
#include "daybook/app/verify.h"
#include "daybook/base/status.h"
#include "daybook/observe/long_start.h"
#include "daybook/observe/program.h"
#include "daybook/observe/shutdown_signal.h"

namespace daybook {

absl::Status App::Run(const app::Settings& settings) const {
  if (settings.verify) return app::PrintVerification(*this, settings.data_dir, std::cout);
  if (!settings.show_state.empty()) {
    return app::PrintState(parts_.aggregates, settings.data_dir, settings.show_state, settings.show_state_at,
                           std::cout);
  }
  DAYBOOK_RETURN_IF_ERROR(app::CheckIsNoBackup(settings.data_dir));  // before an extension creates topics or files
  for (const auto& extension : extensions_) {
    if (const std::optional<absl::Status> done = extension->RunInstead(*this, settings)) return *done;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto shutdown, observe::ShutdownSignal::Install());
  const app::DataWait wait = {settings.wait_for_data ? settings.data_dir : "", settings.edges.admin_address, {}};
  return app::WhenDataIsFree({info_.name, info_.version, ""}, wait, *shutdown, [&]() -> absl::Status {
    std::optional<observe::LongStart> start(*shutdown);
    DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<RunningApp> running, Start(settings));
    start.reset();
    shutdown->Wait();
    running->Stop();
    return absl::OkStatus();
  });
}

int App::Main(int argc, char** argv) {
  ConfigOptions about = {
      info_.name, info_.about, info_.version, EnvPrefixOf(info_.name), info_.renamed_settings, info_.default_settings};
  about.defaults.try_emplace("data_dir", info_.name + "-data");
  const auto read = [this]() -> absl::StatusOr<app::Settings> {
    DAYBOOK_ASSIGN_OR_RETURN(app::Settings settings, app::ReadSettings(info_.name));
    DAYBOOK_RETURN_IF_ERROR(ReadExtensionSettings(settings));
    return settings;
  };
  return observe::RunProgram(argc, argv, about, read, [this](const app::Settings& settings) { return Run(settings); });
}

}  // namespace daybook
