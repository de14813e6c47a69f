#include "daybook/kafka/internal/kafka_transaction.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/kafka/internal/outgoing.h"
#include "daybook/kafka/internal/rd_status.h"

namespace daybook::bus::internal {

// librdkafka remembers a record's failure in the transaction itself, and says it when that ends.
void KafkaTransactionalProducer::OnRdDelivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) noexcept {
  Client& client = Client::Of(opaque);
  auto* const producer = static_cast<KafkaTransactionalProducer*>(client.owner);
  if (&client == producer->client_.get()) producer->OnDelivery(*message);
}

void KafkaTransactionalProducer::OnDelivery(const rd_kafka_message_t& message) {
  const std::string_view topic = rd_kafka_topic_name(message.rkt);
  const bool is_probe = message._private != nullptr;
  if (is_probe) order_.EndProbe();
  if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    client_->SayReachable();
    order_.NoteStored(topic, BusPartition(message.partition), MonotonicNow());
    if (is_probe && is_probe_placed_by_key_) order_.NotePartitions(topic, CountPartitions(client_->get(), message));
  } else if (undelivered_.ok() || (is_only_purged_ && !IsPurged(message.err))) {
    const std::string name(topic);
    undelivered_ = WithRight(RdStatus(message.err, "delivery to " + name), "Write", "topic " + name);
    is_only_purged_ = IsPurged(message.err);
  }
}

bool KafkaTransactionalProducer::AwaitProbe() {
  // Unlike a poll, a flush does not let the probe linger.
  if (order_.is_probing()) rd_kafka_flush(client_->get(), ToMilliseconds(absl::Seconds(1)));
  return !order_.is_probing();
}

absl::StatusOr<std::unique_ptr<TransactionalProducer>> KafkaTransactionalProducer::Make(
    const BusOptions& kafka, const TransactionalProducerOptions& options) {
  if (options.id.empty()) return absl::InvalidArgumentError("TransactionalProducerOptions::id is empty");
  std::unique_ptr<KafkaTransactionalProducer> producer(new KafkaTransactionalProducer(kafka, options));
  DAYBOOK_ASSIGN_OR_RETURN(producer->client_, producer->MakeClient());
  return producer;
}

absl::StatusOr<std::unique_ptr<Client>> KafkaTransactionalProducer::MakeClient() {
  auto client = std::make_unique<Client>(kafka_, Role::kProducer, options_.id);
  client->owner = this;
  DAYBOOK_ASSIGN_OR_RETURN(
      ConfHandle conf,
      client->MakeConf({{"transactional.id", options_.id},
                        {"transaction.timeout.ms", absl::StrCat(ToMilliseconds(options_.transaction_timeout))},
                        {"enable.idempotence", "true"},
                        {"acks", "all"},
                        {"partitioner", "murmur2_random"},
                        // Commit returns before the broker wrote its markers, so that the next transaction meets
                        // CONCURRENT_TRANSACTIONS and tries again: with the default of 100 ms a dozen a second.
                        {"retry.backoff.ms", "1"},
                        {"queue.buffering.max.messages", absl::StrCat(options_.in_flight_max)},
                        {"queue.buffering.max.kbytes", absl::StrCat(options_.in_flight_bytes_max / 1024 + 1)}}));
  DAYBOOK_RETURN_IF_ERROR(LimitSizes(options_.sizes, conf.get()));
  rd_kafka_conf_set_dr_msg_cb(conf.get(), OnRdDelivery);
  DAYBOOK_RETURN_IF_ERROR(client->Start(std::move(conf)));
  return client;
}

KafkaTransactionalProducer::~KafkaTransactionalProducer() { Close(); }

void KafkaTransactionalProducer::Close() {
  warm_.clear();
  if (client_ == nullptr) return;
  rd_kafka_purge(client_->get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  rd_kafka_poll(client_->get(), 0);
  client_ = nullptr;
}

absl::Status KafkaTransactionalProducer::FatalStatus(std::string_view what) const {
  std::array<char, 512> why{};
  const rd_kafka_resp_err_t error = rd_kafka_fatal_error(client_->get(), why.data(), why.size());
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  const bool fenced = error == RD_KAFKA_RESP_ERR__FENCED || error == RD_KAFKA_RESP_ERR_PRODUCER_FENCED ||
                      error == RD_KAFKA_RESP_ERR_INVALID_PRODUCER_EPOCH;
  const absl::Status fatal = WithRight(RdStatus(error, what, why.data()), "Write", "transactional id " + options_.id);
  return fenced ? WithReason(absl::FailedPreconditionError(fatal.message()), "PRODUCER_FENCED")
                : WithReason(absl::InternalError(fatal.message()), "PRODUCER_FATAL");
}

absl::Status KafkaTransactionalProducer::Judge(rd_kafka_error_t* error, std::string_view what) {
  const ErrorHandle owned(error);
  rd_kafka_poll(client_->get(), 0);
  if (error == nullptr) {
    client_->SayReachable();
    return absl::OkStatus();
  }
  // The fatal error says what happened first; later calls only that something did.
  DAYBOOK_RETURN_IF_ERROR(FatalStatus(what));
  return TransactionStatus(error, what);
}

absl::Status KafkaTransactionalProducer::Init(absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  if (rd_kafka_fatal_error(client_->get(), nullptr, 0) != RD_KAFKA_RESP_ERR_NO_ERROR || is_ready_) {
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Client> fresh, MakeClient());
    Close();
    client_ = std::move(fresh);
    order_ = OrderGuard();
    is_ready_ = false;
  }
  is_open_ = false;
  const int timeout_ms = ToMilliseconds(timeout);
  DAYBOOK_RETURN_IF_ERROR(Judge(rd_kafka_init_transactions(client_->get(), timeout_ms), "init " + options_.id));
  is_ready_ = true;
  warm_ = WarmTopics(client_->get(), options_.topics, deadline - MonotonicNow());
  return absl::OkStatus();
}

absl::Status KafkaTransactionalProducer::Begin() {
  DAYBOOK_RETURN_IF_ERROR(Judge(rd_kafka_begin_transaction(client_->get()), "begin " + options_.id));
  undelivered_ = absl::OkStatus();
  is_open_ = true;
  return absl::OkStatus();
}

absl::Status KafkaTransactionalProducer::Send(const OutgoingRecord& record) {
  if (record.topic.empty()) return absl::InvalidArgumentError("a record without a topic");
  rd_kafka_poll(client_->get(), 0);
  const bool may_send = AwaitProbe();
  DAYBOOK_RETURN_IF_ERROR(FatalStatus("send of " + options_.id));
  if (!may_send) {
    return WithReason(absl::ResourceExhaustedError("the brokers have not acknowledged an earlier record"),
                      "QUEUE_FULL");
  }
  if (!undelivered_.ok() && is_open_) return Flush(absl::Seconds(1));  // fails with the cause
  const bool is_probe = order_.NeedsProbe(record, MonotonicNow());
  const rd_kafka_resp_err_t error = Produce(client_->get(), record, Payload::kCopied, is_probe ? this : nullptr);
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
    if (is_probe) order_.BeginProbe();
    is_probe_placed_by_key_ = !record.partition;
    return absl::OkStatus();
  }
  DAYBOOK_RETURN_IF_ERROR(FatalStatus("send of " + options_.id));
  const std::string what = absl::StrCat("sending to ", ToAbsl(record.topic));
  if (error == RD_KAFKA_RESP_ERR__QUEUE_FULL) return WithReason(RdStatus(error, what), "QUEUE_FULL");
  if (error == RD_KAFKA_RESP_ERR__STATE) {
    if (absl::Status cause = Flush(absl::Seconds(1)); absl::IsAborted(cause)) return cause;
    // No transaction is open, or the present one has failed: only the latter is mended by Abort, which Commit says too.
    return WithReason(absl::AbortedError(RdStatus(error, what).message()), "TRANSACTION_ABORT");
  }
  const absl::Status refused = WithRight(RdStatus(error, what), "Write", "topic " + std::string(record.topic));
  const bool is_known =
      std::find(options_.topics.begin(), options_.topics.end(), record.topic) != options_.topics.end();
  // A broker that has just started may deny a topic for a moment: no reason to give a record up.
  return absl::IsNotFound(refused) && is_known
             ? WithReason(absl::UnavailableError(refused.message()), "TRANSACTION_RETRY")
             : refused;
}

absl::Status KafkaTransactionalProducer::Flush(absl::Duration timeout) {
  const std::string what = "flush of " + options_.id;
  if (!is_open_) return absl::FailedPreconditionError(what + ": no transaction is open");
  const rd_kafka_resp_err_t error = rd_kafka_flush(client_->get(), ToMilliseconds(timeout));
  DAYBOOK_RETURN_IF_ERROR(FatalStatus(what));
  if (!undelivered_.ok()) {
    // The records of a refused transaction are reported as purged. Begin fails with the cause, and changes nothing.
    const ErrorHandle cause(rd_kafka_begin_transaction(client_->get()));
    if (rd_kafka_error_code(cause.get()) == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED &&
        !absl::IsPermissionDenied(undelivered_)) {
      undelivered_ = WithRight(RdStatus(rd_kafka_error_code(cause.get()), ToStd(undelivered_.message())), "Write",
                               "every topic of the transaction");
    }
    const absl::Status aborted = absl::AbortedError(absl::StrCat(what, ": ", undelivered_.message()));
    return WithReason(daybook::internal::WithCause(aborted, daybook::internal::CauseOf(undelivered_)),
                      "TRANSACTION_ABORT");
  }
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  return WithReason(absl::UnavailableError(RdStatus(error, what).message()), "TRANSACTION_RETRY");
}

absl::Status KafkaTransactionalProducer::Commit(absl::Duration timeout) {
  const absl::Status committed =
      Judge(rd_kafka_commit_transaction(client_->get(), ToMilliseconds(timeout)), "commit of " + options_.id);
  is_open_ = is_open_ && !committed.ok();
  return committed;
}

absl::Status KafkaTransactionalProducer::Abort(absl::Duration timeout) {
  const absl::Status aborted =
      Judge(rd_kafka_abort_transaction(client_->get(), ToMilliseconds(timeout)), "abort of " + options_.id);
  is_open_ = is_open_ && !aborted.ok();
  return aborted;
}

absl::Status KafkaTransactionalProducer::health() const { return client_->health(); }

}  // namespace daybook::bus::internal
