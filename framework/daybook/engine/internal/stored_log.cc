#include "daybook/engine/internal/stored_log.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/sealed_cursor.h"
#include "daybook/engine/internal/startup/model_lineage.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/engine/internal/upgrade/waiting_work.h"
#include "daybook/runtime/internal/last_recorded_at.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/store/memory/memory_event_store.h"

namespace daybook::app::internal {
namespace {

// Opens logs into the places of their partitions. After a crash, each reads the end of its log again, so they do it at
// the same time.
absl::Status OpenTogether(const std::vector<store::RocksEventStoreOptions>& logs,
                          std::vector<std::unique_ptr<store::EventStore>>& opened) {
  std::vector<absl::Status> results(logs.size());
  {
    std::vector<std::jthread> opening;
    for (std::size_t i = 0; i < logs.size(); ++i) {
      opening.push_back(daybook::internal::StartThread("open-log", [&log = logs[i], &result = results[i], &opened] {
        absl::StatusOr<std::unique_ptr<store::EventStore>> store = store::OpenRocksEventStore(log);
        result = store.status();
        if (store.ok()) opened[log.partition.value()] = *std::move(store);
      }));
    }
  }
  for (const absl::Status& result : results) DAYBOOK_RETURN_IF_ERROR(result);
  return absl::OkStatus();
}

constexpr absl::Duration kPeersWait = absl::Seconds(10);  // they may all be starting too

absl::StatusOr<Position> AwaitEnd(store::EventStore& log, absl::Duration deadline) {
  while (true) {
    const absl::Status reached = store::CheckReachable(log);
    if (reached.ok()) return log.DurableWatermark();
    if (MonotonicNow() >= deadline) return reached;
    daybook::internal::Sleep(absl::Milliseconds(20));
  }
}

// With --copies, each replica opens and catches up on its own thread. What is late is checked in the background.
void AwaitOwnReplicas(const std::vector<store::EventStore*>& logs) {
  const auto is_opening = [](store::EventStore* log) {
    return store::IsRemote(*log) && store::MovableLog::Of(*log)->is_on_disk();
  };
  const absl::Duration deadline = MonotonicNow() + kPeersWait;
  while (std::ranges::any_of(logs, is_opening) && MonotonicNow() < deadline)
    daybook::internal::Sleep(absl::Milliseconds(20));
}

}  // namespace

absl::Status StoredLog::Open(ServiceParts& parts, const EngineOptions& options, History& history) {
  DAYBOOK_RETURN_IF_ERROR(OpenStores(options));
  if (options.hooks.check_log)
    DAYBOOK_RETURN_IF_ERROR(options.hooks.check_log(opened_.directory, *opened_.events.front()));
  if (kind() == Kind::kLocal) DAYBOOK_RETURN_IF_ERROR(CheckProgram(parts, options));
  // Before the replicas catch up with events that this release may have written elsewhere.
  if (kind() == Kind::kReplicated) DAYBOOK_RETURN_IF_ERROR(CheckSchemas(parts, options));
  if (!options.hooks.log_only) RecordObsoleteModels(parts, *opened_.read_models, opened_.directory);
  DAYBOOK_ASSIGN_OR_RETURN(runtime::PartitionOptions each, OptionsOfEach(parts, options));
  DAYBOOK_ASSIGN_OR_RETURN(opened_.partition, StartPartitions(parts, options, std::move(each), history));
  DAYBOOK_RETURN_IF_ERROR(FollowTimelines(history));
  if (kind() != Kind::kLocal) DAYBOOK_RETURN_IF_ERROR(CheckProgram(parts, options));  // the replicas are current now
  opened_.disabled_processes = WarnOfDisabledProcesses(parts, *opened_.read_models, opened_.events);
  return absl::OkStatus();
}

absl::Status StoredLog::OpenStores(const EngineOptions& options) {
  if (options.partitions == 0 || options.partitions > runtime::kPartitionsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("there can be 1 to ", runtime::kPartitionsMax, " partitions, not ", options.partitions));
  }
  opened_.events.resize(options.partitions);
  if (!options.data_dir.empty()) DAYBOOK_RETURN_IF_ERROR(OpenDirectory(options));
  for (auto& log : opened_.events) {
    if (options.data_dir.empty() && log == nullptr) log = store::NewMemoryEventStore();
  }
  DAYBOOK_RETURN_IF_ERROR(OpenReadModels(options));
  for (std::size_t i = 0; i < folders_.size(); ++i) {
    opened_.stores.push_back({.folder = folders_[i], .events = opened_.events[i].get()});
  }
  return absl::OkStatus();
}

absl::Status StoredLog::OpenLogs(Logs which, store::Durability durability, const EngineOptions& options) {
  std::vector<store::RocksEventStoreOptions> to_open;
  for (std::uint32_t i = 0; i < folders_.size(); ++i) {
    if (opened_.events[i] != nullptr || (which == Logs::kExisting && !HasLog(opened_.directory, folders_[i]))) continue;
    store::RocksEventStoreOptions& log = to_open.emplace_back();
    log.path = absl::StrCat(opened_.directory.path, "/", folders_[i]);
    log.partition = PartitionId(i);
    log.outcome_retention = options.outcome_retention;
    log.block_cache_bytes = daybook::internal::FitCache(log.block_cache_bytes) / folders_.size();
    log.stream_directory_bytes_max = options.stream_directory_bytes_max / folders_.size();
    log.durability = durability;
  }
  return OpenTogether(to_open, opened_.events);
}

absl::Status StoredLog::CheckProgram(const ServiceParts& parts, const EngineOptions& options) {
  const std::vector<std::string>& accepted = options.accept_schema_changes;
  const std::string& path = opened_.directory.path;
  if (!path.empty() && FoldRecord::Read(path).sampled_by != ProgramId()) AwaitOwnReplicas(logs());
  if (opened_.events.size() > 1)
    opened_.placement = std::make_shared<PlacementGuard>(parts.aggregates, logs(), accepted, ProgramId());
  store::KeyValue* const lists = options.hooks.log_only ? nullptr : opened_.read_models.get();
  const UpgradeCheck check = {parts, path, logs(), lists, accepted, opened_.placement.get(), kind() != Kind::kLocal};
  DAYBOOK_ASSIGN_OR_RETURN(const Findings findings, check.PlanLogs());
  DAYBOOK_RETURN_IF_ERROR(Enforce(findings));
  if (kind() != Kind::kReplicated) DAYBOOK_RETURN_IF_ERROR(CheckSchemas(parts, options));
  if (lists != nullptr) RecordWaitingWork(parts, check.logs, *lists);
  return absl::OkStatus();
}

absl::Status StoredLog::CheckSchemas(const ServiceParts& parts, const EngineOptions& options) const {
  SchemaCheck check = {opened_.directory.path, options.accept_schema_changes};
  const absl::Duration deadline = MonotonicNow() + kPeersWait;
  for (const auto& log : opened_.events) {
    check.AddLog(*log, log->DurableWatermark());
    if (kind() == Kind::kPartial) check.logs.back().find_end = [&log, deadline] { return AwaitEnd(*log, deadline); };
  }
  return CheckAndRecordSchemas(parts.aggregates, check);
}

absl::StatusOr<runtime::PartitionOptions> StoredLog::OptionsOfEach(const ServiceParts& parts,
                                                                   const EngineOptions& options) {
  runtime::PartitionOptions each = PartitionOptionsOf(options);
  if (each.spill_directory.empty()) each.spill_directory = opened_.directory.path;
  for (const ModelPart& model : parts.models) {
    if (!model.process.empty() && (!model.is_wanted || model.is_wanted())) each.processes.push_back(model.process);
  }
  if (opened_.events.size() > 1) {
    Timestamp last;
    for (const auto& log : opened_.events) {
      DAYBOOK_ASSIGN_OR_RETURN(const Timestamp recorded_at, runtime::LastRecordedAt(*log));
      last = std::max(last, recorded_at);
    }
    event_clock_ = std::make_unique<RisingClock>(*options.clock, last);
    each.event_clock = event_clock_.get();  // not for deadlines: it can be ahead of the time of day
  }
  return each;
}

absl::Status StoredLog::FollowTimelines(History& history) const {
  for (std::uint32_t i = 0; i < opened_.events.size(); ++i) {
    const absl::StatusOr<store::internal::Timelines> timelines = store::internal::ReadTimelines(*opened_.events[i]);
    if (!timelines.ok() && kind() == Kind::kPartial) continue;  // there is no replica here
    DAYBOOK_RETURN_IF_ERROR(timelines.status());
    history.Follow(PartitionId(i), *timelines, opened_.events[i].get());
  }
  return absl::OkStatus();
}

std::unique_ptr<projection::ProjectionRunner> StoredLog::NewRunner(projection::ProjectorOptions options) {
  return std::make_unique<projection::ProjectionRunner>(logs(), *opened_.read_models, std::move(options));
}

absl::Status StoredLog::Prepare(const ServiceParts& parts, const EngineOptions& /*options*/) {
  if (opened_.placement != nullptr) {
    DAYBOOK_RETURN_IF_ERROR(
        opened_.partition->AtEachTerm(std::bind_front(&PlacementGuard::BeginTerm, opened_.placement)));
  }
  return parts.DeclaresLists() ? opened_.partition->parts().front()->AtEachTerm(EnsureCursorSecret) : absl::OkStatus();
}

LogPlaces StoredLog::Ends() const {
  LogPlaces ends;
  for (std::uint32_t i = 0; i < opened_.events.size(); ++i) {
    ends.push_back({PartitionId(i), opened_.events[i]->DurableWatermark()});
  }
  return ends;
}

Position StoredLog::LongestEnd() const {
  Position end;
  for (const auto& log : opened_.events) end = std::max(end, log == nullptr ? Position() : log->DurableWatermark());
  return end;
}

std::vector<store::EventStore*> StoredLog::logs() const {
  std::vector<store::EventStore*> all;
  all.reserve(opened_.events.size());
  for (const auto& log : opened_.events) all.push_back(log.get());
  return all;
}

std::vector<runtime::TaggedCategory> StoredLog::TaggedCategoriesOf(const ServiceParts& parts) {
  std::vector<runtime::TaggedCategory> tagged;
  for (const AggregatePart& aggregate : parts.aggregates) {
    if (aggregate.tags) tagged.push_back(*aggregate.tags);
  }
  return tagged;
}

}  // namespace daybook::app::internal
