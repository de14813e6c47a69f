#include "daybook/host/internal/plan_upgrade.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/api/internal/lists/list_index.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/internal/upgrade_planner.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/startup/model_rebuilds.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/engine/internal/startup/scratch_copy.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/engine/internal/upgrade/fold_sample.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/engine/internal/upgrade/waiting_work.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/internal/log_rewrite.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::app::internal {
namespace {

using store::internal::DataLayout;
using store::internal::kRegisterNote;

// The open stores of a temporary copy of a directory.
struct ScratchData {
  std::shared_ptr<const std::string> path;
  std::vector<std::unique_ptr<store::EventStore>> owned;
  std::vector<store::EventStore*> logs;
  std::unique_ptr<store::KeyValue> read_models;  // null if they cannot be opened
  absl::Status read_models_error;
};

absl::StatusOr<ScratchData> OpenScratchData(const std::string& directory) {
  ScratchData data;
  DAYBOOK_ASSIGN_OR_RETURN(data.path, MakeScratchCopy(directory));
  for (const std::string& folder : DataLayout::Read(directory).logs) {
    store::RocksEventStoreOptions options;
    options.path = absl::StrCat(*data.path, "/", folder);
    if (!store::internal::HasStore(options.path)) {
      return absl::FailedPreconditionError(
          absl::StrCat(directory, " lacks ", folder, ". Name a backup, which has all partitions"));
    }
    options.partition = PartitionId(static_cast<std::uint32_t>(data.logs.size()));
    DAYBOOK_ASSIGN_OR_RETURN(data.owned.emplace_back(), store::OpenRocksEventStore(options));
    data.logs.push_back(data.owned.back().get());
  }
  auto read_models = store::OpenRocksKeyValue({.path = *data.path + "/" + store::internal::kReadModelsFolder});
  data.read_models_error = read_models.status();
  if (read_models.ok()) data.read_models = *std::move(read_models);
  return data;
}

// The names of backups start with their times.
absl::StatusOr<std::string> FindBackupToPlan(const std::string& name) {
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckIsRestored(name));
  if (DataLayout::Read(name).has_log) return name;
  std::string newest;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(name, error)) {
    if (entry.path().extension() == ".unfinished") continue;
    if (std::filesystem::exists(entry.path() / store::internal::kBackupList, error))
      newest = std::max(newest, entry.path().string());
  }
  if (!newest.empty() && DataLayout::Read(newest).has_log) return newest;
  return absl::NotFoundError(
      absl::StrCat("--plan_upgrade: ", name,
                   " holds no log. Name a backup, a folder of backups, or the data directory of a stopped service"));
}

absl::Status AddFindings(const absl::StatusOr<Findings>& more, Findings& all) {
  if (more.ok()) all.insert(all.end(), more->begin(), more->end());
  return more.status();
}

absl::StatusOr<Findings> PlanEvents(const UpgradeCheck& check) {
  DAYBOOK_ASSIGN_OR_RETURN(Findings findings, check.PlanLogs());
  SchemaCheck schemas = {check.data_dir, check.accepted};
  for (store::EventStore* const log : check.logs) schemas.AddLog(*log, log->DurableWatermark());
  const absl::Status checked = CheckSchemas(check.parts.aggregates, schemas);
  if (checked.ok()) return findings;
  if (ReasonOf(checked) != "SCHEMA_INCOMPATIBLE") return checked;
  findings.push_back({Finding::Action::kRefuse, std::string(checked.message()), ReasonOf(checked)});
  return findings;
}

absl::StatusOr<Findings> PlanRows(const ServiceParts& parts, const ScratchData& data, const PlacementGuard& placement) {
  const FoldRecord record = FoldRecord::Read(*data.path);
  projection::ProjectionRunner runner(data.logs, *data.read_models, {});  // it never starts
  DAYBOOK_RETURN_IF_ERROR(AddModels(parts, *data.read_models, runner));
  DAYBOOK_ASSIGN_OR_RETURN(Findings findings, PlanIndexes(parts, runner));
  runtime::StandingPartition idle({}, *data.logs.front());  // it only owns the aggregates' operations
  for (const AggregatePart& aggregate : parts.aggregates) {
    const auto* const ops = aggregate.open(idle)->ops();
    if (ops == nullptr || aggregate.fold.instance_state != nullptr) continue;
    ops->CorrectFold(record.CorrectionOf(aggregate.category));
    FoldSample sample = {aggregate, *ops, data.logs};
    sample.skips = [&](const StreamId& stream) { return !placement.CheckStream(stream).ok(); };
    sample.takes_all = aggregate.fold_version != 0 && (record.is_unversioned || !HasVersionMark(*data.path));
    for (const std::string& model : ModelsFolding(parts, aggregate.category)) {
      sample.rows.push_back({model, [&, model](const StreamId& stream, const projection::internal::Refold& refold) {
                               return projection::internal::Rebuilds::Of(runner).HasOtherState(
                                   model, stream, *aggregate.fold.empty, refold);
                             }});
    }
    const absl::StatusOr<std::string> difference = sample.FindDifference({});
    if (!difference.ok()) {
      findings.push_back({Finding::Action::kWarn, absl::StrCat("some states of ", aggregate.category,
                                                               " were not compared: ", difference.status().message())});
    } else if (!difference->empty()) {
      findings.push_back({Finding::Action::kRebuild, *difference});
    }
  }
  return findings;
}

}  // namespace

absl::Status PrintUpgradePlan(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                              const Settings& settings, std::ostream& out) {
  DAYBOOK_RETURN_IF_ERROR(parts.mistake);
  for (const AggregatePart& one : parts.aggregates) DAYBOOK_RETURN_IF_ERROR(one.mistake);
  DAYBOOK_ASSIGN_OR_RETURN(const std::string backup, FindBackupToPlan(settings.plan_upgrade));
  const auto locks = store::internal::LockLogs(backup);
  if (!locks.ok()) return Annotate(locks.status(), "take a backup with daybook backup, and name that");
  DAYBOOK_ASSIGN_OR_RETURN(const ScratchData data, OpenScratchData(backup));
  DAYBOOK_RETURN_IF_ERROR(data.read_models_error);
  PlacementGuard placement(parts.aggregates, data.logs, settings.accept_schema_changes, ProgramId());
  const UpgradeCheck check = {parts,
                              *data.path,
                              data.logs,
                              data.read_models.get(),
                              settings.accept_schema_changes,
                              data.logs.size() > 1 ? &placement : nullptr};
  DAYBOOK_ASSIGN_OR_RETURN(Findings findings, PlanEvents(check));
  if (settings.partitions > 1 && settings.partitions != data.logs.size()) {
    findings.push_back({Finding::Action::kRefuse,
                        absl::StrCat("the data needs --partitions=", data.logs.size(), ", not ", settings.partitions)});
  }
  if (check.placement != nullptr && !placement.has_checked_all()) {
    return absl::DataLossError(absl::StrCat("a log of ", backup, " cannot be read. Check it with daybook verify"));
  }
  DAYBOOK_RETURN_IF_ERROR(
      AddFindings(PlanHandlers(parts, extensions, data.logs, *data.read_models, check.accepted), findings));
  DAYBOOK_RETURN_IF_ERROR(AddFindings(PlanModels(parts, *data.read_models), findings));
  DAYBOOK_RETURN_IF_ERROR(AddFindings(PlanRows(parts, data, placement), findings));
  DAYBOOK_RETURN_IF_ERROR(AddFindings(PlanErasure(parts, extensions, data.logs), findings));
  for (const auto& extension : extensions) {
    if (auto* const planner = dynamic_cast<UpgradePlanner*>(extension.get()))
      DAYBOOK_RETURN_IF_ERROR(AddFindings(planner->PlanUpgrade(parts), findings));
  }
  using enum Finding::Action;
  for (const auto& [action, label] : {std::pair(kRefuse, "refuse: "), {kRebuild, "rebuild: "}, {kWarn, "warning: "}}) {
    for (const Finding& finding : findings) {
      if (finding.action == action) out << label << finding.text << '\n';
    }
  }
  out << std::flush;
  if (std::ranges::count(findings, kRefuse, &Finding::action) > 0) {
    return absl::FailedPreconditionError("this program would refuse to start on " + backup);
  }
  const bool rebuilds = std::ranges::count(findings, kRebuild, &Finding::action) > 0;
  out << "This program would start on " << backup << ". The plan has found no " << (rebuilds ? "other " : "")
      << "rebuild, but a changed On, Evolve or TagsOf can still cause one." << std::endl;
  return absl::OkStatus();
}

absl::StatusOr<std::string> CheckBeforeImport(const ServiceParts& parts, const std::string& directory,
                                              const std::vector<std::string>& accepted) {
  DAYBOOK_ASSIGN_OR_RETURN(const ScratchData data, OpenScratchData(directory));
  DAYBOOK_ASSIGN_OR_RETURN(const Findings findings,
                           PlanEvents({parts, *data.path, data.logs, data.read_models.get(), accepted}));
  DAYBOOK_RETURN_IF_ERROR(Enforce(findings));
  std::string path;
  const absl::Status read = store::internal::ReadNotes(*data.logs.front(), kRegisterNote, [&](std::string_view note) {
    path = note;
    return false;
  });
  DAYBOOK_RETURN_IF_ERROR(read);
  // The copy requires a register outside the data directory too, which then withholds the data.
  if (path.empty()) DAYBOOK_RETURN_IF_ERROR(CheckHasAllErasures(parts.aggregates, directory, data.logs));
  return path;
}

absl::Status RequireRegister(const std::string& path, store::EventStore& log) {
  return path.empty() ? absl::OkStatus() : store::internal::WriteNotes(log, {{kRegisterNote, path}});
}

}  // namespace daybook::app::internal
