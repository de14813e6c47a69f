#include "daybook/process/internal/saga/saga_commands.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/internal/advance.h"

namespace daybook::process::internal {
namespace {

constexpr std::size_t kNoteBytesMax = 1000;

std::string ActionName(const std::string& step, bool is_undo) {
  return absl::StrCat(is_undo ? "the undo of '" : "the step '", step, "'");
}

std::optional<Reject> CheckVerdict(const v1::ProcessResolution& resolution, const v1::SagaState& state) {
  const auto invalid = [](std::string message) {
    return Reject{Code::kInvalidArgument, "BAD_RESOLUTION", std::move(message), {}};
  };
  const bool is_done = resolution.outcome() == v1::ProcessResolution::OUTCOME_DONE;
  if (!is_done && resolution.outcome() != v1::ProcessResolution::OUTCOME_FAILED) {
    return invalid("Say whether the step is done or has failed.");
  }
  if (resolution.note().size() > kNoteBytesMax) return invalid("The note may have at most 1,000 bytes.");
  if (!resolution.response_type().empty() && (!is_done || state.pending().call().empty())) {
    return invalid("Only a call that is marked as done can have a response. Leave the response out.");
  }
  return std::nullopt;
}

// A step that is marked as done must not fail instead.
std::optional<Reject> CheckResponse(const SagaDefinition& saga, const v1::ProcessResolution& resolution,
                                    const v1::SagaState& state) {
  const std::unique_ptr<google::protobuf::Message> data(saga.empty_data->New());
  if (resolution.response_type().empty() || !data->ParseFromString(state.run().data())) return std::nullopt;
  const std::optional<Reject> rejection =
      saga.on_response(*data, {state.pending().call(), resolution.response_type(), resolution.response(), nullptr});
  if (!rejection) return std::nullopt;
  return Reject{Code::kInvalidArgument,
                "BAD_RESOLUTION",
                absl::StrCat("The saga rejects this response with ", rejection->reason,
                             ". Correct it, or mark the step as failed."),
                {}};
}

std::optional<Reject> CheckPending(const v1::ProcessResolution& resolution, const v1::ProcessState& process,
                                   const v1::SagaState& state) {
  const auto refuse = [](std::string reason, std::string message) {
    return Reject{Code::kFailedPrecondition, std::move(reason), std::move(message), {}};
  };
  const v1::SagaState::Pending& pending = state.pending();
  if (process.status() != v1::ProcessState::STATUS_RUNNING || !state.has_pending()) {
    return refuse("NO_PENDING_STEP", state.stuck().empty()
                                         ? "This saga has no pending step. Check its key and its phase."
                                         : "This saga cannot choose its next step. Correct its Steps, and retry it.");
  }
  if (pending.step() != resolution.step() || pending.is_undo() != resolution.is_undo()) {
    return refuse("OTHER_STEP_PENDING",
                  absl::StrCat("This saga waits for ", ActionName(pending.step(), pending.is_undo()), ", not for ",
                               ActionName(resolution.step(), resolution.is_undo()), ". Look at it again."));
  }
  if (process.waiting_size() > 0) {
    return refuse("COMMAND_IN_FLIGHT",
                  "A command of this saga has no outcome yet, and cannot be withdrawn. Try again shortly. If the "
                  "command keeps failing, correct the aggregate that it goes to.");
  }
  return std::nullopt;
}

ProcessDecision DecideVerdict(const std::optional<SagaDefinition>& saga, const v1::ProcessState& process,
                              const v1::ProcessResolution& resolution, const Context& context) {
  v1::SagaState state;
  if (!saga || !state.ParseFromString(process.state())) {
    return Reject{
        Code::kFailedPrecondition, "NOT_A_SAGA", "Only a saga has steps to mark. Retry this process instead.", {}};
  }
  if (std::optional<Reject> refusal = CheckPending(resolution, process, state)) return *std::move(refusal);
  if (std::optional<Reject> refusal = CheckVerdict(resolution, state)) return *std::move(refusal);
  if (std::optional<Reject> refusal = CheckResponse(*saga, resolution, state)) return *std::move(refusal);
  Reaction reaction(context.stream.key());
  SagaMachine(*saga, state, reaction).Resolve(resolution);
  v1::ProcessAdvanced advanced = Advance(process, reaction, CauseOf(process), resolution.wall_us(), context);
  advanced.set_state(state.SerializeAsString());
  v1::ProcessResolution& stored = *advanced.mutable_resolution();
  stored = resolution;
  stored.clear_response();
  stored.clear_wall_us();
  if (process.erasures_size() > 0) stored.clear_note();  // it may name the person, and no later sweep would remove it
  return Emit(std::move(advanced));
}

ProcessDecision DecideErasure(const std::optional<SagaDefinition>& saga, const v1::ProcessState& process,
                              const v1::ProcessErasure& erasure, const Context& context) {
  if (!saga || process.status() == v1::ProcessState::STATUS_UNSPECIFIED ||
      HasTakenErasure(process, erasure.stream(), erasure.revision())) {
    return Unchanged{};
  }
  v1::SagaState state;
  if (!state.ParseFromString(process.state())) state.Clear();
  const bool runs = process.status() == v1::ProcessState::STATUS_RUNNING;
  if (!runs) state.clear_pending();  // a class that derives from Saga may have ended it early
  Reaction reaction(context.stream.key());
  SagaMachine(*saga, state, reaction).Erase(erasure);
  v1::ProcessAdvanced advanced;
  if (runs) advanced = Advance(process, reaction, CauseOf(process), erasure.wall_us(), context);
  advanced.set_state(state.SerializeAsString());
  *advanced.mutable_erasure() = erasure;
  advanced.mutable_erasure()->clear_wall_us();
  return Emit(std::move(advanced));
}

}  // namespace

ProcessDecision DecideSagaCommand(const std::optional<SagaDefinition>& saga, const v1::ProcessState& process,
                                  const v1::ProcessInput& input, const Context& context) {
  if (input.type() == codec::TypeName<v1::ProcessErasure>()) {
    v1::ProcessErasure erasure;
    if (erasure.ParseFromString(input.event())) return DecideErasure(saga, process, erasure, context);
  } else {
    v1::ProcessResolution verdict;
    if (verdict.ParseFromString(input.event())) return DecideVerdict(saga, process, verdict, context);
  }
  return Reject{Code::kInvalidArgument, "BAD_RESOLUTION", absl::StrCat("This is not a valid ", input.type(), "."), {}};
}

}  // namespace daybook::process::internal
