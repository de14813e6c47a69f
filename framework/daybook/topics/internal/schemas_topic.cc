#include "daybook/topics/internal/schemas_topic.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/bus/internal/send_and_wait.h"

namespace daybook::topics::internal {
namespace {

using app::internal::SchemaHistory;

constexpr absl::Duration kSchemasTimeout = absl::Seconds(3);  // short, because a shutdown waits for it
constexpr absl::Duration kSchemasListingInterval = absl::Seconds(10);
constexpr absl::Duration kNewInstanceTimeout = absl::Seconds(30);

absl::StatusOr<SchemaHistory> ReadSchemaRecords(bus::Bus& bus, const std::string& topic, absl::Duration timeout) {
  // A topic that this process may not describe is not listed.
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> topics, bus.admin().ListTopics(timeout));
  if (std::ranges::count(topics, topic) == 0) {
    return absl::NotFoundError("it does not exist, or this process has no right on it");
  }
  SchemaHistory history;
  DAYBOOK_RETURN_IF_ERROR(bus::ForEachRecord(bus, topic, timeout, [&](const bus::Record& record) {
    if (record.value) history.emplace_back(*record.value);
    return absl::OkStatus();
  }));
  return history;
}

absl::StatusOr<SchemaHistory> ReadSchemasIfAny(bus::Bus& bus, const std::string& topic, absl::Duration timeout) {
  absl::StatusOr<SchemaHistory> read = ReadSchemaRecords(bus, topic, timeout);
  if (read.ok() && !read->empty()) return read;
  if (!read.ok() && !absl::IsNotFound(read.status()) && !absl::IsPermissionDenied(read.status())) {
    return absl::UnavailableError(absl::StrCat("the topic ", topic, " cannot be read: ", read.status().message()));
  }
  Log(LogLevel::kInfo, "the writers' schemas are not on their topic, so this program is not checked against them",
      {{"topic", topic}, {"reason", read.ok() ? "it is empty" : std::string(read.status().message())}});
  return SchemaHistory();
}

}  // namespace

std::string SchemasTopicOf(const std::vector<std::string>& topics) { return std::ranges::min(topics) + ".schemas"; }

absl::StatusOr<SchemaHistory> ReadSchemasTopic(bus::Bus& bus, const std::string& topic) {
  return ReadSchemasIfAny(bus, topic, kSchemasTimeout);
}

absl::Status CheckNewInstance(app::internal::SchemaReader reader, const std::string& data_dir, bus::Bus& bus,
                              const std::string& journal) {
  if (app::internal::HasRunOn(reader.aggregates, data_dir)) return absl::OkStatus();
  // An upgrade may remove a type that was never stored. An event of an unknown type is not misread.
  if (app::internal::HasStoredSchemas(data_dir)) reader.reads = app::internal::SchemaReader::Reads::kOwnTypes;
  const std::string topic = SchemasTopicOf({journal});
  DAYBOOK_ASSIGN_OR_RETURN(const SchemaHistory writers, ReadSchemasIfAny(bus, topic, kNewInstanceTimeout));
  return app::internal::CheckAgainstWriters(reader, writers, "the topic " + topic);
}

SchemasTopicWatch::SchemasTopicWatch(bus::Bus& bus, std::string topic) : bus_(bus), topic_(std::move(topic)) {}

absl::StatusOr<SchemaHistory> SchemasTopicWatch::Poll() {
  if (consumer_ == nullptr) {
    if (MonotonicNow() < listing_due_) return SchemaHistory();
    listing_due_ = MonotonicNow() + kSchemasListingInterval;
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> topics, bus_.admin().ListTopics(kSchemasTimeout));
    if (std::ranges::count(topics, topic_) == 0) return SchemaHistory();
    DAYBOOK_ASSIGN_OR_RETURN(consumer_,
                             bus_.NewConsumer({.name = "schemas", .isolation = bus::Isolation::kReadUncommitted}));
  }
  const auto range = consumer_->Offsets({topic_, bus::BusPartition(0)}, kSchemasTimeout);
  if (!range.ok()) {
    consumer_.reset();
    end_ = bus::Offset();  // the topic may be recreated
    return range.status();
  }
  if (range->end == end_) return SchemaHistory();
  DAYBOOK_ASSIGN_OR_RETURN(SchemaHistory history, ReadSchemasTopic(bus_, topic_));
  end_ = range->end;
  return history;
}

SchemaPublisher::SchemaPublisher(bus::Bus& bus, std::string topic, SchemaHistory own, IfMissing if_missing)
    : bus_(bus), topic_(std::move(topic)), own_(std::move(own)), if_missing_(if_missing) {
  if (!own_.empty()) {
    thread_ = daybook::internal::StartThread("schemas-topic", [this](const std::stop_token& stop) { Run(stop); });
  }
}

absl::Status SchemaPublisher::Publish(const std::stop_token& stop) const {
  if (if_missing_ == IfMissing::kCreate) {
    DAYBOOK_RETURN_IF_ERROR(bus::EnsureKeptTopic(bus_.admin(), topic_, kSchemasTimeout));
  }
  if (stop.stop_requested()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const SchemaHistory listed, ReadSchemaRecords(bus_, topic_, kSchemasTimeout));
  if (stop.stop_requested() || (!listed.empty() && listed.back() == own_.back())) return absl::OkStatus();
  std::vector<bus::OutgoingRecord> records;
  for (std::size_t i = listed.empty() ? 0 : own_.size() - 1; i < own_.size(); ++i) {
    records.push_back({.topic = topic_, .partition = bus::BusPartition(0), .key = topic_, .value = own_[i]});
  }
  DAYBOOK_RETURN_IF_ERROR(bus::SendAndWait(bus_, "schemas", records, kSchemasTimeout));
  Log(LogLevel::kInfo, "the schemas are published", {{"topic", topic_}});
  return absl::OkStatus();
}

void SchemaPublisher::Run(const std::stop_token& stop) const {
  daybook::internal::Backoff backoff(absl::Milliseconds(200), absl::Minutes(1));
  bool has_warned = false;
  for (absl::Status published = Publish(stop); !published.ok(); published = Publish(stop)) {
    const bool is_outage = absl::IsUnavailable(published) || absl::IsDeadlineExceeded(published);  // others report it
    if (!is_outage && !std::exchange(has_warned, true)) {
      Log(LogLevel::kWarning,
          "the schemas cannot be published, so new instances and query services are not checked against them; "
          "retrying. Create the topic, and grant Read and Write on it",
          {{"topic", topic_}, {"error", published.ToString()}});
    }
    if (daybook::internal::WaitForStop(stop, backoff.Next())) return;
  }
}

}  // namespace daybook::topics::internal
