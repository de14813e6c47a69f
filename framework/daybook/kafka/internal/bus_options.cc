#include "daybook/kafka/internal/bus_options.h"

#include <filesystem>
#include <fstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {
namespace {

using daybook::internal::RenewedTls;

// librdkafka's error for a missing file does not say which.
absl::Status CheckFiles(const KafkaSecurity& security) {
  for (const std::string* path : {&security.ca_file, &security.certificate_file, &security.key_file}) {
    if (path->empty() || std::ifstream(*path).good()) continue;
    return absl::NotFoundError(absl::StrCat("KafkaOptions::security: ", *path, " cannot be read"));
  }
  return absl::OkStatus();
}

// Leaves the certificates to librdkafka, which knows more ways to load them.
std::shared_ptr<RenewedTls> WithoutRenewal(const std::string& cause) {
  Log(LogLevel::kWarning,
      "renewed Kafka certificates need a restart, and their expiry is not monitored. To change that, use only plain "
      "PEM "
      "files in --kafka_ca_file, --kafka_certificate_file and --kafka_key_file",
      {{"cause", cause}});
  return nullptr;
}

absl::StatusOr<std::shared_ptr<RenewedTls>> OpenKafkaTls(const KafkaOptions& options) {
  const KafkaSecurity& security = options.security;
  if (security.transport != KafkaSecurity::Transport::kTls) return nullptr;
  for (const auto& [name, value] : options.properties) {
    if (name.ends_with("enable.ssl.certificate.verification")) continue;
    for (const char* part : {"ssl.ca.", "ssl.certificate.", "ssl.key", "ssl.crl.", "ssl.engine.", "ssl.providers"}) {
      if (absl::StrContains(name, part)) return WithoutRenewal("the property " + name);
    }
  }
  std::error_code error;
  if (std::filesystem::is_directory(security.ca_file, error)) return WithoutRenewal(security.ca_file + " is a folder");
  if (security.certificate_file.empty() != security.key_file.empty()) {
    return WithoutRenewal("the certificate or its key is missing");
  }
  const TlsFiles files = {security.certificate_file, security.key_file, security.ca_file};
  DAYBOOK_ASSIGN_OR_RETURN(auto tls,
                           RenewedTls::Open(files, daybook::internal::TlsRole::kClient, security.key_password));
  if (absl::StrContains(tls->Current()->client_authority, "BEGIN TRUSTED")) {  // ssl.ca.pem cannot have them
    return WithoutRenewal(security.ca_file + " has TRUSTED CERTIFICATE blocks");
  }
  return tls;
}

}  // namespace

absl::StatusOr<BusOptions> OpenCredentials(const KafkaOptions& options) {
  DAYBOOK_RETURN_IF_ERROR(CheckFiles(options.security));
  BusOptions opened{options};
  DAYBOOK_ASSIGN_OR_RETURN(opened.tls, OpenKafkaTls(options));
  DAYBOOK_ASSIGN_OR_RETURN(opened.login, SaslLogin::Start(options));
  return opened;
}

std::map<std::string, std::string> SecuritySettings(const BusOptions& options) {
  const KafkaSecurity& security = options.security;
  const bool tls = security.transport == KafkaSecurity::Transport::kTls;
  const bool sasl = !security.sasl_mechanism.empty();
  std::map<std::string, std::string> settings;
  settings["security.protocol"] = sasl ? (tls ? "sasl_ssl" : "sasl_plaintext") : (tls ? "ssl" : "plaintext");
  const auto set = [&](const char* name, const std::string& value) {
    if (!value.empty()) settings[name] = value;
  };
  if (tls) settings["ssl.endpoint.identification.algorithm"] = "https";
  if (options.tls != nullptr) {  // the files themselves may be unusable at this moment
    const std::shared_ptr<const TlsIdentity> identity = options.tls->Current();
    set("ssl.ca.pem", identity->client_authority);
    set("ssl.certificate.pem", identity->certificate_chain);
    set("ssl.key.pem", identity->private_key);
  } else if (tls) {
    set("ssl.ca.location", security.ca_file);
    set("ssl.certificate.location", security.certificate_file);
    set("ssl.key.location", security.key_file);
    set("ssl.key.password", security.key_password);
  }
  if (sasl) {
    set("sasl.mechanism", security.sasl_mechanism);
    set("sasl.username", security.sasl_username);
    set("sasl.password", security.sasl_password_file.empty() ? security.sasl_password : options.login->secret());
  }
  return settings;
}

}  // namespace daybook::bus::internal
