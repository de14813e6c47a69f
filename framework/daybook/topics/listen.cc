// A listener's source over event topics. Its cursor is "TOPIC PARTITION OFFSET TIME" of the last record of each
// partition, separated by semicolons.
#include "daybook/topics/listen.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/config.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/dead_letter.h"
#include "daybook/bus/event_record.h"
#include "daybook/subscriptions/internal/listener_source.h"
#include "daybook/topics/kafka_settings.h"

DAYBOOK_FLAG(std::vector<std::string>, listen_topics, "Listeners", {},
             "the event topics of each listener that reads from Kafka: NAME=TOPIC, separated by commas");

namespace daybook::topics::internal {
namespace {

using subscriptions::internal::Connector;
using subscriptions::internal::ListenerPart;
using subscriptions::internal::ReceivedBatch;
using subscriptions::internal::ReceivedEvent;
using subscriptions::internal::SourceReader;
using subscriptions::internal::ValuesForListener;
using ReadMarks = std::map<bus::TopicPartition, bus::ReadMark>;

constexpr absl::Duration kAssignTimeout = absl::Seconds(10);

// The consumer's errors with this code mean that a topic was recreated, or has lost records.
absl::Status AsLogReplaced(const absl::Status& error) {
  return absl::IsFailedPrecondition(error) ? WithReason(error, "LOG_REPLACED") : error;
}

absl::StatusOr<ReadMarks> ParseCursor(const std::string& cursor, const std::vector<std::string>& topics) {
  ReadMarks marks;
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
    marks[{fields[0], bus::BusPartition(number)}] = {bus::Offset(offset), Timestamp::FromMicros(time_us)};
  }
  return marks;
}

ReceivedEvent ReceivedEventOf(const bus::Record& record, const bus::TopicPartition& partition,
                              absl::StatusOr<bus::EventRecord> decoded) {
  ReceivedEvent event;
  event.origin = bus::RecordPlace{partition, record.offset}.ToString();
  event.data = record.value.value_or("");
  if (!decoded.ok()) {
    event.malformed = decoded.status();
    event.metadata.event_id = NameBasedUuid(Uuid(), absl::StrCat(event.origin, " ", record.timestamp.micros()));
    return event;
  }
  event.type = decoded->type;
  event.stream = std::move(decoded->stream);
  event.revision = decoded->revision;
  event.position = decoded->position;
  event.partition = decoded->partition;
  event.metadata = std::move(decoded->metadata);
  return event;
}

class TopicReader final : public SourceReader {
 public:
  TopicReader(std::unique_ptr<bus::Consumer> consumer, std::vector<std::string> topics, ReadMarks marks)
      : consumer_(std::move(consumer)), topics_(std::move(topics)), marks_(std::move(marks)) {}

  absl::StatusOr<std::optional<ReceivedBatch>> Read() override {
    const absl::StatusOr<bus::RecordBatch> polled =
        consumer_->Poll({.timeout = subscriptions::internal::kListenerPoll});
    if (!polled.ok()) return AsLogReplaced(polled.status());
    ReceivedBatch batch;
    for (const bus::Record& record : polled->records()) {
      const bus::TopicPartition partition = {std::string(record.topic), record.partition};
      marks_[partition] = {record.offset, record.timestamp};
      absl::StatusOr<bus::EventRecord> decoded = bus::DecodeEvent(record);
      if (decoded.ok()) batch.partitions = decoded->partitions;
      if (decoded.ok() && decoded->type == bus::kOmittedType) continue;
      batch.events.push_back(ReceivedEventOf(record, partition, std::move(decoded)));
    }
    for (const auto& [partition, mark] : marks_) {
      absl::StrAppend(&batch.cursor, partition.topic, " ", partition.partition.value(), " ", mark.offset.value(), " ",
                      mark.timestamp.micros(), ";");
    }
    batch.is_caught_up = polled->empty();
    batch.warning = Warning();
    return batch;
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

  const std::unique_ptr<bus::Consumer> consumer_;
  const std::vector<std::string> topics_;
  ReadMarks marks_;
};

absl::StatusOr<Connector> TopicConnector(const std::string& listener, bus::Bus& bus, std::vector<std::string> topics) {
  if (topics.empty()) return absl::InvalidArgumentError("it has no topics");
  std::sort(topics.begin(), topics.end());
  topics.erase(std::unique(topics.begin(), topics.end()), topics.end());
  return Connector([listener, &bus, topics = std::move(topics)](
                       const std::string& cursor) -> absl::StatusOr<std::unique_ptr<SourceReader>> {
    DAYBOOK_ASSIGN_OR_RETURN(ReadMarks marks, ParseCursor(cursor, topics));
    std::vector<bus::Start> starts;
    for (const auto& [partition, mark] : marks) starts.push_back({partition, mark.offset.Next(), mark});
    DAYBOOK_ASSIGN_OR_RETURN(auto consumer, bus.NewConsumer({.name = "listener-" + listener}));
    DAYBOOK_RETURN_IF_ERROR(AsLogReplaced(consumer->AssignTopics(topics, starts, kAssignTimeout)));
    return std::make_unique<TopicReader>(std::move(consumer), topics, std::move(marks));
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
  return TopicConnector(listener.name, host.Keep(std::move(opened)), std::move(topics));
}

}  // namespace

std::unique_ptr<app::Extension> ListenBySettings(ListenerPart listener) {
  return subscriptions::internal::MakeListenerExtension(std::move(listener), KafkaConnectorBySettings,
                                                        subscriptions::internal::CheckListenSettings);
}

std::unique_ptr<app::Extension> ListenTo(ListenerPart listener, bus::Bus& bus, std::vector<std::string> topics) {
  return subscriptions::internal::MakeListenerExtension(
      std::move(listener), [&bus, topics = std::move(topics)](const ListenerPart& part, app::Host&) {
        return TopicConnector(part.name, bus, topics);
      });
}

}  // namespace daybook::topics::internal
