#include "daybook/kafka/internal/kafka_producer.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/kafka/internal/outgoing.h"
#include "daybook/kafka/internal/rd_status.h"

namespace daybook::bus::internal {
namespace {

constexpr int kPollMs = 100;
constexpr absl::Duration kReplaceTimeout = absl::Seconds(5);

absl::Status Unknown(const absl::Status& why) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("it is not known whether the record is in the topic: ", why.message())),
      "DELIVERY_UNKNOWN");
}

absl::Status NotDelivered(absl::string_view why) {
  return WithReason(absl::CancelledError(absl::StrCat("the record is not in the topic: ", why)), "NOT_DELIVERED");
}

// What the caller is told about a record that was given up.
absl::Status GivenUp(rd_kafka_resp_err_t error, rd_kafka_msg_status_t status, const std::string& topic) {
  const absl::Status why = WithRight(RdStatus(error, "delivery to " + topic), "Write", "topic " + topic);
  if (status != RD_KAFKA_MSG_STATUS_NOT_PERSISTED) return Unknown(why);
  if (absl::IsUnavailable(why) || absl::IsCancelled(why) || absl::IsFailedPrecondition(why)) {
    return NotDelivered(why.message());
  }
  return why;
}

// Sends nothing more, but learns the fate of what the brokers have received, so that the next producer repeats nothing.
void AwaitResponses(Client& client) {
  const absl::Duration deadline = MonotonicNow() + kReplaceTimeout;
  while (rd_kafka_outq_len(client.get()) > 0 && MonotonicNow() < deadline) {
    rd_kafka_purge(client.get(), RD_KAFKA_PURGE_F_QUEUE);  // again and again, because retries return to the queue
    rd_kafka_poll(client.get(), 10);
  }
}

}  // namespace

struct KafkaProducer::Pending {
  std::uint64_t number = 0;  // in the order of Send
  std::size_t size = 0;
  bool is_probe = false;  // see OrderGuard
  std::string topic;
  std::optional<BusPartition> partition;
  std::optional<std::string> key;
  std::optional<std::string> value;
  HeaderList headers;
  HeadersHandle copied;  // of the headers, for the first attempt
  std::optional<Timestamp> timestamp;
  DeliveryHandler done;

  OutgoingRecord record() {
    return {.topic = topic,
            .partition = partition,
            .key = key,
            .value = value,
            .headers = headers.view(),
            .timestamp = timestamp};
  }
};

struct KafkaProducer::Failed {
  std::unique_ptr<Pending> pending;
  std::int32_t number = RD_KAFKA_PARTITION_UA;  // of the partition, as far as it was chosen
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
  rd_kafka_msg_status_t status = RD_KAFKA_MSG_STATUS_NOT_PERSISTED;
};

struct KafkaProducer::Answered {
  std::unique_ptr<Pending> pending;
  absl::Status why;
};

absl::StatusOr<std::unique_ptr<Producer>> KafkaProducer::Make(const BusOptions& kafka, const ProducerOptions& options) {
  if (options.linger < absl::ZeroDuration()) return absl::InvalidArgumentError("ProducerOptions::linger is negative");
  if (options.is_gapless && options.delivery_timeout != absl::InfiniteDuration()) {
    return absl::InvalidArgumentError("ProducerOptions::is_gapless needs an infinite delivery_timeout");
  }
  std::unique_ptr<KafkaProducer> producer(new KafkaProducer(kafka, options));
  {
    absl::MutexLock lock(&producer->client_mu_);
    DAYBOOK_ASSIGN_OR_RETURN(producer->client_, producer->MakeClient());
  }
  KafkaProducer* raw = producer.get();
  producer->poller_ =
      daybook::internal::StartThread("kafka-poller", [raw](const std::stop_token& stop) { raw->Run(stop); });
  return producer;
}

KafkaProducer::KafkaProducer(const BusOptions& kafka, const ProducerOptions& options)
    : kafka_(kafka), options_(options) {}

absl::StatusOr<std::unique_ptr<Client>> KafkaProducer::MakeClient() {
  auto client = std::make_unique<Client>(kafka_, Role::kProducer, options_.name);
  client->owner = this;
  const bool gives_up = options_.delivery_timeout != absl::InfiniteDuration();
  DAYBOOK_ASSIGN_OR_RETURN(
      ConfHandle conf,
      client->MakeConf(
          {{"enable.idempotence", "true"},
           {"enable.gapless.guarantee", options_.is_gapless ? "true" : "false"},
           {"acks", "all"},
           {"partitioner", "murmur2_random"},
           {"linger.ms", absl::StrCat(absl::ToDoubleMilliseconds(options_.linger))},
           {"message.timeout.ms",
            gives_up ? absl::StrCat(std::max(1, ToMilliseconds(options_.delivery_timeout))) : std::string("0")},
           // Ours are counted here, and purged ones have to fit beside those that are sent again.
           {"queue.buffering.max.messages", "10000000"},
           {"queue.buffering.max.kbytes", "2147483647"}}));
  DAYBOOK_RETURN_IF_ERROR(LimitSizes(options_.sizes, conf.get()));
  rd_kafka_conf_set_dr_msg_cb(conf.get(), OnRdDelivery);
  DAYBOOK_RETURN_IF_ERROR(client->Start(std::move(conf)));
  return client;
}

KafkaProducer::~KafkaProducer() {
  if (poller_.joinable()) {
    poller_.request_stop();
    {
      absl::ReaderMutexLock lock(&client_mu_);
      if (client_ != nullptr) rd_kafka_yield(client_->get());
    }
    poller_.join();
  }
  warm_.clear();
  std::unique_ptr<Client> last;  // handlers may still call Send, which finds none
  {
    absl::MutexLock lock(&client_mu_);
    last = std::move(client_);
    client_failure_ = absl::CancelledError("the producer is closed");
  }
  if (last != nullptr) Empty(*last);
  for (Failed& one : failed_) {
    const absl::Status why = GivenUp(one.error, one.status, one.pending->topic);
    Answer(std::move(one.pending), why);
  }
}

// Takes back everything that the client still has.
void KafkaProducer::Empty(Client& client) {
  rd_kafka_purge(client.get(), RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  const absl::Duration deadline = MonotonicNow() + kReplaceTimeout;
  while (rd_kafka_outq_len(client.get()) > 0 && MonotonicNow() < deadline) rd_kafka_poll(client.get(), 10);
}

absl::StatusOr<std::unique_ptr<KafkaProducer::Pending>> KafkaProducer::Take(const OutgoingRecord& record,
                                                                            DeliveryHandler& done) {
  if (record.topic.empty()) return absl::InvalidArgumentError("a record without a topic");
  auto pending = std::make_unique<Pending>();
  pending->size = SizeOf(record);
  pending->topic.assign(record.topic);
  pending->partition = record.partition;
  if (record.key.has_value()) pending->key.emplace(*record.key);
  if (record.value.has_value()) pending->value.emplace(*record.value);
  for (const Header& header : record.headers) {
    pending->headers.Add(header);
  }
  pending->copied = CopyHeaders(record.headers);
  pending->timestamp = record.timestamp;
  {
    absl::MutexLock lock(&mu_);
    const bool full = order_.is_probing() || in_flight_ >= options_.in_flight_max ||
                      (in_flight_ > 0 && in_flight_bytes_ + pending->size > options_.in_flight_bytes_max);
    if (full) {
      return WithReason(absl::ResourceExhaustedError(
                            absl::StrCat(in_flight_, " records of ", in_flight_bytes_, " bytes are in flight already")),
                        "QUEUE_FULL");
    }
    ++in_flight_;
    in_flight_bytes_ += pending->size;
    pending->number = ++last_number_;
    pending->is_probe = options_.is_gapless && order_.NeedsProbe(record, MonotonicNow());
    if (pending->is_probe) order_.BeginProbe();
  }
  pending->done = std::move(done);
  return pending;
}

// librdkafka's thread wakes up with the first record: by then, the others are as good as there.
std::size_t KafkaProducer::SendTogether(std::span<ToSend> records, absl::Status& error) {
  std::vector<std::unique_ptr<Pending>> taken;
  taken.reserve(records.size());
  error = absl::OkStatus();
  for (ToSend& one : records) {
    absl::StatusOr<std::unique_ptr<Pending>> pending = Take(one.record, one.done);
    error = pending.status();
    if (!error.ok()) break;
    taken.push_back(*std::move(pending));
  }
  for (std::size_t i = 0; i < taken.size(); ++i) {
    const absl::Status sent = SendPending(taken[i]);
    if (sent.ok()) continue;
    error = sent;
    for (std::size_t left = i; left < taken.size(); ++left) {
      Release(*taken[left]);
      records[left].done = std::move(taken[left]->done);
    }
    return i;
  }
  return taken.size();
}

// OK: the delivery report has the record now.
absl::Status KafkaProducer::SendPending(std::unique_ptr<Pending>& pending) {
  absl::ReaderMutexLock lock(&client_mu_);
  while (client_ != nullptr) {
    rd_kafka_t* const client = client_->get();
    // Once it is handed over it may be answered, and gone, before the call returns.
    HeadersHandle headers = std::exchange(pending->copied, nullptr);
    const OutgoingRecord record = pending->record();
    const rd_kafka_resp_err_t error = Produce(client, record, Payload::kReferenced, pending.get(), headers);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      pending.release();  // OnDelivery has it
      return absl::OkStatus();
    }
    pending->copied = std::move(headers);
    if (rd_kafka_fatal_error(client, nullptr, 0) == RD_KAFKA_RESP_ERR_NO_ERROR) {
      return WithRight(RdStatus(error, absl::StrCat("sending ", pending->size, " bytes to ", pending->topic)), "Write",
                       "topic " + pending->topic);
    }
    const std::uint64_t failed = client_number_;
    const auto is_replaced = [this, failed]()
                                 ABSL_SHARED_LOCKS_REQUIRED(client_mu_) { return client_number_ != failed; };
    const bool is_in_handler = std::this_thread::get_id() == poller_.get_id();  // which is who would replace it
    if (is_in_handler || !client_mu_.AwaitWithTimeout(absl::Condition(&is_replaced), 2 * kReplaceTimeout)) {
      return WithReason(absl::ResourceExhaustedError("the Kafka client is being replaced"), "QUEUE_FULL");
    }
  }
  if (options_.is_gapless) return client_failure_;
  return absl::UnavailableError(absl::StrCat("there is no Kafka client now: ", client_failure_.message()));
}

void KafkaProducer::Release(const Pending& pending) {
  absl::MutexLock lock(&mu_);
  --in_flight_;
  in_flight_bytes_ -= pending.size;
  if (pending.is_probe) order_.EndProbe();
}

absl::Status KafkaProducer::WaitForRoom(std::size_t bytes, absl::Duration timeout) {
  const auto has_room = [this, bytes]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return !order_.is_probing() && in_flight_ < options_.in_flight_max &&
           (in_flight_ == 0 || in_flight_bytes_ + bytes <= options_.in_flight_bytes_max);
  };
  absl::MutexLock lock(&mu_);
  if (mu_.AwaitWithTimeout(absl::Condition(&has_room), timeout)) return absl::OkStatus();
  return absl::DeadlineExceededError(absl::StrCat(in_flight_, " records are still in flight"));
}

absl::Status KafkaProducer::Flush(absl::Duration timeout) {
  const auto is_empty = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) { return in_flight_ == 0; };
  absl::MutexLock lock(&mu_);
  if (mu_.AwaitWithTimeout(absl::Condition(&is_empty), timeout)) return absl::OkStatus();
  return absl::DeadlineExceededError(absl::StrCat(in_flight_, " records are still in flight"));
}

std::size_t KafkaProducer::in_flight() const {
  absl::MutexLock lock(&mu_);
  return in_flight_;
}

absl::Status KafkaProducer::health() const {
  absl::ReaderMutexLock lock(&client_mu_);
  return client_ == nullptr ? client_failure_ : client_->health();
}

void KafkaProducer::FailForTests(rd_kafka_resp_err_t error) {
  absl::ReaderMutexLock lock(&client_mu_);  // it is replaced as soon as it has failed, but not under the call
  if (client_ != nullptr) rd_kafka_test_fatal_error(client_->get(), error, "a test");
}

void KafkaProducer::Run(const std::stop_token& stop) {
  {
    absl::ReaderMutexLock lock(&client_mu_);
    warm_ = WarmTopics(client_->get(), options_.topics, absl::Seconds(2));
  }
  while (!stop.stop_requested()) {
    bool has_failed = true;
    {
      absl::ReaderMutexLock lock(&client_mu_);
      if (client_ != nullptr) {
        rd_kafka_poll(client_->get(), kPollMs);
        has_failed = client_->fatal_error() != RD_KAFKA_RESP_ERR_NO_ERROR;
      }
    }
    if (options_.is_gapless && (has_failed || !failed_.empty()) && End()) return;
    if (has_failed && MonotonicNow() >= recreate_at_) Recreate();
  }
}

// Moves the failures of the partition that has caused the end to the front, because callers keep the first error.
absl::Status KafkaProducer::CauseOfEnd(const Client& client) {
  std::ranges::sort(failed_, {}, [](const Failed& one) { return one.pending->number; });
  const rd_kafka_resp_err_t fatal = rd_kafka_fatal_error(client.get(), nullptr, 0);
  const auto first = std::ranges::find_if_not(failed_, IsPurged, &Failed::error);
  if (first == failed_.end()) {
    const std::string topic = failed_.empty() ? absl::StrJoin(options_.topics, ", ") : failed_.front().pending->topic;
    return WithRight(RdStatus(fatal, "the Kafka client failed"), "Write", "topic " + topic);
  }
  const std::string topic = first->pending->topic;
  const std::int32_t partition = first->number;
  absl::Status cause = GivenUp(first->error, first->status, topic);
  // The brokers can refuse a batch with an error that has no meaning here.
  if (fatal == RD_KAFKA_RESP_ERR__GAPLESS_GUARANTEE && (absl::IsCancelled(cause) || absl::IsDataLoss(cause))) {
    cause = absl::InvalidArgumentError(cause.message());
  }
  std::stable_partition(failed_.begin(), failed_.end(),
                        [&](const Failed& one) { return one.number == partition && one.pending->topic == topic; });
  return cause;
}

bool KafkaProducer::End() {
  absl::Status cause;
  {
    absl::MutexLock lock(&client_mu_);
    if (absl::MutexLock counting(&mu_); in_flight_ == 0) {
      order_ = OrderGuard();
      return false;
    }
    warm_.clear();
    if (client_ != nullptr) {
      AwaitResponses(*client_);
      Empty(*client_);
      client_failure_ = CauseOfEnd(*client_);
      client_ = nullptr;
    }
    ++client_number_;
    cause = client_failure_;
  }
  bool is_first = true;
  for (Failed& one : std::exchange(failed_, {})) {
    absl::Status why = one.status == RD_KAFKA_MSG_STATUS_NOT_PERSISTED ? NotDelivered(cause.message()) : Unknown(cause);
    if (std::exchange(is_first, false) && !absl::IsUnavailable(cause)) why = cause;
    Answer(std::move(one.pending), std::move(why));
  }
  return true;
}

void KafkaProducer::Recreate() {
  std::vector<Answered> answers;
  {
    absl::MutexLock lock(&client_mu_);
    warm_.clear();
    absl::Status refusal;
    if (client_ != nullptr) {
      // The brokers give no producer id to a client that may write to no topic. The next client would fail likewise.
      if (client_->fatal_error() == RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED) {
        refusal = RdStatus(client_->fatal_error(), "getting a producer id");
        recreate_at_ = MonotonicNow() + absl::Seconds(1);
      }
      failing_ = client_.get();
      Empty(*client_);
      client_ = nullptr;
      failing_ = nullptr;
    }
    ++client_number_;
    absl::StatusOr<std::unique_ptr<Client>> made = MakeClient();
    if (made.ok()) {
      client_ = *std::move(made);
      Log(LogLevel::kWarning, "a new Kafka client replaces the failed one", {{"client", options_.name}});
    } else {
      client_failure_ = made.status();
    }
    answers = SortOut(std::exchange(failed_, {}), refusal);
  }
  for (Answered& one : answers) Answer(std::move(one.pending), std::move(one.why));
}

// Sends again what is known not to be in the topic, as long as nothing before it in its partition is in doubt.
std::vector<KafkaProducer::Answered> KafkaProducer::SortOut(std::vector<Failed> failed, const absl::Status& refusal) {
  std::sort(failed.begin(), failed.end(),
            [](const Failed& a, const Failed& b) { return a.pending->number < b.pending->number; });
  std::vector<Answered> answers;
  std::map<std::string, std::set<std::int32_t>> in_doubt;  // partitions, by topic, as they are met
  for (Failed& one : failed) {
    std::set<std::int32_t>& doubts = in_doubt[one.pending->topic];
    if (one.status != RD_KAFKA_MSG_STATUS_NOT_PERSISTED) {
      doubts.insert(one.number);
      answers.push_back({std::move(one.pending), Unknown(RdStatus(one.error, "the Kafka client failed"))});
      continue;
    }
    // One whose partition was not chosen yet may belong behind any of them.
    const bool is_behind = one.number == RD_KAFKA_PARTITION_UA ? !doubts.empty() : doubts.contains(one.number);
    if (is_behind) {
      answers.push_back(
          {std::move(one.pending), NotDelivered("the delivery of an earlier record in its partition is uncertain")});
      continue;
    }
    const std::string topic = one.pending->topic;
    if (client_ == nullptr || !refusal.ok()) {
      answers.push_back({std::move(one.pending), refusal.ok() ? NotDelivered(client_failure_.message())
                                                              : WithRight(refusal, "Write", "topic " + topic)});
      continue;
    }
    const rd_kafka_resp_err_t error =
        Produce(client_->get(), one.pending->record(), Payload::kReferenced, one.pending.get());
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      one.pending.release();  // OnDelivery has it
    } else {
      answers.push_back({std::move(one.pending), GivenUp(error, RD_KAFKA_MSG_STATUS_NOT_PERSISTED, topic)});
    }
  }
  return answers;
}

// The newest connection may be newer than the one that brought the answer. Then the change shows one record early, but
// the new connection is there already, so this does no harm.
Delivery KafkaProducer::PlaceOf(const Client& client, const rd_kafka_message_t& message) {
  const auto leader = static_cast<std::uint32_t>(rd_kafka_message_broker_id(&message));
  const std::uint64_t connection = client.connections().newest();
  return {.partition = BusPartition(message.partition),
          .offset = Offset(std::max<std::int64_t>(message.offset, -1)),  // librdkafka has more of them for "unknown"
          .timestamp = TimestampOf(message),
          .leadership = Leadership(connection << 32 | leader)};
}

void KafkaProducer::OnRdDelivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) noexcept {
  Client& client = Client::Of(opaque);
  static_cast<KafkaProducer*>(client.owner)->OnDelivery(client, *message);
}

void KafkaProducer::OnDelivery(Client& client, const rd_kafka_message_t& message) {
  std::unique_ptr<Pending> pending(static_cast<Pending*>(message._private));
  if (message.err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    client.SayReachable();
    if (options_.is_gapless) NoteStored(client, *pending, message);
    Answer(std::move(pending), PlaceOf(client, message));
    return;
  }
  const rd_kafka_msg_status_t status = rd_kafka_message_status(&message);
  if (options_.is_gapless || &client == failing_ || client.fatal_error() != RD_KAFKA_RESP_ERR_NO_ERROR) {
    failed_.push_back(
        {.pending = std::move(pending), .number = message.partition, .error = message.err, .status = status});
    return;
  }
  const absl::Status why = GivenUp(message.err, status, pending->topic);
  Answer(std::move(pending), why);
}

void KafkaProducer::NoteStored(Client& client, const Pending& pending, const rd_kafka_message_t& message) {
  const std::int32_t partitions = pending.is_probe && !pending.partition ? CountPartitions(client.get(), message) : 0;
  absl::MutexLock lock(&mu_);
  order_.NoteStored(pending.topic, BusPartition(message.partition), MonotonicNow());
  if (partitions > 0) order_.NotePartitions(pending.topic, partitions);
}

void KafkaProducer::Answer(std::unique_ptr<Pending> pending, absl::StatusOr<Delivery> result) {
  if (pending->done) pending->done(std::move(result));
  Release(*pending);
}

}  // namespace daybook::bus::internal
