#ifndef DAYBOOK_CAPTURE_INTERNAL_INSTANCE_GATEWAY_H_
#define DAYBOOK_CAPTURE_INTERNAL_INSTANCE_GATEWAY_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <ostream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/clock.h"
#include "daybook/capture/internal/database.h"
#include "daybook/cdc/internal/command_sink.h"
#include "daybook/cdc/internal/gateway.h"
#include "daybook/cdc/internal/record_file.h"
#include "daybook/store/key_value.h"

namespace daybook::capture {

struct InstanceGatewayOptions {
  const Database* database = nullptr;  // what is captured; outlives the gateway
  std::string data_dir;  // dead letters go to data_dir/dead-letters; "" = they are logged, and kept nowhere
  std::string instance;  // "uk"; part of every id
  const Clock* clock = &Clock::System();
  // As in cdc::GatewayOptions.
  cdc::Role role = cdc::Role::kActive;
  cdc::GatewayOptions::DeadLetters dead_letters = cdc::GatewayOptions::DeadLetters::kDirectory;
  std::string replay_topic;
  bool checks_connector_version = false;
  std::vector<std::string> accept_connector_settings = {};
  bool sink_may_be_ahead = false;
  // Sees each record of a file, even if its offset was read before. May be empty.
  std::function<void(const cdc::Record&)> on_file_record = {};
};

// How far an ingestion is; given to the caller's progress function.
struct IngestProgress {
  cdc::RecordFileProgress file;
  cdc::GatewayCounters gateway;
};

// The gateway from one database's tables to commands: tables, mappings and engine joined.
//
//   auto gateway = *InstanceGateway::Open({.database = &Shop(), .data_dir = dir, .instance = "uk"}, kv.get(), &sink);
//   DAYBOOK_RETURN_IF_ERROR(gateway->IngestFile("records.ndjson.gz", report));
//
// Thread safety: one thread drives it; counters() from any thread.
class InstanceGateway {
 public:
  using Progress = std::function<void(const IngestProgress&)>;

  // Errors as cdc::Gateway::Open. What a kill left in the outbox is published by the first Tick or IngestFile.
  static absl::StatusOr<std::unique_ptr<InstanceGateway>> Open(InstanceGatewayOptions options, store::KeyValue* kv,
                                                               cdc::CommandSink* sink);
  ~InstanceGateway();

  // Reads the file to its end, emits everything and waits until all of it is acknowledged. Lines that are not records
  // go to the dead letters. kDataLoss: damaged file; kFailedPrecondition: truncated table; kCancelled after Cancel().
  absl::Status IngestFile(const std::string& path, const Progress& progress = nullptr);

  // Emits everything that is open, and waits until all of it is acknowledged. kCancelled after Cancel().
  absl::Status SendAll(const std::function<void()>& on_step = nullptr);

  // Publishes and emits what is due; call it every 20 ms when no file is being ingested.
  absl::Status Tick();

  // Makes a running IngestFile return kCancelled soon; from any thread.
  void Cancel();

  cdc::GatewayCounters counters() const;
  cdc::Gateway& engine();

 private:
  struct Impl;
  explicit InstanceGateway(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// One line of what a snapshot lacks, a warning if it is anything: the number, and the first tables and keys.
void LogSnapshotCheck(const Database& database, const std::string& instance, const cdc::SnapshotCheck& check);

// How many rows to look at in one CheckSnapshot between other work.
inline constexpr std::size_t kSnapshotRowsPerStep = 10'000;

// --dry_run: prints the commands that the file would cause, one JSON object a line ({"command_id","stream","type",
// "command"}), and keeps nothing.
absl::Status DryRun(const InstanceGatewayOptions& options, const std::string& path, std::ostream& out);

// Returns kFailedPrecondition if the database is a mirror, and its gateway holds rows back.
absl::Status CheckMirror(const Database& database, const std::string& instance, const cdc::GatewayCounters& counters);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_INSTANCE_GATEWAY_H_
