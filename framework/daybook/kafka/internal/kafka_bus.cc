#include "daybook/kafka/internal/kafka_bus.h"

#include <utility>

#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/kafka/internal/client.h"
#include "daybook/kafka/internal/kafka_admin.h"
#include "daybook/kafka/internal/kafka_consumer.h"
#include "daybook/kafka/internal/kafka_membership.h"
#include "daybook/kafka/internal/kafka_producer.h"
#include "daybook/kafka/internal/kafka_transaction.h"

namespace daybook::bus {
namespace {

class KafkaBus : public Bus {
 public:
  KafkaBus(const internal::BusOptions& options, std::unique_ptr<internal::KafkaAdmin> admin)
      : options_(options), admin_(std::move(admin)) {}

  absl::StatusOr<std::unique_ptr<Consumer>> NewConsumer(const ConsumerOptions& options) override {
    return internal::KafkaConsumer::Make(options_, options, *admin_);
  }
  absl::StatusOr<std::unique_ptr<Producer>> NewProducer(const ProducerOptions& options) override {
    return internal::KafkaProducer::Make(options_, options);
  }
  absl::StatusOr<std::unique_ptr<TransactionalProducer>> NewTransactionalProducer(
      const TransactionalProducerOptions& options) override {
    return internal::KafkaTransactionalProducer::Make(options_, options);
  }
  absl::StatusOr<std::unique_ptr<Membership>> Join(const MembershipOptions& options) override {
    return internal::KafkaMembership::Make(options_, options);
  }
  Admin& admin() override { return *admin_; }

 private:
  const internal::BusOptions options_;
  const std::unique_ptr<internal::KafkaAdmin> admin_;
};

// Earlier versions send their nonce twice, which Kafka 3 tolerates.
void WarnOfOldScram(const KafkaSecurity& security) {
  constexpr int kFirstCorrectVersion = 0x02060100;
  if (!security.sasl_mechanism.starts_with("SCRAM") || rd_kafka_version() >= kFirstCorrectVersion) return;
  Log(LogLevel::kWarning,
      "this librdkafka cannot log in to Kafka 4 with SCRAM: the brokers report invalid credentials. Use librdkafka "
      "2.6.1 or later, PLAIN over TLS, or a client certificate",
      {{"librdkafka", std::string(rd_kafka_version_str())}});
}

}  // namespace

absl::StatusOr<std::unique_ptr<Bus>> OpenKafkaBus(const KafkaOptions& options) {
  DAYBOOK_ASSIGN_OR_RETURN(const internal::BusOptions opened, internal::OpenCredentials(options));
  DAYBOOK_RETURN_IF_ERROR(internal::CheckOptions(opened));
  WarnOfOldScram(options.security);
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<internal::KafkaAdmin> admin, internal::KafkaAdmin::Make(opened));
  return std::make_unique<KafkaBus>(opened, std::move(admin));
}

}  // namespace daybook::bus
