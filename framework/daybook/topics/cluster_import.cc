#include "daybook/topics/cluster_import.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/data_directory.h"
#include "daybook/app/internal/startup/cluster_directory.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/journal_import.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/topics/copy_folders.h"
#include "daybook/topics/internal/journal_start.h"

namespace daybook::topics {
namespace {

// The logs of a stopped service, which cannot start while this lives.
struct StoppedLogs {
  bool is_backup = false;
  bool is_replica = false;
  std::vector<std::shared_ptr<void>> locks;
  std::vector<std::unique_ptr<store::RocksEventReader>> readers;
};

absl::StatusOr<StoppedLogs> OpenStoppedLogs(const std::string& from) {
  const std::size_t partitions = app::PartitionsIn(from);
  if (partitions == 0) {
    return absl::NotFoundError(absl::StrCat(
        "--cluster_import: ", from, " holds no log. Name the data directory of a stopped service, or one backup"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> folders, app::EventLogsIn(from, partitions));
  StoppedLogs logs;
  std::error_code error;
  logs.is_backup = std::filesystem::exists(std::filesystem::path(from) / "backup.json", error);
  for (const std::string& folder : folders) {
    if (!app::HasLog({.path = from}, folder)) {
      return absl::FailedPreconditionError(
          absl::StrCat("--cluster_import: ", from, " lacks ", folder,
                       ". Copy that folder from the instance that is furthest ahead in it"));
    }
    const std::string path = absl::StrCat(from, "/", folder);
    if (!logs.is_backup) {  // a lock would add a file to it
      absl::StatusOr<std::shared_ptr<void>> lock = store::LockStore(path);
      if (!lock.ok()) return Annotate(lock.status(), "stop the service that uses the directory first");
      logs.locks.push_back(*std::move(lock));
    }
    DAYBOOK_ASSIGN_OR_RETURN(logs.readers.emplace_back(), store::RocksEventReader::Open(path));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const app::internal::StoredLogs stored, app::internal::ReadStoredLogs(from));
  logs.is_replica = !stored.journal.empty();
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckLogsAreCurrent(from));
  return logs;
}

// As ImportOptions::fork_after. A replica always forks: nothing proves that no other one was further ahead.
absl::StatusOr<std::optional<std::uint64_t>> FindFork(const std::string& from, const StoppedLogs& logs) {
  const absl::StatusOr<store::internal::HistoryFile> file = store::internal::ReadHistoryFile(from);
  if (absl::IsDataLoss(file.status())) return std::optional<std::uint64_t>(0);
  DAYBOOK_RETURN_IF_ERROR(file.status());
  bool may_lack_events = logs.is_backup || logs.is_replica || file->starts_timeline ||
                         (!file->logs.empty() && file->logs.size() != logs.readers.size());
  for (std::size_t i = 0; !may_lack_events && i < file->logs.size(); ++i) {
    const store::RocksEventReader& log = *logs.readers[i];
    DAYBOOK_ASSIGN_OR_RETURN(const auto lineage, store::internal::LineageOf(log, file->logs[i].end));
    may_lack_events = lineage != store::internal::Lineage::kContinues || log.epoch() < file->logs[i].epoch;
  }
  return may_lack_events ? std::optional(file->timeline) : std::nullopt;
}

absl::StatusOr<std::vector<std::unique_ptr<store::EventStore>>> OpenCopies(const app::Settings& settings,
                                                                           std::size_t partitions) {
  const CopyFoldersOptions options = {settings.data_dir, partitions, settings.outcome_retention,
                                      settings.stream_directory_bytes_max};
  std::vector<std::unique_ptr<store::EventStore>> copies;
  for (std::uint32_t i = 0; i < partitions; ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<store::EventStore> copy, OpenCopy(options, PartitionId(i)));
    copies.push_back(std::move(copy));
  }
  return copies;
}

}  // namespace

absl::Status ImportIntoCluster(const ClusterImport& import, const App& app, const app::Settings& settings,
                               bus::Bus& bus) {
  std::error_code error;
  if (std::filesystem::equivalent(import.from, settings.data_dir, error)) {
    return absl::InvalidArgumentError(
        "--cluster_import: the directory is also --data_dir. Name a new --data_dir, for the cluster's first instance");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const StoppedLogs logs, OpenStoppedLogs(import.from));
  std::vector<const store::RocksEventReader*> from;
  for (const auto& reader : logs.readers) from.push_back(reader.get());
  internal::JournalRequest request = {.topic = import.journal,
                                      .data_dir = settings.data_dir,
                                      .replication = import.replication,
                                      .purpose = internal::JournalRequest::For::kImport};
  if (from.size() > 1 || logs.is_replica || import.is_published) request.default_partitions = from.size();
  request.Require(import.partitions);
  DAYBOOK_ASSIGN_OR_RETURN(const internal::JournalPlan plan, internal::PlanJournal(request, bus));

  cluster::ImportOptions options;
  options.journal = import.journal;
  options.partition_of = [&](const StreamId& stream) { return app.PartitionOf(stream, plan.partitions); };
  options.tagged = app.TaggedCategories();
  options.spread = app.SpreadTaggedCategories();
  options.outcome_retention = settings.outcome_retention;
  DAYBOOK_ASSIGN_OR_RETURN(options.fork_after, FindFork(import.from, logs));
  std::vector<std::unique_ptr<store::EventStore>> opened;
  const auto open_copies = [&]() -> absl::StatusOr<std::vector<store::EventStore*>> {
    DAYBOOK_RETURN_IF_ERROR(internal::CreateJournal(request, plan, bus));
    DAYBOOK_ASSIGN_OR_RETURN(opened, OpenCopies(settings, plan.partitions));
    std::vector<store::EventStore*> copies;
    for (const auto& copy : opened) copies.push_back(copy.get());
    return copies;
  };
  DAYBOOK_ASSIGN_OR_RETURN(const cluster::ImportReport done,
                           cluster::ImportLogs(options, bus, from, plan.partitions, open_copies));
  Log(LogLevel::kInfo, "the journal holds the whole log: start the instances",
      {{"journal", import.journal},
       {"partitions", static_cast<std::int64_t>(plan.partitions)},
       {"events", static_cast<std::int64_t>(done.events)},
       {"outcomes", static_cast<std::int64_t>(done.outcomes)},
       {"data_dir", settings.data_dir}});
  return absl::OkStatus();
}

}  // namespace daybook::topics
