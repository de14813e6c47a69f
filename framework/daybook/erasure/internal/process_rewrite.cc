// A process instance stores its states and payloads as opaque bytes, so they are removed whole.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/codec/message_codec.h"
#include "daybook/erasure/internal/rewrite.h"
#include "daybook/v1/process.pb.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::erasure::internal {
namespace {

bool HasPersonalValues(const Message* type, const std::string& bytes) {
  if (type == nullptr) return false;
  const std::unique_ptr<Message> message(type->New());
  return message->ParseFromString(bytes) && codec::internal::ErasePersonalFields(*message);
}

bool StateHasPersonalValues(const AggregatePart& process, const std::string& state) {
  if (process.fold.saga_data == nullptr) return HasPersonalValues(process.fold.instance_state, state);
  v1::SagaState saga;
  return saga.ParseFromString(state) && (HasPersonalValues(process.fold.saga_data, saga.run().data()) ||
                                         HasPersonalValues(process.fold.saga_data, saga.next_run().data()));
}

// Folds an instance's events, and finds the first one whose state and payloads may stay.
struct InstanceFold {
  bool is_running() const { return state.status() == v1::ProcessState::STATUS_RUNNING; }

  absl::Status Add(const store::EventView& event) {
    v1::ProcessAdvanced step;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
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
  std::optional<Revision> boundary = {};  // set once the instance has reached the erasing event
  Revision current = {};                  // of the event that set the current state
  std::string unaware_state = {};         // of a run that has missed the erasing event, and continues
};

template <class Requests>
absl::Status ClearPayloads(Requests& requests, const std::set<std::string>& unanswered) {
  for (auto& request : requests) {
    if (unanswered.contains(request.id())) {
      return absl::UnavailableError(absl::StrCat("the process is waiting for the response to ", request.type()));
    }
    request.clear_payload();
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<StreamId>> ProcessesOf(const std::vector<store::EventStore*>& logs, const Rules& rules,
                                                  const AggregatePart& aggregate, const ErasureNote& erasure) {
  const std::unique_ptr<store::EventCursor> cursor = logs[erasure.partition()]->ReadAll(Position(erasure.position()));
  DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, cursor->Next());
  if (!has_event) return absl::DataLossError("the erasing event is missing");
  const store::EventView& stored = cursor->event();
  DAYBOOK_ASSIGN_OR_RETURN(const auto events, Decode(aggregate, stored.type, stored.data));
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(stored.envelope));
  const process::internal::InputOrigin origin = {StreamId::Parse(stored.stream).value_or(StreamId()), stored.revision,
                                                 PlaceOf(erasure), metadata};
  std::vector<StreamId> instances;
  for (const AggregatePart& process : rules.aggregates()) {
    if (process.process_inputs == nullptr) continue;
    for (const auto& input : process.process_inputs()) {
      const auto event = std::ranges::find(events, input->type(), [](const auto& one) { return one->GetTypeName(); });
      if (event == events.end() || !input->Parse((*event)->SerializeAsString())) continue;
      const Route route = input->RouteOf(origin, static_cast<std::uint32_t>(logs.size()));
      if (route.verb() != Route::Verb::kIgnore) instances.emplace_back(process.category, route.process_key());
    }
  }
  return instances;
}

absl::StatusOr<Rewrite> PlanProcess(store::EventStore& log, const AggregatePart& process, const StreamId& instance,
                                    LogPlace erased, const store::StreamHead& head, const Rewrite& planned) {
  const auto visit_steps = [&](Revision last, absl::FunctionRef<absl::Status(const store::EventView&)> visit) {
    return VisitStream(log, instance, last, [&](store::EventView event) {
      const auto replaced = planned.events.find(event.position);
      if (replaced != planned.events.end()) event.data = replaced->second.data;
      return event.type == codec::TypeName<v1::ProcessAdvanced>() ? visit(event) : absl::OkStatus();
    });
  };
  InstanceFold fold = {process, erased};
  DAYBOOK_RETURN_IF_ERROR(visit_steps(head.revision, [&](const store::EventView& event) { return fold.Add(event); }));
  if (!fold.boundary && fold.is_running()) fold.unaware_state = fold.state.state();
  if (StateHasPersonalValues(process, fold.unaware_state)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the process ", instance.text(), " has personal data in its state, and has not handled the erasing ",
        "event. The erasure continues when the process has ended. If it is turned off, turn it on"));
  }
  if (!fold.is_running() && fold.state.waiting_size() > 0) {  // the response would store the last state again
    return absl::UnavailableError(absl::StrCat("the process ", instance.text(), " is waiting for a command's outcome"));
  }
  std::set<std::string> unanswered;
  for (const v1::SentCommand& command : fold.state.waiting()) unanswered.insert(command.id());
  for (const v1::SentCall& call : fold.state.calls()) unanswered.insert(call.id());
  const Revision boundary = fold.boundary.value_or(head.revision.Next());
  Rewrite rewrite;
  rewrite.snapshots[instance.text()] = boundary;
  DAYBOOK_RETURN_IF_ERROR(visit_steps(Revision(boundary.value() - 1), [&](const store::EventView& event) {
    v1::ProcessAdvanced step;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
    if (!fold.is_running() || event.revision != fold.current) step.clear_state();
    DAYBOOK_RETURN_IF_ERROR(ClearPayloads(*step.mutable_commands(), unanswered));
    DAYBOOK_RETURN_IF_ERROR(ClearPayloads(*step.mutable_calls(), unanswered));
    if (step.ByteSizeLong() == event.data.size()) return absl::OkStatus();
    rewrite.events[event.position] = {std::string(event.type), codec::SerializeDeterministically(step)};
    return absl::OkStatus();
  }));
  return rewrite;
}

}  // namespace daybook::erasure::internal
