#include "daybook/tool/new_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "daybook/base/tests/files.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/new_project.h"

namespace daybook::tool {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

// Everything below a folder, relative to it.
std::vector<std::string> PathsIn(const fs::path& folder) {
  std::vector<std::string> paths;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    paths.push_back(entry.path().lexically_relative(folder).string());
  }
  std::sort(paths.begin(), paths.end());
  return paths;
}

class NewCommandTest : public ::testing::Test {
 protected:
  absl::Status New(const std::vector<std::string>& arguments) {
    out_.str("");
    return NewCommand().run(arguments, out_);
  }
  std::string Error(const std::vector<std::string>& arguments) { return std::string(New(arguments).message()); }

  const testing::TemporaryDirectory directory_;
  const fs::path root_ = directory_.path();
  std::ostringstream out_;
};

TEST_F(NewCommandTest, TheProjectHasItsOwnNameEverywhere) {
  const fs::path project = root_ / "src/OrderDesk";
  ASSERT_TRUE(New({project.string() + "/"}).ok());
  EXPECT_THAT(out_.str(), AllOf(HasSubstr("cd " + project.string() + "\n"), HasSubstr("build/order-desk. ")));
  EXPECT_THAT(PathsIn(project), Contains("proto/order_desk/v1/item.proto"));
  EXPECT_THAT(testing::BytesOfFile(project / "CMakeLists.txt"), HasSubstr("project(order-desk LANGUAGES CXX)"));
  EXPECT_THAT(testing::BytesOfFile(project / "service.cc"), HasSubstr("#ifndef ORDER_DESK_TEST"));
  for (const std::string& path : PathsIn(project)) {
    const std::string text = path + (fs::is_regular_file(project / path) ? testing::BytesOfFile(project / path) : "");
    for (const char* name : {"my-service", "my_service", "MY_SERVICE"}) EXPECT_THAT(text, Not(HasSubstr(name)));
  }
}

TEST_F(NewCommandTest, AFolderThatHoldsSomethingStaysAsItIs) {
  std::ofstream(root_ / "notes.txt") << "mine";
  EXPECT_THAT(Error({root_.string() + "/../" + root_.filename().string()}), HasSubstr("cannot be called"));
  const fs::path project = root_ / "orders";
  fs::create_directories(project);
  std::ofstream(project / "notes.txt") << "mine";
  EXPECT_THAT(Error({project.string()}),
              HasSubstr("is not empty: it holds notes.txt. Choose the name of a new folder"));
  EXPECT_THAT(Error({(root_ / "notes.txt").string()}), HasSubstr("cannot be called"));
  std::ofstream(root_ / "desk") << "mine";
  EXPECT_THAT(Error({(root_ / "desk").string()}), HasSubstr("is a file"));
  EXPECT_THAT(PathsIn(root_), ::testing::ElementsAre("desk", "notes.txt", "orders", "orders/notes.txt"));
}

TEST_F(NewCommandTest, AnEmptyRepositoryCanBecomeTheProject) {
  fs::create_directories(root_ / "orders/.git");
  EXPECT_TRUE(New({(root_ / "orders").string()}).ok());
  EXPECT_TRUE(fs::exists(root_ / "orders/README.md"));
}

TEST_F(NewCommandTest, AWrongCallCreatesNothing) {
  EXPECT_THAT(Error({}), HasSubstr("as in: daybook new orders"));
  EXPECT_THAT(Error({"a", "b"}), HasSubstr("as in: daybook new orders"));
  EXPECT_THAT(Error({"--force", (root_ / "orders").string()}), HasSubstr("there is no option --force"));
  EXPECT_THAT(Error({(root_ / "class").string()}), HasSubstr("such as class-service"));
  EXPECT_THAT(PathsIn(root_), ::testing::IsEmpty());
}

TEST_F(NewCommandTest, AfterAFailureNothingIsLeftBehind) {
  // An identifier that is too long for the name of a folder fails in the middle.
  const ProjectNames names = {"orders", std::string(300, 'o'), "ORDERS"};
  EXPECT_THAT(std::string(WriteProject(root_ / "a/orders", names).message()), HasSubstr("File name too long"));
  EXPECT_THAT(PathsIn(root_), ::testing::IsEmpty());
  fs::create_directories(root_ / "b/.git");
  EXPECT_FALSE(WriteProject(root_ / "b", names).ok());
  EXPECT_THAT(PathsIn(root_), ::testing::ElementsAre("b", "b/.git"));
}

TEST_F(NewCommandTest, ALinkThatLeadsNowhereStays) {
  fs::create_symlink("nowhere", root_ / "orders");
  EXPECT_THAT(Error({(root_ / "orders").string()}), HasSubstr("cannot write"));
  EXPECT_THAT(PathsIn(root_), ::testing::ElementsAre("orders"));
}

}  // namespace
}  // namespace daybook::tool
