#ifndef DAYBOOK_CAPTURE_INTERNAL_LIVE_GATEWAY_H_
#define DAYBOOK_CAPTURE_INTERNAL_LIVE_GATEWAY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/capture/internal/connector_watch.h"
#include "daybook/capture/internal/database.h"
#include "daybook/cdc/internal/command_sink.h"
#include "daybook/cdc/internal/gateway.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::capture {

// A Confluent-compatible schema registry, for change records in Avro.
struct SchemaRegistryOptions {
  std::string url = {};   // "" = none, and Avro records are dead-lettered
  std::string user = {};  // for basic authentication
  std::string password_file = {};
  std::string ca_file = {};                  // PEM; "" = the system's CAs
  std::set<std::uint32_t> skipped_ids = {};  // records with these schemas are dead-lettered instead of waiting
  // Avro converters can replace NULL with a column's default. Unless this is set, capture pauses at such a column.
  bool trusts_defaults = false;
  std::string token_file = {};  // a bearer token instead of a user; another program may renew it
};

struct LiveGatewayOptions {
  const Database* database = nullptr;  // what is captured; outlives the gateway
  std::string data_dir;                // rows go to data_dir/gateway-<instance>, dead letters to data_dir/dead-letters
  std::vector<Source> sources;
  // Of Kafka Connect's REST API, to check the connectors that write the topics; "" = they are not checked.
  std::string connect_address;
  // Where the rows of an instance are kept; none: RocksDB in data_dir. For tests.
  std::function<absl::StatusOr<std::unique_ptr<store::KeyValue>>(const std::string& instance)> open_rows;

  // Set: commands go there, this process is the only one, and records that are not understood go to the directory.
  // nullptr: commands and dead letters go to topics, and of all processes with the same group one publishes.
  cdc::CommandSink* sink = nullptr;
  std::string group;                                  // also the transactional id; "" = "SERVICE-gateway"
  absl::Duration session_timeout = absl::Seconds(6);  // without a sign of life: another process takes over
  absl::Duration hang_timeout = absl::Seconds(30);    // its own thread stands still for longer: likewise
  int command_partitions = 1;  // of the command topics, if they have to be created: one log, so one

  // A connector that gives no sign of life for so long counts as dead (source_watch.h); 0: it is not watched.
  absl::Duration heartbeat_timeout = absl::Seconds(30);

  // Topics whose stored positions are forgotten at the start: they were recreated, or what comes next was deleted.
  std::vector<std::string> forget_positions;
  // What to do about a topic that is read for the first time and does not begin at its first record.
  enum class MissingHistory { kRefuse, kAccept } missing_history = MissingHistory::kRefuse;

  const Clock* clock = &Clock::System();
  std::function<void(absl::Duration)> on_published;  // from commit at the source to commit in the command topic

  // For a `sink` whose data can be restored or lost apart from the rows. It is called for each instance at the start,
  // and may ask its gateway to resend. If it is set, the topics are read to their ends before the first command, so
  // that the sink never gets an older state than it has (cdc::GatewayOptions::sink_may_be_ahead).
  std::function<absl::Status(store::KeyValue& rows, cdc::Gateway& gateway)> check_sink = nullptr;

  // Is called on the gateway's thread if the brokers refuse the settings of its first join, such as session_timeout.
  // The gateway then stops. After a first join, it retries such a refusal like a missing right.
  std::function<void(const absl::Status&)> on_join_refused = nullptr;

  SchemaRegistryOptions schema_registry = {};
  // Capture halts at a connector's lossy setting or version. Its error names the entry that accepts it.
  std::vector<std::string> accept_connector_settings = {};
};

// What a live gateway is doing, for people and metrics.
struct LiveGatewayStatus {
  enum class Phase {
    kStarting,    // makes its topics, finds where to go on
    kStandby,     // applies records; another process publishes
    kTakingOver,  // has become the owner: fences the one before, and reads the topics to their ends
    kActive,      // publishes
    kStopped,     // see `error`
  };
  struct Instance {
    Source source;
    cdc::GatewayCounters counters;
    cdc::SnapshotCheck snapshot;               // which rows the newest full snapshot lacks
    std::optional<ConnectorReport> connector;  // nullopt: not checked, or not yet
    cdc::IncompleteTransactions incomplete_transactions = nullptr;
  };

  const Database* database = nullptr;
  Phase phase = Phase::kStarting;
  absl::Status error;           // why it has stopped, or, while its thread hangs, for how long
  absl::Status bus;             // OK, or why the brokers or the schema registry cannot be used
  absl::Status delivery;        // OK, or why what waits to be published could not be: it is tried again and again
  bool caught_up = false;       // has read every topic to its end at least once
  std::uint64_t takeovers = 0;  // how often it became active
  std::uint64_t transactions = 0;
  std::uint64_t rounds = 0;  // how often it has read, applied and published: what was read two rounds ago is applied
  std::vector<Instance> instances;
  std::vector<bus::PartitionProgress> partitions;
  // By dead-letter topic: how many letters wait for a decision. Filled in by who follows them (gateway_letters.h).
  std::map<std::string, std::uint64_t> dead_letters;
};
std::string_view PhaseName(LiveGatewayStatus::Phase phase);

// Gateways from the live topics of one or several databases to commands, on a thread of its own.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto live, LiveGateway::Start(
//       *bus, {.database = &Shop(), .data_dir = dir, .sources = {{"uk", "shop-uk"}}}));
//   if (live->Readiness().ok()) …
//   live->Stop(absl::Seconds(10));
//
// Thread safety: every method from any thread.
// Invariants:
//   1. Positions in the topics are kept in the batch with the rows: killed anywhere, it goes on there.
//   2. With topics as output: of all processes of a group one publishes, and it publishes only after the one before was
//      fenced and everything was applied and read back that that one can have read or written. No command is twice in
//      what is read as committed, and none is missing.
//   3. What cannot be gone on from (OFFSET_OUT_OF_RANGE, TOPIC_RECREATED, PARTITION_GONE, HISTORY_MISSING, a truncated
//      table) stops it with an error that says what to do; nothing is skipped.
class LiveGateway {
 public:
  // kInvalidArgument: no sources, or a malformed address of Connect. kFailedPrecondition with reason SOURCE_CHANGED:
  // the directory's rows came from another topic prefix; else as cdc::Gateway::Open. Does not wait for a
  // broker. The bus outlives it.
  static absl::StatusOr<std::unique_ptr<LiveGateway>> Start(bus::Bus& bus, LiveGatewayOptions options);
  // As Stop(zero).
  ~LiveGateway();

  // Reads no more, publishes what is in the outbox within `grace`, leaves the group and joins the thread. Idempotent.
  void Stop(absl::Duration grace);

  // Has each instance send every aggregate again (cdc::Gateway::Resend). They are `resending` in status()
  // from now until all is in their outboxes. kFailedPrecondition (reason NOT_PUBLISHING): this gateway is not active.
  absl::Status Resend();

  const Database& database() const;
  LiveGatewayStatus status() const;
  // What it keeps in the data directory.
  std::vector<store::OpenStore> stores() const;

  // OK once everything was read to the end and as long as it works, the brokers answer and take what is published.
  absl::Status Readiness() const;

 private:
  struct Impl;
  explicit LiveGateway(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_LIVE_GATEWAY_H_
