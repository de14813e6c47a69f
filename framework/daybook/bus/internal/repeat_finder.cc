#include "daybook/bus/internal/repeat_finder.h"

#include <optional>
#include <string_view>

#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/cloudevents/internal/headers.h"

namespace daybook::bus::internal {
namespace {

constexpr absl::Duration kSearchAssignTimeout = absl::Seconds(10);
constexpr absl::Duration kSearchLogInterval = absl::Seconds(10);

std::string_view EventIdOf(const Record& record) {
  return cloudevents::FindHeader(record.headers, "ce_id").value_or("");
}

// An id is not enough: a caller can use its command id again, and an operator can correct a damaged record.
bool HaveSameEvent(const Record& one, const Record& other) {
  const absl::StatusOr<EventRecord> first = DecodeEvent(one);
  const absl::StatusOr<EventRecord> second = DecodeEvent(other);
  return first.ok() && second.ok() && first->stream == second->stream && first->revision == second->revision &&
         first->type == second->type && one.value.value_or("") == other.value.value_or("");
}

}  // namespace

absl::StatusOr<std::set<const Record*>> RepeatFinder::Find(std::span<const Record* const> records,
                                                           const std::stop_token& stop) {
  std::map<TopicPartition, Search> searches;
  for (const Record* const record : records) {
    Search& search = searches[{std::string(record->topic), record->partition}];
    search.open.emplace(EventIdOf(*record), record);
    search.end = record->offset;
  }
  std::set<const Record*> repeats;
  for (auto& [partition, search] : searches) {
    const Offset from = last_originals_[partition];
    DAYBOOK_RETURN_IF_ERROR(Scan(partition, {.begin = from, .end = search.end}, search, stop));
    DAYBOOK_RETURN_IF_ERROR(Scan(partition, {.begin = Offset(), .end = from}, search, stop));
    repeats.merge(search.repeats);
  }
  DAYBOOK_RETURN_IF_ERROR(consumer_->Assign({}, kSearchAssignTimeout));  // ends the read-ahead
  return repeats;
}

absl::Status RepeatFinder::Scan(const TopicPartition& partition, OffsetRange range, Search& search,
                                const std::stop_token& stop) {
  if (search.open.empty() || range.begin >= range.end) return absl::OkStatus();
  const Start start{.partition = partition, .next = range.begin, .last = std::nullopt};
  DAYBOOK_RETURN_IF_ERROR(consumer_->Assign({&start, 1}, kSearchAssignTimeout));
  absl::Duration log_at = MonotonicNow() + kSearchLogInterval;
  while (!consumer_->CaughtUp()) {
    if (stop.stop_requested()) return absl::CancelledError("the listener is stopping");
    DAYBOOK_ASSIGN_OR_RETURN(const RecordBatch batch, consumer_->Poll({}));
    if (batch.empty()) DAYBOOK_RETURN_IF_ERROR(consumer_->health());
    for (const Record& record : batch.records()) {
      if (search.open.empty() || record.offset >= range.end) return absl::OkStatus();
      if (Match(record, search)) last_originals_[partition] = record.offset;
    }
    if (batch.empty() || MonotonicNow() < log_at) continue;
    log_at = MonotonicNow() + kSearchLogInterval;
    Log(LogLevel::kInfo, "a listener is searching its topic for the originals of old events",
        {{"partition", partition.ToString()},
         {"offset", batch.records().back().offset.value()},
         {"end", range.end.value()}});
  }
  return absl::OkStatus();
}

bool RepeatFinder::Match(const Record& record, Search& search) {
  const std::size_t before = search.repeats.size();
  for (auto [at, end] = search.open.equal_range(EventIdOf(record)); at != end;) {
    if (record.offset < at->second->offset && HaveSameEvent(record, *at->second)) {
      search.repeats.insert(at->second);
      at = search.open.erase(at);
    } else {
      ++at;
    }
  }
  return search.repeats.size() > before;
}

}  // namespace daybook::bus::internal
