#include "daybook/bus/internal/topic_watch.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/partition_reader.h"

namespace daybook::bus::internal {
namespace {

constexpr absl::Duration kWatchOffsetsTimeout = absl::Seconds(1);  // short, because a shutdown waits for it
constexpr absl::Duration kWatchScanTimeout = absl::Seconds(10);

}  // namespace

TopicWatch::TopicWatch(Bus& bus, OffsetReader& offsets, const std::vector<LogTopic>& topics, store::EventStore& log)
    : bus_(bus), offsets_(offsets), log_(log), count_(topics.size()) {
  for (const LogTopic& topic : topics) watched_.emplace_back().topic = topic;
}

void TopicWatch::Resumed(std::size_t topic, Offset end) {
  const absl::MutexLock lock(&mu_);
  watched_[topic].end = end;
  watched_[topic].compared_to = end;
}

void TopicWatch::Delivered(std::size_t topic, Offset offset) {
  const absl::MutexLock lock(&mu_);
  Watched& watched = watched_[topic];
  if (offset > watched.end) {
    watched.unknown_from = watched.unknown_from.value_or(watched.end);
    ++watched.gaps;
  }
  watched.end = offset.Next();
}

Offset TopicWatch::EndOf(std::size_t topic) {
  const absl::MutexLock lock(&mu_);
  return std::max(watched_[topic].end, watched_[topic].compared_to);
}

absl::Status TopicWatch::Check() {
  absl::Status found;
  for (std::size_t i = 0; i < count_ && found.ok(); ++i) found = CheckTopic(i);
  return absl::IsAborted(found) || IsTopicConflict(found) ? found : absl::OkStatus();
}

absl::Status TopicWatch::CheckTopic(std::size_t topic) {
  Watched seen;
  {
    const absl::MutexLock lock(&mu_);
    seen = watched_[topic];
  }
  const bool has_events = seen.topic.kind == TopicKind::kEvents;
  const bool keeps_all = has_events && !seen.topic.may_expire;
  const absl::StatusOr<OffsetRange> range = offsets_.Read(seen.topic.partition, kWatchOffsetsTimeout);
  if (!range.ok() && !absl::IsNotFound(range.status())) return range.status();
  if (!range.ok() || range->end < seen.end || (range->begin != seen.begin_at_check && keeps_all)) {
    const absl::MutexLock lock(&mu_);
    watched_[topic].begin_at_check = range.ok() ? range->begin : Offset();
    return absl::AbortedError(absl::StrCat(seen.topic.partition.ToString(), " was deleted, or has lost records"));
  }
  if (!has_events) return absl::OkStatus();
  // While the publisher writes, its next acknowledgement shows whether the later records are its own.
  const Offset accounted_for = std::max(seen.end, seen.compared_to);
  const bool must_read = seen.unknown_from || (seen.end == seen.end_at_check && range->end > accounted_for);
  if (must_read) DAYBOOK_RETURN_IF_ERROR(CompareRecords(seen.topic, seen.unknown_from.value_or(accounted_for)));
  const absl::MutexLock lock(&mu_);
  Watched& watched = watched_[topic];
  watched.end_at_check = seen.end;
  if (must_read) watched.compared_to = range->end;
  if (seen.unknown_from) watched.unknown_from = watched.gaps > seen.gaps ? std::optional(seen.end) : std::nullopt;
  return absl::OkStatus();
}

absl::Status TopicWatch::CompareRecords(const LogTopic& topic, Offset from) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> reader, bus_.NewConsumer({.name = "watch"}));
  LogComparer comparer(log_);
  const Start start{.partition = topic.partition, .next = from, .last = std::nullopt};
  return ForEachRecordFrom(*reader, {start}, kWatchScanTimeout, [&](const Record& record) {
    const absl::StatusOr<EventRecord> event = DecodeEvent(record);
    if (!event.ok()) return absl::OkStatus();
    return comparer.Check({event->position, event->metadata.event_id, event->metadata.recorded_at}, topic);
  });
}

}  // namespace daybook::bus::internal
