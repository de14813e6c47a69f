#include "daybook/engine/internal/upgrade/crossing_work.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/held_saga.h"
#include "daybook/engine/internal/upgrade/recent_timers.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/process/internal/saga/saga_machine.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kCrossingsNamedMax = 20;
constexpr std::size_t kFinishedRunsMax = 10'000;
constexpr std::size_t kFoldedStatesMax = 10'000;

struct IntendedCommand {
  enum class Kind : std::uint8_t {
    kStored,
    kPlanned,   // its key may depend on a response, and an earlier step may create its aggregate
    kExecuted,  // owners may have been removed since
  };
  Kind kind;
  Reaction::Command command;
};
using IntendedCommands = std::vector<IntendedCommand>;

void AddIntended(IntendedCommand::Kind kind, const process::SagaStep::Action& action, IntendedCommands& all) {
  const auto* const step = std::get_if<process::SagaStep::Command>(&action);
  if (step == nullptr || !step->send) return;
  Reaction sent;
  step->send(sent);
  for (const Reaction::Command& command : sent.commands()) all.push_back({kind, command});
}

// Calls the user's code.
void AddCommandsOfRun(const SagaPart& saga, const v1::SagaState& state, IntendedCommands& all) {
  using enum IntendedCommand::Kind;
  const process::internal::SagaDefinition definition = saga.definition();
  const std::unique_ptr<Message> data(definition.empty_data->New());
  if (!data->ParseFromString(state.run().data())) return;  // the saga is stuck, and says so
  const bool is_executing = state.phase() == v1::SagaState::PHASE_EXECUTING;
  const bool may_undo = saga.is_cancellable || state.phase() != v1::SagaState::PHASE_COMPLETED;
  for (const process::SagaStep& step : definition.steps(*data)) {
    const bool is_done = std::ranges::count(state.done(), step.name) > 0;
    const bool may_take_effect = is_executing || is_done || state.pending().step() == step.name;
    if (is_executing || is_done) AddIntended(is_done ? kExecuted : kPlanned, step.action, all);
    if (step.undo && may_undo && may_take_effect) AddIntended(kPlanned, *step.undo, all);
  }
  if (!is_executing) return;
  if (const auto report = definition.on_failure(*data, Reject())) AddIntended(kPlanned, *report, all);
}

absl::StatusOr<std::unique_ptr<Message>> FoldStream(store::EventStore& log, const StreamId& stream,
                                                    const StateFold& fold) {
  std::unique_ptr<Message> state;
  for (const auto events = log.ReadStream(stream, Revision(1), store::Direction::kForwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return state;
    if (state == nullptr) state.reset(fold.empty->New());
    DAYBOOK_RETURN_IF_ERROR(fold.add(events->event().type, events->event().data, *state));
  }
}

class CrossingSearch {
 public:
  CrossingSearch(const ServiceParts& parts, const ProcessReach& process, const std::vector<store::EventStore*>& logs)
      : parts_(parts), process_(process), logs_(logs) {
    for (const AggregatePart* const trigger : TriggersOf(parts, process)) starters_.push_back(trigger->category);
  }

  void Check(store::EventStore& log, const StreamId& instance) {
    if (states_.size() > kFoldedStatesMax) states_.clear();
    Guard([&] { return process_.saga ? CheckSaga(log, instance) : CheckOutbox(log, instance); });
  }

  // Call it first, so that an instance with stored and recent timers counts once.
  void FindRecentTimers() {
    if (!process_.outbox) return;
    const auto source = std::ranges::find(parts_.aggregates, process_.outbox->code.source, &AggregatePart::category);
    if (source == parts_.aggregates.end()) return;  // the start refuses such an outbox
    for (std::size_t i = 0; i < logs_.size(); ++i) {
      if (store::IsRemote(*logs_[i])) continue;
      Guard([&]() -> absl::Status {
        DAYBOOK_ASSIGN_OR_RETURN(recent_[logs_[i]], ReadRecentTimers(*process_.outbox, source->upcasters, logs_, i));
        return absl::OkStatus();
      });
    }
  }

  void CheckRemainingTimers() {
    for (auto& [log, timers] : recent_) {
      while (!timers.empty()) Check(*log, StreamId(process_.category, timers.begin()->first));
    }
  }

  Findings Judge(const std::vector<std::string>& accepted) const {
    const std::string name = (process_.saga ? "the saga " : "the outbox ") + process_.category;
    Findings findings;
    if (unchecked_ > 0) {
      const std::string text = absl::StrCat(
          unchecked_, " instances of ", name, " cannot be checked for commands to other clients, which ",
          "this program rejects: ", error_.message(), ". Remove that cause, or declare it with AcrossOwners()");
      // After a stop of the whole cluster, each instance must start before it can reach the others.
      findings.push_back(absl::IsUnavailable(error_) ? Finding{Finding::Action::kWarn, text}
                                                     : RefusalUnlessAccepted(kUncheckedChange, text, accepted));
    }
    if (waiting_.count + finished_.count == 0) return findings;
    std::vector<std::string> groups;
    if (waiting_.count > 0) groups.push_back(waiting_.Describe("waiting"));
    if (finished_.count > 0) groups.push_back(finished_.Describe("finished"));
    const std::string text = absl::StrCat(
        name, " sends commands outside its trigger's client, which this program rejects with CLIENT_NOT_ALLOWED (",
        absl::StrJoin(groups, "; "), "). To keep them, declare it with AcrossOwners()");
    if (std::ranges::count(accepted, process_.category) > 0) {
      findings.push_back({Finding::Action::kWarn, text});
    } else {
      findings.push_back(
          {Finding::Action::kRefuse,
           absl::StrCat(text, ". To reject them, start once with --accept_schema_changes=", process_.category),
           "SCHEMA_INCOMPATIBLE"});
    }
    return findings;
  }

 private:
  struct Instances {
    void Add(const StreamId& instance, const StreamId& target) {
      if (++count <= kCrossingsNamedMax) named.push_back(absl::StrCat(instance.text(), " to ", target.text()));
    }
    std::string Describe(const char* label) const {
      return absl::StrCat(count, " ", label, count > named.size() ? ", such as " : ": ", absl::StrJoin(named, ", "));
    }

    std::size_t count = 0;
    std::vector<std::string> named;
  };

  void Guard(absl::FunctionRef<absl::Status()> check) {
    absl::Status checked;
    checked.Update(runtime::internal::GuardUserCode("Evolve, On or Steps", [&] { checked = check(); }));
    if (checked.ok()) return;
    ++unchecked_;
    if (error_.ok() || !absl::IsUnavailable(checked)) error_ = checked;
  }

  const AggregatePart* AggregateOf(const StreamId& stream) const {
    const auto found = std::ranges::find(parts_.aggregates, stream.category(), &AggregatePart::category);
    return found == parts_.aggregates.end() ? nullptr : &*found;
  }

  // Returns null if the stream has no events. It asks every local log, because an import has not placed it yet.
  absl::StatusOr<const Message*> StateOf(const StreamId& stream) {
    if (const auto known = states_.find(stream.text()); known != states_.end()) return known->second.get();
    const AggregatePart& aggregate = *AggregateOf(stream);
    DAYBOOK_ASSIGN_OR_RETURN(const PartitionId home, runtime::PartitionOf(stream, aggregate.placement, logs_.size()));
    absl::StatusOr<std::unique_ptr<Message>> state = nullptr;
    for (std::size_t i = 0; i < logs_.size() && state.ok() && *state == nullptr; ++i) {
      const bool is_remote = store::IsRemote(*logs_[i]);
      if (is_remote && i != home.value()) continue;
      if (unreachable_.contains(i)) return absl::UnavailableError("a partition cannot be reached");
      state = FoldStream(*logs_[i], stream, aggregate.fold);
      if (is_remote && !state.ok()) unreachable_.insert(i);  // or each instance would wait for it
    }
    DAYBOOK_RETURN_IF_ERROR(state.status());
    return (states_[stream.text()] = *std::move(state)).get();
  }

  // Returns "" if the trigger has no owner, or if its owner is ambiguous.
  absl::StatusOr<std::string> ClientOfRun(const StreamId& instance, const v1::SagaState::Run& run) {
    std::set<std::string> owners;
    for (const RunTrigger& trigger : TriggersOfRun(process_.saga, starters_, instance, run)) {
      DAYBOOK_ASSIGN_OR_RETURN(const Message* const state, StateOf(trigger.stream));
      if (state != nullptr) owners.insert(ClientOf(*state, parts_.owner_field));
    }
    if (owners.empty()) return absl::NotFoundError("the trigger of " + instance.text() + " is not in the log");
    return owners.size() == 1 ? *owners.begin() : "";
  }

  absl::StatusOr<bool> IsRejected(const IntendedCommand& intended, const std::string& client) {
    const auto& [stream, type, payload] = intended.command;
    const AggregatePart* const aggregate = AggregateOf(stream);
    if (aggregate == nullptr || !stream.IsValid()) return false;
    const auto known = std::ranges::find(aggregate->commands, type, &Message::GetTypeName);
    if (known == aggregate->commands.end()) return false;  // PlanWaitingWork reports it
    const std::unique_ptr<Message> command((*known)->New());
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(payload, *command));
    const Caller owner = {.writable = client.empty() ? ClientSet() : ClientSet::Of({client}), .roles = RoleSet::All()};
    const Requirements required = OwnerRuleOf(parts_, stream.category());
    DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, Condition::Bind(required, owner));
    const StateGuard guard = condition.GuardOf(stream.key(), *command);
    if (!guard) return false;
    DAYBOOK_ASSIGN_OR_RETURN(const Message* const stored, StateOf(stream));
    const Message& state = stored != nullptr ? *stored : *aggregate->fold.empty;
    if (guard(state).ok()) return false;
    if (intended.kind == IntendedCommand::Kind::kStored) return true;
    if (intended.kind == IntendedCommand::Kind::kExecuted) {
      return !client.empty() && !ClientOf(state, parts_.owner_field).empty();
    }
    return stored != nullptr || !ClientOf(*command, parts_.owner_field).empty();
  }

  // Counts an instance once, as waiting if it can.
  absl::Status CheckCommands(const StreamId& instance, const v1::SagaState::Run& run, IntendedCommands commands) {
    if (commands.empty()) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(const std::string client, ClientOfRun(instance, run));
    std::ranges::stable_sort(commands, {}, &IntendedCommand::kind);
    for (const IntendedCommand& intended : commands) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool is_rejected, IsRejected(intended, client));
      if (!is_rejected) continue;
      (intended.kind == IntendedCommand::Kind::kExecuted ? finished_ : waiting_).Add(instance, intended.command.stream);
      break;
    }
    return absl::OkStatus();
  }

  static absl::StatusOr<IntendedCommands> StoredCommandsOf(store::EventStore& log, const StreamId& instance,
                                                           process::internal::InstanceKind kind) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto work, process::internal::ReadInstanceWork(log, instance, kind));
    IntendedCommands commands;
    for (const v1::SentCommand& sent : work.commands) {
      const StreamId stream = StreamId::Parse(sent.stream()).value_or(StreamId());
      commands.push_back({IntendedCommand::Kind::kStored, {stream, sent.type(), sent.payload()}});
    }
    return commands;
  }

  absl::Status CheckOutbox(store::EventStore& log, const StreamId& instance) {
    const auto recent = recent_[&log].extract(std::string(instance.key()));
    DAYBOOK_ASSIGN_OR_RETURN(IntendedCommands commands,
                             StoredCommandsOf(log, instance, process::internal::InstanceKind::kOutbox));
    if (!recent.empty()) {
      for (const Outgoing::Action& timer : recent.mapped()) {
        commands.push_back({IntendedCommand::Kind::kStored, {timer.stream, timer.type, timer.payload}});
      }
    }
    return CheckCommands(instance, {}, std::move(commands));
  }

  absl::Status CheckSaga(store::EventStore& log, const StreamId& instance) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto folded, FoldStream(log, instance, AggregateOf(instance)->fold));
    if (folded == nullptr) return absl::OkStatus();  // it is in another log
    const auto& stored = static_cast<const v1::ProcessState&>(*folded);
    if (stored.status() == v1::ProcessState::STATUS_ENDED && ++ended_ > kFinishedRunsMax) return absl::OkStatus();
    v1::SagaState state;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(stored.state(), state));
    if (!state.has_run()) return absl::OkStatus();
    IntendedCommands commands;
    if (!stored.waiting().empty()) {
      DAYBOOK_ASSIGN_OR_RETURN(commands, StoredCommandsOf(log, instance, process::internal::InstanceKind::kProcess));
    }
    AddCommandsOfRun(*process_.saga, state, commands);
    const std::size_t counted = waiting_.count;
    DAYBOOK_RETURN_IF_ERROR(CheckCommands(instance, state.run(), std::move(commands)));
    if (!state.has_next_run() || waiting_.count > counted) return absl::OkStatus();
    v1::SagaState next;
    next.set_phase(v1::SagaState::PHASE_EXECUTING);
    *next.mutable_run() = state.next_run();
    IntendedCommands later;
    AddCommandsOfRun(*process_.saga, next, later);
    return CheckCommands(instance, next.run(), std::move(later));
  }

  const ServiceParts& parts_;
  const ProcessReach& process_;
  const std::vector<store::EventStore*>& logs_;
  std::vector<std::string> starters_;

  std::map<std::string, std::unique_ptr<Message>> states_;  // by stream
  std::set<std::size_t> unreachable_;                       // partitions
  std::map<store::EventStore*, TimersByKey> recent_;        // not checked yet
  Instances waiting_;
  Instances finished_;
  std::size_t ended_ = 0;
  std::size_t unchecked_ = 0;
  absl::Status error_;  // of an unchecked instance; kUnavailable only if all have that cause
};

}  // namespace

absl::StatusOr<Findings> PlanCrossingWork(const ServiceParts& parts, const ProcessReach& process,
                                          const StoredWork& work, const std::vector<std::string>& accepted) {
  CrossingSearch search(parts, process, work.logs);
  search.FindRecentTimers();
  DAYBOOK_RETURN_IF_ERROR(
      work.VisitInstances([&](store::EventStore& log, const StreamId& instance) { search.Check(log, instance); }));
  search.CheckRemainingTimers();
  return search.Judge(accepted);
}

}  // namespace daybook::app::internal
