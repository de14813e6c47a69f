#include "daybook/base/internal/config_file.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::internal {
namespace {

// A path that cannot be examined counts as missing; opening it reports the cause.
bool PathExists(std::string_view path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

// A service whose data is under a name with the quotes or the comment would otherwise start without it.
absl::Status CheckIsNoPath(std::string_view literal, const std::string& place) {
  if (!PathExists(literal)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(place, ": the path [", ToAbsl(literal),
                   "] exists, but quotes and comments are not part of a value. Rename that path, or put its whole name "
                   "in quotes if it has your data"));
}

// `text` is what follows the '=', without surrounding blanks.
absl::StatusOr<std::string_view> ParseValue(std::string_view name, std::string_view text, const std::string& place) {
  const std::optional<std::string_view> quoted = Unquote(text);
  const std::string_view value = quoted.value_or(WithoutComment(text));
  DAYBOOK_RETURN_IF_ERROR(CheckTypedValue(WithoutComment(text), absl::StrCat(place, ": ", ToAbsl(name))));
  if (!quoted && name.ends_with("_password")) {
    if (value != text) {
      Log(LogLevel::kWarning, "the '#' and what follows it are part of the password; put the password in quotes",
          {{"setting", place}});
    }
    return text;
  }
  if (value != text && (name.ends_with("_dir") || name.ends_with("_file"))) {
    DAYBOOK_RETURN_IF_ERROR(CheckIsNoPath(text, place));
  }
  if (!quoted && name.ends_with("_dir") && value.empty() && !text.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(place, ": ", ToAbsl(name), ": expected a path before the comment"));
  }
  if (!quoted && StartsWithQuote(text)) {
    return absl::InvalidArgumentError(
        absl::StrCat(place, ": ", ToAbsl(name), ": expected a closing quote at the end of the value"));
  }
  return value;
}

// Whether `path` is an existing path followed by stray text, such as `/srv/a;old`, `/srv/a/# fast` or a thin space.
bool ExtendsExistingPath(std::string_view path) {
  constexpr std::size_t kPathBytesMax = 4096;
  constexpr std::string_view kPunctuationOfNames = "/._-+@:";
  for (std::size_t at = 1; at < std::min(path.size(), kPathBytesMax); ++at) {
    const char c = path[at];
    if (absl::ascii_isalnum(static_cast<unsigned char>(c)) || kPunctuationOfNames.find(c) != std::string_view::npos)
      continue;
    if (path[at - 1] == '/' && c != '#') continue;
    if (PathExists(path.substr(0, at)) && !PathExists(path.substr(0, path.find('/', at)))) return true;
  }
  return false;
}

// What in `path` looks like syntax that nothing has parsed; empty if nothing does.
std::string_view UnparsedSyntax(std::string_view path, std::string_view place) {
  if (StartsWithQuote(path)) return "starts with a quote";
  for (const std::string_view mark : {"`", "\u201C", "\u2018", "\u201E", "\u00AB", "\u00BB", "=", "<"}) {
    if (path.starts_with(mark)) return "starts with punctuation";
  }
  if (path != StripBlanks(path)) return "starts or ends with whitespace";
  if (path == "~" || path.starts_with("~/")) return "starts with ~, which is not expanded";
  if (place == "command line") return "";  // The shell has parsed the rest.
  if (path.starts_with('$') || path.find("${") != std::string_view::npos)
    return "has a variable, which is not expanded";
  for (const std::string_view comment : {" ;", "\t;", " //", "\t//"}) {
    if (path.find(comment) != std::string_view::npos) return "seems to end with a comment";
  }
  if (place.starts_with("environment") && WithoutComment(path) != path) return "seems to end with a comment";
  if (ExtendsExistingPath(path)) return "is an existing path followed by other text";
  if (path.find("\\ ") != std::string_view::npos) return "has a backslash, which is not an escape";
  return path.ends_with(';') || path.ends_with(',') ? "ends with a separator" : "";
}

// There are no escapes, so it looks for quotes that `value` does not close early. Only a password can do without.
std::string InQuotes(std::string_view value) {
  const std::string text(value);
  const std::string usual = text.contains('"') ? "'" + text + "'" : '"' + text + '"';
  for (const std::string& quoted : {usual, '"' + text + '"'}) {
    if (Unquote(quoted) == value) return quoted;
  }
  return text;
}

}  // namespace

absl::StatusOr<std::vector<GivenSetting>> ReadConfigFile(const std::string& path) {
  const absl::StatusOr<std::string> file = ReadTextFile(path);
  if (!file.ok()) {
    return absl::Status(file.status().code(), absl::StrCat("configuration file ", file.status().message()));
  }
  std::vector<GivenSetting> given;
  std::map<std::string, std::string> places;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(*file, '\n')) {
    const std::string place = absl::StrCat(path, ":", ++number);
    const std::string_view text = StripBlanks(ToStd(line));
    if (text.empty() || text.starts_with('#')) continue;
    DAYBOOK_RETURN_IF_ERROR(CheckTypedValue(WithoutComment(text), place));
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos) {
      return absl::InvalidArgumentError(absl::StrCat(place, ": expected \"name = value\""));
    }
    const std::string name(StripBlanks(text.substr(0, equals)));
    if (const auto [earlier, first] = places.emplace(name, place); !first) {
      return absl::InvalidArgumentError(absl::StrCat(place, ": ", name, " is already given at ", earlier->second));
    }
    DAYBOOK_ASSIGN_OR_RETURN(const std::string_view value,
                             ParseValue(name, StripBlanks(text.substr(equals + 1)), place));
    given.push_back({name, std::string(value), place});
  }
  return given;
}

std::string ConfigLine(std::string_view name, std::string_view value) {
  const bool is_plain =
      !StartsWithQuote(value) && CheckTypedValue(value, "").ok() && WithoutComment(StripBlanks(value)) == value;
  return absl::StrCat(ToAbsl(name), " = ", is_plain ? std::string(value) : InQuotes(value), "\n");
}

absl::Status CheckDirectoryName(const GivenSetting& given) {
  if (!given.name.ends_with("_dir")) return absl::OkStatus();
  const std::string_view syntax = PathExists(given.value) ? "" : UnparsedSyntax(given.value, given.place);
  if (syntax.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(given.place, ": ", given.name, ": the directory [",
                                                 absl::Utf8SafeCEscape(given.value), "] does not exist, and its name ",
                                                 ToAbsl(syntax),
                                                 ". Correct the value, or create the directory if it is right"));
}

}  // namespace daybook::internal
