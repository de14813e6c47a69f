#include "daybook/base/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "absl/flags/reflection.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/status.h"
#include "daybook/testing/temporary_directory.h"

DAYBOOK_FLAG(std::string, test_address, "Edges", "127.0.0.1:1", "where it listens");
DAYBOOK_FLAG(std::string, http_address, "Serving", "", "where the API listens");
DAYBOOK_FLAG(int, test_count, "Limits", 7, "how many");
DAYBOOK_FLAG(bool, test_verbose, "Limits", false, "say more");
DAYBOOK_FLAG(absl::Duration, test_delay, "Limits", absl::Seconds(2), "how long");
DAYBOOK_FLAG(std::vector<std::string>, test_names, "Edges", {}, "which ones");
DAYBOOK_HIDING_LIST(test_omit, "Limits", "what to hide");

namespace daybook {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class ConfigTest : public ::testing::Test {
 protected:
  ~ConfigTest() override {
    for (const std::string& name : set_) unsetenv(name.c_str());
  }

  absl::StatusOr<std::vector<std::string>> Parse(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "program");
    std::vector<char*> argv;
    for (std::string& argument : arguments) argv.push_back(argument.data());
    return ParseConfig(static_cast<int>(argv.size()), argv.data(), options_);
  }
  std::string Error(std::vector<std::string> arguments) {
    return std::string(Parse(std::move(arguments)).status().message());
  }
  void SetEnv(const std::string& name, const std::string& value) {
    setenv(name.c_str(), value.c_str(), 1);
    set_.push_back(name);
  }
  std::string File(const std::string& text) {
    const std::string path = directory_.path() + "/config_test.conf";
    std::ofstream(path) << text;
    return path;
  }

  testing::TemporaryDirectory directory_;  // tests run side by side
  absl::FlagSaver saver_;
  ConfigOptions options_{"tester", "Tests settings.", "1.2", "CONFTEST"};
  std::vector<std::string> set_;
};

TEST_F(ConfigTest, DefaultsHoldWhereNothingIsGiven) {
  EXPECT_THAT(Parse({}).value(), IsEmpty());
  EXPECT_EQ(FlagValue(FLAGS_test_address), "127.0.0.1:1");
  EXPECT_EQ(FlagValue(FLAGS_test_count), 7);
}

TEST_F(ConfigTest, TheCommandLineTakesEveryForm) {
  const auto rest = Parse({"a", "--test_address=x:2", "--test_count", "-9", "--test_verbose", "b", "--test_delay=150ms",
                           "--test_names=p,q", "--test_count=8", "--", "--c"});
  EXPECT_THAT(rest.value(), ElementsAre("a", "b", "--c"));
  EXPECT_EQ(FlagValue(FLAGS_test_address), "x:2");
  EXPECT_EQ(FlagValue(FLAGS_test_count), 8);
  EXPECT_TRUE(FlagValue(FLAGS_test_verbose));
  EXPECT_EQ(FlagValue(FLAGS_test_delay), absl::Milliseconds(150));
  EXPECT_THAT(FlagValue(FLAGS_test_names), ElementsAre("p", "q"));
  ASSERT_TRUE(Parse({"--notest_verbose", "--test_address="}).ok());
  EXPECT_FALSE(FlagValue(FLAGS_test_verbose));
  EXPECT_EQ(FlagValue(FLAGS_test_address), "");
}

TEST_F(ConfigTest, ARepeatedListAddsUpIfItHidesDataAndWarnsOtherwise) {
  ::testing::internal::CaptureStderr();
  ASSERT_TRUE(Parse({"--test_omit=a", "--test_names=p", "--test_omit=", "--test_omit", "b,c", "--test_names=q"}).ok());
  EXPECT_THAT(::testing::internal::GetCapturedStderr(),
              ::testing::AllOf(HasSubstr("test_names"), Not(HasSubstr("test_omit"))));
  EXPECT_THAT(FlagValue(FLAGS_test_omit), ElementsAre("a", "b", "c"));
  EXPECT_THAT(FlagValue(FLAGS_test_names), ElementsAre("q"));
}

TEST_F(ConfigTest, CommandLineOverEnvironmentOverFile) {
  const std::string file = File("# a comment\n\n test_address = from file \r\ntest_count=1\ntest_delay = 1s\n");
  SetEnv("CONFTEST_TEST_COUNT", "2");
  SetEnv("CONFTEST_TEST_DELAY", "2s");
  ASSERT_TRUE(Parse({"--config", file, "--test_delay=3s"}).ok());
  EXPECT_EQ(FlagValue(FLAGS_test_address), "from file");
  EXPECT_EQ(FlagValue(FLAGS_test_count), 2);
  EXPECT_EQ(FlagValue(FLAGS_test_delay), absl::Seconds(3));
}

TEST_F(ConfigTest, TheEnvironmentMayNameTheFile) {
  SetEnv("CONFTEST_CONFIG", File("test_count = 5\n"));
  ASSERT_TRUE(Parse({}).ok());
  EXPECT_EQ(FlagValue(FLAGS_test_count), 5);
}

TEST_F(ConfigTest, UnknownNamesAreErrorsThatSayWhere) {
  EXPECT_THAT(Error({"--test_adress=x"}), HasSubstr("command line: unknown setting \"test_adress\""));
  const std::string file = File("test_count = 1\nnosuch = 2\n");
  EXPECT_THAT(Error({"--config=" + file}), HasSubstr(file + ":2: unknown setting \"nosuch\""));
}

TEST_F(ConfigTest, AFrameworkSettingThatIsNotLinkedIsUnknown) {
  EXPECT_THAT(Error({"--trace_share=1"}), HasSubstr("unknown setting \"trace_share\""));
}

TEST_F(ConfigTest, ARemovedSettingIsRefusedInEveryFormWithItsStep) {
  const auto edition = HasSubstr("the setting \"edition\" was removed. The strict access rules always apply");
  EXPECT_THAT(Error({"--edition=2027"}), edition);
  EXPECT_THAT(Error({"--edition", "2027"}), edition);
  EXPECT_THAT(Error({"--config=" + File("edition = 0\n")}), edition);
  for (const char* flag : {"--end_event_streams", "--noend_event_streams", "--end_event_streams=false"}) {
    EXPECT_THAT(Error({flag}), HasSubstr("send wait=0")) << flag;
  }
  SetEnv("CONFTEST_EDITION", "2027");
  EXPECT_THAT(Error({}), ::testing::AllOf(HasSubstr("environment variable CONFTEST_EDITION"), edition));
}

TEST_F(ConfigTest, AVariableWithAFormerPrefixIsRefusedIfItNamesASetting) {
  options_.former_env_prefixes = {"FORMER", "CONFTEST_OLD"};
  options_.renamed = {{"test_count", "orders"}};
  const std::map<std::string, std::string> steps = {
      {"FORMER_TEST_DELAY", "to CONFTEST_TEST_DELAY"}, {"CONFTEST_OLD_TEST_DELAY", "to CONFTEST_TEST_DELAY"},
      {"FORMER_CONFIG", "to CONFTEST_CONFIG"},         {"FORMER_ORDERS", "to CONFTEST_ORDERS"},
      {"FORMER_TEST_COUNT", "to CONFTEST_ORDERS"},     {"FORMER_EDITION", "remove the setting"}};
  for (const auto& [variable, step] : steps) {
    SetEnv(variable, "1");
    EXPECT_THAT(Error({}), ::testing::AllOf(HasSubstr("environment variable " + variable), EndsWith(step)));
    unsetenv(variable.c_str());
  }
}

TEST_F(ConfigTest, OtherVariablesWithAFormerPrefixAreNotRefused) {
  options_.former_env_prefixes = {"FORMER", "CONFTEST_TEST"};
  options_.renamed = {{"test_delay", "count"}};
  SetEnv("FORMER_PORT", "tcp://10.0.0.1:8080");
  SetEnv("FORMER_SERVICE_HOST", "10.0.0.1");
  SetEnv("CONFTEST_TEST_COUNT", "2");  // also "count" with a former prefix
  EXPECT_EQ(Error({}), "");
  EXPECT_EQ(FlagValue(FLAGS_test_count), 2);
}

// Kubernetes sets the first four for a Service called "conftest"; the others are a typing error and another program's.
TEST_F(ConfigTest, UnknownVariablesAreIgnoredWithAWarning) {
  const std::vector<std::string> others = {"CONFTEST_PORT",         "CONFTEST_PORT_8080_TCP_ADDR",
                                           "CONFTEST_SERVICE_HOST", "CONFTEST_SERVICE_PORT_HTTP",
                                           "CONFTEST_TEST_COUNTS",  "CONFTEST_"};
  for (const std::string& name : others) SetEnv(name, "tcp://10.0.0.1:8080");
  SetEnv("CONFTEST_TEST_COUNT", "2");
  ::testing::internal::CaptureStderr();
  const auto rest = Parse({});
  const std::string log = ::testing::internal::GetCapturedStderr();
  ASSERT_TRUE(rest.ok()) << rest.status();
  EXPECT_EQ(FlagValue(FLAGS_test_count), 2);
  EXPECT_THAT(log, HasSubstr("\"level\":\"warning\""));
  for (const std::string& name : others) EXPECT_THAT(log, HasSubstr(name));
  EXPECT_THAT(log, Not(HasSubstr("10.0.0.1"))) << "a value may be a secret";
  EXPECT_THAT(log, Not(HasSubstr("CONFTEST_TEST_COUNT "))) << "it is a setting";
}

TEST_F(ConfigTest, KnownVariablesAloneGiveNoWarning) {
  SetEnv("CONFTEST_TEST_COUNT", "2");
  ::testing::internal::CaptureStderr();
  EXPECT_TRUE(Parse({}).ok());
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "");
}

TEST_F(ConfigTest, BadValuesAreErrorsThatSayWhere) {
  EXPECT_THAT(Error({"--test_count=many"}), HasSubstr("command line: test_count: \"many\""));
  EXPECT_THAT(Error({"--test_count"}), HasSubstr("--test_count needs a value"));
  const std::string file = File("\ntest_delay = soon\n");
  EXPECT_THAT(Error({"--config=" + file, "--test_delay=1s"}), HasSubstr(file + ":2: test_delay: \"soon\""));
  SetEnv("CONFTEST_TEST_VERBOSE", "perhaps");
  EXPECT_THAT(Error({}), HasSubstr("environment variable CONFTEST_TEST_VERBOSE: test_verbose"));
}

TEST_F(ConfigTest, BadValuesAreErrorsThatSayWhatIsExpected) {
  EXPECT_THAT(Error({"--test_count=many"}), EndsWith("\"many\" is not a valid value: expected an integer"));
  EXPECT_THAT(Error({"--test_delay=5"}), EndsWith("expected a time in ms, s, m, h or d, such as 30s or 2h"));
  EXPECT_THAT(Error({"--test_verbose=perhaps"}), EndsWith("expected true or false"));
}

TEST_F(ConfigTest, TimeoutsAndRetentionsHaveTheSameUnits) {
  for (const auto& [text, hours] : {std::pair("21d", 504), {"1.5d", 36}, {"1d12h", 36}, {"2h", 2}}) {
    ASSERT_TRUE(Parse({absl::StrCat("--test_delay=", text)}).ok()) << text;
    EXPECT_EQ(FlagValue(FLAGS_test_delay), absl::Hours(hours)) << text;
    EXPECT_EQ(internal::ParseRetention("retention", text).value(), absl::Hours(hours)) << text;
  }
  for (const char* const text : {"d", "1d2", "1d-2h", "1dd", "3w"}) {
    EXPECT_THAT(Error({absl::StrCat("--test_delay=", text)}), HasSubstr("in ms, s, m, h or d")) << text;
    EXPECT_FALSE(internal::ParseRetention("retention", text).ok()) << text;
  }
}

// Otherwise a service would only fail when it starts to listen, and be restarted again and again.
TEST_F(ConfigTest, AnAddressWithoutAPortIsABadValue) {
  for (const char* address : {"127.0.0.1", "8080", "127.0.0.1:", "127.0.0.1:http", "127.0.0.1:65536", "[::1]"}) {
    EXPECT_THAT(Error({absl::StrCat("--http_address=", address)}),
                EndsWith("expected HOST:PORT, such as 127.0.0.1:8080"))
        << address;
  }
  for (const char* address : {"", "127.0.0.1:0", "localhost:8080", "[::1]:65535"}) {
    EXPECT_EQ(Error({absl::StrCat("--http_address=", address)}), "") << address;
  }
}

TEST_F(ConfigTest, AFileThatCannotBeUsedIsNamed) {
  const auto missing = Parse({"--config=/nonexistent/x.conf"});
  EXPECT_EQ(missing.status().code(), absl::StatusCode::kNotFound);
  EXPECT_THAT(std::string(missing.status().message()), HasSubstr("/nonexistent/x.conf"));
  EXPECT_THAT(Error({"--config=" + directory_.path()}), HasSubstr("configuration file"));
  const std::string twice = File("test_count = 1\ntest_count = 2\n");
  EXPECT_THAT(Error({"--config=" + twice}), HasSubstr(twice + ":2: test_count is already given at " + twice + ":1"));
  const std::string rubbish = File("test_count 1\n");
  EXPECT_THAT(Error({"--config=" + rubbish}), HasSubstr(rubbish + ":1: expected"));
}

TEST_F(ConfigTest, WithoutAPrefixTheEnvironmentIsNotRead) {
  SetEnv("CONFTEST_TEST_COUNT", "2");
  options_.env_prefix = "";
  ASSERT_TRUE(Parse({}).ok());
  EXPECT_EQ(FlagValue(FLAGS_test_count), 7);
}

TEST_F(ConfigTest, AProgramsPrefixIsOneThatAShellCanSet) {
  EXPECT_EQ(EnvPrefixOf("payee"), "PAYEE");
  EXPECT_EQ(EnvPrefixOf("order-desk.v2"), "ORDER_DESK_V2");
}

TEST_F(ConfigTest, HelpListsEverySettingByGroup) {
  const std::string help = ConfigHelp(options_);
  EXPECT_THAT(help, HasSubstr("tester: Tests settings."));
  EXPECT_THAT(help, HasSubstr("Edges:\n  --test_address  (default \"127.0.0.1:1\")\n      where it listens"));
  EXPECT_THAT(help, HasSubstr("Limits:\n  --test_count  (default 7)\n      how many"));
  EXPECT_THAT(help, HasSubstr("CONFTEST_NAME"));
}

TEST_F(ConfigTest, AProgramMayNameASettingInItsOwnWordsAndGiveItADefault) {
  SetEnv("CONFTEST_ORDERS", "3");
  options_.renamed = {{"test_count", "orders"}};
  options_.defaults = {{"test_count", "5"}, {"test_address", "127.0.0.1:9"}};
  ASSERT_TRUE(Parse({}).ok());
  EXPECT_EQ(FlagValue(FLAGS_test_count), 3);
  EXPECT_EQ(FlagValue(FLAGS_test_address), "127.0.0.1:9");
  EXPECT_EQ(SettingName("test_count"), "orders");
  EXPECT_EQ(SettingText("orders"), "3");
  EXPECT_THAT(ConfigHelp(options_), HasSubstr("  --orders  (default 5)"));
  EXPECT_THAT(Error({"--test_count=1"}), HasSubstr("unknown setting \"test_count\""));
  options_.defaults = {{"test_count", "many"}};
  EXPECT_THAT(Error({}), HasSubstr("the program: orders: \"many\" is not a valid value"));
}

TEST_F(ConfigTest, HelpNamesThePortsThatOtherProgramsMayHave) {
  EXPECT_THAT(ConfigHelp(options_), HasSubstr("\nPorts: 1 (--test_address). If one is in use"));
}

TEST_F(ConfigTest, APortThatIsTakenIsNamedWithItsSetting) {
  const auto said = [&](const absl::Status& why) {
    ::testing::internal::CaptureStderr();
    SayWhyItEnds(options_, why);
    return ::testing::internal::GetCapturedStderr();
  };
  ASSERT_TRUE(Parse({"--test_address=localhost:8080"}).ok());
  const auto taken = [](std::string_view address) {
    return Annotate(internal::WithListenAddress(absl::FailedPreconditionError("in use"), address), "REST");
  };
  for (const char* address : {"127.0.0.1:8080", "[::1]:8080"}) {
    EXPECT_THAT(said(taken(address)), HasSubstr("REST: in use. Port 8080 is set by --test_address: choose"));
  }
  for (const char* address : {"127.0.0.1:80801", "127.0.0.1:808", "127.0.0.1:0", ":", ""}) {
    EXPECT_EQ(said(taken(address)), "tester: REST: in use\n");
  }
  EXPECT_THAT(said(absl::FailedPreconditionError("peer address x:8080: refused")), Not(HasSubstr("choose")));
}

TEST_F(ConfigTest, ASettingCanBeAskedForByName) {
  ASSERT_TRUE(Parse({"--test_count=9"}).ok());
  EXPECT_EQ(SettingText("test_count"), "9");
  EXPECT_EQ(SettingText("nosuch"), std::nullopt);
}

TEST_F(ConfigTest, HelpAndVersionExitWithZero) {
  EXPECT_EXIT(Parse({"--help"}).IgnoreError(), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(Parse({"--version"}).IgnoreError(), ::testing::ExitedWithCode(0), "");
}

TEST_F(ConfigTest, AnErrorMayEndTheProgramWithTwo) {
  std::string program = "tester";
  std::string bad = "--nosuch=1";
  char* argv[] = {program.data(), bad.data()};
  EXPECT_EXIT(ParseConfigOrExit(2, argv, options_), ::testing::ExitedWithCode(2),
              "tester: command line: unknown setting \"nosuch\"");
}

TEST_F(ConfigTest, WhatIsInForceHasTheFormOfAFile) {
  ASSERT_TRUE(Parse({"--test_count=9"}).ok());
  const std::string in_force = ConfigInForce();
  EXPECT_THAT(in_force, HasSubstr("test_count = 9\n"));
  ASSERT_TRUE(Parse({"--config=" + File(in_force)}).ok());
  EXPECT_EQ(FlagValue(FLAGS_test_count), 9);
}

}  // namespace
}  // namespace daybook
