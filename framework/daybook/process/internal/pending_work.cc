#include "daybook/process/internal/pending_work.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/internal/saga/saga_machine.h"
#include "daybook/process/internal/todo.h"
#include "daybook/runtime/internal/outbox_cursors.h"

namespace daybook::process::internal {
namespace {

constexpr std::string_view kStartedRows = "k";
constexpr absl::Duration kSagaBackoffMax = absl::Minutes(61);

bool IsBackoffRow(std::string_view key) { return key.ends_with(kSagaStuck) || key.ends_with(kSagaRetry); }
std::string StuckMarksPrefix() { return DeadlinesFrom(daybook::internal::kNever.micros()); }

ListedWork WorkInRow(std::string_view key, std::string_view value) {
  if (key.starts_with(kStartedRows)) return {std::string(key.substr(kStartedRows.size()))};
  if (key.starts_with(kInputs)) return {std::string(ReadProcessKey(value)), false, ReadPlace(key)};
  if (!key.starts_with(kDeadlines)) return {std::string(ReadProcessKey(value))};
  return {ReadDeadlineKey(key).process_key, key.ends_with(kSagaStuckMark) || key.ends_with(kSagaStuck)};
}

template <class Filter>
absl::Status VisitTodoRows(const std::unique_ptr<store::KeyValueCursor>& rows, WorkVisitor visit,
                           const Filter& selects) {
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, rows->Next());
    if (!has_row) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_selected, absl::StatusOr<bool>(selects(rows->key())));
    if (!is_selected) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bool continues, visit(WorkInRow(rows->key(), rows->value())));
    if (!continues) return absl::OkStatus();
  }
}

bool AnyRow(std::string_view /*key*/) { return true; }

// Unlike a ProcessState, it keeps the payloads.
struct WorkFold {
  absl::Status Add(const v1::ProcessAdvanced& step, InstanceKind kind) {
    commands.erase(step.answered());
    for (const v1::SentCommand& command : step.commands()) commands[command.id()] = command;
    calls.erase(step.call_answered());
    for (const std::string& id : step.calls_cancelled()) calls.erase(id);
    for (const v1::SentCall& call : step.calls()) calls[call.id()] = call;
    if (step.has_reached()) deadlines.erase(step.reached().name());
    for (const v1::SetDeadline& deadline : step.cancelled()) deadlines.erase(deadline.name());
    for (const v1::SetDeadline& deadline : step.deadlines()) deadlines.try_emplace(deadline.name());
    v1::OutboxState written;
    if (kind == InstanceKind::kOutbox) DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(step.state(), written));
    for (const v1::OutboxTimer& timer : written.timers()) deadlines[timer.name()] = timer.command();
    for (const std::string& id : written.ended_letters()) letters.erase(id);
    for (const v1::OutboxLetter& letter : written.letters()) letters[letter.id()] = letter;
    return absl::OkStatus();
  }

  std::map<std::string, v1::SentCommand> commands;   // by id
  std::map<std::string, v1::SentCall> calls;         // by id
  std::map<std::string, v1::SentCommand> deadlines;  // by name; only a timer has a command
  std::map<std::string, v1::OutboxLetter> letters;   // by id
};

}  // namespace

absl::Status VisitWork(const projection::ReadModel& list, WorkKind kind, WorkVisitor visit) {
  constexpr std::array kPrefixes = {kInputs, kCommands, kCalls, kDeadlines, kLetters};
  return VisitTodoRows(list.ScanPrefix(kPrefixes[static_cast<std::size_t>(kind)]), visit, AnyRow);
}

absl::Status VisitStarted(const projection::ReadModel& list, const std::string& first, WorkVisitor visit) {
  return VisitTodoRows(list.Scan(std::string(kStartedRows) + first, store::PrefixEnd(kStartedRows)), visit, AnyRow);
}

absl::Status VisitStuckSagas(const projection::ReadModel& list, const std::string& first, WorkVisitor visit) {
  return VisitTodoRows(list.Scan(StuckMarksPrefix() + first, store::PrefixEnd(StuckMarksPrefix())), visit,
                       [](std::string_view key) { return key.ends_with(kSagaStuckMark); });
}

absl::Status VisitBackoffs(const projection::ReadModel& list, Timestamp latest, WorkVisitor visit) {
  const std::string end = DeadlinesFrom(latest.micros() + absl::ToInt64Microseconds(kSagaBackoffMax));
  return VisitTodoRows(list.Scan(kDeadlines, end), visit, IsBackoffRow);
}

// A marked saga is visited at its mark, because the list may lack its latest backoff.
absl::Status VisitRetryingSagas(const projection::ReadModel& list, WorkVisitor visit) {
  return VisitTodoRows(list.ScanPrefix(kDeadlines), visit, [&](std::string_view key) -> absl::StatusOr<bool> {
    if (!IsBackoffRow(key)) return key.ends_with(kSagaStuckMark);
    const std::string row = (StuckMarksPrefix() + ReadDeadlineKey(key).process_key + '\0').append(kSagaStuckMark);
    DAYBOOK_ASSIGN_OR_RETURN(const auto mark, list.Get(row));
    return !mark.has_value();
  });
}

absl::StatusOr<std::vector<v1::TodoLetter>> ListLetters(const projection::ReadModel& list, std::size_t count_max) {
  std::vector<v1::TodoLetter> letters;
  for (const auto rows = list.ScanPrefix(kLetters); letters.size() < count_max;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, rows->Next());
    if (!has_row) break;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(rows->value(), letters.emplace_back()));
  }
  return letters;
}

absl::StatusOr<bool> HasInput(const projection::ReadModel& list, const LogPlace& place) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto row, list.Get(InputFrom(place)));
  return row.has_value();
}

absl::Status FindFirstInputs(const projection::ReadModel& list, std::map<std::string, std::uint64_t>& revisions) {
  const std::unique_ptr<store::KeyValueCursor> rows = list.ScanPrefix(kInputs);
  for (v1::TodoInput todo;;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, rows->Next());
    if (!has_row) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(rows->value(), todo));
    std::uint64_t& first = revisions.try_emplace(todo.input().stream(), todo.input().revision()).first->second;
    first = std::min(first, todo.input().revision());
  }
}

absl::Status CheckOutboxHasPassed(store::EventStore& log, std::string_view outbox, Position position) {
  const auto progress = runtime::internal::OutboxProgress::Read(log, outbox);
  if (absl::IsNotFound(progress.status())) return absl::OkStatus();  // it will start at the end of the log
  DAYBOOK_RETURN_IF_ERROR(progress.status());
  const std::string unfinished = absl::StrCat("the outbox ", ToAbsl(outbox), " has not finished the stream's events");
  if (progress->cursors.oldest() < position) return absl::UnavailableError(unfinished);
  if (progress->held.empty() || *progress->held.begin() > position) return absl::OkStatus();
  const auto last = log.ReadAll(position);
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_found, last->Next());
  if (!is_found) return absl::UnavailableError(unfinished);
  const StreamId stream = StreamId::Parse(last->event().stream).value_or(StreamId());
  for (const auto events = log.ReadStream(stream, last->event().revision, store::Direction::kBackwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event || events->event().position < *progress->held.begin()) return absl::OkStatus();
    if (progress->held.contains(events->event().position))
      return absl::UnavailableError(unfinished + "; see `daybook sagas`");
  }
}

std::string OwnStateOf(const v1::ProcessState& process) {
  if (process.timers().empty() && process.letters().empty()) return process.state();
  v1::OutboxState state;
  *state.mutable_timers() = process.timers();
  *state.mutable_letters() = process.letters();
  return state.SerializeAsString();
}

absl::StatusOr<InstanceWork> ReadInstanceWork(store::EventStore& log, const StreamId& instance, InstanceKind kind) {
  InstanceWork work;
  WorkFold fold;
  v1::ProcessAdvanced step;
  for (const auto events = log.ReadStream(instance, Revision(1), store::Direction::kForwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) break;
    if (events->event().type != codec::TypeName<v1::ProcessAdvanced>()) continue;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(events->event().data, step));
    DAYBOOK_RETURN_IF_ERROR(fold.Add(step, kind));
    RaiseTo(Unpack(step.position()), work.handled);
  }
  work.has_deadlines = !fold.deadlines.empty();
  for (auto& [id, command] : fold.commands) work.commands.push_back(std::move(command));
  for (auto& [name, command] : fold.deadlines) {
    if (!command.type().empty()) work.commands.push_back(std::move(command));
  }
  for (auto& [id, call] : fold.calls) work.calls.push_back(std::move(call));
  for (const auto& [id, letter] : fold.letters) {
    if (letter.has_call()) work.calls.push_back(letter.call());
    if (letter.has_command()) work.commands.push_back(letter.command());
  }
  return work;
}

}  // namespace daybook::process::internal
