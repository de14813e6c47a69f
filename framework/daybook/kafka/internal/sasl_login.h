#ifndef DAYBOOK_KAFKA_INTERNAL_SASL_LOGIN_H_
#define DAYBOOK_KAFKA_INTERNAL_SASL_LOGIN_H_

#include <librdkafka/rdkafka.h>

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/secret_file.h"
#include "daybook/kafka/internal/kafka_bus.h"

namespace daybook::bus::internal {

// Keeps the token or password of a bus's clients current. It pushes each new secret to them, because librdkafka's
// callback would not run for clients that nobody polls.
//
// Thread safety: every method from any thread.
class SaslLogin {
 public:
  // Returns null if there is nothing to renew. A file must be readable now, but an issuer may be unavailable.
  // kInvalidArgument: contradictory options.
  static absl::StatusOr<std::shared_ptr<SaslLogin>> Start(const KafkaOptions& options);

  void Attach(rd_kafka_t* client);
  void Detach(rd_kafka_t* client);

  // Returns "" until the first token has arrived.
  std::string secret() const;
  absl::Status last_renewal() const;

 private:
  explicit SaslLogin(const KafkaSecurity& security);
  absl::StatusOr<KafkaToken> Fetch() const;
  absl::Status Renew();
  void RenewIfDue();
  void SendTo(rd_kafka_t* client) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const KafkaSecurity security_;
  const std::string file_;  // "" if tokens come from a function
  daybook::internal::CredentialStatus status_;

  // Used by Start, and then only by the task.
  absl::Duration due_;
  daybook::internal::Backoff backoff_{absl::Milliseconds(500), absl::Seconds(10)};

  mutable absl::Mutex mu_;
  std::string secret_ ABSL_GUARDED_BY(mu_);
  absl::Status last_renewal_ ABSL_GUARDED_BY(mu_);
  std::set<rd_kafka_t*> clients_ ABSL_GUARDED_BY(mu_);

  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_SASL_LOGIN_H_
