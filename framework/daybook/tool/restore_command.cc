#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/backup.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/backup_report.h"
#include "daybook/tool/repository/recorded_times.h"
#include "daybook/tool/repository/restore.h"

namespace daybook::tool {

namespace {

constexpr char kRestoreUsage[] =
    R"(usage: daybook restore BACKUP DIRECTORY [--before=TIME] [--erasure_register=FILE] [--json]
       daybook restore REPOSITORY DIRECTORY [--before=TIME] [--erasure_register=FILE] [--json]

Makes a data directory from a backup. BACKUP is a backup, or a folder with several, of which it takes the newest:
the one with the most events on the newest timeline. From a REPOSITORY, it restores the latest moment. DIRECTORY must be
empty; it is created if it does not exist.

  daybook restore /backup/payees /var/lib/payees
  daybook restore /backup/payees /var/lib/payees --before=2026-03-01T12:30:00Z
  daybook restore /backup/payees/2026-03-01T12-00-00.000000Z /var/lib/payees
  daybook restore rclone:vault:payees /var/lib/payees

The whole backup is checked. If it is damaged, nothing is restored. The service then starts a new timeline, and refuses
the ETags and consistency tokens of changes that are not in the backup.

Erased data does not return. The restored erasure register gets the entries of all backups in the folder or repository,
and of the service's data directories beside DIRECTORY, such as one that you have moved aside.

  --before=TIME             consider only the backups from before this time. A continuous backup stops at the last
                            commit before it, and refuses a time that it does not cover or that a clock step has
                            made ambiguous
  --span=NAME               use this span of a repository, and trust its times. An error names the spans to choose from
  --accept_inconsistent     restore a cluster's backup whose partitions may be from different moments
  --erasure_register=FILE   another register of the service. It and the restored one get each other's entries. A
                            repository requires it if the service has this setting
  --skip=OBJECT,…           ignore these damaged objects of a repository, as an error has advised
  --json                    print the result as JSON
)";

absl::StatusOr<std::optional<Timestamp>> TimeToRestore(const Arguments& call) {
  const std::optional<std::string> before = call.Value("before");
  if (!before) return std::optional<Timestamp>();
  const absl::StatusOr<Timestamp> time =
      ParseTimestamp(absl::StrReplaceAll(*before, {{" UTC", "Z"}, {" +", "+"}, {" -", "-"}, {" ", "T"}}));
  if (time.ok()) return std::optional(*time);
  return absl::InvalidArgumentError(
      absl::StrCat("--before=", *before, ": give a time, such as 2026-03-01T12:30:00Z, with seconds and a time zone"));
}

absl::StatusOr<Restored> RestoreFromFolder(const Arguments& call) {
  const std::string& name = call.words()[0];
  if (IsAdminAddress(name)) {
    return absl::FailedPreconditionError(absl::StrCat(name,
                                                      " is an address. Make a backup of the service with daybook ",
                                                      "backup, and name that. A bucket is rclone:REMOTE:PATH"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<Timestamp> before, TimeToRestore(call));
  DAYBOOK_ASSIGN_OR_RETURN(FoundBackup backup, before ? FindBackupBefore(name, *before) : FindBackup(name));
  if (call.Has("skip")) return absl::InvalidArgumentError(name + " is not a repository, so --skip does not apply");
  if (call.Has("span")) return absl::InvalidArgumentError(name + " is not a repository, so --span does not apply");
  DAYBOOK_RETURN_IF_ERROR(CheckIsConsistent(backup, IfInconsistentIn(call), "Nothing was restored."));
  DAYBOOK_RETURN_IF_ERROR(RestoreBackup(backup, call.words()[1], call.Value("erasure_register").value_or("")));
  const Timestamp until = ParseTimestamp(backup.list.taken_at).value_or(Timestamp());
  return Restored{std::move(backup), until, IsInFuture(until)};
}

absl::StatusOr<Restored> RestoreAsCalled(const Arguments& call) {
  if (!Repository::IsNamedBy(call.words()[0])) return RestoreFromFolder(call);
  RestoreOptions options = {.erasure_register = call.Value("erasure_register").value_or("")};
  options.span = call.Value("span").value_or("");
  options.if_inconsistent = IfInconsistentIn(call);
  options.skipped = absl::StrSplit(call.Value("skip").value_or(""), ',', absl::SkipEmpty());
  DAYBOOK_ASSIGN_OR_RETURN(options.before, TimeToRestore(call));
  DAYBOOK_ASSIGN_OR_RETURN(const Repository repository, Repository::Open(call.words()[0]));
  return RestoreFromRepository(repository, options, call.words()[1]);
}

std::size_t CountLaterErasures(const std::string& directory, Timestamp until) {
  const auto entries = store::internal::ReadRegisters(store::internal::RegistersOf(directory));
  const auto is_later = [&](const auto& entry) { return entry.recorded_at_us >= until.micros(); };
  return entries.ok() ? static_cast<std::size_t>(std::ranges::count_if(*entries, is_later)) : 0;
}

absl::Status RunRestore(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Arguments call,
      Arguments::Parse("restore", arguments,
                       {"before=", "json", "erasure_register=", "skip=", "span=", "accept_inconsistent"}));
  if (call.words().size() != 2) {
    return absl::InvalidArgumentError(
        "name a backup and an empty directory, as in: daybook restore /backup/payees /var/lib/payees");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const Restored restored, RestoreAsCalled(call));
  const FoundBackup& backup = restored.backup;
  const std::string& directory = call.words()[1];
  const bool is_consistent = IsConsistent(backup);
  if (call.Has("json")) {
    out << boost::json::serialize(boost::json::object{{"path", directory},
                                                      {"backup", backup.path.string()},
                                                      {"taken_at", backup.list.taken_at},
                                                      {"restored_until", FormatTimestamp(restored.until)},
                                                      {"time_is_doubtful", restored.is_time_doubtful},
                                                      {"consistent", is_consistent},
                                                      {"logs", LogsOf(backup.list)}})
        << "\n";
    return absl::OkStatus();
  }
  out << backup.path.string() << " is restored: " << backup.list.Describe();
  if (is_consistent) {
    out << (restored.is_time_doubtful ? ", up to the span's unconfirmed time " : ", everything acknowledged before ")
        << FormatTimestamp(restored.until);
  } else {
    out << ", possibly inconsistent";
  }
  out << "\nStart the service with --data_dir=" << directory;
  if (backup.list.logs.size() > 1) out << " --partitions=" << backup.list.logs.size();
  out << "\nKeep its other settings.\n";
  if (const std::size_t later = CountLaterErasures(directory, restored.until); later > 0) {
    out << "Erasures after that time: " << later << ". The service withholds their data until you repeat them, and "
        << "`daybook erasures` lists their streams.\n";
  }
  return absl::OkStatus();
}

}  // namespace

Subcommand RestoreCommand() { return {"restore", "make a data directory from a backup", kRestoreUsage, &RunRestore}; }

}  // namespace daybook::tool
