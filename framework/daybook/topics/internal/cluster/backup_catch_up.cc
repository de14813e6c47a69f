#include "daybook/topics/internal/cluster/backup_catch_up.h"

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
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/topics/internal/cluster/borrowed_replicas.h"
#include "daybook/topics/internal/cluster/journal_cut.h"
#include "daybook/topics/internal/cluster/lent_replicas.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kBackupPauseMax = absl::Milliseconds(1600);
constexpr int kBackupsWaitingMax = 16;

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
// replica is still valid.
// It sets `ends` once it knows them.
absl::Status CatchUpToOneInstant(const BackupSource& copy, std::vector<bus::Offset>& ends,
                                 const std::stop_token& stop) {
  if (stop.stop_requested()) return absl::CancelledError("the instance is stopping");
  DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<bus::Bus> bus, copy.connect());
  DAYBOOK_ASSIGN_OR_RETURN(const JournalCut cut, FindCutOf(copy, *bus));
  ends = cut.ends;
  DAYBOOK_RETURN_IF_ERROR(AdvanceCheckpoint(copy, ends, *bus, stop));
  if (!cut.is_one_instant) {
    return absl::UnavailableError("the journal kept growing: a leader is unreachable, or the brokers are too slow");
  }
  return absl::OkStatus();
}

// Handles one request at a time, off the admin server's thread.
class BackupCatchUp {
 public:
  BackupCatchUp(BackupSource instance, BorrowedReplicas* borrowed, observe::Metrics& metrics)
      : instance_(std::move(instance)),
        borrowed_(borrowed),
        inconsistent_(metrics.GetGauge("cluster_backup_inconsistent",
                                       "1 if this instance's last backup could not catch up with the journal")) {}

  void Start(const std::filesystem::path& name, http::Responder responder) {
    BackupSource copy = instance_;
    copy.replicas.data_dir = std::filesystem::path(instance_.replicas.data_dir) / store::kCheckpointsFolder / name;
    std::error_code error;
    const bool exists =
        app::PartitionsIn(copy.replicas.data_dir) == copy.replicas.partitions ||
        std::filesystem::exists(copy.replicas.data_dir + "/" + store::internal::kSomePartitionsFile, error);
    if (name != name.filename() || name == ".." || !exists) {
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
          absl::StatusOr<http::Response> response = Run(copy);
          response.ok() ? responder.Send(*std::move(response)) : responder.Send(app::ForOperators(response.status()));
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
  absl::StatusOr<http::Response> Run(const BackupSource& copy) {
    const std::string& checkpoint = copy.replicas.data_dir;
    bool has_borrowed = false;
    if (borrowed_ != nullptr) {  // before the cut, because a checkpoint cannot go back
      DAYBOOK_ASSIGN_OR_RETURN(has_borrowed, borrowed_->Borrow(checkpoint));
    }
    std::vector<bus::Offset> ends;
    absl::Status status = CatchUpToOneInstant(copy, ends, stop_.get_token());
    boost::json::object body;
    if (has_borrowed) {
      DAYBOOK_ASSIGN_OR_RETURN(body["peer_files"], borrowed_->Advance(checkpoint, ends, status));
    } else if (status.ok()) {
      status = store::internal::MarkConsistent(store::internal::StoredLogs::Open(checkpoint));
    }
    inconsistent_.Set(status.ok() ? 0 : 1);
    body["caught_up"] = status.ok();
    if (!status.ok()) {
      body["cause"] = ReplaceInvalidUtf8(std::string(status.message()));
      Log(LogLevel::kWarning, "a backup could not catch up with the journal, so it may be inconsistent: repeat it",
          {{"journal", copy.journal}, {"error", status.ToString()}});
    }
    return http::Response(http::StatusCode::kOk, http::kJson, boost::json::serialize(body) + "\n");
  }

  const BackupSource instance_;
  BorrowedReplicas* const borrowed_;  // null without --copies
  observe::Gauge inconsistent_;
  std::stop_source stop_;
  std::atomic<int> waiting_ = 0;

  absl::Mutex mu_;
  std::jthread last_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

BackupSource BackupSourceOf(const cluster::Instance& instance, std::string journal, ReplicaFoldersOptions replicas,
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

absl::Status ServeClusterBackups(const BackupSource& instance, const app::Engine& engine, ClusterLog& peers,
                                 app::Host& host) {
  ServeBackupCatchUp(instance, host, engine.has_whole_log() ? nullptr : &peers);
  if (engine.stores().empty()) return absl::OkStatus();
  LendReplicas(instance, engine.stores(), peers, host);
  if (engine.has_whole_log()) return store::internal::UnmarkPartial(instance.replicas.data_dir);
  return store::internal::MarkPartial(instance.replicas.data_dir, instance.journal, instance.replicas.partitions);
}

void ServeBackupCatchUp(BackupSource instance, app::Host& host, const ClusterLog* peers) {
  BorrowedReplicas* const borrowed = peers == nullptr ? nullptr : &BorrowedReplicas::Start(*peers, host);
  BackupCatchUp& catch_up = host.Keep(std::make_unique<BackupCatchUp>(std::move(instance), borrowed, host.metrics()));
  host.AtStop([&catch_up] { catch_up.Stop(); });
  host.pages().Add(http::Method::kPost, "/checkpoints/{name}/catch_up",
                   app::AdminAction([&catch_up](const http::Request& request, http::Responder responder) {
                     catch_up.Start(request.PathParam("name"), std::move(responder));
                   }));
}

}  // namespace daybook::topics::internal
