// Retries, skips and drops parked commands.
#include <algorithm>
#include <deque>
#include <set>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/postgres/internal/writer.h"

namespace daybook::postgres::internal {
namespace {

// Copies of events that outlive their cursors.
class CopiedEvents {
 public:
  void Add(store::EventView event) {
    for (std::string_view* const text : {&event.stream, &event.type, &event.envelope, &event.data}) {
      bytes_ += text->size();
      *text = texts_.emplace_back(*text);
    }
    events_.push_back(event);
  }
  const std::vector<store::EventView>& events() const { return events_; }
  std::size_t bytes() const { return bytes_; }

 private:
  std::deque<std::string> texts_;
  std::vector<store::EventView> events_;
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
  const std::set<std::string> keys = key ? std::set{*key} : std::set(parked_keys_.begin(), parked_keys_.end());
  const absl::Cleanup index = [this] { IndexParked(); };
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Position> dropped, CommandsToDrop(how, keys));
  if (!dropped.empty()) {
    const std::size_t before = parked_.size();
    DAYBOOK_RETURN_IF_ERROR(Unpark(database, dropped, {}));
    out.dropped += before - parked_.size();
  }
  // A command with several keys can unblock a key whose turn has passed.
  for (std::size_t before = 0; before != parked_.size();) {
    before = parked_.size();
    for (const std::string& one : keys) {
      const absl::Status retried = Retry(database, ReadyCommands(one));
      if (!absl::IsInvalidArgument(retried)) DAYBOOK_RETURN_IF_ERROR(retried);
    }
    out.applied += before - parked_.size();
  }
  for (const ParkedReference& event : parked_) {
    if (!keys.contains(event.key)) continue;
    ++out.parked;
    if (out.why.empty()) out.why = event.why;
  }
  return absl::OkStatus();
}

// Nearby commands share a cursor, because a seek is slow.
absl::StatusOr<std::set<Position>> Writer::ErasingCommands() const {
  constexpr std::uint64_t kSkippedMax = 1024;
  const auto* const types = google::protobuf::DescriptorPool::generated_pool();
  std::set<Position> erasing;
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
      const auto* const type = types->FindMessageTypeByName(std::string(cursor->event().type));
      if (type != nullptr && codec::internal::IsErasing(*type)) erasing.insert(event.command);
    }
  }
  return erasing;
}

absl::StatusOr<std::vector<Position>> Writer::CommandsToDrop(projection::Unpark how,
                                                             const std::set<std::string>& keys) const {
  std::vector<Position> commands;
  if (how == projection::Unpark::kRetry) return commands;
  std::set<Position> erasing;
  if (how == projection::Unpark::kDrop) {
    DAYBOOK_ASSIGN_OR_RETURN(erasing, ErasingCommands());
  }
  StringSet seen;
  for (const ParkedReference& event : parked_) {
    const bool has_failed = seen.insert(event.key).second && event.why != kWaitsForEarlier;
    if (!keys.contains(event.key)) continue;
    // Without its erasing event, a row would keep personal values.
    if (has_failed || (how == projection::Unpark::kDrop && !erasing.contains(event.command)))
      commands.push_back(event.command);
  }
  return commands;
}

std::vector<Position> Writer::ReadyCommands(const std::string& key) const {
  std::vector<Position> ready;
  for (const ParkedReference& own : parked_) {
    if (own.key != key || (!ready.empty() && ready.back() == own.command)) continue;
    const auto command = EventsOfCommand(parked_, own.command);
    for (const ParkedReference& other : command) {
      const auto blocks = [&](const ParkedReference& earlier) {
        return earlier.key == other.key && !std::ranges::binary_search(ready, earlier.command);
      };
      if (other.key != key && std::any_of(parked_.data(), command.data(), blocks)) return ready;
    }
    ready.push_back(own.command);
  }
  return ready;
}

// The commands are tried together first, because a later one may have replaced a state that was refused.
absl::Status Writer::Retry(Connection& database, std::span<const Position> commands) {
  while (!commands.empty()) {
    CopiedEvents copies;
    std::size_t count = 0;
    while (count < commands.size() && copies.bytes() < model_.progress.options().batch_bytes_max) {
      DAYBOOK_RETURN_IF_ERROR(VisitCommand(log(), commands[count++], [&](const auto& event) { copies.Add(event); }));
    }
    absl::Status status = Unpark(database, commands.first(count), SplitIntoCommands(copies.events()));
    if (absl::IsInvalidArgument(status) || absl::IsFailedPrecondition(status)) {
      if (count == 1) {
        DAYBOOK_RETURN_IF_ERROR(Explain(database, commands.front(), StorableText(At(copies.events(), status))));
        return absl::InvalidArgumentError(status.message());
      }
      count /= 2;
      status = Retry(database, commands.first(count));
    }
    DAYBOOK_RETURN_IF_ERROR(status);
    commands = commands.subspan(count);
  }
  return absl::OkStatus();
}

absl::Status Writer::Unpark(Connection& database, std::span<const Position> removed, std::span<const Command> applied) {
  std::vector<Statement> deletions;
  for (const Position command : removed) deletions.push_back(model_.checkpoints.Unpark(partition_, command));
  Checkpoint next = checkpoint_;
  next.parked_stamp = Checkpoints::NewStamp();
  next.events += CountEvents(applied);
  DAYBOOK_RETURN_IF_ERROR(
      Transact(database, model_.checkpoints.ReplaceStamp(checkpoint_, next), std::move(deletions), applied));
  checkpoint_ = std::move(next);
  std::erase_if(parked_, [&](const auto& event) { return std::ranges::binary_search(removed, event.command); });
  return absl::OkStatus();
}

absl::Status Writer::Explain(Connection& database, Position command, const std::string& why) {
  const auto events = EventsOfCommand(parked_, command);
  if (events.front().why == why) return absl::OkStatus();
  Checkpoint next = checkpoint_;
  next.parked_stamp = Checkpoints::NewStamp();
  DAYBOOK_RETURN_IF_ERROR(Transact(database, model_.checkpoints.ReplaceStamp(checkpoint_, next),
                                   {model_.checkpoints.Explain(partition_, command, why)}, {}));
  checkpoint_ = std::move(next);
  for (ParkedReference& event : events) event.why = why;
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
