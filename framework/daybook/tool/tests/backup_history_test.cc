// Which backups are refused, pruned and restored when a folder meets more than one history.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/files.h"
#include "daybook/tool/promote_command.h"
#include "daybook/tool/tests/stored_service.h"

namespace daybook::tool::backup_history_test {
namespace {

using testing::ContentsOf;

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

constexpr char kFuture[] = "2999-01-01T00:00:00.000000Z";

enum class Release : std::uint8_t { kCurrent, kEarlier };

// The parameter is the release that has made the backups that are already in the folder.
class BackupHistoryTest : public ::testing::TestWithParam<Release> {
 protected:
  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }
  std::string Backup(const StoredService& service, const std::string& option = "--keep=1") {
    out_.str("");
    return std::string(BackupCommand().run({service.data, backups_, option, "--accept_inconsistent"}, out_).message());
  }
  // Backs it up as if it were the service's installation.
  std::string BackupExactCopy(const StoredService& copy) {
    SwapContents(service_.data, copy.data);
    std::string refusal = Backup(service_);
    SwapContents(service_.data, copy.data);
    return refusal;
  }
  // Expects a refusal, and follows its advice.
  std::string BackupAsNewTimeline(const StoredService& service) {
    const std::string refusal = Backup(service);
    const std::size_t option = refusal.find("--accept_timeline=");
    if (option == std::string::npos) return "no advice in: " + refusal;
    return Backup(service, refusal.substr(option, refusal.find('.', option) - option));
  }
  // Adds a backup without any check, as if the clock showed `taken_at`.
  fs::path AddBackup(const StoredService& service, const std::string& taken_at = "") {
    EXPECT_EQ(BackupCommand().run({service.data, Path("single"), "--accept_inconsistent"}, out_), absl::OkStatus());
    const fs::path made = BackupsIn(Path("single")).at(0).path;
    boost::json::object list = boost::json::parse(ReadFile(made / kBackupList).value()).as_object();
    list.erase("checksum");
    if (!taken_at.empty()) list["taken_at"] = list["ordered_at"] = taken_at;
    if (GetParam() == Release::kEarlier) {
      list.erase("ordered_at");
      list.erase("models");
      for (boost::json::value& log : list.at("logs").as_array()) {
        log = boost::json::object{{"folder", log.at("folder")}, {"position", log.at("position")}};
      }
    }
    std::string sum;
    AppendBigEndian64(sum, Hash64(boost::json::serialize(list)));
    list["checksum"] = ToHex(sum);
    std::ofstream(made / kBackupList) << boost::json::serialize(list);
    fs::create_directories(backups_);
    fs::path path = fs::path(backups_) / FolderOf(std::string(list.at("taken_at").as_string()));
    fs::rename(made, path);
    return path;
  }
  StoredService Restore(const fs::path& backup, const std::string& name) {
    EXPECT_EQ(RestoreCommand().run({backup.string(), Path(name)}, out_), absl::OkStatus());
    return {Path(name)};
  }
  std::vector<std::uint64_t> Events() const {
    std::vector<std::uint64_t> events;
    for (const FoundBackup& backup : BackupsIn(backups_)) events.push_back(backup.list.events());
    return events;
  }
  // Returns the number of events that a restore would choose, or its refusal.
  std::string Choice() const {
    const absl::StatusOr<FoundBackup> newest = FindBackup(backups_);
    return newest.ok() ? std::to_string(newest->list.events()) : std::string(newest.status().message());
  }
  std::uint64_t NewestEvents() const { return FindBackup(backups_).value().list.events(); }

  const testing::TemporaryDirectory directory_;
  const std::string backups_ = Path("backups");
  const StoredService service_ = {Path("data")};
  std::ostringstream out_;
};

TEST_P(BackupHistoryTest, AForeignLogIsRefusedWhateverItsLength) {
  service_.Run(3);
  AddBackup(service_);
  const auto before = ContentsOf(backups_);
  const StoredService other = {Path("other")};
  fs::create_directory(other.data);
  ASSERT_EQ(PromoteCommand().run({other.data}, out_), absl::OkStatus()) << "a new timeline alone is not enough";
  for (int runs = 0; runs < 3; ++runs) {
    other.Run(runs == 0 ? 1 : 2);
    EXPECT_THAT(Backup(other), AllOf(HasSubstr("shares no history"), HasSubstr("another folder")));
  }
  const StoredService partitioned = {Path("partitioned"), 2};
  partitioned.Run(5);
  EXPECT_THAT(Backup(partitioned), HasSubstr("shares no history"));
  EXPECT_EQ(ContentsOf(backups_), before);
}

TEST_P(BackupHistoryTest, ADirectoryThatWasRolledBackIsRefusedUntilItIsPromoted) {
  service_.Run(2);
  CopyFolder(service_.data, Path("snapshot"));
  service_.Run(2);
  AddBackup(service_);
  CopyFolder(Path("snapshot"), service_.data);
  EXPECT_THAT(Backup(service_), AllOf(HasSubstr("lacks events"), HasSubstr("daybook promote")));
  service_.Run(3);
  EXPECT_THAT(Backup(service_), HasSubstr("lacks events")) << "it is longer now, but has other events";
  ASSERT_EQ(PromoteCommand().run({service_.data}, out_), absl::OkStatus());
  EXPECT_THAT(Backup(service_), HasSubstr("Start the service first"));
  service_.Run(0);
  ASSERT_EQ(BackupAsNewTimeline(service_), "");
  EXPECT_THAT(Events(), ElementsAre(4, 5));
}

TEST_P(BackupHistoryTest, ACopyOfTheFilesIsRefusedUntilItIsChosen) {
  service_.Run(2);
  AddBackup(service_);
  const StoredService copy = {Path("copy")};
  CopyFolder(service_.data, copy.data);
  copy.Run(3);
  const std::string refusal = Backup(copy);
  EXPECT_THAT(refusal, AllOf(HasSubstr("is a copy of the service"), HasSubstr("data directory was created")));
  EXPECT_EQ(Choice(), "2");
  ASSERT_EQ(Backup(copy, "--supersede=" + AdvisedName(refusal)), "");
  ASSERT_EQ(Backup(copy), "");
  EXPECT_EQ(Choice(), "5");
}

TEST_P(BackupHistoryTest, ARefusedServiceSupersedesTheBackupsOfItsCopy) {
  service_.Run(2);
  const fs::path shared = AddBackup(service_);
  const StoredService copy = {Path("copy")};
  CopyFolder(service_.data, copy.data);
  copy.Run(3);
  SwapContents(service_.data, copy.data);
  const fs::path copied = AddBackup(service_);
  SwapContents(service_.data, copy.data);
  const std::string advised = AdvisedName(Backup(service_));
  EXPECT_THAT(Choice(), AllOf(HasSubstr("two histories"), HasSubstr(shared.string()), HasSubstr(copied.string())));
  EXPECT_FALSE(FindBackupBefore(backups_, Clock::System().Now()).ok());
  ASSERT_EQ(BackupExactCopy(copy), "");
  EXPECT_THAT(out_.str(), HasSubstr("two histories"));
  EXPECT_THAT(Events(), ElementsAre(2, 5, 5)) << "nothing is removed meanwhile";
  Restore(shared, "chosen");

  const Timestamp unsettled = Clock::System().Now();
  ASSERT_EQ(Backup(service_, "--supersede=" + advised), "");
  EXPECT_EQ(FindBackupBefore(backups_, unsettled).value().path, shared);
  for (const int events : {0, 1}) {
    service_.Run(events);
    ASSERT_EQ(Backup(service_), "");
    EXPECT_THAT(BackupExactCopy(copy), HasSubstr("No backup was made"));
    EXPECT_EQ(Choice(), std::to_string(2 + events));
  }
}

TEST_P(BackupHistoryTest, TheServiceSettlesTheConflictOfARefusedCopyOnce) {
  service_.Run(2);
  const StoredService copy = {Path("copy")};
  CopyFolder(service_.data, copy.data);
  service_.Run(1);
  AddBackup(service_, kFuture);
  copy.Run(1);
  EXPECT_THAT(BackupExactCopy(copy), HasSubstr("No backup was made"));
  ASSERT_EQ(Backup(service_, "--supersede=" + AdvisedName(Choice())), "");
  copy.Run(1);
  EXPECT_THAT(BackupExactCopy(copy), HasSubstr("No backup was made"));
  EXPECT_EQ(Choice(), "3");
}

TEST_P(BackupHistoryTest, ASourceThatWasCopiedBeforeTheNewestBackupLeavesNoConflict) {
  service_.Run(1);
  const StoredService earlier = {AddBackup(service_)};
  service_.Run(1);
  AddBackup(service_);
  EXPECT_THAT(Backup(earlier), HasSubstr("No backup was made"));
  EXPECT_EQ(Choice(), "2");
}

TEST_P(BackupHistoryTest, BackupsContinueAfterEachRestoreAndKeepTheAbandonedTimelines) {
  service_.Run(2);
  CopyFolder(AddBackup(service_), Path("offsite"));
  service_.Run(7);
  const fs::path abandoned = AddBackup(service_, kFuture);
  const StoredService first = Restore(Path("offsite"), "first");
  first.Run(0);
  ASSERT_EQ(BackupAsNewTimeline(first), "");
  EXPECT_EQ(NewestEvents(), 2U);
  first.Run(3);
  ASSERT_EQ(Backup(first), "");
  EXPECT_THAT(out_.str(), AllOf(HasSubstr("kept, because"), HasSubstr(abandoned.string())));
  EXPECT_THAT(Events(), ElementsAre(9, 5));
  EXPECT_EQ(NewestEvents(), 5U);
  EXPECT_THAT(Backup(service_), HasSubstr("a restore has abandoned"));

  const StoredService second = Restore(Path("offsite"), "second");  // a sibling of the first timeline
  second.Run(1);
  ASSERT_EQ(BackupAsNewTimeline(second), "");
  EXPECT_THAT(Backup(first), HasSubstr("a restore has abandoned"));
  EXPECT_THAT(Events(), ElementsAre(9, 5, 3));
  EXPECT_EQ(NewestEvents(), 3U);
}

TEST_P(BackupHistoryTest, ATrialRestoreIsRefusedAndDoesNotDisplaceTheService) {
  service_.Run(2);
  const StoredService trial = Restore(AddBackup(service_), "trial");
  const auto before = ContentsOf(backups_);
  EXPECT_THAT(Backup(trial), HasSubstr("Start the service first"));
  trial.Run(5);
  for (const char* const option : {"--keep=1", "--accept_timeline=1"}) {
    EXPECT_THAT(Backup(trial, option), AllOf(HasSubstr("add --accept_timeline="), HasSubstr("trial restore")));
  }
  EXPECT_TRUE(ContentsOf(backups_) == before);
  service_.Run(1);
  ASSERT_EQ(Backup(service_), "");
  EXPECT_EQ(Choice(), "3");
}

TEST_P(BackupHistoryTest, HistoryOutranksTheClock) {
  service_.Run(1);
  AddBackup(service_, kFuture);
  service_.Run(1);
  AddBackup(service_, "2001-01-01T00:00:00.000000Z");
  service_.Run(1);
  AddBackup(service_, "2000-01-01T00:00:00.000000Z");
  EXPECT_EQ(NewestEvents(), 3U);
  EXPECT_EQ(FindBackupBefore(backups_, ParseTimestamp("2002-01-01T00:00:00Z").value()).value().list.events(), 3U);
  service_.Run(1);
  ASSERT_EQ(Backup(service_, "--keep=2"), "");
  EXPECT_THAT(Events(), ElementsAre(3, 4));
  EXPECT_EQ(NewestEvents(), 4U);
}

TEST_P(BackupHistoryTest, ATimeThatTheClockWasSetBackPastIsRefused) {
  service_.Run(1);
  AddBackup(service_, kFuture);
  service_.Run(1);
  ASSERT_EQ(Backup(service_, "--keep=2"), "");
  const Timestamp now = Clock::System().Now();
  EXPECT_THAT(FindBackupBefore(backups_, now).status().ToString(), HasSubstr("the clock was set back"));
}

TEST_P(BackupHistoryTest, AFolderFromBeforeARestoreWithoutTimelinesStaysInUse) {
  service_.Run(2);
  CopyFolder(service_.data, Path("snapshot"));
  service_.Run(7);
  AddBackup(service_);
  CopyFolder(Path("snapshot"), service_.data);
  service_.Run(1);
  AddBackup(service_);
  EXPECT_EQ(NewestEvents(), 3U);
  service_.Run(1);
  ASSERT_EQ(Backup(service_), "");
  EXPECT_THAT(Events(), ElementsAre(9, 4));
}

TEST_P(BackupHistoryTest, AReplicaThatLagsNeitherReplacesNorHidesALongerBackup) {
  const StoredService ahead = {Path("ahead"), 2, true};
  const StoredService behind = {Path("behind"), 2, true};
  ahead.Run(1);
  CopyFolder(ahead.data, behind.data);
  ahead.Run(2);
  AddBackup(ahead);
  ASSERT_EQ(Backup(behind), "");
  ASSERT_EQ(Backup(behind), "");
  EXPECT_THAT(Events(), UnorderedElementsAre(6, 2));
  EXPECT_EQ(NewestEvents(), 6U);
  ASSERT_EQ(Backup(ahead), "");
  EXPECT_THAT(Events(), ElementsAre(6));
  behind.Run(1);
  EXPECT_THAT(Backup(behind), HasSubstr("lacks events")) << "it has other events, so it does not merely lag";
}

TEST_P(BackupHistoryTest, AQueryServiceIsComparedByItsReadModels) {
  service_.SetModel("payees.v1", 0, {Position(7)}, "an offset");
  const fs::path complete = AddBackup(service_, kFuture);
  const StoredService other = {Path("other")};
  other.SetModel("parcels.v1", 0, {Position(9)}, "an offset");
  EXPECT_THAT(Backup(other), HasSubstr("shares no history"));
  fs::remove_all(other.data);
  other.Run(1);
  EXPECT_THAT(Backup(other), HasSubstr("shares no history"));
  fs::remove_all(service_.data);
  service_.SetModel("payees.v2", 0, {Position(3)}, "an offset");
  ASSERT_EQ(Backup(service_), "");
  EXPECT_TRUE(fs::exists(complete)) << "the read model is still being rebuilt";
  EXPECT_NE(FindBackup(backups_).value().path, complete);
  service_.SetModel("payees.v2", 0, {Position(7)}, "an offset");
  ASSERT_EQ(Backup(service_), "");
  EXPECT_EQ(BackupsIn(backups_).size(), 1U);
  EXPECT_FALSE(fs::exists(complete));
}

TEST_P(BackupHistoryTest, ARebuiltQueryServiceDoesNotPruneTheBackupsOfItsPredecessor) {
  service_.SetModel("payees.v1", 0, {Position(7)}, "an offset");
  ASSERT_EQ(store::internal::WriteHistoryFile(service_.data, {.identity = 1}), absl::OkStatus());
  const fs::path predecessor = AddBackup(service_);
  ASSERT_EQ(store::internal::WriteHistoryFile(service_.data, {.identity = 2}), absl::OkStatus());
  for (int backups = 0; backups < 2; ++backups) ASSERT_EQ(Backup(service_), "");
  EXPECT_TRUE(fs::exists(predecessor));
  EXPECT_EQ(BackupsIn(backups_).size(), 2U);
}

TEST_P(BackupHistoryTest, ADamagedBackupDoesNotPreventTheNextOne) {
  service_.Run(2);
  fs::remove(AddBackup(service_) / "events/0/CURRENT");
  service_.Run(1);
  ASSERT_EQ(Backup(service_), "");
  EXPECT_EQ(NewestEvents(), 3U);
}

INSTANTIATE_TEST_SUITE_P(MadeBy, BackupHistoryTest, ::testing::Values(Release::kCurrent, Release::kEarlier),
                         [](const auto& release) { return release.index == 0 ? "ThisRelease" : "AnEarlierRelease"; });

}  // namespace
}  // namespace daybook::tool::backup_history_test
