#include "daybook/engine/internal/engine_core.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/access/access_rules.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/held_saga.h"
#include "daybook/engine/internal/log_backend.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/engine/internal/startup/model_rebuilds.h"
#include "daybook/engine/internal/upgrade/late_checks.h"
#include "daybook/process/internal/runner/process_progress.h"
#include "daybook/projection/internal/external_model.h"

namespace daybook::app::internal {
namespace {

std::size_t PublicEventBytes(const std::vector<EventPart>& types, const store::EventData& event, const Message* state) {
  for (const EventPart& part : types) {
    if (part.type->GetDescriptor()->full_name() != event.type || (part.needs_state && state == nullptr)) continue;
    const std::unique_ptr<Message> stored(part.type->New());
    if (part.to_public == nullptr || !stored->ParseFromString(event.data)) return 0;
    const std::unique_ptr<Message> shown = part.to_public(state, *stored);
    return shown == nullptr ? 0 : shown->ByteSizeLong();
  }
  return 0;
}

std::optional<runtime::internal::Published> PublishedOf(const AggregatePart& aggregate, const EngineOptions& options) {
  if (std::ranges::count(options.published_events, aggregate.category) == 0) return std::nullopt;
  runtime::internal::Published published;
  published.has_states = std::ranges::count(options.published_states, aggregate.category) > 0;
  if (!aggregate.public_types.empty()) published.public_bytes = std::bind_front(PublicEventBytes, aggregate.events);
  return published;
}

}  // namespace

EngineCore::EngineCore(std::unique_ptr<LogBackend> backend) : backend_(std::move(backend)) {}
EngineCore::~EngineCore() = default;

absl::Status EngineCore::Start(Engine& engine, ServiceParts parts, EngineOptions& options) {
  aggregates_ = parts.aggregates;
  access_ = std::make_unique<AccessRules>(parts.whole != nullptr ? *parts.whole : parts);
  options.partition.checks.load = std::bind_front(&EngineCore::CheckStream, this);
  options.partition.checks.create = std::bind_front(&EngineCore::CheckCreate, this);
  options.partition.checks.values = [this](const StreamId& stream) {
    return HidesValuesOf(stream).value_or(true) ? absl::NotFoundError("they are erased") : CheckStream(stream);
  };
  options.partition.checks.rights = std::bind_front(&AccessRules::CheckUse, access_.get());
  DAYBOOK_RETURN_IF_ERROR(backend_->Open(parts, options, history_));
  partition_ = backend_->opened().partition;
  partitions_ = partition_->parts();
  if (!engine.has_whole_log())
    history_.LocateWith([this](const StreamId& stream) { return partition_->PartitionOf(stream); });
  OpenAggregates(engine, parts, options);
  projection::ProjectorOptions projector;
  projector.clock = options.clock;
  projector.fold_cache_bytes_max = daybook::internal::FitCache(projector.fold_cache_bytes_max);
  projector.on_shown = std::move(options.on_shown);
  models_ = backend_->NewRunner(std::move(projector));
  DAYBOOK_RETURN_IF_ERROR(AddPlannedModels(parts, engine));
  for (const auto& add : options.hooks.add_external_models) DAYBOOK_RETURN_IF_ERROR(add(engine));
  RequestExternalRebuilds(engine);
  gates_.Open(parts, *models_);
  process::ProcessRunnerOptions processes;
  processes.clock = options.clock;
  processes.inline_share = options.process_inline_share;
  processes_ = std::make_unique<process::ProcessRunner>(*partition_, router_, *models_, processes);
  for (const AggregatePart& one : parts.aggregates) processes_->UpcastWith(one.category, one.upcasters);
  for (const auto& add : parts.processes) DAYBOOK_RETURN_IF_ERROR(add(*processes_));
  HoldProcesses(parts, engine);
  RegisterReaders(engine);
  DAYBOOK_RETURN_IF_ERROR(backend_->Prepare(parts, options));
  if (options.hooks.prepare_erasure) DAYBOOK_RETURN_IF_ERROR(options.hooks.prepare_erasure(engine));
  models_->Start();
  DAYBOOK_RETURN_IF_ERROR(late_checks_->CheckRowSample());
  // A local log is compared before any command runs. Other logs may not be readable until the backend has started.
  const bool is_local = backend_->kind() == LogBackend::Kind::kLocal;
  if (is_local) late_checks_->Start();
  processes_->Start();
  DAYBOOK_RETURN_IF_ERROR(backend_->Start(router_));
  if (!is_local) late_checks_->Start();
  if (PeerChannel* const cluster = peers()) {
    for (auto& work : process::internal::LeaderWorkOf(*processes_)) watches_.push_back(cluster->Watch(std::move(work)));
  }
  return absl::OkStatus();
}

void EngineCore::OpenAggregates(Engine& engine, const ServiceParts& parts, const EngineOptions& options) {
  const std::shared_ptr<PlacementGuard>& placement = backend_->opened().placement;
  // It counts even if it is disabled, because it reads all events once it is enabled.
  const bool has_external_model =
      std::ranges::any_of((parts.whole != nullptr ? *parts.whole : parts).models, &ModelPart::is_external);
  for (const AggregatePart& aggregate : parts.aggregates) {
    command_handlers_.push_back({aggregate.category, aggregate.open(*partition_)});
    command_handlers_.back().command_handler->AddTo(router_);
    const auto* const ops = command_handlers_.back().command_handler->ops();
    if (ops != nullptr && placement != nullptr)
      ops->registry->check_stream = std::bind_front(&PlacementGuard::CheckStream, placement);
    if (ops != nullptr) ops->published = PublishedOf(aggregate, options);
    if (ops != nullptr && aggregate.fold.instance_state == nullptr) ops->refuses_nul = has_external_model;
  }
  late_checks_ = std::make_unique<LateChecks>(parts, engine, placement);
}

PeerChannel* EngineCore::peers() const { return dynamic_cast<PeerChannel*>(backend_->cluster()); }

const projection::internal::ExternalWriters* EngineCore::writers() const {
  return dynamic_cast<const projection::internal::ExternalWriters*>(backend_->cluster());
}

std::string EngineCore::LeaderOf(PartitionId partition) const {
  const std::vector<std::string> leaders = peers() == nullptr ? std::vector<std::string>() : peers()->Leaders();
  return partition.value() < leaders.size() ? leaders[partition.value()] : "";
}

absl::StatusOr<runtime::CommandOutcome> EngineCore::FindOutcome(PartitionId partition, CommandId id) {
  if (partition.value() < partitions_.size()) return partitions_[partition.value()]->FindOutcome(id);
  return absl::NotFoundError(absl::StrCat("there is no partition ", partition.value()));
}

void EngineCore::Stop(absl::Duration grace) {
  if (late_checks_ != nullptr) late_checks_->Stop();
  watches_.clear();
  if (processes_ != nullptr) processes_->BeginStop();
  backend_->StopSharing(grace);
  if (processes_ != nullptr) processes_->Stop();
  backend_->Stop(grace);
  if (models_ != nullptr) models_->Stop();
}

CommandHandler& EngineCore::command_handler(std::string_view category) {
  const auto found = std::find_if(command_handlers_.begin(), command_handlers_.end(),
                                  [&](const Named& named) { return named.category == category; });
  DAYBOOK_CHECK(found != command_handlers_.end(), "the service has such an aggregate");
  return *found->command_handler;
}

std::vector<std::string> EngineCore::categories() const {
  std::vector<std::string> all;
  for (const Named& named : command_handlers_) all.push_back(named.category);
  return all;
}

void EngineCore::HideErased(ErasedData& erased) {
  filtered_store_ = erased.Filter(partition_->store());
  for (runtime::Partition* const partition : partitions_) filtered_logs_.push_back(erased.Filter(partition->store()));
  erased_ = &erased;
}

store::EventStore& EngineCore::store() {
  return erased_ != nullptr && filtered_store_ != nullptr ? *filtered_store_ : partition_->store();
}

store::EventStore& EngineCore::log(PartitionId partition) {
  const bool is_filtered = erased_ != nullptr && filtered_store_ != nullptr;
  return is_filtered ? *filtered_logs_[partition.value()] : partitions_[partition.value()]->store();
}

absl::StatusOr<bool> EngineCore::HidesValuesOf(const StreamId& stream) const {
  ErasedData* const erased = erased_;
  return erased != nullptr ? erased->Filters(stream) : false;
}

std::shared_ptr<const Withheld> EngineCore::withheld() const {
  const ErasedData* const erased = reads_withheld_.load(std::memory_order_relaxed) ? erased_.load() : nullptr;
  return erased != nullptr ? erased->withheld() : nullptr;
}

absl::Status ErasuresMissing() {
  return WithReason(
      absl::UnavailableError("The response may hold personal data that was erased before a restore. It is "
                             "withheld until an operator has repeated the erasures."),
      "ERASURES_MISSING");
}

absl::Status EngineCore::CheckReads() const {
  return reads_withheld_.load(std::memory_order_relaxed) ? ErasuresMissing() : absl::OkStatus();
}

absl::Status EngineCore::CheckStream(const StreamId& stream) const {
  if (const auto& placement = backend_->opened().placement) DAYBOOK_RETURN_IF_ERROR(placement->CheckStream(stream));
  const std::shared_ptr<const Withheld> now = withheld();
  return now != nullptr && now->streams.contains(stream.text()) ? ErasuresMissing() : absl::OkStatus();
}

absl::Status EngineCore::CheckCreate(const StreamId& stream) const {
  const ErasedData* const erased = erased_;
  if (erased == nullptr || !erased->IsErasedId(stream)) return absl::OkStatus();
  return WithReason(
      absl::FailedPreconditionError("This request has already created a resource, whose personal data was "
                                    "then erased. Do not send it again."),
      "RESOURCE_ERASED");
}

absl::Status CheckNotWithheld(const Engine& engine, const projection::ProjectionRunner& models,
                              std::string_view model) {
  const std::shared_ptr<const Withheld> now = EngineCore::Of(engine).withheld();
  if (now == nullptr) return absl::OkStatus();
  const std::string served = models.ServedVersion(model);
  return now->models.contains(served) || now->rows.contains(served) ? ErasuresMissing() : absl::OkStatus();
}

absl::Status EngineCore::CheckModel(const Engine& engine, std::string_view name) {
  DAYBOOK_RETURN_IF_ERROR(CheckNotWithheld(engine, *models_, name));
  return gates_.CheckWhole(name);
}

}  // namespace daybook::app::internal
