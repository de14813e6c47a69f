#ifndef DAYBOOK_BASE_INTERNAL_CONFIG_FILE_H_
#define DAYBOOK_BASE_INTERNAL_CONFIG_FILE_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

// The syntax of the file that --config names.
namespace daybook::internal {

// A setting's value, and where it was given: "FILE:LINE", "environment variable X" or "command line".
struct GivenSetting {
  std::string name;
  std::string value;
  std::string place;
};

// Returns the file's settings in order, without checking that their names exist. Errors name the line.
absl::StatusOr<std::vector<GivenSetting>> ReadConfigFile(const std::string& path);

// Returns the line from which ReadConfigFile reads this value.
std::string ConfigLine(std::string_view name, std::string_view value);

// Refuses a directory setting (…_dir) whose directory does not exist and whose name looks like unparsed syntax: quotes,
// a comment, "~", a variable or a stray line end. A service would create that directory, and start without its data.
absl::Status CheckDirectoryName(const GivenSetting& given);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_CONFIG_FILE_H_
