#ifndef DAYBOOK_APP_SETTINGS_H_
#define DAYBOOK_APP_SETTINGS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/app/internal/roles.h"

namespace daybook::app {

// The settings of a service that daybook::App runs, from the command line, the environment and --config.
//
// Thread safety: a value type.
struct Settings {
  std::string data_dir;
  bool init = false;             // create the store instead of serving
  bool must_exist = false;       // never create a store unasked
  bool may_start_empty = false;  // create a store wherever there is none; for tests, so it has no flag
  bool wait_for_data = false;    // wait if another OS process uses data_dir: see data_wait.h
  absl::Duration outcome_retention = absl::Hours(168);
  std::size_t partitions = 1;  // fixed once there is data
  EdgeSettings edges;
  bool verify = false;  // check the data directory instead of serving
  // Prints this stream's state instead of serving. show_state_at is a revision or a time; "" = the current state.
  std::string show_state;
  std::string show_state_at;
  bool queries_only = false;  // run as a query service; set by the extension that supplies the events
  std::vector<std::string> accept_schema_changes = {};  // see EngineOptions
  double process_inline_share = 1;                      // see ProcessRunnerOptions
  // Limits for all partitions together.
  std::size_t state_cache_bytes_max = std::size_t{256} << 20;
  std::size_t stream_directory_bytes_max = std::size_t{256} << 20;
  std::size_t spill_bytes_max = std::size_t{1} << 30;
  internal::ProcessRoles roles = {};  // internal to the framework
  std::size_t read_model_cache_bytes_max = std::size_t{64} << 20;
  std::string plan_upgrade = {};   // a backup to compare with this program, instead of serving
  std::string relocate_from = {};  // a directory to copy into data_dir by this program's placement, instead of serving
  std::string keep_branches = {};  // a file that chooses the branches of split streams for such a copy
  bool print_access = false;       // list the routes with their rules, instead of serving
  bool continuous_backup = false;  // keep recent commits for `daybook backup --follow`

  // Returns settings for tests, with the given directory and free local ports.
  static Settings ForTests(std::string data_dir);
};

// Reads the parsed settings. `service` determines the default data directory, such as "payee-data". kInvalidArgument: a
// setting is invalid; the message names it.
absl::StatusOr<Settings> ReadSettings(const std::string& service);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_SETTINGS_H_
