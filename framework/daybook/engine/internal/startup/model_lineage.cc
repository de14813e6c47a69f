#include "daybook/engine/internal/startup/model_lineage.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/runtime/internal/noted_processes.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::app::internal {
namespace {

// What the log has instead of the model's last event; empty if it has that event.
absl::StatusOr<std::string> DescribeLogAt(const projection::internal::ModelMark& model,
                                          const std::vector<std::unique_ptr<store::EventStore>>& logs) {
  if (model.partition >= logs.size()) return "the service has no such partition";
  store::EventStore& log = *logs[model.partition];
  const absl::StatusOr<store::internal::Lineage> lineage = store::internal::LineageOf(log, model.mark);
  // Damage is not a conflict; the projection reports it.
  if (absl::IsDataLoss(lineage.status()) || ReasonOf(lineage.status()) == "REPLICA_DAMAGED") return "";
  DAYBOOK_RETURN_IF_ERROR(lineage.status());
  if (*lineage == store::internal::Lineage::kContinues) return "";
  return store::internal::DescribeEnd("the log", *lineage, log.DurableWatermark());
}

}  // namespace

absl::Status CheckModelLineage(const ServiceParts& parts, store::KeyValue& read_models,
                               const std::vector<std::unique_ptr<store::EventStore>>& logs,
                               const std::string& directory) {
  DAYBOOK_ASSIGN_OR_RETURN(auto models, projection::internal::ReadModelMarks(read_models));
  std::stable_sort(models.begin(), models.end(),
                   [](const auto& left, const auto& right) { return left.mark.position > right.mark.position; });
  for (const projection::internal::ModelMark& model : models) {
    const auto is_it = [&](const ModelPart& part) { return part.name == model.model; };
    if (std::none_of(parts.models.begin(), parts.models.end(), is_it)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::string instead, DescribeLogAt(model, logs));
    if (instead.empty()) continue;
    const bool is_partitioned = logs.size() > 1 || model.partition > 0;
    return WithReason(
        absl::FailedPreconditionError(absl::StrCat(
            "the read model ", model.model, " has reached position ", model.mark.position.value(),
            is_partitioned ? absl::StrCat(" of partition ", model.partition) : "", ", but ", instead,
            ". The folder events or read-models was deleted, rolled back or replaced, so writes are refused. Stop the "
            "service. If you have the matching folder, move the current one aside and put that in its place. Otherwise "
            "run `daybook promote ",
            directory, "`: it continues from this log, and keeps the read models in the folder superseded")),
        "HISTORY_CONFLICT");
  }
  return absl::OkStatus();
}

void RecordObsoleteModels(const ServiceParts& parts, store::KeyValue& read_models, const DataDirectory& opened) {
  const std::string& directory = opened.path;
  const auto marks = projection::internal::ReadModelMarks(read_models);
  if (directory.empty() || !marks.ok()) return;
  std::set<std::string> obsolete;
  for (const projection::internal::ModelMark& model : *marks) obsolete.insert(model.model);
  for (const ModelPart& part : parts.models) {
    if (!part.is_wanted || part.is_wanted()) obsolete.erase(part.name);
  }
  const bool is_trusted = HasVersionMark(directory) || opened.is_new;
  if (is_trusted || FoldRecord{true, "", FoldRecord::Read(directory).corrected_by}.Write(directory).ok())
    obsolete.insert(kVersionMark);
  const absl::Status written = store::internal::WriteObsoleteModels(directory, obsolete);
  if (!written.ok()) Log(LogLevel::kWarning, "obsolete read models were not recorded", {{"error", written.ToString()}});
}

bool ProcessHasRunOn(store::EventStore& log, const std::string& process) {
  const absl::StatusOr<store::StreamHead> start = log.Head(StreamId(process, "~from"));
  if (start.ok() && start->revision != Revision()) return true;
  return !store::IsRemote(log) &&
         std::ranges::contains(runtime::NotedProcesses(log).value_or(std::vector<std::string>()), process);
}

std::vector<std::string> WarnOfDisabledProcesses(const ServiceParts& parts, store::KeyValue& read_models,
                                                 const std::vector<std::unique_ptr<store::EventStore>>& logs) {
  const auto marks = projection::internal::ReadModelMarks(read_models);
  if (!marks.ok()) return {};
  std::set<std::string> disabled;
  for (const ModelPart& part : parts.models) {
    if (part.process.empty()) continue;
    const auto is_its_list = [&](const auto& mark) { return mark.model == part.name; };
    const auto shows_it = [&](const auto& log) { return ProcessHasRunOn(*log, part.process); };
    if (std::ranges::any_of(*marks, is_its_list) || std::ranges::any_of(logs, shows_it)) disabled.insert(part.process);
  }
  for (const ModelPart& part : parts.models) {
    if (!part.is_wanted || part.is_wanted()) disabled.erase(part.process);
  }
  for (const std::string& process : disabled) {
    Log(LogLevel::kWarning,
        "a process manager that has run on this log is disabled, so its work waits until it is enabled again. In a "
        "cluster, give all instances the same settings",
        {{"process", process}});
  }
  return {disabled.begin(), disabled.end()};
}

}  // namespace daybook::app::internal
