// Retries, skips and drops parked commands.
#include <algorithm>
#include <deque>
#include <map>
#include <numeric>
#include <set>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"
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

// Clang 14 cannot compile the result of std::ranges::equal_range.
template <class References>
auto EventsOfCommand(References& parked, Position command) {
  return std::span(std::ranges::lower_bound(parked, command, {}, &ParkedReference::command),
                   std::ranges::upper_bound(parked, command, {}, &ParkedReference::command));
}

bool IsRefusal(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsFailedPrecondition(status);
}

void AddKeys(std::span<const ParkedReference> events, StringSet& keys) {
  for (const ParkedReference& event : events) keys.insert(event.key);
}

bool HasAnyKey(std::span<const ParkedReference> events, const StringSet& keys) {
  return std::ranges::any_of(events, [&](const ParkedReference& event) { return keys.contains(event.key); });
}

bool HasKey(std::span<const ParkedReference> events, const std::string& key) {
  return std::ranges::find(events, key, &ParkedReference::key) != events.end();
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
  if (how == projection::Unpark::kDrop) {
    DAYBOOK_ASSIGN_OR_RETURN(erasures, WaitingErasures());
  }
  std::vector<Unit> dropped;
  std::vector<Unit> retried;
  StringSet seen;
  StringSet kept;
  for (Unit& unit : Units()) {
    projection::internal::ParkedCommand command;
    for (const ParkedReference& event : unit) {
      if (seen.insert(event.key).second && event.why != kWaitsForEarlier) command.has_failed = true;
      if (erasures.contains({event.command, event.stream})) command.erases = true;
    }
    const bool is_meant = !key || HasKey(unit, *key);
    if (is_meant && FateOf(command, how) == projection::internal::Fate::kDrop) {
      dropped.push_back(std::move(unit));
    } else if (is_meant && !HasAnyKey(unit, kept)) {
      retried.push_back(std::move(unit));
    } else {
      AddKeys(unit, kept);
    }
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

// Nearby commands share a cursor, because a seek is slow.
absl::StatusOr<std::set<std::pair<Position, std::string>>> Writer::WaitingErasures() const {
  constexpr std::uint64_t kSkippedMax = 1024;
  std::set<std::pair<Position, std::string>> erasing;
  std::unique_ptr<store::EventCursor> cursor;
  Position next;
  for (const ParkedReference& event : parked_) {
    if (event.why != kWaitsForEarlier) continue;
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
  const auto binds = [this](const auto& event) { return parked_keys_.at(event.key) == Hold::kWholeCommands; };
  for (std::size_t next = 0; next < parked_.size();) {
    const auto command = EventsOfCommand(parked_, parked_[next].command);
    next += command.size();
    const bool is_whole = std::ranges::any_of(command, binds);
    std::map<std::string, Unit> parts;
    for (const ParkedReference& event : command) parts[is_whole ? "" : event.key].push_back(event);
    for (auto& [key, part] : parts) units.push_back(std::move(part));
  }
  return units;
}

// Units are tried together first, because a later one may have replaced a state that was refused. Those that no key
// connects are then tried apart, so that a row that is still refused does not hide the correction of another.
absl::Status Writer::RetryAll(Connection& database, const std::vector<Unit>& units) {
  std::vector<std::size_t> parents(units.size());  // a union-find forest
  std::iota(parents.begin(), parents.end(), 0);
  const auto root_of = [&](std::size_t unit) {
    while (parents[unit] != unit) unit = parents[unit] = parents[parents[unit]];
    return unit;
  };
  StringMap<std::size_t> first_units;  // by key
  for (std::size_t i = 0; i < units.size(); ++i) {
    for (const ParkedReference& event : units[i])
      parents[root_of(i)] = root_of(first_units.emplace(event.key, i).first->second);
  }
  std::map<std::size_t, std::vector<Unit>> groups;
  for (std::size_t i = 0; i < units.size(); ++i) groups[root_of(i)].push_back(units[i]);
  if (groups.size() > 1) {  // a constraint may span their rows
    if (absl::Status all = Apply(database, units); !IsRefusal(all)) return all;
  }
  StringSet stuck;
  for (const auto& [root, group] : groups) DAYBOOK_RETURN_IF_ERROR(Retry(database, group, stuck));
  return absl::OkStatus();
}

absl::Status Writer::Retry(Connection& database, std::span<const Unit> units, StringSet& stuck) {
  // A unit that waits must hold back only those after it, so each run of ready units comes before the next one.
  const auto waits = [&](const Unit& unit) { return HasAnyKey(unit, stuck); };
  while (!units.empty()) {
    const std::span<const Unit> ready(units.begin(), std::ranges::find_if(units, waits));
    const absl::Status status =
        ready.empty() ? absl::FailedPreconditionError(kWaitsForEarlier) : Apply(database, ready);
    if (!IsRefusal(status)) {
      DAYBOOK_RETURN_IF_ERROR(status);
    } else if (ready.size() > 1) {
      DAYBOOK_RETURN_IF_ERROR(Retry(database, ready.first(ready.size() / 2), stuck));
      DAYBOOK_RETURN_IF_ERROR(Retry(database, ready.subspan(ready.size() / 2), stuck));
    } else {
      AddKeys(units.front(), stuck);
    }
    units = units.subspan(std::max<std::size_t>(ready.size(), 1));
  }
  return absl::OkStatus();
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
  if (IsRefusal(status) && units.size() == 1)
    DAYBOOK_RETURN_IF_ERROR(Explain(database, units.front(), commands.front(), status));
  return status;
}

absl::Status Writer::Unpark(Connection& database, std::span<const Unit> units, std::span<const Command> applied) {
  std::map<Position, Unit> commands;
  for (const Unit& unit : units) {
    const auto all = EventsOfCommand(parked_, unit.front().command);
    Unit& rest = commands.try_emplace(unit.front().command, all.begin(), all.end()).first->second;
    std::erase_if(rest, [&](const ParkedReference& event) { return HasKey(unit, event.key); });
    if (!rest.empty()) rest.back().place = all.back().place;  // the command's token still has to wait
  }
  return Repark(database, commands, applied);
}

absl::Status Writer::Explain(Connection& database, const Unit& unit, Command events, const absl::Status& error) {
  std::string why;
  const auto has_same_key = [&](const ParkedReference& event) { return event.key == unit.front().key; };
  if (absl::IsInvalidArgument(error) && std::ranges::all_of(unit, has_same_key)) {
    DAYBOOK_ASSIGN_OR_RETURN(why, TryRows(database, events));
  }
  if (why.empty()) why = StorableText(At(events, error));
  if (unit.front().why == why) return absl::OkStatus();
  const auto all = EventsOfCommand(parked_, unit.front().command);
  Unit explained(all.begin(), all.end());
  for (ParkedReference& event : explained) {
    if (HasKey(unit, event.key)) event.why = why;
  }
  return Repark(database, {{unit.front().command, explained}}, {});
}

absl::Status Writer::Repark(Connection& database, const std::map<Position, Unit>& commands,
                            std::span<const Command> applied) {
  std::vector<Statement> changes;
  std::size_t removed = 0;
  for (const auto& [command, events] : commands) {
    changes.push_back(model_.checkpoints.Unpark(partition_, command));
    for (const ParkedReference& event : events) changes.push_back(model_.checkpoints.Park(event));
    const std::size_t released = EventsOfCommand(parked_, command).size() - events.size();
    if (released > 0 && !events.empty()) changes.push_back(model_.checkpoints.FenceParts(partition_));
    removed += released;
  }
  if (removed == parked_.size()) changes.push_back(model_.checkpoints.UnfenceParts(partition_));
  Checkpoint next = checkpoint_;
  next.parked_stamp = Checkpoints::NewStamp();
  if (!applied.empty()) next.events += removed;
  DAYBOOK_RETURN_IF_ERROR(
      Transact(database, model_.checkpoints.ReplaceStamp(checkpoint_, next), std::move(changes), applied));
  checkpoint_ = std::move(next);
  std::erase_if(parked_, [&](const ParkedReference& event) { return commands.contains(event.command); });
  for (const auto& [command, events] : commands) {
    parked_.insert(std::ranges::lower_bound(parked_, command, {}, &ParkedReference::command), events.begin(),
                   events.end());
  }
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
