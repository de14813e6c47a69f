// What release 0.1.0 wrote, as every command reads it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/tests/files.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/events_command.h"
#include "daybook/tool/inspect_command.h"
#include "daybook/tool/subcommand.h"
#include "daybook/tool/verify_command.h"

namespace daybook::tool {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

std::map<std::string, std::string> FilesIn(const std::string& folder) {
  std::map<std::string, std::string> files;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if (!entry.is_regular_file() || entry.path().filename() == "LOCK") continue;
    files[entry.path().lexically_relative(folder).string()] = testing::BytesOfFile(entry.path());
  }
  return files;
}

TEST(EarlierReleaseTest, ItsDirectoryIsReadAndCopiedAsItIs) {
  const testing::TemporaryDirectory directory;
  const std::string data = directory.path() + "/data";
  fs::create_directory(data);
  const std::string unpack = absl::StrCat("tar -xzf " DAYBOOK_KEPT_DIR "/one-process/data.tar.gz -C '", data, "'");
  ASSERT_EQ(std::system(unpack.c_str()), 0) << unpack;
  const std::map<std::string, std::string> before = FilesIn(data);
  std::ostringstream out;
  const auto run = [&](const Subcommand& command, const std::vector<std::string>& arguments) {
    EXPECT_EQ(command.run(arguments, out), absl::OkStatus()) << command.name;
  };
  run(InspectCommand(), {data});
  EXPECT_THAT(out.str(), HasSubstr("event log of partition 0, format 1"));
  run(EventsCommand(), {data, "--first=1"});
  EXPECT_THAT(out.str(), HasSubstr("beneficiary.events.v1."));
  run(VerifyCommand(), {data});
  run(BackupCommand(), {data, directory.path() + "/backups"});
  run(RestoreCommand(), {directory.path() + "/backups", directory.path() + "/restored"});
  run(VerifyCommand(), {directory.path() + "/restored"});
  EXPECT_EQ(FilesIn(data), before);
  std::map<std::string, std::string> data_files = before;
  std::erase_if(data_files, [](const auto& file) { return file.first.ends_with("/LOG"); });
  data_files["history"] = "daybook history 1\nstarts-timeline\nend\n";
  EXPECT_EQ(FilesIn(directory.path() + "/restored"), data_files);
}

}  // namespace
}  // namespace daybook::tool
