#include "daybook/console/internal/instance_keys.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string_view>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/console/internal/process_steps.h"
#include "daybook/console/internal/scan.h"
#include "daybook/process/internal/saga/saga_machine.h"
#include "daybook/process/internal/todo.h"

namespace daybook::console::internal {
namespace {

namespace todo = process::internal;

constexpr std::size_t kBusyRowsMax = 200'000;
constexpr std::uint64_t kCountedWorkMax = 10'000;
constexpr absl::Duration kSagaBackoffMax = absl::Minutes(61);
constexpr absl::Duration kCountTime = absl::Milliseconds(50);

// Calls `visit` with each row until it returns false.
absl::Status VisitRows(const std::unique_ptr<store::KeyValueCursor>& rows,
                       absl::FunctionRef<bool(std::string_view key, std::string_view value)> visit) {
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more || !visit(rows->key(), rows->value())) return absl::OkStatus();
  }
}

void KeepIfLowest(std::string_view key, const std::string& first, InstanceKeys& keys) {
  if (key < first || (keys.size() == kKeysAtOnce && key >= *keys.rbegin())) return;
  keys.emplace(key);
  if (keys.size() > kKeysAtOnce) keys.erase(std::prev(keys.end()));
}

std::string InstanceInRow(std::string_view key, std::string_view value) {
  return key.starts_with(todo::kDeadlines) ? todo::ReadDeadlineKey(key).process_key
                                           : std::string(todo::ReadProcessKey(value));
}

bool IsBackoff(std::string_view name) { return name.ends_with(todo::kSagaStuck) || name.ends_with(todo::kSagaRetry); }

// Returns the end of the deadlines that can be backoffs. After the clock was set back, events are ahead of it.
absl::StatusOr<std::string> BackoffsEnd(const Source& source) {
  Timestamp latest = Clock::System().Now();
  for (const auto& [partition, end] : EndOf(source)) {
    if (end == 0) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const Entry last, ReadEntry(source, {partition, Position(end)}));
    latest = std::max(latest, last.metadata.recorded_at);
  }
  return todo::DeadlinesFrom(latest.micros() + absl::ToInt64Microseconds(kSagaBackoffMax));
}

}  // namespace

absl::StatusOr<InstanceKeys> FailingKeys(const Source& source, const std::string& category, const std::string& first) {
  InstanceKeys keys;
  if (source.failures) {
    for (const auto& failure : source.failures(category, first, kKeysAtOnce)) keys.insert(failure.process_key);
  }
  if (!IsSaga(source, category)) return keys;
  const projection::ReadModel& list = source.todo_lists.at(category);
  DAYBOOK_ASSIGN_OR_RETURN(const std::string end, BackoffsEnd(source));
  DAYBOOK_RETURN_IF_ERROR(VisitRows(list.Scan(todo::kDeadlines, end), [&](auto key, auto value) {
    if (IsBackoff(key)) KeepIfLowest(InstanceInRow(key, value), first, keys);
    return true;
  }));
  const std::string never = todo::DeadlinesFrom(daybook::internal::kNever.micros());
  std::size_t marks = 0;  // they are in the order of keys
  DAYBOOK_RETURN_IF_ERROR(VisitRows(list.Scan(never + first, store::PrefixEnd(never)), [&](auto key, auto value) {
    if (!key.ends_with(todo::kSagaStuckMark)) return true;
    KeepIfLowest(InstanceInRow(key, value), first, keys);
    return ++marks < kKeysAtOnce;
  }));
  return keys;
}

absl::StatusOr<InstanceKeys> BusyKeys(const Source& source, const std::string& category, const std::string& first) {
  const projection::ReadModel list = source.todo_lists.at(category).Snapshot();
  InstanceKeys keys;
  std::size_t rows = 0;
  for (const std::string_view kind : {todo::kCalls, todo::kCommands, todo::kDeadlines}) {
    DAYBOOK_RETURN_IF_ERROR(VisitRows(list.ScanPrefix(kind), [&](auto key, auto value) {
      KeepIfLowest(InstanceInRow(key, value), first, keys);
      return ++rows < kBusyRowsMax;
    }));
  }
  if (rows >= kBusyRowsMax) return StartedKeys(source, category, first);  // so many are found faster among all
  return keys;
}

absl::StatusOr<InstanceKeys> StartedKeys(const Source& source, const std::string& category, const std::string& first) {
  InstanceKeys keys;
  DAYBOOK_RETURN_IF_ERROR(VisitRows(source.todo_lists.at(category).Scan("k" + first, "l"), [&](auto key, auto) {
    keys.emplace(key.substr(1));
    return keys.size() < kKeysAtOnce;
  }));
  return keys;
}

const v1::SetDeadline* FindBackoff(const v1::ProcessState& state) {
  for (const v1::SetDeadline& set : state.deadlines()) {
    if (set.name() == todo::kSagaStuck || set.name() == todo::kSagaRetry) return &set;
  }
  return nullptr;
}

// The snapshot hides the backoffs that follow from `visit`. A marked saga is visited at its mark, because the list may
// lack its latest backoff.
absl::Status ForEachBackoff(const Source& source, const std::string& category,
                            absl::FunctionRef<absl::Status(const StreamId&, const v1::SetDeadline&)> visit) {
  if (!IsSaga(source, category)) return absl::OkStatus();
  const projection::ReadModel list = source.todo_lists.at(category).Snapshot();
  const std::string never = todo::DeadlinesFrom(daybook::internal::kNever.micros());
  for (const auto rows = list.ScanPrefix(todo::kDeadlines);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return absl::OkStatus();
    const std::string key = todo::ReadDeadlineKey(rows->key()).process_key;
    if (IsBackoff(rows->key())) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto mark, list.Get((never + key + '\0').append(todo::kSagaStuckMark)));
      if (mark) continue;
    } else if (!rows->key().ends_with(todo::kSagaStuckMark)) {
      continue;
    }
    const StreamId stream(category, key);
    if (!source.Covers(stream)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ProcessState state, source.load_process(stream));
    if (const v1::SetDeadline* const backoff = FindBackoff(state)) DAYBOOK_RETURN_IF_ERROR(visit(stream, *backoff));
  }
}

absl::StatusOr<std::map<std::string, std::uint64_t>> CountOwnRetries(const Source& source,
                                                                     const std::string& category) {
  std::map<std::string, std::uint64_t> counts;
  InstanceKeys seen;
  for (const std::string_view kind : {todo::kDeadlines, todo::kCalls}) {
    const auto rows = source.todo_lists.at(category).ScanPrefix(kind);
    for (Budget budget(kKeysAtOnce, kCountTime); budget.Take();) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
      if (!more) break;
      const StreamId stream(category, InstanceInRow(rows->key(), rows->value()));
      if (!source.Covers(stream) || !seen.emplace(stream.key()).second) continue;
      DAYBOOK_ASSIGN_OR_RETURN(const v1::ProcessState state, source.load_process(stream));
      DAYBOOK_ASSIGN_OR_RETURN(const auto retried, OwnRetries(source, stream, state));
      for (const process::ProcessFailure& failure : retried) ++counts[failure.call];
    }
  }
  return counts;
}

absl::StatusOr<std::map<std::string, std::uint64_t>> CountWork(const Source& source, const std::string& category,
                                                               std::set<std::string> stuck) {
  const projection::ReadModel list = source.todo_lists.at(category).Snapshot();
  const auto count = [&](std::string_view prefix, std::uint64_t& rows) {
    return VisitRows(list.ScanPrefix(prefix), [&](std::string_view key, std::string_view value) {
      std::string instance = InstanceInRow(key, value);
      if (!source.Covers(StreamId(category, instance))) return true;
      if (key.starts_with(todo::kDeadlines) && (key.ends_with(todo::kSagaStuckMark) || key.ends_with(todo::kSagaStuck)))
        stuck.insert(std::move(instance));
      return ++rows < kCountedWorkMax;
    });
  };
  std::map<std::string, std::uint64_t> counts;
  DAYBOOK_RETURN_IF_ERROR(count(todo::kInputs, counts["process_inputs_waiting"]));
  DAYBOOK_RETURN_IF_ERROR(count(todo::kCommands, counts["process_commands_waiting"]));
  DAYBOOK_RETURN_IF_ERROR(count(todo::kCalls, counts["process_calls_waiting"]));
  DAYBOOK_RETURN_IF_ERROR(count(todo::kDeadlines, counts["process_deadlines"]));
  std::uint64_t marks = 0;  // they follow all other deadlines
  DAYBOOK_RETURN_IF_ERROR(count(todo::DeadlinesFrom(daybook::internal::kNever.micros()), marks));
  counts["process_sagas_stuck"] = stuck.size();
  return counts;
}

}  // namespace daybook::console::internal
