#include "daybook/bus/internal/gap_scan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/partition_reader.h"

namespace daybook::bus::internal {
namespace {

constexpr absl::Duration kGapScanStep = absl::Seconds(1);  // short, because a shutdown waits for it

absl::Status GapBefore(const TopicPartition& partition, const EventRecord& event) {
  return WithReason(
      absl::DataLossError(absl::StrCat(
          partition.ToString(), " lacks position ", event.previous.value(), ", but has position ",
          event.position.value(), ": an earlier release continued behind a record that the brokers refused. ",
          "The log has all events. Stop this process, delete the topic, and start the process: it fills the topic ",
          "again. See docs/operate/kafka.md#recreate-a-topic")),
      "EVENTS_MISSING");
}

}  // namespace

GapScan::GapScan(Bus& bus, const std::vector<LogTopic>& topics, store::EventStore& log, std::string source)
    : bus_(bus), log_(log), source_(std::move(source)) {
  for (const LogTopic& topic : topics) {
    if (topic.kind == TopicKind::kEvents) unread_.push_back(topic.partition);
  }
}

absl::Status GapScan::Continue(const std::function<void(store::InputPosition)>& store_input) {
  is_recorded_ = is_recorded_ || log_.FindInputPosition(source_).value_or(std::nullopt).has_value();
  if (is_recorded_) return absl::OkStatus();
  if (were_empty_ || unread_.empty()) {
    reader_.reset();
    if (store_input) store_input({source_, "1"});
    return absl::OkStatus();
  }
  const absl::Status read = ReadTopic(unread_.back());
  if (!read.ok()) return ReasonOf(read) == "EVENTS_MISSING" ? read : absl::OkStatus();
  unread_.pop_back();
  reader_.reset();
  next_ = Offset();
  last_.reset();
  return absl::OkStatus();
}

absl::Status GapScan::ReadTopic(const TopicPartition& partition) {
  if (reader_ == nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(reader_, bus_.NewConsumer({.name = "scan"}));
  }
  const Start start{.partition = partition, .next = next_, .last = std::nullopt};
  return ForEachRecordFrom(*reader_, {start}, kGapScanStep, [&](const Record& record) {
    if (const absl::StatusOr<EventRecord> event = DecodeEvent(record); event.ok()) {
      // Unlike a refused record, one that has expired during the scan leaves a gap in the offsets.
      if (last_ && event->previous > *last_ && record.offset == next_) return GapBefore(partition, *event);
      last_ = std::max(last_.value_or(Position()), event->position);
    }
    next_ = record.offset.Next();
    return absl::OkStatus();
  });
}

}  // namespace daybook::bus::internal
