#include "daybook/engine/internal/upgrade/waiting_work.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/app/internal/json_responses.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/engine/internal/startup/model_lineage.h"
#include "daybook/engine/internal/upgrade/crossing_work.h"
#include "daybook/engine/internal/upgrade/stored_work.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/engine/internal/upgrade/work_record.h"
#include "daybook/process/internal/runner/runner_access.h"
#include "daybook/runtime/internal/noted_processes.h"
#include "daybook/store/internal/movable_log.h"
#include "google/protobuf/descriptor.pb.h"

namespace daybook::app::internal {
namespace {

using process::internal::InstanceKind;
using process::internal::InstanceWork;
using process::internal::RunnerAccess;

// Rows of a to-do list. They precede the checkpoints, so --verify ignores them.
constexpr std::string_view kWorkCommandsKey{"\0Wc", 3};
constexpr std::string_view kWorkHandlersKey{"\0Wh", 3};
constexpr std::string_view kWorkLeftKey{"\0Wl", 3};      // the number of busy instances when the process was removed
constexpr std::string_view kWorkDisabledKey{"\0Wd", 3};  // exists once a start has accepted that it is disabled
constexpr std::string_view kWorkHeldKey{"\0Wo", 3};      // exists while the process is held to its owner

// Collects the work that a program cannot deliver, by its cause.
class UndeliverableWork {
 public:
  struct Cause {
    std::string name;  // for --accept_schema_changes
    std::string problem;
    std::string advice;
  };

  explicit UndeliverableWork(const std::vector<std::string>& accepted) : accepted_(accepted) {}

  void Add(const Cause& cause, const StreamId& example, std::size_t count = 1) {
    causes_.try_emplace(cause.problem, Entry{cause, example.text()}).first->second.count += count;
  }
  void Refuse(const std::string& name, const std::string& text) {
    findings_.push_back(RefusalUnlessAccepted(name, text, accepted_));
  }
  void NoteChecked(const std::string& list, const absl::Status& status) {
    if (status.ok()) return;
    Refuse(kUncheckedChange,
           absl::StrCat("the work in ", list, " cannot be compared with this program: ", status.message(),
                        ". Run `daybook verify`, and let the previous program finish the work"));
  }
  void Warn(std::string text) { findings_.push_back({Finding::Action::kWarn, std::move(text)}); }
  void Append(const Findings& more) { findings_.insert(findings_.end(), more.begin(), more.end()); }

  Findings Judge() const {
    Findings findings = findings_;
    for (const auto& [problem, entry] : causes_) {
      const std::string text =
          absl::StrCat(problem, " (", entry.count, " waiting, such as in ", entry.example, "). ", entry.cause.advice);
      findings.push_back(RefusalUnlessAccepted(entry.cause.name, text, accepted_));
    }
    return findings;
  }

 private:
  struct Entry {
    Cause cause;
    std::string example;
    std::size_t count = 0;
  };

  const std::vector<std::string>& accepted_;
  std::map<std::string, Entry> causes_;
  Findings findings_;
};

bool ListsWorkType(const v1::SchemaVersion& program, std::string_view category, const std::string& type) {
  return std::ranges::any_of(program.types(),
                             [&](const auto& one) { return one.category() == category && one.type() == type; });
}

bool HasLostWorkType(const v1::SchemaVersion& before, const v1::SchemaVersion& now) {
  return !std::ranges::all_of(before.types(),
                              [&](const auto& one) { return ListsWorkType(now, one.category(), one.type()); });
}

std::vector<const ModelPart*> RunningTodoLists(const ServiceParts& parts) {
  std::vector<const ModelPart*> lists;
  for (const ModelPart& model : parts.models) {
    if (!model.process.empty() && (!model.is_wanted || model.is_wanted())) lists.push_back(&model);
  }
  return lists;
}

using ShowsProcess = absl::FunctionRef<bool(store::EventStore& log, const std::string& process)>;

// Returns the stored lists of the processes that the settings disable. A process without any gets one of its missing
// lists, if a log on this instance shows it.
std::vector<const ModelPart*> DisabledTodoLists(const ServiceParts& parts, const store::KeyValue& tables,
                                                const std::vector<store::EventStore*>& logs, ShowsProcess shows) {
  const std::vector<const ModelPart*> running = RunningTodoLists(parts);
  const std::vector<std::string> stored = tables.TableNames();
  std::vector<const ModelPart*> lists;
  std::vector<const ModelPart*> missing;
  for (const ModelPart& model : parts.models) {
    if (model.process.empty() || std::ranges::contains(running, model.process, &ModelPart::process)) continue;
    (std::ranges::contains(stored, model.name) ? lists : missing).push_back(&model);
  }
  for (const ModelPart* const list : missing) {
    const auto shows_it = [&](store::EventStore* log) { return !store::IsRemote(*log) && shows(*log, list->process); };
    if (!std::ranges::contains(lists, list->process, &ModelPart::process) && std::ranges::any_of(logs, shows_it))
      lists.push_back(list);
  }
  return lists;
}

// Returns the tables of the processes that the program lacks, each with its category.
std::map<std::string, std::string> RemovedTodoLists(const ServiceParts& parts, const store::KeyValue& tables) {
  std::map<std::string, std::string> lists;
  for (const std::string& table : tables.TableNames()) {
    if (!table.starts_with(process::kTodoListPrefix) || std::ranges::count(parts.models, table, &ModelPart::name) > 0)
      continue;
    const std::string name = table.substr(process::kTodoListPrefix.size());
    const std::string category = name.substr(0, name.find('.'));
    if (std::ranges::count(parts.aggregates, category, &AggregatePart::category) == 0) lists[table] = category;
  }
  return lists;
}

InstanceKind InstanceKindOf(const ServiceParts& parts, const ModelPart& list) {
  const auto found = std::ranges::find(parts.aggregates, list.process, &AggregatePart::category);
  const bool is_outbox =
      found != parts.aggregates.end() && found->fold.instance_state == &v1::OutboxState::default_instance();
  return is_outbox ? InstanceKind::kOutbox : InstanceKind::kProcess;
}

// The files of the states are included, because they usually declare the requests of calls too. An outbox's aggregate
// is a type without a message.
v1::SchemaVersion AcceptedCommandsOf(const ServiceParts& parts, const ModelPart& list) {
  v1::SchemaVersion program;
  std::vector<const google::protobuf::FileDescriptor*> files;
  for (const AggregatePart& aggregate : parts.aggregates) {
    for (const Message* const state : {aggregate.fold.empty, aggregate.fold.instance_state, aggregate.fold.saga_data}) {
      if (state != nullptr) files.push_back(state->GetDescriptor()->file());
    }
    for (const Message* const command : aggregate.commands) {
      v1::StoredType& type = *program.add_types();
      type.set_category(aggregate.category);
      type.set_type(command->GetTypeName());
      files.push_back(command->GetDescriptor()->file());
    }
  }
  if (InstanceKindOf(parts, list) == InstanceKind::kOutbox) program.add_types()->set_category(list.categories.back());
  program.set_schemas(codec::SerializeDeterministically(codec::DescribeSchemas(files)));
  return program;
}

// Only JsonCalls declares its request.
v1::SchemaVersion HandledCallsOf(Engine& engine) {
  v1::SchemaVersion program;
  std::vector<const google::protobuf::FileDescriptor*> files;
  for (const std::string& name : RunnerAccess::HandledCalls(engine.processes())) {
    v1::StoredType& type = *program.add_types();
    type.set_category(name);
    if (const auto endpoint = FindJsonEndpoint(engine, name)) {
      type.set_type(endpoint->request->GetTypeName());
      files.push_back(endpoint->request->GetDescriptor()->file());
    }
  }
  program.set_schemas(codec::SerializeDeterministically(codec::DescribeSchemas(files)));
  return program;
}

// Data without a record still has the files of its events, which often declare the commands too.
absl::StatusOr<WorkRecord> WorkRecordOfEventFiles(const std::string& data_dir) {
  v1::StoredSchemas stored;
  if (!data_dir.empty()) {
    stored = codec::internal::ReadStoredSchemas(absl::StrCat(data_dir, "/", codec::kSchemasFile)).value_or(stored);
  }
  for (v1::SchemaVersion& version : *stored.mutable_versions()) version.clear_types();
  return WorkRecord::Of(std::move(stored));
}

template <class Request>
void CheckWorkPayload(const Request& request, WorkRecord& record, const StreamId& instance, UndeliverableWork& found) {
  for (const auto& [name, text] : record.Misreads(request.type(), request.payload())) {
    found.Add({name, absl::StrCat("this program would misread ", name, " in a stored ", request.type()), "It " + text},
              instance);
  }
}

UndeliverableWork::Cause LostCommandCause(const std::string& category, const std::string& type) {
  return {type, absl::StrCat("this program has no aggregate ", category, " that accepts the stored command ", type),
          "Such commands are kept, but not executed. Keep the old message and its Decide in that aggregate until none "
          "waits. To rename a command, add the new one beside it"};
}

UndeliverableWork::Cause LostCallCause(const v1::SentCall& call) {
  return {call.to(),
          absl::StrCat("this program has no handler for the stored call '", call.to(), "' with a ", call.type()),
          "Such calls are kept, but not made. Keep the old handler and its request until none waits. To change either, "
          "add a handler with a new name beside it"};
}

absl::Status CheckRunningList(const StoredWork& work, const v1::SchemaVersion& program, const std::string& data_dir,
                              UndeliverableWork& found) {
  DAYBOOK_ASSIGN_OR_RETURN(WorkRecord commands, WorkRecord::Read(work.tables, work.list, kWorkCommandsKey));
  DAYBOOK_ASSIGN_OR_RETURN(WorkRecord handlers, WorkRecord::Read(work.tables, work.list, kWorkHandlersKey));
  if (!commands.empty()) {
    const bool is_same = commands.last().SerializeAsString() == program.SerializeAsString();
    // A command that returns may have other fields than it had.
    const bool has_other_commands =
        HasLostWorkType(commands.last(), program) || std::ranges::any_of(program.types(), [&](const auto& one) {
          return !is_same && commands.MayMisread(one.type());
        });
    if (!has_other_commands && (is_same || !commands.HasBreaks()) && !handlers.HasBreaks()) return absl::OkStatus();
  } else {
    DAYBOOK_ASSIGN_OR_RETURN(commands, WorkRecordOfEventFiles(data_dir));
  }
  return work.Visit([&](const StreamId& instance, const InstanceWork& waiting) {
    for (const v1::SentCommand& command : waiting.commands) {
      const std::string category = command.stream().substr(0, command.stream().find('/'));
      if (ListsWorkType(program, category, command.type())) {
        CheckWorkPayload(command, commands, instance, found);
      } else if (!category.empty()) {
        found.Add(LostCommandCause(category, command.type()), instance);
      }
    }
    for (const v1::SentCall& call : waiting.calls) {
      WorkRecord& record = commands.Describes(call.type()) ? commands : handlers;
      CheckWorkPayload(call, record, instance, found);
      if (FindLinkedMessage(call.type()) == nullptr) found.Add(LostCallCause(call), instance);
    }
  });
}

absl::StatusOr<std::optional<std::string>> ReadWorkRow(store::KeyValue& tables, const std::string& list,
                                                       std::string_view key) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, tables.OpenTable(list));
  return tables.Get(table, key);
}

absl::Status WriteWorkRow(store::KeyValue& tables, const std::string& list, std::string_view key,
                          std::string_view value) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, tables.OpenTable(list));
  store::WriteBatch batch;
  batch.Put(table, key, value);
  return tables.Write(batch, store::Durability::kSynced);
}

// A service with a damaged store still starts, and reports that itself. Nothing shows that its program has changed.
bool HasReadableRecord(store::KeyValue& tables, const std::string& list, UndeliverableWork& found) {
  absl::Status read = ReadWorkRow(tables, list, kWorkCommandsKey).status();
  read.Update(ReadWorkRow(tables, list, kWorkHandlersKey).status());
  if (!read.ok()) found.Warn(absl::StrCat("the to-do list ", list, " cannot be read: ", read.message()));
  return read.ok();
}

// Returns null unless the list's saga or outbox stays with its client.
const ProcessReach* HeldProcessOf(const ServiceParts& parts, const ModelPart& list) {
  const auto found = std::ranges::find(parts.reaches, list.process, &ProcessReach::category);
  return found != parts.reaches.end() && IsHeld(parts, *found) ? &*found : nullptr;
}

// Only the first start that holds a process checks it. Otherwise, a caller could prevent a restart with a foreign key.
absl::Status CheckNewlyHeld(const ServiceParts& parts, const ProcessReach& process, const StoredWork& work,
                            const std::vector<std::string>& accepted, UndeliverableWork& found) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> held, ReadWorkRow(work.tables, work.list, kWorkHeldKey));
  if (held) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Findings crossing, PlanCrossingWork(parts, process, work, accepted));
  found.Append(crossing);
  return absl::OkStatus();
}

std::string DescribeWorkLeft(const std::string& category, const std::string& instances) {
  return absl::StrCat("the process manager or outbox ", category, " was removed while instances had work (", instances,
                      "). That work waits until it is added again");
}

absl::StatusOr<std::set<std::string>> BusyKeysOfRemoved(const StoredWork& work, const WorkRecord& record) {
  const auto has_run_on = [&](store::EventStore* log) {
    return !store::IsRemote(*log) &&
           std::ranges::count(runtime::NotedProcesses(*log).value_or(std::vector<std::string>()), work.category) > 0;
  };
  // An obsolete read model may be named like a to-do list.
  if (record.empty() && std::ranges::none_of(work.logs, has_run_on)) return std::set<std::string>();
  const auto source = std::ranges::find_if(record.last().types(), [](const auto& one) { return one.type().empty(); });
  return work.BusyKeys(source == record.last().types().end() ? "" : source->category());
}

// Without the process's code, a waiting instance cannot be told from a completed one.
absl::Status CheckIdleInstances(const StoredWork& work, UndeliverableWork& found) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool has_instances, work.HasInstances());
  if (!has_instances) return absl::OkStatus();
  found.Refuse(work.category,
               absl::StrCat("this program lacks the process manager ", work.category,
                            ", so any instance that waits for an event would stay unfinished. Keep it until `daybook "
                            "sagas --running` lists none"));
  return absl::OkStatus();
}

absl::Status CheckRemovedList(const StoredWork& work, UndeliverableWork& found) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> left, ReadWorkRow(work.tables, work.list, kWorkLeftKey));
  if (left && *left != "0") found.Warn(DescribeWorkLeft(work.category, *left));
  if (left) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const WorkRecord record, WorkRecord::Read(work.tables, work.list, kWorkCommandsKey));
  DAYBOOK_ASSIGN_OR_RETURN(const std::set<std::string> busy, BusyKeysOfRemoved(work, record));
  if (busy.empty()) return record.empty() ? absl::OkStatus() : CheckIdleInstances(work, found);
  found.Add(
      {work.category,
       absl::StrCat("this program lacks the process manager or outbox ", work.category, ", whose instances have work"),
       "That work is kept, but not done. Keep it in the program under this kCategory, and let it start no new work, "
       "until none waits"},
      StreamId(work.category, *busy.begin()), busy.size());
  return absl::OkStatus();
}

absl::Status RecordRemovedList(const StoredWork& work) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> left, ReadWorkRow(work.tables, work.list, kWorkLeftKey));
  if (left) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const WorkRecord record, WorkRecord::Read(work.tables, work.list, kWorkCommandsKey));
  DAYBOOK_ASSIGN_OR_RETURN(const std::set<std::string> busy, BusyKeysOfRemoved(work, record));
  return WriteWorkRow(work.tables, work.list, kWorkLeftKey, absl::StrCat(busy.size()));
}

absl::StatusOr<bool> IsKnownAsDisabled(const ModelPart& list, store::KeyValue& tables) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> known, ReadWorkRow(tables, list.name, kWorkDisabledKey));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> removed, ReadWorkRow(tables, list.name, kWorkLeftKey));
  return known || removed;
}

void CheckDisabledLists(const UpgradeCheck& check, UndeliverableWork& found) {
  store::KeyValue& tables = *check.read_models;
  const std::vector<std::string> stored = tables.TableNames();
  const auto is_stored = [&](const ModelPart& model) { return std::ranges::contains(stored, model.name); };
  const auto is_needed = [&](store::EventStore& log, const std::string& process) {
    if (!check.has_peers) return ProcessHasRunOn(log, process);
    // An instance with other read models has not disabled it, but restarts during the rollout that enables it.
    return std::ranges::none_of(check.parts.models, is_stored) &&
           runtime::RequiredProcesses(log).value_or(std::set<std::string>()).contains(process);
  };
  for (const ModelPart* const list : DisabledTodoLists(check.parts, tables, check.logs, is_needed)) {
    if (is_stored(*list)) {
      if (!HasReadableRecord(tables, list->name, found)) continue;
      const absl::StatusOr<bool> is_known = IsKnownAsDisabled(*list, tables);
      found.NoteChecked(list->name, is_known.status());
      if (is_known.value_or(true)) continue;
    }
    found.Refuse(list->process, absl::StrCat("the settings disable the process manager ", list->process,
                                             ", which has run on this data, so its work and all new events would wait. "
                                             "Restore the settings that enable it"));
  }
}

absl::Status RecordDisabledList(const ModelPart& list, store::KeyValue& tables) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> known, ReadWorkRow(tables, list.name, kWorkDisabledKey));
  return known ? absl::OkStatus() : WriteWorkRow(tables, list.name, kWorkDisabledKey, "");
}

absl::Status RecordRunningList(const ServiceParts& parts, const ModelPart& list, store::KeyValue& tables) {
  DAYBOOK_RETURN_IF_ERROR(WorkRecord::Add(AcceptedCommandsOf(parts, list), tables, list.name, kWorkCommandsKey));
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, tables.OpenTable(list.name));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> left, tables.Get(table, kWorkLeftKey));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> held, tables.Get(table, kWorkHeldKey));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> disabled, tables.Get(table, kWorkDisabledKey));
  const bool is_held = HeldProcessOf(parts, list) != nullptr;
  if (!left && !disabled && held.has_value() == is_held) return absl::OkStatus();
  store::WriteBatch batch;
  batch.Delete(table, kWorkLeftKey);
  batch.Delete(table, kWorkDisabledKey);
  if (is_held) {
    batch.Put(table, kWorkHeldKey, "");
  } else {
    batch.Delete(table, kWorkHeldKey);
  }
  return tables.Write(batch, store::Durability::kSynced);
}

// A service with a full or damaged store still starts, and reports that itself.
void WarnIfWorkUnrecorded(const std::string& list, const absl::Status& recorded) {
  if (recorded.ok()) return;
  Log(LogLevel::kWarning,
      "this program cannot be recorded in a to-do list, so the next start is not checked against it",
      {{"list", list}, {"error", recorded.ToString()}});
}

absl::Status CheckHandlersOfList(const StoredWork& work, const v1::SchemaVersion& program, UndeliverableWork& found) {
  DAYBOOK_ASSIGN_OR_RETURN(const WorkRecord record, WorkRecord::Read(work.tables, work.list, kWorkHandlersKey));
  if (!HasLostWorkType(record.last(), program)) return absl::OkStatus();
  const auto handles = [](const v1::SchemaVersion& version, const v1::SentCall& call) {
    return ListsWorkType(version, call.to(), "") || ListsWorkType(version, call.to(), call.type());
  };
  return work.Visit([&](const StreamId& instance, const InstanceWork& waiting) {
    for (const v1::SentCall& call : waiting.calls) {
      if (handles(record.last(), call) && !handles(program, call)) found.Add(LostCallCause(call), instance);
    }
  });
}

void AddKeptWorkNotes(const ServiceParts& parts, Engine& engine, Host& host) {
  for (const std::string& name : engine.processes().Names()) {
    host.health().AddNote("kept_work." + name,
                          [&engine, name] { return RunnerAccess::DescribeKept(engine.processes(), name); });
  }
  for (const auto& [list, category] : RemovedTodoLists(parts, engine.read_models())) {
    const std::string left = ReadWorkRow(engine.read_models(), list, kWorkLeftKey).value_or(std::nullopt).value_or("0");
    if (left != "0")
      host.health().AddNote("kept_work." + category, [text = DescribeWorkLeft(category, left)] { return text; });
  }
}

}  // namespace

absl::StatusOr<Findings> PlanWaitingWork(const UpgradeCheck& check) {
  const ServiceParts& parts = check.parts;
  store::KeyValue& read_models = *check.read_models;
  UndeliverableWork found(check.accepted);
  const std::vector<std::string> tables = read_models.TableNames();
  for (const ModelPart* const list : RunningTodoLists(parts)) {
    if (std::ranges::count(tables, list->name) == 0 || !HasReadableRecord(read_models, list->name, found)) continue;
    const StoredWork work = {check.logs, read_models, list->name, list->process, InstanceKindOf(parts, *list)};
    found.NoteChecked(list->name, CheckRunningList(work, AcceptedCommandsOf(parts, *list), check.data_dir, found));
    if (const ProcessReach* const held = HeldProcessOf(parts, *list))
      found.NoteChecked(list->name, CheckNewlyHeld(parts, *held, work, check.accepted, found));
  }
  for (const auto& [list, category] : RemovedTodoLists(parts, read_models)) {
    if (HasReadableRecord(read_models, list, found))
      found.NoteChecked(list, CheckRemovedList({check.logs, read_models, list, category}, found));
  }
  CheckDisabledLists(check, found);
  return found.Judge();
}

void RecordWaitingWork(const ServiceParts& parts, const std::vector<store::EventStore*>& logs,
                       store::KeyValue& read_models) {
  for (const ModelPart* const list : RunningTodoLists(parts)) {
    WarnIfWorkUnrecorded(list->name, RecordRunningList(parts, *list, read_models));
  }
  for (const auto& [list, category] : RemovedTodoLists(parts, read_models)) {
    WarnIfWorkUnrecorded(list, RecordRemovedList({logs, read_models, list, category}));
  }
  for (const ModelPart* const list : DisabledTodoLists(parts, read_models, logs, ProcessHasRunOn)) {
    WarnIfWorkUnrecorded(list->name, RecordDisabledList(*list, read_models));
  }
}

Findings PlanHandlers(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                      const std::vector<store::EventStore*>& logs, store::KeyValue& read_models,
                      const std::vector<std::string>& accepted) {
  v1::SchemaVersion program;
  for (const auto& extension : extensions) {
    const JsonEndpoint* const endpoint = JsonEndpointOf(*extension);
    if (endpoint == nullptr) continue;
    v1::StoredType& type = *program.add_types();
    type.set_category(endpoint->to);
    type.set_type(endpoint->request->GetTypeName());
  }
  UndeliverableWork found(accepted);
  for (const ModelPart* const list : RunningTodoLists(parts)) {
    if (std::ranges::count(read_models.TableNames(), list->name) == 0) continue;
    const absl::StatusOr<WorkRecord> record = WorkRecord::Read(read_models, list->name, kWorkHandlersKey);
    if (!record.ok()) continue;  // PlanWaitingWork reports it
    for (const v1::StoredType& handler : record->last().types()) {
      if (!handler.type().empty() || ListsWorkType(program, handler.category(), "")) continue;
      found.Warn(
          absl::StrCat("only a start checks that the call '", handler.category(), "' still has its custom handler"));
      *program.add_types() = handler;
    }
    found.NoteChecked(list->name, CheckHandlersOfList({logs, read_models, list->name, list->process}, program, found));
  }
  return found.Judge();
}

absl::Status CheckAndWatchHandlers(const ServiceParts& parts, const std::vector<std::string>& accepted, Engine& engine,
                                   Host& host) {
  if (!engine.conflict().ok()) return absl::OkStatus();  // nothing can be stored, so extensions may omit their handlers
  const v1::SchemaVersion program = HandledCallsOf(engine);
  std::vector<store::EventStore*> logs;
  for (runtime::Partition* const partition : engine.partitions()) logs.push_back(&partition->store());
  UndeliverableWork found(accepted);
  for (const ModelPart* const list : RunningTodoLists(parts)) {
    if (!HasReadableRecord(engine.read_models(), list->name, found)) continue;
    found.NoteChecked(list->name,
                      CheckHandlersOfList({logs, engine.read_models(), list->name, list->process}, program, found));
  }
  DAYBOOK_RETURN_IF_ERROR(Enforce(found.Judge()));
  for (const ModelPart* const list : RunningTodoLists(parts)) {
    WarnIfWorkUnrecorded(list->name, WorkRecord::Add(program, engine.read_models(), list->name, kWorkHandlersKey));
    // A requested rebuild may have emptied the list since RecordWaitingWork.
    WarnIfWorkUnrecorded(list->name, RecordRunningList(parts, *list, engine.read_models()));
  }
  RunnerAccess::NoteHandlersComplete(engine.processes());
  AddKeptWorkNotes(parts, engine, host);
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
