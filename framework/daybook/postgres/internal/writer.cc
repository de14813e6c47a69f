#include "daybook/postgres/internal/writer.h"

#include <algorithm>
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
  for (const ParkedReference& event : parked_) parked_keys_.insert(event.key);
}

absl::Status Writer::Adopt(Connection& database, Checkpoint stored) {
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
  const absl::Status status = Commit(database, commands, absl::OkStatus());
  if (!absl::IsInvalidArgument(status) && !absl::IsFailedPrecondition(status)) return status;
  // Neither an upsert of many rows nor a deferred constraint names its command, so the batch is halved until it does.
  if (commands.size() > 1) {
    DAYBOOK_RETURN_IF_ERROR(Write(database, commands.first(commands.size() / 2)));
    return Write(database, commands.subspan(commands.size() / 2));
  }
  const absl::Status refusal = At(commands.front(), status);
  if (absl::IsFailedPrecondition(refusal)) return refusal;
  DAYBOOK_RETURN_IF_ERROR(Commit(database, commands, refusal));
  Log(LogLevel::kError, "an event is parked, with all later ones of its key",
      {{"projection", model_.name}, {"error", StorableText(refusal)}});
  return absl::OkStatus();
}

absl::Status Writer::Commit(Connection& database, std::span<const Command> commands, const absl::Status& refusal) {
  std::vector<Command> applied;
  std::vector<ParkedReference> added;
  StringSet added_keys;
  const auto must_wait = [&](const store::EventView& event) {
    if (parked_.empty() || !model_.translator.Reads(event)) return false;
    const std::string key = model_.translator.ParkingKey(event);
    return parked_keys_.contains(key) || added_keys.contains(key);
  };
  std::vector<Statement> bookkeeping;
  for (const Command command : commands) {
    if (refusal.ok() && std::ranges::none_of(command, must_wait)) {
      applied.push_back(command);
      continue;
    }
    for (ParkedReference& event : ReferencesOf(command, refusal.ok() ? kWaitsForEarlier : StorableText(refusal))) {
      if (event.key.empty())
        return absl::FailedPreconditionError(event.why + ". Its ParkingKey is empty, so it cannot be parked");
      bookkeeping.push_back(model_.checkpoints.Park(event));
      added_keys.insert(event.key);
      added.push_back(std::move(event));
    }
  }
  if (parked_.size() + added.size() > model_.progress.options().parked_events_max) return ParkingIsFull(parked_.size());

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
  std::vector<Statement> statements = {{"BEGIN"}};
  // A projection's own statements may share rows across partitions, so their writers take turns.
  if (model_.translator.has_own_statements()) statements.push_back(LockStatement(model_.schema));
  const std::size_t guard_index = statements.size();
  statements.push_back(std::move(guard));
  std::ranges::move(bookkeeping, std::back_inserter(statements));
  const auto execute = [&]() -> absl::Status {
    DAYBOOK_RETURN_IF_ERROR(model_.translator.LoadStates(database, partition_, commands));
    absl::Status sent = database.Pipeline(statements);
    if (sent.ok()) sent = model_.translator.Translate(database, partition_, commands);
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Result> results, database.Sync());
    DAYBOOK_RETURN_IF_ERROR(sent);
    if (daybook::internal::SeededBug("checkpoint_not_compared")) return absl::OkStatus();
    return results[guard_index].rows() == 0 ? Overtaken() : absl::OkStatus();
  };
  absl::Status status = database.Finish(execute());
  if (!status.ok()) model_.translator.Reset();
  return status;
}

std::vector<ParkedReference> Writer::ReferencesOf(Command command, const std::string& why) const {
  std::optional<Timestamp> recorded_at;
  if (const auto metadata = codec::DecodeEnvelope(command.front().envelope); metadata.ok())
    recorded_at = metadata->recorded_at;
  std::vector<ParkedReference> references;
  for (const store::EventView& event : command) {
    if (!model_.translator.Reads(event)) continue;
    references.push_back({{partition_, event.position},
                          command.front().position,
                          std::string(event.stream),
                          model_.translator.ParkingKey(event),
                          recorded_at,
                          why});
  }
  // A consistency token names the command's last event, even if that belongs to another aggregate.
  if (!references.empty()) references.back().place.position = command.back().position;
  return references;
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
