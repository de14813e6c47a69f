#include "daybook/projection/internal/parked_events.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/core/stream_id.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/packed_position.h"
#include "daybook/projection/internal/parked_messages.h"

namespace daybook::projection::internal {

namespace {

std::string EncodeParked(const store::EventView& event, std::string_view key) {
  std::string row;
  AppendLengthPrefixed(row, key);
  AppendLengthPrefixed(row, event.stream);
  AppendVarint(row, event.revision.value());
  AppendVarint(row, event.index);
  AppendVarint(row, event.count);
  AppendLengthPrefixed(row, event.type);
  AppendLengthPrefixed(row, event.envelope);
  row.append(event.data);
  return row;
}

// The views point into `row`. False: it is damaged.
bool DecodeParked(Position position, std::string_view row, std::string_view& key, store::EventView& event) {
  std::uint64_t revision = 0;
  std::uint64_t index = 0;
  std::uint64_t count = 0;
  const bool whole = ConsumeLengthPrefixed(row, key) && ConsumeLengthPrefixed(row, event.stream) &&
                     ConsumeVarint(row, revision) && ConsumeVarint(row, index) && ConsumeVarint(row, count) &&
                     ConsumeLengthPrefixed(row, event.type) && ConsumeLengthPrefixed(row, event.envelope);
  event.position = position;
  event.revision = Revision(revision);
  event.index = static_cast<std::uint32_t>(index);
  event.count = static_cast<std::uint32_t>(count);
  event.data = row;
  return whole && index < count;
}

std::string KeyOfStream(std::string_view stream) {
  const std::optional<StreamId> id = StreamId::Parse(stream);
  return std::string(id ? id->key() : stream);
}

std::optional<Timestamp> RecordedAt(std::string_view envelope) {
  const absl::StatusOr<EventMetadata> metadata = codec::DecodeEnvelope(envelope);
  if (!metadata.ok()) return std::nullopt;
  return metadata->recorded_at;
}

absl::Status DamagedParking(std::string_view what) {
  return absl::DataLossError(absl::StrCat("the parked events are damaged (", ToAbsl(what), "). ", kRebuildAdvice));
}

}  // namespace

absl::Status ParkedEvents::Load(const store::KeyValueReader& models, store::TableId table, std::uint64_t expected) {
  Rollback();
  absl::MutexLock lock(&mu_);
  places_.clear();
  queues_.clear();
  streams_.clear();
  bytes_ = 0;
  const auto events = models.Scan(table, kParkedEventPrefix, store::PrefixEnd(kParkedEventPrefix));
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
    if (!more) break;
    const std::string_view number = events->key().substr(kParkedEventPrefix.size());
    if (number.size() != 8) return DamagedParking("a key");
    const Position position(ReadBigEndian64(number.data()));
    std::string_view key;
    store::EventView event;
    if (!DecodeParked(position, events->value(), key, event)) return DamagedParking("a row");
    Insert(position, PlaceOf(event, key, events->value().size()));
  }
  const auto reasons = models.Scan(table, kParkedReasonPrefix, store::PrefixEnd(kParkedReasonPrefix));
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, reasons->Next());
    if (!more) break;
    const auto queue = queues_.find(reasons->key().substr(kParkedReasonPrefix.size()));
    if (queue == queues_.end()) return DamagedParking("a reason without events");
    queue->second.why = std::string(reasons->value());
  }
  if (places_.size() != expected) return DamagedParking(absl::StrCat(places_.size(), " instead of ", expected));
  count_.store(places_.size(), std::memory_order_release);
  return absl::OkStatus();
}

void ParkedEvents::Assign(std::size_t log, std::span<const ParkedReference> parked) {
  absl::MutexLock lock(&mu_);
  for (auto next = places_.lower_bound(Pack(log, Position())); next != places_.end() && LogOf(next->first) == log;) {
    Erase((next++)->first);
  }
  for (const ParkedReference& event : parked) {
    const Position position = Pack(log, event.place.position);
    Insert(position, {event.key, KeyOfStream(event.stream), Pack(log, event.command), event.recorded_at});
    if (Queue& queue = queues_[event.key]; *queue.events.begin() == position) queue.why = event.why;
  }
  count_.store(places_.size(), std::memory_order_release);
}

absl::Status ParkedEvents::Add(const store::EventView& event, std::string_view key, const Limits& limits,
                               StagedWriter& out) {
  std::string row = EncodeParked(event, key);
  {
    absl::MutexLock lock(&mu_);
    const std::size_t events = places_.size() + added_.size();
    if (events >= limits.events_max || bytes_ + added_bytes_ + row.size() > limits.bytes_max) {
      return WithReason(
          absl::FailedPreconditionError(absl::StrCat(events,
                                                     " events are parked, which is the limit. Start a release that can "
                                                     "apply them, or retry, skip or drop them with: daybook models")),
          "PARKED_EVENTS_FULL");
    }
  }
  added_bytes_ += row.size();
  added_.emplace_back(event.position, PlaceOf(event, key, row.size()));
  out.PutOwn(ParkedEventKey(event.position), std::move(row));
  return absl::OkStatus();
}

void ParkedEvents::Explain(std::string_view key, std::string_view why, StagedWriter& out) {
  constexpr std::size_t kWhyBytesMax = 2048;
  const std::string text = ReplaceInvalidUtf8(why.substr(0, kWhyBytesMax));
  out.PutOwn(ParkedReasonKey(key), text);
  explained_[std::string(key)] = text;
}

void ParkedEvents::RemoveOldest(std::string_view key, std::size_t count, StagedWriter& out) {
  absl::MutexLock lock(&mu_);
  const auto queue = queues_.find(key);
  if (queue == queues_.end()) return;
  for (const Position position : queue->second.events) {
    if (count-- == 0) return;
    out.DeleteOwn(ParkedEventKey(position));
    removed_.push_back(position);
  }
  out.DeleteOwn(ParkedReasonKey(key));  // nothing is left of it
}

void ParkedEvents::Commit() {
  if (!added_.empty() || !removed_.empty() || !explained_.empty()) {
    absl::MutexLock lock(&mu_);
    for (const Position position : removed_) Erase(position);
    for (auto& [position, place] : added_) Insert(position, std::move(place));
    for (auto& [key, why] : explained_) {
      if (const auto queue = queues_.find(key); queue != queues_.end()) queue->second.why = std::move(why);
    }
    count_.store(places_.size(), std::memory_order_release);
  }
  Rollback();
}

void ParkedEvents::Rollback() {
  added_.clear();
  removed_.clear();
  explained_.clear();
  added_bytes_ = 0;
}

std::uint64_t ParkedEvents::CountAfterCommit() const { return events() + added_.size() - removed_.size(); }

ParkedEvents::Place ParkedEvents::PlaceOf(const store::EventView& event, std::string_view key, std::size_t bytes) {
  return {std::string(key), KeyOfStream(event.stream), Position(event.position.value() - event.index),
          RecordedAt(event.envelope), bytes};
}

void ParkedEvents::Insert(Position position, Place place) {
  queues_[place.key].events.insert(position);
  ++streams_[place.stream_key];
  bytes_ += place.bytes;
  places_.emplace(position, std::move(place));
}

void ParkedEvents::Erase(Position position) {
  const auto found = places_.find(position);
  const Place& place = found->second;
  if (--streams_[place.stream_key] == 0) streams_.erase(place.stream_key);
  const auto queue = queues_.find(place.key);
  queue->second.events.erase(position);
  if (queue->second.events.empty()) queues_.erase(queue);
  bytes_ -= place.bytes;
  places_.erase(found);
}

absl::StatusOr<std::deque<ParkedEvent>> ParkedEvents::OldestCommand(std::string_view key,
                                                                    const store::KeyValueReader& models,
                                                                    store::TableId table) const {
  std::vector<Position> positions;
  {
    absl::MutexLock lock(&mu_);
    const auto queue = queues_.find(key);
    if (queue == queues_.end()) return std::deque<ParkedEvent>();
    const Position command = places_.find(*queue->second.events.begin())->second.command;
    for (const Position position : queue->second.events) {
      if (places_.find(position)->second.command != command) break;
      positions.push_back(position);
    }
  }
  std::deque<ParkedEvent> events;  // it does not move them, which the views need
  for (const Position position : positions) {
    DAYBOOK_ASSIGN_OR_RETURN(std::optional<std::string> row, models.Get(table, ParkedEventKey(position)));
    if (!row) return DamagedParking("a row is missing");
    ParkedEvent& parked = events.emplace_back();
    parked.row = *std::move(row);
    std::string_view of;
    if (!DecodeParked(position, parked.row, of, parked.event)) return DamagedParking("a row");
  }
  return events;
}

bool ParkedEvents::Has(Position position) const {
  if (empty()) return false;
  absl::MutexLock lock(&mu_);
  return places_.find(position) != places_.end();
}

bool ParkedEvents::HasStreamKey(std::string_view stream_key) const {
  if (empty()) return false;
  absl::MutexLock lock(&mu_);
  return streams_.contains(stream_key);
}

std::optional<std::vector<std::string>> ParkedEvents::StreamKeys(std::size_t limit) const {
  absl::MutexLock lock(&mu_);
  if (streams_.size() > limit) return std::nullopt;
  std::vector<std::string> keys;
  for (const auto& [key, events] : streams_) keys.push_back(key);
  return keys;
}

ParkedCount ParkedEvents::Count() const {
  ParkedCount count;
  if (empty()) return count;
  absl::MutexLock lock(&mu_);
  count.events = places_.size();
  count.keys = queues_.size();
  for (auto it = places_.begin(); it != places_.end();) {
    const std::optional<Timestamp>& recorded_at = it->second.recorded_at;
    if (!recorded_at) {
      ++it;
      continue;
    }
    count.oldest = std::min(count.oldest.value_or(*recorded_at), *recorded_at);
    it = places_.lower_bound(Pack(LogOf(it->first) + 1, Position()));  // the rest of this log is newer
  }
  return count;
}

std::vector<std::string> ParkedEvents::Keys() const {
  absl::MutexLock lock(&mu_);
  std::vector<std::string> keys;
  for (const auto& [key, queue] : queues_) keys.push_back(key);
  return keys;
}

std::uint64_t ParkedEvents::EventsOf(std::string_view key) const {
  absl::MutexLock lock(&mu_);
  const auto queue = queues_.find(key);
  return queue == queues_.end() ? 0 : queue->second.events.size();
}

std::vector<ParkedKey> ParkedEvents::List(std::string_view after, std::size_t limit) const {
  absl::MutexLock lock(&mu_);
  std::vector<ParkedKey> list;
  for (auto it = queues_.upper_bound(after); it != queues_.end() && list.size() < limit; ++it) {
    const Position first = *it->second.events.begin();
    list.push_back(
        {it->first, it->second.events.size(), first, places_.find(first)->second.recorded_at, it->second.why});
  }
  return list;
}

}  // namespace daybook::projection::internal

namespace daybook::projection {

absl::StatusOr<std::vector<ParkedMessage>> OldestParked(const ReadModel& model, std::string_view key) {
  std::vector<ParkedMessage> command;
  const auto rows = model.ScanPrefix(internal::kParkedEventPrefix);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return command;
    std::string_view of;
    store::EventView event;
    if (!internal::DecodeParked(Position(), rows->value(), of, event)) return internal::DamagedParking("a row");
    if (of != key) continue;
    // The rest of a command follows its first event.
    if (!command.empty() && event.index == 0) return command;
    command.push_back({std::string(event.type), std::string(event.data)});
  }
}

}  // namespace daybook::projection
