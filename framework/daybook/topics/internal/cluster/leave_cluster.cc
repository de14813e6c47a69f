#include "daybook/topics/internal/cluster/leave_cluster.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/rocks_event_store.h"

namespace daybook::topics::internal {
namespace {

absl::Status CheckCanLeave(const ReplicaFoldersOptions& directory, const store::internal::StoredLogs& stored) {
  if (stored.logs.size() != directory.partitions) {
    return absl::FailedPreconditionError(
        absl::StrCat("--leave_cluster: ", directory.data_dir, " has ", stored.logs.size(),
                     " partitions. Add --partitions=", stored.logs.size(), ", to later starts too"));
  }
  for (std::size_t i = 0; i < stored.logs.size(); ++i) {
    if (stored.logs[i].status.ok()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("--leave_cluster: ", directory.data_dir, " lacks partition ", i,
                     ". Restore a backup of a running instance, which has all partitions"));
  }
  return absl::OkStatus();
}

absl::Status RequestNewTimeline(const std::string& data_dir) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto before, store::internal::ReadHistoryFile(data_dir));
  return store::internal::WriteHistoryFile(data_dir, {.timeline = before.timeline, .starts_timeline = true});
}

}  // namespace

absl::Status LeaveCluster(const ReplicaFoldersOptions& directory, UncutReplicas uncut) {
  auto stored = store::internal::StoredLogs::Open(directory.data_dir);
  DAYBOOK_RETURN_IF_ERROR(stored.damage);
  if (stored.logs.empty() || (app::PartitionsIn(directory.data_dir) == 0 && !stored.is_partial)) {
    return absl::NotFoundError(
        absl::StrCat("--leave_cluster: ", directory.data_dir, " has no log: correct --data_dir"));
  }
  if (stored.journal.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(CheckCanLeave(directory, stored));
  DAYBOOK_RETURN_IF_ERROR(CheckHasCut(stored, uncut));
  std::vector<std::unique_ptr<store::EventStore>> logs;
  for (auto& [folder, status, reader] : stored.logs) {
    reader.reset();
    store::RocksEventStoreOptions log;
    log.path = absl::StrCat(directory.data_dir, "/", folder);
    log.partition = PartitionId(static_cast<std::uint32_t>(logs.size()));
    log.outcome_retention = directory.outcome_retention;
    log.block_cache_bytes /= directory.partitions;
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
  return store::internal::UnmarkPartial(directory.data_dir);
}

}  // namespace daybook::topics::internal
