#include "daybook/topics/internal/backup_catch_up.h"

#include <atomic>
#include <boost/json.hpp>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <stop_token>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/data_directory.h"
#include "daybook/app/local_only.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/cluster/follower.h"
#include "daybook/cluster/journal_place.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/rocks_checkpoint.h"
#include "daybook/topics/internal/journal_cut.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kBackupBrokerTimeout = absl::Seconds(10);
constexpr absl::Duration kBackupReadSlice = absl::Milliseconds(100);
constexpr absl::Duration kBackupPauseMax = absl::Milliseconds(1600);
constexpr int kBackupsWaitingMax = 16;

// Returns the first offset that each replica lacks.
absl::StatusOr<std::vector<bus::Offset>> NextOffsetsIn(const std::string& directory) {
  const auto stored = store::internal::StoredLogs::Open(directory);
  std::vector<bus::Offset> offsets;
  for (const auto& log : stored.logs) {
    DAYBOOK_RETURN_IF_ERROR(log.status);
    DAYBOOK_ASSIGN_OR_RETURN(const auto input, log.reader->FindInputPosition(cluster::kJournalInput));
    offsets.emplace_back();
    if (!input.has_value()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const cluster::JournalPlace place, cluster::DecodePlace(*input));
    offsets.back() = place.last.offset.Next();
  }
  return offsets;
}

absl::Status AdvanceReplica(const BackupSource& copy, PartitionId partition, bus::Offset end, bus::Bus& bus,
                            const std::stop_token& stop) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto replica, OpenCopy(copy.replicas, partition));
  cluster::FollowerOptions options;
  options.journal = {copy.journal, bus::BusPartition(static_cast<std::int32_t>(partition.value()))};
  options.broker_timeout = kBackupBrokerTimeout;
  options.end = end;
  DAYBOOK_ASSIGN_OR_RETURN(const auto follower, cluster::Follower::Open(options, bus, *replica));
  bus::Offset next = follower->stats().next;
  absl::Duration advanced_at = MonotonicNow();
  while (next < end && MonotonicNow() - advanced_at < kBackupBrokerTimeout) {
    if (stop.stop_requested()) return absl::CancelledError("the instance is stopping");
    DAYBOOK_RETURN_IF_ERROR(follower->ReadOn(kBackupReadSlice));
    const bus::Offset before = std::exchange(next, follower->stats().next);
    if (next > before) advanced_at = MonotonicNow();
  }
  if (next == end) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("the copy of ", options.journal.ToString(), " stays at offset ",
                                             next.value(), " instead of ", end.value(), ": check the brokers"));
}

absl::StatusOr<JournalCut> FindCutOf(const BackupSource& source, bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto consumer,
                           bus.NewConsumer({.name = "backup", .isolation = bus::Isolation::kReadUncommitted}));
  const auto read_ends = [&]() -> absl::StatusOr<std::vector<bus::Offset>> {
    std::vector<bus::Offset> ends;
    while (ends.size() < source.replicas.partitions) {
      const bus::BusPartition partition(static_cast<std::int32_t>(ends.size()));
      const auto range = consumer->Offsets({source.journal, partition}, kBackupBrokerTimeout);
      if (!range.ok()) return Annotate(range.status(), "Kafka did not serve the journal");
      ends.push_back(range->end);
    }
    return ends;
  };
  return FindJournalCut(read_ends, source.request_pause, kBackupPauseMax);
}

// Read models and to-do lists stay behind the logs, and catch up at the next start. After an error of the journal, each
// replica is still valid, but the directory is not marked as consistent.
absl::Status CatchUpToOneInstant(const BackupSource& copy, const std::stop_token& stop) {
  if (stop.stop_requested()) return absl::CancelledError("the instance is stopping");
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<bus::Offset> next, NextOffsetsIn(copy.replicas.data_dir));
  if (next.size() != copy.replicas.partitions) return absl::NotFoundError("the checkpoint was removed");
  DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<bus::Bus> bus, copy.connect());
  DAYBOOK_ASSIGN_OR_RETURN(const JournalCut cut, FindCutOf(copy, *bus));
  for (std::uint32_t i = 0; i < next.size(); ++i) {
    if (next[i] == cut.ends[i]) continue;
    DAYBOOK_RETURN_IF_ERROR(AdvanceReplica(copy, PartitionId(i), cut.ends[i], *bus, stop));
  }
  if (!cut.is_one_instant) {
    return absl::UnavailableError(
        "the journal kept growing: a leader is unreachable or runs release 0.3.0 or older, or the brokers are too "
        "slow");
  }
  return store::internal::MarkConsistent(store::internal::StoredLogs::Open(copy.replicas.data_dir));
}

// Handles one request at a time, off the admin server's thread.
class BackupCatchUp {
 public:
  BackupCatchUp(BackupSource instance, observe::Metrics& metrics)
      : instance_(std::move(instance)),
        inconsistent_(metrics.GetGauge("cluster_backup_inconsistent",
                                       "1 if this instance's last backup could not catch up with the journal")) {}

  void Start(const std::filesystem::path& name, http::Responder responder) {
    BackupSource copy = instance_;
    copy.replicas.data_dir = std::filesystem::path(instance_.replicas.data_dir) / store::kCheckpointsFolder / name;
    if (name != name.filename() || name == ".." ||
        app::PartitionsIn(copy.replicas.data_dir) != copy.replicas.partitions) {
      responder.Send(absl::InvalidArgumentError("There is no such checkpoint. Create one with POST /checkpoints."));
      return;
    }
    const absl::MutexLock lock(&mu_);
    if (stop_.stop_requested() || waiting_ >= kBackupsWaitingMax) {
      responder.Send(absl::UnavailableError("The instance is stopping, or busy with other backups. Try again later."));
      return;
    }
    ++waiting_;
    last_ = daybook::internal::StartThread(
        "backup-catch-up", [this, copy, previous = std::move(last_), responder = std::move(responder)]() mutable {
          if (previous.joinable()) previous.join();
          responder.Send(Run(copy));
          --waiting_;
        });
  }

  void Stop() {
    std::jthread last;  // it is joined after the lock is released
    const absl::MutexLock lock(&mu_);
    stop_.request_stop();
    last = std::move(last_);
  }

 private:
  http::Response Run(const BackupSource& copy) {
    const absl::Status status = CatchUpToOneInstant(copy, stop_.get_token());
    inconsistent_.Set(status.ok() ? 0 : 1);
    boost::json::object body = {{"caught_up", status.ok()}};
    if (!status.ok()) {
      body["cause"] = ReplaceInvalidUtf8(std::string(status.message()));
      Log(LogLevel::kWarning, "a backup could not catch up with the journal, so it may be inconsistent: repeat it",
          {{"journal", copy.journal}, {"error", status.ToString()}});
    }
    return http::Response(http::StatusCode::kOk, http::kJson, boost::json::serialize(body) + "\n");
  }

  const BackupSource instance_;
  observe::Gauge inconsistent_;
  std::stop_source stop_;
  std::atomic<int> waiting_ = 0;

  absl::Mutex mu_;
  std::jthread last_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

BackupSource BackupSourceOf(const cluster::Instance& instance, std::string journal, CopyFoldersOptions replicas,
                            bus::KafkaOptions kafka) {
  // These may be why the replicas lag, and the copy has to be faster.
  for (const char* const name : {"queued.min.messages", "max.partition.fetch.bytes", "fetch.message.max.bytes",
                                 "fetch.min.bytes", "fetch.wait.max.ms"}) {
    kafka.properties.erase(name);
    kafka.properties.erase(absl::StrCat("consumer.", name));
  }
  const auto connect = [&instance, kafka]() -> absl::StatusOr<std::shared_ptr<bus::Bus>> {
    DAYBOOK_RETURN_IF_ERROR(instance.health());  // the topic may no longer be the replicas' journal
    return bus::OpenKafkaBus(kafka);
  };
  return {std::move(journal), std::move(replicas), connect,
          [&instance](absl::Duration time) { instance.RequestPause(time); }};
}

void ServeBackupCatchUp(BackupSource instance, app::Host& host) {
  BackupCatchUp& catch_up = host.Keep(std::make_unique<BackupCatchUp>(std::move(instance), host.metrics()));
  host.AtStop([&catch_up] { catch_up.Stop(); });
  host.pages().Add(http::Method::kPost, "/checkpoints/{name}/catch_up",
                   app::AdminAction([&catch_up](const http::Request& request, http::Responder responder) {
                     catch_up.Start(request.PathParam("name"), std::move(responder));
                   }));
}

}  // namespace daybook::topics::internal
