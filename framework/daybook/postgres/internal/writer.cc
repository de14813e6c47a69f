#include "daybook/postgres/internal/writer.h"

#include <algorithm>
#include <deque>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"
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

bool Writer::IsParked(Position position) const {
  return std::ranges::binary_search(parked_, position, {}, [](const auto& event) { return event.place.position; });
}

void Writer::IndexParked() {
  parked_keys_.clear();
  for (const ParkedReference& event : parked_) parked_keys_.emplace(event.key, HoldOf(event));
}

Writer::Hold Writer::HoldOf(const ParkedReference& oldest) const {
  const bool is_row = !model_.translator.has_own_statements() || oldest.why.starts_with(kRowRefused);
  return is_row ? Hold::kOwnEvents : Hold::kWholeCommands;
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
  std::map<std::string, std::vector<store::EventView>> parts;  // by key
  for (const store::EventView& event : command) {
    if (model_.translator.Reads(event)) parts[model_.translator.ParkingKey(event)].push_back(event);
  }
  Refusal refusal;
  for (const auto& [key, events] : parts) {
    if (parked_keys_.contains(key)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(std::string why, TryRows(database, events));
    if (!why.empty()) refusal.of_rows[key] = std::move(why);
  }
  if (!refusal.of_rows.empty()) {
    absl::Status rest = Commit(database, {&command, 1}, refusal);
    if (!absl::IsInvalidArgument(rest)) return rest;
  }
  refusal.of_command = StorableText(error);
  return Commit(database, {&command, 1}, refusal);
}

absl::StatusOr<std::string> Writer::TryRows(Connection& database, Command events) {
  if (model_.translator.tables().empty()) return std::string();
  absl::Status status = Execute(database, model_.checkpoints.ReplaceStamp(checkpoint_, checkpoint_), {}, {&events, 1},
                                Translator::Scope::kStateRows);
  // Otherwise a deferred constraint may need the projection's statements.
  if (status.ok() && !model_.translator.has_own_statements()) status = database.Script("SET CONSTRAINTS ALL IMMEDIATE");
  model_.translator.Reset();
  DAYBOOK_RETURN_IF_ERROR(database.Rollback());
  if (absl::IsInvalidArgument(status)) return kRowRefused + StorableText(At(events, status));
  DAYBOOK_RETURN_IF_ERROR(status);
  return std::string();
}

std::vector<ParkedReference> Writer::HeldBack(Command command, const Refusal& refusal,
                                              const StringMap<Hold>& added) const {
  std::vector<ParkedReference> held;
  bool is_whole = !refusal.of_command.empty();
  if (parked_.empty() && !is_whole && refusal.of_rows.empty()) return held;
  for (const store::EventView& event : command) {
    if (!model_.translator.Reads(event)) continue;
    const std::string key = model_.translator.ParkingKey(event);
    std::string why = refusal.of_rows.contains(key) ? refusal.of_rows.at(key) : refusal.of_command;
    const StringMap<Hold>& holds = parked_keys_.contains(key) ? parked_keys_ : added;
    if (const auto hold = holds.find(key); hold != holds.end()) {
      why = kWaitsForEarlier;
      is_whole = is_whole || hold->second == Hold::kWholeCommands;
    }
    held.push_back({{partition_, event.position}, command.front().position, std::string(event.stream), key, {}, why});
  }
  if (!is_whole) std::erase_if(held, [](const ParkedReference& event) { return event.why.empty(); });
  if (held.empty()) return held;
  const auto metadata = codec::DecodeEnvelope(command.front().envelope);
  for (ParkedReference& event : held) {
    if (event.why.empty()) event.why = kWaitsForEarlier;
    if (metadata.ok()) event.recorded_at = metadata->recorded_at;
  }
  // A consistency token names the command's last event, even if that belongs to another aggregate.
  held.back().place.position = command.back().position;
  return held;
}

absl::Status Writer::Commit(Connection& database, std::span<const Command> commands, const Refusal& refusal) {
  std::vector<Command> applied;
  std::deque<std::vector<store::EventView>> rests;  // of the commands that are parked in part
  std::vector<ParkedReference> added;
  StringMap<Hold> added_keys;
  std::vector<Statement> bookkeeping;
  for (const Command command : commands) {
    std::vector<ParkedReference> held = HeldBack(command, refusal, added_keys);
    if (held.empty()) {
      applied.push_back(command);
      continue;
    }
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
      added_keys.emplace(event.key, HoldOf(event));
      added.push_back(std::move(event));
    }
  }
  if (parked_.size() + added.size() > model_.progress.options().parked_events_max) return ParkingIsFull(parked_.size());
  if (!rests.empty()) bookkeeping.push_back(model_.checkpoints.FenceParts(partition_));
  model_.sweeps.Note(partition_, commands, bookkeeping);

  const store::EventView& last = commands.back().back();
  Checkpoint next = checkpoint_;
  next.mark = {last.position, store::internal::TipOf(last)};
  next.events += CountEvents(applied);
  next.log_end = log().DurableWatermark();
  next.error.clear();
  if (!added.empty()) next.parked_stamp = Checkpoints::NewStamp();
  DAYBOOK_RETURN_IF_ERROR(
      Transact(database, model_.checkpoints.Replace(checkpoint_, next), std::move(bookkeeping), applied));
  checkpoint_ = std::move(next);
  std::ranges::move(added, std::back_inserter(parked_));
  parked_keys_.merge(added_keys);
  return absl::OkStatus();
}

absl::Status Writer::Transact(Connection& database, Statement guard, std::vector<Statement> bookkeeping,
                              std::span<const Command> commands) {
  DAYBOOK_RETURN_IF_ERROR(CheckSweeps(database, commands));
  absl::Status status =
      database.Finish(Execute(database, std::move(guard), std::move(bookkeeping), commands, Translator::Scope::kAll));
  if (!status.ok()) model_.translator.Reset();
  return status;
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
