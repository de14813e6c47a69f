#include "daybook/tool/backup_command.h"

#include <boost/json.hpp>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/backup.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

namespace {

constexpr char kBackupUsage[] =
    R"(usage: daybook backup SERVICE FOLDER [--keep=NUMBER] [--json]

Makes a backup of a service as a new folder in FOLDER, named after its time. SERVICE is the --admin_address of a running
service, which keeps running, or the data directory of a stopped one.

  daybook backup 127.0.0.1:9091 /backup/payees
  daybook backup /var/lib/payees /backup/payees --keep=24

The backup holds every command that was acknowledged before its time. Files that have not changed since the last backup
in FOLDER are not copied again. Run it on the machine of the service, as its user or as root.

In a cluster, back up a running instance that reaches Kafka. Any other backup of several partitions is still made, but
is marked as possibly inconsistent. An instance with --copies must be running, and gets the other partitions from its
peers.

It refuses a log that lacks events of its read models or of the newest backup, unless it was restored or promoted. Give
each service a folder of its own.

  --keep=NUMBER   afterwards, remove the oldest backups until this many are left. Backups with data that the new one
                  lacks are kept, and do not count. The last consistent backup is never removed
  --json          print the result as JSON
)";

constexpr char kRestoreUsage[] =
    R"(usage: daybook restore BACKUP DIRECTORY [--before=TIME] [--json]

Makes a data directory from a backup. BACKUP is a backup, or a folder with several, of which it takes the newest:
the one with the most events on the newest timeline. DIRECTORY must be empty; it is created if it does not exist.

  daybook restore /backup/payees /var/lib/payees
  daybook restore /backup/payees /var/lib/payees --before=2026-03-01T12:30:00Z
  daybook restore /backup/payees/2026-03-01T12-00-00.000000Z /var/lib/payees

The whole backup is checked first. If it is damaged, nothing is written. The service then starts a new timeline, and
refuses the ETags and consistency tokens of changes that are not in the backup.

  --before=TIME   consider only the backups from before this time
  --json          print the result as JSON
)";

boost::json::array LogsOf(const BackupList& list) {
  boost::json::array logs;
  for (const BackedUpLog& log : list.logs) logs.push_back({{"folder", log.folder}, {"position", log.last}});
  return logs;
}

void WarnOfInconsistency(const FoundBackup& backup, std::ostream& out) {
  out << "Warning: this backup is " << store::internal::kPossiblyInconsistent
      << ".\nIt is safe for an instance that rejoins its cluster. For --leave_cluster or --cluster_import, use ";
  const std::filesystem::path other = LastConsistent(BackupsIn(std::filesystem::absolute(backup.path).parent_path()));
  if (!other.empty()) out << other.string() << ", or ";
  out << "a new backup of a running, upgraded instance that reaches Kafka.\n";
}

void PrintJson(const Backup& made, const std::string& catch_up_error, std::ostream& out) {
  boost::json::array others;
  for (const FoundBackup& other : made.others) others.emplace_back(other.path.string());
  out << boost::json::serialize(boost::json::object{{"path", made.backup.path.string()},
                                                    {"taken_at", made.backup.list.taken_at},
                                                    {"logs", LogsOf(made.backup.list)},
                                                    {"consistent", IsConsistent(made.backup)},
                                                    {"catch_up_error", catch_up_error},
                                                    {"bytes", made.backup.list.bytes()},
                                                    {"copied_bytes", made.copied_bytes},
                                                    {"removed_backups", made.removed},
                                                    {"kept_backups", std::move(others)}})
      << "\n";
}

absl::Status RunBackup(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("backup", arguments, {"keep=", "json"}));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::uint64_t> keep, call.Number("keep", 1));
  if (call.words().size() != 2) {
    return absl::InvalidArgumentError(
        "name a service and a folder for the backup, as in: daybook backup 127.0.0.1:9091 /backup/payees");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<DataSource> source, DataSource::Open(call.words()[0]));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string catch_up_error, source->CatchUp());
  DAYBOOK_ASSIGN_OR_RETURN(const Backup made, MakeBackup(*source, call.words()[0], call.words()[1], keep));
  if (call.Has("json")) {
    PrintJson(made, catch_up_error, out);
    return absl::OkStatus();
  }
  const BackupList& list = made.backup.list;
  out << made.backup.path.string() << "\n  " << list.Describe();
  if (IsConsistent(made.backup) && catch_up_error.empty()) out << "; everything acknowledged before " << list.taken_at;
  out << "\n  " << SizeText(list.bytes()) << ", of which " << SizeText(made.copied_bytes) << " had to be copied\n";
  if (made.removed > 0) out << "  old backups removed: " << made.removed << "\n";
  if (!made.others.empty()) out << "  kept, because they may hold data that this backup lacks:\n";
  for (const FoundBackup& other : made.others) {
    out << "    " << other.path.string() << " (" << other.list.Describe() << ")\n";
  }
  if (!catch_up_error.empty())
    out << "Warning: the backup did not catch up with the journal: " << catch_up_error << "\n";
  if (!IsConsistent(made.backup)) WarnOfInconsistency(made.backup, out);
  return absl::OkStatus();
}

absl::StatusOr<FoundBackup> BackupToRestore(const Arguments& call) {
  if (IsAdminAddress(call.words()[0])) {
    return absl::FailedPreconditionError(absl::StrCat(
        call.words()[0], " is an address. Make a backup of the service with daybook backup, and name that"));
  }
  const std::optional<std::string> before = call.Value("before");
  if (!before) return FindBackup(call.words()[0]);
  const absl::StatusOr<Timestamp> time = ParseTimestamp(*before);
  if (time.ok()) return FindBackupBefore(call.words()[0], *time);
  return absl::InvalidArgumentError(absl::StrCat("--before=", *before, ": give a time, such as 2026-03-01T12:30:00Z"));
}

absl::Status RunRestore(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("restore", arguments, {"before=", "json"}));
  if (call.words().size() != 2) {
    return absl::InvalidArgumentError(
        "name a backup and an empty directory, as in: daybook restore /backup/payees /var/lib/payees");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const FoundBackup backup, BackupToRestore(call));
  const std::string& directory = call.words()[1];
  DAYBOOK_RETURN_IF_ERROR(RestoreBackup(backup, directory));
  const bool is_consistent = IsConsistent(backup);
  if (call.Has("json")) {
    out << boost::json::serialize(boost::json::object{{"path", directory},
                                                      {"backup", backup.path.string()},
                                                      {"taken_at", backup.list.taken_at},
                                                      {"consistent", is_consistent},
                                                      {"logs", LogsOf(backup.list)}})
        << "\n";
    return absl::OkStatus();
  }
  out << backup.path.string() << " is restored: " << backup.list.Describe();
  if (is_consistent) out << ", everything acknowledged before " << backup.list.taken_at;
  out << "\nStart the service with --data_dir=" << directory;
  if (backup.list.logs.size() > 1) out << " --partitions=" << backup.list.logs.size();
  out << "\nKeep its other settings. If it has no --erasure_register, erasures after the backup are undone "
         "unnoticed.\n";
  if (!is_consistent) WarnOfInconsistency(backup, out);
  return absl::OkStatus();
}

}  // namespace

Subcommand BackupCommand() {
  return {"backup", "copy the data of a service, running or stopped", kBackupUsage, &RunBackup};
}

Subcommand RestoreCommand() { return {"restore", "make a data directory from a backup", kRestoreUsage, &RunRestore}; }

}  // namespace daybook::tool
