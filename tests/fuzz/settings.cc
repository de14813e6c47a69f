// Settings from a file, the command line and the environment, and the values that have parsers of their own.
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/config_file.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/url.h"
#include "daybook/bus/internal/retention.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"
#include "tests/fuzz/samples.h"

// There is one of each type, and one of each name that has special rules. Nothing uses their values.
DAYBOOK_FLAG(bool, fuzz_bool, "Fuzz", false, "unused");
DAYBOOK_FLAG(int, fuzz_int, "Fuzz", 1, "unused");
DAYBOOK_FLAG(double, fuzz_double, "Fuzz", 0.5, "unused");
DAYBOOK_FLAG(absl::Duration, fuzz_duration, "Fuzz", absl::Seconds(90), "unused");
DAYBOOK_FLAG(std::vector<std::string>, fuzz_list, "Fuzz", {"a"}, "unused");
DAYBOOK_FLAG(std::string, fuzz_address, "Fuzz", "127.0.0.1:0", "unused");
DAYBOOK_FLAG(std::string, fuzz_dir, "Fuzz", "corpus", "unused");
DAYBOOK_FLAG(std::string, fuzz_password, "Fuzz", "a #b", "unused");

namespace daybook::fuzz {
namespace {

bool Configure(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "fuzz");
  std::vector<char*> argv;
  for (std::string& argument : arguments) argv.push_back(argument.data());
  const ConfigOptions options = {.env_prefix = "FUZZED", .renamed = {{"fuzz_address", "http_address"}}};
  return ParseConfig(static_cast<int>(argv.size()), argv.data(), options).ok();
}

bool ParseConfigFile(std::string_view input) { return Configure({"--config", FileWith("settings", input)}); }

// Whatever a file can say, ConfigLine can write.
bool ParseConfigValue(std::string_view input) {
  const auto read = daybook::internal::ReadConfigFile(FileWith("settings", std::string("name = ").append(input)));
  if (!read.ok()) return false;
  const std::string line = daybook::internal::ConfigLine("name", read->front().value);
  const auto again = daybook::internal::ReadConfigFile(FileWith("settings", line));
  DAYBOOK_CHECK(again.ok() && again->front().value == read->front().value, "a value round-trips: " + line);
  return true;
}

// Each line is an argument.
bool ParseCommandLine(std::string_view input) {
  // These would end the program, or read an arbitrary file.
  for (const std::string_view flag : {"--help", "--version", "--config"}) {
    if (input.find(flag) != std::string_view::npos) return false;
  }
  std::vector<std::string> arguments;
  while (!input.empty()) arguments.emplace_back(TakeLine(input));
  return Configure(arguments);
}

bool ParseVariable(std::string_view input) {
  std::string variable = std::string("FUZZED_FUZZ_DIR=").append(input);
  putenv(variable.data());  // setenv never frees its copies
  const bool is_accepted = Configure({});
  unsetenv("FUZZED_FUZZ_DIR");
  return is_accepted;
}

bool ParseUrl(std::string_view input) {
  const auto text_of = [](const HttpUrl& url) {
    return (url.is_https ? "https://" : "http://") + url.address() + url.target();
  };
  const auto url = ParseHttpUrl(input);
  DAYBOOK_CHECK(!url.ok() || text_of(ParseHttpUrl(text_of(*url)).value()) == text_of(*url), "a URL round-trips");
  return url.ok();
}

bool ParseTime(std::string_view input) {
  const auto time = ParseTimestamp(input);
  DAYBOOK_CHECK(!time.ok() || ParseTimestamp(FormatTimestamp(*time)).value() == *time, "a time round-trips");
  return time.ok();
}

bool ParseTopicRetention(std::string_view input) {
  const auto retention = daybook::internal::ParseRetention("retention", std::string(input));
  return retention.ok() && !bus::internal::RetentionConfig(*retention).empty();
}

}  // namespace

std::vector<Entry> Settings() {
  Configure({});  // ConfigInForce needs the renamed setting
  return {{"file", ParseConfigFile, {ConfigInForce(), InUtf16("fuzz_int = 2\r\n"), "# a\nfuzz_dir = 'corpus' # b"}},
          {"value", ParseConfigValue, {"a # b", "\"a # b\"", "'a\"'", "\u00A0'\u201Ca\u201D'"}},
          {"command line",
           ParseCommandLine,
           {"--nofuzz_bool\n--fuzz_duration\n2h\n--fuzz_list=a, b\n--\nrest", "--fuzz_dir=a"}},
          {"environment", ParseVariable, {"corpus/new"}},
          {"URL", ParseUrl, {"https://host.invalid/a%20b?c=d#e", "http://[::1]:80"}},
          {"time", ParseTime, {FormatTimestamp(SampleTime()), "2026-01-02T03:04:05+01:00"}},
          {"retention", ParseTopicRetention, {"21d", "36h"}}};
}

}  // namespace daybook::fuzz
