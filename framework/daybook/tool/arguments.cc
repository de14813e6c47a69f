#include "daybook/tool/arguments.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace daybook::tool {

absl::StatusOr<Arguments> Arguments::Parse(std::string_view command, const std::vector<std::string>& arguments,
                                           const std::vector<std::string>& options) {
  Arguments parsed;
  const auto knows = [&](const std::string& name) {
    return std::find(options.begin(), options.end(), name) != options.end();
  };
  for (const std::string& argument : arguments) {
    if (!argument.starts_with("--")) {
      parsed.words_.push_back(argument);
      continue;
    }
    const std::size_t equals = argument.find('=');
    const std::string name = argument.substr(2, equals == std::string::npos ? equals : equals - 2);
    const std::string help = absl::StrCat("see daybook ", ToAbsl(command), " --help");
    if ((equals == std::string::npos || equals + 1 == argument.size()) && knows(name + "=")) {
      return absl::InvalidArgumentError(absl::StrCat("--", name, " needs a value, as in --", name, "=…; ", help));
    }
    if (!knows(equals == std::string::npos ? name : name + "=")) {
      return absl::InvalidArgumentError(absl::StrCat("there is no option ", argument, "; ", help));
    }
    parsed.options_[name] = equals == std::string::npos ? "" : argument.substr(equals + 1);
  }
  return parsed;
}

std::optional<std::string> Arguments::Value(std::string_view option) const {
  const auto found = options_.find(option);
  if (found == options_.end()) return std::nullopt;
  return found->second;
}

absl::StatusOr<std::optional<std::uint64_t>> Arguments::Number(std::string_view option, std::uint64_t min) const {
  const std::optional<std::string> text = Value(option);
  if (!text) return std::optional<std::uint64_t>();
  std::uint64_t number = 0;
  if (absl::SimpleAtoi(*text, &number) && number >= min) return std::optional<std::uint64_t>(number);
  return absl::InvalidArgumentError(
      absl::StrCat("--", ToAbsl(option), "=", *text, ": give a number from ", min, " on"));
}

}  // namespace daybook::tool
