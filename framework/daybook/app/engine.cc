#include "daybook/app/engine.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/api/access_rules.h"
#include "daybook/app/internal/engine/command_gate.h"
#include "daybook/app/internal/engine/log_backend.h"
#include "daybook/app/internal/engine/model_check.h"
#include "daybook/app/internal/startup/model_rebuilds.h"
#include "daybook/app/internal/startup/row_schemas.h"
#include "daybook/base/check.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/movable_log.h"

namespace daybook::app {

using internal::AggregatePart;
using internal::Commander;
using internal::LogBackend;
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

// Takes the shared log out of `options`, and sets their number of partitions.
absl::StatusOr<std::unique_ptr<LogBackend>> ChooseBackend(EngineOptions& options) {
  std::shared_ptr<SharedLog> shared = std::move(options.shared_log);
  if (shared != nullptr) options.partitions = shared->partitions();
  const std::size_t sources = options.external_events.sources.size();
  if (sources == 0) return shared == nullptr ? internal::NewLocalLog() : internal::NewReplicatedLog(std::move(shared));
  if (shared != nullptr && sources == options.partitions) return internal::NewRemoteLog(std::move(shared));
  return absl::InvalidArgumentError("external_events needs a shared_log, and one source for each of its partitions");
}

}  // namespace

Engine::Engine(std::unique_ptr<LogBackend> backend) : backend_(std::move(backend)) {}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Open(const ServiceParts& parts, EngineOptions options) {
  DAYBOOK_RETURN_IF_ERROR(CheckAggregates(parts.aggregates));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<LogBackend> backend, ChooseBackend(options));
  std::unique_ptr<Engine> engine(new Engine(std::move(backend)));
  DAYBOOK_RETURN_IF_ERROR(engine->Start(parts, options));
  return engine;
}

absl::Status Engine::Start(ServiceParts parts, EngineOptions& options) {
  aggregates_ = parts.aggregates;
  access_ = std::make_unique<internal::AccessRules>(parts);
  options.partition.check_load = std::bind_front(&Engine::CheckStream, this);
  options.partition.check_create = std::bind_front(&Engine::CheckCreate, this);
  options.partition.check_values = [this](const StreamId& stream) {
    return HidesValuesOf(stream).value_or(true) ? absl::NotFoundError("they are erased") : CheckStream(stream);
  };
  options.partition.check_rights = std::bind_front(&internal::AccessRules::CheckUse, access_.get());
  DAYBOOK_RETURN_IF_ERROR(backend_->Open(parts, options, history_));
  partition_ = backend_->opened().partition;
  partitions_ = partition_->parts();
  if (!has_whole_log()) history_.LocateWith([this](const StreamId& stream) { return partition_->PartitionOf(stream); });
  for (const AggregatePart& aggregate : parts.aggregates) {
    commanders_.push_back({aggregate.category, aggregate.open(*partition_)});
    commanders_.back().commander->AddTo(router_);
  }
  DAYBOOK_RETURN_IF_ERROR(internal::DropModelsToRebuild(*this));
  projection::ProjectorOptions projector;
  projector.clock = options.clock;
  projector.on_shown = std::move(options.on_shown);
  models_ = backend_->NewRunner(std::move(projector));
  DAYBOOK_RETURN_IF_ERROR(internal::AddModels(parts, read_models(), *models_));
  for (const auto& add : options.add_external_models) DAYBOOK_RETURN_IF_ERROR(add(*this));
  internal::RequestExternalRebuilds(*this);
  for (const std::string& name : models_->Names()) {
    DAYBOOK_RETURN_IF_ERROR(internal::CheckAndRecordRowSchemas(parts, name, read_models()));
    gates_.push_back(std::make_unique<Gate>());
    gates_.back()->model = name;
  }
  process::ProcessRunnerOptions processes;
  processes.clock = options.clock;
  processes.inline_share = options.process_inline_share;
  processes_ = std::make_unique<process::ProcessRunner>(*partition_, router_, *models_, processes);
  for (const AggregatePart& one : parts.aggregates) processes_->UpcastWith(one.category, one.upcasters);
  for (const auto& add : parts.processes) DAYBOOK_RETURN_IF_ERROR(add(*processes_));
  for (const auto& prepare : parts.before_processes) DAYBOOK_RETURN_IF_ERROR(prepare(*this));
  DAYBOOK_RETURN_IF_ERROR(backend_->Prepare(parts, options));
  if (options.prepare_erasure) DAYBOOK_RETURN_IF_ERROR(options.prepare_erasure(*this));
  models_->Start();
  processes_->Start();
  return backend_->Start(router_);
}

bool Engine::is_shared() const { return backend_->kind() != LogBackend::Kind::kLocal; }
bool Engine::has_external_events() const { return backend_->kind() == LogBackend::Kind::kRemote; }
bool Engine::has_whole_log() const { return backend_->has_whole_log(); }
const DataDirectory& Engine::directory() const { return backend_->opened().directory; }
store::KeyValue& Engine::read_models() { return *backend_->opened().read_models; }
std::vector<store::OpenStore> Engine::stores() const { return backend_->opened().stores; }
const absl::Status& Engine::conflict() const { return backend_->opened().conflict; }
const std::string& Engine::cursor_secret() const { return backend_->opened().cursor_secret; }
const std::vector<std::string>& Engine::disabled_processes() const { return backend_->opened().disabled_processes; }
absl::Status Engine::CommandsReadiness() const { return backend_->Readiness(); }
internal::CommandGate* Engine::gate() const { return backend_->gate(); }
bool Engine::may_fork() const { return gate() != nullptr && gate()->may_fork(); }
LogPlaces Engine::LogEnds() const { return backend_->Ends(); }

absl::Status Engine::CheckPartitions() const {
  if (has_whole_log()) return absl::OkStatus();
  for (const auto& log : backend_->opened().events) DAYBOOK_RETURN_IF_ERROR(store::CheckReachable(*log));
  return absl::OkStatus();
}

absl::StatusOr<runtime::CommandOutcome> Engine::FindOutcome(PartitionId partition, CommandId id) {
  if (partition.value() < partitions_.size()) return partitions_[partition.value()]->FindOutcome(id);
  return absl::NotFoundError(absl::StrCat("there is no partition ", partition.value()));
}

Engine::~Engine() { Stop(absl::ZeroDuration()); }

void Engine::Leave() { backend_->Leave(); }

void Engine::Stop(absl::Duration grace) {
  if (processes_ != nullptr) processes_->BeginStop();
  backend_->StopSharing(grace);
  if (processes_ != nullptr) processes_->Stop();
  backend_->Stop(grace);
  if (models_ != nullptr) models_->Stop();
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
  if (models_->External(name) == nullptr) DAYBOOK_RETURN_IF_ERROR(CheckPartitions());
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
