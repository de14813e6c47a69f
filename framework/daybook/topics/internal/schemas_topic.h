#ifndef DAYBOOK_TOPICS_INTERNAL_SCHEMAS_TOPIC_H_
#define DAYBOOK_TOPICS_INTERNAL_SCHEMAS_TOPIC_H_

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/engine/internal/startup/schema_check.h"

// The topic on which the writers of a journal, or of event topics, list their schemas for programs that have no log to
// compare with. Each record is one entry of a SchemaHistory. Earlier releases neither write nor read it, and their
// operators have granted no rights on it, so nothing depends on it to run.
namespace daybook::topics::internal {

// Returns the topic that describes a journal, or all event topics of a log. Precondition: there is at least one.
std::string SchemasTopicOf(const std::vector<std::string>& topics);

// Returns no schemas if the topic does not exist, or if this process may not read it. Errors are kUnavailable.
absl::StatusOr<app::internal::SchemaHistory> ReadSchemasTopic(bus::Bus& bus, const std::string& topic);

// Checks an instance whose schemas are new to its directory, because its replicas may lack the events that it would
// misread. Fails like CheckAgainstWriters and ReadSchemasTopic.
absl::Status CheckNewInstance(app::internal::SchemaReader reader, const std::string& data_dir, bus::Bus& bus,
                              const std::string& journal);

// Notices new records on the topic without reading it. Thread safety: one thread at a time. The bus outlives it.
class SchemasTopicWatch {
 public:
  SchemasTopicWatch(bus::Bus& bus, std::string topic);

  // Returns all schemas if the topic has changed since the last call that returned any, and otherwise none.
  absl::StatusOr<app::internal::SchemaHistory> Poll();

 private:
  bus::Bus& bus_;
  const std::string topic_;
  std::unique_ptr<bus::Consumer> consumer_;  // null while the topic is not known to exist
  absl::Duration listing_due_;
  bus::Offset end_;
};

// Makes the last of `own` the last record of the topic, in the background. An empty topic gets all of `own`.
//
// Thread safety: create and destroy it from any thread. The bus outlives it.
class SchemaPublisher {
 public:
  enum class IfMissing : std::uint8_t { kCreate, kWait };

  SchemaPublisher(bus::Bus& bus, std::string topic, app::internal::SchemaHistory own, IfMissing if_missing);
  // Waits for an attempt in progress.
  ~SchemaPublisher() = default;
  SchemaPublisher(const SchemaPublisher&) = delete;
  SchemaPublisher& operator=(const SchemaPublisher&) = delete;

 private:
  absl::Status Publish(const std::stop_token& stop) const;
  void Run(const std::stop_token& stop) const;

  bus::Bus& bus_;
  const std::string topic_;
  const app::internal::SchemaHistory own_;
  const IfMissing if_missing_;
  std::jthread thread_;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_SCHEMAS_TOPIC_H_
