#ifndef DAYBOOK_KAFKA_INTERNAL_KAFKA_BUS_H_
#define DAYBOOK_KAFKA_INTERNAL_KAFKA_BUS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"

namespace daybook::bus {

// A bearer token for SASL OAUTHBEARER. It need not be a JWT.
struct KafkaToken {
  std::string value;
  absl::Duration lifetime;  // from now; the next token is requested after half of it, or after an hour
};

// How the connection is protected. TLS files are PEM. Renewed files apply to new connections within seconds.
struct KafkaSecurity {
  enum class Transport { kPlaintext, kTls };
  Transport transport = Transport::kPlaintext;
  std::string ca_file;           // whom to trust; "" = the system's authorities
  std::string certificate_file;  // mutual TLS: this client's certificate …
  std::string key_file;          // … and its key
  std::string key_password;

  std::string sasl_mechanism;  // "" = no SASL; PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER
  std::string sasl_username;
  std::string sasl_password;
  std::string sasl_password_file = {};  // instead of sasl_password

  // OAUTHBEARER takes its tokens from a file that another program renews, or from a function. Each bus calls the
  // function on a thread of its own, and again after an error. It must return within seconds. Errors are logged, so
  // they must not contain secrets.
  std::string oauth_token_file = {};
  std::function<absl::StatusOr<KafkaToken>()> oauth_token_source = {};
  std::map<std::string, std::string> oauth_extensions = {};  // sent with each token (RFC 7628)
};

struct KafkaOptions {
  std::string brokers;  // "host:port,host:port"
  std::string client_id = "daybook";
  KafkaSecurity security;
  // librdkafka's settings, as in its CONFIGURATION.md, for every client; for producers or consumers only with the
  // prefix "producer." or "consumer.". Those that correctness rests on are refused with the option to use instead.
  // A warning names any other that is not applied.
  std::map<std::string, std::string> properties;
  absl::Duration figures_interval = absl::Seconds(5);
  FiguresHandler figures;  // none: no figures
};

// Topics on a Kafka cluster, by librdkafka. Does not connect before it is used.
// kInvalidArgument: an option or property that is unknown, malformed or refused, naming it; kNotFound: a file
// of `security` that cannot be read.
absl::StatusOr<std::unique_ptr<Bus>> OpenKafkaBus(const KafkaOptions& options);

}  // namespace daybook::bus

#endif  // DAYBOOK_KAFKA_INTERNAL_KAFKA_BUS_H_
