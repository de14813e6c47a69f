#include "daybook/topics/client.h"

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/topics/internal/oidc_tokens.h"

DAYBOOK_FLAG(std::string, kafka_brokers, "Kafka", "",
             "the addresses of the brokers: host:port,host:port; every process that uses topics needs them");
DAYBOOK_FLAG(std::string, kafka_security, "Kafka", "plaintext", "plaintext, or tls");
DAYBOOK_FLAG(std::string, kafka_ca_file, "Kafka", "",
             "TLS: CA certificates for verifying the brokers (PEM); empty = the system's");
DAYBOOK_FLAG(std::string, kafka_certificate_file, "Kafka", "", "TLS: this process's own certificate (PEM)");
DAYBOOK_FLAG(std::string, kafka_key_file, "Kafka", "", "TLS: the certificate's private key (PEM)");
DAYBOOK_FLAG(std::string, kafka_key_password, "Kafka", "", "TLS: the password of that key");
DAYBOOK_FLAG(std::string, kafka_sasl_mechanism, "Kafka", "",
             "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER; empty = no SASL");
DAYBOOK_FLAG(std::string, kafka_sasl_username, "Kafka", "", "SASL: the username");
DAYBOOK_FLAG(std::string, kafka_sasl_password, "Kafka", "", "SASL: the password; best set in the environment");
DAYBOOK_FLAG(std::string, kafka_sasl_password_file, "Kafka", "", "SASL: a file with the password, which may change");
DAYBOOK_FLAG(std::string, kafka_oauth_token_file, "Kafka", "",
             "OAUTHBEARER: a file with a token that another program renews");
DAYBOOK_FLAG(std::string, kafka_oauth_token_url, "Kafka", "", "OAUTHBEARER: the token endpoint of an OIDC issuer");
DAYBOOK_FLAG(std::string, kafka_oauth_client_id, "Kafka", "", "OIDC: the client id");
DAYBOOK_FLAG(std::string, kafka_oauth_client_secret_file, "Kafka", "", "OIDC: a file with the client secret");
DAYBOOK_FLAG(std::string, kafka_oauth_scope, "Kafka", "", "OIDC: the scopes to request, separated by spaces");
DAYBOOK_FLAG(std::string, kafka_oauth_ca_file, "Kafka", "",
             "OIDC: CA certificates for verifying the issuer (PEM); empty = the system's");
DAYBOOK_FLAG(std::vector<std::string>, kafka_oauth_extensions, "Kafka", {},
             "OAUTHBEARER: SASL extensions as name=value, separated by commas");
DAYBOOK_FLAG(std::vector<std::string>, kafka_properties, "Kafka", {},
             "additional librdkafka properties as name=value, separated by commas");

namespace daybook::topics {
namespace {

absl::StatusOr<std::map<std::string, std::string>> ParsePairs(const char* setting,
                                                              const std::vector<std::string>& entries) {
  std::map<std::string, std::string> pairs;
  for (const std::string& entry : entries) {
    const std::size_t equals = entry.find('=');
    if (equals == std::string::npos || equals == 0) {
      return absl::InvalidArgumentError(absl::StrCat(setting, ": \"", entry, "\" is not name=value"));
    }
    pairs[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  return pairs;
}

absl::Status ReadOauthSettings(bus::KafkaSecurity& security) {
  security.oauth_token_file = FlagValue(FLAGS_kafka_oauth_token_file);
  DAYBOOK_ASSIGN_OR_RETURN(security.oauth_extensions,
                           ParsePairs("--kafka_oauth_extensions", FlagValue(FLAGS_kafka_oauth_extensions)));
  internal::OidcOptions oidc = {.token_url = FlagValue(FLAGS_kafka_oauth_token_url),
                                .client_id = FlagValue(FLAGS_kafka_oauth_client_id),
                                .client_secret_file = FlagValue(FLAGS_kafka_oauth_client_secret_file),
                                .scope = FlagValue(FLAGS_kafka_oauth_scope),
                                .ca_file = FlagValue(FLAGS_kafka_oauth_ca_file)};
  if (absl::StrCat(oidc.token_url, oidc.client_id, oidc.client_secret_file, oidc.scope, oidc.ca_file).empty()) {
    return absl::OkStatus();
  }
  oidc.proxy = http::ConfiguredProxyUse();
  DAYBOOK_ASSIGN_OR_RETURN(security.oauth_token_source, internal::OidcTokenSource(oidc));
  return absl::OkStatus();
}

}  // namespace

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
  security.sasl_password_file = FlagValue(FLAGS_kafka_sasl_password_file);
  DAYBOOK_RETURN_IF_ERROR(ReadOauthSettings(security));
  DAYBOOK_ASSIGN_OR_RETURN(options.properties, ParsePairs("--kafka_properties", FlagValue(FLAGS_kafka_properties)));
  return options;
}

}  // namespace daybook::topics
