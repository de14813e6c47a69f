// A cluster whose operator forgets a flag, mixes up directories, or damages the journal's topic.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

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
#include "daybook/app/app.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/testing/eventually.h"
#include "daybook/topics/internal/cluster/cluster_import.h"
#include "daybook/topics/internal/cluster/expired_replica.h"
#include "daybook/topics/internal/cluster/journal_start.h"
#include "daybook/topics/internal/publish/recorded_roles.h"
#include "daybook/topics/tests/cluster_on_disk.h"

namespace daybook::topics::cluster_recovery_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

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
    ASSERT_TRUE(
        OpenReplicaStore({Path("ran-alone"), kPartitions, kRetention}, PartitionId(i)).value()->ClaimEpoch().ok());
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

TEST_F(ClusterRecoveryTest, TheImportOfAPublishedLogMustPublish) {
  Alone("embedded").OpenAccounts();
  ASSERT_EQ(internal::RecordRoles(Path("embedded"), {.active = {internal::kPublisherRole}}), absl::OkStatus());
  ASSERT_EQ(Import("embedded", "a"), absl::OkStatus());
  EXPECT_THAT(TextOf(internal::CheckRecordedRoles(Path("a"), {})), HasSubstr("--publish_events"));
  Join("a", {.journal = "new"}).DepositToAll();
}

TEST_F(ClusterRecoveryTest, ANewJournalNeedsInitAndItsReplicasDoNot) {
  const auto init = [this] { return internal::InitJournal({kJournal, Path("job"), kPartitions, 1}, *bus_); };
  EXPECT_THAT(JoinRefusal("a", {.needs_init = true}), AllOf(HasSubstr("does not exist"), HasSubstr("--init")));
  EXPECT_FALSE(HasTopic(kJournal));
  CreateTopic();  // as an operator for Kafka does on new brokers
  EXPECT_THAT(JoinRefusal("a", {.needs_init = true}), AllOf(HasSubstr("has no records"), HasSubstr("--init")));
  ASSERT_EQ(init(), absl::OkStatus());
  EXPECT_THAT(TextOf(init()), HasSubstr("already has records"));
  const Node first = Join("a", {.needs_init = true});
  first.OpenAccounts();
  const std::vector<Seen> seen = first.DepositToAll();
  EXPECT_EQ(Join("b", {.needs_init = true}).CountValidTags(seen), kAccounts);
  EXPECT_THAT(TextOf(init()), HasSubstr("already has records"));
}

TEST_F(ClusterRecoveryTest, TheDirectoryOfAFailedImportIsRefusedUntilTheImportHasFinished) {
  EXPECT_TRUE(absl::IsNotFound(Import("embedded", "a")));
  EXPECT_THAT(TextOf(TryAlone("a").status()), HasSubstr("holds an unfinished import"));
  EXPECT_THAT(TextOf(internal::InitJournal({"new", Path("a"), kPartitions, 1}, *bus_)), HasSubstr("unfinished import"));
  EXPECT_THAT(TextOf(Import("a", "b")), HasSubstr("holds an unfinished import"));
  Alone("embedded").OpenAccounts();
  ASSERT_EQ(Import("embedded", "a"), absl::OkStatus());
  Join("a", {.journal = "new"}).DepositToAll();
}

// --- A lost journal --------------------------------------------------------------------------------------------------

class JournalLossTest : public ClusterRecoveryTest {
 protected:
  // Two instances notice what `damage` does. Nobody starts afterwards, and the advice saves every event.
  void ExpectRecoveryFrom(const std::function<void()>& damage, const std::string& finding);
};

void JournalLossTest::ExpectRecoveryFrom(const std::function<void()>& damage, const std::string& finding) {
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

TEST_F(JournalLossTest, ADeletedJournalIsRecovered) {
  ExpectRecoveryFrom([&] { DeleteTopic(); }, "was deleted");
}

TEST_F(JournalLossTest, AJournalThatWasDeletedWithItsMarkerIsRecovered) {
  ExpectRecoveryFrom(
      [&] {
        DeleteTopic("journal.marker");
        DeleteTopic();
      },
      "was deleted");
}

TEST_F(JournalLossTest, ARecreatedJournalIsRecovered) {
  ExpectRecoveryFrom(
      [&] {
        DeleteTopic();
        CreateTopic();
      },
      "the journal journal was");
}

TEST_F(JournalLossTest, AnExpiredJournalIsRecovered) {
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

TEST(JournalSettingsTest, BrokersWithoutMinInsyncReplicasCanHoldAJournal) {
  const std::unique_ptr<bus::Bus> bus = bus::NewMemoryBus();
  bus::TopicSpec topic = cluster::JournalTopic(kJournal, kPartitions, 3);
  topic.config.erase("min.insync.replicas");
  ASSERT_EQ(bus->admin().CreateTopic(topic, kLong), absl::OkStatus());
  EXPECT_EQ(internal::PlanJournal({.topic = kJournal, .replication = 3}, *bus).status(), absl::OkStatus());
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
