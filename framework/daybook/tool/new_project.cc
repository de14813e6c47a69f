#include "daybook/tool/new_project.h"

#include <cerrno>
#include <cstring>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/tool/template_files.h"

namespace daybook::tool {

namespace {

namespace fs = std::filesystem;

constexpr char kPresetsFile[] = "CMakeUserPresets.json";

absl::Status CannotWrite(const fs::path& path, const std::string& why) {
  return absl::UnavailableError(absl::StrCat("cannot write ", path.string(), ": ", why,
                                             ". Nothing was created. Choose another folder, or remove the cause."));
}

absl::Status CheckFolderIsFree(const fs::path& folder) {
  std::error_code error;
  const fs::file_status status = fs::status(folder, error);
  if (status.type() == fs::file_type::not_found) return absl::OkStatus();
  if (error) return CannotWrite(folder, error.message());
  if (!fs::is_directory(status)) {
    return absl::AlreadyExistsError(absl::StrCat(folder.string(), " is a file. Choose the name of a new folder."));
  }
  for (fs::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    if (entry->path().filename() == ".git") continue;
    return absl::AlreadyExistsError(absl::StrCat(folder.string(), " is not empty: it holds ",
                                                 entry->path().filename().string(),
                                                 ". Choose the name of a new folder."));
  }
  return error ? CannotWrite(folder, error.message()) : absl::OkStatus();
}

// The template is a project called my-service.
std::string Renamed(std::string_view text, const ProjectNames& names) {
  return absl::StrReplaceAll(
      ToAbsl(text),
      {{"my-service", names.program}, {"my_service", names.identifier}, {"MY_SERVICE", names.environment}});
}

absl::Status WriteFile(const fs::path& path, const std::string& text) {
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  if (error) return CannotWrite(path.parent_path(), error.message());
  std::ofstream file(path, std::ios::binary);
  file << text;
  file.close();
  return file ? absl::OkStatus() : CannotWrite(path, std::strerror(errno));
}

absl::Status WriteFiles(const fs::path& folder, const ProjectNames& names, const std::string& presets) {
  for (const TemplateFile& file : TemplateFiles()) {
    DAYBOOK_RETURN_IF_ERROR(WriteFile(folder / Renamed(file.path, names), Renamed(file.text, names)));
  }
  return presets.empty() ? absl::OkStatus() : WriteFile(folder / kPresetsFile, presets);
}

// The topmost folder on the way to `folder` that is missing; empty if none is.
fs::path FirstMissing(fs::path folder) {
  fs::path missing;
  std::error_code error;
  for (; fs::symlink_status(folder, error).type() == fs::file_type::not_found; folder = folder.parent_path()) {
    missing = folder;
  }
  return missing;
}

}  // namespace

absl::Status WriteProject(const fs::path& folder, const ProjectNames& names, const std::string& presets) {
  DAYBOOK_RETURN_IF_ERROR(CheckFolderIsFree(folder));
  const fs::path created = FirstMissing(folder);
  const absl::Status written = WriteFiles(folder, names, presets);
  if (written.ok()) return written;
  std::error_code error;  // what cannot be removed either does not change what went wrong
  if (!created.empty()) fs::remove_all(created, error);
  fs::remove(folder / kPresetsFile, error);
  for (const TemplateFile& file : TemplateFiles()) {
    fs::remove_all(folder / *fs::path(Renamed(file.path, names)).begin(), error);
  }
  return written;
}

}  // namespace daybook::tool
