#include "archive/index.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "archive/subject.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace archive {
namespace {

using daybook::Position;
using daybook::Recorded;
using daybook::ViewWriter;
using daybook::app::Engine;
using daybook::projection::ReadModel;

// A page ends at any of these limits.
constexpr std::size_t kRowsScannedMax = 200'000;
constexpr std::size_t kEventsReadMax = 5'000;
constexpr std::size_t kBytesReadMax = 8 << 20;

constexpr std::size_t kSkippedListedMax = 1000;

constexpr std::size_t kOrderBytes = 16;  // time and position
// A collision of these short hashes costs a read, because every result is checked against the filters.
constexpr std::size_t kPrefixHashBytes = 8;

std::string BigEndian(std::uint64_t number) {
  std::string bytes;
  daybook::AppendBigEndian64(bytes, number);
  return bytes;
}

std::string TimeKey(std::int64_t time_us) { return BigEndian(static_cast<std::uint64_t>(time_us) ^ (1ULL << 63U)); }
std::string TypePrefix(std::string_view type) { return "y" + BigEndian(daybook::Hash64(type)); }
std::string SubjectPrefix(std::string_view stream_key) {
  return "s" + absl::HexStringToBytes(daybook::ToAbsl(stream_key.substr(0, 2 * kPrefixHashBytes)));
}
std::string IdPrefix(std::uint64_t hash) { return "i" + BigEndian(hash); }
std::string ErasureKey(std::string_view stream) { return "x" + std::string(stream); }
std::string SkippedKey(std::string_view stream) { return "k" + std::string(stream); }
std::string ReplayKey(const daybook::StreamId& stream) { return "r" + std::string(stream.key()); }

void Activate(const auto& replay, ViewWriter& out) {
  out.Put(ReplayKey(replay.stream), BigEndian(replay.position.value()));
}
void Deactivate(const auto& replay, ViewWriter& out) { out.Delete(ReplayKey(replay.stream)); }

absl::StatusOr<std::string> NarrowestPrefix(const Selection& selection, daybook::store::EventStore& log) {
  if (!selection.id.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_unindexed_ids, HasLegacyEvents(log));
    if (!has_unindexed_ids) return IdPrefix(daybook::Hash64(selection.id));
  }
  const auto is_exact = [](const Selection::Patterns& all) { return all.size() == 1 && !all.front().ends_with('*'); };
  if (is_exact(selection.subjects)) return SubjectPrefix(Subject::KeyOf("", selection.subjects.front(), {}));
  return is_exact(selection.types) ? TypePrefix(selection.types.front()) : "t";
}

// Returns nullopt if the event was swept.
absl::StatusOr<std::optional<CloudEvent>> ReadEvent(daybook::store::EventStore& log, Position position) {
  const auto reader = log.Subscribe(position);  // ReadAll would read ahead
  DAYBOOK_ASSIGN_OR_RETURN(const auto events, reader->NextBatch({.events_max = 1}, absl::ZeroDuration()));
  if (events.empty()) return absl::DataLossError(absl::StrCat("the log has no position ", position.value()));
  return Present(events.front());
}

}  // namespace

void Index::On(const Recorded<v1::Kept>& recorded, ViewWriter& out) {
  const std::string& type = recorded.event.type();
  const std::string order = TimeKey(recorded.event.time_us()) + BigEndian(recorded.position.value());
  out.Put("t" + order, type);
  out.Put(TypePrefix(type) + order, type);
  out.Put(SubjectPrefix(recorded.stream.key()) + order, type);
  if (recorded.event.has_id_hash()) out.Put(IdPrefix(recorded.event.id_hash()) + order, type);
  if (const v1::Kept& kept = recorded.event; kept.erasure_skipped()) {
    out.Put(SkippedKey(recorded.stream.text()), absl::StrCat(kept.topic(), "/", kept.partition(), "@", kept.offset()));
  }
}

void Index::On(const Recorded<v1::Erased>& recorded, ViewWriter& out) {
  if (const std::string skipped = SkippedKey(recorded.stream.text()); out.Get(skipped)) out.Delete(skipped);
  out.Put(ErasureKey(recorded.stream.text()), BigEndian(recorded.position.value()));
}

void Index::On(const Recorded<v1::ReplayRequested>& recorded, ViewWriter& out) { Activate(recorded, out); }
void Index::On(const Recorded<v1::ReplayResumed>& recorded, ViewWriter& out) { Activate(recorded, out); }
void Index::On(const Recorded<v1::ReplayFinished>& recorded, ViewWriter& out) { Deactivate(recorded, out); }
void Index::On(const Recorded<v1::ReplayFailed>& recorded, ViewWriter& out) { Deactivate(recorded, out); }
void Index::On(const Recorded<v1::ReplayCancelled>& recorded, ViewWriter& out) { Deactivate(recorded, out); }

absl::StatusOr<ReadModel> Index::Open(Engine& engine) {
  DAYBOOK_RETURN_IF_ERROR(engine.CheckModel(kName));
  return engine.models().Model(kName);
}

absl::StatusOr<bool> Index::IsErased(const ReadModel& index, std::string_view stream, Position position) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> erasure, index.Get(ErasureKey(stream)));
  return erasure && BigEndian(position.value()) < *erasure;
}

absl::StatusOr<Index::Page> Index::Search(Engine& engine, const Selection& selection, std::string_view token,
                                          std::size_t limit) {
  std::string from;
  if (!token.empty() && (!absl::WebSafeBase64Unescape(daybook::ToAbsl(token), &from) || from.size() != kOrderBytes)) {
    return absl::InvalidArgumentError("page_token must be the next_page_token of a response.");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const ReadModel index, Open(engine));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string prefix, NarrowestPrefix(selection, engine.store()));
  const auto rows =
      index.Scan(prefix + std::max(from, TimeKey(selection.since_us)), prefix + TimeKey(selection.until_us));
  Page page;
  for (std::size_t scanned = 0, read = 0, bytes = 0;; ++scanned) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, rows->Next());
    if (!has_row) return page;
    const std::string_view order = rows->key().substr(prefix.size());
    if (page.events.size() == limit || scanned == kRowsScannedMax || read == kEventsReadMax || bytes >= kBytesReadMax) {
      page.next_token = absl::WebSafeBase64Escape(daybook::ToAbsl(order));
      return page;
    }
    if (!selection.MayMatch(rows->value(), selection.since_us)) continue;  // the range has applied the times
    const Position position(daybook::ReadBigEndian64(order.data() + kOrderBytes / 2));
    DAYBOOK_ASSIGN_OR_RETURN(std::optional<CloudEvent> event, ReadEvent(engine.store(), position));
    ++read;
    if (!event) continue;
    bytes += event->data.size();
    for (const auto& [name, value] : event->attributes) bytes += name.size() + value.size();
    if (!selection.Matches(*event)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_erased, IsErased(index, event->Attribute("archivestream"), position));
    if (!is_erased) page.events.push_back(*std::move(event));
  }
}

absl::StatusOr<std::map<Position, std::string>> Index::ActiveReplays(Engine& engine) {
  DAYBOOK_ASSIGN_OR_RETURN(const ReadModel index, Open(engine));
  std::map<Position, std::string> replays;
  for (const auto rows = index.ScanPrefix("r");;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, rows->Next());
    if (!has_row) return replays;
    replays.emplace(daybook::ReadBigEndian64(rows->value().data()), rows->key().substr(1));
  }
}

absl::StatusOr<std::vector<std::string>> Index::SkippedErasures(Engine& engine) {
  DAYBOOK_ASSIGN_OR_RETURN(const ReadModel index, Open(engine));
  std::vector<std::string> records;
  for (const auto rows = index.ScanPrefix("k");;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_row, rows->Next());
    if (!has_row || records.size() == kSkippedListedMax) return records;
    records.emplace_back(rows->value());
  }
}

absl::StatusOr<bool> HasLegacyEvents(daybook::store::EventStore& log) {
  for (const auto events = log.ReadAll(Position(1));;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return false;
    if (events->event().type != daybook::codec::TypeName<v1::Kept>()) continue;
    v1::Kept first;
    DAYBOOK_RETURN_IF_ERROR(daybook::codec::ParseStrictly(events->event().data, first));
    return !first.has_id_hash();
  }
}

}  // namespace archive
