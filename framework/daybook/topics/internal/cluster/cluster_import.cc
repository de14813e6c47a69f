#include "daybook/topics/internal/cluster/cluster_import.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/journal_import.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/topics/internal/cluster/import_source.h"
#include "daybook/topics/internal/cluster/journal_start.h"
#include "daybook/topics/internal/cluster/replica_folders.h"
#include "daybook/topics/internal/publish/recorded_roles.h"

namespace daybook::topics {
namespace {

absl::StatusOr<std::vector<std::unique_ptr<store::EventStore>>> OpenReplicaStores(const app::Settings& settings,
                                                                                  std::size_t partitions) {
  const ReplicaFoldersOptions options = {settings.data_dir, partitions, settings.outcome_retention,
                                         settings.stream_directory_bytes_max};
  std::vector<std::unique_ptr<store::EventStore>> copies;
  for (std::uint32_t i = 0; i < partitions; ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<store::EventStore> copy, OpenReplicaStore(options, PartitionId(i)));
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
  DAYBOOK_RETURN_IF_ERROR(internal::MarkUnfinished(settings.data_dir, store::internal::kImportingFolder));
  const auto uncut = import.accepts_inconsistent ? internal::UncutReplicas::kAccept : internal::UncutReplicas::kRefuse;
  DAYBOOK_ASSIGN_OR_RETURN(auto logs, internal::ImportSource::Open(import.from, uncut));
  const std::vector<const store::RocksEventReader*>& from = logs.readers;
  internal::JournalRequest request = {.topic = import.journal,
                                      .data_dir = settings.data_dir,
                                      .replication = import.replication,
                                      .purpose = internal::JournalRequest::For::kImport};
  if (from.size() > 1 || !logs.stored.journal.empty() || import.is_published) request.default_partitions = from.size();
  const std::string unplaced = internal::UnplacedPartOf(app);
  if (!unplaced.empty() && import.partitions == 0 && request.default_partitions != from.size()) {
    Log(LogLevel::kInfo,
        "a new journal gets one partition, because atomic commands use an aggregate without PlacementOf",
        {{"aggregate", unplaced}});
    request.default_partitions = 1;
  }
  request.Require(import.partitions);
  DAYBOOK_ASSIGN_OR_RETURN(const internal::JournalPlan plan, internal::PlanJournal(request, bus));

  DAYBOOK_ASSIGN_OR_RETURN(cluster::ImportOptions options, logs.Prepare(app, settings, plan.partitions));
  options.journal = import.journal;
  std::vector<std::unique_ptr<store::EventStore>> opened;
  const auto open_replicas = [&]() -> absl::StatusOr<std::vector<store::EventStore*>> {
    DAYBOOK_RETURN_IF_ERROR(internal::CreateJournal(request, plan, bus));
    DAYBOOK_ASSIGN_OR_RETURN(opened, OpenReplicaStores(settings, plan.partitions));
    DAYBOOK_RETURN_IF_ERROR(logs.PassOnRequirements(*opened.front()));
    std::vector<store::EventStore*> copies;
    for (const auto& copy : opened) copies.push_back(copy.get());
    return copies;
  };
  DAYBOOK_ASSIGN_OR_RETURN(const cluster::ImportReport done,
                           cluster::ImportLogs(options, bus, from, plan.partitions, open_replicas));
  DAYBOOK_RETURN_IF_ERROR(internal::InheritPublisherRole(import.from, settings.data_dir));
  const std::filesystem::path mark = std::filesystem::path(settings.data_dir) / store::internal::kImportingFolder;
  std::filesystem::remove(mark, error);
  if (error) return absl::UnavailableError(mark.string() + ": " + error.message() + ". Check --data_dir");
  DAYBOOK_RETURN_IF_ERROR(internal::SyncDataDirectory(settings.data_dir));
  Log(LogLevel::kInfo, "the journal holds the whole log: start the instances",
      {{"journal", import.journal},
       {"partitions", static_cast<std::int64_t>(plan.partitions)},
       {"events", static_cast<std::int64_t>(done.events)},
       {"outcomes", static_cast<std::int64_t>(done.outcomes)},
       {"data_dir", settings.data_dir}});
  return absl::OkStatus();
}

}  // namespace daybook::topics
