#include "daybook/console/internal/process_steps.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"

namespace daybook::console::internal {
namespace {

constexpr std::size_t kRecentSteps = 8;  // a failure that is being retried is among these
constexpr std::size_t kCountedStepsMax = 200;
constexpr absl::Duration kOwnBackoffMax = absl::Hours(1);

bool IsFailedAttempt(const StoredStep& step) {
  const std::string& reason = step.event.failure_reason();
  return !step.event.call_answered().empty() && !reason.empty() && reason != kRefusedReason;
}

bool IsRetrying(const v1::ProcessState& state, const std::string& call, const StoredStep& failed) {
  const std::int64_t latest_us = failed.recorded_at.micros() + absl::ToInt64Microseconds(kOwnBackoffMax);
  const auto is_backoff = [&](const v1::SetDeadline& set) {
    return set.due_us() <= latest_us && std::ranges::any_of(failed.event.deadlines(), [&](const auto& then) {
             return then.name() == set.name() && then.due_us() == set.due_us();
           });
  };
  return std::ranges::any_of(state.deadlines(), is_backoff) ||
         std::ranges::any_of(state.calls(), [&](const v1::SentCall& made) { return made.to() == call; });
}

}  // namespace

std::string_view InstanceType(const Source& source, std::string_view category) {
  for (const v1::StoredType& known : source.program.types()) {
    if (known.category() == category && known.path_size() == 1) return known.parsed_as();
  }
  return "";
}

bool IsSaga(const Source& source, std::string_view category) {
  return InstanceType(source, category) == codec::TypeName<v1::SagaState>();
}

v1::SagaState SagaIn(const std::string& state) {
  v1::SagaState saga;
  if (!saga.ParseFromString(state)) saga.Clear();
  return saga;
}

bool HasSamePending(const v1::SagaState& one, const v1::SagaState& other) {
  return one.has_pending() && other.has_pending() && one.run().id() == other.run().id() &&
         one.pending().step() == other.pending().step() && one.pending().is_undo() == other.pending().is_undo();
}

absl::StatusOr<std::vector<StoredStep>> ReadSteps(const Source& source, const StreamId& stream, Revision from,
                                                  std::size_t limit) {
  std::vector<StoredStep> steps;
  for (const auto& [partition, log] : source.logs) {
    if (!steps.empty() || log.end() == Position()) continue;
    for (const auto events = log.read_stream(stream, from, store::Direction::kBackwards); steps.size() < limit;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
      if (!more) break;
      DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(events->event().envelope));
      steps.push_back({events->event().revision, metadata.recorded_at, {}});
      DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(events->event().data, steps.back().event));
    }
  }
  return steps;
}

// A stuck saga stores events with each attempt, so the first one with its step is found by bisection.
absl::StatusOr<Timestamp> WaitingSince(const Source& source, const StreamId& stream, const v1::SagaState& saga) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto last, ReadSteps(source, stream, Revision(), 1));
  if (last.empty()) return Timestamp();
  Timestamp since = last.front().recorded_at;
  if (!saga.has_pending()) return since;
  for (std::uint64_t low = 1, high = last.front().revision.value(); low < high;) {
    const std::uint64_t middle = low + (high - low) / 2;
    DAYBOOK_ASSIGN_OR_RETURN(const auto one, ReadSteps(source, stream, Revision(middle), 1));
    if (!one.empty() && HasSamePending(SagaIn(one.front().event.state()), saga)) {
      high = middle;
      since = one.front().recorded_at;
    } else {
      low = middle + 1;
    }
  }
  return since;
}

absl::StatusOr<std::vector<process::ProcessFailure>> OwnRetries(const Source& source, const StreamId& stream,
                                                                const v1::ProcessState& state) {
  std::vector<process::ProcessFailure> retried;
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<StoredStep> steps, ReadSteps(source, stream, Revision(), kRecentSteps));
  if (std::ranges::none_of(steps, IsFailedAttempt)) return retried;
  DAYBOOK_ASSIGN_OR_RETURN(steps, ReadSteps(source, stream, Revision(), kCountedStepsMax));
  std::ranges::reverse(steps);
  std::map<std::string, std::string> names;                        // of the calls, by id
  std::map<std::string, std::vector<const StoredStep*>> failures;  // since the last response, by name
  for (const StoredStep& step : steps) {
    if (const auto name = names.find(step.event.call_answered()); name != names.end()) {
      failures[name->second].push_back(&step);
      if (!IsFailedAttempt(step)) failures.erase(name->second);
    }
    for (const v1::SentCall& call : step.event.calls()) names[call.id()] = call.to();
    if (step.event.ended()) failures.clear();
  }
  for (const auto& [call, attempts] : failures) {
    if (!IsRetrying(state, call, *attempts.back())) continue;
    process::ProcessFailure& failure = retried.emplace_back();
    failure.call = call;
    failure.error = attempts.back()->event.failure_reason();
    failure.attempts = static_cast<std::uint32_t>(attempts.size());
    failure.since = attempts.front()->recorded_at;
  }
  return retried;
}

}  // namespace daybook::console::internal
