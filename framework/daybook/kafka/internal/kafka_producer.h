#ifndef DAYBOOK_KAFKA_INTERNAL_KAFKA_PRODUCER_H_
#define DAYBOOK_KAFKA_INTERNAL_KAFKA_PRODUCER_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/producer.h"
#include "daybook/kafka/internal/client.h"
#include "daybook/kafka/internal/handles.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/kafka/internal/order_guard.h"

namespace daybook::bus::internal {

// Producer over an idempotent client of librdkafka. One thread polls it, answers, and makes a new client when the
// present one has failed for good.
//
// Three things keep a gapless producer from writing behind a refused batch. The broker refuses the batches that are in
// flight (order_guard.h). librdkafka's enable.gapless.guarantee stops the client before it can renumber them. And no
// new client sends them again.
class KafkaProducer : public Producer {
 public:
  static absl::StatusOr<std::unique_ptr<Producer>> Make(const BusOptions& kafka, const ProducerOptions& options);
  ~KafkaProducer() override;

  std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override;
  absl::Status WaitForRoom(std::size_t bytes, absl::Duration timeout) override;
  absl::Status Flush(absl::Duration timeout) override;
  std::size_t in_flight() const override;
  absl::Status health() const override;

  // For tests: makes the client behind it fail for good.
  void FailForTests(rd_kafka_resp_err_t error);

 private:
  // A record until it is answered, with its own copy of everything: it may have to be sent again.
  struct Pending;
  // A record whose client failed, waiting for the decision.
  struct Failed;
  struct Answered;

  KafkaProducer(const BusOptions& kafka, const ProducerOptions& options);

  absl::StatusOr<std::unique_ptr<Client>> MakeClient();
  // The record's own copy, counted as in flight.
  absl::StatusOr<std::unique_ptr<Pending>> Take(const OutgoingRecord& record, DeliveryHandler& done);
  absl::Status SendPending(std::unique_ptr<Pending>& pending);
  void Run(const std::stop_token& stop);
  void Recreate();
  // Of a gapless producer. End returns false if it had nothing in flight, and may have a new client.
  bool End();
  absl::Status CauseOfEnd(const Client& client);
  void NoteStored(Client& client, const Pending& pending, const rd_kafka_message_t& message);
  // What is left to be answered, outside of any lock.
  std::vector<Answered> SortOut(std::vector<Failed> failed, const absl::Status& refusal)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(client_mu_);
  void Empty(Client& client);
  void OnDelivery(Client& client, const rd_kafka_message_t& message);
  void Answer(std::unique_ptr<Pending> pending, absl::StatusOr<Delivery> result);
  void Release(const Pending& pending);
  static Delivery PlaceOf(const Client& client, const rd_kafka_message_t& message);
  static void OnRdDelivery(rd_kafka_t* client, const rd_kafka_message_t* message, void* opaque) noexcept;

  const BusOptions kafka_;
  const ProducerOptions options_;

  // Senders share it while they use the client; the polling thread has it alone while it replaces the client.
  mutable absl::Mutex client_mu_ ABSL_ACQUIRED_BEFORE(mu_);
  std::unique_ptr<Client> client_ ABSL_GUARDED_BY(client_mu_);
  std::uint64_t client_number_ ABSL_GUARDED_BY(client_mu_) = 0;  // goes up when it is replaced
  absl::Status client_failure_ ABSL_GUARDED_BY(client_mu_);      // why there is none

  // Of the polling thread.
  std::vector<TopicHandle> warm_;
  Client* failing_ = nullptr;   // whose deliveries are kept in failed_
  std::vector<Failed> failed_;  // by a fatal error, or by any error if it is gapless
  absl::Duration recreate_at_;  // the earliest time

  mutable absl::Mutex mu_;
  std::size_t in_flight_ ABSL_GUARDED_BY(mu_) = 0;
  std::size_t in_flight_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::uint64_t last_number_ ABSL_GUARDED_BY(mu_) = 0;
  OrderGuard order_ ABSL_GUARDED_BY(mu_);  // of a gapless producer
  std::jthread poller_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_KAFKA_PRODUCER_H_
