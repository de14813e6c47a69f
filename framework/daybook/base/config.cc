#include "daybook/base/config.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/flags/commandlineflag.h"
#include "absl/flags/reflection.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/config_file.h"
#include "daybook/base/internal/days_as_hours.h"
#include "daybook/base/internal/embedding.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

extern char** environ;

namespace daybook {
namespace {

constexpr char kGroupEnd = '\x1f';

struct Setting {
  absl::CommandLineFlag* flag;
  std::string default_value;
  std::string group;
  std::string help;
};

using Settings = std::map<std::string, Setting, std::less<>>;

using Given = internal::GivenSetting;

using Names = std::map<std::string, std::string, std::less<>>;

// ConfigOptions::renamed and ::defaults. Written before other threads read settings.
Names& Renamed() {
  static Names renamed;
  return renamed;
}
Names& Defaults() {
  static Names defaults;
  return defaults;
}

void Adopt(const ConfigOptions& options) {
  Renamed() = {options.renamed.begin(), options.renamed.end()};
  Defaults() = {options.defaults.begin(), options.defaults.end()};
}

// What DAYBOOK_FLAG defined; libraries' own flags are not ours to offer.
Settings AllSettings() {
  Settings settings;
  for (const auto& [name, flag] : absl::GetAllFlags()) {
    const std::string help = flag->Help();
    const std::size_t end = help.find(kGroupEnd);
    if (end == std::string::npos) continue;
    const auto own = Defaults().find(ToStd(name));
    settings.emplace(SettingName(ToStd(name)),
                     Setting{flag, own != Defaults().end() ? own->second : flag->DefaultValue(), help.substr(0, end),
                             help.substr(end + 1)});
  }
  return settings;
}

struct RemovedSetting {
  std::string_view name;
  std::string_view step;
};

constexpr RemovedSetting kRemovedSettings[] = {
    {"edition", "The strict access rules always apply. Check them with --print_access, and remove the setting"},
    {"end_event_streams", "Make clients that read server-sent events to their end send wait=0, and remove the setting"},
    {"replay_dead_letters", "Start the service without it, and run `daybook dead-letters ADDRESS resend --all`"},
};

// For a name that is not a setting of this program.
absl::Status CheckNotRemoved(std::string_view place, std::string_view name) {
  for (const RemovedSetting& removed : kRemovedSettings) {
    if (removed.name != name) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(ToAbsl(place), ": the setting \"", ToAbsl(name), "\" was removed. ", ToAbsl(removed.step)));
  }
  return absl::OkStatus();
}

absl::Status Unknown(std::string_view place, std::string_view name) {
  DAYBOOK_RETURN_IF_ERROR(CheckNotRemoved(place, name));
  if (name.starts_with("no")) DAYBOOK_RETURN_IF_ERROR(CheckNotRemoved(place, name.substr(2)));
  return absl::InvalidArgumentError(
      absl::StrCat(ToAbsl(place), ": unknown setting \"", ToAbsl(name), "\"; --help lists them"));
}

bool IsBool(const Settings& settings, std::string_view name) {
  const auto it = settings.find(name);
  return it != settings.end() && it->second.flag->IsOfType<bool>();
}

struct CommandLine {
  std::vector<Given> given;
  std::vector<std::string> rest;
  std::optional<std::string> config_file;
  enum class Wants { kRun, kHelp, kVersion } wants = Wants::kRun;
};

absl::StatusOr<CommandLine> ReadCommandLine(int argc, char** argv, const Settings& settings) {
  constexpr char kPlace[] = "command line";
  CommandLine line;
  for (int i = 1; i < argc; ++i) {
    std::string_view argument = argv[i];
    if (argument == "--") {
      line.rest.insert(line.rest.end(), argv + i + 1, argv + argc);
      break;
    }
    if (!argument.starts_with("--")) {
      line.rest.emplace_back(argument);
      continue;
    }
    argument.remove_prefix(2);
    const std::size_t equals = argument.find('=');
    std::string name(argument.substr(0, equals));
    std::optional<std::string> value;
    if (equals != std::string_view::npos) value = std::string(argument.substr(equals + 1));
    if (name == "help") {
      line.wants = CommandLine::Wants::kHelp;
      continue;
    }
    if (name == "version") {
      line.wants = CommandLine::Wants::kVersion;
      continue;
    }
    if (!value && IsBool(settings, name)) value = "true";
    if (!value && name.starts_with("no") && IsBool(settings, name.substr(2))) {
      name = name.substr(2);
      value = "false";
    }
    if (name != "config" && !settings.contains(name)) return Unknown(kPlace, name);
    if (!value && i + 1 == argc) {
      return absl::InvalidArgumentError(absl::StrCat(kPlace, ": --", name, " needs a value"));
    }
    if (!value) value = argv[++i];
    if (name == "config") {
      line.config_file = *std::move(value);
    } else {
      line.given.push_back({std::move(name), *std::move(value), kPlace});
    }
  }
  return line;
}

// Not all of them are meant for us: Kubernetes sets BENEFICIARY_PORT and more for a Service called "beneficiary".
void WarnOfUnknown(std::vector<std::string> variables) {
  if (variables.empty()) return;
  std::sort(variables.begin(), variables.end());
  Log(LogLevel::kWarning, "ignored environment variables that are not settings; --help lists the settings",
      {{"variables", absl::StrJoin(variables, " ")}});
}

// "data_dir" for GATEWAY_DATA_DIR and the prefix GATEWAY; nullopt if the variable has another prefix.
std::optional<std::string> NameAfter(const std::string& prefix, const std::string& variable) {
  if (prefix.empty() || !variable.starts_with(prefix + "_")) return std::nullopt;
  return absl::AsciiStrToLower(variable.substr(prefix.size() + 1));
}

// For a variable that is not a setting of this program.
absl::Status CheckHasNoFormerPrefix(const ConfigOptions& options, const Settings& settings, const std::string& variable,
                                    const std::string& place) {
  for (const std::string& prefix : options.former_env_prefixes) {
    const std::optional<std::string> name = NameAfter(prefix, variable);
    if (!name) continue;
    const std::string setting = settings.contains(*name) ? *name : SettingName(*name);
    if (setting == "config" || settings.contains(setting)) {
      return absl::InvalidArgumentError(absl::StrCat(place, ": the prefix ", prefix,
                                                     "_ is no longer read. Rename the variable to ", options.env_prefix,
                                                     "_", absl::AsciiStrToUpper(setting)));
    }
    DAYBOOK_RETURN_IF_ERROR(CheckNotRemoved(place, *name));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Given>> ReadEnvironment(const ConfigOptions& options, const Settings& settings,
                                                   std::optional<std::string>& config_file) {
  std::vector<Given> given;
  std::vector<std::string> unknown;
  if (options.env_prefix.empty()) return given;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string variable(text.substr(0, equals));
    const std::optional<std::string> name = NameAfter(options.env_prefix, variable);
    const std::string place = "environment variable " + variable;
    if (name == "config") {
      config_file = std::string(text.substr(equals + 1));
    } else if (name && settings.contains(*name)) {
      given.push_back({*name, std::string(text.substr(equals + 1)), place});
    } else {
      DAYBOOK_RETURN_IF_ERROR(CheckHasNoFormerPrefix(options, settings, variable, place));
      if (!name) continue;
      DAYBOOK_RETURN_IF_ERROR(CheckNotRemoved(place, *name));
      unknown.push_back(variable);
    }
  }
  WarnOfUnknown(std::move(unknown));
  return given;
}

// Whether this names an address where a service listens, and `value` cannot be one.
bool LacksPort(std::string_view name, std::string_view value) {
  if (value.empty() || (name != "admin_address" && name != "grpc_address" && name != "http_address")) return false;
  const std::size_t colon = value.rfind(':');
  int port = 0;
  return colon == std::string_view::npos || !absl::SimpleAtoi(ToAbsl(value.substr(colon + 1)), &port) || port < 0 ||
         port > std::numeric_limits<std::uint16_t>::max();
}

// What a setting takes, for somebody who gave it something else; `why` is what its type says.
std::string ExpectedBy(const absl::CommandLineFlag& flag, const std::string& why) {
  if (flag.IsOfType<bool>()) return "expected true or false";
  if (flag.IsOfType<int>()) return "expected an integer";
  if (flag.IsOfType<double>()) return "expected a number";
  if (flag.IsOfType<absl::Duration>()) return "expected a time in ms, s, m, h or d, such as 30s or 2h";
  return why;
}

std::string WithoutBlanksAroundCommas(const std::string& list) {
  return absl::StrJoin(absl::StrSplit(list, ','), ",",
                       [](std::string* out, absl::string_view item) { *out += internal::StripBlanks(ToStd(item)); });
}

// Rewrites a value into the form that Abseil's parser for the flag's type accepts.
std::string ForParser(const absl::CommandLineFlag& flag, const std::string& value) {
  if (flag.IsOfType<std::vector<std::string>>()) return WithoutBlanksAroundCommas(value);
  return flag.IsOfType<absl::Duration>() ? internal::DaysAsHours(value) : value;
}

absl::Status Apply(const std::vector<Given>& given, const Settings& settings) {
  for (const auto& [name, value, place] : given) {
    if (!settings.contains(name)) return Unknown(place, name);
    absl::CommandLineFlag& flag = *settings.at(name).flag;
    std::string why;
    if (!flag.ParseFrom(ForParser(flag, value), &why)) {
      why = ExpectedBy(flag, why);
    } else if (LacksPort(name, value)) {
      why = "expected HOST:PORT, such as 127.0.0.1:8080";
    } else {
      continue;
    }
    return absl::InvalidArgumentError(absl::StrCat(place, ": ", name, ": \"", value, "\" is not a valid value: ", why));
  }
  return absl::OkStatus();
}

// Joins the repetitions of a list that hides data, and warns wherever a list loses values unexpectedly.
void CombineLists(std::vector<Given>& given, const Settings& settings) {
  std::map<std::string, const Given*> latest;
  for (Given& one : given) {
    const Given* const earlier = std::exchange(latest[one.name], &one);
    const auto setting = settings.find(one.name);
    if (earlier == nullptr || earlier->value.empty() || earlier->value == one.value || setting == settings.end())
      continue;
    const bool hides = setting->second.help.ends_with(DAYBOOK_ADDS_UP_);
    const bool is_repeated = earlier->place == one.place;
    if (hides && is_repeated) {
      one.value = absl::StrCat(earlier->value, one.value.empty() ? "" : ",", one.value);
    } else if (hides || (is_repeated && setting->second.flag->IsOfType<std::vector<std::string>>())) {
      Log(LogLevel::kWarning, "a list is given twice, and only one value applies. To use both, join them with a comma",
          {{"setting", one.name}, {"ignored", is_repeated ? "all but the last" : earlier->place}});
    }
  }
}

// "8080" of "127.0.0.1:8080"; empty if it has no port, or lets the system choose.
std::string_view PortOf(std::string_view address) {
  const std::size_t colon = address.rfind(':');
  const std::string_view port = colon == std::string_view::npos ? std::string_view() : address.substr(colon + 1);
  const bool digits = std::all_of(port.begin(), port.end(), [](char c) { return absl::ascii_isdigit(c); });
  return digits && port != "0" ? port : std::string_view();
}

bool SaysWhereToListen(std::string_view name, const Setting& setting) {
  return setting.group == "Edges" && name.ends_with("_address") && setting.flag->IsOfType<std::string>();
}

// Names the settings behind the port on which a server could not listen.
std::string PortHint(const absl::Status& why) {
  const std::string address = internal::ListenAddressOf(why);
  const std::string_view port = PortOf(address);
  if (port.empty()) return "";
  std::vector<std::string> names;
  for (const auto& [name, setting] : AllSettings()) {
    if (SaysWhereToListen(name, setting) && PortOf(setting.flag->CurrentValue()) == port) names.push_back("--" + name);
  }
  if (names.empty()) return "";
  const bool ended = absl::ascii_ispunct(static_cast<unsigned char>(why.message().back()));
  return absl::StrCat(ended ? " Port " : ". Port ", ToAbsl(port), " is set by ", absl::StrJoin(names, " and "),
                      ": choose another port, or stop the program that uses it");
}

// Several programs of a system have the same default ports.
std::string PortNote(const Settings& settings) {
  std::vector<std::string> ports;
  for (const auto& [name, setting] : settings) {
    const std::string& address = setting.default_value;
    if (!SaysWhereToListen(name, setting) || PortOf(address).empty()) continue;
    ports.push_back(absl::StrCat(ToAbsl(PortOf(address)), " (--", name, ")"));
  }
  if (ports.empty()) return "";
  return absl::StrCat("Ports: ", absl::StrJoin(ports, ", "), ". If one is in use, choose another one.\n");
}

[[noreturn]] void PrintAndExit(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
  std::exit(0);
}

std::string EnvironmentNote(const ConfigOptions& options) {
  if (options.env_prefix.empty()) return "";
  return absl::StrCat(" Environment: ", options.env_prefix, "_NAME=value, with the name in capitals.");
}

}  // namespace

std::string EnvPrefixOf(std::string_view program) {
  std::string prefix;
  for (const char c : program) prefix.push_back(absl::ascii_isalnum(c) ? absl::ascii_toupper(c) : '_');
  return prefix;
}

std::string SettingName(std::string_view name) {
  const auto renamed = Renamed().find(name);
  return renamed != Renamed().end() ? renamed->second : std::string(name);
}

std::string ConfigHelp(const ConfigOptions& options) {
  Adopt(options);
  std::map<std::string, std::string> groups;
  for (const auto& [name, setting] : AllSettings()) {
    std::string value = setting.default_value;
    if (setting.flag->IsOfType<std::string>()) value = "\"" + value + "\"";
    absl::StrAppend(&groups[setting.group], "  --", name, "  (default ", value, ")\n      ", setting.help, "\n");
  }
  std::string text = absl::StrCat(
      options.program, options.about.empty() ? "" : ": ", options.about, "\n\n",
      "Settings: --name=value; or --config=FILE with lines \"name = value\".", EnvironmentNote(options),
      "\nThe command line overrides the environment, which overrides the file.\n", PortNote(AllSettings()));
  for (const auto& [group, lines] : groups) absl::StrAppend(&text, "\n", group, ":\n", lines);
  absl::StrAppend(&text, "\nAlways:\n  --config=FILE\n      read settings from FILE\n  --help\n      print this\n",
                  "  --version\n      print the version\n");
  return text;
}

std::string ConfigInForce() {
  std::string text;
  for (const auto& [name, setting] : AllSettings()) {
    text += internal::ConfigLine(name, setting.flag->CurrentValue());
  }
  return text;
}

absl::StatusOr<std::vector<std::string>> ParseConfig(int argc, char** argv, const ConfigOptions& options) {
  Adopt(options);
  const Settings settings = AllSettings();
  std::vector<Given> defaults;
  for (const auto& [name, value] : options.defaults) defaults.push_back({SettingName(name), value, "the program"});
  DAYBOOK_RETURN_IF_ERROR(Apply(defaults, settings));
  DAYBOOK_ASSIGN_OR_RETURN(CommandLine line, ReadCommandLine(argc, argv, settings));
  if (line.wants == CommandLine::Wants::kHelp) PrintAndExit(ConfigHelp(options));
  if (line.wants == CommandLine::Wants::kVersion) PrintAndExit(options.program + " " + options.version + "\n");
  std::optional<std::string> config_file;
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Given> from_environment, ReadEnvironment(options, settings, config_file));
  if (line.config_file) config_file = line.config_file;
  std::vector<Given> given;
  if (config_file) {
    DAYBOOK_ASSIGN_OR_RETURN(given, internal::ReadConfigFile(*config_file));
  }
  given.insert(given.end(), from_environment.begin(), from_environment.end());
  given.insert(given.end(), line.given.begin(), line.given.end());
  CombineLists(given, settings);
  DAYBOOK_RETURN_IF_ERROR(Apply(given, settings));
  std::map<std::string, Given> in_force;
  for (const Given& setting : given) in_force[setting.name] = setting;
  for (const auto& [name, setting] : in_force) DAYBOOK_RETURN_IF_ERROR(internal::CheckDirectoryName(setting));
  return std::move(line.rest);
}

std::optional<std::string> SettingText(std::string_view name) {
  internal::NoteFlagRead(name);
  const Settings settings = AllSettings();
  const auto it = settings.find(name);
  if (it == settings.end()) return std::nullopt;
  return it->second.flag->CurrentValue();
}

void SayWhyItEnds(const ConfigOptions& options, const absl::Status& why) {
  const std::string message(why.message());
  const std::string hint = PortHint(why);
  std::fprintf(stderr, "%s: %s%s\n", options.program.c_str(), message.c_str(), hint.c_str());
}

std::vector<std::string> ParseConfigOrExit(int argc, char** argv, const ConfigOptions& options) {
  auto arguments = ParseConfig(argc, argv, options);
  if (arguments.ok()) return *std::move(arguments);
  SayWhyItEnds(options, arguments.status());
  std::exit(2);
}

}  // namespace daybook
