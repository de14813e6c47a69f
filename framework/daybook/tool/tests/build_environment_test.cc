#include "daybook/tool/build_environment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <filesystem>
#include <fstream>
#include <string>

#include "daybook/testing/temporary_directory.h"

namespace daybook::tool {
namespace {

TEST(BuildEnvironmentTest, ThePresetNamesTheToolchainAndThePrograms) {
  const testing::TemporaryDirectory directory;
  const std::string environment = directory.path() + "/a\"b";
  std::filesystem::create_directory(environment);
  std::ofstream(environment + "/daybook.cmake") << "";
  const absl::StatusOr<std::string> text = PresetsFor(environment);
  ASSERT_TRUE(text.ok()) << text.status();
  const boost::json::value preset = boost::json::parse(*text).at("configurePresets").at(0);
  EXPECT_EQ(preset.at("binaryDir").as_string(), "${sourceDir}/build");
  EXPECT_EQ(std::string(preset.at("toolchainFile").as_string()), environment + "/daybook.cmake");
  EXPECT_EQ(std::string(preset.at("environment").at("PATH").as_string()), environment + "/bin:$penv{PATH}");
}

TEST(BuildEnvironmentTest, AMissingEnvironmentIsRefusedWithTheNextStep) {
  const testing::TemporaryDirectory directory;
  EXPECT_THAT(std::string(PresetsFor(directory.path()).status().message()),
              ::testing::HasSubstr("which is missing. Nothing was created. Run ./dev new"));
}

}  // namespace
}  // namespace daybook::tool
