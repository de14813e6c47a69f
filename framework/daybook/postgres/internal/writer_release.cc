// Retries, skips and drops parked commands.
#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/postgres/internal/writer.h"
#include "daybook/projection/internal/parking_rule.h"

namespace daybook::postgres::internal {
namespace {

// Copies of events that outlive their cursors.
class CopiedEvents {
 public:
  void BeginCommand() { commands_.emplace_back(); }
  void Add(store::EventView event) {
    for (std::string_view* const text : {&event.stream, &event.type, &event.envelope, &event.data}) {
      bytes_ += text->size();
      *text = texts_.emplace_back(*text);
    }
    commands_.back().push_back(event);
  }
  std::vector<Command> commands() const { return {commands_.begin(), commands_.end()}; }
  std::size_t bytes() const { return bytes_; }

 private:
  std::deque<std::string> texts_;
  std::vector<std::vector<store::EventView>> commands_;
  std::size_t bytes_ = 0;
};

absl::Status MissingEvent(Position position) {
  return absl::UnavailableError(
      absl::StrCat("this instance lacks the event at position ", position.value(), ": ask the partition's leader"));
}

template <class References>
auto EventsOfCommand(References& parked, Position command) {
  return std::span(std::ranges::equal_range(parked, command, {}, &ParkedReference::command));
}

bool IsRefusal(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsFailedPrecondition(status);
}

}  // namespace

absl::Status VisitCommand(store::EventStore& log, Position first,
                          absl::FunctionRef<void(const store::EventView&)> visit) {
  std::string part;  // the envelope of the last finished part
  for (const auto cursor = log.ReadAll(first);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, cursor->Next());
    if (!part.empty() && (!found || !ContinuesPart(part, cursor->event()))) return absl::OkStatus();
    if (!found) return MissingEvent(first);
    const store::EventView& event = cursor->event();
    visit(event);
    if (event.index + 1 < event.count) continue;
    if (!codec::IsPart(event.envelope)) return absl::OkStatus();
    part = event.envelope;
  }
}

absl::Status Writer::Release(Connection& database, projection::Unpark how, const std::optional<std::string>& key,
                             projection::Unparked& out) {
  const absl::Cleanup index = [this] { IndexParked(); };
  std::set<std::pair<Position, std::string>> erasures;
  if (how != projection::Unpark::kRetry) {
    DAYBOOK_ASSIGN_OR_RETURN(erasures, ParkedErasures());
  }
  std::vector<Unit> dropped;
  std::vector<Unit> retried;
  StringSet seen;
  for (Unit& unit : Units()) {
    if (key && unit.front().key != *key) continue;
    const auto erases = [&](const ParkedReference& event) { return erasures.contains({event.command, event.stream}); };
    const projection::internal::ParkedCommand command = {
        .has_failed = seen.insert(unit.front().key).second && unit.front().why != kWaitsForEarlier,
        .erases = std::ranges::any_of(unit, erases)};
    (FateOf(command, how) == projection::internal::Fate::kDrop ? dropped : retried).push_back(std::move(unit));
  }
  std::size_t before = parked_.size();
  if (!dropped.empty()) DAYBOOK_RETURN_IF_ERROR(Unpark(database, dropped, {}));
  out.dropped += before - parked_.size();
  before = parked_.size();
  DAYBOOK_RETURN_IF_ERROR(RetryAll(database, retried));
  out.applied += before - parked_.size();
  for (const ParkedReference& event : parked_) {
    if (key && event.key != *key) continue;
    ++out.parked;
    if (out.why.empty()) out.why = event.why;
  }
  return absl::OkStatus();
}

absl::Status Writer::RetryAtStart(Connection& database) {
  const absl::Cleanup index = [this] { IndexParked(); };
  const std::vector<Unit> units = Units();
  std::map<Position, std::vector<Unit>> commands;
  for (const Unit& unit : units) commands[unit.front().command].push_back(unit);
  StringSet seen;
  const auto lacks_own_reason = [&](const Unit& unit) {
    const ParkedReference& event = unit.front();
    const auto has_same_reason = [&](const Unit& part) { return part.front().why == event.why; };
    return seen.insert(event.key).second && std::ranges::count_if(commands[event.command], has_same_reason) > 1;
  };
  if (std::ranges::none_of(units, lacks_own_reason)) return RetryAll(database, units);
  if (absl::Status all = Apply(database, units); !IsRefusal(all)) return all;
  StringSet stuck;
  for (const auto& [command, parts] : commands) {
    if (std::ranges::none_of(parts, [&](const Unit& part) { return stuck.contains(part.front().key); })) {
      absl::Status status = Apply(database, parts);
      if (status.ok()) continue;
      if (!IsRefusal(status)) return status;
    }
    for (const Unit& part : parts) stuck.insert(part.front().key);
  }
  return absl::OkStatus();
}

// Nearby commands share a cursor, because a seek is slow.
absl::StatusOr<std::set<std::pair<Position, std::string>>> Writer::ParkedErasures() const {
  constexpr std::uint64_t kSkippedMax = 1024;
  std::set<std::pair<Position, std::string>> erasing;
  std::unique_ptr<store::EventCursor> cursor;
  Position next;
  for (const ParkedReference& event : parked_) {
    if (!model_.sweeps.CanBeErased(event.stream)) continue;
    if (cursor == nullptr || next.Plus(kSkippedMax) < event.command) {
      next = event.command;
      cursor = log().ReadAll(next);
    }
    for (; next <= event.place.position; next = next.Next()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool found, cursor->Next());
      if (!found) return MissingEvent(next);
      if (next < event.command) continue;
      if (model_.sweeps.Erases(cursor->event())) erasing.emplace(event.command, cursor->event().stream);
    }
  }
  return erasing;
}

std::vector<Writer::Unit> Writer::Units() const {
  std::vector<Unit> units;
  for (std::size_t next = 0; next < parked_.size();) {
    const auto command = EventsOfCommand(parked_, parked_[next].command);
    next += command.size();
    std::map<std::string, Unit> parts;
    for (const ParkedReference& event : command) parts[event.key].push_back(event);
    for (auto& [key, part] : parts) units.push_back(std::move(part));
  }
  return units;
}

// Units are tried together first, because a later one may have replaced a state that was refused. Then each key is
// tried alone, so that one that is still refused does not hide the correction of another. What remains is tried command
// by command, because a constraint may span the parts.
absl::Status Writer::RetryAll(Connection& database, const std::vector<Unit>& units) {
  std::map<std::string, std::vector<Unit>> by_key;
  for (const Unit& unit : units) by_key[unit.front().key].push_back(unit);
  if (by_key.size() <= 1) return Retry(database, units).status();
  if (absl::Status all = Apply(database, units); !IsRefusal(all)) return all;
  std::map<Position, std::vector<Unit>> by_command;
  for (const auto& [key, own] : by_key) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::size_t applied, Retry(database, own));
    for (const Unit& unit : std::span(own).subspan(applied)) by_command[unit.front().command].push_back(unit);
  }
  StringSet stuck;
  for (auto& [command, parts] : by_command) {
    std::erase_if(parts, [&](const Unit& unit) { return stuck.contains(unit.front().key); });
    absl::Status status = parts.empty() ? absl::OkStatus() : Apply(database, parts);
    if (status.ok()) continue;
    if (!IsRefusal(status)) return status;
    for (const Unit& unit : parts) stuck.insert(unit.front().key);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::size_t> Writer::Retry(Connection& database, std::span<const Unit> units) {
  const absl::Status status = units.empty() ? absl::OkStatus() : Apply(database, units);
  if (status.ok()) return units.size();
  if (!IsRefusal(status)) return status;
  const std::size_t half = units.size() / 2;
  DAYBOOK_ASSIGN_OR_RETURN(const std::size_t first, Retry(database, units.first(half)));
  if (half == 0 || first < half) return first;
  DAYBOOK_ASSIGN_OR_RETURN(const std::size_t second, Retry(database, units.subspan(half)));
  return first + second;
}

absl::Status Writer::Apply(Connection& database, std::span<const Unit> units) {
  std::map<Position, StringSet> streams;  // by command
  StringSet seen;
  for (auto unit = units.rbegin(); unit != units.rend(); ++unit) {
    for (const ParkedReference& event : *unit) {
      // A row needs only its last command, because the translator replays the earlier events.
      if (model_.translator.has_own_statements() || seen.insert(event.stream).second)
        streams[event.command].insert(event.stream);
    }
  }
  CopiedEvents copies;
  for (const auto& command : streams) {
    if (copies.bytes() > model_.progress.options().batch_bytes_max)
      return absl::InvalidArgumentError("the batch is too large");
    copies.BeginCommand();
    const std::size_t before = copies.bytes();
    DAYBOOK_RETURN_IF_ERROR(VisitCommand(log(), command.first, [&](const store::EventView& event) {
      if (command.second.contains(event.stream)) copies.Add(event);
    }));
    if (copies.bytes() == before) return MissingEvent(command.first);
  }
  const std::vector<Command> commands = copies.commands();
  absl::Status status = Unpark(database, units, commands);
  // A statement makes the translator write the row first, although a later command may correct it.
  const bool has_both = model_.translator.has_own_statements() && !model_.translator.tables().empty();
  if (absl::IsInvalidArgument(status) && has_both && commands.size() > 1)
    status = Unpark(database, units, commands, RowOrder::kLast);
  if (IsRefusal(status) && units.size() == 1)
    DAYBOOK_RETURN_IF_ERROR(Explain(database, units.front(), commands.front(), status));
  return status;
}

absl::Status Writer::Unpark(Connection& database, std::span<const Unit> units, std::span<const Command> applied,
                            RowOrder order) {
  std::map<Position, Unit> commands;
  for (const Unit& unit : units) {
    const auto all = EventsOfCommand(parked_, unit.front().command);
    Unit& rest = commands.try_emplace(unit.front().command, all.begin(), all.end()).first->second;
    std::erase_if(rest, [&](const ParkedReference& event) { return event.key == unit.front().key; });
    if (!rest.empty()) rest.back().place = all.back().place;  // the command's token still has to wait
  }
  return Repark(database, commands, applied, order);
}

absl::Status Writer::Explain(Connection& database, const Unit& unit, Command events, const absl::Status& error) {
  const std::string why = StorableText(At(events, error));
  if (unit.front().why == why) return absl::OkStatus();
  const auto all = EventsOfCommand(parked_, unit.front().command);
  Unit explained(all.begin(), all.end());
  for (ParkedReference& event : explained) {
    if (event.key == unit.front().key) event.why = why;
  }
  return Repark(database, {{unit.front().command, explained}}, {});
}

absl::Status Writer::Repark(Connection& database, const std::map<Position, Unit>& commands,
                            std::span<const Command> applied, RowOrder order) {
  std::vector<Statement> changes;
  std::size_t removed = 0;
  for (const auto& [command, events] : commands) {
    changes.push_back(model_.checkpoints.Unpark(partition_, command));
    for (const ParkedReference& event : events) changes.push_back(model_.checkpoints.Park(event));
    removed += EventsOfCommand(parked_, command).size() - events.size();
  }
  Checkpoint next = checkpoint_;
  next.parked_stamp = Checkpoints::NewStamp();
  if (!applied.empty()) next.events += removed;
  DAYBOOK_RETURN_IF_ERROR(
      Transact(database, model_.checkpoints.ReplaceStamp(checkpoint_, next), std::move(changes), applied, order));
  checkpoint_ = std::move(next);
  std::erase_if(parked_, [&](const ParkedReference& event) { return commands.contains(event.command); });
  for (const auto& [command, events] : commands) {
    parked_.insert(std::ranges::lower_bound(parked_, command, {}, &ParkedReference::command), events.begin(),
                   events.end());
  }
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
