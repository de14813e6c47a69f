#include "archive/replay.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "archive/selection.h"
#include "daybook/base/clock.h"

namespace archive {
namespace {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reject;
using daybook::Unchanged;

// Returns "" if the request is valid.
std::string ProblemIn(const v1::StartReplay& request) {
  if (!IsTopicName(request.topic())) return "topic must have 1 to 249 letters, digits, dots, _ or -.";
  if (request.topic().ends_with(".dlq")) return "topic must not be a dead-letter topic.";
  if (request.per_second() < 1 || request.per_second() > 1'000'000) return "per_second must be 1 to 1000000.";
  return std::string(Selection::Parse(request).status().message());
}

Reject EndedOrUnknown(const Replay::State& state) {
  if (!state.has_request()) return {Code::kNotFound, "NO_SUCH_REPLAY", "No replay has this id. See GET /replays."};
  return {Code::kFailedPrecondition, "REPLAY_ENDED", "The replay has ended. To send more, start another one."};
}

}  // namespace

bool IsTopicName(std::string_view name) {
  const auto is_allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-'; };
  return !name.empty() && name.size() <= 249 && std::ranges::all_of(name, is_allowed);
}

void Replay::Evolve(State& state, const v1::ReplayRequested& event) {
  state.set_status(State::STATUS_QUEUED);
  *state.mutable_request() = event.request();
  state.set_requested_by(event.requested_by());
  state.set_requested_at(event.requested_at());
}

void Replay::Evolve(State& state, const v1::ReplayProgressed& event) {
  *state.mutable_progress() = event.progress();
  if (IsActive(state)) state.set_status(State::STATUS_RUNNING);
}

void Replay::Evolve(State& state, const v1::ReplayResumed& /*event*/) {
  state.set_status(State::STATUS_QUEUED);
  state.mutable_progress()->clear_error();
}

void Replay::Evolve(State& state, const v1::ReplayCancelled& event) {
  state.set_status(State::STATUS_CANCELLED);
  state.set_cancelled_by(event.cancelled_by());
}

Replay::Decision Replay::Decide(const State& state, const v1::StartReplay& command, const Context& context) {
  if (state.has_request()) {
    if (state.request().SerializeAsString() == command.SerializeAsString()) return Unchanged{};
    return Reject{Code::kAlreadyExists, "REPLAY_EXISTS", "Another replay has this id. Choose a new id."};
  }
  if (const std::string problem = ProblemIn(command); !problem.empty()) {
    return Reject{Code::kInvalidArgument, "VALIDATION_FAILED", problem};
  }
  v1::ReplayRequested requested;
  *requested.mutable_request() = command;
  requested.set_requested_by(context.actor);
  requested.set_requested_at(daybook::FormatTimestamp(context.now));
  return Emit(requested);
}

Replay::Decision Replay::Decide(const State& state, const v1::CancelReplay& /*command*/, const Context& context) {
  if (state.status() == State::STATUS_CANCELLED) return Unchanged{};
  if (!state.has_request() || state.status() == State::STATUS_FINISHED) return EndedOrUnknown(state);
  v1::ReplayCancelled cancelled;
  cancelled.set_cancelled_by(context.actor);
  return Emit(cancelled);
}

Replay::Decision Replay::Decide(const State& state, const v1::ResumeReplay& /*command*/, const Context& /*context*/) {
  if (IsActive(state)) return Unchanged{};
  if (state.status() != State::STATUS_FAILED) return EndedOrUnknown(state);
  return Emit(v1::ReplayResumed());
}

Replay::Decision Replay::Decide(const State& state, const v1::ReportProgress& command, const Context& /*context*/) {
  const v1::Progress& progress = command.progress();
  v1::ReplayProgressed progressed;
  *progressed.mutable_progress() = progress;
  if (!IsActive(state)) return Emit(progressed);  // what it had sent until it was cancelled
  if (command.failed()) return Emit(progressed, v1::ReplayFailed());
  if (progress.error().empty() && progress.position() == progress.end()) return Emit(progressed, v1::ReplayFinished());
  const bool is_still_delayed = !progress.error().empty() && !state.progress().error().empty();
  if (is_still_delayed && progress.position() == state.progress().position()) return Unchanged{};
  return Emit(progressed);
}

}  // namespace archive
