#include "daybook/observe/internal/private_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "daybook/testing/temporary_directory.h"

namespace daybook::observe {
namespace {

using ::testing::HasSubstr;

class PrivateFilesTest : public ::testing::Test {
 protected:
  void TearDown() override { umask(before_); }

  static mode_t ModeOf(const std::string& path) {
    struct stat status{};
    EXPECT_EQ(stat(path.c_str(), &status), 0) << path;
    return status.st_mode & 0777;
  }
  static std::string Warning(const std::string& directory) {
    ::testing::internal::CaptureStderr();
    WarnIfOthersCanRead(directory);
    return ::testing::internal::GetCapturedStderr();
  }

  const mode_t before_ = umask(022);
  testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/it's data";
};

TEST_F(PrivateFilesTest, NewDirectoriesAndFilesAreForTheirUserAlone) {
  KeepNewFilesPrivate();
  std::filesystem::create_directories(path_ + "/events/0");
  std::ofstream(path_ + "/events/0/CURRENT") << "x";
  EXPECT_EQ(ModeOf(path_), 0700);
  EXPECT_EQ(ModeOf(path_ + "/events/0"), 0700);
  EXPECT_EQ(ModeOf(path_ + "/events/0/CURRENT"), 0600);
  EXPECT_EQ(Warning(path_), "");
}

TEST_F(PrivateFilesTest, WhatOthersCanReadIsNamedWithTheCommandAndLeftAsItIs) {
  std::filesystem::create_directories(path_ + "/events");
  EXPECT_THAT(Warning(path_), HasSubstr("chmod 700 '" + directory_.path() + "/it'\\\\''s data'"));
  EXPECT_EQ(ModeOf(path_), 0755);
  ASSERT_EQ(chmod(path_.c_str(), 0700), 0);
  EXPECT_EQ(Warning(path_), "") << "the command has been run";
}

TEST_F(PrivateFilesTest, AnOpenDirectoryOfClosedOnesIsNoWarning) {
  std::filesystem::create_directories(path_ + "/events");
  ASSERT_EQ(chmod((path_ + "/events").c_str(), 0700), 0);
  EXPECT_EQ(Warning(path_), "");
  std::ofstream(path_ + "/copy") << "x";
  EXPECT_THAT(Warning(path_), HasSubstr("chmod 700"));
}

TEST_F(PrivateFilesTest, ADirectoryThatIsNotThereIsNoWarning) {
  EXPECT_EQ(Warning(path_), "");
  EXPECT_EQ(Warning(""), "");
}

}  // namespace
}  // namespace daybook::observe
