#include "daybook/erasure/internal/peers/resumed_models.h"

#include <algorithm>
#include <fstream>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/peers/peer_readers.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/projection/internal/model_marks.h"

namespace daybook::erasure::internal {
namespace {

constexpr const char* kCheckedKey = "erasure/models-checked";
constexpr absl::Duration kModelCheckRetry = absl::Seconds(1);

// Returns the position of the model that is furthest behind, among those that have one.
Position LowestMark(const std::vector<store::internal::ModelMark>& marks, const std::vector<std::string>& models,
                    std::uint32_t partition) {
  std::optional<Position> lowest;
  for (const auto& [model, of, mark] : marks) {
    if (of != partition || std::ranges::count(models, model) == 0) continue;
    lowest = std::min(lowest.value_or(mark.position), mark.position);
  }
  return lowest.value_or(Position());
}

}  // namespace

absl::Status ResumedModels::Open(const std::vector<app::internal::ModelPart>& parts,
                                 const std::vector<store::internal::ModelMark>& marks) {
  std::vector<std::string> names;
  for (const app::internal::ModelPart& part : parts) {
    // A to-do list finds its rows by position, and needs the original events for its routes.
    if (!part.process.empty() || !engine_.models().Model(part.name).ok()) continue;
    if (std::ranges::none_of(part.categories, [&](const std::string& one) { return rules_.IsErasable(one); })) continue;
    names.push_back(part.name);
    for (const std::string& category : part.categories) models_[category].push_back(part.name);
  }
  for (std::uint32_t partition = 0; partition < engine_.partitions().size(); ++partition) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<Position> stored, ReadPosition(notes_, partition, kCheckedKey));
    if (!stored) DAYBOOK_RETURN_IF_ERROR(StoreChecked(partition, LowestMark(marks, names, partition)));
    const absl::MutexLock lock(&mu_);
    if (stored) checked_[partition] = *stored;
  }
  return feeds_.Open(names, marks);
}

absl::Status ResumedModels::StoreChecked(std::uint32_t partition, Position position) {
  DAYBOOK_RETURN_IF_ERROR(
      notes_.Write(partition, {{kCheckedKey, absl::StrCat(position.value())}}, store::Durability::kSynced));
  const absl::MutexLock lock(&mu_);
  checked_[partition] = position;
  return absl::OkStatus();
}

void ResumedModels::Add(const std::vector<ErasureNote>& erasures) {
  const absl::MutexLock lock(&mu_);
  queue_.insert(queue_.end(), erasures.begin(), erasures.end());
}

void ResumedModels::Update() {
  std::vector<ErasureNote> erasures;
  {
    const absl::MutexLock lock(&mu_);
    if (!rebuild_.ok() || MonotonicNow() < retry_at_) return;
    std::erase_if(queue_, [this](const ErasureNote& one) {
      mu_.AssertHeld();
      return PlaceOf(one).position <= checked_[one.partition()];
    });
    erasures = queue_;
  }
  const absl::Status obstacle = CheckAll(erasures);
  if (!obstacle.ok()) retry_at_ = MonotonicNow() + kModelCheckRetry;
  const absl::MutexLock lock(&mu_);
  obstacle_ = obstacle;
}

absl::StatusOr<std::vector<std::string>> ResumedModels::ModelsAtRisk(const ErasureNote& erasure) {
  std::vector<std::string> at_risk;
  const auto models = models_.find(erasure.stream().substr(0, erasure.stream().find('/')));
  if (models == models_.end() || daybook::internal::SeededBug("resumed_models_are_trusted")) return at_risk;
  for (const std::string& model : models->second) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position origin, feeds_.OriginOf(model, erasure.partition()));
    // The erasing event clears a state, whatever came before it.
    if (origin >= PlaceOf(erasure).position || projection::internal::HasStatesAsRows(engine_.read_models(), model))
      continue;
    at_risk.push_back(model);
  }
  return at_risk;
}

absl::Status ResumedModels::CheckAll(const std::vector<ErasureNote>& erasures) {
  std::vector<ErasureNote> risky;
  for (const ErasureNote& erasure : erasures) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> models, ModelsAtRisk(erasure));
    if (!models.empty()) risky.push_back(erasure);
  }
  const absl::Status asked = LearnOfRewrites(peers_, risky, exposures_);  // one response may suffice for a rebuild
  for (const ErasureNote& erasure : risky) {
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ErasureExposures noted, exposures_.Read(erasure));
    if (noted.is_rewritten()) DAYBOOK_RETURN_IF_ERROR(RebuildAffected(erasure));
  }
  DAYBOOK_RETURN_IF_ERROR(rebuild());
  DAYBOOK_RETURN_IF_ERROR(asked);
  LogPlaces last;
  for (const ErasureNote& erasure : erasures) RaiseTo(PlaceOf(erasure), last);
  for (const LogPlace& place : last) DAYBOOK_RETURN_IF_ERROR(StoreChecked(place.partition.value(), place.position));
  return absl::OkStatus();
}

absl::Status ResumedModels::RebuildAffected(const ErasureNote& erasure) {
  const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
  std::vector<Position> personal;  // the events that lose values
  DAYBOOK_RETURN_IF_ERROR(VisitStream(app::internal::EngineCore::Of(engine_).raw_log(PlaceOf(erasure).partition),
                                      stream, Revision(erasure.revision() - 1), [&](const store::EventView& event) {
                                        if (rules_.IsPersonal(event.type)) personal.push_back(event.position);
                                        return absl::OkStatus();
                                      }));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> models, ModelsAtRisk(erasure));
  const absl::MutexLock lock(&mu_);
  // An earlier run may have gone beyond the checked erasures, so a model's own position does not clear it.
  if (personal.size() < 2 || personal.back() <= checked_[erasure.partition()]) return absl::OkStatus();
  for (const std::string& model : models) {
    const std::string request = projection::internal::RebuildRequestFile(engine_.directory().path, model);
    if (!std::ofstream(request)) return absl::UnavailableError(request + " cannot be created. Check the disk");
    rebuild_.Update(absl::UnavailableError(
        absl::StrCat("the read model ", model, " is older than a sweep of ", stream.text(),
                     " on another instance, so it may keep erased values. Restart this instance, which rebuilds it")));
  }
  return absl::OkStatus();
}

absl::Status ResumedModels::Check(const ErasureNote& erasure) const {
  const absl::MutexLock lock(&mu_);
  if (PlaceOf(erasure).position <= checked_[erasure.partition()]) return absl::OkStatus();
  if (!obstacle_.ok()) return absl::UnavailableError(obstacle_.message());
  return absl::UnavailableError("the read models have not been checked against the other instances' sweeps yet");
}

absl::Status ResumedModels::rebuild() const {
  const absl::MutexLock lock(&mu_);
  return rebuild_;
}

}  // namespace daybook::erasure::internal
