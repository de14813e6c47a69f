#include "daybook/postgres/internal/writer.h"

#include <algorithm>
#include <deque>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/postgres/internal/catalog.h"

namespace daybook::postgres::internal {
namespace {

absl::Status Overtaken() { return absl::AbortedError("another writer has changed the checkpoint"); }

absl::Status ParkingIsFull(std::size_t events) {
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          events, " events are parked, and there is no room for more. Retry, skip or drop them with: daybook models")),
      "PARKED_EVENTS_FULL");
}

}  // namespace

std::string StorableText(const absl::Status& error) {
  constexpr std::size_t kTextBytesMax = 2048;
  const std::string reason = ReasonOf(error);
  std::string text = absl::StrCat(reason, reason.empty() ? "" : ": ", error.message().substr(0, kTextBytesMax));
  std::ranges::replace(text, '\0', ' ');
  return ReplaceInvalidUtf8(text);
}

bool HasStoredReason(std::string_view stored, std::string_view reason) {
  return stored.substr(0, stored.find(": ")) == reason;
}

store::EventStore& Writer::log() const { return app::internal::EngineCore::Of(model_.engine).raw_log(partition_); }

bool Writer::IsParked(Position position) const {
  return std::ranges::binary_search(parked_, position, {}, [](const auto& event) { return event.place.position; });
}

void Writer::IndexParked() {
  parked_keys_.clear();
  for (const ParkedReference& event : parked_) parked_keys_.insert(event.key);
}

absl::Status Writer::Adopt(Connection& database, Checkpoint stored) {
  if (stored.mark != checkpoint_.mark || stored.parked_stamp != checkpoint_.parked_stamp) NoteResumed();
  if (stored.parked_stamp != checkpoint_.parked_stamp) {
    // They may be newer than the stamp. Nothing can then be committed before the next call.
    DAYBOOK_ASSIGN_OR_RETURN(parked_, model_.checkpoints.ReadParked(database, partition_));
    IndexParked();
  }
  checkpoint_ = std::move(stored);
  return absl::OkStatus();
}

absl::Status Writer::Report(Connection& database, const absl::Status& error) {
  Checkpoint next = checkpoint_;
  next.log_end = log().DurableWatermark();
  next.error = StorableText(error);
  const bool knows_end = checkpoint_.log_end && *checkpoint_.log_end <= *next.log_end;
  if (knows_end && next.error == checkpoint_.error) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Result replaced, database.Query(model_.checkpoints.Replace(checkpoint_, next)));
  if (replaced.rows() == 0) return Overtaken();
  checkpoint_ = std::move(next);
  return absl::OkStatus();
}

absl::Status Writer::Write(Connection& database, std::span<const Command> commands) {
  const absl::Status status = Commit(database, commands, {});
  if (!absl::IsInvalidArgument(status) && !absl::IsFailedPrecondition(status)) return status;
  // Neither an upsert of many rows nor a deferred constraint names its command, so the batch is halved until it does.
  if (commands.size() > 1) {
    DAYBOOK_RETURN_IF_ERROR(Write(database, commands.first(commands.size() / 2)));
    return Write(database, commands.subspan(commands.size() / 2));
  }
  const absl::Status refusal = At(commands.front(), status);
  if (absl::IsFailedPrecondition(refusal)) return refusal;
  DAYBOOK_RETURN_IF_ERROR(Park(database, commands.front(), refusal));
  Log(LogLevel::kError, "an event is parked, with all later ones of its key",
      {{"projection", model_.name}, {"error", StorableText(refusal)}});
  return absl::OkStatus();
}

absl::Status Writer::Park(Connection& database, Command command, const absl::Status& error) {
  std::vector<std::string> keys;
  Refusals all;
  for (const store::EventView& event : command) {
    if (!model_.translator.Reads(event)) continue;
    std::string key = model_.translator.ParkingKey(event);
    if (all.emplace(key, StorableText(error)).second && !parked_keys_.contains(key)) keys.push_back(std::move(key));
  }
  if (all.size() > 1 && !keys.empty()) {
    Refusals some = all;
    DAYBOOK_RETURN_IF_ERROR(TryKeys(database, command, keys, some));
    absl::Status rest = Commit(database, {&command, 1}, some);
    if (!absl::IsInvalidArgument(rest)) return rest;  // otherwise the tables have changed meanwhile
  }
  return Commit(database, {&command, 1}, all);
}

absl::Status Writer::TryKeys(Connection& database, Command command, std::span<const std::string> keys,
                             Refusals& refusals) {
  std::vector<store::EventView> events;
  Command last;  // of these keys
  for (const store::EventView& event : command) {
    if (!model_.translator.Reads(event)) continue;
    const std::string key = model_.translator.ParkingKey(event);
    const bool is_tried = std::ranges::count(keys, key) > 0;
    if (is_tried) last = {&event, 1};
    if (is_tried || !refusals.contains(key)) events.push_back(event);
  }
  const Command tried = events;
  absl::Status status = Execute(database, model_.checkpoints.ReplaceStamp(checkpoint_, checkpoint_), {}, {&tried, 1},
                                Translator::Scope::kAll);
  if (status.ok()) status = database.Script("SET CONSTRAINTS ALL IMMEDIATE");
  model_.translator.Reset();
  DAYBOOK_RETURN_IF_ERROR(database.Rollback());
  if (status.ok()) {
    for (const std::string& key : keys) refusals.erase(key);
  }
  if (!absl::IsInvalidArgument(status)) return status;
  if (keys.size() > 1) {
    DAYBOOK_RETURN_IF_ERROR(TryKeys(database, command, keys.first(keys.size() / 2), refusals));
    return TryKeys(database, command, keys.subspan(keys.size() / 2), refusals);
  }
  if (!last.empty()) refusals[keys.front()] = StorableText(At(last, status));
  return absl::OkStatus();
}

std::vector<ParkedReference> Writer::HeldBack(Command command, const Refusals& refusals) const {
  std::vector<ParkedReference> held;
  if (parked_.empty() && refusals.empty()) return held;
  for (const store::EventView& event : command) {
    if (!model_.translator.Reads(event)) continue;
    const std::string key = model_.translator.ParkingKey(event);
    if (!parked_keys_.contains(key) && !refusals.contains(key)) continue;
    const std::string why = parked_keys_.contains(key) ? kWaitsForEarlier : refusals.at(key);
    held.push_back({{partition_, event.position}, command.front().position, std::string(event.stream), key, {}, why});
  }
  if (held.empty()) return held;
  const auto metadata = codec::DecodeEnvelope(command.front().envelope);
  for (ParkedReference& event : held) {
    if (metadata.ok()) event.recorded_at = metadata->recorded_at;
  }
  // A consistency token names the command's last event, even if that belongs to another aggregate.
  held.back().place.position = command.back().position;
  return held;
}

absl::Status Writer::Commit(Connection& database, std::span<const Command> commands, const Refusals& refusals) {
  std::vector<Command> applied;
  std::vector<Command> held_commands;
  std::deque<std::vector<store::EventView>> rests;  // of the commands that are parked in part
  std::vector<ParkedReference> added;
  std::vector<Statement> bookkeeping;
  for (const Command command : commands) {
    std::vector<ParkedReference> held = HeldBack(command, refusals);
    if (held.empty()) {
      applied.push_back(command);
      continue;
    }
    held_commands.push_back(command);
    std::vector<store::EventView> rest;
    std::ranges::copy_if(command, std::back_inserter(rest), [&](const store::EventView& event) {
      return model_.translator.Reads(event) &&
             std::ranges::find(held, event.stream, &ParkedReference::stream) == held.end();
    });
    if (!rest.empty()) applied.emplace_back(rests.emplace_back(std::move(rest)));
    for (ParkedReference& event : held) {
      if (event.key.empty())
        return absl::FailedPreconditionError(event.why + ". Its ParkingKey is empty, so it cannot be parked");
      bookkeeping.push_back(model_.checkpoints.Park(event));
      added.push_back(std::move(event));
    }
  }
  if (parked_.size() + added.size() > model_.progress.options().parked_events_max) return ParkingIsFull(parked_.size());
  model_.sweeps.Note(partition_, commands, bookkeeping);
  bookkeeping.append_range(model_.translator.HashParked(partition_, held_commands));

  const store::EventView& last = commands.back().back();
  Checkpoint next = checkpoint_;
  next.mark = {last.position, store::internal::TipOf(last)};
  next.events += CountEvents(applied);
  next.log_end = log().DurableWatermark();
  next.error.clear();
  if (!added.empty()) next.parked_stamp = Checkpoints::NewStamp();
  DAYBOOK_RETURN_IF_ERROR(Transact(database, model_.checkpoints.Replace(checkpoint_, next), std::move(bookkeeping),
                                   applied, RowOrder::kBeforeStatements));
  checkpoint_ = std::move(next);
  for (const ParkedReference& event : added) parked_keys_.insert(event.key);
  std::ranges::move(added, std::back_inserter(parked_));
  return absl::OkStatus();
}

absl::Status Writer::Transact(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                              std::span<const Command> commands, RowOrder order) {
  DAYBOOK_RETURN_IF_ERROR(CheckSweeps(database, commands));
  const auto scope = order == RowOrder::kLast ? Translator::Scope::kStatements : Translator::Scope::kAll;
  absl::Status status = Execute(database, std::move(guard), std::move(bookkeeping), commands, scope);
  if (status.ok() && order == RowOrder::kLast) status = WriteRowsLast(database, commands);
  status = database.Finish(status);
  if (!status.ok()) model_.translator.Reset();
  return status;
}

// Any use of a table leaves a lock, also through a view, a function or a foreign key.
absl::Status Writer::WriteRowsLast(Connection& database, std::span<const Command> commands) {
  constexpr char kSelect[] = R"(
      SELECT FROM pg_locks JOIN pg_class c ON c.oid = relation JOIN pg_attribute ON attrelid = relation
      WHERE pid = pg_backend_pid() AND relnamespace = to_regnamespace($1) AND attname = 'daybook_state')";
  DAYBOOK_ASSIGN_OR_RETURN(const Result used, database.Query(kSelect, Quote(model_.schema)));
  if (used.rows() > 0) return absl::InvalidArgumentError("a statement needs a state row that is refused");
  absl::Status sent = model_.translator.Translate(database, partition_, commands, Translator::Scope::kStateRows);
  DAYBOOK_RETURN_IF_ERROR(database.Sync().status());
  return sent;
}

absl::Status Writer::Execute(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                             std::span<const Command> commands, Translator::Scope scope) {
  std::vector<Statement> statements = database.BeginStatements();
  // A projection's own statements may share rows across partitions, so their writers take turns.
  if (model_.translator.has_own_statements()) statements.push_back(LockStatement(model_.schema));
  const std::size_t guard_index = statements.size();
  statements.push_back(std::move(guard));
  std::ranges::move(bookkeeping, std::back_inserter(statements));
  DAYBOOK_RETURN_IF_ERROR(model_.translator.LoadStates(database, partition_, commands));
  absl::Status sent = database.Pipeline(statements);
  if (sent.ok()) sent = model_.translator.Translate(database, partition_, commands, scope);
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Result> results, database.Sync());
  DAYBOOK_RETURN_IF_ERROR(sent);
  if (daybook::internal::SeededBug("checkpoint_not_compared")) return absl::OkStatus();
  return results[guard_index].rows() == 0 ? Overtaken() : absl::OkStatus();
}

absl::Status Writer::CheckSweeps(Connection& database, std::span<const Command> commands) {
  if (!resumed_end_) resumed_end_ = log().DurableWatermark();
  for (const Command command : commands) {
    if (command.front().position > *resumed_end_) break;  // its sweep waits for the tables
    for (const store::EventView& event : command) {
      DAYBOOK_RETURN_IF_ERROR(model_.sweeps.Check(database, log(), checkpoint_, event));
    }
  }
  return absl::OkStatus();
}

std::uint64_t Writer::CountEvents(std::span<const Command> commands) const {
  std::uint64_t events = 0;
  for (const Command command : commands) {
    for (const store::EventView& event : command) events += model_.translator.Reads(event) ? 1 : 0;
  }
  return events;
}

absl::Status Writer::At(Command command, const absl::Status& error) const {
  const store::EventView& event = command.back();
  return Annotate(error, absl::StrCat(model_.name, " at position ", event.position.value(), " of partition ",
                                      partition_.value(), ", stream ", ToAbsl(event.stream), " revision ",
                                      event.revision.value(), ", type ", ToAbsl(event.type)));
}

}  // namespace daybook::postgres::internal
