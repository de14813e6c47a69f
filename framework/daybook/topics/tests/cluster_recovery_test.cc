// A cluster whose operator forgets a flag, mixes up directories, or damages the journal's topic.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "daybook/app/app.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/memory_bus.h"
#include "daybook/bus/send_and_wait.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/journal_record.h"
#include "daybook/cluster/journal_topic.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/cluster_import.h"
#include "daybook/topics/command_side.h"
#include "daybook/topics/copy_folders.h"
#include "daybook/topics/internal/cluster_log.h"
#include "daybook/topics/internal/expired_replica.h"
#include "daybook/topics/internal/journal_start.h"
#include "daybook/topics/internal/leave_cluster.h"
#include "daybook/topics/store_folders.h"

namespace daybook::topics::cluster_recovery_test {
namespace {

namespace fs = std::filesystem;
using runtime::Account;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::size_t kPartitions = 4;
constexpr int kAccounts = 12;
constexpr char kJournal[] = "journal";
constexpr absl::Duration kLong = absl::Minutes(1);
constexpr absl::Duration kRetention = absl::Hours(168);

struct LastEvents {
  static constexpr std::string_view kName = "last_events.v1";
  template <class Event>
  static void On(const Recorded<Event>& recorded, ViewWriter& out) {
    out.Put(recorded.stream.key(), absl::StrCat(recorded.revision.value()));
  }
};

App MakeApp(std::size_t copies = 0) {
  App app({.name = "accounts", .about = "Accounts.", .version = "1"});
  app.Add<Account>();
  if (copies == 0) app.Project<LastEvents, Account>();
  return app;
}

std::string TextOf(const absl::Status& status) { return absl::StrCat(ReasonOf(status), " ", status.message()); }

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
      valid += engine->history().WithoutLostTags(conditions, seen.stream).AllowRevision(seen.revision) ? 1 : 0;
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
  std::function<void(cluster::CopyFolders&)> adjust_folders = [](cluster::CopyFolders&) {};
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
    options.folders = CopyFoldersOf({Path(name), plan.partitions, kRetention});
    start.adjust_folders(options.folders);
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
    return ImportIntoCluster({Path(from), "new", partitions, 1}, MakeApp(), settings, *bus_);
  }
  absl::Status Leave(const std::string& name, std::size_t partitions = kPartitions) const {
    return internal::LeaveCluster({Path(name), partitions, kRetention});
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

  // Two instances notice what `damage` does. Nobody starts afterwards, and the advice saves every event.
  void ExpectRecoveryFrom(const std::function<void()>& damage, const std::string& finding);

  std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
};

// --- A forgotten flag ------------------------------------------------------------------------------------------------

TEST_F(ClusterRecoveryTest, AReplicaDoesNotRunAloneAndCanStillRejoin) {
  Join("a").OpenAccounts();
  CopyDirectory("a", "partial");
  fs::remove_all(Path("partial/events/1-of-4"));
  for (const char* const name : {"a", "partial"}) {
    for (const std::size_t partitions : {std::size_t{1}, kPartitions}) {
      EXPECT_THAT(TextOf(TryAlone(name, partitions).status()),
                  AllOf(HasSubstr("CLUSTER_DIRECTORY"), HasSubstr("--cluster=journal"),
                        HasSubstr("--leave_cluster --partitions=4")));
    }
    EXPECT_FALSE(fs::exists(Path(name) + "/history"));
  }
  EXPECT_THAT(TextOf(Leave("partial")), HasSubstr("lacks partition 1"));
  EXPECT_THAT(TextOf(Leave("a", 1)), HasSubstr("--partitions=4"));
  EXPECT_TRUE(absl::IsNotFound(Leave("mistyped")));
  EXPECT_FALSE(fs::exists(Path("partial/events/1-of-4")));
  Join("a").DepositToAll();
}

TEST_F(ClusterRecoveryTest, ACommandServiceRefusesAReplica) {
  CreateTopic(1);
  Join("single", {.partitions = 1}).OpenAccounts();
  Join("several", {.journal = "other"}).OpenAccounts();
  for (const char* const name : {"single", "several"}) {
    CommandSideOptions options;
    options.data_dir = Path(name);
    EXPECT_EQ(ReasonOf(CommandSide::Start(options, *bus_).status()), "CLUSTER_DIRECTORY") << name;
  }
  EXPECT_FALSE(fs::exists(Path("several/events/0")));
}

TEST_F(ClusterRecoveryTest, ADirectoryThatLeavesStartsOneTimelineAndNeverRejoins) {
  Join("a").OpenAccounts();
  const std::vector<Seen> kept = Join("a").DepositToAll();
  const std::vector<Seen> missed = Join("b").DepositToAll();
  ASSERT_EQ(Leave("a"), absl::OkStatus());
  const std::uint64_t timeline = Alone("a").engine->history().timeline();
  EXPECT_NE(timeline, 0U);
  ASSERT_EQ(Leave("a"), absl::OkStatus());  // the flag was left in the settings
  {
    const Node alone = Alone("a");
    alone.DepositToAll();
    EXPECT_EQ(alone.engine->history().timeline(), timeline);
    EXPECT_EQ(alone.CountValidTags(kept), kAccounts);
    EXPECT_EQ(alone.CountValidTags(missed) + alone.CountValidTokens(missed), 0);
  }
  EXPECT_THAT(JoinRefusal("a"), AllOf(HasSubstr("REPLICA_MISMATCH"), HasSubstr("cannot rejoin")));
}

TEST_F(ClusterRecoveryTest, DirectoriesWithOtherEventsAreRefusedBeforeTheyWrite) {
  Join("foreign").OpenAccounts();
  bus_ = bus::NewMemoryBus();  // other brokers, with the same topic
  Alone("embedded").OpenAccounts();
  Alone("single", 1).OpenAccounts();
  Join("ran-alone").OpenAccounts();
  for (std::uint32_t i = 0; i < kPartitions; ++i) {  // as a start of release 0.2.0 without --cluster does
    ASSERT_TRUE(OpenCopy({Path("ran-alone"), kPartitions, kRetention}, PartitionId(i)).value()->ClaimEpoch().ok());
  }
  const Node healthy = Join("healthy");
  healthy.DepositToAll();
  const bus::Offset end = End(0);
  for (const char* const name : {"foreign", "embedded", "single", "ran-alone"}) {
    for (const std::size_t copies : {0U, 2U}) {
      EXPECT_THAT(JoinRefusal(name, {.copies = copies}), HasSubstr("Keep this data directory")) << name << copies;
    }
  }
  EXPECT_EQ(End(0), end);
  healthy.DepositToAll();
  EXPECT_EQ(healthy.instance->health(), absl::OkStatus());
}

TEST_F(ClusterRecoveryTest, ADirectoryWithDataCreatesNoTopic) {
  Alone("embedded").OpenAccounts();
  Join("a").OpenAccounts();
  EXPECT_THAT(JoinRefusal("embedded", {.journal = "new"}), HasSubstr("--cluster_import=" + Path("embedded")));
  EXPECT_THAT(JoinRefusal("a", {.journal = "new"}), HasSubstr("Correct --cluster"));
  EXPECT_THAT(TextOf(Import("embedded", "a")), HasSubstr("name a new --data_dir"));
  EXPECT_FALSE(HasTopic("new"));
}

// --- A lost journal --------------------------------------------------------------------------------------------------

void ClusterRecoveryTest::ExpectRecoveryFrom(const std::function<void()>& damage, const std::string& finding) {
  const auto advises_import =
      AllOf(HasSubstr("JOURNAL_LOST"), HasSubstr("--cluster_import"), Not(HasSubstr("empty its")));
  std::vector<Seen> acknowledged;
  {
    const Node full = Join("a");
    const Node partial = Join("b", {.copies = 2});
    full.OpenAccounts();
    acknowledged = partial.DepositToAll();
    ASSERT_TRUE(testing::Eventually([&] { return full.events() == 2 * kAccounts; }));
    AwaitMarker();
    damage();
    for (const Node* const node : {&full, &partial}) {
      ASSERT_TRUE(testing::Eventually([&] {
        return TextOf(node->instance->health()).find(finding) != std::string::npos &&
               ReasonOf(node->instance->health()) == "JOURNAL_LOST";
      })) << node->instance->health();
      for (int i = 0; i < kAccounts; ++i)
        EXPECT_EQ(ReasonOf(node->Do(i, runtime::Deposit(1)).status()), "JOURNAL_LOST");
    }
    EXPECT_THAT(TextOf(full.instance->health()), AllOf(advises_import, HasSubstr("replica has 24 events")));
    AwaitMarker();
  }
  const bool had_topic = HasTopic(kJournal);
  EXPECT_THAT(JoinRefusal("a", {.partitions = 1}), AllOf(advises_import, HasSubstr("replica has 24 events")));
  EXPECT_THAT(JoinRefusal("empty", {.partitions = 1}), AllOf(advises_import, HasSubstr("has no data")));
  EXPECT_EQ(HasTopic(kJournal), had_topic);

  ASSERT_EQ(Import("a", "first"), absl::OkStatus());
  const Node second = Join("second", {.journal = "new"});
  EXPECT_EQ(second.events(), 2U * kAccounts);
  EXPECT_EQ(second.CountValidTags(acknowledged) + second.CountValidTokens(acknowledged), 2 * kAccounts);
  second.DepositToAll();
}

// Not marked as slow, so that the sanitizers see an instance being fenced.
class JournalLossTest : public ClusterRecoveryTest {};

TEST_F(JournalLossTest, ADeletedJournalIsRecovered) {
  ExpectRecoveryFrom([&] { DeleteTopic(); }, "was deleted");
}

TEST_F(ClusterRecoveryTest, AJournalThatWasDeletedWithItsMarkerIsRecovered) {
  ExpectRecoveryFrom(
      [&] {
        DeleteTopic("journal.marker");
        DeleteTopic();
      },
      "was deleted");
}

TEST_F(ClusterRecoveryTest, ARecreatedJournalIsRecovered) {
  ExpectRecoveryFrom(
      [&] {
        DeleteTopic();
        CreateTopic();
      },
      "the journal journal was");
}

TEST_F(ClusterRecoveryTest, AnExpiredJournalIsRecovered) {
  const auto expire = [&] {
    ASSERT_TRUE(bus_->admin().DeleteRecords({kJournal, bus::BusPartition(2)}, End(2), kLong).ok());
  };
  ExpectRecoveryFrom(expire, "records of partition 2 to retention");
}

TEST_F(ClusterRecoveryTest, ARecreatedJournalWithLateRecordsIsNoNewOne) {
  CreateTopic();
  for (std::int32_t i = 0; i < 4; ++i) WriteOpen(i, 3);
  EXPECT_THAT(JoinRefusal("empty"), AllOf(HasSubstr("JOURNAL_LOST"), HasSubstr("was recreated")));
}

TEST(JournalSettingsTest, ThoseThatLoseRecordsAreNamed) {
  bus::TopicSpec topic = cluster::JournalTopic(kJournal, 4, 3);
  topic.config["max.message.bytes"] = "2000000";
  EXPECT_EQ(cluster::internal::CheckJournalSettings(topic), absl::OkStatus());
  topic.config["cleanup.policy"] = "compact";
  topic.config.erase("retention.ms");
  EXPECT_THAT(TextOf(cluster::internal::CheckJournalSettings(topic)),
              AllOf(HasSubstr("cleanup.policy=compact, not delete"), HasSubstr("retention.ms=(default), not -1")));
}

// --- A retention -----------------------------------------------------------------------------------------------------

class JournalRetentionTest : public ClusterRecoveryTest {
 protected:
  void ExpireAll() {
    for (std::int32_t i = 0; i < static_cast<std::int32_t>(kPartitions); ++i) {
      ASSERT_EQ(bus_->admin().DeleteRecords({kJournal, bus::BusPartition(i)}, End(i), kLong), absl::OkStatus());
    }
  }
  // Waits until the instance leads every partition, and the marker topic has its address.
  void AwaitLeading(const Node& node) {
    ASSERT_TRUE(testing::Eventually([&] {
      const auto tail = bus::ReadTail(*bus_, {"journal.marker", bus::BusPartition(0)}, 1, kLong);
      const auto all = node.instance->Partitions();
      return tail.ok() && !tail->empty() && tail->records()[0].value == "used by " + node.instance->address() &&
             std::all_of(all.begin(), all.end(), [](const auto& one) { return one.is_owner; });
    }));
  }

  const StartOptions expiring_ = {.retention = absl::Hours(24 * 21)};
};

TEST_F(JournalRetentionTest, AnIdleClusterWhoseRecordsHaveAllExpiredStartsAndFailsOver) {
  Join("a", expiring_).OpenAccounts();
  AwaitLeading(Join("a", expiring_));  // its terms have no batches
  CopyDirectory("a", "b");
  ExpireAll();
  std::optional<Node> first = Join("a", expiring_);
  const Node second = Join("b", expiring_);
  first->DepositToAll();
  first.reset();
  second.DepositToAll();
  EXPECT_EQ(second.events(), 3U * kAccounts);
  EXPECT_EQ(second.instance->health(), absl::OkStatus());
  EXPECT_EQ(second.instance->topic_health(), absl::OkStatus());
}

TEST_F(JournalRetentionTest, AFormerLeaderStaysFencedAfterTheRecordOfItsSuccessorHasExpired) {
  cluster::Term former;
  {
    const Node node = Join("a", expiring_);
    node.OpenAccounts();
    former = node.instance->Partitions()[0].term;
  }
  AwaitLeading(Join("a", expiring_));
  ExpireAll();
  const std::string late =
      cluster::EncodeRecord(cluster::BatchRecord{former.epoch, former.writer, former.next, true, "damaged"});
  const bus::OutgoingRecord record = {.topic = kJournal, .partition = bus::BusPartition(0), .value = late};
  ASSERT_EQ(bus::SendAndWait(*bus_, "test", {&record, 1}, kLong), absl::OkStatus());
  Join("a", expiring_).DepositToAll();
}

TEST_F(JournalRetentionTest, AnOldOrNewReplicaIsRefusedUntilAnotherInstanceRefillsIt) {
  Join("a", expiring_).OpenAccounts();
  CopyDirectory("a", "old");
  Join("a", expiring_).DepositToAll();
  ExpireAll();
  const auto advice = AllOf(HasSubstr("REPLICA_EXPIRED"), HasSubstr("recent replica"), HasSubstr("--cluster_import"));
  EXPECT_THAT(JoinRefusal("old", expiring_), AllOf(advice, HasSubstr("is too old")));
  EXPECT_THAT(JoinRefusal("new", expiring_), AllOf(advice, HasSubstr("has no data")));
  Alone("standalone").OpenAccounts();

  const Node peer = Join("a", expiring_);
  AwaitLeading(peer);
  peer.DepositToAll();
  for (std::int32_t i = 0; i < static_cast<std::int32_t>(kPartitions); ++i) {  // only the marker names the peer now
    const cluster::Term term = peer.instance->Partitions()[static_cast<std::size_t>(i)].term;
    const bus::Offset opened(End(i).value() - static_cast<std::int64_t>(term.next.value()));
    ASSERT_TRUE(bus_->admin().DeleteRecords({kJournal, bus::BusPartition(i)}, opened.Next(), kLong).ok());
  }
  EXPECT_THAT(JoinRefusal("standalone", expiring_), HasSubstr("REPLICA_MISMATCH"));
  for (const char* const name : {"old", "new"}) EXPECT_EQ(Join(name, expiring_).events(), 3U * kAccounts) << name;
  internal::DataCopies copies;
  for (const char* const name : {"old", "new", "standalone"}) internal::AddExpiredReplicaCopies(Path(name), copies);
  ASSERT_EQ(copies.size(), 1U);
  EXPECT_EQ(copies[0].lifetime(), absl::InfiniteDuration());
  EXPECT_TRUE(fs::exists(Path("old/expired-replica-1/events")));
  peer.DepositToAll();
}

TEST_F(JournalRetentionTest, AnInstanceNeitherChangesTheTopicNorAcceptsAShorterRetention) {
  const StartOptions other = {.journal = "other", .retention = expiring_.retention};
  Join("unlimited", {.journal = "other"}).OpenAccounts();
  const Node node = Join("unlimited", other);
  EXPECT_TRUE(testing::Eventually([&] { return !node.instance->topic_health().ok(); }));
  EXPECT_THAT(TextOf(node.instance->topic_health()),
              HasSubstr("other --add-config retention.ms=1814400000,segment.ms=86400000"));
  node.DepositToAll();

  Join("a", expiring_).OpenAccounts();
  EXPECT_THAT(JoinRefusal("a"), HasSubstr("set --cluster_retention"));
  EXPECT_THAT(JoinRefusal("a", {.retention = 2 * expiring_.retention}), HasSubstr("set --cluster_retention"));
  ExpireAll();
  EXPECT_THAT(JoinRefusal("a"), HasSubstr("start with --cluster_retention"));
}

// --- Replicas that move ----------------------------------------------------------------------------------------------

class MovedFilesTest : public JournalRetentionTest {
 protected:
  static void AwaitReplicas(const Node& node) {
    ASSERT_TRUE(testing::Eventually([&] {
      return std::ranges::all_of(node.instance->Partitions(),
                                 [](const auto& one) { return one.kind == forwarding::CopyState::Kind::kKept; });
    })) << node.instance->move_error();
  }
  static void AwaitMoveError(const Node& node, const std::string& text) {
    ASSERT_TRUE(testing::Eventually([&] {
      return TextOf(node.instance->move_error()).find(text) != std::string::npos;
    })) << node.instance->move_error();
  }
  void AwaitAnnouncement(const Node& node, const std::string& journal) {
    ASSERT_TRUE(testing::Eventually([&] {
      const auto tail = bus::ReadTail(*bus_, {journal + ".marker", bus::BusPartition(0)}, 1, kLong);
      return tail.ok() && !tail->empty() &&
             tail->records().back().value.value_or("").ends_with(node.instance->address());
    }));
  }

  StartOptions partial_ = {.copies = 2, .retention = expiring_.retention};
};

TEST_F(MovedFilesTest, AnExpiredReplicaWaitsForThePeerThatHasTheData) {
  {
    const Node node = Join("a", partial_);
    node.OpenAccounts();
    AwaitAnnouncement(node, kJournal);
  }
  CopyDirectory("a", "old");
  Join("a", partial_).DepositToAll();
  ExpireAll();
  const Node old = Join("old", partial_);
  AwaitMoveError(old, "Start an instance that has a recent replica");
  EXPECT_TRUE(fs::exists(Path("old/expired-replica-1/events/0-of-4")));
  {
    const Node recent = Join("a", partial_);
    AwaitReplicas(old);
  }
  old.DepositToAll();
  EXPECT_EQ(old.events(), 3U * kAccounts);
}

TEST_F(MovedFilesTest, AnImportedTimelineOutlivesItsRecord) {
  Join("lost").OpenAccounts();
  ASSERT_EQ(Import("lost", "a"), absl::OkStatus());
  const Node full = Join("a", {.journal = "new", .retention = expiring_.retention});
  const std::vector<Seen> seen = full.DepositToAll();
  AwaitAnnouncement(full, "new");
  for (std::int32_t i = 0; i < static_cast<std::int32_t>(kPartitions); ++i) {
    ASSERT_TRUE(bus_->admin().DeleteRecords({"new", bus::BusPartition(i)}, bus::Offset(2), kLong).ok());
  }
  partial_.journal = "new";
  const Node partial = Join("b", partial_);
  AwaitReplicas(partial);
  EXPECT_EQ(partial.CountValidTags(seen) + partial.CountValidTokens(seen), 2 * kAccounts);
}

TEST_F(MovedFilesTest, ACopyWaitsForRoomAndLeftoversAreDeletedInTheEnd) {
  const Node peer = Join("a", partial_);
  peer.OpenAccounts();
  for (const char* const name : {"b/events/0-of-4.removed/x", "b/events/1-of-4.arriving/x"})
    fs::create_directories(Path(name));
  std::atomic<std::uint64_t> free_bytes = (256 << 20) + 100;  // the reserve, and too little for a replica
  std::atomic<bool> refuses = true;
  partial_.adjust_folders = [&](cluster::CopyFolders& folders) {
    folders.free_bytes = [&] { return free_bytes.load(); };
    folders.remove_leftovers = [&, remove = folders.remove_leftovers](PartitionId id) {
      return refuses ? absl::UnavailableError("refused") : remove(id);
    };
  };
  const Node node = Join("b", partial_);
  AwaitMoveError(node, "free space");
  EXPECT_FALSE(fs::exists(Path("b/events/0-of-4")));
  node.DepositToAll();
  free_bytes = 1 << 30;
  AwaitReplicas(node);
  AwaitMoveError(node, "refused");
  refuses = false;
  ASSERT_TRUE(testing::Eventually([&] { return node.instance->move_error().ok(); }));
  EXPECT_EQ(std::distance(fs::directory_iterator(Path("b/events")), {}), 4);
}

TEST_F(MovedFilesTest, TheJournalIsReplayedIfCopiesKeepFailing) {
  partial_.adjust_folders = [](cluster::CopyFolders& folders) {
    folders.offer = [](store::EventStore&) { return absl::UnavailableError("unreadable"); };
  };
  const Node peer = Join("a", partial_);
  peer.OpenAccounts();
  const Node node = Join("b", partial_);
  AwaitReplicas(node);
  EXPECT_EQ(node.events(), 1U * kAccounts);
}

// --- Topics that an administrator has created ------------------------------------------------------------------------

TEST_F(ClusterRecoveryTest, AMarkerThatWasCreatedInAdvanceCountsOnceTheJournalIsUsed) {
  CreateTopic();
  ASSERT_TRUE(bus_->admin().CreateTopic({.topic = "journal.marker"}, kLong).ok());
  {
    const absl::StatusOr<Node> node = TryJoin("a");
    ASSERT_EQ(node.status(), absl::OkStatus());
    node->OpenAccounts();
    AwaitMarker();
  }
  DeleteTopic();
  CreateTopic();
  EXPECT_THAT(JoinRefusal("empty"), HasSubstr("JOURNAL_LOST"));
}

// The error of a start with --cluster_replication=3 on an empty topic, or "".
std::string PlanNewJournal(std::int16_t replicas, const std::map<std::string, std::string>& inherited) {
  const std::unique_ptr<bus::Bus> bus = bus::NewMemoryBus();
  bus::TopicSpec topic = cluster::JournalTopic(kJournal, kPartitions, replicas);
  topic.inherited = inherited;
  std::erase_if(topic.config, [&](const auto& setting) { return inherited.contains(setting.first); });
  EXPECT_EQ(bus->admin().CreateTopic(topic, kLong), absl::OkStatus());
  return std::string(internal::PlanJournal({.topic = kJournal, .replication = 3}, *bus).status().message());
}

TEST(JournalSettingsTest, ANewJournalMustBeReplicatedSafely) {
  EXPECT_EQ(PlanNewJournal(3, {{"unclean.leader.election.enable", "false"}, {"min.insync.replicas", "2"}}), "");
  EXPECT_EQ(PlanNewJournal(5, {{"min.insync.replicas", "3"}}), "");
  EXPECT_EQ(PlanNewJournal(2, {{"min.insync.replicas", "2"}}), "");
  EXPECT_THAT(PlanNewJournal(1, {}), HasSubstr("replication factor of 1, and --cluster_replication is 3"));
  EXPECT_THAT(PlanNewJournal(2, {{"min.insync.replicas", "1"}}), HasSubstr("min.insync.replicas=1, not 2"));
  EXPECT_THAT(PlanNewJournal(3, {{"min.insync.replicas", "1"}}), HasSubstr("min.insync.replicas=1, not 2"));
  EXPECT_THAT(PlanNewJournal(3, {{"min.insync.replicas", "4"}}), HasSubstr("replication factor of only 3"));
  EXPECT_THAT(PlanNewJournal(3, {{"unclean.leader.election.enable", "true"}}), HasSubstr("enable=true, not false"));
}

TEST_F(ClusterRecoveryTest, AJournalInUseWithUnsafeReplicationIsReportedAndServed) {
  bus::TopicSpec topic = cluster::JournalTopic(kJournal, kPartitions, 2);
  topic.config["min.insync.replicas"] = "1";  // as release 0.2.0 creates it
  ASSERT_TRUE(bus_->admin().CreateTopic(topic, kLong).ok());
  for (std::int32_t i = 0; i < 4; ++i) WriteOpen(i, 1);
  const Node node = Join("a", {.replication = 3});
  node.OpenAccounts();
  ASSERT_TRUE(testing::Eventually([&] { return !node.instance->topic_health().ok(); }));
  EXPECT_THAT(TextOf(node.instance->topic_health()),
              AllOf(HasSubstr("min.insync.replicas=1, not 2"), HasSubstr("replication factor of 2")));
  EXPECT_EQ(node.instance->health(), absl::OkStatus());
}

// --- Added partitions ------------------------------------------------------------------------------------------------

TEST_F(ClusterRecoveryTest, AddedPartitionsStayUnused) {
  {
    const Node running = Join("a");
    running.OpenAccounts();
    ASSERT_TRUE(bus_->admin().AddPartitions(kJournal, 7, kLong).ok());
    EXPECT_TRUE(testing::Eventually([&] { return running.instance->unused_partitions() == 3; }));
    running.DepositToAll();
  }
  EXPECT_THAT(JoinRefusal("empty", {.partitions = 7}), HasSubstr("has 4 partitions, and --partitions says 7"));
  Join("empty", {.partitions = 1}).DepositToAll();
  const Node restarted = Join("a", {.partitions = 1});
  restarted.DepositToAll();
  WriteOpen(5, 1);  // an empty instance of release 0.2.0
  EXPECT_TRUE(testing::Eventually([&] { return !restarted.instance->topic_health().ok(); }));
  EXPECT_THAT(JoinRefusal("late", {.partitions = 1}), HasSubstr("aggregates may be misplaced"));
}

TEST_F(ClusterRecoveryTest, AJournalOfAnEarlierReleaseGetsItsNumberOfPartitions) {
  CreateTopic(6);
  for (std::int32_t i = 0; i < 4; ++i) WriteOpen(i, 1);
  for (const std::size_t partitions : {1U, 6U}) {
    EXPECT_THAT(JoinRefusal("a", {.partitions = partitions}), HasSubstr("start with --partitions=4"));
  }
  Join("a").OpenAccounts();
  Join("b", {.partitions = 1}).DepositToAll();
}

// --- Timelines -------------------------------------------------------------------------------------------------------

TEST_F(ClusterRecoveryTest, AnImportedBackupRefusesWhatItLostOnEveryInstance) {
  Alone("live").OpenAccounts();
  const std::vector<Seen> kept = Alone("live").DepositToAll();
  CopyDirectory("live", "backup");
  std::ofstream(Path("backup/backup.json")) << "{}";
  const std::vector<Seen> lost = Alone("live").DepositToAll();
  const auto list_files = [&] {
    std::map<fs::path, fs::file_time_type> files;
    for (const auto& entry : fs::recursive_directory_iterator(Path("backup"))) files[entry] = entry.last_write_time();
    return files;
  };
  const auto before = list_files();
  ASSERT_EQ(Import("backup", "first"), absl::OkStatus());
  ASSERT_EQ(Import("backup", "again"), absl::OkStatus());  // finds the timeline that it has started
  EXPECT_TRUE(list_files() == before);

  const Node full = Join("first", {.journal = "new"});
  const Node partial = Join("partial", {.journal = "new", .copies = 2});
  const std::vector<Seen> later = partial.DepositToAll();
  ASSERT_TRUE(testing::Eventually([&] { return full.events() == 3 * kAccounts; }));
  for (const Node* const node : {&full, &partial}) {
    EXPECT_EQ(node->CountValidTags(kept) + node->CountValidTokens(kept), 2 * kAccounts);
    EXPECT_EQ(node->CountValidTags(lost) + node->CountValidTokens(lost), 0);
    EXPECT_EQ(node->CountValidTags(later) + node->CountValidTokens(later), 2 * kAccounts);
  }
}

TEST_F(ClusterRecoveryTest, ALogThatWasRolledBackIsNotImported) {
  Alone("live").OpenAccounts();
  CopyDirectory("live/events", "older");
  Alone("live").DepositToAll();
  fs::remove_all(Path("live/events"));
  CopyDirectory("older", "live/events");
  EXPECT_THAT(TextOf(Import("live", "first")), AllOf(HasSubstr("HISTORY_CONFLICT"), HasSubstr("daybook promote")));
  EXPECT_FALSE(HasTopic("new"));
}

TEST_F(ClusterRecoveryTest, AnImportKeepsAPublishedLogInOnePartition) {
  Alone("old", 1).OpenAccounts();
  app::Settings settings;
  settings.data_dir = Path("first");
  const ClusterImport import = {.from = Path("old"), .journal = "new", .replication = 1, .is_published = true};
  ASSERT_EQ(ImportIntoCluster(import, MakeApp(), settings, *bus_), absl::OkStatus());
  EXPECT_EQ(bus_->admin().DescribeTopic("new", kLong).value().partitions, 1);
}

TEST_F(ClusterRecoveryTest, AnImportThatRenumbersKeepsTheTimelineOfEveryEvent) {
  Alone("old", 1).OpenAccounts();
  std::vector<Seen> kept = Alone("old", 1).DepositToAll();
  CopyDirectory("old", "restored");
  const std::vector<Seen> lost = Alone("old", 1).DepositToAll();
  ASSERT_TRUE(store::internal::WriteHistoryFile(Path("restored"), {.starts_timeline = true}).ok());
  for (Seen& seen : Alone("restored", 1).DepositToAll()) kept.push_back(std::move(seen));
  const std::uint64_t timeline = Alone("restored", 1).engine->history().timeline();

  ASSERT_EQ(Import("restored", "first", kPartitions), absl::OkStatus());
  const Node node = Join("second", {.journal = "new"});
  EXPECT_EQ(node.engine->history().timeline(), timeline);
  for (const Seen& seen : kept) EXPECT_EQ(node.engine->history().TagOf(seen.stream, seen.revision), seen.tag);
  EXPECT_EQ(node.CountValidTags(lost), 0);
}

TEST_F(ClusterRecoveryTest, ARestoredReplicaCatchesUpWithoutAForkOrAConflict) {
  Join("a").OpenAccounts();
  CopyDirectory("a", "restored");
  ASSERT_TRUE(store::internal::WriteHistoryFile(Path("restored"), {.starts_timeline = true}).ok());
  std::vector<Seen> later;
  {
    const Node live = Join("a");
    later = live.DepositToAll();
    ASSERT_TRUE(live.engine->models().CatchUp(live.engine->LogEnds(), kLong).ok());
  }
  // As after a power cut: the replica is not synced, so its read models can be ahead of it.
  fs::remove_all(Path("restored/read-models"));
  CopyDirectory("a/read-models", "restored/read-models");
  const Node restored = Join("restored");
  EXPECT_EQ(restored.engine->history().timeline(), 0U);
  EXPECT_EQ(restored.CountValidTags(later) + restored.CountValidTokens(later), 2 * kAccounts);
}

}  // namespace
}  // namespace daybook::topics::cluster_recovery_test
