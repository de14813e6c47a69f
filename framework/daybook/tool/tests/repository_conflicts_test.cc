// A copy of the service writes to the same repository.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include "daybook/base/clock.h"
#include "daybook/base/internal/host_name.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/files.h"
#include "daybook/tool/tests/repository_fixture.h"
#include "daybook/tool/tests/stored_service.h"

namespace daybook::tool::repository_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

TEST_F(RepositoryTest, ALogThatLacksTheEventsOfSegmentsIsRefused) {
  AddBase();
  CopyFolder(service_.data, Path("snapshot"));
  AddSegment(1);
  CopyFolder(Path("snapshot"), service_.data);
  const absl::Status refused = BackUp(repository_).status();
  EXPECT_TRUE(IsBackupRefusal(refused));
  EXPECT_THAT(std::string(refused.message()), AllOf(HasSubstr("does not continue span"), HasSubstr("promote")));
}

TEST_F(RepositoryTest, ACopyOfTheFilesCannotTakeOverByWritingFirst) {
  AddBase();
  const StoredService copy = {Path("copy")};
  CopyFolder(service_.data, copy.data);
  copy.Run(3);
  const absl::Status refused = Upload::Prepare(repository_, {.service = copy.data}).status();
  EXPECT_TRUE(IsBackupRefusal(refused));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("is a copy of the service"));
  EXPECT_EQ(Restore(), "1");
  AddSegment(1);
  AddBase();
  const UploadOptions outdated = {.service = copy.data, .supersede = AdvisedName(std::string(refused.message()))};
  EXPECT_THAT(std::string(Upload::Prepare(repository_, outdated).status().message()),
              AllOf(HasSubstr("outdated"), HasSubstr("lacks backed-up events")));
  EXPECT_EQ(Restore(), "2") << "it records no conflict";
}

TEST_F(RepositoryTest, AMovedServiceIsConfirmedOnce) {
  AddBase();
  AddSegment(1);
  fs::rename(service_.data, Path("old"));
  CopyFolder(Path("old"), service_.data);
  StartChain();
  const absl::StatusOr<Backup> confirmed = BackUp(repository_, {.supersede = AdvisedName(BaseRefusal())});
  ASSERT_EQ(confirmed.status(), absl::OkStatus());
  EXPECT_THAT(confirmed->note, HasSubstr("now protects this service"));
  AddBase();
  AddSegment(1);
  EXPECT_TRUE(IsBackupRefusal(Upload::Prepare(repository_, {.service = Path("old")}).status()));
  EXPECT_EQ(Restore(), "3");
  EXPECT_THAT(BackUp(repository_, {.supersede = "2026"}).value().note, HasSubstr("has no effect"));
}

TEST_F(RepositoryTest, AForkIsNeitherRestoredNorContinuedUntilTheOperatorChooses) {
  AddBase();
  const Timestamp shared = AddSegment(1).until;
  const std::string production = SpanName();
  SwitchMachine();
  service_.Run(3);  // so the lengths alone reveal nothing
  AddBase();
  const Timestamp in_copy = AddSegment(1).until;
  const std::string copy = SpanName();
  SwitchMachine();
  AddSegment(1);
  const auto offers_both = AllOf(HasSubstr("--span=" + production), HasSubstr("--span=" + copy));
  EXPECT_THAT(Restore(), offers_both);
  EXPECT_THAT(Restore({.before = in_copy}), HasSubstr("--span="));
  EXPECT_EQ(Restore({.span = production}), "3");
  EXPECT_EQ(Restore({.span = copy}), "6");

  EXPECT_THAT(BaseRefusal(), HasSubstr("does not continue span " + copy));
  EXPECT_THAT(Restore(), offers_both);
  AddBase(copy);
  AddSegment(1);
  AddBase();
  EXPECT_EQ(Restore(), "4");
  EXPECT_EQ(Restore({.before = shared}), "2");
  EXPECT_EQ(Restore({.before = in_copy}), "2");
  SwitchMachine();
  AddSegment(5);
  EXPECT_THAT(BaseRefusal(), HasSubstr("--supersede=" + production));
  EXPECT_EQ(Restore(), "4");
}

TEST_F(RepositoryTest, AnIdleServiceContestsACopyThatHasContinuedItsLog) {
  AddBase();
  SwitchMachine();
  AddBase();
  AddSegment(1);
  const std::string copy = SpanName();
  SwitchMachine();
  const std::string advised = AdvisedName(BaseRefusal());
  EXPECT_THAT(Restore(), HasSubstr("--span=" + copy));
  AddBase(advised);
  EXPECT_EQ(Restore(), "1");
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  EXPECT_EQ(Restore(), "1");
}

TEST_F(RepositoryTest, ARefusedServiceThatStartedAfterItsCopyPreventsASilentRestore) {
  AddBase();
  const Timestamp early = AddSegment(1).until;
  const std::string shared = SpanName();
  SwitchMachine();
  AddBase();
  const Timestamp in_copy = AddSegment(3).until;
  const std::string copy = SpanName();
  SwitchMachine();
  StartChain();
  service_.Run(1);
  for (int i = 0; i < 2; ++i) EXPECT_THAT(BaseRefusal(), HasSubstr("does not continue span " + copy));
  EXPECT_EQ(ObjectsIn("conflicts/").size(), 1);
  EXPECT_EQ(ObjectsIn("receipts/conflicts/").size(), 1);  // a follower lists only the receipts
  EXPECT_THAT(Restore(), AllOf(HasSubstr("--span=" + shared), HasSubstr("--span=" + copy)));
  EXPECT_THAT(Restore({.before = in_copy}), HasSubstr("two histories"));
  EXPECT_EQ(Restore({.before = early}), "2");
  EXPECT_EQ(Restore({.span = shared}), "2");
  EXPECT_EQ(Restore({.span = copy}), "5");
  AddBase(AdvisedName(Restore()));
  EXPECT_EQ(Restore(), "3");
}

TEST_F(RepositoryTest, TheServiceSettlesTheConflictOfARefusedCopyOnce) {
  AddBase();
  SwitchMachine();
  SwitchMachine();
  AddSegment(1);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  SwitchMachine();
  AddBase();
  AddSegment(1);
  EXPECT_THAT(Restore(), HasSubstr("two histories"));
  EXPECT_EQ(Restore({.span = SpanName()}), "3");
  AddBase(AdvisedName(Restore()));
  SwitchMachine();
  for (const int events : {0, 1, 5}) {
    service_.Run(events);
    StartChain();
    EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
    EXPECT_EQ(Restore(), "3");
  }
}

TEST_F(RepositoryTest, ASettledConflictHidesNoLaterOne) {
  for (const std::string events : {"2", "3"}) {
    fs::remove_all(Path("other"));
    SwitchMachine();
    service_.Run(5);
    ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
    SwitchMachine();
    service_.Run(1);
    const std::string advised = AdvisedName(std::string(BackUp(repository_).status().message()));
    EXPECT_THAT(Restore(), HasSubstr("two histories"));
    ASSERT_EQ(BackUp(repository_, {.supersede = advised}).status(), absl::OkStatus());
    EXPECT_EQ(Restore(), events);
  }
}

TEST_F(RepositoryTest, AWrongChoiceCanBeReversed) {
  AddBase();
  SwitchMachine();
  AddBase();
  AddSegment(1);
  for (const std::string events : {"1", "2", "1"}) {
    SwitchMachine();
    AddBase(AdvisedName(BaseRefusal()));
    SwitchMachine();
    EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
    EXPECT_EQ(Restore(), events);
    SwitchMachine();
  }
}

TEST_F(RepositoryTest, PruningWaitsForTheSettlementAndDoesNotUndoIt) {
  const absl::Duration keep_for = absl::Hours(24);
  KeptOf({-9}, keep_for);
  SwitchMachine();
  service_.Run(1);
  KeptOf({-8}, keep_for);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  SwitchMachine();
  EXPECT_EQ(KeptOf({-7, -6, -5}, keep_for), 5);
  EXPECT_THAT(note_, HasSubstr("two histories"));
  SwitchMachine();
  AddBase(AdvisedName(Restore()));
  EXPECT_LE(KeptOf({-4, -3, -2, -1, 0}, keep_for), 3);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made")) << "although it has all events of the service";
  EXPECT_EQ(Restore(), "1");
}

TEST_F(RepositoryTest, AServiceThatIsRestoredByChoiceEndsTheConflict) {
  AddBase();
  const std::string shared = SpanName();
  SwitchMachine();
  AddBase();
  const Timestamp in_copy = AddSegment(3).until;
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  ASSERT_EQ(Restore({.span = shared}), "1");
  CopyFolder(Path("restored"), service_.data);
  service_.Run(1);
  const std::string refusal(BackUp(repository_).status().message());
  const std::string rest = refusal.substr(refusal.rfind('=') + 1);
  ASSERT_EQ(BackUp(repository_, {.accept_timeline = rest.substr(0, rest.find('.'))}).status(), absl::OkStatus());
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("abandoned"));
  EXPECT_EQ(Restore(), "2");
  EXPECT_THAT(Restore({.before = in_copy}), HasSubstr("two histories"));
  EXPECT_THAT(Verify(), AllOf(HasSubstr(FormatTimestamp(in_copy) + ") is disputed"), HasSubstr("sound")));
}

TEST_F(RepositoryTest, VerifyDoesNotPromiseTheTimesThatTwoSpansShare) {
  AddBase();
  SwitchMachine();
  AddBase();
  const Timestamp in_both = AddSegment(0).until;
  SwitchMachine();
  AddSegment(1);
  EXPECT_THAT(Restore({.before = in_both}), HasSubstr("--span="));
  EXPECT_THAT(Verify(), HasSubstr(FormatTimestamp(in_both) + ") may need --span: both "));
}

TEST_F(RepositoryTest, AConflictNamesTheHostAndAMistypedChoice) {
  AddBase();
  SwitchMachine();
  service_.Run(1);
  AddBase();
  SwitchMachine();
  const auto is_mistyped = HasSubstr("--supersede has no effect, because 2026 is outdated or mistyped");
  EXPECT_THAT(std::string(BackUp(repository_, {.supersede = "2026"}).status().message()), is_mistyped);
  EXPECT_THAT(Restore(), HasSubstr(" from host " + daybook::internal::HostName()));
  SwitchMachine();
  EXPECT_THAT(BackUp(repository_, {.supersede = "2026"}).value().warning, is_mistyped);
}

TEST_F(RepositoryTest, ADamagedConflictCountsAsOpen) {
  AddBase();
  SwitchMachine();
  AddBase();
  AddSegment(1);
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  Damage(ObjectsIn("conflicts/").at(0));
  EXPECT_THAT(Restore(), HasSubstr("damaged"));
  SwitchMachine();
  AddBase(AdvisedName(Restore()));
  EXPECT_EQ(Restore(), "2");
}

TEST_F(RepositoryTest, AReplicaLeavesAConflictOnlyIfItHasOtherEvents) {
  const StoredService ahead = {Path("ahead"), 1, true};
  const StoredService behind = {Path("behind"), 1, true};
  const auto back_up = [&](const StoredService& replica, const std::string& supersede) {
    std::ostringstream out;
    std::vector<std::string> arguments = {replica.data, repository_.name()};
    if (!supersede.empty()) arguments.push_back("--supersede=" + supersede);
    return std::string(BackupCommand().run(arguments, out).message());
  };
  ahead.Run(1);
  CopyFolder(ahead.data, behind.data);
  ahead.Run(1);
  ASSERT_EQ(back_up(ahead, ""), "");
  EXPECT_THAT(back_up(behind, ""), HasSubstr("lacks events"));
  EXPECT_EQ(Restore(), "2");
  behind.Run(2);
  const std::string advised = AdvisedName(back_up(behind, ""));
  EXPECT_THAT(Restore(), HasSubstr("two histories"));
  ASSERT_EQ(back_up(behind, advised), "");
  EXPECT_EQ(Restore(), "3");
}

TEST_F(RepositoryTest, ACopysTableIsNotReusedForItsNameSizeAndTime) {
  service_.Run(1);
  SwitchMachine();
  const fs::file_time_type time = fs::file_time_type::clock::now();
  for (int machine = 0; machine < 2; ++machine) {
    service_.Run(0);  // each writes tables of its own
    for (const fs::path& file : fs::recursive_directory_iterator(service_.data)) fs::last_write_time(file, time);
    ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
    EXPECT_EQ(Restore(), "2");
    EXPECT_THAT(Verify(), HasSubstr("events/0: 2 events"));
    SwitchMachine();
  }
}

TEST_F(RepositoryTest, AnIdleCopyDoesNotDisplaceTheService) {
  AddBase();
  SwitchMachine();
  AddBase();
  SwitchMachine();
  AddSegment(1);
  EXPECT_EQ(Restore(), "2");
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made"));
  SwitchMachine();
  StartChain();
  AddBase();
  SwitchMachine();
  EXPECT_THAT(BaseRefusal(), HasSubstr("No backup was made")) << "although it is older than the new process";
  SwitchMachine();
  AddBase(AdvisedName(Restore()));
  EXPECT_EQ(Restore(), "2");
}

TEST_F(RepositoryTest, AServiceSupersedesTheSingleBackupsOfItsCopy) {
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  SwitchMachine();
  service_.Run(5);
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  SwitchMachine();
  service_.Run(1);
  const std::string advised = AdvisedName(std::string(BackUp(repository_).status().message()));
  SwitchMachine();
  EXPECT_THAT(BackUp(repository_).value().warning, HasSubstr("two histories"));
  SwitchMachine();
  ASSERT_EQ(BackUp(repository_, {.supersede = advised}).status(), absl::OkStatus());
  ASSERT_EQ(BackUp(repository_).status(), absl::OkStatus());
  EXPECT_EQ(Restore(), "2");
}

}  // namespace
}  // namespace daybook::tool::repository_test
