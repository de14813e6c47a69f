// Logs whose files are intact, but which are not the ones that the rest of the directory has recorded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>
#include <string>

#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/models_command.h"
#include "daybook/tool/tests/stored_service.h"
#include "daybook/tool/verify_command.h"

namespace daybook::tool::source_check_test {
namespace {

using testing::ContentsOf;

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;

class SourceCheckTest : public ::testing::Test {
 protected:
  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }
  std::string Verify(const std::string& name) { return std::string(VerifyCommand().run({name}, out_).message()); }
  std::string Backup() { return std::string(BackupCommand().run({data_, Path("backups")}, out_).message()); }
  void ExpectConflict(const std::string& text) {
    out_.str("");
    EXPECT_NE(Verify(data_), "");
    EXPECT_THAT(out_.str(), AllOf(HasSubstr("CONFLICT"), HasSubstr(text)));
    EXPECT_THAT(Backup(), HasSubstr("No backup was made"));
    EXPECT_FALSE(fs::exists(Path("backups")));
  }
  void RollBackLog(const StoredService& service) {
    service.Run(2);
    CopyFolder(data_ + "/events", Path("older"));
    service.Run(3);
    CopyFolder(Path("older"), data_ + "/events");
  }

  const testing::TemporaryDirectory directory_;
  const std::string data_ = Path("data");
  std::ostringstream out_;
};

TEST_F(SourceCheckTest, TheReadModelsRevealAShortenedLogAndAreNotRemoved) {
  RollBackLog({data_});
  fs::remove(data_ + "/history");  // earlier releases have no such file
  ExpectConflict("payees.v1 has reached position 5, but events/0 ends at position 2");
  EXPECT_THAT(std::string(ModelsCommand().run({data_, "rebuild", "payees.v1"}, out_).message()),
              AllOf(HasSubstr("Nothing was removed"), HasSubstr("daybook promote")));
  EXPECT_FALSE(VerifyCommand().run({data_, "--json"}, out_).ok());
  EXPECT_THAT(out_.str(), HasSubstr(R"("sound":false,"conflicts":["the read model)"));
  ASSERT_EQ(store::internal::WriteObsoleteModels(data_, {"payees.v1"}), absl::OkStatus());
  EXPECT_EQ(Verify(data_), "") << "the service no longer has that read model";
}

TEST_F(SourceCheckTest, TheHistoryFileRevealsAShortenedForeignOrMissingLog) {
  RollBackLog({data_});
  fs::remove_all(data_ + "/read-models");
  ExpectConflict("the last run had reached position 5, but events/0 ends at position 2");
  const StoredService other = {Path("other")};
  other.Run(6);
  CopyFolder(other.data + "/events", data_ + "/events");
  ExpectConflict("has another event there");
  fs::remove_all(data_ + "/events");
  other.SetModel("payees.v1", 0, {});
  CopyFolder(other.data + "/read-models", data_ + "/read-models");
  ExpectConflict("the number of logs is 0");
}

TEST_F(SourceCheckTest, AnOlderCopyIsNoticedAfterACrash) {
  const StoredService service = {data_};
  service.Run(2);
  CopyFolder(data_ + "/events", Path("older"));
  service.Run(0);  // the file has only the position at the start
  CopyFolder(Path("older"), data_ + "/events");
  ExpectConflict("an older copy");
}

TEST_F(SourceCheckTest, TheIdentityRevealsAForeignLogWhereNoMarkWasRecorded) {
  StoredService{data_}.Run(0);
  StoredService{Path("other")}.Run(1);
  CopyFolder(Path("other/events"), data_ + "/events");
  ExpectConflict("events/0 holds the log of another service");
}

TEST_F(SourceCheckTest, SwappedPartitionsAreNotSound) {
  const StoredService service = {data_, 2};
  service.Run(1);
  fs::remove_all(data_ + "/read-models");
  fs::remove(data_ + "/history");
  fs::rename(service.LogFolder(0), Path("moved"));
  fs::rename(service.LogFolder(1), service.LogFolder(0));
  fs::rename(Path("moved"), service.LogFolder(1));
  ExpectConflict("events/0-of-2 holds the log of partition 1");
}

TEST_F(SourceCheckTest, AReplicaMayBeBehindItsReadModelsButMustHaveAllPartitions) {
  const StoredService replica = {data_, 2, true};
  RollBackLog(replica);
  EXPECT_EQ(Verify(data_), "");
  fs::remove_all(replica.LogFolder(1));
  ExpectConflict("events/1-of-2 is missing");
}

TEST_F(SourceCheckTest, NoStoreOfABackupOpensForWriting) {
  StoredService{data_}.Run(1);
  ASSERT_EQ(Backup(), "");
  const std::string backup = FindBackup(Path("backups")).value().path.string();
  fs::create_directory_symlink(backup + "/events", Path("link"));
  const auto before = ContentsOf(backup);
  for (const absl::Status& refused : {store::OpenRocksEventStore({.path = backup + "/events/0"}).status(),
                                      store::OpenRocksEventStore({.path = Path("link/0")}).status(),
                                      store::OpenRocksKeyValue({.path = backup + "/read-models"}).status(),
                                      store::OpenRocksKeyValue({.path = backup + "/gateway/uk"}).status(),
                                      ModelsCommand().run({backup, "rebuild", "payees.v1"}, out_),
                                      RestoreCommand().run({backup, backup + "/restored"}, out_)}) {
    EXPECT_THAT(std::string(refused.message()), HasSubstr("daybook restore"));
  }
  EXPECT_FALSE(BackupCommand().run({data_, backup}, out_).ok());
  EXPECT_TRUE(store::LockStore(backup + "/events/0").ok());
  EXPECT_EQ(Verify(backup + "/events/0"), "");
  EXPECT_EQ(ContentsOf(backup), before);
}

TEST_F(SourceCheckTest, ACopyOfABackupThatAnEarlierReleaseHasUsedStillOpens) {
  StoredService{data_}.Run(1);
  ASSERT_EQ(Backup(), "");
  CopyFolder(FindBackup(Path("backups")).value().path.string(), data_);
  fs::rename(data_ + "/backup.json", Path("list"));  // that release did not look at it
  StoredService{data_}.Run(1);
  fs::rename(Path("list"), data_ + "/backup.json");
  EXPECT_EQ(store::OpenRocksEventStore({.path = data_ + "/events/0"}).status(), absl::OkStatus());
}

}  // namespace
}  // namespace daybook::tool::source_check_test
