#include "daybook/topics/cluster_import.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/cluster/journal_import.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/topics/copy_folders.h"
#include "daybook/topics/internal/cluster/idle_processes.h"
#include "daybook/topics/internal/cluster/journal_start.h"

namespace daybook::topics {
namespace {

// The logs of a stopped service, which cannot start while this lives.
struct StoppedLogs {
  std::vector<std::shared_ptr<void>> locks;
  store::internal::StoredLogs stored;
  store::internal::ForkPlan fork;
};

absl::StatusOr<StoppedLogs> OpenStoppedLogs(const std::string& from) {
  if (!store::internal::DataLayout::Read(from).has_log) {
    return absl::NotFoundError(absl::StrCat(
        "--cluster_import: ", from, " holds no log. Name the data directory of a stopped service, or one backup"));
  }
  StoppedLogs logs;
  std::error_code error;
  const bool is_backup = std::filesystem::exists(std::filesystem::path(from) / store::internal::kBackupList, error);
  if (!is_backup) {  // a lock would add a file to it
    auto locks = store::internal::LockLogs(from);
    if (!locks.ok()) return Annotate(locks.status(), "stop the service that uses the directory first");
    logs.locks = *std::move(locks);
  }
  logs.stored = store::internal::StoredLogs::Open(from);
  DAYBOOK_RETURN_IF_ERROR(logs.stored.damage);
  for (const auto& log : logs.stored.logs) {
    if (log.reader != nullptr) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("--cluster_import: ", from, " lacks ", log.folder,
                     ". Copy that folder from the instance that is furthest ahead in it"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto check, CheckDirectory(logs.stored, &projection::internal::ReadModelMarks));
  if (!check.conflicts.empty() && !check.is_replica) {  // after a lost journal, a replica may be the best copy
    const std::string text = absl::StrCat(from, ": ", absl::StrJoin(check.conflicts, "; "), ". ", check.advice);
    return WithReason(absl::FailedPreconditionError(text), "HISTORY_CONFLICT");
  }
  if (!IsConsistent(logs.stored)) {
    Log(LogLevel::kWarning,
        absl::StrCat(
            "the imported directory is ", store::internal::kPossiblyInconsistent,
            ". Unless the cluster was idle when this data was last written, reconcile it, or use a consistent backup"),
        {{"directory", from}});
  }
  // Nothing proves that no other copy was further ahead than a backup or a replica.
  logs.fork = {.is_needed = check.fork.is_needed || is_backup || check.is_replica, .parent = check.fork.parent};
  return logs;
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
  for (const auto& log : logs.stored.logs) from.push_back(log.reader.get());
  internal::JournalRequest request = {.topic = import.journal,
                                      .data_dir = settings.data_dir,
                                      .replication = import.replication,
                                      .purpose = internal::JournalRequest::For::kImport};
  if (from.size() > 1 || !logs.stored.journal.empty() || import.is_published) request.default_partitions = from.size();
  request.Require(import.partitions);
  DAYBOOK_ASSIGN_OR_RETURN(const internal::JournalPlan plan, internal::PlanJournal(request, bus));

  cluster::ImportOptions options;
  options.journal = import.journal;
  options.partition_of = [&](const StreamId& stream) { return app.PartitionOf(stream, plan.partitions); };
  options.tagged = app.TaggedCategories();
  options.spread = app.SpreadTaggedCategories();
  options.outcome_retention = settings.outcome_retention;
  if (logs.fork.is_needed) options.fork_after = logs.fork.parent;
  options.idle_processes = [&] {
    return internal::IdleProcesses(app.parts(), from, settings.data_dir + "/import-check");
  };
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
