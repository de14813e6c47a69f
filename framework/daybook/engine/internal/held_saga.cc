#include "daybook/engine/internal/held_saga.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/access/access_rules.h"
#include "daybook/app/internal/access/policy.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/runtime/internal/load_state.h"
#include "daybook/v1/process.pb.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::app::internal {
namespace {

// The saga must not take such an error for a rejection.
absl::Status HeldCommandWaits(const absl::Status& cause) {
  return absl::UnavailableError(absl::StrCat("the trigger's client cannot be checked yet: ", cause.message()));
}

// A guard is asked before the command's id is looked up. If an owner has changed since an earlier attempt, the guard
// therefore refuses a command that has taken effect.
absl::StatusOr<runtime::CommandOutcome> EarlierOutcomeOrRefusal(Engine& engine, const StreamId& saga,
                                                                const StreamId& target, CommandId id) {
  const absl::StatusOr<PartitionId> partition = engine.partition().PartitionOf(target);
  if (!partition.ok()) return HeldCommandWaits(partition.status());
  absl::StatusOr<runtime::CommandOutcome> earlier = engine.FindOutcome(*partition, id);
  if (earlier.ok()) return earlier;
  if (!absl::IsNotFound(earlier.status())) return HeldCommandWaits(earlier.status());
  Log(LogLevel::kWarning,
      "the command of a saga or timer is rejected, because its aggregate does not belong to the trigger's client. If "
      "it "
      "must reach other clients, declare the saga or outbox with AcrossOwners()",
      {{"saga", saga.text()}, {"aggregate", target.text()}});
  return WithReason(absl::PermissionDeniedError("The aggregate belongs to another client, or it does not exist."),
                    "CLIENT_NOT_ALLOWED");
}

// A ProcessRunner::CommandSender.
class HeldSender {
 public:
  // `saga` is nullopt for an outbox.
  // `starters` has the default state of each aggregate that can trigger it, by category.
  HeldSender(Engine& engine, std::optional<SagaPart> saga, std::map<std::string, const Message*> starters)
      : engine_(engine), saga_(std::move(saga)), starters_(std::move(starters)) {}

  absl::Status operator()(const StreamId& process, const bus::BusCommand& command, runtime::CommandOptions options,
                          runtime::OutcomeHandler done) const {
    const absl::StatusOr<ClientSet> client = ClientOfRun(process);
    if (!client.ok()) {
      done(HeldCommandWaits(client.status()));
      return absl::OkStatus();
    }
    const Caller owner = {.readable = *client, .writable = *client, .roles = RoleSet::All()};
    options.rights = RightsOf(owner);
    DAYBOOK_ASSIGN_OR_RETURN(
        const Condition condition,
        Condition::Bind(EngineCore::Of(engine_).access().OwnerRuleOf(command.stream.category()), owner));
    const auto guard_of = [&](const Message& parsed) { return condition.GuardOf(command.stream.key(), parsed); };
    auto decided = [&engine = engine_, process, target = command.stream, id = options.id,
                    done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
      if (ReasonOf(outcome.status()) != "CLIENT_NOT_ALLOWED") return done(std::move(outcome));
      done(EarlierOutcomeOrRefusal(engine, process, target, id));
    };
    return engine_.router().ExecuteGuarded(command, std::move(options), guard_of, std::move(decided));
  }

 private:
  // Also loads a state that a restore withholds, because the held command may be the one that repeats the erasure.
  // Such a state has no personal values.
  absl::StatusOr<std::unique_ptr<Message>> Load(const StreamId& stream, const Message& empty) const {
    CommandHandler& command_handler = EngineCore::Of(engine_).command_handler(stream.category());
    absl::StatusOr<std::unique_ptr<Message>> state = command_handler.Load(stream.key());
    if (ReasonOf(state.status()) != "ERASURES_MISSING" || command_handler.ops() == nullptr) return state;
    DAYBOOK_ASSIGN_OR_RETURN(const auto loaded,
                             runtime::internal::LoadState(engine_.store(), *command_handler.ops(), stream));
    std::unique_ptr<Message> withheld(empty.New());
    if (!withheld->ParseFromString(command_handler.ops()->SerializeState(*loaded.state))) return state;
    return withheld;
  }

  absl::StatusOr<std::vector<RunTrigger>> TriggersOf(const StreamId& process) const {
    v1::SagaState state;
    if (saga_) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto instance, Load(process, v1::ProcessState::default_instance()));
      if (!state.ParseFromString(static_cast<const v1::ProcessState&>(*instance).state())) {
        return absl::DataLossError("its state is damaged");
      }
    }
    std::vector<std::string> categories;
    for (const auto& [category, empty] : starters_) categories.push_back(category);
    return TriggersOfRun(saga_, categories, process, state.run());
  }

  // Returns no client if the trigger has no owner, or if its owner is ambiguous.
  absl::StatusOr<ClientSet> ClientOfRun(const StreamId& process) const {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<RunTrigger> triggers, TriggersOf(process));
    std::set<std::string> owners;
    for (const auto& [stream, revision] : triggers) {
      DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, engine_.store().Head(stream));
      if (head.revision < revision) continue;
      DAYBOOK_ASSIGN_OR_RETURN(const auto state, Load(stream, *starters_.at(std::string(stream.category()))));
      const std::string owner =
          ClientOf(*state, EngineCore::Of(engine_).access().OwnerRuleOf(stream.category()).owner_field);
      // The owner may be a personal value that is withheld. The command must then wait, and not be rejected.
      if (owner.empty())
        DAYBOOK_RETURN_IF_ERROR(EngineCore::Of(engine_).command_handler(stream.category()).Load(stream.key()).status());
      owners.insert(owner);
    }
    if (owners.empty() && !triggers.empty()) return absl::UnavailableError("this replica lacks the saga's trigger");
    if (owners.size() != 1 || owners.contains("")) return ClientSet();
    return ClientSet::Of({*owners.begin()});
  }

  Engine& engine_;
  std::optional<SagaPart> saga_;
  std::map<std::string, const Message*> starters_;
};

}  // namespace

void HoldProcesses(const ServiceParts& parts, Engine& engine) {
  for (const ProcessReach& process : parts.reaches) {
    if (!IsHeld(parts, process)) continue;
    std::map<std::string, const Message*> starters;
    for (const AggregatePart* const one : TriggersOf(parts, process)) starters[one->category] = one->fold.empty;
    engine.processes().SendCommandsThrough(process.category, HeldSender(engine, process.saga, std::move(starters)));
  }
}

std::vector<RunTrigger> TriggersOfRun(const std::optional<SagaPart>& saga, const std::vector<std::string>& starters,
                                      const StreamId& instance, const v1::SagaState::Run& run) {
  std::string_view key = instance.key();
  if (saga && !saga->is_cancellable) key = key.substr(0, key.rfind('/'));
  std::vector<RunTrigger> triggers;
  for (const std::string& category : starters) {
    if (run.sources().empty()) {
      triggers.push_back({StreamId(category, key), Revision(1)});
    } else if (const auto& source = run.sources(0); source.stream().starts_with(category + "/")) {
      triggers.push_back(
          {StreamId(category, source.stream().substr(category.size() + 1)), Revision(source.revision())});
    }
  }
  return triggers;
}

}  // namespace daybook::app::internal
