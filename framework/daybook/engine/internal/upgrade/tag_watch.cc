#include "daybook/engine/internal/upgrade/tag_watch.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::app::internal {
namespace {

// The names of passes in the FoldRecord.
constexpr char kTagRepairPass[] = "tag repair";
constexpr char kSurplusTagsPass[] = "surplus tags";

constexpr absl::Duration kTagRepairRetryDelay = absl::Seconds(5);

}  // namespace

TagWatch::TagWatch(Engine& engine, const runtime::internal::OpsRegistry& registry, CheckProgress& progress,
                   std::function<void(const std::string&)> note_repair)
    : engine_(engine),
      registry_(registry),
      progress_(progress),
      note_repair_(std::move(note_repair)),
      has_tags_(std::ranges::any_of(EngineCore::Of(engine).aggregates(),
                                    [](const auto& one) { return one.tags.has_value(); })) {
  registry.lacks_tags = progress.record().progress.contains(kTagRepairPass) && !progress.IsFinished(kTagRepairPass);
  const LogReader::Progress repair = std::bind_front(&TagWatch::CheckErasure, this);
  EngineCore::Of(engine).readers().push_back({"tag repair", [repair] { return repair; }});
}

absl::Status TagWatch::CheckErasure(const ErasingEvent& event) {
  if (registry_.lacks_tags || is_repairing_) return absl::UnavailableError("the tags are being rebuilt");
  if (!EngineCore::Of(engine_).backend().IsLocal(event.place.partition)) return absl::OkStatus();
  const std::shared_ptr<store::EventStore> replica = MovableReplicaOf(event.place.partition);
  const absl::MutexLock lock(&cleared_mu_);
  const Cleared& cleared = cleared_[event.place.partition];
  if (cleared.replica.lock() == replica && cleared.end >= event.place.position) return absl::OkStatus();
  if (!is_searching_) {
    registry_.has_surplus_tag = true;
    registry_.has_surplus_tag.notify_all();
  }
  return absl::UnavailableError("the tags are being compared with TagsOf");
}

std::shared_ptr<store::EventStore> TagWatch::MovableReplicaOf(PartitionId partition) const {
  const store::MovableLog* const movable = store::MovableLog::Of(EngineCore::Of(engine_).raw_log(partition));
  return movable == nullptr ? nullptr : movable->replica();
}

std::vector<TagCheck> TagWatch::Checks() const {
  std::vector<TagCheck> checks;
  EngineCore& core = EngineCore::Of(engine_);
  for (PartitionId one; one.value() < engine_.partitions().size(); one = one.Next()) {
    if (core.backend().IsLocal(one))
      checks.push_back({EngineCore::Of(engine_).aggregates(), engine_.log(one), core.raw_log(one)});
  }
  return checks;
}

absl::Status TagWatch::CheckSample(Pacer& pacer) {
  if (registry_.lacks_tags) return Repair(Wrong::kMissing, "the tags, as the last start has begun to", pacer.stop());
  if (!has_tags_) return absl::OkStatus();
  for (const TagCheck& tags : Checks()) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, tags.CompareSample());
    DAYBOOK_RETURN_IF_ERROR(Repair(Wrong::kMissing, difference, pacer.stop()));
  }
  return absl::OkStatus();
}

absl::Status TagWatch::CheckMissing(Pacer& pacer) {
  if (registry_.lacks_tags) return Repair(Wrong::kMissing, "the tags, after an error", pacer.stop());
  const std::vector<TagCheck> checks = Checks();
  for (std::size_t i = 0; has_tags_ && i < checks.size() && !progress_.IsFinished(kTagRepairPass); ++i) {
    const auto check = [&](Position after) { return checks[i].ComparePage(after); };
    const std::string pass = absl::StrCat("tags ", i, " of ", checks.size());
    DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, progress_.Continue(pass, checks[i].log, pacer, check));
    DAYBOOK_RETURN_IF_ERROR(Repair(Wrong::kMissing, difference, pacer.stop()));
  }
  return absl::OkStatus();
}

// A restart repeats an unfinished pass, because its position would be a tag, which may be personal data.
absl::Status TagWatch::CheckSurplus(Pacer& pacer) {
  if (progress_.IsFinished(kSurplusTagsPass)) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(RepairSurplus(pacer));
  return has_tags_ ? progress_.Finish(kSurplusTagsPass) : absl::OkStatus();
}

absl::Status TagWatch::RepairSurplus(Pacer& pacer) {
  std::map<PartitionId, Cleared> cleared;
  for (PartitionId one; one.value() < engine_.partitions().size(); one = one.Next()) {
    if (!EngineCore::Of(engine_).backend().IsLocal(one)) continue;
    const std::shared_ptr<store::EventStore> replica = MovableReplicaOf(one);
    cleared[one] = {replica, (replica == nullptr ? EngineCore::Of(engine_).raw_log(one) : *replica).DurableWatermark()};
  }
  for (const TagCheck& tags : Checks()) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, tags.FindSurplus(pacer));
    DAYBOOK_RETURN_IF_ERROR(Repair(Wrong::kSurplus, difference, pacer.stop()));
    if (!difference.empty()) break;  // the repair covers all partitions
  }
  const absl::MutexLock lock(&cleared_mu_);
  cleared_ = std::move(cleared);
  return absl::OkStatus();
}

void TagWatch::RepairOnDemand(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] {
    registry_.has_surplus_tag = true;
    registry_.has_surplus_tag.notify_all();
  });
  while (!stop.stop_requested()) {
    registry_.has_surplus_tag.wait(false);
    registry_.has_surplus_tag = false;
    if (stop.stop_requested()) return;
    {
      const absl::MutexLock other_repair_has_ended(&repair_mu_);
    }
    Pacer unpaced(stop, absl::InfiniteDuration());  // commands or a sweep wait
    is_searching_ = true;
    const absl::Status repaired = RepairSurplus(unpaced);
    is_searching_ = false;
    if (repaired.ok() || stop.stop_requested()) continue;
    Log(LogLevel::kError, "surplus tags cannot be removed, so their look-ups fail, and erasures wait",
        {{"error", repaired.ToString()}});
    daybook::internal::WaitForStop(stop, kTagRepairRetryDelay);
  }
}

absl::Status TagWatch::Repair(Wrong wrong, const std::string& difference, const std::stop_token& stop) {
  if (difference.empty()) return absl::OkStatus();
  if (wrong == Wrong::kMissing) registry_.lacks_tags = true;
  const absl::MutexLock lock(&repair_mu_);
  is_repairing_ = true;
  const absl::Cleanup end = [this] { is_repairing_ = false; };
  note_repair_(difference);
  DAYBOOK_RETURN_IF_ERROR(progress_.Change([&](FoldRecord& record) {
    record.corrected_by[kTagsEntry] = record.begun_by;
    if (wrong == Wrong::kMissing) record.progress[kTagRepairPass] = 0;
  }));
  const std::vector<TagCheck> checks = Checks();
  for (const TagCheck& tags : checks) DAYBOOK_RETURN_IF_ERROR(tags.Retag(stop));  // unpaced, because commands wait
  if (wrong == Wrong::kMissing) {
    registry_.lacks_tags = false;
    DAYBOOK_RETURN_IF_ERROR(progress_.Finish(kTagRepairPass));
  }
  for (const TagCheck& tags : checks) DAYBOOK_RETURN_IF_ERROR(tags.RemoveSurplus(stop));
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
