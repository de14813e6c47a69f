#include "archive/intake.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "archive/dead_letters.h"
#include "archive/index.h"
#include "archive/subject.h"
#include "archive/worker.h"
#include "daybook/app/message_json.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/erasure/sweep.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/topics/client.h"

namespace archive {
namespace {

namespace bus = daybook::bus;
using daybook::app::Host;

constexpr absl::Duration kAdminTimeout = absl::Seconds(5);
constexpr std::size_t kStoredBytesMax = 16'000'000;  // leaves room for the envelope
constexpr std::size_t kTypeBytesMax = 512;
constexpr std::size_t kRecordsNamedMax = 10;
// The topics share the memory for records that are fetched ahead.
constexpr std::size_t kFetchedBytes = 64 << 20;
constexpr std::size_t kFetchedBytesMin = 4 << 20;

std::string SerializeRecord(const bus::Record& record) {
  thread_local v1::Record copy;  // keeps its memory between records
  copy.Clear();
  if (record.key) copy.mutable_key()->assign(*record.key);
  if (record.value) copy.mutable_value()->assign(*record.value);
  for (const bus::Header& header : record.headers) {
    v1::Record::Header& added = *copy.add_headers();
    added.mutable_name()->assign(header.name);
    if (header.value) added.mutable_value()->assign(*header.value);
  }
  return copy.SerializeAsString();
}

bool ErasesSubject(const CloudEvent& event, const Selection& erasing) {
  if (event.Attribute("erases") != "true") return false;
  if (!event.Attribute("subject").empty() && !erasing.sources.empty() && erasing.Matches(event)) return true;
  daybook::Log(daybook::LogLevel::kWarning,
               "an event with erases=true erases nothing: it needs a subject, and a source in --erasing_sources",
               {{"type", std::string(event.Attribute("type"))}});
  return false;
}

// Fills `keep` from a record, and returns the key of its stream.
absl::StatusOr<std::string> ReadRecord(const bus::Record& record, const IntakeOptions& options, Subject::Keys keys,
                                       v1::Keep& keep) {
  // Only the attributes are needed here, so the data of a binary record is not validated.
  const auto value = daybook::subscriptions::HasAttributeHeaders(record.headers) ? "" : record.value.value_or("");
  DAYBOOK_ASSIGN_OR_RETURN(const CloudEvent event,
                           daybook::subscriptions::ParseCloudEvent(record.headers, value, record.timestamp));
  if (event.Attribute("type").size() > kTypeBytesMax) {
    return daybook::WithReason(
        absl::InvalidArgumentError("the type is longer than 512 bytes. Publish the event with a shorter one"),
        "NOT_A_CLOUD_EVENT");
  }
  v1::Kept& kept = *keep.mutable_event();
  kept.set_record(SerializeRecord(record));
  kept.mutable_topic()->assign(record.topic);
  kept.set_partition(record.partition.value());
  kept.set_offset(record.offset.value());
  kept.set_record_time_us(record.timestamp.micros());
  kept.set_identity(HashOf(HashOf(event.Attribute("source")).append(event.Attribute("id"))));
  kept.set_id_hash(daybook::Hash64(event.Attribute("id")));
  kept.mutable_type()->assign(event.Attribute("type"));
  kept.set_time_us(event.time.micros());
  keep.set_erases(ErasesSubject(event, options.erasing));
  keep.set_by_offset(std::ranges::count(options.identify_by_offset, record.topic) > 0);
  keep.set_shares_source(event.Attribute("source").starts_with(kDaybookSource));
  keep.set_has_earlier_state(event.Attribute("datascope") == "before");
  if (keep.ByteSizeLong() > kStoredBytesMax) {
    return daybook::WithReason(
        absl::InvalidArgumentError("the record is larger than 16 MB. Publish a reference to its data instead"),
        "EVENT_TOO_LARGE");
  }
  return Subject::KeyOf(event.Attribute("source"), event.Attribute("subject"), keys);
}

// The register must get the producer's time, or a restore would also erase the events since then.
void SetErasureTime(const v1::Keep& keep, auto& options) {
  if (!keep.erases()) return;
  options.source_time = daybook::Timestamp::FromMicros(Subject::ErasedUntil(keep.event()));
  options.source_change = daybook::erasure::kRepeatedErasure;
}

absl::StatusOr<bus::BusCommand> CommandOf(const bus::Record& record, const IntakeOptions& options, Subject::Keys keys) {
  v1::Keep keep;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string key, ReadRecord(record, options, keys, keep));
  bus::BusCommand command{.stream = {Subject::kCategory, key},
                          .type = std::string(keep.GetTypeName()),
                          .payload = keep.SerializeAsString()};
  SetErasureTime(keep, command);
  return command;
}

auto OutcomeCounter(daybook::observe::Metrics& metrics) {
  const auto counter = [&](const char* outcome) {
    return metrics.GetCounter("archive_records_total", "CloudEvents read from the topics", {{"outcome", outcome}});
  };
  return [stored = counter("stored"), duplicate = counter("duplicate")](const bus::AnsweredCommand& command) mutable {
    (command.result == daybook::runtime::CommandOutcome::Result::kCommitted ? stored : duplicate).Increment();
  };
}

// Each topic has its own consumer, so that it cannot stop the others. Thread safety: all methods from any thread.
class TopicIntake {
 public:
  TopicIntake(std::string topic, std::unique_ptr<bus::CommandConsumer> consumer)
      : topic_(std::move(topic)), consumer_(std::move(consumer)) {}

  bus::CommandConsumer& consumer() { return *consumer_; }

  // Creates a missing dead-letter topic. The archived topic belongs to its producers.
  absl::Status Prepare(bus::Admin& admin, const std::vector<std::string>& existing, const std::string& infix) {
    const bus::TopicSpec letters = {.topic = bus::DeadLetterTopic(topic_ + infix),
                                    .replication = 0,
                                    .config = {{"retention.ms", "-1"}, {"max.message.bytes", kRecordBytesMax}}};
    absl::Status result;
    if (!std::ranges::binary_search(existing, topic_)) {
      result = absl::NotFoundError(
          "the topic does not exist, or the archive may not describe it. Create it, or remove it from --topics");
    } else if (!std::ranges::binary_search(existing, letters.topic)) {
      result = bus::EnsureTopics(admin, {&letters, 1}, kAdminTimeout);
    }
    const absl::MutexLock lock(&mu_);
    return prepared_ = result;
  }

  // kUnavailable: it will recover by itself.
  absl::Status Check() {
    const bus::CommandConsumerStats stats = consumer_->stats();
    absl::Status status = consumer_->Readiness();
    if (absl::IsFailedPrecondition(status)) {
      status = daybook::Annotate(status,
                                 "archiving has stopped, because the topic has lost records or was recreated. Have its "
                                 "producers republish them, and restart once with --forget_positions=" +
                                     topic_);
    }
    const absl::MutexLock lock(&mu_);
    if (absl::IsNotFound(prepared_)) status = prepared_;
    status.Update(prepared_);
    status.Update(lag_.Check(stats.offsets_reached, stats.offsets_end, daybook::MonotonicNow()));
    return daybook::Annotate(status, topic_);
  }

 private:
  const std::string topic_;
  const std::unique_ptr<bus::CommandConsumer> consumer_;
  absl::Mutex mu_;
  absl::Status prepared_ ABSL_GUARDED_BY(mu_) = absl::UnavailableError("the topic is being checked");
  daybook::observe::LagWatch lag_ ABSL_GUARDED_BY(mu_){"records"};
};

using Intakes = std::vector<TopicIntake*>;

bool HasStopped(TopicIntake* intake) {
  const absl::Status status = intake->Check();
  return !status.ok() && !absl::IsUnavailable(status);
}

// Reports every stopped topic, or else the first delayed one.
absl::Status CheckAll(const Intakes& intakes) {
  absl::Status first;
  std::string stopped;
  for (TopicIntake* const intake : intakes) {
    const absl::Status status = intake->Check();
    first.Update(status);
    if (HasStopped(intake)) absl::StrAppend(&stopped, stopped.empty() ? "" : "; ", status.message());
  }
  return stopped.empty() ? first : absl::FailedPreconditionError(stopped);
}

void Expose(const Intakes& intakes, Host& host) {
  host.health().AddCheck(
      "intake", [intakes] { return std::ranges::all_of(intakes, HasStopped) ? CheckAll(intakes) : absl::OkStatus(); });
  // Load balancers exclude this check, so that reads continue while Kafka is down, or some topics have stopped.
  host.AddSharedCheck(
      "follows", [intakes] { return std::ranges::all_of(intakes, HasStopped) ? absl::OkStatus() : CheckAll(intakes); });
  const auto lag = [intakes] {
    std::uint64_t records = 0;
    for (TopicIntake* const intake : intakes) records += intake->consumer().stats().lag_records;
    return records;
  };
  host.metrics().AddCallback("archive_lag_records", "Records on the topics that were not read yet", {},
                             [lag] { return static_cast<double>(lag()); });
  host.AddStatus("stages.intake", [intakes, lag] {
    const absl::Status status = CheckAll(intakes);
    const std::string error = status.ok() ? "null" : daybook::app::QuotedJson(status.ToString());
    return absl::StrCat(R"({"lag_records":)", lag(), R"(,"error":)", error, "}");
  });
}

void ExposeSkippedErasures(daybook::app::Engine& engine, Host& host) {
  // The index has a check of its own.
  const auto skipped = [&engine] { return Index::SkippedErasures(engine).value_or(std::vector<std::string>()); };
  host.metrics().AddCallback("archive_erasures_skipped", "Subjects whose erasure waits for an operator, up to 1,000",
                             {}, [skipped] { return static_cast<double>(skipped().size()); });
  host.health().AddNote("skipped_erasures", [skipped] {
    std::vector<std::string> records = skipped();
    if (records.empty()) return std::string();
    if (records.size() > kRecordsNamedMax) records.resize(kRecordsNamedMax);
    return absl::StrCat("erasing events such as ", absl::StrJoin(records, ", "),
                        " were skipped, because their subjects have newer events, or events from another topic. "
                        "Check each subject with GET /archive, and post to /erasures if all its events may go");
  });
}

absl::Status ServeDeadLetters(const IntakeOptions& options, const std::string& infix, Subject::Keys keys,
                              daybook::app::Engine& engine, bus::Bus& bus, Host& host) {
  bus::DeadLetterTopicsOptions listing = {.name = options.name, .component_prefix = options.name};
  for (const std::string& topic : options.topics) listing.topics.push_back(topic + infix);
  DAYBOOK_ASSIGN_OR_RETURN(auto letters, bus::DeadLetterTopics::Start(listing, bus));
  const auto store = [&engine, keys, options](const bus::Record& record) -> absl::Status {
    v1::Keep keep;
    DAYBOOK_ASSIGN_OR_RETURN(const std::string key, ReadRecord(record, options, keys, keep));
    daybook::runtime::CommandOptions executing;
    SetErasureTime(keep, executing);
    return engine.executor<Subject>().ExecuteAndWait(key, std::move(keep), executing).status();
  };
  host.AddDeadLetters(host.Keep(ResendingTo(store, std::move(letters))));
  return absl::OkStatus();
}

}  // namespace

absl::Status StartIntake(const IntakeOptions& options, daybook::app::Engine& engine, bus::Bus& bus, Host& host) {
  // An older archive keeps TOPIC.dlq, because it has letters there, and may lack the rights to other topics.
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_legacy, HasLegacyEvents(engine.store()));
  const std::string infix = is_legacy && !options.own_dead_letters ? "" : ".archive";
  const auto keys = is_legacy ? Subject::Keys::kLegacy : Subject::Keys::kWithoutPartition;
  bus::CommandConsumerOptions consuming = {
      .name = options.name,
      .on_answered = OutcomeCounter(host.metrics()),
      .decode = [keys, options](const bus::Record& record) { return CommandOf(record, options, keys); },
      .dead_letter_infix = infix,
      .queue_bytes_max = std::max(kFetchedBytes / options.topics.size(), kFetchedBytesMin)};
  Intakes intakes;
  for (const std::string& topic : options.topics) {
    if (options.topics.size() > 1) consuming.name = options.name + "." + topic;  // for separate metrics
    consuming.topics = {topic};
    consuming.forget_positions.assign(std::ranges::count(options.forget_positions, topic), topic);
    DAYBOOK_ASSIGN_OR_RETURN(auto consumer,
                             bus::CommandConsumer::Start(consuming, bus, engine.partition(), engine.router()));
    intakes.push_back(&host.Keep(std::make_unique<TopicIntake>(topic, std::move(consumer))));
  }
  host.AtStop([intakes] {
    std::vector<std::jthread> stopping;  // in parallel, because each may wait for Kafka
    for (TopicIntake* const intake : intakes)
      stopping.emplace_back([intake] { intake->consumer().Stop(kAdminTimeout); });
  });
  Expose(intakes, host);
  ExposeSkippedErasures(engine, host);
  host.Keep(std::make_unique<Worker>([&admin = bus.admin(), intakes, infix](const absl::Notification& stop) {
    absl::Status prepared;
    do {
      const auto existing = admin.ListTopics(kAdminTimeout);
      prepared = existing.status();  // the consumers report an outage
      for (TopicIntake* const intake : intakes) {
        if (existing.ok() && !stop.HasBeenNotified()) prepared.Update(intake->Prepare(admin, *existing, infix));
      }
    } while (!stop.WaitForNotificationWithTimeout(absl::Seconds(prepared.ok() ? 10 : 1)));
  }));
  return ServeDeadLetters(options, infix, keys, engine, bus, host);
}

}  // namespace archive
