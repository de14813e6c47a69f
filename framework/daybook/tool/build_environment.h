#ifndef DAYBOOK_TOOL_BUILD_ENVIRONMENT_H_
#define DAYBOOK_TOOL_BUILD_ENVIRONMENT_H_

#include <filesystem>
#include <string>

#include "absl/status/statusor.h"

namespace daybook::tool {

// The conda-forge environment that this program was built in. Empty if it was built with the system's packages.
// A new project must use the same compiler and libraries.
std::filesystem::path BuildEnvironment();

// The text of a CMakeUserPresets.json whose preset `conda` builds in `environment`. kFailedPrecondition if the
// environment does not exist.
absl::StatusOr<std::string> PresetsFor(const std::filesystem::path& environment);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_BUILD_ENVIRONMENT_H_
