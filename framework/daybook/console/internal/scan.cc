#include "daybook/console/internal/scan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"

namespace daybook::console::internal {
namespace {

constexpr std::uint64_t kChunkEvents = 128;

std::string BytesOf(const Uuid& id) { return {id.bytes().begin(), id.bytes().end()}; }

void LinkStep(const v1::ProcessAdvanced& step, Entry& entry) {
  const auto name = [&](const v1::SetDeadline& due) {
    return absl::StrCat(entry.stream, " ", due.due_us(), due.name());
  };
  entry.is_step = true;
  entry.ends_process = step.ended();
  entry.cause = step.has_reached() ? name(step.reached()) : step.answered() + step.call_answered();
  if (step.position() != 0) entry.cause = TextOf(entry.input.emplace(Unpack(step.position())));
  for (const v1::SentCommand& command : step.commands()) entry.effects.push_back(command.id());
  for (const v1::SentCall& call : step.calls()) entry.effects.push_back(call.id());
  for (const v1::SetDeadline& deadline : step.deadlines()) entry.effects.push_back(name(deadline));
}

absl::StatusOr<Entry> EntryOf(PartitionId partition, const store::EventView& event) {
  Entry entry;
  entry.place = {partition, event.position};
  entry.stream = event.stream;
  entry.revision = event.revision;
  entry.type = event.type;
  DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, entry.metadata));
  entry.cause = BytesOf(Uuid::Parse(entry.metadata.causation_id).value_or(entry.metadata.command_id.uuid()));
  if (codec::LeadCommandOf(entry.metadata))
    entry.cause.insert(0, "part of ");  // the id alone names a process's command
  entry.effects = {TextOf(entry.place), BytesOf(entry.metadata.event_id)};
  if (event.type == codec::TypeName<v1::ProcessAdvanced>()) {
    v1::ProcessAdvanced step;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
    LinkStep(step, entry);
  }
  return entry;
}

absl::Status NoSuchPlace(const LogPlace& place) {
  return absl::NotFoundError("This instance has no event at " + TextOf(place) +
                             ". Check the partition's size and leader under Overview.");
}

absl::Status Append(PartitionId partition, store::EventCursor& events, std::size_t limit, std::vector<Entry>& entries) {
  while (entries.size() < limit) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events.Next());
    if (!more) break;
    DAYBOOK_ASSIGN_OR_RETURN(entries.emplace_back(), EntryOf(partition, events.event()));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Entry>> ReadRange(const Source& source, const LogPlace& first, std::size_t count) {
  const auto log = source.logs.find(first.partition);
  if (log == source.logs.end() || first.position == Position()) return NoSuchPlace(first);
  std::vector<Entry> entries;
  entries.reserve(count);
  DAYBOOK_RETURN_IF_ERROR(Append(first.partition, *log->second.read_all(first.position), count, entries));
  if (entries.size() < count) return NoSuchPlace(first);
  return entries;
}

}  // namespace

std::uint64_t Scan::Remaining(PartitionId partition) const {
  const std::uint64_t at = at_.at(partition);
  const std::uint64_t to = to_.contains(partition) ? to_.at(partition) : 0;
  return (is_forwards_ ? to : at) - std::min(at, to);
}

bool Scan::done() const {
  return std::ranges::all_of(at_, [this](const auto& at) { return Remaining(at.first) == 0; });
}

absl::Status Scan::Fill(PartitionId partition) {
  const std::uint64_t count = std::min(kChunkEvents, Remaining(partition));
  const Position first(at_[partition] + 1 - (is_forwards_ ? 0 : count));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<Entry> entries, ReadRange(source_, {partition, first}, count));
  std::deque<Entry>& buffer = buffers_[partition];
  for (Entry& entry : entries) buffer.insert(is_forwards_ ? buffer.end() : buffer.begin(), std::move(entry));
  return absl::OkStatus();
}

absl::StatusOr<Entry> Scan::Next() {
  std::deque<Entry>* next = nullptr;
  for (const auto& [partition, at] : at_) {
    if (Remaining(partition) == 0) continue;
    std::deque<Entry>& buffer = buffers_[partition];
    if (buffer.empty()) DAYBOOK_RETURN_IF_ERROR(Fill(partition));
    if (next == nullptr || (buffer[0].metadata.recorded_at < (*next)[0].metadata.recorded_at) == is_forwards_)
      next = &buffer;
  }
  if (next == nullptr) return absl::InternalError("the scan has ended");
  Entry entry = std::move(next->front());
  next->pop_front();
  at_[entry.place.partition] = entry.place.position.value() - (is_forwards_ ? 0 : 1);
  return entry;
}

boost::json::value Scan::cursor() const { return done() ? boost::json::value() : boost::json::value(TextOf(at_)); }

Cut EndOf(const Source& source) {
  Cut cut;
  for (const auto& [partition, log] : source.logs) cut[partition] = log.end().value();
  return cut;
}

absl::StatusOr<Cut> CutBefore(const Source& source, Timestamp time) {
  Cut cut = EndOf(source);
  for (auto& [partition, high] : cut) {
    for (std::uint64_t low = 0; low < high;) {
      const std::uint64_t middle = low + (high - low) / 2;
      DAYBOOK_ASSIGN_OR_RETURN(const Entry entry, ReadEntry(source, {partition, Position(middle + 1)}));
      if (entry.metadata.recorded_at < time) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
  }
  return cut;
}

absl::StatusOr<LogPlaces> ParsePlaces(const Source& source, std::string_view text) {
  LogPlaces places;
  for (const absl::string_view one : absl::StrSplit(ToAbsl(text), ',', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(one, absl::MaxSplits(':', 1));
    std::uint32_t partition = 0;
    std::uint64_t position = 0;
    if (!absl::SimpleAtoi(parts.first, &partition) || !absl::SimpleAtoi(parts.second, &position)) {
      return absl::InvalidArgumentError("Write a place in the log as PARTITION:POSITION, as in 0:12.");
    }
    places.push_back({PartitionId(partition), Position(position)});
    const auto log = source.logs.find(places.back().partition);
    if (log == source.logs.end() || position > log->second.end().value()) return NoSuchPlace(places.back());
  }
  return places;
}

absl::Status ParseCut(const Source& source, std::string_view text, Cut& cut) {
  DAYBOOK_ASSIGN_OR_RETURN(const LogPlaces places, ParsePlaces(source, text));
  for (const LogPlace& place : places) cut[place.partition] = place.position.value();
  return absl::OkStatus();
}

std::string TextOf(const LogPlace& place) { return absl::StrCat(place.partition.value(), ":", place.position.value()); }

std::string TextOf(const Cut& cut) {
  std::string text;
  for (const auto& [partition, at] : cut) absl::StrAppend(&text, text.empty() ? "" : ",", partition.value(), ":", at);
  return text;
}

absl::StatusOr<Entry> ReadEntry(const Source& source, const LogPlace& place) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<Entry> entries, ReadRange(source, place, 1));
  return std::move(entries.front());
}

absl::StatusOr<std::vector<Entry>> ReadStream(const Source& source, std::string_view stream, Revision from,
                                              store::Direction direction, std::size_t limit) {
  std::vector<Entry> entries;
  const std::optional<StreamId> id = StreamId::Parse(stream);
  if (!id) return entries;
  for (const auto& [partition, log] : source.logs) {
    if (!entries.empty() || log.end() == Position()) continue;
    const absl::Status read = Append(partition, *log.read_stream(*id, from, direction), limit, entries);
    if (ReasonOf(read) != "PLACEMENT_DIFFERS") DAYBOOK_RETURN_IF_ERROR(read);  // otherwise, it is in another log
  }
  return entries;
}

}  // namespace daybook::console::internal
