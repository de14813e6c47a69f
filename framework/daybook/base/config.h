#ifndef DAYBOOK_BASE_CONFIG_H_
#define DAYBOOK_BASE_CONFIG_H_

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/flags/declare.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

// Defines a setting: its type, name, group in --help, default and one sentence. At namespace scope of a .cc file.
// Types: bool, int, std::int64_t, double, std::string, std::vector<std::string> (commas), absl::Duration ("10s"),
// absl::Time, and any with AbslParseFlag.
//
//   DAYBOOK_FLAG(std::string, http_address, "Edges", "127.0.0.1:8080", "where the REST API listens");
//   std::string address = daybook::FlagValue(FLAGS_http_address);
#define DAYBOOK_FLAG(type, name, group, default_value, help) ABSL_FLAG(type, name, default_value, group "\x1f" help)

// Defines a list that hides data. If the command line repeats it, the values add up, so that none is lost.
#define DAYBOOK_HIDING_LIST(name, group, help) \
  DAYBOOK_FLAG(std::vector<std::string>, name, group, {}, help DAYBOOK_ADDS_UP_)
#define DAYBOOK_ADDS_UP_ "; repeated values add up"

// Makes a setting that another file defines known to this one: DAYBOOK_DECLARE_FLAG(std::string, http_address);
#define DAYBOOK_DECLARE_FLAG(type, name) ABSL_DECLARE_FLAG(type, name)

namespace daybook {

// The setting's value. Thread safety: from any thread, once ParseConfig has returned.
template <class T>
T FlagValue(const absl::Flag<T>& flag) {
  return absl::GetFlag(flag);
}

struct ConfigOptions {
  std::string program;  // shown by --help and --version: "beneficiary"
  std::string about;    // one sentence for --help
  std::string version;  // for --version
  std::string
      env_prefix;  // "BENEFICIARY": the setting http_address is BENEFICIARY_HTTP_ADDRESS; "" = environment unused
  // Settings that have other names in this program, everywhere: {"sources", "bos"} makes --sources --bos.
  std::map<std::string, std::string> renamed;
  // Defaults of this program for settings that a library defines, by the library's names: {"http_address",
  // "127.0.0.1:80"}.
  std::map<std::string, std::string> defaults;
  // Prefixes that this program no longer reads: {"GATEWAY"}. A variable with one of them is an error if it names a
  // setting, because the program would otherwise run with the default. Others, such as GATEWAY_PORT, are ignored.
  std::vector<std::string> former_env_prefixes = {};
};

// The usual env_prefix of a program: "ORDER_DESK" for "order-desk".
std::string EnvPrefixOf(std::string_view program);

// Sets every DAYBOOK_FLAG from where it is given: command line over environment over file over default.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto arguments, ParseConfig(argc, argv, {.program = "beneficiary",
//                                                                     .env_prefix = "BENEFICIARY"}));
//
// Command line: --name=value, --name value, --name and --noname for a bool; "--" ends it. The last one wins. What is no
// flag is returned, in order. --config=FILE (or PREFIX_CONFIG) names the file: lines "name = value", blank lines, and
// lines that start with '#'; blanks around name and value go; a name at most once.
// --help prints every setting, by group, with its default and sentence, and exits with 0; so does --version.
//
// Errors: kInvalidArgument for an unknown name on the command line or in the file, and for a bad value, with its place
// ("FILE:LINE", "environment variable X", "command line"), also if a stronger source overrides it; kNotFound and
// kPermissionDenied for the file. After an error the settings are unspecified. A variable that starts with PREFIX_ and
// is not a setting is ignored with a warning: it may be another program's, or a container platform's. A setting that
// the framework has removed is an error in all three places, and the message says what to do instead.
//
// Thread safety: once, before other threads read settings.
absl::StatusOr<std::vector<std::string>> ParseConfig(int argc, char** argv, const ConfigOptions& options);

// The same for the first line of main: an error goes to standard error, and the program exits with 2.
std::vector<std::string> ParseConfigOrExit(int argc, char** argv, const ConfigOptions& options);

// For a main that ends with an error: writes why to standard error, after the program's name. Where a port was taken
// (kFailedPrecondition, "… address HOST:PORT: …"), it names the setting that the port is from.
void SayWhyItEnds(const ConfigOptions& options, const absl::Status& why);

// What a setting is called in this program: "bos" for "sources", if it was renamed. For messages that name it.
std::string SettingName(std::string_view name);

// What --help prints. Settings called …_address in the group "Edges" are where the program listens: their ports are
// listed at the top.
std::string ConfigHelp(const ConfigOptions& options);

// The value in force of a setting that is known by its name in this program only, as the file would have it; nullopt if
// there is none.
std::optional<std::string> SettingText(std::string_view name);

// Every setting as "name = value", sorted, one a line, in the file's form: what is in force now.
std::string ConfigInForce();

// Reads a token or password from a file. It returns the first line that is neither blank nor a "# comment", without
// surrounding whitespace, quotes or a trailing comment. Quote a secret that contains " #". The file may be UTF-8 or
// UTF-16, with a byte order mark and any line endings.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const std::string token, ReadSecretFile("/run/secrets/provider"));
//
// Errors name the file, and never contain the secret: kNotFound or kPermissionDenied if the file cannot be read;
// kInvalidArgument if it holds no secret, or the secret contains a control character.
absl::StatusOr<std::string> ReadSecretFile(const std::string& path);

}  // namespace daybook

#endif  // DAYBOOK_BASE_CONFIG_H_
