#include "daybook/kafka/internal/client.h"

#include <pthread.h>
#include <sched.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/kafka/internal/client_log.h"
#include "daybook/kafka/internal/figures.h"
#include "daybook/kafka/internal/rd_status.h"
#include "daybook/kafka/internal/tls_renewal.h"

namespace daybook::bus::internal {
namespace {

Settings CommonSettings(const BusOptions& options, std::string_view name) {
  return {{"bootstrap.servers", options.brokers},
          {"client.id", absl::StrCat(options.client_id, name.empty() ? "" : "-", ToAbsl(name.substr(0, 40)))},
          {"statistics.interval.ms", absl::StrCat(absl::ToInt64Milliseconds(options.figures_interval))},
          {"socket.nagle.disable", "true"},
          {"log.connection.close", "false"}};
}

void OnRdError(rd_kafka_t*, int error, const char* reason, void* opaque) noexcept {
  Client::Of(opaque).OnError(static_cast<rd_kafka_resp_err_t>(error), reason);
}

int OnRdFigures(rd_kafka_t*, char* json, std::size_t size, void* opaque) noexcept {
  Client::Of(opaque).OnFigures(std::string_view(json, size));
  return 0;  // librdkafka frees it
}

// A broker's thread wakes up with the first record, and would take the processor from the thread that is about to give
// it the next ones: the first would go alone, the others a round trip later.
rd_kafka_resp_err_t OnRdThreadStart(rd_kafka_t*, rd_kafka_thread_type_t type, const char*, void*) noexcept {
  const sched_param none{};
  if (type == RD_KAFKA_THREAD_BROKER) pthread_setschedparam(pthread_self(), SCHED_BATCH, &none);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

rd_kafka_resp_err_t OnRdConnection(rd_kafka_t*, std::int32_t broker, const char*, const char*, int, const char* state,
                                   void* connections) noexcept {
  static_cast<Connections*>(connections)->OnState(broker, state);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

// librdkafka calls it before it queues the response's records.
rd_kafka_resp_err_t OnRdResponse(rd_kafka_t*, int, const char*, std::int32_t broker, std::int16_t api, std::int16_t,
                                 std::int32_t, std::size_t, std::int64_t, rd_kafka_resp_err_t,
                                 void* connections) noexcept {
  constexpr std::int16_t kFetchApi = 1;
  if (api == kFetchApi) static_cast<Connections*>(connections)->OnFetchResponse(broker);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

absl::Status BrokersAway(const std::string& why) { return WithReason(absl::UnavailableError(why), "BROKERS_AWAY"); }

}  // namespace

Client::Client(const BusOptions& options, Role role, std::string name)
    : options_(options), role_(role), name_(std::move(name)) {}

// librdkafka 2.0.2 waits for ever for a reference that it has lost when the topic of a reader is deleted, or brokers
// come and go at the wrong moment; or for an answer, see CloseConsumer. Its threads are then left behind, with a
// warning, rather than ours with them.
Client::~Client() {
  constexpr absl::Duration kPatience = absl::Seconds(5);
  if (handle_ == nullptr) return;
  if (options_.login != nullptr) options_.login->Detach(handle_);
  std::unique_ptr<Attempt> attempt = std::move(letting_go_);
  if (attempt == nullptr || attempt->Await(kPatience)) {
    attempt = std::make_unique<Attempt>([handle = handle_] {
      // Owners have closed it; closing would call them back.
      rd_kafka_destroy_flags(handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    });
    if (attempt->Await(kPatience)) return;
  }
  Log(LogLevel::kWarning, "librdkafka could not close a client. Its threads are left behind",
      {{"client", name_}, {"so_far", static_cast<std::int64_t>(LeaveBehind(std::move(attempt), connections_))}});
}

rd_kafka_resp_err_t Client::OnRdNew(rd_kafka_t* client, const rd_kafka_conf_t*, void* self, char*,
                                    std::size_t) noexcept {
  const Client& made = *static_cast<Client*>(self);
  Connections& connections = *made.connections_;
  rd_kafka_resp_err_t error =
      rd_kafka_interceptor_add_on_broker_state_change(client, "daybook", OnRdConnection, &connections);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return error;
  if (made.role_ != Role::kConsumer) {
    return rd_kafka_interceptor_add_on_thread_start(client, "daybook", OnRdThreadStart, nullptr);
  }
  error = rd_kafka_interceptor_add_on_response_received(client, "daybook", OnRdResponse, &connections);
  return error != RD_KAFKA_RESP_ERR_NO_ERROR ? error : ReportFetchLines(client, connections);
}

absl::StatusOr<ConfHandle> Client::MakeConf(const Settings& settings) {
  Settings own = settings;
  own.merge(SecuritySettings(options_));
  own.merge(CommonSettings(options_, name_));
  DAYBOOK_ASSIGN_OR_RETURN(ConfHandle conf, CombineProperties(options_, role_, name_, own));
  rd_kafka_conf_interceptor_add_on_new(conf.get(), "daybook", OnRdNew, this);
  rd_kafka_conf_set_opaque(conf.get(), this);
  rd_kafka_conf_set_error_cb(conf.get(), OnRdError);
  rd_kafka_conf_set_stats_cb(conf.get(), OnRdFigures);
  ForwardLog(conf.get());
  return conf;
}

absl::Status Client::Start(ConfHandle conf) {
  std::array<char, 512> why{};
  const rd_kafka_type_t type = role_ == Role::kConsumer ? RD_KAFKA_CONSUMER : RD_KAFKA_PRODUCER;
  rd_kafka_t* made =
      CreateWithRenewedTls(options_.tls, [&] { return rd_kafka_new(type, conf.get(), why.data(), why.size()); });
  if (made == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat("Kafka client ", name_, ": ", why.data()));
  }
  conf.release();  // the client's now
  handle_ = made;
  if (options_.login != nullptr) options_.login->Attach(handle_);
  return absl::OkStatus();
}

// librdkafka (to 2.15, its issue 5573) asks a partition to stop once more where it is let go of again before the first
// stop is through, and aborts the process at the second answer. Its main thread does one thing after the other: the
// stops stand before the first question, their answers before the second.
void Client::AwaitStops() {
  for (int i = 0; i < 2; ++i) {
    rd_kafka_topic_partition_list_t* assigned = nullptr;
    if (rd_kafka_assignment(get(), &assigned) == RD_KAFKA_RESP_ERR_NO_ERROR) ListHandle(assigned).reset();
  }
}

absl::Status Client::Assign(const rd_kafka_topic_partition_list_t* partitions) {
  AwaitStops();
  return RdStatus(rd_kafka_assign(get(), partitions), partitions == nullptr ? "unassign" : "assign");
}

// What librdkafka (before 2.10, its issue 4884) is asked while it ends a group may never be answered: it throws away
// all that waits. It ends a revocation by itself that was there before the closing; one that the closing made, it waits
// with until it is answered. Which of both it was is not to be seen: who has not closed soon gets the answer, in a
// thread that nothing waits for.
absl::Status Client::CloseConsumer(absl::Duration timeout) {
  constexpr absl::Duration kByItself = absl::Milliseconds(50);
  AwaitStops();
  const absl::Duration begun = MonotonicNow();
  const QueueHandle queue(rd_kafka_queue_get_consumer(get()));
  const ErrorHandle error(rd_kafka_consumer_close_queue(get(), queue.get()));
  if (error != nullptr) return RdStatus(rd_kafka_error_code(error.get()), "closing " + name_);
  while (rd_kafka_consumer_closed(get()) == 0) {
    const absl::Duration taken = MonotonicNow() - begun;
    if (taken > timeout) return absl::UnavailableError(name_ + " was not closed in time");
    if (owes_letting_go_ && letting_go_ == nullptr && taken >= kByItself) {
      letting_go_ = std::make_unique<Attempt>([handle = get()] { rd_kafka_assign(handle, nullptr); });
    }
    const MessageHandle message(rd_kafka_consumer_poll(get(), 10));
  }
  return absl::OkStatus();
}

absl::Status Client::health() const {
  // Without a token, librdkafka neither connects nor reports an error.
  if (options_.login != nullptr && !options_.login->last_renewal().ok() && options_.login->secret().empty()) {
    return WithLoginFailure(BrokersAway("there is no token for " + options_.brokers));
  }
  absl::MutexLock lock(&mu_);
  return WithLoginFailure(health_);
}

absl::Status Client::WithLoginFailure(const absl::Status& status) const {
  if (options_.login == nullptr || !absl::IsUnavailable(status)) return status;
  const absl::Status renewal = options_.login->last_renewal();
  return renewal.ok() ? status : Annotate(status, std::string(renewal.message()));
}

void Client::SayReachable() {
  if (is_reachable_.load(std::memory_order_relaxed)) return;
  absl::MutexLock lock(&mu_);
  is_reachable_.store(true, std::memory_order_relaxed);
  is_silent_.store(false, std::memory_order_relaxed);
  health_ = absl::OkStatus();
  Log(LogLevel::kInfo, "the broker can be reached again", {{"client", name_}, {"brokers", options_.brokers}});
}

bool Client::AskSignOfLife(absl::Duration timeout) {
  const rd_kafka_metadata_t* raw = nullptr;
  const bool answered =
      rd_kafka_metadata(get(), 0, nullptr, &raw, ToMilliseconds(timeout)) == RD_KAFKA_RESP_ERR_NO_ERROR;
  const MetadataHandle metadata(raw);
  if (answered) SayReachable();
  return answered;
}

void Client::SaySilent(absl::Duration silence) {
  absl::MutexLock lock(&mu_);
  if (!is_reachable_.load(std::memory_order_relaxed) && !is_silent_.load(std::memory_order_relaxed)) return;
  if (is_reachable_.exchange(false)) {
    Log(LogLevel::kWarning, "no broker responds", {{"client", name_}, {"brokers", options_.brokers}});
  }
  is_silent_.store(true, std::memory_order_relaxed);
  health_ = BrokersAway(
      absl::StrCat("no broker of ", options_.brokers, " has responded for ", absl::ToInt64Seconds(silence), " s"));
}

void Client::OnError(rd_kafka_resp_err_t error, std::string_view reason) {
  if (error == RD_KAFKA_RESP_ERR__FATAL) {
    std::array<char, 512> why{};
    const rd_kafka_resp_err_t fatal = rd_kafka_fatal_error(get(), why.data(), why.size());
    if (fatal != RD_KAFKA_RESP_ERR__GAPLESS_GUARANTEE) {  // the sender of a refused record reports that
      Log(LogLevel::kError, "the Kafka client has failed, and cannot recover",
          {{"client", name_}, {"why", std::string(why.data())}});
    }
    fatal_.store(fatal, std::memory_order_release);
    return;
  }
  if (error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART || error == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION) {
    has_lost_partition_ = true;
  }
  absl::MutexLock lock(&mu_);
  const bool decides = error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN || error == RD_KAFKA_RESP_ERR__AUTHENTICATION ||
                       error == RD_KAFKA_RESP_ERR__SSL;
  if (error != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) last_reason_ = std::string(reason);
  if (!decides) return;
  if (is_reachable_.exchange(false)) {
    Log(LogLevel::kWarning, "no broker can be reached",
        {{"client", name_}, {"brokers", options_.brokers}, {"why", last_reason_}});
  }
  health_ = BrokersAway(absl::StrCat("no broker of ", options_.brokers,
                                     " can be reached: ", last_reason_.empty() ? std::string(reason) : last_reason_));
}

void Client::OnFigures(std::string_view json) {
  const ClientFigures read = ReadFigures(json, name_);
  if (read.brokers_up > 0 && !is_silent_.load(std::memory_order_relaxed)) SayReachable();
  if (options_.figures) options_.figures(read.figures);
}

absl::Status CheckOptions(const BusOptions& options) {
  if (options.brokers.empty()) return absl::InvalidArgumentError("the list of brokers is empty. Set --kafka_brokers");
  if (options.figures_interval < absl::Milliseconds(1)) {
    return absl::InvalidArgumentError("KafkaOptions::figures_interval is less than a millisecond");
  }
  for (const Role role : {Role::kConsumer, Role::kProducer}) {
    Client client(options, role, "check");
    DAYBOOK_ASSIGN_OR_RETURN(const ConfHandle conf, client.MakeConf({}));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::int32_t> AskPartitionCount(rd_kafka_t* client, const std::string& topic, absl::Duration timeout) {
  const TopicHandle handle(rd_kafka_topic_new(client, topic.c_str(), nullptr));
  if (handle == nullptr) return RdStatus(rd_kafka_last_error(), "topic " + topic);
  const std::string what = "metadata of topic " + topic;
  std::int32_t count = 0;
  DAYBOOK_RETURN_IF_ERROR(AskAgain(timeout, [&](absl::Duration left) {
    const rd_kafka_metadata_t* raw = nullptr;
    const rd_kafka_resp_err_t error = rd_kafka_metadata(client, 0, handle.get(), &raw, ToMilliseconds(left));
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
      return Client::Of(rd_kafka_opaque(client)).WithLoginFailure(RdStatus(error, what));
    }
    const MetadataHandle metadata(raw);
    if (metadata->topic_cnt != 1) return absl::UnavailableError(what + ": the broker did not respond");
    count = metadata->topics[0].partition_cnt;
    return WithRight(RdStatus(metadata->topics[0].err, what), "Describe", "topic " + topic);
  }));
  return count;
}

absl::StatusOr<std::int32_t> AskKnownPartitionCount(rd_kafka_t* client, const std::string& topic,
                                                    std::int32_t partitions, absl::Duration timeout) {
  constexpr absl::Duration kPatience = absl::Seconds(5);
  absl::StatusOr<std::int32_t> count =
      absl::UnavailableError("metadata of topic " + topic + ": timed out before the request was sent");
  const absl::Status asked = AskAgain(std::min(timeout, kPatience), [&](absl::Duration left) {
    absl::StatusOr<std::int32_t> answer = AskPartitionCount(client, topic, left);
    // The last question has little time. That it got no answer does not count against an earlier one.
    if (absl::IsUnavailable(answer.status()) && !absl::IsUnavailable(count.status())) return answer.status();
    count = std::move(answer);
    const bool lacks = absl::IsNotFound(count.status()) || (count.ok() && *count < partitions);
    return lacks ? absl::UnavailableError("not known yet") : count.status();
  });
  return asked.ok() || absl::IsUnavailable(asked) ? count : asked;
}

}  // namespace daybook::bus::internal
