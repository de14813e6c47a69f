#include "daybook/erasure/internal/erased_instance.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/pending_work.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/v1/process.pb.h"

namespace daybook::erasure::internal {
namespace {

bool HasPersonalValues(const google::protobuf::Message* type, const std::string& bytes) {
  return type != nullptr && codec::internal::HasPersonalValues(std::string(type->GetTypeName()), bytes);
}

template <class Requests>
bool HavePersonalValues(const Requests& requests) {
  return std::any_of(requests.begin(), requests.end(), [](const auto& request) {
    return codec::internal::HasPersonalValues(request.type(), request.payload());
  });
}

// Folds an instance's events, and finds the first one whose state and payloads may stay.
struct InstanceFold {
  bool is_running() const { return state.status() == v1::ProcessState::STATUS_RUNNING; }

  absl::Status Add(const store::EventView& event) {
    if (event.type != codec::TypeName<v1::ProcessAdvanced>()) return absl::OkStatus();
    v1::ProcessAdvanced step;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
    if (step.has_erasure()) last_erasure = event.revision;
    has_personal_values = has_personal_values || HasPersonalValues(process.fold.instance_state, step.state()) ||
                          HavePersonalValues(step.commands()) || HavePersonalValues(step.calls());
    const bool sets_state = step.error().empty() && !step.ignored();
    const LogPlace input = Unpack(step.position());
    if (!boundary && input.partition == erased.partition && input.position >= erased.position) {
      boundary = event.revision;
      if (is_running() && (input != erased || !sets_state)) unaware_state = state.state();
    }
    DAYBOOK_RETURN_IF_ERROR(process.fold.add(event.type, event.data, state));
    if (sets_state) current = event.revision;
    if (boundary && !is_running()) {
      boundary = event.revision.Next();
      unaware_state.clear();
    }
    return absl::OkStatus();
  }

  const AggregatePart& process;
  const LogPlace erased;
  v1::ProcessState state = {};
  Revision last_erasure = {};             // of a saga or an outbox: the last event that took a ProcessErasure
  bool has_personal_values = false;       // in any state or payload
  std::optional<Revision> boundary = {};  // set once the instance has reached the erasing event
  Revision current = {};                  // of the event that set the current state
  std::string unaware_state = {};         // of a run that has missed the erasing event, and continues
};

absl::Status InspectSaga(const app::Engine& engine, const StreamId& instance, const Exposure& exposure,
                         const ErasureNote& erasure, const InstanceFold& fold, ErasedInstance& found) {
  if (std::ranges::count(app::internal::EngineCore::Of(engine).disabled_processes(), instance.category()) > 0 &&
      !process::internal::IsTaken(fold.state, Pack(exposure.last_input))) {
    return absl::UnavailableError(absl::StrCat("the saga ", instance.text(),
                                               " is turned off, and has not handled the stream's events. Turn it on"));
  }
  found.needs_command = fold.state.status() != v1::ProcessState::STATUS_UNSPECIFIED &&
                        !process::internal::HasTakenErasure(fold.state, erasure.stream(), erasure.revision());
  found.boundary = fold.last_erasure;
  return absl::OkStatus();
}

absl::Status InspectOtherProcess(const StreamId& instance, const Exposure& exposure, const InstanceFold& fold,
                                 ErasedInstance& found) {
  if (found.head.revision == Revision() || (!exposure.ends_with_erasure && !fold.has_personal_values)) {
    return absl::OkStatus();
  }
  const bool is_unaware = !fold.boundary && fold.is_running();
  if (HasPersonalValues(fold.process.fold.instance_state, is_unaware ? fold.state.state() : fold.unaware_state)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the process ", instance.text(), " has personal data in its state, and has not handled the erasing event. ",
        "The erasure continues when the process has ended. If it is turned off, turn it on. If it does not route ",
        "the erasing event, add that route for later erasures"));
  }
  if (!fold.is_running() && fold.state.waiting_size() > 0) {  // the response would store the last state again
    return absl::UnavailableError(absl::StrCat("the process ", instance.text(), " is waiting for a command's outcome"));
  }
  found.boundary = fold.boundary.value_or(found.head.revision.Next());
  if (fold.is_running()) found.current = fold.current;
  return absl::OkStatus();
}

bool IsOutbox(const AggregatePart& process) {
  return process.fold.instance_state == &v1::OutboxState::default_instance();
}

}  // namespace

// An instance takes a stream's events in order, so only the last one matters. It may never have been an input.
absl::Status CheckNoInputWaits(app::Engine& engine, const StreamId& instance, const Exposure& exposure) {
  if (IsOutbox(*exposure.process)) {  // it needs the original values of the events that it reads again
    store::EventStore& log = app::internal::EngineCore::Of(engine).raw_log(exposure.last_input.partition);
    return process::internal::CheckOutboxHasPassed(log, instance.category(), exposure.last_input.position);
  }
  const std::string list = absl::StrCat(ToAbsl(process::kTodoListPrefix), ToAbsl(instance.category()));
  for (const std::string& name : {list, list + ".now"}) {
    const absl::StatusOr<projection::ReadModel> todo = engine.models().Model(name);
    if (!todo.ok()) continue;
    const bool is_complete = !engine.has_whole_log() || !projection::internal::LacksLocalRows(*todo);
    const bool is_listed = is_complete && engine.models().Pending({name}, LogPlaces{exposure.last_input}).empty();
    DAYBOOK_ASSIGN_OR_RETURN(const bool waiting, process::internal::HasInput(*todo, exposure.last_input));
    if (is_listed && !waiting) continue;
    return absl::UnavailableError(
        absl::StrCat("the process ", instance.text(), " has not handled the stream's events"));
  }
  return absl::OkStatus();
}

absl::StatusOr<ErasedInstance> InspectInstance(app::Engine& engine, const std::vector<store::EventStore*>& logs,
                                               const StreamId& instance, const Exposure& exposure,
                                               const ErasureNote& erasure) {
  auto* const source = store::MovableLog::Of(*logs[exposure.last_input.partition.value()]);
  const bool has_local_inputs = source == nullptr || (source->replica() != nullptr && source->has_settled_readers());
  DAYBOOK_RETURN_IF_ERROR(CheckNoInputWaits(engine, instance, exposure));
  ErasedInstance found;
  DAYBOOK_ASSIGN_OR_RETURN(found.partition, engine.partition().PartitionOf(instance));
  store::EventStore& log = *logs[found.partition.value()];
  DAYBOOK_ASSIGN_OR_RETURN(found.head, log.Head(instance));
  InstanceFold fold = {*exposure.process, exposure.ends_with_erasure ? exposure.last_input : PlaceOf(erasure)};
  DAYBOOK_RETURN_IF_ERROR(
      VisitStream(log, instance, found.head.revision, [&](const store::EventView& event) { return fold.Add(event); }));
  for (const v1::SentCommand& command : fold.state.waiting()) found.unanswered.insert(command.id());
  for (const v1::SentCall& call : fold.state.calls()) found.unanswered.insert(call.id());
  if (IsOutbox(*exposure.process)) {
    found.boundary = fold.last_erasure;
    return found;
  }
  found.may_lack_input = !has_local_inputs && found.partition == exposure.last_input.partition &&
                         !process::internal::IsTaken(fold.state, Pack(exposure.last_input));
  DAYBOOK_RETURN_IF_ERROR(IsSaga(*exposure.process) ? InspectSaga(engine, instance, exposure, erasure, fold, found)
                                                    : InspectOtherProcess(instance, exposure, fold, found));
  return found;
}

}  // namespace daybook::erasure::internal
