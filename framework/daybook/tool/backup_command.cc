#include "daybook/tool/backup_command.h"

#include <atomic>
#include <boost/json.hpp>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/status.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/backup.h"
#include "daybook/tool/backup_report.h"
#include "daybook/tool/backup_source.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/repository/follower.h"
#include "daybook/tool/repository/prune.h"

namespace daybook::tool {

namespace {

constexpr char kBackupUsage[] =
    R"(usage: daybook backup SERVICE FOLDER [--keep=NUMBER] [--json]
       daybook backup SERVICE REPOSITORY [--init] [--keep_for=TIME] [--follow] [--json]

Makes a backup of a service. SERVICE is the --admin_address of a running service, which keeps running, or the data
directory of a stopped one. In FOLDER, each backup is a new folder, named after its time. A REPOSITORY stores each file
once. It is rclone:REMOTE:PATH for object storage, or a folder that --init has prepared.

  daybook backup 127.0.0.1:9091 /backup/payees
  daybook backup /var/lib/payees /backup/payees --keep=24
  daybook backup 127.0.0.1:9091 rclone:vault:payees --init
  daybook backup 127.0.0.1:9091 rclone:vault:payees --follow --keep_for=7d

The backup holds every command that was acknowledged before its time. Files that have not changed since the last backup
are not copied again. Run it on the machine of the service, as its user or as root.

In a cluster, back up a running instance that reaches Kafka. Any other backup of several partitions is possibly
inconsistent, and is refused. An instance with --copies must be running, and gets the other partitions from its peers.

It refuses a log that lacks events of its read models or of the newest backup. Such a log may be the real one, so
restores then refuse to choose. A service that was restored or promoted needs --accept_timeline once. One that was moved
to another directory or machine looks like a copy, and needs --supersede once. Give each service a folder or repository
of its own.

  --keep=NUMBER           afterwards, remove the oldest backups until this many are left. Backups with data that the new
                          one lacks are kept, and do not count. The last consistent backup is never removed
  --supersede=NAME        declare this service the real one, after it or a copy of it was refused. The refusal, or that
                          of a restore, prints the name
  --accept_timeline=ID    continue the backups with a service that was restored or promoted. Its refusal prints the id
  --accept_inconsistent   store a possibly inconsistent backup
  --json                  print the result as JSON

For a repository:

  --init                    create the repository. Use it only once: a wrong encryption password looks like a new bucket
  --keep_for=TIME           remove what no restore within this time needs, such as 7d; the minimum is 1d
  --erasure_register=FILE   read the service's erasure register here, instead of in its data directory
  --full                    upload every file again, for example after daybook verify has found damage
  --follow                  keep running, and upload commits every few seconds. The service must be a single instance
                            with --continuous_backup. SIGTERM or Ctrl-C uploads the last commits, and ends the command
  --base_every=TIME         with --follow: the time between two base backups, unless the service is idle (default: 1h)
  --upload_every=TIME       with --follow: how long commits collect before they are uploaded (default: 4s)
  --retry_refusals          with --follow: never exit because of an error, as a Kubernetes sidecar must not
)";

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

void PrintBackup(const Backup& made, const std::string& catch_up_error, const Arguments& call, std::ostream& out) {
  std::ostream& remarks = call.Has("json") ? std::cerr : out;
  if (!made.warning.empty()) remarks << "Warning: " << made.warning << "\n";
  if (!made.note.empty()) remarks << made.note << "\n";
  if (call.Has("json")) return PrintJson(made, catch_up_error, out);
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
  if (!IsConsistent(made.backup)) out << "  possibly inconsistent\n";
}

absl::Status RefuseOptions(const Arguments& call, std::initializer_list<const char*> options, const char* why) {
  for (const char* const option : options) {
    if (call.Has(option)) return absl::InvalidArgumentError(absl::StrCat("--", option, " ", why));
  }
  return absl::OkStatus();
}

absl::Status BackUpToFolder(const Arguments& call, std::ostream& out) {
  DAYBOOK_RETURN_IF_ERROR(RefuseOptions(call, {"keep_for", "erasure_register", "full"},
                                        "needs a repository. To create one in an empty folder, add --init"));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::uint64_t> keep, call.Number("keep", 1));
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<DataSource> source, DataSource::Open(call.words()[0]));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string catch_up_error, source->CatchUp());
  const BackupOptions options = {.keep = keep,
                                 .supersede = call.Value("supersede").value_or(""),
                                 .if_inconsistent = IfInconsistentIn(call),
                                 .accept_timeline = call.Value("accept_timeline").value_or("")};
  const absl::StatusOr<Backup> made = MakeBackup(*source, call.words()[0], call.words()[1], options);
  DAYBOOK_RETURN_IF_ERROR(WithCatchUpError(made.status(), catch_up_error));
  PrintBackup(*made, catch_up_error, call, out);
  return absl::OkStatus();
}

absl::StatusOr<absl::Duration> IntervalOf(const Arguments& call, const char* option, absl::Duration otherwise) {
  const std::optional<std::string> text = call.Value(option);
  if (!text) return otherwise;
  if (absl::Duration time; absl::ParseDuration(*text, &time) && time > absl::ZeroDuration()) return time;
  return daybook::internal::ParseInterval(option, *text);
}

absl::StatusOr<absl::Duration> KeepForOf(const Arguments& call) {
  const std::string text = call.Value("keep_for").value_or("forever");
  absl::StatusOr<absl::Duration> keep_for = daybook::internal::ParseRetention("keep_for", text);
  if (!keep_for.ok() && !text.ends_with('m')) {
    return absl::InvalidArgumentError(
        absl::StrCat("--keep_for must be from 1d to 36500d, such as 21d, or forever, not \"", text, "\""));
  }
  if (!keep_for.ok() || *keep_for >= kKeepForMin) return keep_for;
  return absl::InvalidArgumentError(absl::StrCat(
      "--keep_for=", text, " is too short, because a running restore may still need older backups. Give 1d or more"));
}

absl::StatusOr<FollowOptions> RepositoryOptionsOf(const Arguments& call) {
  DAYBOOK_RETURN_IF_ERROR(RefuseOptions(call, {"keep"}, "does not apply to a repository. Use --keep_for, as in 7d"));
  FollowOptions options = {call.words()[1]};
  if (call.Has("init")) options.if_empty = Repository::IfEmpty::kCreate;
  options.upload = {.service = call.words()[0],
                    .accept_timeline = call.Value("accept_timeline").value_or(""),
                    .supersede = call.Value("supersede").value_or(""),
                    .erasure_register = call.Value("erasure_register").value_or(""),
                    .reuses_files = !call.Has("full"),
                    .if_inconsistent = IfInconsistentIn(call)};
  options.retries_refusals = call.Has("retry_refusals");
  DAYBOOK_ASSIGN_OR_RETURN(options.keep_for, KeepForOf(call));
  DAYBOOK_ASSIGN_OR_RETURN(options.base_every, IntervalOf(call, "base_every", options.base_every));
  DAYBOOK_ASSIGN_OR_RETURN(options.upload_every, IntervalOf(call, "upload_every", options.upload_every));
  return options;
}

absl::Status BackUpToRepository(const Arguments& call, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const FollowOptions options, RepositoryOptionsOf(call));
  DAYBOOK_ASSIGN_OR_RETURN(const Repository repository, Repository::Open(options.repository, options.if_empty));
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Upload> upload, Upload::Prepare(repository, options.upload));
  DAYBOOK_ASSIGN_OR_RETURN(Backup made, upload->Finish());
  const absl::StatusOr<Pruned> pruned = Prune(repository, options.keep_for, upload->present());
  if (pruned.ok()) made.removed = pruned->removed;
  PrintBackup(made, upload->catch_up_error(), call, out);
  if (pruned.ok() && !pruned->note.empty()) (call.Has("json") ? std::cerr : out) << pruned->note << "\n";
  return pruned.status();
}

std::atomic<bool> is_asked_to_stop = false;

absl::Status BackUpContinuously(const Arguments& call, std::ostream& out) {
  DAYBOOK_RETURN_IF_ERROR(RefuseOptions(call, {"json", "full"}, "cannot be combined with --follow"));
  DAYBOOK_ASSIGN_OR_RETURN(const FollowOptions options, RepositoryOptionsOf(call));
  if (!IsAdminAddress(options.upload.service)) {
    return absl::InvalidArgumentError(
        "--follow needs a running service. Name its --admin_address, as in 127.0.0.1:9091");
  }
  struct sigaction action = {};
  action.sa_handler = [](int /*signal*/) { is_asked_to_stop = true; };
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);  // a second signal ends the program
  for (const int signal : {SIGTERM, SIGINT}) sigaction(signal, &action, nullptr);
  return Follow(options, [] { return is_asked_to_stop.load(); }, out);
}

// Recognises "s3://acme" and "vault:orders", but not the folder "backup-12:30". Repository::Open names the right form.
bool LooksLikeBucket(const std::string& name) {
  const std::size_t colon = name.find(':');
  std::error_code unknown;
  return colon < name.find('/') && !absl::ascii_isdigit(static_cast<unsigned char>(name[colon + 1])) &&
         !std::filesystem::exists(name, unknown);
}

absl::Status RunBackup(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Arguments call,
      Arguments::Parse("backup", arguments,
                       {"keep=", "json", "init", "keep_for=", "accept_timeline=", "erasure_register=", "full", "follow",
                        "base_every=", "upload_every=", "retry_refusals", "supersede=", "accept_inconsistent"}));
  if (call.words().size() != 2) {
    return absl::InvalidArgumentError(
        "name a service and a folder for the backup, as in: daybook backup 127.0.0.1:9091 /backup/payees");
  }
  if (call.Has("follow")) return BackUpContinuously(call, out);
  DAYBOOK_RETURN_IF_ERROR(RefuseOptions(call, {"base_every", "upload_every", "retry_refusals"}, "needs --follow"));
  const std::string& to = call.words()[1];
  const bool is_repository = call.Has("init") || Repository::IsNamedBy(to) || LooksLikeBucket(to);
  return is_repository ? BackUpToRepository(call, out) : BackUpToFolder(call, out);
}

}  // namespace

Subcommand BackupCommand() {
  return {"backup", "copy the data of a service, running or stopped", kBackupUsage, &RunBackup};
}

}  // namespace daybook::tool
