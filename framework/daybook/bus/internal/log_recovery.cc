#include "daybook/bus/internal/log_recovery.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/decided_commands.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/partition_reader.h"
#include "daybook/bus/internal/publisher_role.h"
#include "daybook/bus/internal/recovery_writer.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/store/internal/history.h"

namespace daybook::bus::internal {
namespace {

constexpr absl::Duration kRecoveryProgressInterval = absl::Seconds(5);

struct EventLane {
  LogTopic topic;
  PartitionReader reader;
  const Record* record = nullptr;  // null at the end
  EventRecord event = {};          // of the record
};

absl::Status FindEvent(EventLane& lane) {
  for (;; lane.reader.Pop()) {
    DAYBOOK_ASSIGN_OR_RETURN(lane.record, lane.reader.Peek());
    if (lane.record == nullptr) return absl::OkStatus();
    absl::StatusOr<EventRecord> event = DecodeEvent(*lane.record);
    if (!event.ok()) continue;
    lane.event = *std::move(event);
    return absl::OkStatus();
  }
}

// Gives `use` the events of all topics, lowest position first, with repeats and gaps as they are.
absl::Status ForEachEvent(Bus& bus, const std::vector<LogTopic>& topics, const char* activity,
                          absl::FunctionRef<absl::Status(const EventLane&)> use) {
  std::deque<EventLane> lanes;
  for (const LogTopic& topic : topics) {
    if (topic.kind != TopicKind::kEvents) continue;
    const Start start = {.partition = topic.partition, .next = Offset(), .last = std::nullopt};
    absl::StatusOr<PartitionReader> reader = PartitionReader::Open(bus, start, Isolation::kReadCommitted);
    if (absl::IsNotFound(reader.status())) continue;
    DAYBOOK_RETURN_IF_ERROR(Annotate(reader.status(), topic.partition.ToString()));
    lanes.push_back({topic, *std::move(reader)});
    DAYBOOK_RETURN_IF_ERROR(FindEvent(lanes.back()));
  }
  absl::Duration next_report = MonotonicNow() + kRecoveryProgressInterval;
  while (true) {
    EventLane* lowest = nullptr;
    for (EventLane& lane : lanes) {
      if (lane.record != nullptr && (lowest == nullptr || lane.event.position < lowest->event.position)) lowest = &lane;
    }
    if (lowest == nullptr) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(use(*lowest));
    if (MonotonicNow() >= next_report) {
      Log(LogLevel::kInfo, activity, {{"position", static_cast<std::int64_t>(lowest->event.position.value())}});
      next_report = MonotonicNow() + kRecoveryProgressInterval;
    }
    lowest->reader.Pop();
    DAYBOOK_RETURN_IF_ERROR(FindEvent(*lowest));
  }
}

// What the topics have after the end of the log.
struct RecoveryPlan {
  Position end;                             // of the last whole command before any gap
  Position missing;                         // the first position after `end` that is on no topic
  Position highest;                         // on the topics
  absl::flat_hash_set<CommandId> commands;  // up to `end`
};

absl::Status TwoLogsOnTopics(const EventLane& lane) {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "the topics hold two different events at position ", lane.event.position.value(), ", one on ",
                        lane.topic.partition.ToString(), ": two services have published to them. Nothing was ",
                        "recovered. Keep the topics and the data directories of both services, and publish one ",
                        "of the two logs to new topics")),
                    "TOPIC_OF_ANOTHER_LOG");
}

absl::Status GapOnTopics(const RecoveryPlan& plan) {
  return WithReason(
      absl::DataLossError(absl::StrCat(
          "the log was recovered up to position ", plan.end.value(), ". Position ", plan.missing.value(),
          " is on none of the topics, so their later events, up to position ", plan.highest.value(), ", cannot be ",
          "appended. If a backup has that position, restore it into another directory and recover there. Otherwise ",
          "keep these topics, which hold the only copy of the later events, and publish the log to new ones")),
      "EVENTS_MISSING");
}

absl::Status SeveralPartitions(const std::string& topic) {
  return WithReason(
      absl::FailedPreconditionError(topic + " holds a log with several partitions, which cannot be "
                                            "recovered from topics. Nothing was recovered. Restore a backup instead"),
      "PARTITION_COUNT_MISMATCH");
}

// Partition 0 of a log with several partitions may still be empty.
absl::Status CheckOtherPartitions(Bus& bus, const std::string& topic) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer, bus.NewConsumer({.name = "recovery"}));
  const absl::StatusOr<std::int32_t> count = consumer->PartitionCount(topic, kReaderTimeout);
  if (!absl::IsNotFound(count.status())) DAYBOOK_RETURN_IF_ERROR(count.status());
  for (std::int32_t number = 1; number < count.value_or(0); ++number) {
    DAYBOOK_ASSIGN_OR_RETURN(const RecordBatch tail, ReadTail(bus, {topic, BusPartition(number)}, 1, kReaderTimeout));
    if (!tail.empty() && DecodeEvent(tail.records().front()).ok()) return SeveralPartitions(topic);
  }
  return absl::OkStatus();
}

absl::Status CheckRestorable(const EventLane& lane, Position log_end) {
  const std::string& topic = lane.topic.partition.topic;
  if (lane.event.partitions > 1) return SeveralPartitions(topic);
  if (lane.event.position <= log_end) return absl::OkStatus();
  if (lane.event.is_public) return PublicEventsOnly(topic);
  if (lane.event.type != kOmittedType) return absl::OkStatus();
  return WithReason(absl::FailedPreconditionError(
                        absl::StrCat("the event at position ", lane.event.position.value(),
                                     " belongs to a process manager, and was never published. Nothing was recovered. "
                                     "Restore a newer backup, or keep ",
                                     "a copy of the topics, which hold the later changes, and then recreate them")),
                    "TOPICS_INCOMPLETE");
}

// Compares every event with the log, and writes nothing.
absl::StatusOr<RecoveryPlan> PlanRecovery(Bus& bus, const std::vector<LogTopic>& topics, store::EventStore& log) {
  const Position log_end = log.DurableWatermark();
  LogComparer comparer(log);
  RecoveryPlan plan;
  plan.end = log_end;
  plan.missing = log_end.Next();
  Position append_end = log_end;
  std::deque<Uuid> ids;  // of the events between the log's end and `plan.missing`
  DAYBOOK_RETURN_IF_ERROR(ForEachEvent(bus, topics, "comparing the topics with the log", [&](const EventLane& lane) {
    const EventRecord& event = lane.event;
    const EventMetadata& metadata = event.metadata;
    DAYBOOK_RETURN_IF_ERROR(CheckRestorable(lane, log_end));
    plan.highest = std::max(plan.highest, event.position);
    if (event.position <= log_end) return comparer.Check({event.position, metadata.event_id}, lane.topic);
    if (event.position < plan.missing) {
      const bool repeats = ids[event.position.value() - log_end.value() - 1] == metadata.event_id;
      return repeats ? absl::OkStatus() : TwoLogsOnTopics(lane);
    }
    if (event.position > plan.missing) return absl::OkStatus();
    if (event.position != append_end.Plus(metadata.event_index + 1)) return TwoLogsOnTopics(lane);
    ids.push_back(metadata.event_id);
    plan.missing = event.position.Next();
    if (metadata.event_index + 1 == metadata.event_count) append_end = event.position;
    if (append_end == event.position && !codec::LeadCommandOf(metadata)) {  // a part needs its lead
      plan.end = event.position;
      plan.commands.insert(metadata.command_id);
    }
    return absl::OkStatus();
  }));
  return plan;
}

// Appends the planned events, command by command.
class EventAppender {
 public:
  EventAppender(const LogRecoveryOptions& options, const RecoveryPlan& plan, store::EventStore& log)
      : options_(options), plan_(plan), writer_{log, options.epoch}, next_(log.DurableWatermark().Next()) {}

  absl::Status Open(Bus& bus) {
    DAYBOOK_ASSIGN_OR_RETURN(const store::internal::Timelines own, store::internal::ReadTimelines(writer_.log));
    timelines_ = own.ToString();
    DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer, bus.NewConsumer({.name = "recovery"}));
    for (const std::string& topic : options_.command_topics) {
      const absl::StatusOr<std::int32_t> count = consumer->PartitionCount(topic, kReaderTimeout);
      if (!absl::IsNotFound(count.status())) DAYBOOK_RETURN_IF_ERROR(count.status());
      for (std::int32_t number = 0; number < count.value_or(0); ++number) {
        inputs_.emplace_back(options_, TopicPartition{topic, BusPartition(number)}, plan_.commands, writer_);
        DAYBOOK_RETURN_IF_ERROR(Annotate(inputs_.back().Open(bus), topic));
      }
    }
    return absl::OkStatus();
  }

  absl::Status Add(const EventRecord& event, const Record& record) {
    if (event.position != next_ || event.position > plan_.end) return absl::OkStatus();
    next_ = next_.Next();
    if (!std::exchange(is_inside_command_, true)) {
      for (DecidedCommands& input : inputs_) DAYBOOK_RETURN_IF_ERROR(input.Before(event));
    }
    if (event.metadata.event_index == 0) {
      DAYBOOK_RETURN_IF_ERROR(SetTimelines(record));
      const Revision head(event.revision.value() - 1);
      writer_.batch.appends.push_back(
          {event.stream,
           head == Revision() ? store::ExpectedRevision::NoStream() : store::ExpectedRevision::Exactly(head),
           {}});
    }
    DAYBOOK_ASSIGN_OR_RETURN(store::EventData data, DataOf(event));
    writer_.bytes += data.type.size() + data.envelope.size() + data.data.size();
    writer_.batch.appends.back().events.push_back(std::move(data));
    if (event.metadata.event_index + 1 < event.metadata.event_count) return absl::OkStatus();
    for (DecidedCommands& input : inputs_) DAYBOOK_RETURN_IF_ERROR(input.After(event));
    if (codec::LeadCommandOf(event.metadata)) return absl::OkStatus();
    is_inside_command_ = false;
    AddOutcome(event);
    return event.position == plan_.end ? writer_.Flush() : writer_.FlushIfFull();
  }

 private:
  absl::StatusOr<store::EventData> DataOf(const EventRecord& event) const {
    store::EventData data = {std::string(event.type), "", std::string(event.data)};
    ViewOf(event, data.envelope);
    for (const runtime::TaggedCategory& tagged : options_.tagged) {
      if (tagged.category != event.stream.category()) continue;
      absl::StatusOr<std::vector<std::string>> tags = tagged.tags_of(event.type, event.data);
      DAYBOOK_RETURN_IF_ERROR(
          Annotate(tags.status(), absl::StrCat("the tags of the event at position ", event.position.value())));
      data.tags = *std::move(tags);
    }
    return data;
  }

  // The event's list replaces the log's: a fork at the log's old end is not part of the topics' history.
  absl::Status SetTimelines(const Record& record) {
    const std::string_view text = cloudevents::FindHeader(record.headers, kTimelinesHeader).value_or("");
    if (text == timelines_) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(const store::internal::Timelines timelines, store::internal::Timelines::Parse(text));
    writer_.batch.inputs.push_back(timelines.ToInput());
    timelines_ = text;
    return absl::OkStatus();
  }

  void AddOutcome(const EventRecord& last) {
    if (last.metadata.command_id == CommandId()) return;
    runtime::CommandOutcome outcome;
    outcome.result = runtime::CommandOutcome::Result::kCommitted;
    outcome.id = last.metadata.command_id;
    outcome.stream = last.stream;
    outcome.revision = last.revision;
    outcome.position = last.position;
    outcome.event_count = last.metadata.event_count;
    outcome.sender = last.metadata.actor;
    writer_.batch.outcomes.push_back(runtime::internal::RebuiltOutcomeRow(outcome, last.metadata.recorded_at));
  }

  const LogRecoveryOptions& options_;
  const RecoveryPlan& plan_;
  RecoveryWriter writer_;
  Position next_;
  bool is_inside_command_ = false;
  std::string timelines_;
  std::deque<DecidedCommands> inputs_;
};

}  // namespace

absl::Status RecoverLog(const LogRecoveryOptions& options, Bus& bus, store::EventStore& log) {
  std::vector<LogTopic> topics;
  for (const EventRoute& route : options.routes) {
    DAYBOOK_RETURN_IF_ERROR(CheckOtherPartitions(bus, route.events_topic));
    topics.push_back({{route.events_topic, BusPartition(0)}, TopicKind::kEvents});
    if (!route.state_topic.empty()) topics.push_back({{route.state_topic, BusPartition(0)}, TopicKind::kStates});
  }
  DAYBOOK_ASSIGN_OR_RETURN(const RecoveryPlan plan, PlanRecovery(bus, topics, log));
  Log(LogLevel::kInfo, "the topics were compared with the log",
      {{"log_end", static_cast<std::int64_t>(log.DurableWatermark().value())},
       {"recoverable_to", static_cast<std::int64_t>(plan.end.value())}});
  if (plan.highest > log.DurableWatermark()) DAYBOOK_RETURN_IF_ERROR(options.before_writing());
  if (plan.end > log.DurableWatermark()) {
    EventAppender appender(options, plan, log);
    DAYBOOK_RETURN_IF_ERROR(appender.Open(bus));
    DAYBOOK_RETURN_IF_ERROR(ForEachEvent(bus, topics, "recovering events", [&](const EventLane& lane) {
      return appender.Add(lane.event, *lane.record);
    }));
    if (log.DurableWatermark() < plan.end) return absl::AbortedError("the topics have changed: recover again");
  }
  if (plan.highest > plan.end) return GapOnTopics(plan);
  const absl::Status compared = CompareTopics(bus, topics, log, kReaderTimeout).status();
  return IsTopicConflict(compared) ? compared : absl::OkStatus();
}

}  // namespace daybook::bus::internal
