#include "daybook/topics/internal/leave_cluster.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/data_directory.h"
#include "daybook/app/internal/startup/cluster_directory.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/internal/journal_input.h"
#include "daybook/store/rocks/rocks_event_store.h"

namespace daybook::topics::internal {
namespace {

absl::Status CheckCanLeave(const CopyFoldersOptions& directory, const app::internal::StoredLogs& stored) {
  if (stored.ends.size() != directory.partitions) {
    return absl::FailedPreconditionError(
        absl::StrCat("--leave_cluster: ", directory.data_dir, " has ", stored.ends.size(),
                     " partitions. Add --partitions=", stored.ends.size(), ", to later starts too"));
  }
  for (std::size_t i = 0; i < stored.ends.size(); ++i) {
    if (stored.ends[i].has_value()) continue;
    return absl::FailedPreconditionError(absl::StrCat("--leave_cluster: ", directory.data_dir, " lacks partition ", i,
                                                      ". Use the directory of an instance without --copies"));
  }
  return absl::OkStatus();
}

absl::Status RequestNewTimeline(const std::string& data_dir) {
  const absl::StatusOr<store::internal::HistoryFile> before = store::internal::ReadHistoryFile(data_dir);
  if (!before.ok() && !absl::IsDataLoss(before.status())) return before.status();
  store::internal::HistoryFile file;
  file.timeline = before.ok() ? before->timeline : 0;
  file.starts_timeline = true;
  return store::internal::WriteHistoryFile(data_dir, file);
}

}  // namespace

absl::Status LeaveCluster(const CopyFoldersOptions& directory) {
  DAYBOOK_ASSIGN_OR_RETURN(const app::internal::StoredLogs stored, app::internal::ReadStoredLogs(directory.data_dir));
  if (stored.ends.empty()) {
    return absl::NotFoundError(
        absl::StrCat("--leave_cluster: ", directory.data_dir, " has no log: correct --data_dir"));
  }
  if (stored.journal.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(CheckCanLeave(directory, stored));
  DAYBOOK_ASSIGN_OR_RETURN(const auto folders, app::EventLogsIn(directory.data_dir, directory.partitions));
  std::vector<std::unique_ptr<store::EventStore>> logs;
  for (const std::string& folder : folders) {
    store::RocksEventStoreOptions log;
    log.path = absl::StrCat(directory.data_dir, "/", folder);
    log.partition = PartitionId(static_cast<std::uint32_t>(logs.size()));
    log.outcome_retention = directory.outcome_retention;
    log.block_cache_bytes /= folders.size();
    DAYBOOK_ASSIGN_OR_RETURN(logs.emplace_back(), store::OpenRocksEventStore(log));
  }
  // First, so that no crash leaves a directory that runs alone on the cluster's timeline.
  DAYBOOK_RETURN_IF_ERROR(RequestNewTimeline(directory.data_dir));
  for (const std::unique_ptr<store::EventStore>& log : logs) {
    store::Batch batch;
    DAYBOOK_ASSIGN_OR_RETURN(batch.epoch, log->ClaimEpoch());
    batch.inputs.push_back({std::string(store::internal::kJournalSource), std::string(store::internal::kLeftCluster)});
    DAYBOOK_RETURN_IF_ERROR(log->Append(batch).status());
  }
  Log(LogLevel::kWarning, "this directory has left its cluster permanently: later starts do not need --leave_cluster",
      {{"data_dir", directory.data_dir}, {"journal", stored.journal}});
  return absl::OkStatus();
}

}  // namespace daybook::topics::internal
