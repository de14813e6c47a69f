#include "daybook/tool/backup_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/models_command.h"
#include "daybook/tool/verify_command.h"

namespace daybook::tool {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Backups of running services are tested in tests/system/parcels.
class BackupCommandTest : public ::testing::Test {
 protected:
  absl::Status Backup(const std::vector<std::string>& arguments) { return BackupCommand().run(arguments, out_); }
  absl::Status Backup() { return Backup({data_, backups_}); }
  absl::Status Restore(const std::string& from, const std::string& into) {
    return RestoreCommand().run({from, into}, out_);
  }

  // Adds events to a service with two partitions, and to its read model.
  static void Work(const std::string& data, int events) {
    for (int i = 0; i < 2; ++i) {
      auto log = store::OpenRocksEventStore({.path = absl::StrCat(data, "/events/", i, "-of-2"),
                                             .partition = PartitionId(static_cast<std::uint32_t>(i))});
      ASSERT_TRUE(log.ok()) << log.status();
      for (int n = 0; n < events; ++n) {
        store::Batch batch;
        batch.appends.push_back(
            {StreamId("payee", "a"), store::ExpectedRevision::Any(), {{"t.T", "", std::string(1000, 'x')}}});
        ASSERT_TRUE((*log)->Append(batch).ok());
      }
    }
    auto models = store::OpenRocksKeyValue({.path = data + "/read-models"});
    ASSERT_TRUE(models.ok()) << models.status();
    store::WriteBatch batch;
    batch.Put(*(*models)->OpenTable("payees.v1"), "a", absl::StrCat(events));
    ASSERT_TRUE((*models)->Write(batch, store::Durability::kSynced).ok());
  }
  static std::vector<std::uint64_t> EndsOf(const std::string& data) {
    std::vector<std::uint64_t> ends;
    for (std::uint32_t i = 0; i < 2; ++i) {
      auto log =
          store::OpenRocksEventStore({.path = absl::StrCat(data, "/events/", i, "-of-2"), .partition = PartitionId(i)});
      EXPECT_TRUE(log.ok()) << log.status();
      if (log.ok()) ends.push_back((*log)->DurableWatermark().value());
    }
    return ends;
  }
  static void Append(const fs::path& file) { std::ofstream(file, std::ios::app) << "x"; }
  static void Flip(const fs::path& file) {
    std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekg(20);
    const int old = bytes.get();
    bytes.seekp(20);
    bytes.put(static_cast<char>(old ^ 1));
  }

  const testing::TemporaryDirectory directory_;
  const std::string data_ = directory_.path() + "/data";
  const std::string backups_ = directory_.path() + "/backups";
  const std::string restored_ = directory_.path() + "/restored";
  std::ostringstream out_;
};

TEST_F(BackupCommandTest, AStoppedServiceComesBackAsItWas) {
  Work(data_, 20);
  ASSERT_EQ(Backup(), absl::OkStatus());
  EXPECT_THAT(out_.str(), HasSubstr("20 events in events/0-of-2, 20 events in events/1-of-2"));
  Work(data_, 5);
  ASSERT_EQ(Restore(backups_, restored_), absl::OkStatus());
  EXPECT_THAT(out_.str(), HasSubstr("--data_dir=" + restored_));
  EXPECT_EQ(EndsOf(restored_), std::vector<std::uint64_t>({20, 20}));
  const auto models = store::OpenRocksKeyValue({.path = restored_ + "/read-models"});
  ASSERT_TRUE(models.ok()) << models.status();
  EXPECT_EQ((*models)->Get(*(*models)->OpenTable("payees.v1"), "a")->value_or(""), "20");
  for (const auto& entry : fs::recursive_directory_iterator(backups_)) {
    EXPECT_EQ(entry.status().permissions() & fs::perms(077), fs::perms::none) << entry.path();
  }
}

TEST_F(BackupCommandTest, ALaterBackupSharesFilesWithTheOneBeforeAndDoesNotNeedIt) {
  Work(data_, 200);
  Work(data_, 1);  // the events before are now in tables
  ASSERT_EQ(Backup(), absl::OkStatus());
  Work(data_, 1);
  ASSERT_EQ(Backup(), absl::OkStatus());
  const std::vector<FoundBackup> found = BackupsIn(backups_);
  ASSERT_EQ(found.size(), 2u);
  std::uint64_t shared = 0;
  for (const BackedUpFile& file : found[0].list.files) {
    std::error_code missing;
    if (file.path.ends_with(".sst") && fs::equivalent(found[0].path / file.path, found[1].path / file.path, missing)) {
      shared += file.bytes;
    }
  }
  EXPECT_GT(shared, 0u);
  ASSERT_EQ(Backup({data_, backups_, "--keep=1"}), absl::OkStatus());
  EXPECT_THAT(out_.str(), HasSubstr("old backups removed: 2"));
  ASSERT_EQ(Restore(backups_, restored_), absl::OkStatus());
  EXPECT_EQ(EndsOf(restored_), std::vector<std::uint64_t>({202, 202}));
}

TEST_F(BackupCommandTest, TheLastBackupBeforeATimeCanBeRestored) {
  Work(data_, 1);
  ASSERT_EQ(Backup(), absl::OkStatus());
  const std::string first = FindBackup(backups_)->list.taken_at;
  Work(data_, 1);
  ASSERT_EQ(Backup(), absl::OkStatus());
  const auto restore = [&](const std::string& before) {
    return RestoreCommand().run({backups_, restored_, "--before=" + before}, out_);
  };
  EXPECT_THAT(std::string(restore("2000-01-01T00:00:00Z").message()), HasSubstr("no finished backup from before 2000"));
  EXPECT_EQ(restore("yesterday").code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(FindBackupBefore(FindBackup(backups_)->path, Timestamp()).status().message()),
              HasSubstr("is a single backup"));
  ASSERT_EQ(restore(first), absl::OkStatus());
  EXPECT_EQ(EndsOf(restored_), std::vector<std::uint64_t>({1, 1}));
}

TEST_F(BackupCommandTest, ADamagedBackupLeavesOnlyAMarkOnWhichNoServiceStarts) {
  Work(data_, 20);
  ASSERT_EQ(Backup(), absl::OkStatus());
  const FoundBackup backup = *FindBackup(backups_);
  for (const BackedUpFile& file : backup.list.files) {
    if (file.bytes < 21) continue;
    Flip(backup.path / file.path);
    const absl::Status refused = Restore(backups_, restored_);
    EXPECT_EQ(refused.code(), absl::StatusCode::kDataLoss) << file.path;
    EXPECT_THAT(std::string(refused.message()), AllOf(HasSubstr(file.path), HasSubstr("nothing was restored")));
    Flip(backup.path / file.path);
  }
  const fs::path log = backup.path / backup.list.files.front().path;
  fs::rename(log, log.string() + "x");
  EXPECT_THAT(std::string(Restore(backups_, restored_).message()), HasSubstr("is missing"));
  fs::rename(log.string() + "x", log);
  Flip(backup.path / kBackupList);
  EXPECT_EQ(Restore(backup.path, restored_).code(), absl::StatusCode::kDataLoss);
  Flip(backup.path / kBackupList);
  EXPECT_TRUE(fs::is_empty(restored_ + "/restoring"));
  EXPECT_EQ(std::distance(fs::directory_iterator(restored_), {}), 1);
  EXPECT_EQ(Restore(backups_, restored_), absl::OkStatus());
}

TEST_F(BackupCommandTest, DamagedDataDoesNotTakeThePlaceOfASoundBackup) {
  Work(data_, 200);
  ASSERT_EQ(Backup(), absl::OkStatus());
  Work(data_, 200);  // writes the events before to new tables
  const fs::path half = data_ + "/events/0-of-2/999999.sst";
  Append(half);
  ASSERT_EQ(Backup(), absl::OkStatus()) << "a crash can leave half a table, which the store does not use";
  fs::remove(half);
  Work(data_, 1);
  const fs::path last = FindBackup(backups_)->path;
  int refused = 0;
  for (const auto& entry : fs::recursive_directory_iterator(data_)) {
    const fs::path& file = entry.path();
    if (file.extension() != ".sst" || fs::exists(last / file.lexically_relative(data_))) continue;
    Flip(file);
    const std::string answer(Backup().message());
    Flip(file);
    if (answer.empty()) continue;  // an index, which the service makes again
    EXPECT_THAT(answer, AllOf(HasSubstr(file.filename()), HasSubstr("No backup was made")));
    ++refused;
  }
  EXPECT_GE(refused, 3) << "the events of both partitions, and the read model";
}

TEST_F(BackupCommandTest, ALogThatHasLostItsFilesIsDamaged) {
  Work(data_, 2);
  const std::string log = data_ + "/events/1-of-2";
  fs::remove_all(log);
  fs::create_directory(log);
  EXPECT_TRUE(absl::IsDataLoss(VerifyCommand().run({data_}, out_)));
  EXPECT_THAT(out_.str(), AllOf(HasSubstr("events/1-of-2: DAMAGED"), HasSubstr("Restore a backup")));
  EXPECT_THAT(std::string(Backup().message()), AllOf(HasSubstr("events/1-of-2"), HasSubstr("No backup was made")));
}

TEST_F(BackupCommandTest, DataWithoutEventsDoesNotTakeThePlaceOfABackupThatHasSome) {
  Work(data_, 2);
  ASSERT_EQ(Backup(), absl::OkStatus());
  const fs::path sound = FindBackup(backups_)->path;
  fs::remove_all(data_ + "/events");  // or it is a query service
  EXPECT_THAT(std::string(Backup({data_, backups_, "--keep=1"}).message()), HasSubstr("has no events, but"));
  Work(data_, 0);  // as after a start without its disk
  EXPECT_THAT(std::string(Backup({data_, backups_, "--keep=1"}).message()), HasSubstr("has no events, but"));
  EXPECT_EQ(FindBackup(backups_)->path, sound);
  EXPECT_EQ(Backup({data_, directory_.path() + "/others"}), absl::OkStatus());
}

TEST_F(BackupCommandTest, ANewBackupSharesNoDamagedFileWithTheLastOne) {
  Work(data_, 200);
  Work(data_, 1);  // the events before are now in tables
  ASSERT_EQ(Backup(), absl::OkStatus());
  const FoundBackup last = *FindBackup(backups_);
  for (const BackedUpFile& file : last.list.files) {
    if (!file.path.ends_with(".sst")) continue;
    fs::remove(last.path / file.path);  // as on another disk, it must not be a link to the service's file
    fs::copy_file(fs::path(data_) / file.path, last.path / file.path);
    Flip(last.path / file.path);
  }
  EXPECT_THAT(std::string(VerifyCommand().run({backups_}, out_).message()), HasSubstr("Make a new backup"));
  EXPECT_THAT(out_.str(), Not(HasSubstr("Stop the service")));
  ASSERT_EQ(Backup(), absl::OkStatus());
  EXPECT_EQ(Restore(backups_, restored_), absl::OkStatus());
}

TEST_F(BackupCommandTest, NoOlderBackupIsTakenInSilence) {
  for (int i = 0; i < 3; ++i) {
    Work(data_, 1);
    ASSERT_EQ(Backup(), absl::OkStatus());
  }
  const std::vector<FoundBackup> found = BackupsIn(backups_);
  Flip(found[1].path / kBackupList);
  const auto restore = [&](const std::string& before) {
    return std::string(RestoreCommand().run({backups_, restored_, "--before=" + before}, out_).message());
  };
  EXPECT_THAT(restore(found[1].list.taken_at),
              AllOf(HasSubstr(found[1].path), HasSubstr("The last one before it is " + found[0].path.string())));
  EXPECT_EQ(FindBackup(backups_)->path, found[2].path);
  Flip(found[2].path / kBackupList);
  EXPECT_TRUE(absl::IsDataLoss(Restore(backups_, restored_)));
  EXPECT_EQ(restore(found[0].list.taken_at), "");
}

TEST_F(BackupCommandTest, ARestoreThatFailsLeavesNothing) {
  Work(data_, 200);
  ASSERT_EQ(Backup(), absl::OkStatus());
  rlimit before = {};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  const rlimit small = {.rlim_cur = 50'000, .rlim_max = before.rlim_max};
  const auto handler = signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &small), 0);
  const absl::Status refused = Restore(backups_, restored_);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &before), 0);
  signal(SIGXFSZ, handler);
  EXPECT_THAT(std::string(refused.message()), HasSubstr("File too large"));
  EXPECT_TRUE(fs::is_empty(restored_ + "/restoring"));
  EXPECT_EQ(std::distance(fs::directory_iterator(restored_), {}), 1);
  EXPECT_EQ(Restore(backups_, restored_), absl::OkStatus());
}

TEST_F(BackupCommandTest, WhatRootCreatesBelongsToTheService) {
  if (geteuid() != 0) GTEST_SKIP() << "only root can give files away";
  constexpr uid_t kService = 12345;
  Work(data_, 1);
  fs::permissions(directory_.path(), fs::perms(0755));
  ASSERT_EQ(chown(data_.c_str(), kService, kService), 0);
  for (const auto& entry : fs::recursive_directory_iterator(data_)) {
    if (entry.path().filename() == "LOCK") fs::remove(entry.path());  // as after a restore
  }
  for (const auto& entry : fs::recursive_directory_iterator(data_)) {
    ASSERT_EQ(chown(entry.path().c_str(), kService, kService), 0);
  }
  ASSERT_EQ(Backup(), absl::OkStatus());
  ASSERT_EQ(ModelsCommand().run({data_, "rebuild", "payees.v1"}, out_), absl::OkStatus());
  for (const auto& entry : fs::recursive_directory_iterator(data_)) {
    struct stat found = {};
    ASSERT_EQ(stat(entry.path().c_str(), &found), 0);
    EXPECT_EQ(found.st_uid, kService) << entry.path();
  }
}

TEST_F(BackupCommandTest, AnUnfinishedBackupIsNotRestored) {
  Work(data_, 2);
  ASSERT_EQ(Backup(), absl::OkStatus());
  const fs::path finished = FindBackup(backups_)->path;
  const std::string unfinished = finished.string() + kUnfinished;
  fs::rename(finished, unfinished);
  EXPECT_THAT(std::string(Restore(unfinished, restored_).message()), HasSubstr("is an unfinished backup"));
  EXPECT_THAT(std::string(Restore(backups_, restored_).message()), HasSubstr("holds no finished backup"));
  ASSERT_EQ(Backup(), absl::OkStatus());
  EXPECT_FALSE(fs::exists(unfinished)) << "the next backup removes it";
}

TEST_F(BackupCommandTest, ARefusalSaysWhatToDo) {
  EXPECT_THAT(std::string(Backup().message()), HasSubstr("does not exist"));
  Work(data_, 1);
  EXPECT_THAT(std::string(Backup({data_, data_ + "/backups"}).message()), HasSubstr("if possible on another disk"));
  EXPECT_THAT(std::string(Backup({directory_.path(), backups_}).message()), HasSubstr(data_ + " may be one"));
  EXPECT_THAT(std::string(Backup({data_ + "/events/0-of-2", backups_}).message()), HasSubstr("is one store"));
  EXPECT_THAT(std::string(Backup({data_ + "/events", backups_}).message()), HasSubstr("Name the data directory"));
  EXPECT_THAT(std::string(Backup({data_, backups_, "--keep=0"}).message()), HasSubstr("from 1 on"));
  EXPECT_EQ(Backup({data_}).code(), absl::StatusCode::kInvalidArgument);
  const auto models = store::OpenRocksKeyValue({.path = data_ + "/read-models"});
  EXPECT_THAT(std::string(Backup().message()), HasSubstr("give its --admin_address"));
  fs::create_directories(restored_);
  Append(restored_ + "/notes");
  fs::create_directories(backups_);
  EXPECT_THAT(std::string(Restore(backups_, restored_).message()), HasSubstr("holds no finished backup"));
}

}  // namespace
}  // namespace daybook::tool
