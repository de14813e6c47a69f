#include "daybook/tool/subcommand.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ios>
#include <sstream>
#include <string>
#include <vector>

namespace daybook::tool {
namespace {

using ::testing::HasSubstr;

absl::Status Greet(const std::vector<std::string>& arguments, std::ostream& out) {
  if (arguments.empty()) return absl::InvalidArgumentError("it needs a name, as in: daybook greet Alice");
  if (arguments.front() == "Eve") return absl::NotFoundError("Eve has left. Greet somebody else.");
  out << "Hello " << arguments.front() << "\n";
  return absl::OkStatus();
}

class SubcommandTest : public ::testing::Test {
 protected:
  int Run(const std::vector<std::string>& arguments) {
    const Subcommand subcommands[] = {{"greet", "say hello", "usage: daybook greet NAME\n", &Greet}};
    out_.str("");
    errors_.str("");
    return RunSubcommand(subcommands, arguments, out_, errors_);
  }

  std::ostringstream out_;
  std::ostringstream errors_;
};

TEST_F(SubcommandTest, GetsTheArgumentsAfterItsName) {
  EXPECT_EQ(Run({"greet", "Alice"}), 0);
  EXPECT_EQ(out_.str(), "Hello Alice\n");
}

TEST_F(SubcommandTest, HelpComesFromTheProgramAndFromEachSubcommand) {
  EXPECT_EQ(Run({"--help"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("\n  greet  say hello\n"));
  EXPECT_EQ(Run({"greet", "Alice", "--help"}), 0);
  EXPECT_EQ(out_.str(), "usage: daybook greet NAME\n");
  EXPECT_EQ(Run({"--version"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("daybook 0."));
}

TEST_F(SubcommandTest, AWrongCallExitsWithTwoAndAFailureWithOne) {
  EXPECT_EQ(Run({}), 2);
  EXPECT_THAT(errors_.str(), HasSubstr("usage: daybook COMMAND"));
  EXPECT_EQ(Run({"gret"}), 2);
  EXPECT_THAT(errors_.str(), HasSubstr("there is no command \"gret\""));
  EXPECT_EQ(Run({"greet"}), 2);
  EXPECT_EQ(errors_.str(), "daybook greet: it needs a name, as in: daybook greet Alice\n");
  EXPECT_EQ(Run({"greet", "Eve"}), 1);
  EXPECT_EQ(errors_.str(), "daybook greet: Eve has left. Greet somebody else.\n");
}

TEST_F(SubcommandTest, WhatCannotBeWrittenIsAFailure) {
  out_.setstate(std::ios::badbit);  // as on a full disk
  EXPECT_EQ(Run({"greet", "Alice"}), 1);
  EXPECT_THAT(errors_.str(), HasSubstr("could not be written completely"));
}

}  // namespace
}  // namespace daybook::tool
