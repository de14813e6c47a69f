#ifndef DAYBOOK_TOPICS_CLIENT_H_
#define DAYBOOK_TOPICS_CLIENT_H_

#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/command_consumer.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_topics.h"
#include "daybook/kafka/internal/kafka_bus.h"

// The Kafka client, for topics that have a format of their own. docs/guides/extensions.md lists its types.
namespace daybook::topics {

// How every process of the service reaches Kafka: the settings kafka_brokers, kafka_ca_file … of the command line, the
// environment and --config, the same in each. A program that calls this has them.
//
//   DAYBOOK_ASSIGN_OR_RETURN(bus::KafkaOptions kafka, ReadKafkaSettings("payee-command"));
//   if (!kafka.brokers.empty()) DAYBOOK_ASSIGN_OR_RETURN(bus, bus::OpenKafkaBus(kafka));
//
// `client_id` names the process to the brokers. kInvalidArgument: a setting that makes no sense; the message names it.
// Thread safety: from any thread, once the settings are read.
absl::StatusOr<bus::KafkaOptions> ReadKafkaSettings(std::string_view client_id);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_CLIENT_H_
