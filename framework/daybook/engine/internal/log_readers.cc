#include "daybook/engine/internal/log_readers.h"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/erasing_types.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/process/internal/pending_work.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/parked_erasures.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::app::internal {
namespace {

LogReader::Progress FixedProgress(const absl::Status& status) {
  return [status](const ErasingEvent& /*event*/) { return status; };
}

LogReader::Progress ProgressOfMoves(Engine& engine) {
  for (PartitionId one; one.value() < engine.partitions().size(); one = one.Next()) {
    const store::MovableLog* const log = store::MovableLog::Of(EngineCore::Of(engine).raw_log(one));
    if (log == nullptr || log->has_settled_readers()) continue;
    return FixedProgress(
        absl::UnavailableError(absl::StrCat("the process managers have not finished moving partition ", one.value())));
  }
  return FixedProgress(absl::OkStatus());
}

LogReader::Progress ProgressOfModels(const projection::ProjectionRunner& models) {
  auto& rebuilds = projection::internal::Rebuilds::Of(models);
  absl::Status settled = rebuilds.CheckNoSpareTable();
  std::vector<projection::ProjectionStatus> statuses = models.Status();
  settled.Update(rebuilds.CheckNoSpareTable());  // one may have begun before these positions
  if (!settled.ok()) {
    return [&rebuilds, settled](const ErasingEvent& /*event*/) {
      rebuilds.YieldToSweep();
      return settled;
    };
  }
  return [&models, statuses = std::move(statuses)](const ErasingEvent& event) -> absl::Status {
    for (const projection::ProjectionStatus& status : statuses) {
      DAYBOOK_RETURN_IF_ERROR(CheckIsPast(status, event.place));
      if (!projection::internal::IsParkedInVersion(models, status.name, event.stream.key())) continue;
      return absl::UnavailableError(absl::StrCat("the read model ", status.name, " has parked events of this stream; ",
                                                 "see `daybook models parked ", status.name, "`"));
    }
    return absl::OkStatus();
  };
}

absl::StatusOr<LogReader::Progress> ProgressOfProcesses(Engine& engine) {
  std::map<std::string, std::uint64_t> inputs;  // by stream: the first revision that a process has yet to handle
  for (const std::string& name : engine.models().Names()) {
    if (!name.starts_with(process::kTodoListPrefix)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel list, engine.models().Model(name));
    if (engine.has_whole_log() && projection::internal::LacksLocalRows(list))
      return FixedProgress(absl::UnavailableError(name + " was written with --copies, and is being completed"));
    DAYBOOK_RETURN_IF_ERROR(process::internal::FindFirstInputs(list, inputs));
  }
  return LogReader::Progress([inputs = std::move(inputs)](const ErasingEvent& event) {
    const auto input = inputs.find(event.stream.text());
    if (input == inputs.end() || input->second > event.revision.value()) return absl::OkStatus();
    return absl::UnavailableError(absl::StrCat("a process manager has not handled revision ", input->second));
  });
}

}  // namespace

void RegisterReaders(Engine& engine) {
  for (const AggregatePart& aggregate : EngineCore::Of(engine).aggregates()) {
    for (const std::string& old : aggregate.upcasters.OldTypes()) {
      if (bus::internal::ErasingTypes().Has(old, aggregate.upcasters))
        projection::internal::DeclareErasingType(engine.models(), old);
    }
  }
  // The to-do lists are read models. In this order, they have all inputs up to their positions.
  std::vector<LogReader>& readers = EngineCore::Of(engine).readers();
  readers.push_back({"moving to-do lists", [&engine] { return ProgressOfMoves(engine); }});
  readers.push_back({"read models", [&engine] { return ProgressOfModels(engine.models()); }});
  readers.push_back({"process managers", [&engine] { return ProgressOfProcesses(engine); }});
}

absl::Status CheckIsPast(const projection::ProjectionStatus& model, LogPlace place) {
  if (model.IsPast({place})) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "the read model ", model.name, model.error.ok() ? " is behind" : " has stopped", "; see `daybook models`"));
}

}  // namespace daybook::app::internal
