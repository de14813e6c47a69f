#include "daybook/bus/internal/topic_tail.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/event_substitute.h"
#include "daybook/bus/internal/partition_reader.h"
#include "daybook/bus/internal/state_record.h"
#include "daybook/cloudevents/internal/binary_mode.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::bus::internal {
namespace {

// More than one, for what a dead connection had under way may have come in behind what was written after it.
constexpr std::size_t kTailRecords = 64;

constexpr char kReplaceTopicsAdvice[] =
    "restore a newer backup, because this log cannot be recovered from topics. A cluster imports it into a new journal "
    "with --cluster_import. Without such a backup, or after a change of the partition count, keep a copy of the "
    "topics, stop all instances, and recreate the topics";

// What the first and last records of a topic say.
struct TopicEnds {
  TopicTail tail;
  std::vector<PublishedEvent> events;
  absl::Status gap;  // why the topic does not begin with its first event
};

absl::Status TopicAhead(const LogTopic& topic, Position position, Position log_end) {
  const char* const advice =
      !topic.is_recoverable ? kReplaceTopicsAdvice
      : topic.kind == TopicKind::kEvents
          ? "stop this process and run it once with --recover_from_topics, which appends the missing events to the log"
          : "restore a newer backup: the event topics lack these events too, and states cannot be turned into events. "
            "Without such a backup, keep a copy of this topic before you replace it";
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        topic.partition.ToString(), " holds position ", position.value(), ", and the log ends at ",
                        log_end.value(), ": the log was restored, rolled back or lost, or another service publishes ",
                        "to this topic. The topic may hold the only copy of the later changes. If --data_dir and ",
                        "--kafka_brokers are right, ", advice)),
                    "TOPIC_AHEAD_OF_LOG");
}

absl::Status TopicOfAnotherLog(const LogTopic& topic, const PublishedEvent& event, const EventMetadata& own) {
  const std::string in_log = own.event_id == event.id
                                 ? absl::StrCat("one with the same id, recorded at ", FormatTimestamp(own.recorded_at))
                                 : own.event_id.ToString();
  const std::string advice =
      topic.is_recoverable
          ? "To keep both histories, stop this process, move its data directory aside and keep it, and run it once "
            "with "
            "--recover_from_topics. The new directory then has the topics' events, and the service can start on it"
          : absl::StrCat("Then ", kReplaceTopicsAdvice);
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          topic.partition.ToString(), " holds event ", event.id.ToString(), " at position ", event.position.value(),
          ", where the log has ", in_log, ": each has events that the other lacks. Check --data_dir and ",
          "--kafka_brokers, and that no other service publishes to this topic. ", advice)),
      "TOPIC_OF_ANOTHER_LOG");
}

absl::Status OtherPartitionCount(const LogTopic& topic, std::uint32_t partitions) {
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          topic.partition.ToString(), " holds a log whose partition count is ", partitions, ", but this log has ",
          topic.partitions, ". Publish to new topics, or keep a copy of these, stop all instances, and recreate them")),
      "TOPIC_OF_ANOTHER_LOG");
}

std::string ReceiptSource(const LogTopic& topic) {
  return absl::StrCat("daybook.publisher.", topic.partition.partition.value(), "-of-", topic.partitions, ".",
                      topic.partition.topic);
}

// For a topic without events.
absl::Status CheckNeverWritten(Bus& bus, const LogTopic& topic, store::EventStore& log, absl::Duration timeout,
                               TopicEnds& ends) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer, bus.NewConsumer({.name = "tail"}));
  DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, consumer->Offsets(topic.partition, timeout));
  if (range.begin == Offset(0)) return absl::OkStatus();  // it may hold aborted transactions
  if (topic.may_expire) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<Position> last, LastExpiredEvent(log, topic, range));
    if (last) {
      ends.tail = {*last, std::max(ends.tail.end, range.begin)};
      return absl::OkStatus();
    }
  }
  const char* const advice =
      topic.may_expire
          ? "This log has no record of the last ones. If it was restored, it may lack their events, so prefer a newer "
            "backup. Otherwise stop all instances, and delete the topic"
          : "The topic is empty. Recreate it with retention.ms=-1";
  ends.gap =
      WithReason(absl::FailedPreconditionError(absl::StrCat(
                     topic.partition.ToString(), " had ", range.end.value(), " records and has lost all of them, ",
                     "so it is unknown what was published. ", advice, ". The log is then published again")),
                 "TOPIC_EXPIRED");
  return absl::OkStatus();
}

// The first event says which one the log has before it in this topic: none, or everything before it is lost.
absl::Status ReadBeginning(Bus& bus, const LogTopic& topic, absl::Duration timeout, TopicEnds& ends) {
  const TopicPartition& partition = topic.partition;
  const absl::Duration deadline = MonotonicNow() + timeout;
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer, bus.NewConsumer({.name = "tail"}));
  const Start start{.partition = partition, .next = Offset(), .last = std::nullopt};
  DAYBOOK_ASSIGN_OR_RETURN(PartitionReader reader, PartitionReader::Open(*consumer, {{start}}, deadline));
  for (;; reader.Pop()) {
    DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader.Peek());
    if (record == nullptr) return absl::OkStatus();
    const absl::StatusOr<EventRecord> event = DecodeEvent(*record);
    if (!event.ok()) continue;
    if (event->partitions != topic.partitions) return OtherPartitionCount(topic, event->partitions);
    ends.events.insert(ends.events.begin(), {event->position, event->metadata.event_id});
    if (event->previous == Position()) return absl::OkStatus();
    if (topic.may_expire) {
      DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, consumer->Offsets(partition, deadline - MonotonicNow()));
      if (range.begin > Offset(0)) return absl::OkStatus();
    }
    ends.gap = WithReason(
        absl::DataLossError(absl::StrCat(
            partition.ToString(), " begins with position ", event->position.value(), ", which follows on position ",
            event->previous.value(), ": earlier events were deleted by retention, or the topic was recreated while ",
            "events were being published. The log has the events that are left on the topics. Stop this process, ",
            "recreate the topic, and start the process: it fills the topic again from position 1. If the topic has a "
            "retention on purpose, set --events_retention instead")),
        "EVENTS_MISSING");
    return absl::OkStatus();
  }
}

void CountState(const Record& record, TopicTail& tail) {
  const std::int64_t earlier = EarlierStatesOf(record);
  if (earlier > record.offset.value()) {
    tail.may_lack_states = true;
  } else {
    tail.states = std::max(tail.states, earlier) + 1;
  }
}

absl::StatusOr<TopicEnds> ReadEnds(Bus& bus, const LogTopic& topic, store::EventStore& log, absl::Duration timeout) {
  if (daybook::internal::SeededBug("tail_not_read_back")) [[unlikely]] {
    return TopicEnds();
  }
  for (std::size_t count = kTailRecords;; count *= kTailRecords) {
    DAYBOOK_ASSIGN_OR_RETURN(const RecordBatch batch, ReadTail(bus, topic.partition, count, timeout));
    TopicEnds ends;
    for (const Record& record : batch.records()) {
      ends.tail.end = record.offset.Next();
      const absl::StatusOr<cloudevents::Context> context = cloudevents::DecodeBinary(record.headers);
      if (!context.ok() || context->sequence == Position()) continue;
      ends.events.push_back({context->sequence, context->metadata.event_id});
      ends.tail.position = std::max(ends.tail.position, context->sequence);
      if (topic.kind == TopicKind::kStates) CountState(record, ends.tail);
    }
    if (ends.events.empty() && batch.size() == count) continue;  // none of all these is ours
    if (topic.kind == TopicKind::kEvents) {
      const bool has_no_events = batch.empty() || (topic.may_expire && ends.events.empty());
      DAYBOOK_RETURN_IF_ERROR(has_no_events ? CheckNeverWritten(bus, topic, log, timeout, ends)
                                            : ReadBeginning(bus, topic, timeout, ends));
    }
    return ends;
  }
}

}  // namespace

absl::StatusOr<bool> LogComparer::MoveTo(Position position) {
  if (cursor_ != nullptr && cursor_->event().position.Next() == position && cursor_->Next().value_or(false)) {
    return true;
  }
  cursor_ = log_.ReadAll(position);
  absl::StatusOr<bool> found = cursor_->Next();
  if (!found.value_or(false)) cursor_.reset();
  return found;
}

absl::Status LogComparer::Check(const PublishedEvent& event, const LogTopic& topic) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, MoveTo(event.position));
  if (!found) return TopicAhead(topic, event.position, log_.DurableWatermark());
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata own, codec::DecodeEnvelope(cursor_->event().envelope));
  const bool same = own.event_id == event.id && own.recorded_at == event.recorded_at.value_or(own.recorded_at);
  return same ? absl::OkStatus() : TopicOfAnotherLog(topic, event, own);
}

bool HasTipOnTopics(const store::EventView& event, const store::internal::LogTip& tip) {
  const absl::StatusOr<EventMetadata> metadata = codec::DecodeEnvelope(event.envelope);
  if (!metadata.ok()) return false;
  EventSubstitute substitute;
  for (const store::EventView& shown : {event, substitute.Placeholder(event, *metadata)}) {
    HeaderList headers;
    const absl::StatusOr<OutgoingRecord> sent = EncodeEvent("", {.event = &shown}, headers);
    if (!sent.ok()) continue;
    const auto read = DecodeEvent({.key = sent->key, .value = sent->value, .headers = sent->headers});
    if (std::string envelope; read.ok() && store::internal::TipOf(ViewOf(*read, envelope)) == tip) return true;
  }
  return false;
}

bool IsTopicConflict(const absl::Status& status) {
  const std::string reason = ReasonOf(status);
  return reason == "TOPIC_AHEAD_OF_LOG" || reason == "TOPIC_OF_ANOTHER_LOG";
}

absl::StatusOr<std::vector<TopicTail>> CompareTopics(Bus& bus, const std::vector<LogTopic>& topics,
                                                     store::EventStore& log, absl::Duration timeout,
                                                     const std::function<absl::Status()>& catch_up) {
  LogComparer comparer(log);
  std::vector<TopicTail> tails;
  absl::Status events_ahead;
  absl::Status states_ahead;
  absl::Status unknown;
  absl::Status gap;
  Position highest;
  for (const LogTopic& topic : topics) {
    const absl::StatusOr<TopicEnds> ends = ReadEnds(bus, topic, log, timeout);
    if (IsTopicConflict(ends.status())) return ends.status();
    unknown.Update(Annotate(ends.status(), absl::StrCat("the end of ", topic.partition.ToString())));
    if (absl::IsNotFound(ends.status())) continue;
    if (!ends.ok()) break;
    if (catch_up && ends->tail.position > log.DurableWatermark()) DAYBOOK_RETURN_IF_ERROR(catch_up());
    const Position log_end = log.DurableWatermark();
    for (const PublishedEvent& event : ends->events) {
      if (event.position <= log_end) DAYBOOK_RETURN_IF_ERROR(comparer.Check(event, topic));
    }
    if (ends->tail.position > std::max(log_end, highest)) {
      const bool has_events = topic.kind == TopicKind::kEvents;
      (has_events ? events_ahead : states_ahead) = TopicAhead(topic, ends->tail.position, log_end);
      if (has_events) highest = ends->tail.position;
    }
    gap.Update(ends->gap);
    tails.push_back(ends->tail);
  }
  for (const absl::Status* const status : {&events_ahead, &states_ahead, &unknown, &gap}) {
    DAYBOOK_RETURN_IF_ERROR(*status);
  }
  return tails;
}

absl::StatusOr<std::optional<store::InputPosition>> NewReceipt(store::EventStore& log, const LogTopic& topic,
                                                               Position last, Offset end) {
  if (end == Offset()) return std::nullopt;
  DAYBOOK_ASSIGN_OR_RETURN(const auto mark, store::internal::MarkAt(log, last));
  if (!mark) return std::nullopt;
  store::InputPosition receipt = {ReceiptSource(topic), absl::StrCat(mark->ToString(), " ", end.value())};
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> stored, log.FindInputPosition(receipt.source));
  if (stored == receipt.value) return std::nullopt;
  return receipt;
}

absl::StatusOr<std::optional<Position>> LastExpiredEvent(store::EventStore& log, const LogTopic& topic,
                                                         const OffsetRange& range) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> stored, log.FindInputPosition(ReceiptSource(topic)));
  const std::pair<std::string, std::string> fields = absl::StrSplit(stored.value_or(""), ' ');
  const std::optional<store::internal::LogMark> mark = store::internal::LogMark::Parse(fields.first);
  std::int64_t end = 0;
  if (!mark || !absl::SimpleAtoi(fields.second, &end)) return std::nullopt;
  // The receipt counts the marker of its transaction, which the brokers may not have written yet.
  if (Offset(end) < range.begin || Offset(end) > range.end.Next()) return std::nullopt;
  DAYBOOK_ASSIGN_OR_RETURN(const auto lineage, store::internal::LineageOf(log, *mark));
  if (lineage != store::internal::Lineage::kContinues) return std::nullopt;
  return mark->position;
}

}  // namespace daybook::bus::internal
