#ifndef DAYBOOK_TOPICS_KAFKA_H_
#define DAYBOOK_TOPICS_KAFKA_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/extension.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/event_publisher.h"

namespace daybook::topics {

// The topics of a service. In the defaults, APP is AppInfo::name.
struct KafkaTopics {
  // Empty = APP.CATEGORY.commands.v1 for each aggregate.
  std::vector<std::string> command_topics = {};
  // One for each aggregate. Empty = APP.CATEGORY.events.v1 for each, without state topics.
  std::vector<bus::EventRoute> routes = {};
  // Turns each record of the command topics into a command, so a service can validate, translate or refuse it. An error
  // dead-letters the record. See bus::CommandConsumerOptions::decode. Empty = every command of every aggregate.
  std::function<absl::StatusOr<bus::BusCommand>(const bus::Record&)> decode = nullptr;
};

// Returns the extension that lets settings choose a service's modes. It does nothing until they are set.
//
//   app.With(daybook::topics::Kafka());
//
//   --publish_events    publishes the log to the event and state topics
//   --consume_commands  executes the commands on the command topics
//   --writes_address    serves query services; needs no brokers
//   --queries_only      runs as a query service, with read models but no log
//
// A standalone service that publishes refuses commands until it has compared its log with the topics, and for as long
// as they have events that the log lacks. Add this extension before any that executes commands in its Start.
// docs/operate/choose.md shows the deployments.
//
// Thread safety: as app::Extension.
std::unique_ptr<app::Extension> Kafka(KafkaTopics topics = {});

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_KAFKA_H_
