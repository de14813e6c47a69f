#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/command_gate.h"
#include "daybook/engine/internal/startup/model_lineage.h"
#include "daybook/engine/internal/stored_log.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/runtime/internal/tag_notes.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/internal/log_folder.h"

namespace daybook::app::internal {
namespace {

absl::Status BelongsToCluster(const std::string& data_dir, const std::string& journal, std::size_t partitions) {
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          data_dir, " is a replica of the cluster with the journal ", journal,
          ", and writes without the cluster would never reach its other instances. Start the service with --cluster=",
          journal, ". To take this directory out of the cluster permanently, start it once with --leave_cluster",
          partitions > 1 ? absl::StrCat(" --partitions=", partitions) : "", " instead")),
      "CLUSTER_DIRECTORY");
}

// Keeps a standalone service from writing to the replica of a cluster. It skips null logs.
absl::Status CheckNotInCluster(const std::string& data_dir, std::span<const std::unique_ptr<store::EventStore>> logs) {
  for (const std::unique_ptr<store::EventStore>& log : logs) {
    if (log == nullptr) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto place, log->FindInputPosition(store::internal::kJournalSource));
    const std::optional<std::string> journal = place ? store::internal::JournalTopicOf(*place) : std::nullopt;
    if (journal) return BelongsToCluster(data_dir, *journal, logs.size());
  }
  return absl::OkStatus();
}

// Like EventLogsIn, but names the cluster if that is why the number of partitions differs.
absl::StatusOr<std::vector<std::string>> StandaloneLogsIn(const std::string& data_dir, std::size_t partitions) {
  absl::StatusOr<std::vector<std::string>> folders = EventLogsIn(data_dir, partitions);
  if (folders.ok()) return folders;
  const auto stored = store::internal::StoredLogs::Open(data_dir);
  if (stored.journal.empty()) return folders;
  return BelongsToCluster(data_dir, stored.journal, stored.logs.size());
}

// Refuses every command. Its message is for callers, who are not told the paths.
std::unique_ptr<runtime::Partition> PartitionInConflict(const runtime::PartitionOptions& options,
                                                        store::EventStore& log) {
  auto partition = std::make_unique<runtime::StandingPartition>(options, log);
  partition->Refuse(WithReason(absl::UnavailableError("The service's log lacks changes that its read models have. It "
                                                      "accepts no writes until an operator has resolved this."),
                               "HISTORY_CONFLICT"));
  return partition;
}

class LocalLog final : public StoredLog {
 public:
  Kind kind() const override { return Kind::kLocal; }
  CommandGate* gate() const override { return gate_.get(); }

  absl::Status Readiness() const override {
    DAYBOOK_RETURN_IF_ERROR(opened_.conflict);
    if (gate_ != nullptr) DAYBOOK_RETURN_IF_ERROR(gate_->Readiness());
    return all_->health();
  }

  void Stop(absl::Duration grace) override {
    if (all_ != nullptr && gate_ != nullptr) return gate_->Stop(*all_, grace);
    if (all_ != nullptr) all_->Stop(grace);
    if (claimed_.empty() || folders_.empty()) return;
    const absl::Status recorded = store::internal::RecordLogEnds(opened_.directory.path, std::exchange(claimed_, {}));
    if (recorded.ok()) return;
    Log(LogLevel::kWarning, "the end of the log was not recorded", {{"error", recorded.ToString()}});
  }

 private:
  absl::Status OpenDirectory(const EngineOptions& options) override {
    DAYBOOK_RETURN_IF_ERROR(store::internal::MoveLogIntoPartitionFolder(options.data_dir));  // for App::Open
    DAYBOOK_ASSIGN_OR_RETURN(folders_, StandaloneLogsIn(options.data_dir, options.partitions));
    DAYBOOK_ASSIGN_OR_RETURN(opened_.directory, OpenDataDirectory(options.data_dir, folders_, IfNew(options)));
    DAYBOOK_RETURN_IF_ERROR(OpenLogs(Logs::kExisting, store::Durability::kSynced, options));
    DAYBOOK_RETURN_IF_ERROR(CheckNotInCluster(opened_.directory.path, opened_.events));
    for (std::size_t i = 0; i < folders_.size(); ++i) {
      if (opened_.events[i] != nullptr || LongestEnd() == Position()) continue;
      return absl::DataLossError(
          absl::StrCat("the log ", folders_[i], " of ", opened_.directory.path,
                       " is missing, and others have events: put that folder back. Otherwise restore a backup into a "
                       "new directory, and keep this one, whose other logs may be newer"));
    }
    DAYBOOK_RETURN_IF_ERROR(OpenLogs(Logs::kMissing, store::Durability::kSynced, options));
    if (LongestEnd() == Position()) opened_.directory.is_new = true;
    return absl::OkStatus();
  }

  absl::StatusOr<runtime::Partition*> StartPartitions(const ServiceParts& parts, const EngineOptions& options,
                                                      runtime::PartitionOptions each, History& history) override {
    DAYBOOK_RETURN_IF_ERROR(Claim(parts, options, history));
    std::vector<std::unique_ptr<runtime::Partition>> started;
    for (const auto& log : opened_.events) {
      each.partition = PartitionId(static_cast<std::uint32_t>(started.size()));
      DAYBOOK_ASSIGN_OR_RETURN(started.emplace_back(), StartPartition(each, *log));
    }
    if (started.size() == 1) {
      all_ = std::move(started.front());
    } else {
      DAYBOOK_ASSIGN_OR_RETURN(all_, runtime::PartitionSet::Join(std::move(started)));
    }
    return all_.get();
  }

  absl::StatusOr<std::unique_ptr<runtime::Partition>> StartPartition(runtime::PartitionOptions options,
                                                                     store::EventStore& log) {
    if (!opened_.conflict.ok()) return PartitionInConflict(options, log);
    if (gate_ != nullptr) return gate_->NewPartition(options);
    options.epoch = claimed_[options.partition.value()].epoch;
    return runtime::Partition::Start(options, log);
  }

  // Writes nothing to logs that conflict with their read models.
  absl::Status Claim(const ServiceParts& parts, const EngineOptions& options, History& history) {
    const std::string& path = opened_.directory.path;
    opened_.conflict = CheckModelLineage(parts, *opened_.read_models, opened_.events, path);
    if (ReasonOf(opened_.conflict) == "HISTORY_CONFLICT") {
      Log(LogLevel::kError, "the log and the read models do not share a history",
          {{"error", opened_.conflict.ToString()}});
      return absl::OkStatus();
    }
    DAYBOOK_RETURN_IF_ERROR(opened_.conflict);
    const std::vector<runtime::TaggedCategory> tagged = TaggedCategoriesOf(parts);
    CommandGate::Logs claimed;
    for (const auto& log : opened_.events) {
      DAYBOOK_ASSIGN_OR_RETURN(const WriterEpoch epoch, runtime::TagStoredEvents(*log, tagged));
      for (const AggregatePart& aggregate : parts.aggregates) {
        if (!aggregate.tags) DAYBOOK_RETURN_IF_ERROR(runtime::internal::ForgetTagNote(*log, epoch, aggregate.category));
      }
      claimed.push_back({log.get(), epoch});
    }
    if (options.hooks.is_gated) {  // the gate resumes the history, and records the ends of the logs
      DAYBOOK_ASSIGN_OR_RETURN(gate_, CommandGate::Create(path, std::move(claimed), history));
      return absl::OkStatus();
    }
    if (!folders_.empty()) DAYBOOK_RETURN_IF_ERROR(store::internal::ResumeHistory(path, claimed));
    claimed_ = std::move(claimed);
    return absl::OkStatus();
  }

  CommandGate::Logs claimed_;                // empty if the gate has them
  std::unique_ptr<runtime::Partition> all_;  // a PartitionSet if there are several
  std::unique_ptr<CommandGate> gate_;
};

}  // namespace

std::unique_ptr<LogBackend> NewLocalLog() { return std::make_unique<LocalLog>(); }

}  // namespace daybook::app::internal
