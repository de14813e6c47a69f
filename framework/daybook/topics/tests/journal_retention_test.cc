// A journal whose records expire, and replicas that move as files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/testing/eventually.h"
#include "daybook/topics/internal/cluster/expired_replica.h"
#include "daybook/topics/tests/cluster_on_disk.h"

namespace daybook::topics::cluster_recovery_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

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
             std::all_of(all.begin(), all.end(), [](const auto& one) { return one.is_leader; });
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
                                 [](const auto& one) { return one.kind == forwarding::ReplicaState::Kind::kKept; });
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
  partial_.adjust_folders = [&](cluster::ReplicaFolders& folders) {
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
  partial_.adjust_folders = [](cluster::ReplicaFolders& folders) {
    folders.offer = [](store::EventStore&) { return absl::UnavailableError("unreadable"); };
  };
  const Node peer = Join("a", partial_);
  peer.OpenAccounts();
  const Node node = Join("b", partial_);
  AwaitReplicas(node);
  EXPECT_EQ(node.events(), 1U * kAccounts);
}

// --- Replicas that are damaged ---------------------------------------------------------------------------------------

class MovedFilesDamageTest : public MovedFilesTest {
 protected:
  static constexpr std::string_view kDamage = "sixteen bad byte";

  // A restart turns the write-ahead logs into tables.
  Node JoinWithTables(const std::string& name) {
    AwaitReplicas(Join(name, partial_));
    Node node = Join(name, partial_);
    AwaitReplicas(node);
    return node;
  }
  // Overwrites the first block of a replica's largest table.
  void Damage(const std::string& replica) const {
    const auto size = [](const fs::directory_entry& file) {
      return file.path().extension() == ".sst" ? file.file_size() : 0;
    };
    const std::vector<fs::directory_entry> files(fs::directory_iterator(Path(replica)), {});
    ASSERT_TRUE(std::fstream(std::ranges::max(files, {}, size).path()).seekp(20) << kDamage);
  }
  bool IsSound(const std::string& replica) const {
    std::error_code error;
    for (const auto& file : fs::directory_iterator(Path(replica), error)) {
      if (file.path().extension() != ".sst") continue;
      if ((std::ostringstream() << std::ifstream(file.path()).rdbuf()).str().find(kDamage) != std::string::npos)
        return false;
    }
    return !error;
  }
};

TEST_F(MovedFilesDamageTest, GrowthNeitherCopiesDamageNorDeletesTheLastSoundReplica) {
  partial_.move_after = absl::ZeroDuration();
  const Node good = Join("good", partial_);
  good.OpenAccounts();
  const Node bad = JoinWithTables("bad");
  const auto replica = [](const char* name, std::size_t i) { return absl::StrCat(name, "/events/", i, "-of-4"); };
  for (std::size_t i = 0; i < kPartitions; ++i) Damage(replica("bad", i));
  const Node third = Join("third", partial_);
  const Node fourth = Join("fourth", partial_);
  for (std::size_t i = 0; i < kPartitions; ++i) {
    const auto names = {"good", "bad", "third", "fourth"};
    EXPECT_TRUE(testing::Eventually([&] {
      return std::ranges::count_if(names, [&](const char* name) { return fs::exists(Path(replica(name, i))); }) == 2 &&
             std::ranges::count_if(names, [&](const char* name) { return IsSound(replica(name, i)); }) == 2;
    })) << i;
  }
  fourth.DepositToAll();
}

TEST_F(MovedFilesDamageTest, TheOnlyReplicaIsRebuiltFromTheJournalAndKeptIfThatHasExpired) {
  Join("a", partial_).OpenAccounts();
  AwaitAnnouncement(JoinWithTables("a"), kJournal);
  Damage("a/events/1-of-4");
  {
    const Node node = Join("a", partial_);
    ASSERT_TRUE(testing::Eventually([&] { return IsSound("a/events/1-of-4"); }));
    node.DepositToAll();
  }
  AwaitLeading(Join("a", partial_));
  ExpireAll();
  Damage("a/events/1-of-4");
  const Node node = Join("a", partial_);
  AwaitMoveError(node, "restored backup");
  EXPECT_TRUE(fs::exists(Path("a/events/1-of-4/CURRENT")));
  EXPECT_EQ(node.instance->health(), absl::OkStatus());
}

TEST_F(MovedFilesDamageTest, AFullInstanceRefusesADamagedCopyAndReplacesItsOwnAtTheNextStart) {
  partial_.copies = 0;
  Join("a", partial_).OpenAccounts();
  std::optional<Node> node = JoinWithTables("a");
  AwaitLeading(*node);
  Damage("a/events/1-of-4");
  const cluster::InstanceCopyOptions copy = {.journal = kJournal,
                                             .partitions = kPartitions,
                                             .tls = {},
                                             .data_dir = Path("b"),
                                             .verify = internal::VerifyInstanceCopy};
  EXPECT_EQ(cluster::CopyFromInstance(copy, *bus_).code(), absl::StatusCode::kDataLoss);
  const absl::Status scrubbed =
      store::internal::ScrubLog(node->engine->partitions()[1]->store(), [](std::uint64_t) { return true; });
  ASSERT_EQ(scrubbed.code(), absl::StatusCode::kDataLoss);
  ASSERT_TRUE(testing::Eventually([&] { return cluster::internal::InstanceAccess::NeedsRestart(*node->instance); }));
  node.reset();
  Join("a", partial_).DepositToAll();
  EXPECT_TRUE(IsSound("a/events/1-of-4"));
  EXPECT_GT(internal::LastReplacementIn(Path("a")), 0);
}

}  // namespace
}  // namespace daybook::topics::cluster_recovery_test
