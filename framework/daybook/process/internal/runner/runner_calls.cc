// How the runner makes external calls. A call's row moves from the work queue to a CallQueue, and from there to the
// limiter when its destination has room. After a failure it returns to the queue, so only calls in flight hold a slot.
#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/process/internal/refusals.h"
#include "daybook/process/internal/runner/runner_impl.h"
#include "daybook/process/internal/runner/trace_of.h"

namespace daybook::process {

using internal::CallQueue;
using internal::QueuedCall;

namespace {

constexpr absl::Duration kHandlerWait = absl::Seconds(10);  // a service may register its handlers late
constexpr absl::Duration kWithheldPause = absl::Seconds(1);
constexpr std::size_t kCallsAtOnce = 1024;  // queued or started, before other work has its turn

}  // namespace

void ProcessRunner::Impl::ForgetCalls(Kind& kind) {
  for (auto& [to, callee] : kind.callees) {
    for (QueuedCall& call : callee.queue.RemoveAll()) kind.held.Release(call.held);
    callee.memory.GiveBack();
  }
}

void ProcessRunner::Impl::CancelCalls(Kind& kind) {
  for (const std::string& row : kind.work->TakeCancelled()) {
    if (const auto busy = kind.busy_calls.find(row); busy != kind.busy_calls.end()) busy->second.is_cancelled = true;
    const auto callee = kind.callees.find(internal::ReadCallee(row));
    if (callee == kind.callees.end()) continue;
    std::optional<QueuedCall> call = callee->second.queue.Remove(internal::ReadCallNumber(row));
    if (call) kind.held.Release(call->held);
  }
}

void ProcessRunner::Impl::OfferCalls(Kind& kind) {
  for (const std::string& to : kind.work->Callees()) {
    Callee& callee = kind.callees[to];
    if (!CheckHandler(kind, to, callee)) continue;
    QueueCalls(kind, to, callee);
    const auto room_of = [&](const std::string& destination) {
      return callee.is_unhandled ? kCallsAtOnce : std::min(limiter.RoomOf(to, destination), kCallsAtOnce);
    };
    for (QueuedCall& call : callee.queue.Take(options.clock->Monotonic(), room_of)) {
      BeginCall(kind, to, std::move(call));
    }
  }
}

bool ProcessRunner::Impl::CheckHandler(Kind& kind, const std::string& to, Callee& callee) {
  if (kind.calls == Calls::kTaken && limiter.Knows(to)) {
    if (!std::exchange(callee.is_unhandled, false)) return true;
    callee.queue.SkipAllBackoffs();
    const absl::MutexLock lock(&mu);
    std::erase(kind.unhandled, to);
    return true;
  }
  if (callee.is_unhandled || !kind.work->HasCall(to)) return callee.is_unhandled;
  const absl::Duration now = options.clock->Monotonic();
  callee.unhandled_since = std::min(callee.unhandled_since, now);
  if (now - callee.unhandled_since < kHandlerWait && !(kind.outbox != nullptr && limiter.is_complete())) return false;
  Log(LogLevel::kError, "the calls of a process instance cannot be made, and stay pending",
      {{"process", kind.category}, {"to", to}, {"why", std::string(NoHandlerError(kind, to).message())}});
  callee.is_unhandled = true;
  const absl::MutexLock lock(&mu);
  kind.unhandled.push_back(to);
  return true;
}

absl::Status ProcessRunner::Impl::NoHandlerError(const Kind& kind, const std::string& to) {
  if (kind.calls == Calls::kNone) return absl::UnimplementedError("the process has no React for CallAnswered");
  return absl::UnimplementedError(absl::StrCat("the service has registered no handler for calls to '", to,
                                               "'; check the name in JsonCalls or ProcessRunner::AnswerCalls"));
}

void ProcessRunner::Impl::QueueCalls(Kind& kind, const std::string& to, Callee& callee) {
  const CallOptions how = limiter.OptionsOf(to);
  for (std::size_t rows = 0;; ++rows) {
    callee.memory.Resize(callee.queue.bytes());
    if (!CheckRoom(kind, callee.backlog, to)) return;
    if (rows == kCallsAtOnce) return waker->Wake();
    std::optional<TodoRow> row = kind.work->NextCall(to);
    if (!row) return;
    if (kind.busy_calls.contains(row->key)) continue;  // the work queue has restarted
    QueuedCall call;
    call.number = internal::ReadCallNumber(row->key);
    if (how.destination_of != nullptr) call.destination = internal::DestinationOf(how, row->value);
    call.row_value = std::move(row->value);
    // A backlog from before a restart may consist of failing calls, so new calls must not wait behind it.
    const bool is_backlog = own.MayBeDone(internal::ReadPlace(row->key));
    callee.queue.Add(std::move(call), is_backlog ? CallQueue::Lane::kRetries : CallQueue::Lane::kNew);
  }
}

void ProcessRunner::Impl::BeginCall(Kind& kind, const std::string& to, QueuedCall call) {
  const absl::Duration now = options.clock->Monotonic();
  CallQueue& queue = kind.callees[to].queue;
  TodoRow row = {internal::CallRow(to, call.number), std::move(call.row_value)};
  // The work queue forgets cancellations when it restarts, so a retry checks that its call is still listed.
  const absl::StatusOr<WorkQueue::Reading> read =
      row.value.empty() || call.failures > 0 ? kind.work->Read(row) : WorkQueue::Reading::kFound;
  if (read.ok() && *read == WorkQueue::Reading::kGone) {
    kind.held.Release(call.held);
    return waker->Wake();  // its slot is still free
  }
  if (row.value.empty()) {
    if (read.ok()) return queue.Add(std::move(call), CallQueue::Lane::kNew);  // the stored list does not show it yet
    if (!kind.report.IsLogLimited("unreadable")) {
      Log(LogLevel::kError, "a to-do list cannot be read; retrying", {{"error", read.status().ToString()}});
    }
    return queue.AddAt(std::move(call), now + kWithheldPause);
  }
  v1::TodoCall todo;
  todo.ParseFromString(row.value);
  call.row_value = std::move(row.value);
  if (IsWithheld(StreamId(kind.category, todo.process_key()), todo.call().id())) {
    call.unanswered.reset();
    queue.AddAt(std::move(call), now + kWithheldPause);
    return waker->Wake();
  }
  const BusyCall& busy = kind.busy_calls.try_emplace(row.key, BusyCall{std::move(call)}).first->second;
  if (!kind.callees[to].is_unhandled) return MakeCall(kind, row.key, busy.call.destination, std::move(todo));
  Return({&kind, Side::kCalls, std::move(row.key), NoHandlerError(kind, to), std::nullopt, /*is_reported=*/true});
}

bool ProcessRunner::Impl::IsWithheld(const StreamId& process, std::string_view call_id) const {
  const absl::MutexLock lock(&withholding_mu);
  return withholding && withholding(process, call_id);
}

// An outbox has no code that could react to a failure, so its calls are always retried.
std::optional<RetryPolicy> ProcessRunner::Impl::PolicyOf(const Kind& kind, std::string_view to) const {
  const std::optional<RetryPolicy> own_policy = limiter.OptionsOf(to).retry;
  return own_policy || kind.outbox == nullptr ? own_policy : RetryPolicy();
}

void ProcessRunner::Impl::MakeCall(Kind& kind, const std::string& row, const std::string& destination,
                                   v1::TodoCall todo) {
  const std::string to = todo.call().to();
  OutsideCall call = internal::OutsideCallOf(todo.process_key(), todo.call());
  todo.mutable_call()->clear_payload();
  StreamId process(kind.category, todo.process_key());
  const std::string cause = internal::TraceOfCall(row, process, partition);
  const runtime::internal::StateCopies::Scope copies(&kind.copies);
  limiter.Start(to, destination, std::move(call), cause, options.clock->Monotonic(),
                [this, process = std::move(process), made = std::move(*todo.mutable_call()),
                 result = Result{&kind, Side::kCalls, row, absl::OkStatus(), std::nullopt}](
                    absl::StatusOr<OutsideAnswer> answer) mutable {
                  const auto policy = answer.ok() ? std::nullopt : PolicyOf(*result.kind, made.to());
                  if (!answer.ok()) result.kind->report.NoteCall(process, made.to(), answer.status(), policy);
                  result.unanswered = result.kind->progress->NoteCall(internal::ReadPlace(result.turn).partition,
                                                                      made.to(), answer.status());
                  if (internal::IsRetried(answer.status(), policy)) {
                    result.status = answer.status();
                    result.is_reported = policy.has_value();
                  } else {
                    result.answer = internal::AnswerTo(made, std::move(answer));
                  }
                  Return(std::move(result));
                });
}

void ProcessRunner::Impl::TakeCallResult(Result result) {
  Kind& kind = *result.kind;
  const auto found = kind.busy_calls.find(result.turn);
  if (found == kind.busy_calls.end()) return;
  found->second.call.unanswered = std::move(result.unanswered);
  const std::string process_key(internal::ReadProcessKey(found->second.call.row_value));
  if (result.status.ok() && result.answer) {
    auto& answer = std::get<v1::ProcessCallAnswer>(*result.answer);
    if (v1::TodoCall todo;
        kind.outbox != nullptr && answer.has_failure() && todo.ParseFromString(found->second.call.row_value)) {
      internal::AddLetter(std::move(*todo.mutable_call()), kind.outbox->code.expected_refusals, answer);
    }
    return Give(kind, Side::kCalls, result.turn, process_key, result.turn, *std::move(result.answer));
  }
  if (is_ending) return;
  BusyCall busy = std::move(found->second);
  kind.busy_calls.erase(found);
  QueuedCall& call = busy.call;
  if (result.status.ok() || busy.is_cancelled || !own.Has(kind.category, process_key)) {
    return kind.held.Release(call.held);
  }
  const std::string to(internal::ReadCallee(result.turn));
  const std::optional<RetryPolicy> policy = PolicyOf(kind, to);
  const absl::Duration delay =
      policy ? internal::PolicyDelay(*policy, call.failures, result.status) : DelayAfter(call.failures);
  ++call.failures;
  Hold(kind, call.held, result.turn, {process_key, to, "", "", call.failures, {}}, result.status);
  if (!result.is_reported && IsWorthLogging(result.status) && !kind.report.IsLogLimited("held/" + to)) {
    LogFailure(kind, process_key, result.status);
  }
  kind.callees[to].queue.AddAt(std::move(call), options.clock->Monotonic() + delay);
}

}  // namespace daybook::process
