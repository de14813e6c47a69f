#include "daybook/app/internal/upgrade/fold_watch.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/engine/engine_core.h"
#include "daybook/app/internal/startup/model_rebuilds.h"
#include "daybook/app/internal/upgrade/fold_sample.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/external_model.h"

namespace daybook::app::internal {
namespace {

// Until the sample has compared the snapshots with this program, a shorter stream is cheap enough to replay.
constexpr std::uint64_t kUnsampledSnapshotRevisionMin = 100;

}  // namespace

FoldWatch::FoldWatch(const ServiceParts& parts, Engine& engine, std::string program)
    : engine_(engine), program_(std::move(program)), record_(FoldRecord::Read(engine.directory().path)) {
  const bool is_empty = engine.directory().is_new && (!engine.is_shared() || engine.has_external_events());
  for (const AggregatePart& aggregate : parts.aggregates) {
    const auto* const ops = engine.commander(aggregate.category).ops();
    if (ops == nullptr || aggregate.fold.instance_state != nullptr) continue;  // the framework folds processes
    ops->CorrectFold(record_.CorrectionOf(aggregate.category));
    if (is_empty) continue;
    unchecked_[aggregate.category] = ModelsFolding(parts, aggregate.category);
    if (record_.sampled_by != program_ && !engine.has_external_events())
      ops->snapshot_revision_min = kUnsampledSnapshotRevisionMin;
  }
}

absl::Status FoldWatch::Check(const std::stop_token& stop) {
  // After a conflict, a read model may hold the last copy of changes.
  if (record_.sampled_by == program_ || !engine_.conflict().ok()) return absl::OkStatus();
  absl::Status all;
  // This program writes states from now on, so the earlier one must sample again after a rollback.
  if (!std::exchange(record_.sampled_by, "").empty()) all = record_.Write(engine_.directory().path);
  all.Update(engine_.has_external_events() ? CheckFeeds(stop) : CheckLogs(stop));
  DAYBOOK_RETURN_IF_ERROR(all);
  DAYBOOK_RETURN_IF_ERROR((FoldRecord{false, program_, record_.corrected_by}.Write(engine_.directory().path)));
  record_.sampled_by = program_;
  record_.is_unversioned = false;
  return absl::OkStatus();
}

bool FoldWatch::IsCorrected(const std::string& category) const {
  const auto corrected = record_.corrected_by.find(category);
  return corrected != record_.corrected_by.end() && corrected->second == program_;
}

absl::Status FoldWatch::CheckFeeds(const std::stop_token& stop) {
  const std::vector<projection::EventSource*> sources = EngineCore::Of(engine_).backend().sources();
  for (; feeds_checked_ < sources.size(); ++feeds_checked_) {
    absl::Status checked = CheckFeed(*sources[feeds_checked_], stop);
    const bool has_begun = feed_.has_value();
    if (!absl::IsUnavailable(checked)) feed_.reset();
    const absl::MutexLock lock(&mu_);
    feed_error_ = has_begun ? checked : absl::OkStatus();
    if (!checked.ok()) return checked;
  }
  return absl::OkStatus();
}

absl::Status FoldWatch::CheckFeed(projection::EventSource& source, const std::stop_token& stop) {
  std::vector<const AggregatePart*> aggregates;
  for (const auto& [category, models] : unchecked_) {
    if (!models.empty() && !IsCorrected(category))
      aggregates.push_back(&*std::ranges::find(engine_.aggregates(), category, &AggregatePart::category));
  }
  if (aggregates.empty()) return absl::OkStatus();
  // Until then, the source may have another log, or not know its end.
  const auto follows = [](const auto& model) { return !model.is_external && model.caught_up && model.error.ok(); };
  if (std::ranges::none_of(engine_.models().Status(), follows))
    return absl::UnavailableError("the read models have not caught up");
  if (!feed_) feed_.emplace(source, aggregates);
  for (const AggregatePart* const aggregate : aggregates) {
    const FoldSample sample = SampleOf(*aggregate, unchecked_.at(aggregate->category));
    DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, feed_->FindDifference(sample, stop));
    if (!difference.empty()) DAYBOOK_RETURN_IF_ERROR(Correct(aggregate->category, difference));
  }
  return absl::OkStatus();
}

absl::Status FoldWatch::CheckLogs(const std::stop_token& stop) {
  absl::Status all;
  for (const AggregatePart& aggregate : engine_.aggregates()) {
    if (!unchecked_.contains(aggregate.category)) continue;
    const absl::Status checked = CheckAggregate(aggregate, stop);
    if (checked.ok()) {
      unchecked_.erase(aggregate.category);
      engine_.commander(aggregate.category).ops()->snapshot_revision_min = 0;
    }
    all.Update(checked);
  }
  return all;
}

absl::Status FoldWatch::CheckAggregate(const AggregatePart& aggregate, const std::stop_token& stop) {
  if (!IsCorrected(aggregate.category) || record_.is_unversioned) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, FindDifference(aggregate, engine_.models().Names(), stop));
    if (!difference.empty()) DAYBOOK_RETURN_IF_ERROR(Correct(aggregate.category, difference));
  }
  if (!IsCorrected(aggregate.category)) return absl::OkStatus();
  absl::Status all;
  for (const std::string& model : engine_.models().Names()) {
    if (auto* const external = engine_.models().External(model))
      all.Update(external->RebuildWrong(aggregate.category, program_));
  }
  return all;
}

void FoldWatch::WatchExternalModels(const std::stop_token& stop) {
  if (engine_.has_external_events()) return;
  constexpr int kPausePerWork = 10;  // a costly sample that keeps failing is repeated less often
  std::vector<std::string> models = engine_.models().Names();
  std::erase_if(models, [this](const std::string& model) { return engine_.models().External(model) == nullptr; });
  absl::Duration work;
  absl::Duration warn_at;
  while (!models.empty() && !daybook::internal::WaitForStop(stop, absl::Seconds(1) + kPausePerWork * work)) {
    const absl::Duration begun = MonotonicNow();
    absl::Status all;
    for (const std::string& model : models) {
      if (auto* const external = engine_.models().External(model))
        all.Update(external->SampleOnce([&](const std::string& one) { return CheckExternal(model, one, stop); }));
    }
    work = all.ok() ? absl::ZeroDuration() : MonotonicNow() - begun;
    if (all.ok() || stop.stop_requested() || begun < warn_at) continue;
    warn_at = begun + absl::Minutes(10);
    Log(LogLevel::kWarning, "an external read model is not sampled yet; retrying", {{"error", all.ToString()}});
  }
}

absl::Status FoldWatch::CheckExternal(const std::string& model, const std::string& category,
                                      const std::stop_token& stop) {
  const AggregatePart& aggregate = *std::ranges::find(engine_.aggregates(), category, &AggregatePart::category);
  if (engine_.commander(category).ops() == nullptr || aggregate.fold.instance_state != nullptr) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, FindDifference(aggregate, {model}, stop));
  auto* const external = engine_.models().External(model);
  return difference.empty() || external == nullptr ? absl::OkStatus() : external->RebuildWrong(category, program_);
}

FoldSample FoldWatch::SampleOf(const AggregatePart& aggregate, const std::vector<std::string>& models) const {
  FoldSample sample = {aggregate, *engine_.commander(aggregate.category).ops(), {}};
  for (const std::string& model : models) {
    const auto* const external = engine_.models().External(model);
    if (external == nullptr && std::ranges::count(unchecked_.at(aggregate.category), model) == 0) continue;
    const auto differs = [&, external, model](const StreamId& stream, const projection::internal::Refold& refold) {
      return external != nullptr ? external->HasOtherState(stream, refold)
                                 : HasOtherState(engine_, model, stream, *aggregate.fold.empty, refold);
    };
    sample.rows.push_back({model, differs});
  }
  return sample;
}

absl::StatusOr<std::string> FoldWatch::FindDifference(const AggregatePart& aggregate,
                                                      const std::vector<std::string>& models,
                                                      const std::stop_token& stop) const {
  FoldSample sample = SampleOf(aggregate, models);
  for (PartitionId one; one.value() < engine_.partitions().size(); one = one.Next())
    sample.logs.push_back(&engine_.log(one));
  sample.takes_all = record_.is_unversioned && aggregate.fold_version != 0;
  sample.skips = [this](const StreamId& stream) { return !engine_.CheckStream(stream).ok(); };
  const absl::Status reached = engine_.CheckPartitions();  // a log that was never reached looks empty
  DAYBOOK_ASSIGN_OR_RETURN(std::string difference, sample.FindDifference(stop));
  if (difference.empty()) DAYBOOK_RETURN_IF_ERROR(reached);
  return difference;
}

absl::Status FoldWatch::Correct(const std::string& category, const std::string& difference) {
  Log(LogLevel::kWarning, "rebuilding " + difference);
  FoldRecord corrected = record_;
  corrected.corrected_by[category] = program_;
  for (const std::string& model : engine_.models().Names()) {
    if (std::ranges::count(unchecked_.at(category), model) > 0)
      DAYBOOK_RETURN_IF_ERROR(RebuildWrongModel(engine_, model));
  }
  engine_.commander(category).ops()->CorrectFold(corrected.CorrectionOf(category));
  record_ = std::move(corrected);
  {
    const absl::MutexLock lock(&mu_);
    differences_.insert("this start has rebuilt " + difference);
  }
  return record_.Write(engine_.directory().path);
}

std::string FoldWatch::report() const {
  const absl::MutexLock lock(&mu_);
  std::vector<std::string> parts(differences_.begin(), differences_.end());
  if (!feed_error_.ok()) {
    parts.push_back(
        absl::StrCat("the state rows are not compared with this program's Evolve yet. That needs all events, "
                     "so set --writes_address if some have expired. The cause: ",
                     feed_error_.message()));
  }
  return absl::StrJoin(parts, "; ");
}

}  // namespace daybook::app::internal
