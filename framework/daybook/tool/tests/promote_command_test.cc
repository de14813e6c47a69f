#include "daybook/tool/promote_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "daybook/store/internal/history_file.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/tests/stored_service.h"
#include "daybook/tool/verify_command.h"

namespace daybook::tool::promote_test {
namespace {

using testing::ContentsOf;

namespace fs = std::filesystem;
using store::internal::ReadHistoryFile;
using ::testing::AllOf;
using ::testing::HasSubstr;

class PromoteCommandTest : public ::testing::Test {
 protected:
  std::string Promote(const std::string& directory) {
    return std::string(PromoteCommand().run({directory}, out_).message());
  }

  const testing::TemporaryDirectory directory_;
  const std::string data_ = directory_.path() + "/data";
  const std::string backups_ = directory_.path() + "/backups";
  const StoredService service_ = {data_};
  std::ostringstream out_;
};

TEST_F(PromoteCommandTest, KeepsTheReadModelsAndRequestsANewTimeline) {
  service_.Run(2);
  CopyFolder(data_ + "/events", directory_.path() + "/older");
  service_.Run(3);
  CopyFolder(directory_.path() + "/older", data_ + "/events");
  const auto models = ContentsOf(data_ + "/read-models");
  ASSERT_EQ(Promote(data_), "");
  EXPECT_THAT(out_.str(), AllOf(HasSubstr("ends at position 2"), HasSubstr("payees.v1 had reached position 5"),
                                HasSubstr("personal data"), HasSubstr("Start the service")));
  ASSERT_EQ(Promote(data_), "") << "it can be repeated";
  EXPECT_FALSE(fs::exists(data_ + "/read-models"));
  EXPECT_EQ(ContentsOf(fs::directory_iterator(data_ + "/superseded")->path() / "read-models"), models);
  EXPECT_TRUE(ReadHistoryFile(data_)->starts_timeline);
  EXPECT_EQ(VerifyCommand().run({data_}, out_), absl::OkStatus());
  ASSERT_EQ(BackupCommand().run({data_, backups_}, out_), absl::OkStatus());
  EXPECT_FALSE(fs::exists(FindBackup(backups_)->path / "superseded"));

  service_.Run(1);
  const store::internal::TimelineId timeline = ReadHistoryFile(data_)->timeline;
  EXPECT_NE(timeline, 0U);
  ASSERT_EQ(Promote(data_), "");
  EXPECT_EQ(ReadHistoryFile(data_)->timeline, timeline);
}

TEST_F(PromoteCommandTest, AcceptsAnEmptyDirectoryAndOneThatHasLostItsLog) {
  EXPECT_THAT(Promote(data_), HasSubstr("first create it"));
  fs::create_directories(data_ + "/lost+found");
  ASSERT_EQ(Promote(data_), "");
  ASSERT_EQ(Promote(data_), "");
  EXPECT_TRUE(ReadHistoryFile(data_)->starts_timeline);
  service_.Run(1);
  fs::remove_all(data_ + "/events");
  ASSERT_EQ(Promote(data_), "");
  EXPECT_THAT(out_.str(), HasSubstr("The log is missing"));
  ASSERT_EQ(Promote(data_), "");
  EXPECT_TRUE(ReadHistoryFile(data_)->starts_timeline);
}

TEST_F(PromoteCommandTest, RefusesWhatItCannotPromoteAndChangesNothing) {
  service_.Run(1);
  ASSERT_EQ(BackupCommand().run({data_, backups_}, out_), absl::OkStatus());
  const StoredService query = {directory_.path() + "/query"};
  query.SetModel("payees.v1", 0, {Position(7)}, "an offset");
  const StoredService partial = {directory_.path() + "/partial", 2};
  partial.Run(1);
  fs::remove_all(partial.LogFolder(1));
  fs::create_directory(directory_.path() + "/other");
  std::ofstream(directory_.path() + "/other/notes") << "x";
  const auto before = ContentsOf(directory_.path());
  EXPECT_THAT(Promote(backups_), HasSubstr("daybook restore"));
  EXPECT_THAT(Promote(FindBackup(backups_)->path), HasSubstr("daybook restore"));
  EXPECT_THAT(Promote(query.data), HasSubstr("has no event log"));
  EXPECT_THAT(Promote(partial.data), HasSubstr("events/1-of-2"));
  EXPECT_THAT(Promote(data_ + "/events"), HasSubstr("Name the data directory"));
  EXPECT_THAT(Promote(directory_.path() + "/other"), HasSubstr("holds no data"));
  EXPECT_THAT(Promote("127.0.0.1:9091"), HasSubstr("Stop the service"));
  EXPECT_EQ(ContentsOf(directory_.path()), before);
  const auto running = store::OpenRocksEventStore({.path = service_.LogFolder(0)});
  EXPECT_THAT(Promote(data_), HasSubstr("Stop the service first"));
  EXPECT_FALSE(ReadHistoryFile(data_)->starts_timeline);
}

TEST_F(PromoteCommandTest, RootKeepsTheOwnerOfTheFiles) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can change the owner of a file";
  constexpr uid_t kService = 12345;
  service_.Run(1);
  fs::permissions(directory_.path(), fs::perms(0755));
  ASSERT_EQ(chown(data_.c_str(), kService, kService), 0);
  for (const auto& entry : fs::recursive_directory_iterator(data_)) {
    ASSERT_EQ(chown(entry.path().c_str(), kService, kService), 0);
  }
  ASSERT_EQ(Promote(data_), "");
  for (const auto& entry : fs::recursive_directory_iterator(data_)) {
    struct stat found = {};
    ASSERT_EQ(stat(entry.path().c_str(), &found), 0);
    EXPECT_EQ(found.st_uid, kService) << entry.path();
  }
}

TEST_F(PromoteCommandTest, ARestoreRequestsANewTimelineOnlyForDataWithALog) {
  service_.Run(1);
  ASSERT_EQ(BackupCommand().run({data_, backups_}, out_), absl::OkStatus());
  ASSERT_EQ(RestoreCommand().run({backups_, data_ + "-restored"}, out_), absl::OkStatus());
  EXPECT_TRUE(ReadHistoryFile(data_ + "-restored")->starts_timeline);

  const StoredService query = {directory_.path() + "/query"};
  query.SetModel("payees.v1", 0, {Position(7)}, "an offset");
  ASSERT_EQ(BackupCommand().run({query.data, query.data + "-backups"}, out_), absl::OkStatus());
  ASSERT_EQ(RestoreCommand().run({query.data + "-backups", query.data + "-restored"}, out_), absl::OkStatus());
  EXPECT_FALSE(fs::exists(query.data + "-restored/history"));
}

}  // namespace
}  // namespace daybook::tool::promote_test
