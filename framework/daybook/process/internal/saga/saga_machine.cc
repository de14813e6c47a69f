// At most one action is pending, and it stays pending until its outcome is known. A cancellation or a timeout only
// changes the phase, which decides what follows that outcome.
//
// Commands have no identity in a reaction, so at most one is in flight: OnFailure's command is sent only when no other
// command is pending, and no action starts until it has an outcome.
//
// Steps are identified by name, because a later release may list them differently.
//
// While a next run is queued, the state's arrivals are that run's, because a run that compensates needs none.

#include "daybook/process/internal/saga/saga_machine.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/rate_limiter.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/internal/refusals.h"
#include "daybook/process/internal/saga/derived_data.h"

namespace daybook::process::internal {

using v1::SagaState;

namespace {

constexpr std::chrono::seconds kSagaDelayMax = std::chrono::hours(1);

constexpr std::uint32_t kRetriesUntilStuck = 6;  // they take a minute
constexpr std::string_view kErasedText = "the cause was erased";

Reject DataErased() { return {Code::kFailedPrecondition, "DATA_ERASED", "", {}}; }

template <class Strings>
bool Lists(const Strings& all, const std::string& one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

// Reads the event into `data`, and notes in `run` where that data has come from.
std::optional<Reject> ReadEvent(const SagaEvent& input, google::protobuf::Message& data, SagaState::Run& run) {
  std::optional<Reject> rejection;
  const auto read = [&](const google::protobuf::Message& event, google::protobuf::Message& into) {
    rejection = input.read(event, into);
  };
  for (const std::string& path : ReadAndFindDerivedFields(input.event, data, read)) {
    if (!Lists(run.derived_fields(), path)) run.add_derived_fields(path);
  }
  // A run without sources counts as affected by every erasure, and must stay so.
  if (run.id().empty() || !run.sources().empty()) {
    SagaState::Source& source = *run.add_sources();
    source.set_stream(input.stream.text());
    source.set_revision(input.revision.value());
  }
  return rejection;
}

bool IsAffected(const SagaState::Run& run, const v1::ProcessErasure& erasure) {
  return run.sources().empty() || std::any_of(run.sources().begin(), run.sources().end(), [&](const auto& source) {
           return source.stream() == erasure.stream() && source.revision() < erasure.revision();
         });
}

// Stores `data` in `run`, without its personal values if the run is erased.
void Store(google::protobuf::Message& data, SagaState::Run& run) {
  if (run.is_erased() && EraseData(data, {run.derived_fields().begin(), run.derived_fields().end()})) {
    run.set_has_lost_data(true);
  }
  run.set_data(codec::SerializeDeterministically(data));
}

void EraseRun(const google::protobuf::Message& empty_data, SagaState::Run& run) {
  const std::unique_ptr<google::protobuf::Message> data(empty_data.New());
  if (!data->ParseFromString(run.data())) {
    data->Clear();
    run.set_has_lost_data(true);
  }
  run.set_is_erased(true);
  Store(*data, run);
}

// The only trace of such a failure would be the saga's own state. A repeated decision may log it twice.
void LogUnreportedFailure(const std::string& process_key, const SagaState& state, const Reject& why) {
  static auto* const limit = new RateLimiter({.tokens_per_second = 0.1, .burst = 3});
  if (limit->Take(state.run().data_type()) > absl::ZeroDuration()) return;
  Log(LogLevel::kWarning, "a saga has failed, and has no OnFailure to report that; it compensates",
      {{"data", state.run().data_type()},
       {"key", process_key},
       {"step", state.pending().step()},
       {"reason", why.reason}});
}

std::string FindMistake(const SagaDefinition& saga, const std::vector<SagaStep>& steps) {
  std::set<std::string_view> names;
  for (const SagaStep& step : steps) {
    if (!names.insert(step.name).second) return absl::StrCat("two steps are named '", step.name, "'; rename one");
    if (step.undo && std::holds_alternative<StepWait>(*step.undo)) {
      return absl::StrCat("the undo of '", step.name, "' must be a command or a call");
    }
    if (const auto* const wait = std::get_if<StepWait>(&step.action)) {
      const auto unlisted = std::find_if_not(wait->types.begin(), wait->types.end(), saga.is_awaited);
      if (unlisted == wait->types.end()) continue;
      return absl::StrCat("the step '", step.name, "' waits for ", (*unlisted)->full_name(),
                          "; add that event to WaitsFor");
    }
    const auto* const command = std::get_if<StepCommand>(&step.action);
    if (command == nullptr) continue;
    if (!command->send) return absl::StrCat("the step '", step.name, "' has no action");
    if (step.timeout != absl::InfiniteDuration()) {
      return absl::StrCat("the step '", step.name, "' sends a command, so it cannot have a timeout");
    }
  }
  return "";
}

}  // namespace

SagaMachine::SagaMachine(const SagaDefinition& definition, SagaState& state, Reaction& out)
    : definition_(definition), state_(state), out_(out), data_(definition.empty_data->New()) {
  if (state_.has_run()) LoadSteps();
}

void SagaMachine::LoadSteps() {
  is_readable_ = data_->ParseFromString(state_.run().data());
  steps_ = is_readable_ ? definition_.steps(*data_) : std::vector<SagaStep>();
  mistake_ =
      is_readable_ ? FindMistake(definition_, steps_) : "the stored data is not a " + std::string(data_->GetTypeName());
}

const SagaStep* SagaMachine::Find(const std::string& name) const {
  const auto found =
      std::find_if(steps_.begin(), steps_.end(), [&](const SagaStep& step) { return step.name == name; });
  return found == steps_.end() ? nullptr : &*found;
}

void SagaMachine::StoreData() {
  Store(*data_, *state_.mutable_run());
  LoadSteps();
}

// A partner's message may repeat the personal data that it was sent.
std::string SagaMachine::Describe(const Reject& why) const {
  return why.message.empty() || state_.run().is_erased() ? why.reason : absl::StrCat(why.reason, ": ", why.message);
}

void SagaMachine::Start(const SagaEvent& start) {
  if (state_.phase() == SagaState::PHASE_EXECUTING || state_.phase() == SagaState::PHASE_COMPLETED) return;
  const std::unique_ptr<google::protobuf::Message> data(definition_.empty_data->New());
  SagaState::Run run;
  ReadEvent(start, *data, run);
  run.set_id(start.id.ToString());
  run.set_data_type(data->GetTypeName());
  Store(*data, run);
  if (state_.phase() != SagaState::PHASE_COMPENSATING) return BeginRun(std::move(run));
  if (state_.has_next_run()) return;
  *state_.mutable_next_run() = std::move(run);
  state_.clear_arrivals();
}

void SagaMachine::BeginRun(SagaState::Run run) {
  const SagaState previous = std::exchange(state_, {});
  if (previous.has_next_run()) *state_.mutable_arrivals() = previous.arrivals();
  state_.set_phase(SagaState::PHASE_EXECUTING);
  *state_.mutable_run() = std::move(run);
  LoadSteps();
  Proceed();
}

void SagaMachine::Cancel() {
  if (state_.has_next_run()) state_.clear_arrivals();
  state_.clear_next_run();
  if (state_.phase() != SagaState::PHASE_EXECUTING && state_.phase() != SagaState::PHASE_COMPLETED) return;
  state_.set_phase(SagaState::PHASE_COMPENSATING);
  if (state_.pending().is_wait()) ClearPending();
  Proceed();
}

void SagaMachine::Receive(const SagaEvent& awaited) {
  if (state_.has_next_run()) {
    SagaState next;  // it has no pending step, so it only keeps the event
    next.set_phase(SagaState::PHASE_EXECUTING);
    *next.mutable_run() = state_.next_run();
    *next.mutable_arrivals() = state_.arrivals();
    SagaMachine(definition_, next, out_).Receive(awaited);
    *state_.mutable_next_run() = next.run();
    *state_.mutable_arrivals() = next.arrivals();
  }
  if (state_.phase() != SagaState::PHASE_EXECUTING) return;
  const auto step = std::find_if(steps_.begin(), steps_.end(), [&](const SagaStep& one) {
    const auto* const wait = std::get_if<StepWait>(&one.action);
    const auto is_its = [&](const SagaState::Arrival& arrival) { return arrival.step() == one.name; };
    return wait != nullptr && !Lists(state_.done(), one.name) &&
           std::none_of(state_.arrivals().begin(), state_.arrivals().end(), is_its) && wait->matches(awaited.event);
  });
  if (step == steps_.end()) return;
  SagaState::Arrival& arrival = *state_.add_arrivals();
  arrival.set_step(step->name);
  if (const std::optional<Reject> rejection = ReadEvent(awaited, *data_, *state_.mutable_run())) {
    arrival.set_is_rejected(true);
    arrival.set_code(static_cast<int>(rejection->code));
    arrival.set_reason(rejection->reason);
    if (!state_.run().is_erased()) arrival.set_message(rejection->message);
  }
  StoreData();
  if (state_.pending().is_wait()) TakeArrival();
}

void SagaMachine::TakeArrival() {
  auto& arrivals = *state_.mutable_arrivals();
  const auto found = std::find_if(arrivals.begin(), arrivals.end(),
                                  [&](const auto& arrival) { return arrival.step() == state_.pending().step(); });
  if (found == arrivals.end()) return;
  const SagaState::Arrival arrival = std::move(*found);
  arrivals.erase(found);
  if (!arrival.is_rejected()) return Succeed();
  Refuse({static_cast<Code>(arrival.code()), arrival.reason(), arrival.message(), {}});
}

void SagaMachine::On(const CallAnswered& answered) {
  if (answered.failure != nullptr) {
    const bool is_definite =
        answered.failure->reason == kCallRefused || daybook::internal::SeededBug("saga_lost_response_is_refusal");
    if (is_definite) return Refuse(*answered.failure);
    if (state_.retries() < kRetriesUntilStuck) return RetryLater(kSagaRetry);
    return MarkStuck(absl::StrCat("the call '", ToAbsl(answered.to), "' keeps failing: ", Describe(*answered.failure)),
                     kSagaRetry);
  }
  if (!is_readable_) return MarkStuck(mistake_);
  const std::optional<Reject> rejection = definition_.on_response(*data_, answered);
  StoreData();
  return rejection ? Refuse(*rejection) : Succeed();
}

void SagaMachine::Resolve(const v1::ProcessResolution& resolution) {
  const SagaState::Pending pending = state_.pending();
  if (!pending.call().empty()) out_.CancelCall(pending.call());
  if (resolution.outcome() == v1::ProcessResolution::OUTCOME_DONE) {
    if (resolution.response_type().empty()) return Succeed();
    return On(CallAnswered{pending.call(), resolution.response_type(), resolution.response(), nullptr});
  }
  if (pending.is_undo()) {
    state_.add_not_undone(pending.step());
    return Succeed();
  }
  state_.mutable_pending()->clear_is_altered();
  // OnFailure may show the message to a client, so it does not get the note.
  Refuse({Code::kFailedPrecondition, "MARKED_AS_FAILED", "An operator has marked the step as failed.", {}});
}

// Returns the payload of the pending call; "" if there is none.
std::string SagaMachine::PendingRequest() const {
  const SagaStep* const step = Find(state_.pending().step());
  const auto* const call = step == nullptr ? nullptr : std::get_if<StepCall>(&step->action);
  if (call == nullptr || state_.pending().is_undo()) return "";
  Reaction made;
  call->make(call->to, "", made);
  return made.calls().front().payload;
}

void SagaMachine::Erase(const v1::ProcessErasure& erasure) {
  if (state_.has_next_run() && IsAffected(state_.next_run(), erasure)) {
    EraseRun(*definition_.empty_data, *state_.mutable_next_run());
    for (SagaState::Arrival& arrival : *state_.mutable_arrivals()) arrival.clear_message();
  }
  if (state_.has_run() && IsAffected(state_.run(), erasure)) {
    const std::string request = PendingRequest();
    EraseRun(*definition_.empty_data, *state_.mutable_run());
    if (!state_.failure().empty()) state_.set_failure(std::string(kErasedText));
    if (!state_.stuck().empty()) state_.set_stuck(std::string(kErasedText));
    for (SagaState::Arrival& arrival : *state_.mutable_arrivals()) arrival.clear_message();
    if (state_.has_pending()) LoadSteps();
    if (state_.has_pending() && PendingRequest() != request) state_.mutable_pending()->set_is_altered(true);
  }
  const SagaState::Pending pending = state_.pending();
  if (pending.call().empty() && !pending.is_wait()) return;
  // The call is made again in any case, because the sweep removes the payloads of earlier events.
  if (!pending.call().empty()) out_.CancelCall(pending.call());
  if (state_.run().has_lost_data() && !pending.is_undo()) Interrupt(DataErased());
  const bool is_same = state_.pending().step() == pending.step() && state_.pending().is_undo() == pending.is_undo();
  if (!state_.has_pending() || !is_same || pending.call().empty()) return;
  for (const std::string_view deadline : {kSagaRetry, kSagaStuck}) out_.CancelDeadline(deadline);
  Attempt();
}

void SagaMachine::On(const CommandDone&) { return state_.reporting() ? EndReport() : Succeed(); }

void SagaMachine::On(const CommandRefused& refused) {
  if (!state_.reporting()) return Refuse(refused.rejection);
  absl::StrAppend(state_.mutable_failure(), "; the command from OnFailure was rejected: ", Describe(refused.rejection));
  // The saga waits for this deadline, because ending would cancel it.
  out_.SetDeadline(std::string(kSagaRejected) + refused.rejection.reason, std::chrono::seconds(0));
}

void SagaMachine::On(const DeadlineReached& deadline) {
  if (deadline.name == kSagaTimeout) return TimeOut();
  if (deadline.name.starts_with(kSagaRejected)) return EndReport();
  return state_.has_pending() ? Attempt() : Proceed();
}

void SagaMachine::EndReport() {
  state_.set_reporting(false);
  Proceed();
}

void SagaMachine::Proceed() {
  if (state_.has_pending() || state_.reporting()) return;
  if (!mistake_.empty()) return MarkStuck(mistake_);
  if (!state_.stuck().empty()) ClearPending();
  return state_.phase() == SagaState::PHASE_EXECUTING ? ExecuteNext() : UndoNext();
}

void SagaMachine::ExecuteNext() {
  for (const SagaStep& step : steps_) {
    if (Lists(state_.done(), step.name)) continue;
    state_.mutable_pending()->set_step(step.name);
    if (state_.run().has_lost_data()) return Refuse(DataErased());
    // Within one reaction, a deadline cannot be cancelled once it is set, so a step that ends at once sets none.
    const bool has_arrived = std::any_of(state_.arrivals().begin(), state_.arrivals().end(),
                                         [&](const auto& arrival) { return arrival.step() == step.name; });
    if (step.timeout != absl::InfiniteDuration() && !has_arrived) {
      out_.SetDeadline(kSagaTimeout, absl::ToChronoMicroseconds(step.timeout));
    }
    return Attempt();
  }
  Finish(SagaState::PHASE_COMPLETED);
}

void SagaMachine::UndoNext() {
  if (!state_.done().empty()) {
    state_.mutable_pending()->set_step(*state_.done().rbegin());
    state_.mutable_pending()->set_is_undo(true);
    return Attempt();
  }
  return state_.has_next_run() ? BeginRun(state_.next_run()) : Finish(SagaState::PHASE_COMPENSATED);
}

void SagaMachine::Finish(SagaState::Phase phase) {
  state_.set_phase(phase);
  if (!definition_.is_cancellable) out_.End();
}

void SagaMachine::Attempt() {
  if (!mistake_.empty()) return MarkStuck(mistake_);
  const SagaState::Pending& pending = state_.pending();
  const SagaStep* const step = Find(pending.step());
  if (step == nullptr)
    return MarkStuck(absl::StrCat("Steps no longer lists '", pending.step(), "'; restore that step"));
  if (pending.is_undo() && !step->undo) return Succeed();
  const SagaStep::Action& action = pending.is_undo() ? *step->undo : step->action;
  if (const auto* const command = std::get_if<StepCommand>(&action)) return command->send(out_);
  if (const auto* const call = std::get_if<StepCall>(&action)) return AttemptCall(*step, *call);
  state_.mutable_pending()->set_is_wait(true);
  TakeArrival();
}

void SagaMachine::AttemptCall(const SagaStep& step, const StepCall& call) {
  const SagaState::Pending& pending = state_.pending();
  // The partner would replay a refusal for the same key, so a refused undo gets a new one.
  const std::string key =
      absl::StrCat(state_.run().id(), pending.is_undo() ? "/undo/" : "/do/", pending.refusals(), "/", step.name);
  state_.mutable_pending()->set_call(call.to);
  call.make(call.to, key, out_);
}

void SagaMachine::Succeed() {
  if (state_.pending().is_undo()) {
    state_.mutable_done()->RemoveLast();
  } else {
    state_.add_done(state_.pending().step());
  }
  ClearPending();
  Proceed();
}

void SagaMachine::Refuse(const Reject& why) {
  SagaState::Pending& pending = *state_.mutable_pending();
  if (pending.is_undo()) {
    pending.set_refusals(pending.refusals() + 1);
    return MarkStuck(absl::StrCat("the undo of '", pending.step(), "' was refused: ", Describe(why)));
  }
  if (pending.is_altered()) {
    return MarkStuck(absl::StrCat("'", pending.step(), "' was refused after an erasure had changed its request. ",
                                  "Ask the partner whether an earlier attempt took effect, and mark the step"));
  }
  if (!is_readable_) return MarkStuck(mistake_);
  FailRun(why);
  ClearPending();
  Proceed();
}

void SagaMachine::TimeOut() {
  const std::string& name = state_.pending().step();
  const SagaStep* const step = Find(name);
  const bool has_timeout = step != nullptr && step->timeout != absl::InfiniteDuration();
  if (!has_timeout && !state_.pending().is_wait()) return;  // an earlier release set it
  Interrupt({Code::kFailedPrecondition, "STEP_TIMED_OUT", absl::StrCat("The step '", name, "' timed out."), {}});
}

// Fails the run while a call or a wait is pending. A call that may have to be undone stays pending.
void SagaMachine::Interrupt(const Reject& why) {
  FailRun(why);
  if (!state_.pending().is_wait()) {
    const SagaStep* const step = Find(state_.pending().step());
    if (step == nullptr || step->undo) return;
    out_.CancelCall(state_.pending().call());
  }
  ClearPending();
  Proceed();
}

void SagaMachine::FailRun(const Reject& why) {
  if (state_.phase() != SagaState::PHASE_EXECUTING) return;
  state_.set_phase(SagaState::PHASE_COMPENSATING);
  state_.set_failure(absl::StrCat(state_.pending().step(), ": ", Describe(why)));
  Reject reported = why;
  if (state_.run().is_erased()) reported.message.clear();
  const std::optional<SagaStep::Command> report = definition_.on_failure(*data_, reported);
  if (!report) return LogUnreportedFailure(out_.process_key(), state_, why);
  report->send(out_);
  state_.set_reporting(true);
}

void SagaMachine::ClearPending() {
  state_.clear_pending();
  state_.clear_retries();
  if (!state_.stuck().empty()) out_.CancelDeadline(kSagaStuckMark);
  state_.clear_stuck();
  for (const std::string_view deadline : {kSagaRetry, kSagaTimeout, kSagaStuck}) out_.CancelDeadline(deadline);
}

void SagaMachine::RetryLater(std::string_view deadline) {
  const std::chrono::seconds delay(std::int64_t{1} << std::min(state_.retries(), 20U));
  out_.SetDeadline(deadline, std::min(delay, kSagaDelayMax));
  state_.set_retries(state_.retries() + 1);
}

void SagaMachine::MarkStuck(std::string why, std::string_view retry) {
  state_.set_stuck(std::move(why));
  RetryLater(retry);
  out_.SetDeadline(kSagaStuckMark, std::chrono::microseconds::max());
}

}  // namespace daybook::process::internal
