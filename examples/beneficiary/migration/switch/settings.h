#ifndef BENEFICIARY_MIGRATION_SWITCH_SETTINGS_H_
#define BENEFICIARY_MIGRATION_SWITCH_SETTINGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "beneficiary/migration/switch/daybook_watch.h"
#include "beneficiary/migration/switch/mode.h"
#include "beneficiary/migration/switch/switch.h"
#include "daybook/app/internal/edge_settings.h"

namespace beneficiary::switching {

// Every setting of beneficiary-switch, as the command line, the environment (SWITCH_…) and --config give it.
//
//   daybook::ParseConfigOrExit(argc, argv, {.program = "beneficiary-switch", .env_prefix = "SWITCH"});
//   DAYBOOK_ASSIGN_OR_RETURN(Settings settings, ReadSettings());
//
// Thread safety: a value type. examples/beneficiary/docs/settings.md lists them.
struct Settings {
  std::string data_dir;
  bool init = false;           // prepare data_dir instead of serving
  bool wait_for_data = false;  // if another process has it
  std::string http_address;
  daybook::app::EdgeSettings edges;  // of the admin address
  std::vector<std::string> admin_host_names;
  bool authenticate_clients = false;
  int http_threads = 1;
  absl::Duration drain_timeout;
  Mode initial_mode = Mode::kBos;
  SwitchOptions options;
  DaybookProcesses processes;
  std::vector<std::string> writers;  // admin addresses
};

// kInvalidArgument: a setting that makes no sense; the message names it.
absl::StatusOr<Settings> ReadSettings();

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_SETTINGS_H_
