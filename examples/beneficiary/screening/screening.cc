#include "beneficiary/screening/screening.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/domain/beneficiary.h"

namespace beneficiary {

using daybook::CallAnswered;
using daybook::CommandRefused;
using daybook::DeadlineReached;
using daybook::Reaction;
using daybook::Recorded;
using daybook::Route;
using screening::v1::Answer;

namespace {

constexpr std::string_view kAsk = "ask";  // the deadline
// Changes often come together. They are one question.
constexpr std::chrono::seconds kSettling{1};
constexpr std::chrono::microseconds kPauseMax = std::chrono::hours(1);
// For a call that ended without an Answer, which would carry the service's settings.
constexpr int kTriesMax = 10;
constexpr std::chrono::seconds kPause{30};
// Until the pauses that a provider asks for add up to this, its refusals do not count as tries.
constexpr std::chrono::microseconds kDeferredMax = std::chrono::hours(24);

template <class Event>
Route If(bool matters, const Recorded<Event>& recorded) {
  return matters ? Route::StartOrContinue(recorded.stream.key()) : Route::Ignore();
}

daybook::StreamId BeneficiaryOf(const Reaction& out) {
  return daybook::StreamId(Beneficiary::kCategory, out.process_key());
}

// Only the round outlasts a screening.
void EndRound(screening::v1::State& state) {
  const std::uint64_t round = state.round();
  state.Clear();
  state.set_round(round);
}

void AskSoon(screening::v1::State& state, Reaction& out) {
  EndRound(state);
  state.set_round(state.round() + 1);
  state.set_asking(true);
  out.CancelCall(Screening::kProvider);  // it was about what has changed
  out.SetDeadline(kAsk, kSettling);
}

void StopAsking(screening::v1::State& state, Reaction& out) {
  EndRound(state);
  out.CancelCall(Screening::kProvider);
  out.CancelDeadline(kAsk);
}

void Record(types::v1::ScreeningStatus status, const Answer& answer, screening::v1::State& state, Reaction& out) {
  commands::v1::RecordScreeningResult result;
  result.set_status(status);
  result.set_subject(answer.subject());
  out.Send(BeneficiaryOf(out), result);
  EndRound(state);
}

void LeaveToPeople(const std::string& reason, const Answer& answer, screening::v1::State& state, Reaction& out) {
  commands::v1::RequestScreeningReview review;
  review.set_reason(reason);
  review.set_subject(answer.subject());
  out.Send(BeneficiaryOf(out), review);
  EndRound(state);
}

// The call ended without an Answer.
Answer NoAnswer(const CallAnswered& answered) {
  Answer none;
  none.set_reason(answered.failure == nullptr ? "WRONG_ANSWER" : answered.failure->reason);
  return none;
}

void TryAgain(const Answer& answer, screening::v1::State& state, Reaction& out) {
  const std::chrono::microseconds asked(answer.retry_after_us());
  const std::chrono::microseconds deferred(state.deferred_us());
  if (asked.count() > 0 && deferred < kDeferredMax) {
    const auto wait = std::min(std::max(asked, deferred / 10), kPauseMax);  // a backlog must not ask every second
    state.set_deferred_us((deferred + wait).count());
    return out.SetDeadline(kAsk, wait);
  }
  const bool is_set = answer.has_patience();
  state.set_tries(state.tries() + 1);
  if (state.tries() >= (is_set ? answer.patience().tries_max() : kTriesMax)) {
    return LeaveToPeople(answer.reason(), answer, state, out);
  }
  std::chrono::microseconds pause = is_set ? std::chrono::microseconds(answer.patience().pause_us()) : kPause;
  for (int i = 1; i < state.tries() && pause < kPauseMax; ++i) pause *= 2;
  out.SetDeadline(kAsk, std::min(std::max(pause, asked), kPauseMax));
}

}  // namespace

Route Screening::RouteOf(const Recorded<events::v1::BeneficiaryRegistered>& recorded) {
  return If(!recorded.event.removed() && WaitsForProvider(recorded.event.screening()), recorded);
}
Route Screening::RouteOf(const Recorded<events::v1::DetailsAmended>& recorded) {
  return If(NeedsScreening(recorded.event), recorded);
}
Route Screening::RouteOf(const Recorded<events::v1::AddressChanged>& recorded) {
  return If(NeedsScreening(recorded.event), recorded);
}
Route Screening::RouteOf(const Recorded<events::v1::AliasAdded>& recorded) {
  return If(NeedsScreening(recorded.event), recorded);
}
Route Screening::RouteOf(const Recorded<events::v1::BankAccountAdded>& recorded) { return If(true, recorded); }
Route Screening::RouteOf(const Recorded<events::v1::BankAccountAmended>& recorded) {
  return If(NeedsScreening(recorded.event), recorded);
}
Route Screening::RouteOf(const Recorded<events::v1::BeneficiaryRestored>& recorded) { return If(true, recorded); }
Route Screening::RouteOf(const Recorded<events::v1::ScreeningResultRecorded>& recorded) {
  // Pending without a review asks for a screening, also of a beneficiary that was registered before there was any.
  if (WaitsForProvider(recorded.event.screening())) return If(true, recorded);
  return Route::Continue(recorded.stream.key());
}
Route Screening::RouteOf(const Recorded<events::v1::BeneficiaryRemoved>& recorded) {
  return Route::Continue(recorded.stream.key());
}
Route Screening::RouteOf(const Recorded<events::v1::BeneficiaryPurged>& recorded) {
  return Route::Continue(recorded.stream.key());
}
Route Screening::RouteOf(const Recorded<events::v1::BeneficiaryMasked>& recorded) {
  return Route::Continue(recorded.stream.key());
}

// The change has usually made the screening pending itself, but not if it was made while screening was off.
void Screening::ScreenAgain(daybook::Revision changed, State& state, Reaction& out) {
  AskSoon(state, out);
  commands::v1::RequestScreening request;
  request.set_revision(static_cast<std::int64_t>(changed.value()));
  out.Send(BeneficiaryOf(out), request);
}

void Screening::React(State& state, const Recorded<events::v1::BeneficiaryRegistered>&, Reaction& out) {
  AskSoon(state, out);
}

void Screening::React(State& state, const Recorded<events::v1::ScreeningResultRecorded>& recorded, Reaction& out) {
  if (!WaitsForProvider(recorded.event.screening())) return StopAsking(state, out);
  AskSoon(state, out);  // a call in flight may have found nothing to ask about
}

void Screening::React(State& state, const Recorded<events::v1::BeneficiaryRemoved>&, Reaction& out) {
  StopAsking(state, out);
}
void Screening::React(State& state, const Recorded<events::v1::BeneficiaryPurged>&, Reaction& out) {
  StopAsking(state, out);
}

// The response to a call in flight would store a digest of the earlier values again.
void Screening::React(State& state, const Recorded<events::v1::BeneficiaryMasked>&, Reaction& out) {
  if (state.asking()) AskSoon(state, out);
}

void Screening::React(State& state, const DeadlineReached&, Reaction& out) {
  // Every try of one screening has the same key.
  out.Call(kProvider, screening::v1::Question(), "round " + std::to_string(state.round()));
}

void Screening::React(State& state, const CallAnswered& answered, Reaction& out) {
  const std::optional<Answer> answer = answered.As<Answer>();
  if (!answer) return TryAgain(NoAnswer(answered), state, out);
  switch (answer->result()) {
    case Answer::RESULT_CLEAR:
      return Record(types::v1::SCREENING_STATUS_CLEAR, *answer, state, out);
    case Answer::RESULT_BLOCKED:
      return Record(types::v1::SCREENING_STATUS_BLOCKED, *answer, state, out);
    case Answer::RESULT_UNDECIDED:
      return LeaveToPeople("UNDECIDED", *answer, state, out);
    case Answer::RESULT_NOT_ASKED:
      return EndRound(state);
    default:
      return TryAgain(*answer, state, out);
  }
}

// Any other refusal means that the beneficiary was removed meanwhile. If it is restored, it is screened.
void Screening::React(State& state, const CommandRefused& refused, Reaction& out) {
  if (refused.rejection.reason == kScreeningOutdated && !state.asking()) AskSoon(state, out);
}

screening::v1::Subject SubjectOf(const state::v1::BeneficiaryState& state) {
  screening::v1::Subject subject;
  subject.set_id(state.id());
  subject.set_type(state.details().type() == types::v1::ENTITY_TYPE_PERSONAL ? "personal" : "business");
  subject.set_name(state.details().name());
  for (const types::v1::Alias& alias : state.aliases()) subject.add_aliases(alias.alias());
  subject.set_country_code(state.address().country_code());
  for (const types::v1::BankAccount& account : state.bank_accounts()) {
    screening::v1::Subject::Account& to = *subject.add_bank_accounts();
    to.set_holder(account.account_holder());
    to.set_bank_name(account.bank().name());
    to.set_bank_country_code(account.bank().country_code());
    to.set_swift_code(account.swift_code());
  }
  return subject;
}

}  // namespace beneficiary
