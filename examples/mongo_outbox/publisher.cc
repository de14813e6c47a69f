#include "mongo_outbox/publisher.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/topics/client.h"
#include "mongo_outbox/history.h"

namespace mongo_outbox {
namespace {

namespace bus = daybook::bus;

constexpr absl::Duration kKafkaTimeout = absl::Seconds(10);
constexpr std::size_t kFramingBytes = 112;  // an upper bound of what Kafka adds to a record in a batch of its own

}  // namespace

absl::Status PrepareTopic(const Settings& settings, bus::Bus& bus, const std::string& topic) {
  const absl::StatusOr<bus::TopicSpec> found = bus.admin().DescribeTopic(topic, kKafkaTimeout);
  if (!found.ok() && !absl::IsNotFound(found.status())) return found.status();
  const bus::TopicSpec wanted{
      topic, found.ok() ? found->partitions : 1, 0, {{"max.message.bytes", absl::StrCat(settings.event_bytes_max)}}};
  const absl::Status status = bus::EnsureTopics(bus.admin(), {&wanted, 1}, kKafkaTimeout);
  return absl::IsFailedPrecondition(status)
             ? daybook::Annotate(status, "lower --event_bytes_max, or raise the topic's limit")
             : status;
}

absl::Status Publisher::Init(const std::string& id) {
  // A backfill's topic is known only from its batches. Another Init for it could undo a successor's fence.
  const std::string letters = bus::DeadLetterTopic(settings_.dead_letter_prefix());
  DAYBOOK_ASSIGN_OR_RETURN(producer_, bus_.NewTransactionalProducer({.id = id, .topics = {settings_.topic, letters}}));
  return producer_->Init(kKafkaTimeout);
}

absl::StatusOr<Publisher::Counts> Publisher::Publish(const Document& batches) {
  Counts counts;
  DAYBOOK_RETURN_IF_ERROR(producer_->Begin());
  for (const auto& [number, batch] : batches.view().fields()) {
    const std::string topic(batch["topic"].text());
    if (prepared_topics_.insert(topic).second) DAYBOOK_RETURN_IF_ERROR(PrepareTopic(settings_, bus_, topic));
    const std::string_view source = batch["source"].text();
    const std::string origin = OriginOf(batch);
    const daybook::Timestamp from = batch["send_from"].time();
    for (const auto& [index, event] : batch["events"].fields()) {
      if (event["time"].time() >= from) DAYBOOK_RETURN_IF_ERROR(Send(topic, source, origin, event, counts));
    }
  }
  DAYBOOK_RETURN_IF_ERROR(producer_->Commit(3 * kKafkaTimeout));
  return counts;
}

absl::Status Publisher::Send(std::string_view topic, std::string_view source, std::string_view origin, Value event,
                             Counts& counts) {
  const std::string_view subject = event["subject"].text();
  std::string_view data = event["data"].text();
  const std::string time = daybook::FormatTimestamp(event[event["occurred"].exists() ? "occurred" : "time"].time());
  std::vector<bus::Header> headers = {
      {"content-type", "application/json"},
      {"ce_specversion", "1.0"},
      {"ce_id", event["id"].text()},
      {"ce_source", source},
      {"ce_type", event["type"].text()},
      {"ce_subject", subject},
      {"ce_time", time},
      {"ce_sequence", event["sequence"].text()},
  };
  const bool is_deletion = event["key"].exists();
  if (!origin.empty()) headers.push_back({kOriginHeader, origin});
  if (event["backfill"].exists()) headers.push_back({"ce_backfill", event["backfill"].text()});
  if (is_deletion) headers.push_back({"ce_datascope", "before"});
  std::size_t bytes = kFramingBytes + subject.size() + data.size();
  for (const auto& [name, value] : headers) bytes += name.size() + value->size();
  const bool fits = !data.empty() && bytes <= static_cast<std::size_t>(settings_.event_bytes_max);
  if (is_deletion && !fits) {  // as a dead letter, it would leave the document with the subscribers
    data = event["key"].text();
    headers.back().value = "key";
  }
  if (fits || is_deletion) {
    ++counts.events;
    return SendWithRetries({.topic = topic, .key = subject, .value = data, .headers = headers});
  }

  ++counts.dead_letters;
  const std::string message =
      data.empty()
          ? std::string(event["error"].text())
          : absl::StrCat("The event has ", bytes,
                         " bytes. Raise --event_bytes_max and the topic's max.message.bytes, and republish it.");
  daybook::Log(daybook::LogLevel::kWarning, "dead-lettering an event",
               {{"id", std::string(event["id"].text())}, {"error", message}});
  const absl::Status cause = daybook::WithReason(absl::InvalidArgumentError(message),
                                                 data.empty() ? event["reason"].text() : "EVENT_TOO_LARGE");
  // Dead letters without an offset are told apart by their value.
  const std::string value = absl::StrCat(R"({"id":")", std::string(event["id"].text()), R"("})");
  const bus::Record record{
      .topic = topic, .offset = bus::Offset(-1), .key = subject, .value = value, .headers = headers};
  bus::HeaderList letter_headers;
  return SendWithRetries(bus::MakeDeadLetter(record, {kProgram, "VALUE_CONVERTER", cause},
                                             bus::DeadLetterTopic(settings_.dead_letter_prefix()), letter_headers));
}

// A new producer would meet these refusals again, because it waits for the first acknowledgement of each partition.
absl::Status Publisher::SendWithRetries(const bus::OutgoingRecord& record) {
  const absl::Duration deadline = daybook::MonotonicNow() + kKafkaTimeout;
  while (true) {
    absl::Status sent = producer_->Send(record);
    const bool is_transient =
        absl::IsResourceExhausted(sent) || bus::FailureOf(sent) == bus::TransactionFailure::kRetry;
    if (!is_transient || daybook::MonotonicNow() >= deadline) return sent;
    DAYBOOK_RETURN_IF_ERROR(pause_());
  }
}

}  // namespace mongo_outbox
