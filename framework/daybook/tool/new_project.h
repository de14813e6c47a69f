#ifndef DAYBOOK_TOOL_NEW_PROJECT_H_
#define DAYBOOK_TOOL_NEW_PROJECT_H_

#include <filesystem>
#include <string>

#include "absl/status/status.h"
#include "daybook/tool/project_names.h"

namespace daybook::tool {

// Writes the files of a new project into `folder`, and creates the folder if it is missing. The files are those in
// template/, with the project's names in place of my-service.
//
// After an error, everything is as it was before. kAlreadyExists: the folder holds something (.git does not count).
// `presets`, unless it is empty, becomes its CMakeUserPresets.json.
absl::Status WriteProject(const std::filesystem::path& folder, const ProjectNames& names,
                          const std::string& presets = "");

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_NEW_PROJECT_H_
