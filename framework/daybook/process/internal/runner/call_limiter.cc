#include "daybook/process/internal/runner/call_limiter.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/process/internal/refusals.h"

namespace daybook::process::internal {

struct CallLimiter::State {
  struct Callee {
    CallOptions options;
    CallHandler handler;
    StringMap<std::size_t> in_flight;  // by destination
  };
  struct Open {
    std::string to;
    std::string destination;
    absl::Duration ends;
    AnswerHandler done;
  };

  // Takes the first answer to the call; later ones find nothing.
  void Answer(std::uint64_t attempt, absl::StatusOr<OutsideAnswer> answer) ABSL_LOCKS_EXCLUDED(mu) {
    AnswerHandler done;
    bool was_full = false;
    {
      absl::MutexLock lock(&mu);
      const auto found = open.find(attempt);
      if (found == open.end()) return;
      done = std::move(found->second.done);
      Callee& callee = callees.find(found->second.to)->second;
      std::size_t& in_flight = callee.in_flight[found->second.destination];
      was_full = in_flight >= callee.options.in_flight_max;
      if (--in_flight == 0) callee.in_flight.erase(found->second.destination);
      open.erase(found);
      ++answering;
    }
    done(std::move(answer));
    if (was_full) on_room();
    absl::MutexLock lock(&mu);
    --answering;
  }

  std::function<void()> on_room;
  mutable absl::Mutex mu;
  std::map<std::string, Callee, std::less<>> callees ABSL_GUARDED_BY(mu);
  absl::flat_hash_map<std::uint64_t, Open> open ABSL_GUARDED_BY(mu);  // by attempt
  std::uint64_t attempts ABSL_GUARDED_BY(mu) = 0;
  absl::Duration next_end ABSL_GUARDED_BY(mu) = absl::InfiniteDuration();  // no call ends before
  std::size_t answering ABSL_GUARDED_BY(mu) = 0;
  bool stopped ABSL_GUARDED_BY(mu) = false;
};

CallLimiter::CallLimiter(std::function<void()> on_room) : state_(std::make_shared<State>()) {
  state_->on_room = std::move(on_room);
}
CallLimiter::~CallLimiter() { Stop(); }

void CallLimiter::Add(std::string_view to, CallOptions options, CallHandler handler) {
  absl::MutexLock lock(&state_->mu);
  State::Callee& callee = state_->callees[std::string(to)];
  callee.options = options;
  callee.handler = std::move(handler);
}

std::vector<std::string> CallLimiter::Names() const {
  const absl::MutexLock lock(&state_->mu);
  std::vector<std::string> names;
  for (const auto& [name, callee] : state_->callees) names.push_back(name);
  return names;
}

bool CallLimiter::Knows(std::string_view to) const {
  absl::MutexLock lock(&state_->mu);
  return state_->callees.contains(to);
}

std::size_t CallLimiter::RoomOf(std::string_view to, std::string_view destination) const {
  absl::MutexLock lock(&state_->mu);
  const auto callee = state_->callees.find(to);
  if (callee == state_->callees.end() || state_->stopped) return 0;
  const auto found = callee->second.in_flight.find(destination);
  const std::size_t in_flight = found == callee->second.in_flight.end() ? 0 : found->second;
  return callee->second.options.in_flight_max - std::min(in_flight, callee->second.options.in_flight_max);
}

CallOptions CallLimiter::OptionsOf(std::string_view to) const {
  absl::MutexLock lock(&state_->mu);
  const auto callee = state_->callees.find(to);
  return callee == state_->callees.end() ? CallOptions() : callee->second.options;
}

void CallLimiter::Start(std::string_view to, const std::string& destination, OutsideCall call, const std::string& cause,
                        absl::Duration now, AnswerHandler done) {
  std::optional<Span> span =
      NextSpan(cause, SpanKind::kClient, absl::StrCat("call ", ToAbsl(to)), Clock::System().Now());
  const daybook::internal::CurrentTrace trace(span ? span->context : cause);
  if (span) {
    done = [ended = *span, inner = std::move(done)](absl::StatusOr<OutsideAnswer> given) mutable {
      ended.error = ErrorOf(WithoutResponse(given.status()));
      EndSpan(std::move(ended));
      inner(std::move(given));
    };
  }
  CallHandler handler;
  std::uint64_t attempt = 0;
  {
    absl::MutexLock lock(&state_->mu);
    const auto callee = state_->callees.find(to);
    if (state_->stopped || callee == state_->callees.end()) return;
    ++callee->second.in_flight[destination];
    handler = callee->second.handler;
    call.time_limit = callee->second.options.time_limit;
    state_->next_end = std::min(state_->next_end, now + call.time_limit);
    attempt = ++state_->attempts;
    state_->open.emplace(attempt, State::Open{std::string(to), destination, now + call.time_limit, std::move(done)});
  }
  const auto answer = [state = state_, attempt](absl::StatusOr<OutsideAnswer> given) {
    state->Answer(attempt, std::move(given));
  };
  try {
    handler(call, answer);
  } catch (const std::exception& thrown) {
    answer(absl::InternalError(absl::StrCat("the call handler threw an exception: ", thrown.what())));
  }
}

void CallLimiter::EndLate(absl::Duration now) {
  std::vector<std::uint64_t> late;
  {
    absl::MutexLock lock(&state_->mu);
    if (now < state_->next_end) return;
    state_->next_end = absl::InfiniteDuration();
    for (const auto& [attempt, open] : state_->open) {
      if (open.ends <= now) {
        late.push_back(attempt);
      } else {
        state_->next_end = std::min(state_->next_end, open.ends);
      }
    }
  }
  for (const std::uint64_t attempt : late) {
    state_->Answer(attempt,
                   WithReason(absl::DeadlineExceededError("there was no response in time"), "NO_ANSWER_IN_TIME"));
  }
}

void CallLimiter::Stop() {
  decltype(State::open) forgotten;  // destroyed without the lock: a handler may hold anything
  absl::MutexLock lock(&state_->mu);
  state_->stopped = true;
  forgotten.swap(state_->open);
  state_->mu.Await(absl::Condition(+[](std::size_t* answering) { return *answering == 0; }, &state_->answering));
}

}  // namespace daybook::process::internal
