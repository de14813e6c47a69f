#include "daybook/erasure/internal/peers/model_feeds.h"

#include <algorithm>
#include <deque>
#include <stop_token>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/erasure/internal/filtered_log.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::erasure::internal {
namespace {

using projection::internal::kRebuildFeedSuffix;

constexpr absl::Duration kErasureListPoll = absl::Milliseconds(20);

// The slash keeps one name from being a prefix of another.
std::string OriginKey(const std::string& model) { return absl::StrCat("erasure/origin/", model, "/"); }

}  // namespace

class ModelFeeds::Feed final : public store::Subscription {
 public:
  Feed(ModelFeeds& feeds, std::string model, LogPlace from, std::unique_ptr<store::Subscription> stored)
      : feeds_(feeds), model_(std::move(model)), from_(from), stored_(std::move(stored)) {}

  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits& limits,
                                                          absl::Duration timeout) override {
    if (!origin_) {
      DAYBOOK_RETURN_IF_ERROR(Begin(timeout));
      if (!origin_) return std::vector<store::EventView>();
    }
    rewritten_.clear();
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<store::EventView> events, stored_->NextBatch(limits, timeout));
    if (cutoffs_.empty() || events.empty()) return events;
    for (store::EventView& event : events) Filter(event);
    if (events.back().position >= *origin_) cutoffs_ = {};
    return events;
  }

  void Cancel() override {
    stop_.request_stop();
    stored_->Cancel();
  }

 private:
  // Sets origin_ once the erasures up to there are known. Until then, it waits briefly.
  absl::Status Begin(absl::Duration timeout) {
    const std::uint32_t partition = from_.partition.value();
    if (!target_ && model_.ends_with(kRebuildFeedSuffix)) target_ = feeds_.EndOf(partition);
    if (!target_) {
      DAYBOOK_ASSIGN_OR_RETURN(target_, feeds_.OriginOf(model_, partition));
    }
    const Position origin = *target_;
    if (from_.position <= origin && !daybook::internal::SeededBug("new_model_gets_stored_events")) {
      if (feeds_.list_.known_until(partition) < origin) {
        const bool is_cancelled =
            daybook::internal::WaitForStop(stop_.get_token(), std::min(timeout, kErasureListPoll));
        return is_cancelled ? absl::CancelledError("the subscription was cancelled") : absl::OkStatus();
      }
      DAYBOOK_RETURN_IF_ERROR(feeds_.list_.VisitKnown(partition, [&](const ErasureNote& erasure) {
        if (PlaceOf(erasure).position > origin) return;
        Revision& cutoff = cutoffs_[erasure.stream()];
        cutoff = std::max(cutoff, Revision(erasure.revision()));
      }));
    }
    origin_ = origin;
    return absl::OkStatus();
  }

  void Filter(store::EventView& event) {
    const auto cutoff = cutoffs_.find(event.stream);
    if (cutoff == cutoffs_.end() || event.revision >= cutoff->second) return;
    absl::StatusOr<store::internal::EventReplacement> rewritten = AsRewritten(feeds_.rules_, event);
    if (!rewritten.ok()) return;  // no sweep can rewrite it either
    const store::internal::EventReplacement& kept = rewritten_.emplace_back(*std::move(rewritten));
    event.type = kept.type;
    event.data = kept.data;
  }

  ModelFeeds& feeds_;
  const std::string model_;
  const LogPlace from_;
  const std::unique_ptr<store::Subscription> stored_;
  std::stop_source stop_;
  std::optional<Position> target_;  // becomes origin_
  std::optional<Position> origin_;
  StringMap<Revision> cutoffs_;                              // by stream: the first revision that keeps its values
  std::deque<store::internal::EventReplacement> rewritten_;  // for the views of the last batch
};

absl::Status ModelFeeds::Open(const std::vector<std::string>& models,
                              const std::vector<store::internal::ModelMark>& marks) {
  std::vector<Origins> origins(list_.logs().size());
  for (const std::string& model : models) {
    for (Origins& of_partition : origins) of_partition[model] = std::nullopt;
  }
  for (const store::internal::ModelMark& mark : marks) {
    if (mark.partition >= origins.size() || !origins[mark.partition].contains(mark.model)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto stored, ReadPosition(notes_, mark.partition, OriginKey(mark.model)));
    origins[mark.partition][mark.model] = stored.value_or(Position());
  }
  for (std::uint32_t i = 0; i < origins.size(); ++i) {
    list_.movable(i).WrapModelFeeds(
        [this, models, i](const std::string& model, Position from, std::unique_ptr<store::Subscription> stored) {
          if (std::ranges::count(models, model.substr(0, model.find(kRebuildFeedSuffix))) == 0) return stored;
          return std::unique_ptr<store::Subscription>(
              std::make_unique<Feed>(*this, model, LogPlace{PartitionId(i), from}, std::move(stored)));
        });
  }
  const absl::MutexLock lock(&mu_);
  origins_ = std::move(origins);
  return absl::OkStatus();
}

Position ModelFeeds::EndOf(std::uint32_t partition) const {
  return std::max(list_.logs()[partition]->DurableWatermark(), list_.known_until(partition));
}

absl::StatusOr<Position> ModelFeeds::OriginOf(const std::string& model, std::uint32_t partition) {
  const absl::MutexLock lock(&mu_);
  Origins& origins = origins_[partition];
  if (const std::optional<Position> origin = origins.at(model)) return *origin;
  const Position end = EndOf(partition);
  store::internal::NoteChanges changes;
  for (const auto& [name, origin] : origins) {
    if (!origin) changes[OriginKey(name)] = absl::StrCat(end.value());
  }
  DAYBOOK_RETURN_IF_ERROR(notes_.Write(partition, changes, store::Durability::kSynced));
  for (auto& [name, origin] : origins) origin = origin.value_or(end);
  return end;
}

}  // namespace daybook::erasure::internal
