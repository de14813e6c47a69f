#include "daybook/engine/internal/upgrade/fold_watch.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/startup/model_rebuilds.h"
#include "daybook/engine/internal/upgrade/row_sample.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {
namespace {

// Until the sample has compared the snapshots with this program, a shorter stream is cheap enough to replay.
constexpr std::uint64_t kUnsampledSnapshotRevisionMin = 100;

// Starts the names of the passes over external models in the FoldRecord.
constexpr char kExternalPassPrefix[] = "external ";

constexpr char kRebuiltNote[] = "this start has rebuilt ";

std::string DescribeOtherRows(const std::string& model) {
  return absl::StrCat("the read model ", model, ": this program produces different rows from the same events");
}

}  // namespace

FoldWatch::FoldWatch(const ServiceParts& parts, Engine& engine, std::string program)
    : engine_(engine), program_(std::move(program)), progress_(engine.directory().path, program_) {
  const FoldRecord record = progress_.record();
  const bool is_empty =
      engine.directory().is_new && (!engine.is_shared() || EngineCore::Of(engine).has_external_events());
  is_new_build_ = !is_empty && record.sampled_by != program_;
  for (const AggregatePart& aggregate : parts.aggregates) {
    const auto* const ops = EngineCore::Of(engine).command_handler(aggregate.category).ops();
    if (ops == nullptr || aggregate.fold.instance_state != nullptr) continue;  // the framework folds processes
    ops->CorrectFold(record.CorrectionOf(aggregate.category));
    if (EngineCore::Of(engine).has_external_events()) continue;
    folds_[aggregate.category] = ModelsFolding(parts, aggregate.category);
    if (is_new_build_) ops->snapshot_revision_min = kUnsampledSnapshotRevisionMin;
    if (!tags_) tags_.emplace(engine, *ops->registry, progress_, std::bind_front(&FoldWatch::NoteRebuild, this));
  }
}

absl::Status FoldWatch::CheckRowSample() {
  if (!is_new_build_ || !engine_.conflict().ok()) return absl::OkStatus();
  absl::Status checked = internal::CheckRowSample(engine_, [this](const std::string& model) {
    NoteRebuild(DescribeOtherRows(model) + ", as the row sample shows");
  });
  if (checked.ok() || absl::IsFailedPrecondition(checked)) return checked;
  Log(LogLevel::kWarning, "the row sample could not be applied; the replay will compare the rows",
      {{"error", checked.ToString()}});
  return absl::OkStatus();
}

absl::Status FoldWatch::Check(Pacer& pacer) {
  const std::string last_program = progress_.record().sampled_by;
  // After a conflict, a read model may hold the last copy of changes.
  if (last_program == program_ || !engine_.conflict().ok()) return absl::OkStatus();
  if (is_new_build_) {
    absl::Status all;
    // This program writes from now on, so the earlier one must compare again after a rollback.
    if (!has_sampled_) all = progress_.Change([](FoldRecord& record) { record.sampled_by.clear(); });
    if (!has_sampled_) DAYBOOK_RETURN_IF_ERROR(CheckSamples(pacer));
    has_sampled_ = true;
    if (tags_) all.Update(tags_->CheckMissing(pacer));
    all.Update(CheckAllRows(pacer));
    all.Update(CheckAllSnapshots(pacer));
    if (tags_) all.Update(tags_->CheckSurplus(pacer));  // last, because no look-up uses such a tag
    DAYBOOK_RETURN_IF_ERROR(all);
    Log(LogLevel::kInfo, "this build has been compared with all stored data");
  }
  return progress_.Change([this](FoldRecord& record) {
    record.sampled_by = program_;
    record.is_unversioned = false;
    std::erase_if(record.progress, [](const auto& pass) { return !pass.first.starts_with(kExternalPassPrefix); });
  });
}

void FoldWatch::RepairTagsOnDemand(const std::stop_token& stop) {
  if (tags_) tags_->RepairOnDemand(stop);
}

bool FoldWatch::IsCorrected(const std::string& category) const {
  FoldRecord record = progress_.record();
  return record.corrected_by[category] == program_ && !record.is_unversioned;
}

absl::Status FoldWatch::CheckSamples(Pacer& pacer) {
  if (tags_) DAYBOOK_RETURN_IF_ERROR(tags_->CheckSample(pacer));
  for (const AggregatePart& aggregate : EngineCore::Of(engine_).aggregates()) {
    if (!folds_.contains(aggregate.category)) continue;
    if (!IsCorrected(aggregate.category)) {
      const FoldSample sample = SampleOf(aggregate, folds_.at(aggregate.category), pacer);
      DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, FindInSample(sample, pacer.stop()));
      DAYBOOK_RETURN_IF_ERROR(CorrectStates(aggregate.category, difference));
    }
    EngineCore::Of(engine_).command_handler(aggregate.category).ops()->snapshot_revision_min = 0;
  }
  return EngineCore::Of(engine_).has_external_events() ? absl::OkStatus() : engine_.CheckPartitions();
}

absl::Status FoldWatch::CheckAllRows(Pacer& pacer) {
  using Verdict = projection::internal::ReplayResult::Verdict;
  auto& rebuilds = projection::internal::Rebuilds::Of(engine_.models());
  absl::Status all;
  for (const std::string& model : engine_.models().Names()) {
    const std::string pass = "rows " + model;
    if (progress_.IsFinished(pass) || !rebuilds.CheckPossible(model).ok()) continue;
    const auto result = rebuilds.CompareWithReplay(model, {program_, [&pacer] { pacer.Pause(); }}, pacer.stop());
    all.Update(result.status());
    std::string obstacle = result.ok() ? result->why : "";
    if (absl::IsFailedPrecondition(result.status())) obstacle = std::string(result.status().message());
    Note(pass, obstacle.empty()
                   ? ""
                   : absl::StrCat("the read model ", model, " cannot be compared with this build: ", obstacle));
    if (!result.ok()) continue;
    if (result->verdict == Verdict::kWrong || result->verdict == Verdict::kDifferent)
      NoteRebuild(DescribeOtherRows(model));
    all.Update(progress_.Finish(pass));
  }
  return all;
}

absl::Status FoldWatch::CheckAllSnapshots(Pacer& pacer) {
  for (const AggregatePart& aggregate : EngineCore::Of(engine_).aggregates()) {
    if (!folds_.contains(aggregate.category) || IsCorrected(aggregate.category)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::string difference, FindInAllStreams(SampleOf(aggregate, {}, pacer),
                                                                            "snapshots " + aggregate.category, pacer));
    DAYBOOK_RETURN_IF_ERROR(CorrectStates(aggregate.category, difference));
  }
  return absl::OkStatus();
}

absl::Status FoldWatch::CheckExternalModels(Pacer& pacer) {
  absl::Status all;
  for (const std::string& model : engine_.models().Names()) {
    auto* const external = projection::internal::RunnerAccess::External(engine_.models(), model);
    if (external == nullptr) continue;
    bool has_compared = false;
    const auto compare = [&](const std::string& category) {
      has_compared = true;
      return CheckExternal(model, category, pacer);
    };
    const absl::Status compared = external->CompareWithBuild(compare, [&pacer] {
      pacer.Pause();
      return pacer.stop().stop_requested() ? absl::CancelledError("the service is stopping") : absl::OkStatus();
    });
    all.Update(compared);
    if (!compared.ok() || !has_compared) continue;
    const std::string passes = absl::StrCat(kExternalPassPrefix, model, " ");
    all.Update(progress_.Change([&](FoldRecord& record) {
      std::erase_if(record.progress, [&](const auto& pass) { return pass.first.starts_with(passes); });
    }));
  }
  return all;
}

absl::Status FoldWatch::CheckExternal(const std::string& model, const std::string& category, Pacer& pacer) {
  if (!folds_.contains(category)) return absl::OkStatus();
  const AggregatePart& aggregate =
      *std::ranges::find(EngineCore::Of(engine_).aggregates(), category, &AggregatePart::category);
  const FoldSample sample = SampleOf(aggregate, {model}, pacer);
  DAYBOOK_ASSIGN_OR_RETURN(std::string difference, FindInSample(sample, pacer.stop()));
  if (difference.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(difference,
                             FindInAllStreams(sample, absl::StrCat(kExternalPassPrefix, model, " ", category), pacer));
  }
  if (difference.empty()) return absl::OkStatus();
  if (!IsCorrected(category) && engine_.conflict().ok()) DAYBOOK_RETURN_IF_ERROR(CorrectStates(category, difference));
  return projection::internal::RunnerAccess::External(engine_.models(), model)->RebuildWrong(category, program_);
}

FoldSample FoldWatch::SampleOf(const AggregatePart& aggregate, const std::vector<std::string>& models,
                               Pacer& pacer) const {
  FoldSample sample = {aggregate, *EngineCore::Of(engine_).command_handler(aggregate.category).ops(), {}};
  for (PartitionId one; one.value() < engine_.partitions().size(); one = one.Next())
    sample.logs.push_back(&EngineCore::Of(engine_).raw_log(one));
  sample.skips = [this](const StreamId& stream) { return !engine_.CheckStream(stream).ok(); };
  sample.pause = [&pacer] { pacer.Pause(); };
  for (const std::string& model : models) {
    const auto* const external = projection::internal::RunnerAccess::External(engine_.models(), model);
    const auto differs = [&, external, model](const StreamId& stream, const projection::internal::Refold& refold) {
      return external != nullptr ? external->HasOtherState(stream, refold)
                                 : HasOtherState(engine_, model, stream, *aggregate.fold.empty, refold);
    };
    sample.rows.push_back({model, differs});
  }
  return sample;
}

absl::StatusOr<std::string> FoldWatch::FindInSample(const FoldSample& sample, const std::stop_token& stop) const {
  const absl::Status reached = engine_.CheckPartitions();  // a log that was never reached looks empty
  DAYBOOK_ASSIGN_OR_RETURN(std::string difference, sample.FindDifference(stop));
  if (difference.empty()) DAYBOOK_RETURN_IF_ERROR(reached);
  return difference;
}

absl::StatusOr<std::string> FoldWatch::FindInAllStreams(const FoldSample& sample, const std::string& pass,
                                                        Pacer& pacer) {
  std::string difference;
  for (std::size_t i = 0; i < sample.logs.size() && difference.empty(); ++i) {
    const auto check = [&](Position after) { return sample.ComparePage(*sample.logs[i], after, pacer.stop()); };
    DAYBOOK_ASSIGN_OR_RETURN(difference, progress_.Continue(absl::StrCat(pass, " ", i), *sample.logs[i], pacer, check));
  }
  return difference;
}

absl::Status FoldWatch::CorrectStates(const std::string& category, const std::string& difference) {
  if (difference.empty()) return absl::OkStatus();
  NoteRebuild(difference);
  const std::vector<std::string> models = engine_.models().Names();
  for (const std::string& model : models) {
    if (std::ranges::count(folds_.at(category), model) > 0) DAYBOOK_RETURN_IF_ERROR(RebuildWrongModel(engine_, model));
  }
  DAYBOOK_RETURN_IF_ERROR(progress_.Change([&](FoldRecord& record) {
    record.corrected_by[category] = program_;
    EngineCore::Of(engine_).command_handler(category).ops()->CorrectFold(record.CorrectionOf(category));
  }));
  for (const std::string& model : models) {
    auto* const external = projection::internal::RunnerAccess::External(engine_.models(), model);
    const absl::Status marked = external == nullptr ? absl::OkStatus() : external->RebuildWrong(category, program_);
    if (marked.ok()) continue;
    // It finds the correction in the record.
    Log(LogLevel::kWarning, "a read model is rebuilt when it connects",
        {{"projection", model}, {"error", marked.ToString()}});
  }
  return absl::OkStatus();
}

void FoldWatch::NoteRebuild(const std::string& difference) {
  Log(LogLevel::kWarning, "rebuilding " + difference);
  Note(difference, kRebuiltNote + difference);
}

void FoldWatch::Note(const std::string& subject, const std::string& text) {
  const absl::MutexLock lock(&mu_);
  notes_.erase(subject);
  if (!text.empty()) notes_.emplace(subject, text);
}

std::string FoldWatch::report() const {
  std::vector<std::string> notes;
  for (const std::string& model : engine_.models().Names()) {
    const auto* const external = projection::internal::RunnerAccess::External(engine_.models(), model);
    const std::string cause = external == nullptr ? "" : external->RebuildCause();
    if (!cause.empty()) notes.push_back(absl::StrCat(kRebuiltNote, "the read model ", model, ": ", cause));
  }
  const absl::MutexLock lock(&mu_);
  for (const auto& [subject, text] : notes_) notes.push_back(text);
  return absl::StrJoin(notes, "; ");
}

}  // namespace daybook::app::internal
