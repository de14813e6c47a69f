// Write-ahead logs that are used again.
#include "daybook/store/rocks/internal/spare_logs.h"

#include <gtest/gtest.h>
#include <rocksdb/file_system.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "daybook/store/rocks/tests/crash_everywhere.h"
#include "daybook/store/rocks/tests/crash_work.h"
#include "daybook/store/rocks/tests/fault_rig.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store {
namespace {

class SpareLogsTest : public ::testing::Test {
 protected:
  SpareLogsTest() { EXPECT_TRUE(spares_.Find().ok()); }

  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }
  std::string Content(const std::string& name) {
    std::string content;
    EXPECT_TRUE(rocksdb::ReadFileToString(rocksdb::FileSystem::Default().get(), Path(name), &content).ok()) << name;
    return content;
  }
  static std::vector<std::string> Names(const std::string& directory) {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(directory)) names.push_back(entry.path().filename());
    std::sort(names.begin(), names.end());
    return names;
  }
  void Write(rocksdb::FileSystem& files, const std::string& name, const std::string& content) {
    std::unique_ptr<rocksdb::FSWritableFile> file;
    ASSERT_TRUE(files.NewWritableFile(Path(name), rocksdb::FileOptions(), &file, nullptr).ok());
    ASSERT_TRUE(file->Append(content, rocksdb::IOOptions(), nullptr).ok());
    ASSERT_TRUE(file->Close(rocksdb::IOOptions(), nullptr).ok());
  }
  void Delete(const std::string& name) {
    ASSERT_TRUE(spares_.DeleteFile(Path(name), rocksdb::IOOptions(), nullptr).ok()) << name;
  }

  const testing::TemporaryDirectory directory_;
  internal::SpareLogs spares_{rocksdb::FileSystem::Default(), directory_.path()};
};

TEST_F(SpareLogsTest, ANewLogHasNothingOfTheOldOne) {
  Write(spares_, "000004.log", "old changes");
  Delete("000004.log");
  EXPECT_EQ(Content("000004.spare"), std::string(11, '\0'));
  Write(spares_, "000007.log", "new");
  EXPECT_EQ(Content("000007.log"), "new" + std::string(8, '\0'));
  EXPECT_EQ(Names(directory_.path()), std::vector<std::string>({"000007.log"}));
}

TEST_F(SpareLogsTest, OnlyWhatWasWrittenIsClearedAgain) {
  Write(spares_, "000001.log", std::string(1000, 'x'));
  Delete("000001.log");
  Write(spares_, "000002.log", "new");
  {
    std::fstream behind(Path("000002.log"), std::ios::in | std::ios::out | std::ios::binary);
    behind.seekp(3).put('!');  // shows how far it is cleared
  }
  Delete("000002.log");
  EXPECT_EQ(Content("000002.spare"), std::string(3, '\0') + "!" + std::string(996, '\0'));
}

TEST_F(SpareLogsTest, TwoLogsAreKeptAndOtherFilesAreNot) {
  for (const char* name : {"000001.log", "000002.log", "000003.log", "000005.sst"}) Write(spares_, name, "x");
  for (const char* name : {"000001.log", "000002.log", "000003.log", "000005.sst"}) Delete(name);
  EXPECT_EQ(Names(directory_.path()), std::vector<std::string>({"000001.spare", "000002.spare"}));
}

TEST_F(SpareLogsTest, ALogOfMoreThan64MiBIsDeleted) {
  Write(spares_, "000001.log", std::string(64 * 1024 * 1024 + 1, 'x'));
  Delete("000001.log");
  EXPECT_EQ(Names(directory_.path()), std::vector<std::string>());
}

TEST_F(SpareLogsTest, ALogInABackupKeepsItsContent) {
  Write(spares_, "000001.log", "changes");
  std::filesystem::create_hard_link(Path("000001.log"), Path("backup"));
  Delete("000001.log");
  EXPECT_EQ(Content("backup"), "changes");
  EXPECT_EQ(Names(directory_.path()), std::vector<std::string>({"backup"}));
}

TEST_F(SpareLogsTest, WhatAnEarlierProcessLeftIsUsedUnlessItWasBeingCleared) {
  rocksdb::FileSystem& files = *rocksdb::FileSystem::Default();
  Write(files, "000001.spare", std::string(5, '\0'));
  Write(files, "000002.clearing", "old");
  internal::SpareLogs next(rocksdb::FileSystem::Default(), directory_.path());
  ASSERT_TRUE(next.Find().ok());
  Write(next, "000003.log", "new");
  Write(next, "000004.log", "new");
  EXPECT_EQ(Names(directory_.path()), std::vector<std::string>({"000003.log", "000004.log"}));
  EXPECT_EQ(Content("000003.log"), "new" + std::string(2, '\0'));
}

TEST_F(SpareLogsTest, AnEventStoreOpensAfterACrashWithLogsThatAreUsedAgain) {
  Rig whole;
  ASSERT_EQ(AppendAndSnapshot(whole, Between::kFlushOften), 9);
  const std::vector<std::string> names = Names(whole.path());
  ASSERT_TRUE(std::any_of(names.begin(), names.end(), [](const std::string& name) { return name.ends_with(".spare"); }))
      << "no log is used again";
  CrashHereAndThere(50, whole.faults().operations(),
                    [](const Crash& crash) { CheckAnEventStoreAfter(crash, Between::kFlushOften); });
}

TEST_F(SpareLogsTest, AnEventStoreOpensAfterAFailedSyncOfALogThatIsUsedAgain) {
  CheckFailedSyncs(Between::kFlushOften);
}

}  // namespace
}  // namespace daybook::store
