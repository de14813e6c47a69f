#ifndef DAYBOOK_KAFKA_INTERNAL_CLIENT_H_
#define DAYBOOK_KAFKA_INTERNAL_CLIENT_H_

#include <librdkafka/rdkafka.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/kafka/internal/attempt.h"
#include "daybook/kafka/internal/bus_options.h"
#include "daybook/kafka/internal/connections.h"
#include "daybook/kafka/internal/handles.h"
#include "daybook/kafka/internal/properties.h"

namespace daybook::bus::internal {

// What every client of librdkafka has here: settings, whether a broker can be reached, figures, log lines.
//
// Topics, messages and queues of it are let go before it is destroyed, which takes at most some seconds.
// Made in two steps because librdkafka's callbacks get a pointer to it: MakeConf, then more callbacks on the conf, then
// Start. Thread safety: health() from any thread; the callbacks run where the client is polled.
class Client {
 public:
  Client(const BusOptions& options, Role role, std::string name);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client();

  // Combines the user's properties with `settings`; callbacks get `opaque`, which is or leads to this client.
  // kInvalidArgument naming the property.
  absl::StatusOr<ConfHandle> MakeConf(const Settings& settings);

  // `opaque`: what rd_kafka_opaque gives; its first use must be through OfOpaque.
  absl::Status Start(ConfHandle conf);

  rd_kafka_t* get() const { return handle_; }
  const std::string& name() const { return name_; }
  const BusOptions& options() const { return options_; }

  // Replaces what a consumer reads, once it has let go of what it read before; nullptr: by nothing. The one
  // way to do so: librdkafka's own aborts the process if it is called too soon again.
  absl::Status Assign(const rd_kafka_topic_partition_list_t* partitions);

  // Closes a consumer: leaves its group, ends its reading. Its callbacks must ask it nothing meanwhile, and say
  // OweLettingGo instead of letting go of partitions. kUnavailable: not within `timeout`.
  absl::Status CloseConsumer(absl::Duration timeout);

  // librdkafka may wait for this consumer to let go of its partitions: CloseConsumer does.
  void OweLettingGo() { owes_letting_go_ = true; }

  absl::Status health() const;
  // If `status` is kUnavailable while the token or password cannot be renewed, adds that likely cause.
  absl::Status WithLoginFailure(const absl::Status& status) const;
  // Something came back from a broker.
  void SayReachable();
  // Asks the brokers for a sign of life, and waits for at most `timeout`: false if none came. One that hangs keeps its
  // connections, so nothing else shows it soon.
  bool AskSignOfLife(absl::Duration timeout);
  // None came for so long. Until one does, the client is not healthy.
  void SaySilent(absl::Duration silence);
  // Called in the thread that polls, for errors that concern the client as a whole.
  void OnError(rd_kafka_resp_err_t error, std::string_view reason);
  void OnFigures(std::string_view json);
  // Whether a connection was lost since the last call: much may have happened at the brokers meanwhile. For one thread.
  bool TakeConnectionLost() {
    const std::uint64_t lost = connections_->lost();
    return std::exchange(known_lost_, lost) != lost;
  }
  // Whether an assigned partition has disappeared from the metadata since the last call.
  bool TakePartitionLost() { return has_lost_partition_.exchange(false); }
  Connections& connections() const { return *connections_; }

  // The code of a fatal error; NO_ERROR if there is none.
  rd_kafka_resp_err_t fatal_error() const { return fatal_.load(std::memory_order_acquire); }

  // The owner's pointer, for its own callbacks.
  void* owner = nullptr;
  static Client& Of(void* opaque) { return *static_cast<Client*>(opaque); }

 private:
  static rd_kafka_resp_err_t OnRdNew(rd_kafka_t* client, const rd_kafka_conf_t* conf, void* self, char* why,
                                     std::size_t size) noexcept;
  void AwaitStops();

  const BusOptions options_;  // a copy: clients may outlive the bus by the batches that they gave out
  const Role role_;
  const std::string name_;
  std::atomic<rd_kafka_resp_err_t> fatal_ = RD_KAFKA_RESP_ERR_NO_ERROR;
  std::atomic<bool> has_lost_partition_ = false;
  std::atomic<bool> is_reachable_ = true;
  std::atomic<bool> is_silent_ = false;  // a connection alone does not make it reachable again
  const std::shared_ptr<Connections> connections_ = std::make_shared<Connections>();
  std::uint64_t known_lost_ = 0;
  mutable absl::Mutex mu_;
  std::string last_reason_ ABSL_GUARDED_BY(mu_);
  absl::Status health_ ABSL_GUARDED_BY(mu_);
  rd_kafka_t* handle_ = nullptr;
  bool owes_letting_go_ = false;
  std::unique_ptr<Attempt> letting_go_;  // by CloseConsumer
};

// Why the options would be refused, without making a client.
absl::Status CheckOptions(const BusOptions& options);

// How many partitions a topic has; `client` must not make topics by asking. kNotFound, kUnavailable.
absl::StatusOr<std::int32_t> AskPartitionCount(rd_kafka_t* client, const std::string& topic, absl::Duration timeout);

// The same of a topic that had so many partitions. A broker that has just started may say that it does not know them:
// only if it still says so after some seconds is the answer kNotFound, or a smaller number.
absl::StatusOr<std::int32_t> AskKnownPartitionCount(rd_kafka_t* client, const std::string& topic,
                                                    std::int32_t partitions, absl::Duration timeout);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_CLIENT_H_
