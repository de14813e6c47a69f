// Backups of a cluster whose replicas lag by different amounts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "daybook/app/app.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/verify_command.h"
#include "daybook/topics/internal/cluster/backup_catch_up.h"
#include "daybook/topics/internal/cluster/import_source.h"
#include "daybook/topics/internal/cluster/journal_cut.h"
#include "daybook/topics/internal/cluster/leave_cluster.h"
#include "daybook/topics/tests/cluster_instance.h"

namespace daybook::topics::cluster_backup_test {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr std::size_t kPartitions = 4;
constexpr int kAccounts = 12;
constexpr char kAccept[] = "--accept_inconsistent";
constexpr char kJournal[] = "journal";
constexpr absl::Duration kLong = absl::Minutes(1);
constexpr absl::Duration kRetention = absl::Hours(168);

// Between the readings of its two partitions, a cause is committed to the first, and its effect to the second.
struct BusyJournal {
  std::vector<bus::Offset> ReadEnds() {
    const bus::Offset causes = end;
    if (!is_paused) end = end.Next();
    return {causes, end};
  }

  bus::Offset end;
  bool is_paused = false;
};

TEST(JournalCutTest, UnderContinuousLoadAPauseYieldsNoEffectWithoutItsCause) {
  BusyJournal journal;
  const auto pause = [&](absl::Duration) { journal.is_paused = true; };
  const auto cut = internal::FindJournalCut([&] { return journal.ReadEnds(); }, pause, kLong).value();
  EXPECT_TRUE(cut.is_one_instant);
  EXPECT_EQ(cut.ends[0], cut.ends[1]);
}

TEST(JournalCutTest, ALeaderThatDoesNotPauseIsNoticed) {
  BusyJournal journal;
  const auto ignore = [](absl::Duration) {};
  const auto cut = internal::FindJournalCut([&] { return journal.ReadEnds(); }, ignore, absl::Milliseconds(100));
  EXPECT_FALSE(cut.value().is_one_instant);
}

class ClusterBackupTest : public ::testing::Test {
 protected:
  // Serves an instance that has the deposits only in partition 0.
  void SetUp() override {
    ExecuteOnAll("a", runtime::Open());
    CopyDirectory("a", "lagging");
    ExecuteOnAll("a", runtime::Deposit(1));
    fs::remove_all(Path("lagging/events/0-of-4"));
    CopyDirectory("a/events/0-of-4", "lagging/events/0-of-4");
    const ReplicaFoldersOptions replicas = {Path("lagging"), kPartitions, kRetention};
    for (std::uint32_t i = 0; i < kPartitions; ++i) {
      store::EventStore& log = host_.Keep(OpenReplicaStore(replicas, PartitionId(i)).value());
      host_.AddStore(replicas.data_dir, {absl::StrCat("events/", i, "-of-4"), &log});
    }
    internal::ServeBackupCatchUp({kJournal, replicas, [this] { return bus_; }, [](absl::Duration) {}}, host_);
    ASSERT_EQ(host_.ServeAdmin("127.0.0.1:0"), absl::OkStatus());
  }

  std::string Path(const std::string& name) const { return absl::StrCat(directory_.path(), "/", name); }
  void CopyDirectory(const std::string& from, const std::string& to) const {
    fs::copy(Path(from), Path(to), fs::copy_options::recursive);
  }
  void ExecuteOnAll(const std::string& instance, const runtime::Account::Command& command) {
    App app({.name = "accounts", .about = "Accounts.", .version = "1"});
    app.Add<runtime::Account>();
    app::EngineOptions options = ClusterInstanceOptions(*bus_, kPartitions);
    options.data_dir = Path(instance);
    const auto engine = app.Open(options).value();
    for (int i = 0; i < kAccounts; ++i) {
      const auto done = engine->executor<runtime::Account>().ExecuteAndWait(absl::StrCat(i), command,
                                                                            {.deadline = absl::Now() + kLong});
      ASSERT_EQ(done.status(), absl::OkStatus());
    }
  }

  static std::string OutputOf(const tool::Subcommand& command, const std::vector<std::string>& arguments) {
    std::ostringstream out;
    const absl::Status status = command.run(arguments, out);
    return status.ok() ? out.str() : absl::StrCat("fails: ", status.message());
  }
  std::string BackUp(const std::string& source, const std::string& option = "--keep=1") {
    return OutputOf(tool::BackupCommand(), {source, Path("backups"), "--keep=1", option});
  }
  std::string Restore() { return OutputOf(tool::RestoreCommand(), {Path("backups"), Path("restored")}); }

  const std::shared_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
  app::Host host_ = app::Host({"accounts", "1", ""});
};

TEST_F(ClusterBackupTest, ALaggingInstanceBacksUpOneInstantOfTheJournal) {
  EXPECT_THAT(BackUp(host_.admin_address()), HasSubstr("everything acknowledged"));
  EXPECT_THAT(Restore(), HasSubstr("everything acknowledged"));
  CopyDirectory("restored", "rejoined");
  ASSERT_EQ(internal::LeaveCluster({Path("restored"), kPartitions, kRetention}), absl::OkStatus());
  EXPECT_EQ(store::internal::StoredLogs::Open(Path("restored")).ends(),
            store::internal::StoredLogs::Open(Path("a")).ends());

  EXPECT_TRUE(IsConsistent(store::internal::StoredLogs::Open(Path("rejoined"))));
  ExecuteOnAll("rejoined", runtime::Deposit(1));
  EXPECT_FALSE(IsConsistent(store::internal::StoredLogs::Open(Path("rejoined"))));
}

TEST_F(ClusterBackupTest, WithoutTheJournalABackupNeedsConsentAndIsMarked) {
  ASSERT_EQ(bus_->admin().DeleteTopic(kJournal, kLong), absl::OkStatus());
  EXPECT_THAT(BackUp(host_.admin_address()),
              AllOf(StartsWith("fails"), HasSubstr(kAccept), HasSubstr("Kafka did not serve")));
  EXPECT_TRUE(tool::BackupsIn(Path("backups")).empty());
  EXPECT_THAT(BackUp(host_.admin_address(), kAccept),
              AllOf(Not(StartsWith("fails")), HasSubstr("possibly inconsistent")));
  EXPECT_THAT(host_.metrics().Text(), HasSubstr("\ncluster_backup_inconsistent 1"));
  tool::FoundBackup backup = tool::FindBackup(Path("backups")).value();
  EXPECT_EQ(backup.list.consistent, false);

  backup.list.consistent.reset();  // as release 0.3.0 wrote it
  ASSERT_EQ(WriteBackupList(backup.list, backup.path), absl::OkStatus());
  EXPECT_THAT(Restore(), AllOf(StartsWith("fails"), HasSubstr("possibly inconsistent")));
}

TEST_F(ClusterBackupTest, EveryUseOfPossiblyInconsistentDataNeedsConsent) {
  const auto needs_consent = [](const tool::Subcommand& command, std::vector<std::string> arguments) {
    EXPECT_THAT(OutputOf(command, arguments), AllOf(StartsWith("fails"), HasSubstr(kAccept))) << command.name;
    arguments.emplace_back(kAccept);
    EXPECT_THAT(OutputOf(command, arguments), Not(StartsWith("fails"))) << command.name;
  };
  needs_consent(tool::BackupCommand(), {Path("a"), Path("folder")});
  needs_consent(tool::BackupCommand(), {Path("a"), Path("repository"), "--init"});
  for (const std::string name : {"folder", "repository"}) {
    needs_consent(tool::VerifyCommand(), {Path(name)});
    needs_consent(tool::RestoreCommand(), {Path(name), Path("from-" + name)});
  }
  using internal::UncutReplicas;
  const ReplicaFoldersOptions restored = {Path("from-folder"), kPartitions, kRetention};
  EXPECT_THAT(internal::ImportSource::Open(restored.data_dir, UncutReplicas::kRefuse).status().ToString(),
              HasSubstr("--accept_inconsistent"));
  EXPECT_EQ(internal::ImportSource::Open(restored.data_dir, UncutReplicas::kAccept).status(), absl::OkStatus());
  EXPECT_THAT(internal::LeaveCluster(restored).ToString(), HasSubstr("--accept_inconsistent"));
  EXPECT_EQ(internal::LeaveCluster(restored, UncutReplicas::kAccept), absl::OkStatus());
}

TEST_F(ClusterBackupTest, BackupsOfAStoppedInstanceDoNotReplaceTheLastConsistentOne) {
  BackUp(host_.admin_address());
  const std::string consistent = tool::FindBackup(Path("backups")).value().path;
  for (int i = 0; i < 2; ++i) EXPECT_THAT(BackUp(Path("a"), kAccept), Not(StartsWith("fails")));
  EXPECT_THAT(Restore(), AllOf(StartsWith("fails"), HasSubstr(consistent)));
  EXPECT_EQ(tool::BackupsIn(Path("backups")).size(), 2);
}

}  // namespace
}  // namespace daybook::topics::cluster_backup_test
