#include "archive/intake.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "archive/index.h"
#include "archive/subject.h"
#include "archive/worker.h"
#include "daybook/app/status_json.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/command_consumer.h"
#include "daybook/bus/dead_letter.h"
#include "daybook/bus/dead_letter_topics.h"
#include "daybook/observe/lag_watch.h"

namespace archive {
namespace {

namespace bus = daybook::bus;
using daybook::app::Host;

constexpr absl::Duration kAdminTimeout = absl::Seconds(5);
constexpr std::size_t kStoredBytesMax = 16'000'000;  // leaves room for the envelope

// Fills `kept` from a record, and returns its event.
absl::StatusOr<CloudEvent> ReadRecord(const bus::Record& record, v1::Kept& kept) {
  thread_local v1::Record copy;  // keeps its memory between records
  copy.Clear();
  if (record.key) copy.mutable_key()->assign(*record.key);
  if (record.value) copy.mutable_value()->assign(*record.value);
  for (const bus::Header& header : record.headers) {
    v1::Record::Header& added = *copy.add_headers();
    added.mutable_name()->assign(header.name);
    if (header.value) added.mutable_value()->assign(*header.value);
  }
  kept.set_record(copy.SerializeAsString());
  kept.mutable_topic()->assign(record.topic);
  kept.set_partition(record.partition.value());
  kept.set_offset(record.offset.value());
  kept.set_record_time_us(record.timestamp.micros());
  DAYBOOK_ASSIGN_OR_RETURN(CloudEvent event, ParseCloudEvent(copy, kept.record_time_us()));
  kept.set_identity(HashOf(HashOf(event.Attribute("source")).append(event.Attribute("id"))));
  kept.mutable_type()->assign(event.Attribute("type"));
  kept.set_time_us(event.time.micros());
  return event;
}

absl::StatusOr<bus::BusCommand> CommandOf(const bus::Record& record) {
  v1::Keep keep;
  DAYBOOK_ASSIGN_OR_RETURN(const CloudEvent event, ReadRecord(record, *keep.mutable_event()));
  if (keep.ByteSizeLong() > kStoredBytesMax) {
    return daybook::WithReason(
        absl::InvalidArgumentError("the record is larger than 16 MB. Publish a reference to its data instead"),
        "EVENT_TOO_LARGE");
  }
  return bus::BusCommand{
      .stream = {Subject::kCategory, Subject::KeyOf(event.Attribute("source"), event.Attribute("subject"))},
      .type = std::string(keep.GetTypeName()),
      .payload = keep.SerializeAsString()};
}

// Returns OK if a duplicate equals the archived event with its source and id, or if that event was swept.
absl::Status CompareDuplicate(const bus::Record& record, daybook::store::EventStore& log) {
  v1::Kept kept;
  DAYBOOK_ASSIGN_OR_RETURN(const CloudEvent duplicate, ReadRecord(record, kept));
  DAYBOOK_ASSIGN_OR_RETURN(const daybook::Position position, log.FindTag(kept.identity()));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<CloudEvent> first, ReadEvent(log, position));
  if (!first || HaveSameContent(*first, duplicate)) return absl::OkStatus();
  return absl::AlreadyExistsError(absl::StrCat("another event, at position ", position.value(),
                                               ", has the same source and id. Publish it again with a new id"));
}

auto OutcomeCounter(daybook::store::EventStore& log, daybook::observe::Metrics& metrics) {
  const auto counter = [&](const char* outcome) {
    return metrics.GetCounter("archive_records_total", "CloudEvents read from the topics", {{"outcome", outcome}});
  };
  return [&log, stored = counter("stored"), duplicate = counter("duplicate"),
          conflict = counter("conflict")](const bus::AnsweredCommand& command) mutable {
    if (command.result == daybook::runtime::CommandOutcome::Result::kCommitted) return stored.Increment();
    const bus::Record& record = *command.record;
    const absl::Status same = CompareDuplicate(record, log);
    if (same.ok()) return duplicate.Increment();
    conflict.Increment();
    const bus::RecordPlace place = {{std::string(record.topic), record.partition}, record.offset};
    daybook::Log(daybook::LogLevel::kWarning, "an event was not archived",
                 {{"record", place.ToString()}, {"error", same.ToString()}});
  };
}

// Creates the missing dead-letter topics. The archived topics belong to their producers.
absl::Status PrepareTopics(bus::Admin& admin, const std::vector<std::string>& topics) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> existing, admin.ListTopics(kAdminTimeout));
  absl::Status result;
  for (const std::string& topic : topics) {
    const bus::TopicSpec letters = {.topic = bus::DeadLetterTopic(topic),
                                    .replication = 0,
                                    .config = {{"retention.ms", "-1"}, {"max.message.bytes", kRecordBytesMax}}};
    if (!std::ranges::binary_search(existing, topic)) {
      result.Update(
          absl::NotFoundError("the topic " + topic +
                              " does not exist, or the archive may not describe it. Create it, or correct --topics"));
    } else if (!std::ranges::binary_search(existing, letters.topic)) {
      result.Update(bus::EnsureTopics(admin, {&letters, 1}, kAdminTimeout));
    }
  }
  return result;
}

absl::Status IntakeError(const bus::CommandConsumer& consumer) {
  const absl::Status status = consumer.Readiness();
  if (absl::IsUnavailable(status)) return absl::OkStatus();
  if (!absl::IsFailedPrecondition(status)) return status;
  return daybook::Annotate(status,
                           "archiving has stopped, because a topic has lost records or was recreated. Have its "
                           "producers republish them, and restart once with --forget_positions=TOPIC");
}

void Expose(const bus::CommandConsumer& consumer, Host& host) {
  host.health().AddCheck("intake", [&consumer] { return IntakeError(consumer); });
  // Load balancers exclude this check, so that searches continue while Kafka is down.
  host.AddSharedCheck("follows", [&consumer, lag = std::make_shared<daybook::observe::LagWatch>("records")] {
    const bus::CommandConsumerStats stats = consumer.stats();
    absl::Status status = consumer.Readiness();
    if (!status.ok() && !absl::IsUnavailable(status)) return absl::OkStatus();  // "intake" reports it
    status.Update(lag->Check(stats.offsets_reached, stats.offsets_end, daybook::MonotonicNow()));
    return status;
  });
  host.metrics().AddCallback("archive_lag_records", "Records on the topics that were not read yet", {},
                             [&consumer] { return static_cast<double>(consumer.stats().lag_records); });
  host.AddStatus("stages.intake", [&consumer] {
    return absl::StrCat(R"({"lag_records":)", consumer.stats().lag_records, R"(,"error":)",
                        daybook::app::ToJson(consumer.Readiness()), "}");
  });
}

}  // namespace

absl::Status StartIntake(const IntakeOptions& options, daybook::app::Engine& engine, bus::Bus& bus, Host& host) {
  const bus::CommandConsumerOptions consuming = {.name = options.name,
                                                 .topics = options.topics,
                                                 .forget_positions = options.forget_positions,
                                                 .on_answered = OutcomeCounter(engine.store(), host.metrics()),
                                                 .decode = CommandOf};
  DAYBOOK_ASSIGN_OR_RETURN(auto started,
                           bus::CommandConsumer::Start(consuming, bus, engine.partition(), engine.router()));
  bus::CommandConsumer& consumer = host.Keep(std::move(started));
  host.AtStop([&consumer] { consumer.Stop(kAdminTimeout); });
  Expose(consumer, host);

  const bus::DeadLetterTopicsOptions listing = {
      .name = options.name,
      .topics = options.topics,
      .stays_because = "the topic belongs to its producer. Publish a corrected event, and discard this dead letter"};
  DAYBOOK_ASSIGN_OR_RETURN(auto letters, bus::DeadLetterTopics::Start(listing, bus));
  host.AddDeadLetters(host.Keep(std::move(letters)));

  host.health().Set("topics", absl::UnavailableError("the topics are being checked"));
  host.Keep(std::make_unique<Worker>([&bus, &health = host.health(), options](const absl::Notification& stop) {
    absl::Status prepared;
    do {
      prepared = PrepareTopics(bus.admin(), options.topics);
      health.Set("topics", absl::IsUnavailable(prepared) ? absl::OkStatus() : prepared);  // "follows" reports an outage
    } while (!stop.WaitForNotificationWithTimeout(absl::Seconds(prepared.ok() ? 10 : 1)));
  }));
  return absl::OkStatus();
}

}  // namespace archive
