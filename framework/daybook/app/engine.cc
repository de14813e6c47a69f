#include "daybook/app/engine.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/api/access_rules.h"
#include "daybook/app/internal/api/sealed_cursor.h"
#include "daybook/app/internal/engine/command_gate.h"
#include "daybook/app/internal/engine/model_check.h"
#include "daybook/app/internal/startup/cluster_directory.h"
#include "daybook/app/internal/startup/model_lineage.h"
#include "daybook/app/internal/startup/model_rebuilds.h"
#include "daybook/app/internal/startup/row_schemas.h"
#include "daybook/app/internal/startup/schema_check.h"
#include "daybook/base/check.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/rising_clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/runtime/last_recorded_at.h"
#include "daybook/runtime/partition_set.h"
#include "daybook/runtime/standing_partition.h"
#include "daybook/runtime/stored_tags.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::app {

using internal::AggregatePart;
using internal::Commander;
using internal::ServiceParts;

namespace {

absl::Status CheckAggregates(const std::vector<AggregatePart>& aggregates) {
  for (const AggregatePart& one : aggregates) {
    if (!one.mistake.ok()) return Annotate(one.mistake, absl::StrCat("aggregate ", one.category));
    const auto same = [&](const AggregatePart& other) { return other.category == one.category; };
    if (std::count_if(aggregates.begin(), aggregates.end(), same) > 1) {
      return absl::InvalidArgumentError(absl::StrCat("the aggregate ", one.category, " was added twice"));
    }
  }
  return absl::OkStatus();
}

absl::Status CatchingUp(std::string_view model) {
  return WithRetryAfter(WithReason(absl::UnavailableError(absl::StrCat("The read model ", ToAbsl(model),
                                                                       " is being built. Try again later.")),
                                   "CATCHING_UP"),
                        absl::Seconds(1));
}

absl::Status Stopped(std::string_view model) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("The read model ", ToAbsl(model),
                                          " has stopped, and lacks changes. An operator has to repair it.")),
      "READ_MODEL_STOPPED");
}

std::vector<runtime::TaggedCategory> TaggedCategoriesOf(const ServiceParts& parts) {
  std::vector<runtime::TaggedCategory> tagged;
  for (const AggregatePart& aggregate : parts.aggregates) {
    if (aggregate.tags) tagged.push_back(*aggregate.tags);
  }
  return tagged;
}

// Read models and process managers need the events of all partitions.
absl::Status CheckNeeds(const ServiceParts& parts, const SharedLog& log) {
  if (log.has_all_partitions()) return absl::OkStatus();
  std::vector<std::string> models;
  for (const internal::ModelPart& model : parts.models) {
    if (!model.is_wanted || model.is_wanted()) models.push_back(model.name);
  }
  if (models.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "--copies lets this instance keep only some partitions, but the service has read models or process managers (",
      absl::StrJoin(models, ", "),
      "), which need the events of all partitions. Start it without --copies. To keep fewer replicas, run separate "
      "command-only instances, without read models, in the same cluster, and only if it has no process managers"));
}

absl::Status CheckExternalEvents(const EngineOptions& options) {
  if (options.shared_log == nullptr || options.external_events.sources.size() != options.partitions) {
    return absl::InvalidArgumentError("external_events needs a shared_log, and one source for each of its partitions");
  }
  return absl::OkStatus();
}

// Their aggregates stay, so that read models recognise their events.
ServiceParts WithoutProcessManagers(ServiceParts parts) {
  parts.processes.clear();
  std::erase_if(parts.models, [](const internal::ModelPart& model) { return !model.process.empty(); });
  return parts;
}

NewDirectory IfNew(const EngineOptions& options) {
  return options.must_exist ? NewDirectory::kRefuse : NewDirectory::kCreate;
}

runtime::PartitionOptions PartitionOptionsOf(const EngineOptions& options) {
  runtime::PartitionOptions each = options.partition;
  each.outcome_retention = options.outcome_retention;
  each.clock = options.clock;
  each.ids = options.ids;
  each.state_cache_bytes_max /= options.partitions;
  each.spill_bytes_max /= options.partitions;
  return each;
}

// Opens logs into the places of their partitions. After a crash, each reads the end of its log again, so they do it at
// the same time.
absl::Status OpenTogether(const std::vector<store::RocksEventStoreOptions>& logs,
                          std::vector<std::unique_ptr<store::EventStore>>& opened) {
  std::vector<absl::Status> results(logs.size());
  {
    std::vector<std::jthread> opening;
    for (std::size_t i = 0; i < logs.size(); ++i) {
      opening.emplace_back([&log = logs[i], &result = results[i], &opened] {
        absl::StatusOr<std::unique_ptr<store::EventStore>> store = store::OpenRocksEventStore(log);
        result = store.status();
        if (store.ok()) opened[log.partition.value()] = *std::move(store);
      });
    }
  }
  for (const absl::Status& result : results) DAYBOOK_RETURN_IF_ERROR(result);
  return absl::OkStatus();
}

std::vector<store::internal::ClaimedLog> WithEpochs(const std::vector<std::unique_ptr<store::EventStore>>& logs,
                                                    const std::vector<WriterEpoch>& epochs) {
  std::vector<store::internal::ClaimedLog> claimed;
  for (std::size_t i = 0; i < epochs.size(); ++i) claimed.push_back({logs[i].get(), epochs[i]});
  return claimed;
}

void WarnOfUnenforcedErasures(const std::vector<AggregatePart>& aggregates) {
  for (const AggregatePart& aggregate : aggregates) {
    for (const internal::EventPart& event : aggregate.events) {
      if (!codec::internal::IsErasing(*event.type->GetDescriptor())) continue;
      Log(LogLevel::kWarning,
          "an event type erases personal data, but histories, subscriptions and sagas will keep it: add "
          "app.With(daybook::erasure::Sweep())",
          {{"type", std::string(event.type->GetTypeName())}});
    }
  }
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

}  // namespace

Engine::Engine() = default;

absl::StatusOr<std::unique_ptr<Engine>> Engine::Open(const ServiceParts& parts, EngineOptions options) {
  const bool has_log = options.external_events.sources.empty();
  if (!has_log && !parts.processes.empty()) return Open(WithoutProcessManagers(parts), std::move(options));
  DAYBOOK_RETURN_IF_ERROR(CheckAggregates(parts.aggregates));
  std::unique_ptr<Engine> engine(new Engine());
  engine->aggregates_ = parts.aggregates;
  engine->access_ = std::make_unique<internal::AccessRules>(parts);
  if (options.shared_log != nullptr) options.partitions = options.shared_log->partitions();
  options.partition.check_load = std::bind_front(&Engine::CheckStream, engine.get());
  options.partition.check_create = std::bind_front(&Engine::CheckCreate, engine.get());
  DAYBOOK_RETURN_IF_ERROR(has_log ? engine->OpenWithLog(parts, options) : engine->OpenWithoutLog(parts, options));
  for (const AggregatePart& aggregate : parts.aggregates) {
    engine->commanders_.push_back({aggregate.category, aggregate.open(*engine->partition_)});
    engine->commanders_.back().commander->AddTo(engine->router_);
  }
  DAYBOOK_RETURN_IF_ERROR(internal::DropModelsToRebuild(*engine));
  projection::ProjectorOptions projector;
  projector.clock = options.clock;
  projector.on_shown = std::move(options.on_shown);
  std::vector<store::EventStore*> logs;
  for (const auto& log : engine->events_) logs.push_back(log.get());
  using Runner = projection::ProjectionRunner;
  engine->models_ = has_log ? std::make_unique<Runner>(logs, *engine->read_models_, std::move(projector))
                            : std::make_unique<Runner>(engine->sources_, *engine->read_models_, std::move(projector));
  DAYBOOK_RETURN_IF_ERROR(internal::AddModels(parts, *engine->read_models_, *engine->models_));
  for (const std::string& name : engine->models_->Names()) {
    DAYBOOK_RETURN_IF_ERROR(internal::CheckAndRecordRowSchemas(parts, name, *engine->read_models_));
    engine->gates_.push_back(std::make_unique<Gate>());
    engine->gates_.back()->model = name;
  }
  process::ProcessRunnerOptions processes;
  processes.clock = options.clock;
  processes.inline_share = options.process_inline_share;
  engine->processes_ =
      std::make_unique<process::ProcessRunner>(*engine->partition_, engine->router_, *engine->models_, processes);
  for (const AggregatePart& one : parts.aggregates) engine->processes_->UpcastWith(one.category, one.upcasters);
  for (const auto& add : parts.processes) DAYBOOK_RETURN_IF_ERROR(add(*engine->processes_));
  for (const auto& prepare : parts.before_processes) DAYBOOK_RETURN_IF_ERROR(prepare(*engine));
  if (has_log && parts.DeclaresLists()) {
    DAYBOOK_RETURN_IF_ERROR(engine->partitions_.front()->AtEachTerm(internal::EnsureCursorSecret));
  }
  if (options.prepare_erasure) {
    DAYBOOK_RETURN_IF_ERROR(options.prepare_erasure(*engine));
  } else if (options.parts != nullptr && has_log) {
    WarnOfUnenforcedErasures(parts.aggregates);
  }
  engine->models_->Start();
  engine->processes_->Start();
  if (engine->is_shared()) DAYBOOK_RETURN_IF_ERROR(engine->shared_log_->Start(engine->router_));
  return engine;
}

absl::Status Engine::OpenWithLog(const ServiceParts& parts, EngineOptions& options) {
  if (options.shared_log != nullptr) DAYBOOK_RETURN_IF_ERROR(CheckNeeds(parts, *options.shared_log));
  shared_log_ = std::move(options.shared_log);
  if (is_shared() && options.prepare_shared_log) options.prepare_shared_log(*shared_log_);
  is_gated_ = options.is_gated;
  log_only_ = options.log_only;
  DAYBOOK_RETURN_IF_ERROR(OpenStores(options));
  if (options.check_log) DAYBOOK_RETURN_IF_ERROR(options.check_log(directory_, *events_.front()));
  const auto check_schemas = [&] {
    internal::SchemaCheck check = {directory_.path, options.accept_schema_changes};
    for (const auto& log : events_) check.AddLog(*log, log->DurableWatermark());
    return internal::CheckAndRecordSchemas(parts.aggregates, check);
  };
  if (has_whole_log()) DAYBOOK_RETURN_IF_ERROR(check_schemas());
  if (!log_only_) internal::RecordObsoleteModels(parts, *read_models_, directory_.path);
  DAYBOOK_RETURN_IF_ERROR(StartPartitions(parts, options));
  if (!has_whole_log()) DAYBOOK_RETURN_IF_ERROR(check_schemas());  // its replicas are open only now
  disabled_processes_ = internal::WarnOfDisabledProcesses(parts, *read_models_, events_);
  return absl::OkStatus();
}

absl::Status Engine::OpenWithoutLog(const ServiceParts& /*parts*/, EngineOptions& options) {
  DAYBOOK_RETURN_IF_ERROR(CheckExternalEvents(options));
  const ExternalEvents& external = options.external_events;
  sources_ = external.sources;
  cursor_secret_ = external.cursor_secret.empty() ? daybook::internal::RandomBytes(32) : external.cursor_secret;
  shared_log_ = std::move(options.shared_log);
  if (!options.data_dir.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(directory_, OpenDataDirectory(options.data_dir, {"read-models"}, IfNew(options)));
    if (external.prepare_directory) DAYBOOK_RETURN_IF_ERROR(external.prepare_directory(directory_));
  }
  DAYBOOK_RETURN_IF_ERROR(OpenReadModels());
  DAYBOOK_ASSIGN_OR_RETURN(partition_, shared_log_->Open(PartitionOptionsOf(options), {}));
  partitions_ = partition_->parts();
  return absl::OkStatus();
}

absl::Status Engine::OpenStores(const EngineOptions& options) {
  if (options.partitions == 0 || options.partitions > runtime::kPartitionsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("there can be 1 to ", runtime::kPartitionsMax, " partitions, not ", options.partitions));
  }
  if (is_shared()) events_ = shared_log_->MakeStores();
  const bool are_made = !events_.empty();
  events_.resize(options.partitions);
  if (options.data_dir.empty()) {
    for (auto& log : events_) {
      if (!are_made) log = store::NewMemoryEventStore();
    }
    return OpenReadModels();
  }
  DAYBOOK_ASSIGN_OR_RETURN(folders_, is_shared() ? EventLogsIn(options.data_dir, options.partitions)
                                                 : internal::StandaloneLogsIn(options.data_dir, options.partitions));
  const NewDirectory if_new = IfNew(options);
  DAYBOOK_ASSIGN_OR_RETURN(directory_, OpenDataDirectory(options.data_dir, folders_, if_new));
  if (!are_made) {
    DAYBOOK_RETURN_IF_ERROR(OpenLogs(options, folders_));
    Position events;
    for (const auto& log : events_) events = std::max(events, log->DurableWatermark());
    DAYBOOK_RETURN_IF_ERROR(CheckLog(events, if_new, directory_));
  }
  return OpenReadModels();
}

absl::Status Engine::OpenReadModels() {
  if (directory_.path.empty() || log_only_) {
    read_models_ = store::NewMemoryKeyValue();
    return absl::OkStatus();
  }
  store::RocksKeyValueOptions models;
  models.path = absl::StrCat(directory_.path, "/read-models");
  DAYBOOK_ASSIGN_OR_RETURN(read_models_, store::OpenRocksKeyValue(models));
  return absl::OkStatus();
}

absl::Status Engine::OpenLogs(const EngineOptions& options, const std::vector<std::string>& logs) {
  // First those that are there: a log can be missing only if the others are empty, too.
  Position events;
  for (const bool is_there : {true, false}) {
    std::vector<store::RocksEventStoreOptions> to_open;
    for (std::size_t i = 0; i < logs.size(); ++i) {
      if (HasLog(directory_, logs[i]) != is_there || events_[i] != nullptr) continue;
      if (events != Position() && !is_shared()) {  // the journal of several instances has everything
        return absl::DataLossError(
            absl::StrCat("the log ", logs[i], " of ", directory_.path,
                         " is missing, and others have events: put that folder back. Otherwise restore a backup into a "
                         "new directory, and keep this one, whose other logs may be newer"));
      }
      store::RocksEventStoreOptions log;
      log.path = absl::StrCat(directory_.path, "/", logs[i]);
      log.partition = PartitionId(static_cast<std::uint32_t>(i));
      log.outcome_retention = options.outcome_retention;
      log.block_cache_bytes /= logs.size();
      log.stream_directory_bytes_max = options.stream_directory_bytes_max / logs.size();
      if (is_shared()) log.durability = store::Durability::kUnsynced;
      to_open.push_back(std::move(log));
    }
    DAYBOOK_RETURN_IF_ERROR(OpenTogether(to_open, events_));
    if (is_there && !is_shared()) DAYBOOK_RETURN_IF_ERROR(internal::CheckNotInCluster(directory_.path, events_));
    for (const auto& log : events_) events = std::max(events, log == nullptr ? Position() : log->DurableWatermark());
  }
  return absl::OkStatus();
}

absl::Status Engine::StartPartitions(const ServiceParts& parts, const EngineOptions& options) {
  runtime::PartitionOptions each = PartitionOptionsOf(options);
  if (each.spill_directory.empty()) each.spill_directory = directory_.path;
  for (const internal::ModelPart& model : parts.models) {
    if (!model.process.empty() && (!model.is_wanted || model.is_wanted())) each.processes.push_back(model.process);
  }
  if (events_.size() > 1) {
    Timestamp last;
    for (const auto& log : events_) {
      DAYBOOK_ASSIGN_OR_RETURN(const Timestamp recorded_at, runtime::LastRecordedAt(*log));
      last = std::max(last, recorded_at);
    }
    clock_ = std::make_unique<RisingClock>(*options.clock, last);
    each.event_clock = clock_.get();  // not for deadlines: it can be ahead of the time of day
  }
  DAYBOOK_RETURN_IF_ERROR(JoinPartitions(parts, each));
  partitions_ = partition_->parts();
  return FollowTimelines();
}

absl::Status Engine::FollowTimelines() {
  for (std::uint32_t i = 0; i < events_.size(); ++i) {
    const absl::StatusOr<store::internal::Timelines> timelines = store::internal::ReadTimelines(*events_[i]);
    if (!timelines.ok() && is_shared() && !shared_log_->has_all_partitions()) continue;  // no copy is here
    DAYBOOK_RETURN_IF_ERROR(timelines.status());
    history_.Follow(PartitionId(i), *timelines, events_[i].get());
  }
  return absl::OkStatus();
}

// Writes nothing to logs that conflict with their read models.
absl::Status Engine::ClaimLogs(const ServiceParts& parts) {
  conflict_ = internal::CheckModelLineage(parts, *read_models_, events_, directory_.path);
  if (ReasonOf(conflict_) == "HISTORY_CONFLICT") {
    Log(LogLevel::kError, "the log and the read models do not share a history", {{"error", conflict_.ToString()}});
    return absl::OkStatus();
  }
  DAYBOOK_RETURN_IF_ERROR(conflict_);
  const std::vector<runtime::TaggedCategory> tagged = TaggedCategoriesOf(parts);
  std::vector<WriterEpoch> epochs;
  for (const auto& log : events_) {
    DAYBOOK_ASSIGN_OR_RETURN(epochs.emplace_back(), runtime::TagStoredEvents(*log, tagged));
  }
  if (is_gated_) {
    DAYBOOK_ASSIGN_OR_RETURN(command_gate_,
                             internal::CommandGate::Create(directory_.path, WithEpochs(events_, epochs), history_));
    return absl::OkStatus();  // the gate resumes the history, and records the ends of the logs
  }
  if (!folders_.empty()) {
    DAYBOOK_RETURN_IF_ERROR(store::internal::ResumeHistory(directory_.path, WithEpochs(events_, epochs)));
  }
  epochs_ = std::move(epochs);
  return absl::OkStatus();
}

absl::Status Engine::JoinPartitions(const ServiceParts& parts, runtime::PartitionOptions each) {
  if (is_shared()) {
    std::vector<store::EventStore*> copies;
    for (const auto& log : events_) copies.push_back(log.get());
    each.prepare_term = runtime::TagAtTakeover(TaggedCategoriesOf(parts));
    DAYBOOK_ASSIGN_OR_RETURN(partition_, shared_log_->Open(each, copies));
    if (!shared_log_->has_all_partitions()) return absl::OkStatus();  // no read model runs here
    // The copies are up to date now. An instance in conflict ends, and leaves its share of the work to the others.
    return internal::CheckModelLineage(parts, *read_models_, events_, directory_.path);
  }
  DAYBOOK_RETURN_IF_ERROR(ClaimLogs(parts));
  std::vector<std::unique_ptr<runtime::Partition>> started;
  for (const auto& log : events_) {
    each.partition = PartitionId(static_cast<std::uint32_t>(started.size()));
    if (!conflict_.ok()) {
      started.push_back(PartitionInConflict(each, *log));
      continue;
    }
    if (command_gate_ != nullptr) {
      started.push_back(command_gate_->NewPartition(each));
      continue;
    }
    each.epoch = epochs_[started.size()];
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<runtime::Partition> partition, runtime::Partition::Start(each, *log));
    started.push_back(std::move(partition));
  }
  if (started.size() == 1) {
    own_partition_ = std::move(started.front());
  } else {
    DAYBOOK_ASSIGN_OR_RETURN(own_partition_, runtime::PartitionSet::Join(std::move(started)));
  }
  partition_ = own_partition_.get();
  return absl::OkStatus();
}

std::vector<store::OpenStore> Engine::stores() const {
  if (directory_.path.empty()) return {};
  std::vector<store::OpenStore> all;
  if (!log_only_) all.push_back({.folder = "read-models", .rows = read_models_.get()});
  for (std::size_t i = 0; i < folders_.size(); ++i) all.push_back({.folder = folders_[i], .events = events_[i].get()});
  return all;
}

absl::Status Engine::CommandsReadiness() const {
  DAYBOOK_RETURN_IF_ERROR(conflict_);
  if (command_gate_ != nullptr) DAYBOOK_RETURN_IF_ERROR(command_gate_->Readiness());
  return partition_->health();
}

bool Engine::may_fork() const { return command_gate_ != nullptr && command_gate_->may_fork(); }

LogPlaces Engine::LogEnds() const {
  LogPlaces ends;
  for (std::uint32_t i = 0; i < events_.size(); ++i) ends.push_back({PartitionId(i), events_[i]->DurableWatermark()});
  for (std::uint32_t i = 0; i < sources_.size(); ++i) ends.push_back({PartitionId(i), sources_[i]->end()});
  return ends;
}

absl::StatusOr<runtime::CommandOutcome> Engine::FindOutcome(PartitionId partition, CommandId id) {
  if (partition.value() < partitions_.size()) return partitions_[partition.value()]->FindOutcome(id);
  return absl::NotFoundError(absl::StrCat("there is no partition ", partition.value()));
}

Engine::~Engine() { Stop(absl::ZeroDuration()); }

void Engine::Leave() {
  if (is_shared()) shared_log_->Leave();
}

void Engine::Stop(absl::Duration grace) {
  if (processes_ != nullptr) processes_->BeginStop();
  if (is_shared()) shared_log_->Stop(grace);  // and with it the commands that wait for other instances
  if (processes_ != nullptr) processes_->Stop();
  if (command_gate_ != nullptr && partition_ != nullptr) command_gate_->Stop(*partition_, grace);
  if (!is_shared() && partition_ != nullptr) partition_->Stop(grace);
  if (models_ != nullptr) models_->Stop();
  if (epochs_.empty() || folders_.empty()) return;
  const absl::Status recorded =
      store::internal::RecordLogEnds(directory_.path, WithEpochs(events_, std::exchange(epochs_, {})));
  if (!recorded.ok()) Log(LogLevel::kWarning, "the end of the log was not recorded", {{"error", recorded.ToString()}});
}

Commander& Engine::commander(std::string_view category) {
  const auto found = std::find_if(commanders_.begin(), commanders_.end(),
                                  [&](const Named& named) { return named.category == category; });
  DAYBOOK_CHECK(found != commanders_.end(), "the service has such an aggregate");
  return *found->commander;
}

std::vector<std::string> Engine::categories() const {
  std::vector<std::string> all;
  for (const Named& named : commanders_) all.push_back(named.category);
  return all;
}

void Engine::HideErased(internal::ErasedData& erased) {
  filtered_store_ = erased.Filter(partition_->store());
  for (runtime::Partition* const partition : partitions_) filtered_logs_.push_back(erased.Filter(partition->store()));
  erased_ = &erased;
}

store::EventStore& Engine::store() {
  return erased_ != nullptr && filtered_store_ != nullptr ? *filtered_store_ : partition_->store();
}

store::EventStore& Engine::log(PartitionId partition) {
  const bool is_filtered = erased_ != nullptr && filtered_store_ != nullptr;
  return is_filtered ? *filtered_logs_[partition.value()] : partitions_[partition.value()]->store();
}

absl::StatusOr<bool> Engine::HidesValuesOf(const StreamId& stream) const {
  internal::ErasedData* const erased = erased_;
  return erased != nullptr ? erased->Filters(stream) : false;
}

std::shared_ptr<const internal::Withheld> Engine::withheld() const {
  const internal::ErasedData* const erased = reads_withheld_.load(std::memory_order_relaxed) ? erased_.load() : nullptr;
  return erased != nullptr ? erased->withheld() : nullptr;
}

absl::Status internal::ErasuresMissing() {
  return WithReason(
      absl::UnavailableError("The response may hold personal data that was erased before a restore. It is "
                             "withheld until an operator has repeated the erasures."),
      "ERASURES_MISSING");
}

absl::Status Engine::CheckReads() const {
  return reads_withheld_.load(std::memory_order_relaxed) ? internal::ErasuresMissing() : absl::OkStatus();
}

absl::Status Engine::CheckStream(const StreamId& stream) const {
  const std::shared_ptr<const internal::Withheld> now = withheld();
  return now != nullptr && now->streams.contains(stream.text()) ? internal::ErasuresMissing() : absl::OkStatus();
}

absl::Status Engine::CheckCreate(const StreamId& stream) const {
  const internal::ErasedData* const erased = erased_;
  if (erased == nullptr || !erased->IsErasedId(stream)) return absl::OkStatus();
  return WithReason(
      absl::FailedPreconditionError("This request has already created a resource, whose personal data was "
                                    "then erased. Do not send it again."),
      "RESOURCE_ERASED");
}

absl::Status internal::CheckNotWithheld(const Engine& engine, const projection::ProjectionRunner& models,
                                        std::string_view model) {
  const std::shared_ptr<const Withheld> now = engine.withheld();
  if (now == nullptr) return absl::OkStatus();
  const std::string served = models.ServedVersion(model);
  return now->models.contains(served) || now->rows.contains(served) ? ErasuresMissing() : absl::OkStatus();
}

absl::Status Engine::CheckModel(std::string_view name) {
  DAYBOOK_RETURN_IF_ERROR(internal::CheckNotWithheld(*this, *models_, name));
  const std::string served = models_->ServedVersion(name);
  const auto gate = std::find_if(gates_.begin(), gates_.end(), [&](const auto& one) { return one->model == served; });
  DAYBOOK_CHECK(gate != gates_.end(), "the service has such a read model");
  return internal::CheckServedModel(*models_, served, (*gate)->open);
}

absl::Status internal::CheckServedModel(const projection::ProjectionRunner& models, std::string_view served,
                                        std::atomic<bool>& caught_up) {
  const bool open = caught_up.load(std::memory_order_relaxed);
  if (open && !models.AnyStopped()) return absl::OkStatus();
  for (const projection::ProjectionStatus& status : models.Status()) {
    if (status.name != served) continue;
    if (!status.error.ok()) return Stopped(served);
    if (!open && !status.caught_up) return CatchingUp(served);
    caught_up.store(true, std::memory_order_relaxed);
  }
  return absl::OkStatus();
}

}  // namespace daybook::app
