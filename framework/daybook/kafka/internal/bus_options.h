#ifndef DAYBOOK_KAFKA_INTERNAL_BUS_OPTIONS_H_
#define DAYBOOK_KAFKA_INTERNAL_BUS_OPTIONS_H_

#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/base/internal/tls.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/kafka/internal/sasl_login.h"

namespace daybook::bus::internal {

// The options of an open bus, with the credentials that its clients share. Null means that nothing is renewed.
struct BusOptions : KafkaOptions {
  std::shared_ptr<daybook::internal::RenewedTls> tls = nullptr;
  std::shared_ptr<SaslLogin> login = nullptr;
};

// Errors as OpenKafkaBus.
absl::StatusOr<BusOptions> OpenCredentials(const KafkaOptions& options);

// Returns librdkafka's properties for the current credentials.
std::map<std::string, std::string> SecuritySettings(const BusOptions& options);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_BUS_OPTIONS_H_
