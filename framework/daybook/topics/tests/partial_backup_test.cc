#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "daybook/host/internal/verify.h"
#include "daybook/tool/backup.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/events_command.h"
#include "daybook/tool/files.h"
#include "daybook/tool/inspect_command.h"
#include "daybook/tool/promote_command.h"
#include "daybook/tool/verify_command.h"
#include "daybook/topics/internal/cluster/leave_cluster.h"
#include "daybook/topics/tests/partial_cluster.h"

namespace daybook::topics {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

using PartialBackupTest = PartialClusterTest;

TEST_F(PartialBackupTest, ABackupIsCompleteAndRunsInTheClusterOrAlone) {
  ForgetAll();
  for (int i = 0; i < 2; ++i) {
    ASSERT_THAT(Tool(tool::BackupCommand(), {AddressOf("a"), PathOf("backups")}),
                AllOf(EndsWith("OK"), Not(HasSubstr("Warning"))));
  }
  EXPECT_THAT(Tool(tool::VerifyCommand(), {PathOf("backups")}), AllOf(EndsWith("OK"), Not(HasSubstr("not here"))));
  const app::VerifyReport report = app::Verify(BadgeApp(), tool::FindBackup(PathOf("backups")).value().path).value();
  EXPECT_THAT(report.findings, IsEmpty());
  EXPECT_GE(report.rows, kPatients);
  SweepAll("a");  // so the peers have removed their checkpoints

  Stop("a");
  std::filesystem::remove_all(PathOf("a"));
  for (const char* const name : {"a", "alone"})
    ASSERT_THAT(Tool(tool::RestoreCommand(), {PathOf("backups"), PathOf(name)}), EndsWith("OK"));
  ASSERT_THAT(StartWithoutRegister("a").ToString(), HasSubstr("Set --erasure_register"));
  Start("a");
  AwaitPlacement();
  ForgetAbsentInstance();  // the old directory had another port
  SweepAll("a");
  for (const char* const name : {"a", "b", "c"}) EXPECT_THAT(Traces(name), IsEmpty());

  ASSERT_EQ(internal::LeaveCluster({PathOf("alone"), kPartialPartitions, absl::Hours(168)}), absl::OkStatus());
  app::Settings settings = app::Settings::ForTests(PathOf("alone"));
  settings.partitions = kPartialPartitions;
  const auto start = [&](const std::string& file) {
    return BadgeApp().With(erasure::Sweep({absl::Hours(24), file})).Start(settings);
  };
  EXPECT_THAT(start("").status().ToString(), HasSubstr("--erasure_register"));
  const auto alone = start(PathOf("a.register")).value();
  EXPECT_TRUE(testing::Eventually([&] {
    return Tool(tool::ErasuresCommand(), {absl::StrCat("127.0.0.1:", alone->admin_port()), "sweep"}).ends_with("OK");
  }));
  EXPECT_THAT(Traces("alone"), IsEmpty());
}

TEST_F(PartialBackupTest, PeersFilesNeedTheTicketAndMissingPartitionsAreNamed) {
  EXPECT_THAT(Admin("a", "/checkpoints", "POST").body, HasSubstr("--copies"));
  const auto source = tool::DataSource::Open(AddressOf("a")).value();
  const auto later = tool::DataSource::Open(AddressOf("a")).value();
  ASSERT_EQ(source->CatchUp().value(), "");
  const tool::PeerFiles& files = *source->peer_files();
  EXPECT_EQ(Admin("a", files.target, "POST", "wrong 0 " + files.files[0].path).status, 403);
  Stop("b");
  Stop("c");
  EXPECT_FALSE(tool::MakeBackup(*source, "a", PathOf("backups"), {}).ok());
  EXPECT_TRUE(std::filesystem::is_empty(PathOf("backups")));
  EXPECT_THAT(later->CatchUp().status().ToString(), HasSubstr("has supplied partition"));
}

TEST_F(PartialBackupTest, APeersTableIsNotReusedForItsNameSizeAndTime) {
  const auto source = tool::DataSource::Open(AddressOf("a")).value();
  ASSERT_EQ(source->CatchUp().value(), "");
  const tool::PeerFiles peers = *source->peer_files();
  tool::FoundBackup last = tool::MakeBackup(*source, "a", PathOf("backups"), {}).value().backup;
  const auto table = std::ranges::find_if(peers.files, [](const auto& file) { return file.path.ends_with(".sst"); });
  ASSERT_NE(table, peers.files.end());
  EXPECT_EQ(tool::GatherFiles(peers, &last, PathOf("same")).value(), 0U);

  // The last backup gets another table of this name, size and time.
  const std::string original = tool::ReadFile(last.path / table->path).value();
  const std::string other(original.size(), 'x');
  std::ofstream(last.path / table->path, std::ios::binary) << other;
  tool::BackedUpFile& listed = *std::ranges::find(last.list.files, table->path, &tool::BackedUpFile::path);
  tool::Progress progress("checked", other.size());
  listed.checksum = tool::ChecksumOf(last.path / table->path, progress).value();
  for (const std::string tail : {"0123456789abcdef", ""}) {  // a manifest may have no tails
    listed.tail = tail;
    EXPECT_EQ(tool::GatherFiles(peers, &last, PathOf("other" + tail)).value(), table->bytes);
    EXPECT_TRUE(tool::ReadFile(PathOf("other" + tail) + "/" + table->path).value() == original);
  }
}

TEST_F(PartialBackupTest, NoCommandTakesAPartialDirectoryForTheWholeLog) {
  const auto check = [](const std::string& source) {
    EXPECT_THAT(Tool(tool::EventsCommand(), {source}), HasSubstr("lacks events/"));
    for (const auto& command : {tool::InspectCommand(), tool::VerifyCommand()}) {
      EXPECT_THAT(Tool(command, {source}), AllOf(HasSubstr("not here"), EndsWith("OK")));
    }
  };
  check(AddressOf("a"));
  EXPECT_THAT(Tool(tool::EventsCommand(), {AddressOf("a"), "--local"}), HasSubstr("Admitted"));
  Stop("a");
  check(PathOf("a"));
  std::ostringstream out;
  EXPECT_EQ(app::PrintVerification(BadgeApp(), PathOf("a"), out), absl::OkStatus());
  EXPECT_THAT(out.str(), HasSubstr("NOT CHECKED"));
  std::filesystem::remove_all(PathOf("a/events"));  // an instance may have no replica at all
  check(PathOf("a"));
  EXPECT_THAT(Tool(tool::BackupCommand(), {PathOf("a"), PathOf("backups")}), HasSubstr("lacks events/"));
  EXPECT_THAT(Tool(tool::PromoteCommand(), {PathOf("a")}), HasSubstr("lacks events/"));
  EXPECT_THAT(internal::LeaveCluster({PathOf("a"), kPartialPartitions, absl::Hours(1)}).ToString(),
              HasSubstr("lacks partition"));
  Start("a");
  AwaitPlacement();
}

}  // namespace
}  // namespace daybook::topics
