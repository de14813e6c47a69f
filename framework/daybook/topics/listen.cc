// A listener's source over event topics. Its cursor is "TOPIC PARTITION OFFSET TIME" of the last record of each
// partition, separated by semicolons. Before it, an entry with the time 0 names a later offset that was passed without
// a record: the marker of a transaction, or the last record that had expired when the listener was resumed. An
// entry with the offset -1 has the last record's digest as its time. Earlier releases override it with the next entry.
#include "daybook/topics/listen.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/base/config.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/read_mark.h"
#include "daybook/bus/internal/repeat_finder.h"
#include "daybook/subscriptions/internal/listener_source.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/client.h"

DAYBOOK_FLAG(std::vector<std::string>, listen_topics, "Listeners", {},
             "the event topics of each listener that reads from Kafka: NAME=TOPIC, separated by commas");

namespace daybook::topics::internal {
namespace {

using subscriptions::internal::Connector;
using subscriptions::internal::ListenerPart;
using subscriptions::internal::Purpose;
using subscriptions::internal::ReceivedBatch;
using subscriptions::internal::ReceivedEvent;
using subscriptions::internal::SourceReader;
using subscriptions::internal::ValuesForListener;
using Places = std::map<bus::TopicPartition, bus::Start>;

constexpr std::int64_t kDigestEntry = -1;
constexpr absl::Duration kAssignTimeout = absl::Seconds(10);
constexpr absl::Duration kFinderLifetime = absl::Minutes(1);  // after its last use

// The consumer's errors with this code mean that a topic was recreated, or has lost records.
absl::Status AsLogReplaced(const absl::Status& error) {
  return absl::IsFailedPrecondition(error) ? WithReason(error, "LOG_REPLACED") : error;
}

absl::StatusOr<Places> ParseCursor(const std::string& cursor, const std::vector<std::string>& topics) {
  Places places;
  std::map<bus::TopicPartition, std::uint32_t> digests;
  for (const absl::string_view entry : absl::StrSplit(cursor, ';', absl::SkipEmpty())) {
    const std::vector<std::string> fields = absl::StrSplit(entry, ' ');
    std::int32_t number = 0;
    std::int64_t offset = 0;
    std::int64_t time_us = 0;
    if (fields.size() != 4 || !absl::SimpleAtoi(fields[1], &number) || !absl::SimpleAtoi(fields[2], &offset) ||
        !absl::SimpleAtoi(fields[3], &time_us)) {
      return AsLogReplaced(absl::FailedPreconditionError("the cursor is from a subscription"));
    }
    if (std::find(topics.begin(), topics.end(), fields[0]) == topics.end()) {  // its successor would repeat its events
      return AsLogReplaced(absl::FailedPreconditionError(absl::StrCat("the listener used to read ", fields[0])));
    }
    const bus::TopicPartition partition = {fields[0], bus::BusPartition(number)};
    bus::Start& place = places[partition];
    place.partition = partition;
    place.next = std::max(place.next, bus::Offset(offset).Next());
    if (offset == kDigestEntry) {
      digests[partition] = static_cast<std::uint32_t>(time_us);
    } else if (time_us != 0) {
      place.last = {bus::Offset(offset), Timestamp::FromMicros(time_us), digests[partition]};
    }
  }
  return places;
}

std::string FormatCursor(const Places& places) {
  std::string cursor;
  for (const auto& [partition, place] : places) {
    const std::string prefix = absl::StrCat(partition.topic, " ", partition.partition.value(), " ");
    if (place.next > (place.last ? place.last->offset.Next() : bus::Offset())) {
      absl::StrAppend(&cursor, prefix, place.next.value() - 1, " 0;");
    }
    if (!place.last) continue;
    if (place.last->digest != 0 && place.last->timestamp != Timestamp()) {
      absl::StrAppend(&cursor, prefix, kDigestEntry, " ", place.last->digest, ";");
    }
    absl::StrAppend(&cursor, prefix, place.last->offset.value(), " ", place.last->timestamp.micros(), ";");
  }
  return cursor;
}

// The consumer would begin a partition that is not in the cursor with whatever is left of it. This adds it
// if its first records have expired, and sets `expired`.
absl::Status AddExpiredPartitions(bus::Consumer& consumer, const std::string& topic, absl::Duration timeout,
                                  Places& places, absl::Status& expired) {
  const absl::StatusOr<std::int32_t> count = consumer.PartitionCount(topic, timeout);
  if (!absl::IsNotFound(count.status())) DAYBOOK_RETURN_IF_ERROR(count.status());
  for (std::int32_t number = 0; number < count.value_or(0); ++number) {
    const bus::TopicPartition partition = {topic, bus::BusPartition(number)};
    if (places.contains(partition)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bus::OffsetRange range, consumer.Offsets(partition, timeout));
    if (range.begin == bus::Offset()) continue;
    places[partition] = {partition, range.begin, std::nullopt};
    expired = AsLogReplaced(absl::FailedPreconditionError(absl::StrCat(
        "the first ", range.begin.value(), " records of ", partition.ToString(), " expired before they were read")));
  }
  return absl::OkStatus();
}

ReceivedEvent MalformedEvent(const bus::Record& record, const std::string& origin, absl::Status why) {
  ReceivedEvent event;
  event.origin = origin;
  event.data = record.value.value_or("");
  event.malformed = std::move(why);
  event.metadata.event_id = NameBasedUuid(Uuid(), absl::StrCat(origin, " ", record.timestamp.micros()));
  return event;
}

ReceivedEvent ForeignEventOf(const bus::Record& record, const std::string& origin) {
  auto parsed = subscriptions::ParseCloudEvent(record.headers, record.value.value_or(""), record.timestamp);
  if (!parsed.ok()) return MalformedEvent(record, origin, parsed.status());
  ReceivedEvent event;
  SetForeign({std::move(parsed->attributes), parsed->time}, std::move(parsed->data), event);
  event.origin = origin;
  event.lane = absl::StrCat("topic:", std::string(record.topic), "/", record.partition.value());
  event.position = Position(static_cast<std::uint64_t>(record.offset.Next().value()));
  event.metadata.recorded_at = record.timestamp;
  return event;
}

absl::Status WhyNotADaybookEvent(const bus::Record& record, const absl::Status& error) {
  const auto parsed = subscriptions::ParseCloudEvent(record.headers, record.value.value_or(""), record.timestamp);
  if (!parsed.ok() || parsed->Attribute("source").starts_with("/daybook/")) return error;
  return WithReason(absl::InvalidArgumentError("it is another producer's CloudEvent. To handle such events, add a "
                                               "listener with subscriptions::CloudEvent types in its Input"),
                    "NOT_AN_EVENT");
}

std::string LaneOf(const bus::Record& record, const ReceivedEvent& event) {
  std::string_view timelines;  // a restored log uses positions again
  for (const bus::Header& header : record.headers) {
    // An archive replays any selection of events, so a low position does not show that the topic had the event before.
    if (header.name == "ce_replay") return "";
    if (header.name == bus::kTimelinesHeader) timelines = header.value.value_or("");
  }
  return absl::StrCat("log:", ToAbsl(record.topic), "/", record.partition.value(), "/", event.partition.value(), "/",
                      ToAbsl(timelines), "/", event.is_placeholder ? "" : ToAbsl(event.stream.category()));
}

ReceivedEvent ReceivedEventOf(const bus::Record& record, const std::string& origin,
                              absl::StatusOr<bus::EventRecord> decoded) {
  if (!decoded.ok()) return MalformedEvent(record, origin, WhyNotADaybookEvent(record, decoded.status()));
  ReceivedEvent event;
  event.origin = origin;
  event.data = record.value.value_or("");
  event.type = decoded->type;
  event.stream = std::move(decoded->stream);
  event.revision = decoded->revision;
  event.position = decoded->position;
  event.partition = decoded->partition;
  event.previous = decoded->previous;
  event.is_placeholder = decoded->type == bus::kOmittedType;
  event.lane = LaneOf(record, event);
  event.metadata = std::move(decoded->metadata);
  return event;
}

class TopicReader final : public SourceReader {
 public:
  TopicReader(const ListenerPart& listener, bus::Bus& bus, std::unique_ptr<bus::Consumer> consumer,
              std::vector<std::string> topics, Places places, absl::Status expired)
      : name_(listener.name),
        is_foreign_(listener.is_foreign()),
        bus_(bus),
        consumer_(std::move(consumer)),
        topics_(std::move(topics)),
        expired_(std::move(expired)),
        places_(std::move(places)) {}

  absl::StatusOr<std::optional<ReceivedBatch>> Read() override {
    absl::StatusOr<bus::RecordBatch> polled = consumer_->Poll({.timeout = subscriptions::internal::kListenerPoll});
    if (!polled.ok()) return AsLogReplaced(polled.status());
    ReceivedBatch batch;
    for (const bus::Record& record : polled->records()) {
      const bus::TopicPartition partition = {std::string(record.topic), record.partition};
      places_[partition] = {partition, record.offset.Next(), bus::internal::MarkOf(record)};
      const std::string origin = bus::RecordPlace{partition, record.offset}.ToString();
      if (is_foreign_) {
        ReceivedEvent event = ForeignEventOf(record, origin);
        const bool is_tombstone = !record.value && !event.foreign;
        if (!is_tombstone) batch.events.push_back(std::move(event));
        continue;
      }
      absl::StatusOr<bus::EventRecord> decoded = bus::DecodeEvent(record);
      if (decoded.ok()) batch.partitions = decoded->partitions;
      batch.events.push_back(ReceivedEventOf(record, origin, std::move(decoded)));
    }
    for (const bus::PartitionProgress& one : consumer_->Progress()) {
      const auto place = places_.find(one.partition);
      if (place != places_.end()) place->second.next = std::max(place->second.next, one.next);
    }
    batch.cursor = FormatCursor(places_);
    batch.expired = expired_;
    batch.is_caught_up = polled->empty() && consumer_->CaughtUp() && consumer_->health().ok();
    batch.warning = Warning();
    last_read_ = *std::move(polled);
    return batch;
  }

  // Each record is one event, unless the listener is for other producers' events. It never asks about those.
  absl::Status MarkRepeats(std::span<const std::size_t> indexes, ReceivedBatch& batch,
                           const std::stop_token& stop) override {
    if (indexes.empty()) {
      if (MonotonicNow() > finder_unused_at_) finder_.reset();
      return absl::OkStatus();
    }
    if (!finder_) {
      DAYBOOK_ASSIGN_OR_RETURN(auto consumer, bus_.NewConsumer({.name = "repeats-" + name_}));
      finder_.emplace(std::move(consumer));
    }
    std::vector<const bus::Record*> records;
    for (const std::size_t i : indexes) records.push_back(&last_read_.records()[i]);
    DAYBOOK_ASSIGN_OR_RETURN(const std::set<const bus::Record*> repeats, finder_->Find(records, stop));
    for (const std::size_t i : indexes) batch.events[i].is_repeat = repeats.contains(&last_read_.records()[i]);
    finder_unused_at_ = MonotonicNow() + kFinderLifetime;
    return absl::OkStatus();
  }

 private:
  std::string Warning() const {
    if (const absl::Status health = consumer_->health(); !health.ok()) return std::string(health.message());
    const std::vector<bus::PartitionProgress> assigned = consumer_->Progress();
    for (const std::string& topic : topics_) {
      const auto is_of_topic = [&topic](const bus::PartitionProgress& one) { return one.partition.topic == topic; };
      if (std::none_of(assigned.begin(), assigned.end(), is_of_topic)) return "the topic " + topic + " does not exist";
    }
    return "";
  }

  const std::string name_;
  const bool is_foreign_;
  bus::Bus& bus_;
  const std::unique_ptr<bus::Consumer> consumer_;
  const std::vector<std::string> topics_;
  const absl::Status expired_;
  Places places_;
  bus::RecordBatch last_read_;
  std::optional<bus::internal::RepeatFinder> finder_;
  absl::Duration finder_unused_at_;
};

absl::StatusOr<Connector> TopicConnector(const ListenerPart& listener, bus::Bus& bus, std::vector<std::string> topics) {
  if (topics.empty()) return absl::InvalidArgumentError("it has no topics");
  std::sort(topics.begin(), topics.end());
  topics.erase(std::unique(topics.begin(), topics.end()), topics.end());
  return Connector([listener, &bus, topics = std::move(topics)](
                       const std::string& cursor, Purpose purpose) -> absl::StatusOr<std::unique_ptr<SourceReader>> {
    const bool is_probe = purpose == Purpose::kProbe;
    const absl::Duration timeout = is_probe ? subscriptions::internal::kListenerProbeTimeout : kAssignTimeout;
    DAYBOOK_ASSIGN_OR_RETURN(Places places, ParseCursor(cursor, topics));
    DAYBOOK_ASSIGN_OR_RETURN(auto consumer,
                             bus.NewConsumer({.name = is_probe ? "probe" : "listener-" + listener.name}));
    absl::Status expired;
    for (const std::string& topic : topics) {
      DAYBOOK_RETURN_IF_ERROR(AddExpiredPartitions(*consumer, topic, timeout, places, expired));
    }
    std::vector<bus::Start> starts;
    for (const auto& entry : places) starts.push_back(entry.second);
    DAYBOOK_RETURN_IF_ERROR(AsLogReplaced(consumer->AssignTopics(topics, starts, timeout)));
    return std::make_unique<TopicReader>(listener, bus, std::move(consumer), topics, std::move(places),
                                         std::move(expired));
  });
}

absl::StatusOr<Connector> KafkaConnectorBySettings(const ListenerPart& listener, app::Host& host) {
  DAYBOOK_ASSIGN_OR_RETURN(auto topics, ValuesForListener("listen_topics", listener.name));
  DAYBOOK_ASSIGN_OR_RETURN(const auto addresses, ValuesForListener("listen", listener.name));
  if (topics.empty() && addresses.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("it has no source. Set --listen_topics=", listener.name,
                                                   "=TOPIC, --listen=", listener.name,
                                                   "=HOST:PORT, or --listen=", listener.name, "=off"));
  }
  if (topics.empty() || addresses == std::vector<std::string>{"off"}) {
    return subscriptions::internal::ConnectorBySettings(listener);
  }
  if (!addresses.empty()) return absl::InvalidArgumentError("it is in both --listen and --listen_topics. Choose one");
  DAYBOOK_ASSIGN_OR_RETURN(const bus::KafkaOptions kafka, ReadKafkaSettings("listener-" + listener.name));
  if (kafka.brokers.empty()) return absl::InvalidArgumentError("--listen_topics needs --kafka_brokers");
  DAYBOOK_ASSIGN_OR_RETURN(auto opened, bus::OpenKafkaBus(kafka));
  return TopicConnector(listener, host.Keep(std::move(opened)), std::move(topics));
}

}  // namespace

std::unique_ptr<app::Extension> ListenBySettings(ListenerPart listener) {
  return subscriptions::internal::MakeListenerExtension(std::move(listener), KafkaConnectorBySettings,
                                                        subscriptions::internal::CheckListenSettings,
                                                        subscriptions::internal::DeclareListenRoles);
}

std::unique_ptr<app::Extension> ListenTo(ListenerPart listener, bus::Bus& bus, std::vector<std::string> topics) {
  return subscriptions::internal::MakeListenerExtension(
      std::move(listener), [&bus, topics = std::move(topics)](const ListenerPart& part, app::Host&) {
        return TopicConnector(part, bus, topics);
      });
}

}  // namespace daybook::topics::internal
