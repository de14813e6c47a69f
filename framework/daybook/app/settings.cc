#include "daybook/app/settings.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/status.h"
#include "daybook/runtime/internal/partition_set.h"

DAYBOOK_FLAG(std::string, data_dir, "Data", "", "where events and read models are stored; see --init");
DAYBOOK_FLAG(bool, must_exist, "Data", false,
             "refuse a data directory without a store even on loopback, and in a replica, query service or gateway");
DAYBOOK_FLAG(bool, init, "Instead of serving", false,
             "create an empty log in data_dir, or with --cluster a new journal; needed once, for a new service");
DAYBOOK_FLAG(bool, continuous_backup, "Data", false,
             "keep recent commits in memory for `daybook backup --follow`; only for a single instance");
DAYBOOK_FLAG(bool, wait_for_data, "Data", false,
             "if another process uses data_dir, wait until it exits instead of failing immediately");
DAYBOOK_FLAG(double, process_inline_share, "Data", 1,
             "fraction of events that process managers may handle in the event's own commit; 0 = never");
DAYBOOK_FLAG(
    std::string, outcome_retention, "Data", "168h",
    "how long outcomes are kept for deduplication: within this time, a retried command gets the same response");
DAYBOOK_FLAG(std::vector<std::string>, accept_schema_changes, "Data", {},
             "changes that you intend although they refuse the start, by the names in that refusal; needed once");
DAYBOOK_FLAG(int, partitions, "Data", 1,
             "number of partitions, each with its own log and command thread; cannot be changed once there is data");
DAYBOOK_FLAG(int, state_cache_mib, "Caches", 256, "memory for the states of recently used aggregates, in MiB");
DAYBOOK_FLAG(int, stream_directory_mib, "Caches", 256,
             "memory for the latest revision of each stream, in MiB; 1 MiB holds about 24,000 streams");
DAYBOOK_FLAG(int, read_model_cache_mib, "Caches", 64, "memory for recently read rows and index entries, in MiB");
DAYBOOK_FLAG(int, spill_file_mib, "Caches", 1024,
             "disk space in data_dir for states that were evicted from memory, in MiB; 0 = always replay them");
DAYBOOK_FLAG(
    bool, verify, "Instead of serving", false,
    "check that the log in data_dir is complete, and that each read model equals a rebuild; the exit code is 0 or 1");
DAYBOOK_FLAG(bool, print_access, "Instead of serving", false,
             "list each route with who may use it; the exit code is not 0 if the access rules would refuse the start");
DAYBOOK_FLAG(std::string, plan_upgrade, "Instead of serving", "",
             "print what this program would rebuild or refuse in this backup; the exit code is 0 if it would start");
DAYBOOK_FLAG(std::string, relocate_from, "Instead of serving", "",
             "copy this stopped directory or backup into a new data_dir, with each stream where PlacementOf puts it");
DAYBOOK_FLAG(std::string, keep_branches, "Instead of serving", "",
             "with relocate_from or cluster_import: a file with a line STREAM PARTITION for each split stream");
DAYBOOK_FLAG(std::string, show_state, "Instead of serving", "",
             "print the state of an aggregate in data_dir, or in a backup, as JSON: payee/7");
DAYBOOK_FLAG(std::string, show_state_at, "Instead of serving", "",
             "with show_state: its state after this revision, or at this time: 3, or 2026-03-01T12:00:00Z");

namespace daybook::app {
namespace {

absl::StatusOr<std::size_t> BytesOfSetting(const absl::Flag<int>& flag, const char* name, int mib_min) {
  constexpr int kMibMax = 1 << 20;
  const int mib = FlagValue(flag);
  if (mib >= mib_min && mib <= kMibMax) return static_cast<std::size_t>(mib) << 20;
  return absl::InvalidArgumentError(
      absl::StrCat("--", name, " is ", mib, ": set it to a size in MiB from ", mib_min, " to ", kMibMax));
}

// A size that differs from the default is the operator's choice, and stays.
void FitDefaultCaches(Settings& settings) {
  const Settings defaults;
  for (const auto cache : {&Settings::state_cache_bytes_max, &Settings::spill_bytes_max,
                           &Settings::stream_directory_bytes_max, &Settings::read_model_cache_bytes_max}) {
    if (settings.*cache == defaults.*cache) settings.*cache = daybook::internal::FitCache(defaults.*cache);
  }
}

}  // namespace

absl::StatusOr<Settings> ReadSettings(const std::string& service) {
  Settings settings;
  DAYBOOK_ASSIGN_OR_RETURN(settings.edges, ReadEdgeSettings());
  settings.data_dir = FlagValue(FLAGS_data_dir);
  if (settings.data_dir.empty()) settings.data_dir = service + "-data";
  settings.init = FlagValue(FLAGS_init);
  settings.must_exist = FlagValue(FLAGS_must_exist);
  settings.continuous_backup = FlagValue(FLAGS_continuous_backup);
  settings.wait_for_data = FlagValue(FLAGS_wait_for_data);
  DAYBOOK_ASSIGN_OR_RETURN(const absl::Duration outcome_retention,
                           daybook::internal::ParseRetention("outcome_retention", FlagValue(FLAGS_outcome_retention)));
  settings.outcome_retention = std::min(outcome_retention, daybook::internal::kRetentionMax);
  settings.process_inline_share = FlagValue(FLAGS_process_inline_share);
  if (!(settings.process_inline_share >= 0 && settings.process_inline_share <= 1)) {
    return absl::InvalidArgumentError(
        absl::StrCat("--process_inline_share is ", settings.process_inline_share, ": set it to a number from 0 to 1"));
  }
  const int partitions = FlagValue(FLAGS_partitions);
  if (partitions < 1 || partitions > static_cast<int>(runtime::kPartitionsMax)) {
    return absl::InvalidArgumentError(absl::StrCat("--partitions must be 1 to ", runtime::kPartitionsMax));
  }
  settings.partitions = static_cast<std::size_t>(partitions);
  settings.accept_schema_changes = FlagValue(FLAGS_accept_schema_changes);
  DAYBOOK_ASSIGN_OR_RETURN(settings.state_cache_bytes_max, BytesOfSetting(FLAGS_state_cache_mib, "state_cache_mib", 1));
  DAYBOOK_ASSIGN_OR_RETURN(settings.stream_directory_bytes_max,
                           BytesOfSetting(FLAGS_stream_directory_mib, "stream_directory_mib", 1));
  DAYBOOK_ASSIGN_OR_RETURN(settings.spill_bytes_max, BytesOfSetting(FLAGS_spill_file_mib, "spill_file_mib", 0));
  DAYBOOK_ASSIGN_OR_RETURN(settings.read_model_cache_bytes_max,
                           BytesOfSetting(FLAGS_read_model_cache_mib, "read_model_cache_mib", 1));
  FitDefaultCaches(settings);
  settings.verify = FlagValue(FLAGS_verify);
  settings.print_access = FlagValue(FLAGS_print_access);
  settings.plan_upgrade = FlagValue(FLAGS_plan_upgrade);
  settings.relocate_from = FlagValue(FLAGS_relocate_from);
  settings.keep_branches = FlagValue(FLAGS_keep_branches);
  settings.show_state = FlagValue(FLAGS_show_state);
  settings.show_state_at = FlagValue(FLAGS_show_state_at);
  return settings;
}

}  // namespace daybook::app
