#include "daybook/engine/internal/upgrade/stored_work.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>

#include "daybook/base/status.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/runtime/internal/outbox_cursors.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::app::internal {
namespace {

using process::internal::ListedWork;
using process::internal::WorkKind;

absl::Status AddKeysAfter(store::EventStore& log, Position seen, const std::string& category,
                          std::set<std::string>& keys) {
  const std::string prefix = category + "/";
  for (const auto events = log.ReadAll(seen.Next());;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return absl::OkStatus();
    const store::EventView& event = events->event();
    if (event.stream.starts_with(prefix)) keys.emplace(event.stream.substr(prefix.size()));
  }
}

absl::Status VisitListedWork(const StoredWork& work, WorkKind kind, absl::FunctionRef<void(const ListedWork&)> visit) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, work.tables.OpenTable(work.list));
  return process::internal::VisitWork(projection::ReadModel(work.tables, table), kind, [&](const ListedWork& listed) {
    visit(listed);
    return true;
  });
}

enum class StartedInstances : std::uint8_t { kOmit, kInclude };

absl::Status VisitStoredStreams(const StoredWork& work, const std::vector<WorkKind>& kinds, StartedInstances started,
                                absl::FunctionRef<absl::Status(store::EventStore&, const StreamId&)> visit) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto marks, projection::internal::ReadModelMarks(work.tables));  // before the rows
  std::set<std::string> listed;
  const auto add = [&](const ListedWork& one) {
    listed.insert(one.process_key);
    return true;
  };
  for (const WorkKind kind : kinds) DAYBOOK_RETURN_IF_ERROR(VisitListedWork(work, kind, add));
  if (started == StartedInstances::kInclude) {
    DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, work.tables.OpenTable(work.list));
    DAYBOOK_RETURN_IF_ERROR(process::internal::VisitStarted(projection::ReadModel(work.tables, table), "", add));
  }
  for (std::size_t partition = 0; partition < work.logs.size(); ++partition) {
    store::EventStore& log = *work.logs[partition];
    if (store::IsRemote(log)) continue;
    const auto mark = std::ranges::find_if(
        marks, [&](const auto& one) { return one.model == work.list && one.partition == partition; });
    std::set<std::string> keys = listed;
    DAYBOOK_RETURN_IF_ERROR(
        AddKeysAfter(log, mark == marks.end() ? Position() : mark->mark.position, work.category, keys));
    for (const std::string& key : keys) DAYBOOK_RETURN_IF_ERROR(visit(log, StreamId(work.category, key)));
  }
  return absl::OkStatus();
}

absl::Status VisitStoredInstances(const StoredWork& work, const std::vector<WorkKind>& kinds,
                                  StoredWork::Visitor visit) {
  return VisitStoredStreams(work, kinds, StartedInstances::kOmit,
                            [&](store::EventStore& log, const StreamId& instance) {
                              const auto found = process::internal::ReadInstanceWork(log, instance, work.kind);
                              if (found.ok()) visit(instance, *found);
                              return found.status();
                            });
}

}  // namespace

absl::Status StoredWork::Visit(Visitor visit) const {
  std::vector<WorkKind> kinds = {WorkKind::kCommand, WorkKind::kCall, WorkKind::kLetter};
  if (kind == process::internal::InstanceKind::kOutbox) kinds.push_back(WorkKind::kDeadline);
  return VisitStoredInstances(*this, kinds, visit);
}

absl::Status StoredWork::VisitInstances(absl::FunctionRef<void(store::EventStore&, const StreamId&)> visit) const {
  const std::vector<WorkKind> kinds = {WorkKind::kCommand, WorkKind::kCall, WorkKind::kDeadline, WorkKind::kLetter};
  return VisitStoredStreams(*this, kinds, StartedInstances::kInclude, [&](store::EventStore& log, const StreamId& one) {
    visit(log, one);
    return absl::OkStatus();
  });
}

absl::StatusOr<std::set<std::string>> StoredWork::BusyKeys(const std::string& source) const {
  std::set<std::string> busy;
  std::map<std::string, LogPlaces> inputs;
  DAYBOOK_RETURN_IF_ERROR(VisitListedWork(*this, WorkKind::kInput,
                                          [&](const ListedWork& one) { RaiseTo(one.input, inputs[one.process_key]); }));
  const std::vector<WorkKind> kinds = {WorkKind::kCommand, WorkKind::kCall, WorkKind::kDeadline, WorkKind::kLetter};
  DAYBOOK_RETURN_IF_ERROR(VisitStoredInstances(*this, kinds, [&](const StreamId& instance, const auto& work) {
    if (work.has_deadlines || !work.commands.empty() || !work.calls.empty()) busy.emplace(instance.key());
    const auto listed = inputs.find(std::string(instance.key()));
    if (listed == inputs.end()) return;
    LogPlaces needed = work.handled;
    for (const LogPlace& input : listed->second) RaiseTo(input, needed);
    if (needed == work.handled) inputs.erase(listed);  // the list is behind
  }));
  for (const auto& [key, places] : inputs) busy.insert(key);
  for (store::EventStore* const log : logs) {
    if (source.empty() || store::IsRemote(*log)) continue;
    const auto cursors = runtime::internal::OutboxCursors::Read(*log, category);
    if (absl::IsNotFound(cursors.status())) continue;
    DAYBOOK_RETURN_IF_ERROR(cursors.status());
    DAYBOOK_RETURN_IF_ERROR(AddKeysAfter(*log, cursors->oldest(), source, busy));
  }
  return busy;
}

absl::StatusOr<bool> StoredWork::HasInstances() const {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, tables.OpenTable(list));
  bool has_any = false;
  DAYBOOK_RETURN_IF_ERROR(process::internal::VisitStarted(projection::ReadModel(tables, table), "", [&](const auto&) {
    has_any = true;
    return false;
  }));
  return has_any;
}

}  // namespace daybook::app::internal
