// The log stores a saga's states, and not its transitions, so these are derived from consecutive states. One event can
// hold several: a result, inline commands, steps without an undo, and the start of the next run.
#include "daybook/console/internal/step_summary.h"

#include <algorithm>
#include <boost/json.hpp>
#include <span>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/process_steps.h"
#include "daybook/process/internal/saga/saga_machine.h"

namespace daybook::console::internal {
namespace {

using v1::SagaState;

constexpr std::size_t kEarlierStepsMax = 16;

struct Summary {
  void Add(const std::string& text, std::string_view tone = "", const std::string& detail = "") {
    items.push_back(
        {{"text", ReplaceInvalidUtf8(text)}, {"tone", std::string(tone)}, {"detail", ReplaceInvalidUtf8(detail)}});
  }

  boost::json::array items;
};

std::string ShortName(const std::string& type) { return type.substr(type.rfind('.') + 1); }
std::string ActionName(const std::string& step, bool is_undo) { return is_undo ? "undo " + step : step; }
std::string ActionName(const SagaState::Pending& pending) { return ActionName(pending.step(), pending.is_undo()); }
bool IsDone(const SagaState& saga, const std::string& step) { return std::ranges::count(saga.done(), step) > 0; }

// Events of release 0.3.0 have no failure_reason, so its absence is not called a success.
void AddResult(const v1::ProcessAdvanced& event, std::span<const StoredStep> earlier, Summary& out) {
  std::string call = "a call";
  std::string command = "a command";
  for (const StoredStep& step : earlier) {
    for (const v1::SentCall& made : step.event.calls()) {
      if (made.id() == event.call_answered()) call = absl::StrCat("the call \"", made.to(), "\"");
    }
    for (const v1::SentCommand& sent : step.event.commands()) {
      if (sent.id() == event.answered()) command = ShortName(sent.type());
    }
  }
  const std::string& reason = event.failure_reason();
  if (!event.answered().empty()) {
    return reason.empty() ? out.Add("got the outcome of " + command)
                          : out.Add(command + " was rejected", "bad", reason);
  }
  if (event.call_answered().empty()) return;
  if (reason.empty()) return out.Add(call + " returned", "good");
  return reason == kRefusedReason ? out.Add(call + " was refused", "bad") : out.Add(call + " failed", "warn", reason);
}

// For process managers other than sagas, and for erased states.
void AddInputAndEffects(const v1::ProcessAdvanced& event, std::span<const StoredStep> earlier, Summary& out) {
  if (event.has_reached()) out.Add("reached the deadline " + event.reached().name());
  AddResult(event, earlier, out);
  for (const v1::RefusedCommand& refused : event.refused()) {
    out.Add(absl::StrCat(ShortName(refused.type()), " to ", refused.stream(), " was rejected"), "bad",
            refused.reason());
  }
  for (const auto& sent : event.commands())
    out.Add(absl::StrCat("sends ", ShortName(sent.type()), " to ", sent.stream()));
  for (const v1::SentCall& call : event.calls()) out.Add(absl::StrCat("calls \"", call.to(), "\""));
  for (const v1::SetDeadline& set : event.deadlines()) {
    if (set.name() != process::internal::kSagaStuckMark) out.Add("sets the deadline " + set.name());
  }
  if (event.ended()) out.Add("ends");
}

// The transitions of one run. If the event has started the next run, `after` is the end of the previous one.
class Transitions {
 public:
  Transitions(const Entry& entry, const v1::ProcessAdvanced& event, SagaState before, SagaState after, Summary& out)
      : entry_(entry), event_(event), before_(std::move(before)), after_(std::move(after)), out_(out) {}

  void AddAll() {
    if (WasCancelled()) out_.Add("cancelled", "warn");
    if (before_.has_pending() && !HasSamePending(before_, after_) && !event_.has_resolution()) AddPendingResult();
    for (const std::string& step : after_.done()) {
      if (!IsDone(before_, step) && step != before_.pending().step()) out_.Add(step + ": done", "good");
    }
    AddFailure();
    AddUndos();
    AddPending();
    for (int i = before_.arrivals_size(); i < after_.arrivals_size(); ++i) {
      out_.Add(after_.arrivals(i).step() + ": its event has arrived early");
    }
    if (after_.has_next_run() && !before_.has_next_run()) out_.Add("will start again after compensating");
    if (before_.has_next_run() && !after_.has_next_run() && event_.position() != 0) out_.Add("will not start again");
    if (after_.phase() == before_.phase()) return;
    if (after_.phase() == SagaState::PHASE_COMPLETED) out_.Add("completed", "good");
    if (after_.phase() == SagaState::PHASE_COMPENSATED) out_.Add("compensated");
  }

 private:
  bool HasFailed() const { return before_.failure().empty() && !after_.failure().empty(); }

  bool WasCancelled() const {
    const auto is_undoing = [](const SagaState& saga) {
      return saga.phase() == SagaState::PHASE_COMPENSATING || saga.phase() == SagaState::PHASE_COMPENSATED;
    };
    return event_.position() != 0 && !is_undoing(before_) && is_undoing(after_) && !HasFailed();
  }

  void AddPendingResult() {
    const SagaState::Pending& pending = before_.pending();
    const std::string name = ActionName(pending);
    if (pending.is_undo() || IsDone(after_, pending.step())) {
      out_.Add(name + (pending.is_wait() ? ": got its event" : ": done"), "good");
    } else if (HasFailed() && after_.failure().starts_with(pending.step() + ": ")) {
      return;  // AddFailure has the cause
    } else if (!event_.failure_reason().empty()) {
      out_.Add(name + ": refused", "bad", event_.failure_reason());
    } else {
      out_.Add(name + (pending.is_wait() ? ": no longer waits" : ": ended with nothing to undo"));
    }
  }

  void AddFailure() {
    const std::string& failure = after_.failure();  // "STEP: CAUSE"
    if (HasFailed() && !(event_.has_resolution() && failure.starts_with(event_.resolution().step() + ": "))) {
      const std::size_t end = failure.find(": ");
      const char* result = failure.ends_with(": DATA_ERASED") ? ": failed" : ": refused";
      if (event_.reached().name() == process::internal::kSagaTimeout) result = ": timed out";
      out_.Add(failure.substr(0, end) + result, "bad", end == std::string::npos ? "" : failure.substr(end + 2));
    }
    if (!before_.reporting() || event_.answered().empty()) return;
    if (!after_.reporting()) return out_.Add("reported the failure");
    out_.Add("the command from OnFailure was rejected", "bad", event_.failure_reason());
  }

  // Only an event's own commit executes commands inline. Otherwise, an undo that was never pending does not exist.
  void AddUndos() {
    for (auto step = before_.done().rbegin(); step != before_.done().rend(); ++step) {
      if (IsDone(after_, *step) || *step == before_.pending().step()) continue;
      out_.Add(ActionName(*step, true) + (event_.position() == 0 ? ": not needed" : ": done or not needed"));
    }
  }

  void AddPending() {
    const SagaState::Pending& pending = after_.pending();
    const std::string name = after_.has_pending() ? ActionName(pending) + ": " : "";
    const bool is_same = HasSamePending(before_, after_);
    if (after_.has_pending() && !is_same) out_.Add(name + (pending.is_wait() ? "waits for an event" : "started"));
    if (pending.refusals() > (is_same ? before_.pending().refusals() : 0)) {
      out_.Add(name + "refused", "bad", after_.stuck());
    } else if (after_.retries() > (is_same || !before_.has_pending() ? before_.retries() : 0)) {
      if (after_.stuck().empty()) return out_.Add(name + "the attempt failed", "warn", event_.failure_reason());
      out_.Add(name + "stuck", "bad", after_.stuck());
    } else if (is_same && event_.has_reached() && event_.calls_size() + event_.commands_size() > 0 && !HasFailed()) {
      out_.Add(name + (entry_.metadata.actor == kConsoleActor ? "retried by an operator" : "retried"));
    }
  }

  const Entry& entry_;
  const v1::ProcessAdvanced& event_;
  const SagaState before_;
  const SagaState after_;
  Summary& out_;
};

void AddSaga(const Entry& entry, const v1::ProcessAdvanced& event, std::span<const StoredStep> earlier, Summary& out) {
  const SagaState after = SagaIn(event.state());
  const auto previous = std::ranges::find_if(earlier, &StoredStep::has_state);
  SagaState before = previous == earlier.end() ? SagaState() : SagaIn(previous->event.state());
  if (!after.has_run() || (previous != earlier.end() && !before.has_run())) {  // erased, so there is nothing to compare
    AddInputAndEffects(event, earlier, out);
    if (after.has_pending()) out.Add(ActionName(after.pending()) + ": pending");
    if (event.state().empty() && out.items.empty()) out.Add("its state was erased");
    return;
  }
  if (before.run().id() == after.run().id()) return Transitions(entry, event, before, after, out).AddAll();
  if (before.phase() == SagaState::PHASE_COMPENSATING) {
    SagaState compensated;
    compensated.set_phase(SagaState::PHASE_COMPENSATED);
    compensated.set_failure(before.failure());
    before.clear_next_run();
    Transitions(entry, event, before, compensated, out).AddAll();
  }
  out.Add(before.has_run() ? "the saga starts again" : "the saga starts");
  Transitions(entry, v1::ProcessAdvanced(), SagaState(), after, out).AddAll();
}

}  // namespace

absl::StatusOr<boost::json::array> SummarizeStep(const Source& source, const Entry& entry) {
  const StreamId stream = StreamId::Parse(entry.stream).value_or(StreamId());
  DAYBOOK_ASSIGN_OR_RETURN(const auto steps, ReadSteps(source, stream, entry.revision, 1 + kEarlierStepsMax));
  Summary out;
  if (steps.empty()) return out.items;
  const v1::ProcessAdvanced& event = steps.front().event;
  if (event.has_erasure()) out.Add("erased the data of " + event.erasure().stream(), "warn");
  if (event.has_resolution()) {
    const v1::ProcessResolution& verdict = event.resolution();
    const char* const outcome = verdict.outcome() == v1::ProcessResolution::OUTCOME_DONE ? "done" : "failed";
    out.Add(absl::StrCat(ActionName(verdict.step(), verdict.is_undo()), ": marked as ", outcome, " by an operator"),
            "warn", verdict.note());
  }
  if (!steps.front().has_state()) {
    out.Add(event.ignored() ? "ignored the event" : "did not handle the event", event.ignored() ? "" : "bad",
            event.error());
  } else if (IsSaga(source, stream.category())) {
    AddSaga(entry, event, std::span(steps).subspan(1), out);
  } else {
    AddInputAndEffects(event, std::span(steps).subspan(1), out);
  }
  if (out.items.empty() && entry.input) {
    const absl::StatusOr<Entry> input = ReadEntry(source, *entry.input);  // its partition may be on another instance
    out.Add("handled " + (input.ok() ? ShortName(input->type) : "an event"));
  }
  if (out.items.empty()) out.Add("continues");
  return std::move(out.items);
}

}  // namespace daybook::console::internal
