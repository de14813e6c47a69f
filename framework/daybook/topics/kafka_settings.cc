#include "daybook/topics/kafka_settings.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"

DAYBOOK_FLAG(std::string, kafka_brokers, "Kafka", "",
             "the addresses of the brokers: host:port,host:port; every process that uses topics needs them");
DAYBOOK_FLAG(std::string, kafka_security, "Kafka", "plaintext", "plaintext, or tls");
DAYBOOK_FLAG(std::string, kafka_ca_file, "Kafka", "",
             "TLS: CA certificates for verifying the brokers (PEM); empty = the system's");
DAYBOOK_FLAG(std::string, kafka_certificate_file, "Kafka", "", "TLS: this process's own certificate (PEM)");
DAYBOOK_FLAG(std::string, kafka_key_file, "Kafka", "", "TLS: the certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, kafka_key_password, "Kafka", "", "TLS: the password of that key");
DAYBOOK_FLAG(std::string, kafka_sasl_mechanism, "Kafka", "", "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512; empty = no SASL");
DAYBOOK_FLAG(std::string, kafka_sasl_username, "Kafka", "", "SASL: the username");
DAYBOOK_FLAG(std::string, kafka_sasl_password, "Kafka", "", "SASL: the password; best set in the environment");
DAYBOOK_FLAG(std::vector<std::string>, kafka_properties, "Kafka", {},
             "additional librdkafka properties as name=value, separated by commas");

namespace daybook::topics {

absl::StatusOr<bus::KafkaOptions> ReadKafkaSettings(std::string_view client_id) {
  bus::KafkaOptions options;
  options.brokers = FlagValue(FLAGS_kafka_brokers);
  options.client_id = std::string(client_id);
  bus::KafkaSecurity& security = options.security;
  const std::string transport = FlagValue(FLAGS_kafka_security);
  if (transport == "tls") {
    security.transport = bus::KafkaSecurity::Transport::kTls;
  } else if (transport != "plaintext") {
    return absl::InvalidArgumentError(absl::StrCat("--kafka_security must be plaintext or tls, not ", transport));
  }
  security.ca_file = FlagValue(FLAGS_kafka_ca_file);
  security.certificate_file = FlagValue(FLAGS_kafka_certificate_file);
  security.key_file = FlagValue(FLAGS_kafka_key_file);
  security.key_password = FlagValue(FLAGS_kafka_key_password);
  security.sasl_mechanism = FlagValue(FLAGS_kafka_sasl_mechanism);
  security.sasl_username = FlagValue(FLAGS_kafka_sasl_username);
  security.sasl_password = FlagValue(FLAGS_kafka_sasl_password);
  for (const std::string& property : FlagValue(FLAGS_kafka_properties)) {
    const std::size_t equals = property.find('=');
    if (equals == std::string::npos || equals == 0) {
      return absl::InvalidArgumentError(absl::StrCat("--kafka_properties: \"", property, "\" is not name=value"));
    }
    options.properties[property.substr(0, equals)] = property.substr(equals + 1);
  }
  return options;
}

}  // namespace daybook::topics
