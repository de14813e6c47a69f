#include "daybook/topics/internal/cluster/idle_processes.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/projector.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/topics/internal/cluster/stopped_log_source.h"
#include "daybook/v1/process.pb.h"

namespace daybook::topics::internal {
namespace {

using StoppedReaders = std::vector<const store::RocksEventReader*>;

absl::StatusOr<v1::ProcessState> LoadProcess(const StoppedReaders& logs, const StreamId& stream) {
  v1::ProcessState state;
  for (const store::RocksEventReader* const log : logs) {
    for (const auto events = log->ReadStream(stream, Revision(1), store::Direction::kForwards);;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
      if (!more) break;
      v1::ProcessAdvanced step;
      DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(events->event().data, step));
      process::internal::Evolve(state, step);
    }
  }
  return state;
}

absl::Status CheckNoPendingInput(const StoppedReaders& logs, const std::string& category,
                                 const projection::ReadModel& list) {
  for (const auto rows = list.ScanPrefix(process::internal::kInputs);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return absl::OkStatus();
    v1::TodoInput todo;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(rows->value(), todo));
    const StreamId instance(category, todo.process_key());
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ProcessState state, LoadProcess(logs, instance));
    if (process::internal::IsTaken(state, todo.input().position())) continue;  // an earlier release did not route it
    return absl::FailedPreconditionError(absl::StrCat("the process ", instance.text(), " has not handled ",
                                                      todo.input().type(), " of ", todo.input().stream(),
                                                      ", and a split would lose that input. Run the service without "
                                                      "requests until it has, stop it, and begin again"));
  }
}

absl::Status CheckTodoLists(const app::internal::ServiceParts& lists, const StoppedReaders& logs,
                            const std::string& scratch) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto tables, store::OpenRocksKeyValue({.path = scratch}));
  std::vector<std::unique_ptr<projection::EventSource>> owned;
  std::vector<projection::EventSource*> sources;
  LogPlaces ends;
  for (std::uint32_t i = 0; i < logs.size(); ++i) {
    sources.push_back(owned.emplace_back(NewStoppedLogSource(*logs[i])).get());
    ends.push_back({PartitionId(i), logs[i]->end()});
  }
  projection::ProjectorOptions options;
  options.parked_events_max = 0;  // a parked event could be a pending input
  projection::ProjectionRunner runner(sources, *tables, options);
  DAYBOOK_RETURN_IF_ERROR(app::internal::AddModels(lists, *tables, runner));
  runner.Start();
  DAYBOOK_RETURN_IF_ERROR(runner.CatchUp(ends, absl::InfiniteDuration()));
  for (const app::internal::ModelPart& model : lists.models) {
    DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel list, runner.Model(model.name));
    DAYBOOK_RETURN_IF_ERROR(CheckNoPendingInput(logs, model.process, list));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> IdleProcesses(const app::internal::ServiceParts& parts,
                                                       const StoppedReaders& logs, const std::string& scratch) {
  app::internal::ServiceParts lists;
  lists.aggregates = parts.aggregates;
  std::vector<std::string> categories;
  for (const app::internal::ModelPart& model : parts.models) {
    if (model.process.empty() || (model.is_wanted && !model.is_wanted())) continue;
    const auto manager = std::ranges::find(parts.aggregates, model.process, &app::internal::AggregatePart::category);
    if (manager->fold.instance_state == &v1::OutboxState::default_instance()) continue;
    lists.models.push_back(model);
    categories.push_back(model.process);
  }
  if (categories.empty()) return categories;
  Log(LogLevel::kInfo, "checking that no process has a pending input", {});
  std::error_code error;
  std::filesystem::remove_all(scratch, error);  // of an interrupted import
  if (!error) std::filesystem::create_directories(scratch, error);
  absl::Status checked;
  if (!error) checked = CheckTodoLists(lists, logs, scratch);
  if (!error) std::filesystem::remove_all(scratch, error);
  DAYBOOK_RETURN_IF_ERROR(checked);
  if (error) return absl::FailedPreconditionError(absl::StrCat(scratch, ": ", error.message(), ". Check --data_dir"));
  return categories;
}

}  // namespace daybook::topics::internal
