#include "beneficiary/migration/write_back/write_back.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "beneficiary/commands/v1/commands.pb.h"

namespace beneficiary {

using daybook::CallAnswered;
using daybook::DeadlineReached;
using daybook::Reaction;
using daybook::Recorded;
using daybook::Route;
using write_back::v1::Answer;
using write_back::v1::Decision;
using write_back::v1::Refusal;

namespace {

constexpr std::string_view kAsk = "ask";  // the deadline
// The handlers compare with what BOS or the operator already has, so they send no idempotency key.
constexpr std::string_view kStep = "write back";
constexpr std::chrono::milliseconds kPause{100};
constexpr std::chrono::microseconds kPauseMax = std::chrono::seconds(30);
constexpr int kRejectionsMax = 8;  // they take 13 seconds

void Ask(write_back::v1::State& state, Reaction& out) {
  state.clear_next_since_us();
  state.clear_parked();
  write_back::v1::Question question;
  question.set_tries(state.tries());
  question.set_since_us(state.since_us());
  question.set_written_revision(state.written_revision());
  question.set_legacy_id(state.legacy_id());
  question.set_set_aside(state.set_aside());
  question.set_follows_unanswered(state.follows_unanswered());
  out.Call(WriteBack::kBos, question, kStep);
}

void Begin(std::int64_t since_us, write_back::v1::State& state, Reaction& out) {
  state.set_writing(true);
  state.set_tries(0);
  state.clear_rejections();
  state.set_since_us(since_us);
  Ask(state, out);
}

// What keeps BOS from having the change. All answers without a result are the same trouble, whatever their reason.
enum class Trouble { kNoResult, kNotBackYet, kConflict, kGone, kNone };

Trouble TroubleOf(const Answer& answer) {
  if (answer.result() == Answer::RESULT_CONFLICT) return Trouble::kConflict;
  if (answer.result() == Answer::RESULT_GONE) return Trouble::kGone;
  if (answer.result() != Answer::RESULT_UNSPECIFIED) return Trouble::kNone;
  return answer.reason() == WriteBack::kNotBackYet ? Trouble::kNotBackYet : Trouble::kNoResult;
}

void Park(write_back::v1::State& state, Reaction& out) {
  state.set_parked(true);
  write_back::v1::Parked parked;
  parked.set_since_us(state.since_us());
  *parked.mutable_last() = state.last();
  out.Call(WriteBack::kOperator, parked, kStep);
}

// The pauses get longer as long as the trouble is the same.
void TryAgain(const Answer& before, write_back::v1::State& state, Reaction& out) {
  state.set_tries(TroubleOf(before) == TroubleOf(state.last()) ? state.tries() + 1 : 1);
  const Answer& last = state.last();
  state.set_rejections((last.error() == before.error() ? state.rejections() : 0) + (last.rejected() ? 1 : 0));
  // A change made meanwhile may have removed the cause.
  if (state.rejections() >= kRejectionsMax && state.next_since_us() == 0) return Park(state, out);
  std::chrono::microseconds pause = kPause;
  for (int i = 1; i < state.tries() && pause < kPauseMax; ++i) pause *= 2;
  out.SetDeadline(kAsk, std::max(std::min(pause, kPauseMax), std::chrono::microseconds(last.retry_after_us())));
}

// The parts that BOS has refused and nobody has accepted. Of a beneficiary that BOS does not have, these are all parts
// or none, because an undo deletes it. Only its creation has the part `client_id`.
std::vector<std::string> Undecided(const write_back::v1::State& state) {
  const std::set<absl::string_view> accepted = absl::StrSplit(state.accepted(), ',');
  std::vector<std::string> all;
  std::vector<std::string> parts;
  for (const absl::string_view part : absl::StrSplit(state.set_aside(), ',', absl::SkipEmpty())) {
    all.emplace_back(part.substr(0, part.find('=')));
    if (!accepted.contains(part)) parts.push_back(all.back());
  }
  const bool is_creation = absl::c_linear_search(all, "client_id");
  return is_creation && !parts.empty() ? all : parts;
}

// After BOS has answered: a person is asked about what it refuses, and no more about what it has taken since.
void NoteRefusal(const Answer& answer, write_back::v1::State& state, Reaction& out) {
  state.set_set_aside(answer.set_aside());
  const std::vector<std::string> parts = Undecided(state);
  const bool is_accepted = parts.empty() && !state.set_aside().empty();
  if (answer.result() == Answer::RESULT_REFUSED && !is_accepted) {
    Refusal& refusal = *state.mutable_refused();
    refusal.set_reason(answer.reason());
    refusal.set_since_us(state.since_us());
    refusal.mutable_parts()->Assign(parts.begin(), parts.end());
    out.Call(WriteBack::kPerson, refusal, kStep);
  } else if (state.has_refused() && parts.empty()) {
    state.clear_refused();
    out.CancelCall(WriteBack::kPerson);
  } else if (state.has_refused() && !absl::c_equal(parts, state.refused().parts())) {
    state.mutable_refused()->mutable_parts()->Assign(parts.begin(), parts.end());
    out.Call(WriteBack::kPerson, state.refused(), kStep);
  }
}

}  // namespace

// Of several events of one command, the last one stands for all.
Route WriteBack::RouteOfChange(const daybook::StreamId& stream, const daybook::EventMetadata& metadata) {
  if (metadata.actor == kBosGateway || metadata.event_index + 1 != metadata.event_count) return Route::Ignore();
  return Route::StartOrContinue(stream.key());
}

Route WriteBack::RouteOf(const Recorded<events::v1::BeneficiaryPurged>& recorded) {
  return Route::Continue(recorded.stream.key());
}

Route WriteBack::RouteOf(const Recorded<events::v1::BeneficiaryMasked>& recorded) {
  return Route::Continue(recorded.stream.key());
}

Route WriteBack::RouteOf(const Recorded<events::v1::ConflictResolved>& recorded) {
  if (recorded.event.winner() != types::v1::SIDE_DAYBOOK) return Route::Ignore();
  return Route::StartOrContinue(recorded.stream.key());
}

Route WriteBack::RouteOf(const Recorded<events::v1::ScreeningResultRecorded>& recorded) {
  if (recorded.metadata.actor == kBosGateway && recorded.event.has_here()) {
    return Route::StartOrContinue(recorded.stream.key());
  }
  return RouteOfChange(recorded.stream, recorded.metadata);
}

Route WriteBack::RouteOf(const Recorded<events::v1::SyncedFromBos>& recorded) {
  return recorded.event.differing_mark().empty() ? Route::Ignore() : Route::Continue(recorded.stream.key());
}

// If BOS has applied every change from here before that write, what still differs was changed there afterwards.
void WriteBack::React(State& state, const Recorded<events::v1::SyncedFromBos>& recorded, Reaction& out) {
  const std::int64_t written = state.written_revision();
  if (state.writing() || written == 0 || written >= recorded.event.image().written_revision()) return;
  if (!state.set_aside().empty()) return Take(state, recorded.metadata.recorded_at, out);
  commands::v1::UndoHere undo;
  undo.set_seen(recorded.event.differing_mark());
  out.Send(daybook::StreamId("beneficiary", out.process_key()), undo);
}

void WriteBack::Take(State& state, daybook::Timestamp at, Reaction& out) {
  const std::int64_t since_us = std::max<std::int64_t>(at.micros(), 1);
  if (!state.writing()) return Begin(since_us, state, out);
  if (state.parked()) {  // the new change may have removed the cause
    out.CancelCall(kOperator);
    return Ask(state, out);
  }
  if (state.next_since_us() == 0) state.set_next_since_us(since_us);
}

// BOS has deleted it. If it comes again, its revisions start from the beginning there.
void WriteBack::React(State& state, const Recorded<events::v1::BeneficiaryPurged>&, Reaction& out) {
  const bool was_writing = state.writing();
  const std::int64_t since_us = state.since_us();
  if (state.parked()) out.CancelCall(kOperator);
  state.Clear();
  out.CancelDeadline(kAsk);
  out.CancelCall(kPerson);
  if (was_writing) Begin(since_us, state, out);  // nothing is left to write: do not count it as waiting
}

// The marks of refused values are hashes of personal data. They go, with every call that has them or may return them.
// BOS is asked again about what still differs.
void WriteBack::React(State& state, const Recorded<events::v1::BeneficiaryMasked>&, Reaction& out) {
  const bool is_open = state.writing() || state.has_refused() || !state.set_aside().empty();
  if (state.writing()) state.set_follows_unanswered(true);
  if (state.parked()) out.CancelCall(kOperator);
  if (state.has_refused()) out.CancelCall(kPerson);
  state.clear_refused();
  state.clear_set_aside();
  state.clear_accepted();
  state.clear_last();
  if (!is_open) return;
  out.CancelDeadline(kAsk);
  Begin(state.since_us(), state, out);
}

void WriteBack::React(State& state, const DeadlineReached&, Reaction& out) { Ask(state, out); }

void WriteBack::TakeDecision(State& state, const CallAnswered& answered, Reaction& out) {
  const Refusal refusal = state.refused();
  const Decision decision = answered.As<Decision>().value_or(Decision());
  if (decision.what() == Decision::WHAT_UNSPECIFIED) return out.Call(kPerson, refusal, kStep);  // it was a long time
  state.clear_refused();
  if (decision.what() == Decision::WHAT_ACCEPT) return state.set_accepted(state.set_aside());
  state.clear_set_aside();
  if (decision.what() == Decision::WHAT_UNDO) {
    commands::v1::UndoHere undo;
    *undo.mutable_parts() = refusal.parts();
    undo.set_seen(decision.seen());
    return out.Send(daybook::StreamId("beneficiary", out.process_key()), undo);
  }
  Take(state, daybook::Timestamp::FromMicros(refusal.since_us()), out);
}

// What was to be undone has changed since: BOS may take the new value. If not, a person is asked again.
void WriteBack::React(State& state, const daybook::CommandRefused&, Reaction& out) {
  Take(state, daybook::Timestamp::FromMicros(state.since_us()), out);
}

void WriteBack::React(State& state, const CallAnswered& answered, Reaction& out) {
  if (answered.to == kPerson) return TakeDecision(state, answered, out);
  if (answered.to == kOperator) return Ask(state, out);
  Answer answer = answered.As<Answer>().value_or(Answer());
  if (answered.failure != nullptr) answer.set_reason(answered.failure->reason);
  if (!answer.legacy_id().empty()) state.set_legacy_id(answer.legacy_id());
  const Answer before = std::exchange(*state.mutable_last(), answer);
  switch (answer.result()) {
    case Answer::RESULT_APPLIED:
    case Answer::RESULT_REPEAT:
      state.set_written_revision(answer.revision());
      state.clear_follows_unanswered();
      break;
    case Answer::RESULT_NOTHING:
    case Answer::RESULT_REFUSED:
      break;
    case Answer::RESULT_CONFLICT:  // perhaps with a change whose answer was lost: then that comes back first
      state.set_written_revision(std::max(state.written_revision(), answer.revision()));
      return TryAgain(before, state, out);
    default:
      if (TroubleOf(answer) == Trouble::kNoResult) state.set_follows_unanswered(true);
      return TryAgain(before, state, out);
  }
  // If BOS refuses again what is left without the parts that it has refused, nothing else can be left out.
  const bool can_go_on = answer.result() == Answer::RESULT_REFUSED && answer.set_aside() != state.set_aside();
  NoteRefusal(answer, state, out);
  state.set_writing(false);
  state.set_tries(0);
  if (state.next_since_us() != 0) return Begin(state.next_since_us(), state, out);
  if (can_go_on) Begin(state.since_us(), state, out);  // with the rest of the change
}

}  // namespace beneficiary
