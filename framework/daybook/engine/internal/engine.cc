#include "daybook/app/engine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/field_rules.h"
#include "daybook/engine/internal/command_gate.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/log_backend.h"
#include "daybook/engine/internal/upgrade/placement_guard.h"

namespace daybook::app {

using internal::AggregatePart;
using internal::CommandHandler;
using internal::EngineCore;
using internal::LogBackend;
using internal::ServiceParts;

namespace {

absl::Status CheckAggregates(const std::vector<AggregatePart>& aggregates) {
  for (const AggregatePart& one : aggregates) {
    if (!one.mistake.ok()) return Annotate(one.mistake, absl::StrCat("aggregate ", one.category));
    for (const internal::Message* const command : one.commands) {
      DAYBOOK_RETURN_IF_ERROR(codec::internal::CheckRuleDeclarations(*command));
    }
    const auto same = [&](const AggregatePart& other) { return other.category == one.category; };
    if (std::count_if(aggregates.begin(), aggregates.end(), same) > 1) {
      return absl::InvalidArgumentError(absl::StrCat("the aggregate ", one.category, " was added twice"));
    }
  }
  return absl::OkStatus();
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

Engine::Engine(std::unique_ptr<EngineCore> core) : core_(std::move(core)) {}

absl::StatusOr<std::unique_ptr<Engine>> EngineCore::Open(const ServiceParts& parts, EngineOptions options) {
  DAYBOOK_RETURN_IF_ERROR(CheckAggregates(parts.aggregates));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<LogBackend> backend, ChooseBackend(options));
  std::unique_ptr<Engine> engine(new Engine(std::make_unique<EngineCore>(std::move(backend))));
  DAYBOOK_RETURN_IF_ERROR(engine->core_->Start(*engine, parts, options));
  return engine;
}

Engine::~Engine() { Stop(absl::ZeroDuration()); }

void Engine::Leave() { core_->backend().Leave(); }
void Engine::Stop(absl::Duration grace) { core_->Stop(grace); }

bool Engine::is_shared() const { return core_->backend().kind() != LogBackend::Kind::kLocal; }
bool Engine::has_whole_log() const {
  return !core_->has_external_events() && core_->backend().kind() != LogBackend::Kind::kPartial;
}
const DataDirectory& Engine::directory() const { return core_->backend().opened().directory; }
store::KeyValue& Engine::read_models() { return *core_->backend().opened().read_models; }
std::vector<store::OpenStore> Engine::stores() const { return core_->backend().opened().stores; }
const absl::Status& Engine::conflict() const { return core_->backend().opened().conflict; }
absl::Status Engine::CommandsReadiness() const {
  if (const auto& placement = core_->backend().opened().placement) DAYBOOK_RETURN_IF_ERROR(placement->refusal());
  return core_->backend().Readiness();
}
bool Engine::may_fork() const { return core_->gate() != nullptr && core_->gate()->may_fork(); }
LogPlaces Engine::LogEnds() const { return core_->backend().Ends(); }

runtime::Partition& Engine::partition() { return core_->partition(); }
const std::vector<runtime::Partition*>& Engine::partitions() const { return core_->partitions(); }
History& Engine::history() { return core_->history(); }
projection::ProjectionRunner& Engine::models() { return core_->models(); }
process::ProcessRunner& Engine::processes() { return core_->processes(); }
const process::ProcessRunner& Engine::processes() const { return core_->processes(); }
const bus::CommandRouter& Engine::router() const { return core_->router(); }
absl::Status Engine::CheckPartitions() const { return core_->gates().CheckPartitions(); }
absl::StatusOr<runtime::CommandOutcome> Engine::FindOutcome(PartitionId partition, CommandId id) {
  return core_->FindOutcome(partition, id);
}
CommandHandler& Engine::command_handler(std::string_view category) { return core_->command_handler(category); }
store::EventStore& Engine::store() { return core_->store(); }
store::EventStore& Engine::log(PartitionId partition) { return core_->log(partition); }
absl::Status Engine::CheckReads() const { return core_->CheckReads(); }
absl::Status Engine::CheckStream(const StreamId& stream) const { return core_->CheckStream(stream); }
absl::Status Engine::CheckModel(std::string_view name) { return core_->CheckModel(*this, name); }

}  // namespace daybook::app
