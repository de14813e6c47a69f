#include "daybook/erasure/internal/restore/lost_erasures.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::erasure::internal {
namespace {

using Names = app::internal::Withheld::Names;

std::string CategoryOf(const std::string& stream) { return stream.substr(0, stream.find('/')); }

}  // namespace

absl::Status LostErasures::Add(const StreamId& stream, std::int64_t erased_at_us) {
  DAYBOOK_ASSIGN_OR_RETURN(const PartitionId partition, engine_.partition().PartitionOf(stream));
  DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, app::internal::EngineCore::Of(engine_).raw_log().Head(stream));
  const absl::MutexLock lock(&mu_);
  if (streams_.contains(stream.text())) return absl::OkStatus();
  Exposures found;
  const absl::Status routed = finder_.AddStream(stream, partition, head.revision, found);
  if (absl::IsUnavailable(routed)) return routed;
  WarnIfUnrouted(stream.text(), routed);
  Stream& lost = streams_[stream.text()];
  lost.erased_at_us = erased_at_us;
  hidden_.Hold(stream.text());
  Expose(lost, std::move(found));
  has_changed_ = true;
  is_empty_ = false;
  return absl::OkStatus();
}

void LostErasures::Expose(Stream& stream, Exposures found) {
  while (!found.empty()) {
    const auto added = stream.exposures.insert(found.extract(found.begin()));
    if (!added.inserted) continue;
    hidden_.Hold(added.position->first.text());
    ++instances_[added.position->first];
    has_changed_ = true;
  }
}

void LostErasures::OnEvent(const store::EventView& event, PartitionId partition, const ErasureNote* erasure) {
  if (is_empty_) return;
  const absl::MutexLock lock(&mu_);
  const auto found = streams_.find(event.stream);
  if (found == streams_.end() || found->second.repeated_at) return;
  Stream& lost = found->second;
  if (erasure == nullptr || erasure->recorded_at_us() < lost.erased_at_us) {
    Exposures routed;
    WarnIfUnrouted(event.stream, finder_.AddEvent(event, partition, routed));
    return Expose(lost, std::move(routed));
  }
  lost.repeated_at = PlaceOf(*erasure);
  hidden_.Release(found->first);
  for (const auto& [instance, exposure] : lost.exposures) {
    hidden_.Release(instance.text());
    if (--instances_[instance] == 0) instances_.erase(instance);
  }
}

std::vector<std::string> LostErasures::ModelsOf(const Names& categories) const {
  std::vector<std::string> names;
  if (models_ == nullptr) return names;
  const auto is_affected = [&](const std::string& category) { return categories.contains(category); };
  for (const app::internal::ModelPart& model : *models_) {
    const bool runs = engine_.models().Model(model.name).ok() ||
                      projection::internal::RunnerAccess::External(engine_.models(), model.name) != nullptr;
    const bool is_served = model.process.empty() && runs;
    if (is_served && std::ranges::any_of(model.categories, is_affected)) names.push_back(model.name);
  }
  return names;
}

Names LostErasures::ModelsOfStates() const {
  Names names;
  for (const std::string& name : engine_.models().Names()) {
    if (projection::internal::RunnerAccess::External(engine_.models(), name) != nullptr) continue;
    if (projection::internal::HasStatesAsRows(engine_.read_models(), name)) names.insert(name);
  }
  return names;
}

void LostErasures::ReleaseApplied() {
  const auto is_external = [this](const std::string& model) {
    return projection::internal::RunnerAccess::External(engine_.models(), model) != nullptr;
  };
  for (auto next = streams_.begin(); next != streams_.end();) {
    const auto entry = next++;
    auto& [stream, lost] = *entry;
    if (!lost.repeated_at) continue;
    const auto pending = engine_.models().Pending(ModelsOf({CategoryOf(stream)}), LogPlaces{*lost.repeated_at});
    if (!std::ranges::all_of(pending, is_external)) continue;
    has_changed_ |= !std::exchange(lost.is_applied_here, true) || pending.empty();
    if (pending.empty()) streams_.erase(entry);
  }
}

bool LostErasures::Update() {
  if (is_empty_) return false;
  Names of_states = ModelsOfStates();  // a read model that is being rebuilt shows its kind only after a while
  const absl::MutexLock lock(&mu_);
  if (streams_.empty()) return false;
  ReleaseApplied();
  if (!has_changed_ && of_states == models_of_states_) return false;
  models_of_states_ = std::move(of_states);
  Publish();
  return streams_.empty();
}

void LostErasures::SetStates(States states) {
  const absl::MutexLock lock(&mu_);
  states_ = states;
  Publish();
}

void LostErasures::Publish() {
  auto next = std::make_shared<Withheld>();
  std::map<std::string, Names> keys;  // by category
  Names external;                     // the categories whose read models in another database are withheld
  for (const auto& [stream, lost] : streams_) {
    if (states_ == States::kWithheld) next->streams.insert(stream);
    external.insert(CategoryOf(stream));
    for (const auto& [instance, exposure] : lost.exposures) external.insert(exposure.process->category);
    if (lost.is_applied_here) continue;
    keys[CategoryOf(stream)].insert(stream.substr(stream.find('/') + 1));
    for (const auto& [instance, exposure] : lost.exposures) keys[exposure.process->category].emplace(instance.key());
  }
  for (const auto& [category, affected] : keys) {
    for (const std::string& model : ModelsOf({category})) {
      if (models_of_states_.contains(model)) {
        next->rows[model] = affected;
      } else {
        next->models.insert(model);
      }
    }
  }
  for (const std::string& model : ModelsOf(external)) {
    if (projection::internal::RunnerAccess::External(engine_.models(), model) != nullptr) next->models.insert(model);
  }
  has_changed_ = false;
  {
    const absl::MutexLock lock(&snapshot_mu_);
    withheld_ = std::move(next);
  }
  streams_.empty() ? app::internal::EngineCore::Of(engine_).ResumeReads()
                   : app::internal::EngineCore::Of(engine_).WithholdReads();
  is_empty_ = streams_.empty();
}

std::shared_ptr<const LostErasures::Withheld> LostErasures::withheld() const {
  const absl::ReaderMutexLock lock(&snapshot_mu_);
  return withheld_;
}

bool LostErasures::WithholdsCallsOf(const StreamId& instance) const {
  if (is_empty_) return false;
  const absl::ReaderMutexLock lock(&mu_);
  return instances_.contains(instance);
}

bool LostErasures::AffectsEveryone() const {
  const std::shared_ptr<const Withheld> now = withheld();
  if (is_empty_ || now == nullptr) return false;
  const auto is_withheld = [&](const std::string& model) {
    return now->models.contains(model) &&
           projection::internal::RunnerAccess::External(engine_.models(), model) == nullptr;
  };
  return models_ == nullptr || std::ranges::any_of(engine_.models().ServedNames(), is_withheld);
}

}  // namespace daybook::erasure::internal
