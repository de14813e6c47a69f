#include "daybook/tool/promote_command.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <ostream>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/files.h"
#include "daybook/tool/owner.h"
#include "daybook/tool/source_check.h"

namespace daybook::tool {

namespace fs = std::filesystem;
using store::internal::kReadModelsFolder;

namespace {

constexpr char kPromoteUsage[] =
    R"(usage: daybook promote DIRECTORY

Makes the log in the data directory of a stopped service authoritative, although it may lack acknowledged changes.

  daybook promote /var/lib/payees

It moves the folder read-models to DIRECTORY/superseded/TIME, and deletes nothing. The next start rebuilds the read
models and starts a new timeline, so the ETags and consistency tokens of lost changes are refused. Run it

  - if the service reports HISTORY_CONFLICT, and you do not have the matching folder;
  - after you have rolled the whole directory back to a snapshot;
  - on an empty directory that replaces a lost one.

It is safe to run it again, also after an interruption. The folder superseded holds personal data.
)";

// A directory that replaces a lost one. Other files suggest a mistyped path.
bool IsEmptyDataDirectory(const fs::path& directory) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(directory, error)) {
    const std::string name = entry.path().filename().string();
    const bool holds_no_store = store::internal::IsLostAndFound(entry.path()) ||
                                name == store::internal::kSupersededFolder || name == codec::kSchemasFile ||
                                name == store::internal::kObsoleteModelsFile || name == store::internal::kFoldsFile ||
                                name == store::internal::kTopicRolesFile || name == store::internal::kRegisterFile ||
                                name == store::internal::kRowSampleFile ||
                                name.starts_with(store::internal::kHistoryFile) ||
                                (entry.is_directory(error) && fs::is_empty(entry.path(), error));
    if (!holds_no_store) return false;
  }
  return !error;
}

// Fails unless the service can continue from these logs: all of them open, or all of them are gone.
absl::StatusOr<std::string> DescribeLogs(const DataSource& source, const std::string& name) {
  std::string text;
  absl::Status missing;
  for (const StoreFolder& store : source.stores()) {
    if (!store.is_log) continue;
    const fs::path path = source.directory() / store.folder;
    const auto log = OpenLog(path);
    std::error_code error;
    if (!log.ok() && (!fs::exists(path, error) || fs::is_empty(path, error))) {
      missing = log.status();
      continue;
    }
    DAYBOOK_RETURN_IF_ERROR(log.status());
    absl::StrAppend(&text, "The log ", store.folder, " ends at position ", (*log)->end().value(), ".\n");
  }
  if (!missing.ok()) return text.empty() ? absl::StatusOr<std::string>("The log is missing.\n") : missing;
  if (!text.empty()) return text;
  return absl::FailedPreconditionError(absl::StrCat(
      name, " has no event log: it belongs to a query service or a gateway. Nothing was changed. Name the data ",
      "directory of the service that writes the events"));
}

std::string DescribeReadModels(const fs::path& directory) {
  const auto marks = ModelMarksIn(directory);
  if (!marks.ok()) return absl::StrCat("The read models cannot be read: ", marks.status().message(), "\n");
  const bool is_partitioned = std::ranges::any_of(*marks, [](const auto& model) { return model.partition > 0; });
  std::string text;
  for (const store::internal::ModelMark& model : *marks) {
    absl::StrAppend(&text, "The read model ", model.model, " had reached position ", model.mark.position.value(),
                    is_partitioned ? absl::StrCat(" of partition ", model.partition) : "", ".\n");
  }
  return text;
}

absl::Status RequestNewTimeline(const fs::path& directory, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto file, store::internal::ReadHistoryFile(directory));
  for (std::size_t i = 0; i < file.logs.size(); ++i) {
    out << "The last run had reached at least position " << file.logs[i].end.position.value()
        << (file.logs.size() > 1 ? absl::StrCat(" of partition ", i) : "") << ".\n";
  }
  return store::internal::RequestTimeline(directory);
}

absl::Status SupersedeReadModels(const fs::path& directory, std::ostream& out) {
  const fs::path models = directory / kReadModelsFolder;
  std::error_code error;
  if (!fs::exists(models, error)) return error ? CannotRead(models, error) : absl::OkStatus();
  out << DescribeReadModels(directory);
  const fs::path kept =
      directory / store::internal::kSupersededFolder / FolderOf(FormatTimestamp(Clock::System().Now()));
  DAYBOOK_RETURN_IF_ERROR(CreateFolders(kept));
  DAYBOOK_RETURN_IF_ERROR(SyncFolder(kept.parent_path()));
  DAYBOOK_RETURN_IF_ERROR(SyncFolder(directory));
  fs::rename(models, kept / kReadModelsFolder, error);
  if (error) {
    return absl::UnavailableError(absl::StrCat(models.string(), " cannot be moved: ", error.message(),
                                               ". Move its files to another folder, and keep them"));
  }
  DAYBOOK_RETURN_IF_ERROR(SyncFolder(kept));
  DAYBOOK_RETURN_IF_ERROR(SyncFolder(directory));
  out << "The read models were moved to " << (kept / kReadModelsFolder).string() << ".\n"
      << "That folder holds personal data, and may be the last copy of lost changes. Backups leave it out.\n";
  return absl::OkStatus();
}

absl::Status RunPromote(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("promote", arguments, {}));
  if (call.words().size() != 1 || call.words()[0].empty()) {
    return absl::InvalidArgumentError("name one data directory, as in: daybook promote /var/lib/payees");
  }
  const std::string& directory = call.words()[0];
  DAYBOOK_RETURN_IF_ERROR(CheckMayChange(directory));
  std::error_code error;
  if (!fs::exists(directory, error) && !error) {
    return absl::NotFoundError(absl::StrCat(
        directory, " does not exist. If it replaces a lost directory, first create it for the user of the service"));
  }
  std::unique_ptr<DataSource> source;  // keeps the service from starting
  std::string logs = "The directory has no events.\n";
  if (!IsEmptyDataDirectory(directory)) {
    DAYBOOK_ASSIGN_OR_RETURN(source, DataSource::Open(directory, "Stop the service first"));
    DAYBOOK_RETURN_IF_ERROR(CheckIsWholeService(source->stores(), directory));
    DAYBOOK_RETURN_IF_ERROR(CheckHasAllLogs(*source, directory, "Restore a backup instead"));
    DAYBOOK_ASSIGN_OR_RETURN(logs, DescribeLogs(*source, directory));
  }
  out << logs;
  const ActingAsOwner owner(directory);
  // In this order, an interruption never leaves a directory that starts without a new timeline.
  DAYBOOK_RETURN_IF_ERROR(RequestNewTimeline(directory, out));
  DAYBOOK_RETURN_IF_ERROR(SupersedeReadModels(directory, out));
  if (!store::internal::DataLayout::Read(directory).has_log) out << "Run the service once with --init.\n";
  out << "Start the service. It continues from this log, rebuilds its read models, and refuses the ETags and\n"
      << "consistency tokens of lost changes.\n";
  return absl::OkStatus();
}

}  // namespace

Subcommand PromoteCommand() {
  return {"promote", "continue from a log that has lost changes, and keep the read models", kPromoteUsage, &RunPromote};
}

}  // namespace daybook::tool
