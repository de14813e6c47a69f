#ifndef DAYBOOK_TOPICS_TESTS_CLUSTER_ON_DISK_H_
#define DAYBOOK_TOPICS_TESTS_CLUSTER_ON_DISK_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "daybook/app/app.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/internal/cluster/cluster_import.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/damaged_replicas.h"
#include "daybook/topics/internal/cluster/expired_replica.h"
#include "daybook/topics/internal/cluster/journal_start.h"
#include "daybook/topics/internal/cluster/leave_cluster.h"
#include "daybook/topics/internal/cluster/replica_folders.h"
#include "daybook/topics/internal/cluster/store_folders.h"

// Instances with data directories, on a bus in memory.
namespace daybook::topics::cluster_recovery_test {

namespace fs = std::filesystem;
using runtime::Account;

inline constexpr std::size_t kPartitions = 4;
inline constexpr int kAccounts = 12;
inline constexpr char kJournal[] = "journal";
inline constexpr absl::Duration kLong = absl::Minutes(1);
inline constexpr absl::Duration kRetention = absl::Hours(168);

struct LastEvents {
  static constexpr std::string_view kName = "last_events.v1";
  template <class Event>
  static void On(const Recorded<Event>& recorded, ViewWriter& out) {
    out.Put(recorded.stream.key(), absl::StrCat(recorded.revision.value()));
  }
};

inline App MakeApp(std::size_t copies = 0) {
  App app({.name = "accounts", .about = "Accounts.", .version = "1"});
  app.Add<Account>();
  if (copies == 0) app.Project<LastEvents, Account>();
  return app;
}

inline std::string TextOf(const absl::Status& status) { return absl::StrCat(ReasonOf(status), " ", status.message()); }

// What a caller keeps of a change.
struct Seen {
  StreamId stream;
  Revision revision;
  std::string tag;
  std::string token;
};

// A running service: alone, or an instance.
struct Node {
  std::unique_ptr<app::Engine> engine;
  const cluster::Instance* instance = nullptr;

  absl::StatusOr<runtime::CommandOutcome> Do(int account, Account::Command command) const {
    return engine->executor<Account>().ExecuteAndWait(absl::StrCat(account), std::move(command),
                                                      {.deadline = absl::Now() + kLong});
  }
  void OpenAccounts() const {
    for (int i = 0; i < kAccounts; ++i) ASSERT_EQ(Do(i, runtime::Open()).status(), absl::OkStatus());
  }
  // Fails unless it finds every account.
  std::vector<Seen> DepositToAll() const {
    std::vector<Seen> all;
    for (int i = 0; i < kAccounts; ++i) {
      const absl::StatusOr<runtime::CommandOutcome> done = Do(i, runtime::Deposit(1));
      EXPECT_TRUE(done.ok() && done->event_count == 1) << i << " " << done.status();
      if (!done.ok()) continue;
      all.push_back({done->stream, done->revision, engine->history().TagOf(done->stream, done->revision),
                     engine->history().TokenOf("accounts", done->place()).Encode()});
    }
    return all;
  }
  int CountValidTags(const std::vector<Seen>& all) const {
    int valid = 0;
    for (const Seen& seen : all) {
      const app::Preconditions conditions = {.if_match = *app::EntityTags::Parse({seen.tag})};
      const auto resolved = engine->history().ResolveTags(conditions, seen.stream);
      valid += resolved.ok() && resolved->AllowRevision(seen.revision) ? 1 : 0;
    }
    return valid;
  }
  int CountValidTokens(const std::vector<Seen>& all) const {
    int valid = 0;
    for (const Seen& seen : all)
      valid += engine->history().PlacesOf("accounts", kPartitions, {seen.token}).ok() ? 1 : 0;
    return valid;
  }
  std::uint64_t events() const {
    std::uint64_t sum = 0;
    for (const LogPlace& end : engine->LogEnds()) sum += end.position.value();
    return sum;
  }
};

struct StartOptions {
  std::string journal = kJournal;
  std::size_t partitions = kPartitions;  // --partitions
  std::size_t copies = 0;
  int replication = 1;
  absl::Duration retention = absl::InfiniteDuration();
  std::function<void(cluster::ReplicaFolders&)> adjust_folders = [](cluster::ReplicaFolders&) {};
  absl::Duration move_after = absl::Minutes(5);
  bool needs_init = false;
};

class ClusterRecoveryTest : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return absl::StrCat(directory_.path(), "/", name); }
  void CopyDirectory(const std::string& from, const std::string& to) const {
    fs::copy(Path(from), Path(to), fs::copy_options::recursive);
  }

  absl::StatusOr<Node> TryJoin(const std::string& name, const StartOptions& start = {}) {
    internal::JournalRequest request = {start.journal, Path(name), start.partitions, start.replication};
    request.retention = start.retention;
    request.needs_init = start.needs_init;
    DAYBOOK_ASSIGN_OR_RETURN(const internal::JournalPlan plan, internal::PlanJournal(request, *bus_));
    DAYBOOK_RETURN_IF_ERROR(internal::CreateJournal(request, plan, *bus_));
    if (start.copies != 0) {
      DAYBOOK_RETURN_IF_ERROR(internal::SetExpiredPartitionsAside(Path(name), start.journal, plan));
    } else if (internal::HasExpiredRecords(plan)) {
      DAYBOOK_RETURN_IF_ERROR(
          internal::RefillExpiredReplica({start.journal, plan.partitions, std::nullopt, Path(name)}, plan, *bus_));
    }
    cluster::InstanceOptions options;
    const auto folders = std::make_shared<StoreFolders>();
    options.make_folder = [folders] { return folders->Make(); };
    options.retention = start.retention;
    options.journal = start.journal;
    options.drain_timeout = absl::ZeroDuration();
    options.journal_check_interval = absl::Milliseconds(20);
    options.copies = start.copies;
    options.replication = start.replication;
    options.folders = ReplicaFoldersOf({Path(name), plan.partitions, kRetention});
    start.adjust_folders(options.folders);
    options.copies_move_after = start.move_after;
    DAYBOOK_RETURN_IF_ERROR(internal::AdoptReplacements({Path(name), plan.partitions, kRetention}, options));
    const auto log = std::make_shared<internal::ClusterLog>(*bus_, options, plan.partitions);
    DAYBOOK_ASSIGN_OR_RETURN(auto engine, MakeApp(start.copies).Open({.data_dir = Path(name), .shared_log = log}));
    if (start.copies == 0) folders->Open(Path(name), engine->stores(), [] { return absl::OkStatus(); });
    return Node{std::move(engine), log->instance()};
  }
  absl::StatusOr<Node> TryAlone(const std::string& name, std::size_t partitions = kPartitions) {
    DAYBOOK_ASSIGN_OR_RETURN(auto engine, MakeApp().Open({.data_dir = Path(name), .partitions = partitions}));
    return Node{std::move(engine)};
  }
  // These end the test program if the start fails.
  Node Join(const std::string& name, const StartOptions& start = {}) { return TryJoin(name, start).value(); }
  Node Alone(const std::string& name, std::size_t partitions = kPartitions) {
    return TryAlone(name, partitions).value();
  }
  std::string JoinRefusal(const std::string& name, const StartOptions& start = {}) {
    return TextOf(TryJoin(name, start).status());
  }

  absl::Status Import(const std::string& from, const std::string& to, std::size_t partitions = 0) {
    app::Settings settings;
    settings.data_dir = Path(to);
    return ImportIntoCluster({Path(from), "new", partitions, 1, false, true}, MakeApp(), settings, *bus_);
  }
  absl::Status Leave(const std::string& name, std::size_t partitions = kPartitions) const {
    return internal::LeaveCluster({Path(name), partitions, kRetention}, internal::UncutReplicas::kAccept);
  }

  bool HasTopic(const std::string& topic) { return bus_->admin().DescribeTopic(topic, kLong).ok(); }
  void CreateTopic(std::int32_t partitions = kPartitions) {
    ASSERT_TRUE(bus_->admin().CreateTopic(cluster::JournalTopic(kJournal, partitions, 1), kLong).ok());
  }
  void DeleteTopic(const std::string& topic = kJournal) { ASSERT_TRUE(bus_->admin().DeleteTopic(topic, kLong).ok()); }
  void AwaitMarker() {
    const auto reader = bus_->NewConsumer({}).value();
    ASSERT_TRUE(testing::Eventually([&] {
      const absl::StatusOr<bus::OffsetRange> range = reader->Offsets({"journal.marker", bus::BusPartition(0)}, kLong);
      return range.ok() && range->end > bus::Offset();
    }));
  }
  bus::Offset End(std::int32_t partition) {
    return bus_->NewConsumer({}).value()->Offsets({kJournal, bus::BusPartition(partition)}, kLong).value().end;
  }
  // Begins a term as release 0.2.0 does, without a header.
  void WriteOpen(std::int32_t partition, std::uint64_t epoch) {
    const std::string value = cluster::EncodeRecord(cluster::OpenRecord{.epoch = WriterEpoch(epoch)});
    const auto producer = bus_->NewProducer({}).value();
    ASSERT_TRUE(
        producer->Send({.topic = kJournal, .partition = bus::BusPartition(partition), .value = value}, [](auto) {})
            .ok());
    ASSERT_TRUE(producer->Flush(kLong).ok());
  }

  std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
};

}  // namespace daybook::topics::cluster_recovery_test

#endif  // DAYBOOK_TOPICS_TESTS_CLUSTER_ON_DISK_H_
