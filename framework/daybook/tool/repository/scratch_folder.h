#ifndef DAYBOOK_TOOL_REPOSITORY_SCRATCH_FOLDER_H_
#define DAYBOOK_TOOL_REPOSITORY_SCRATCH_FOLDER_H_

#include <filesystem>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"

namespace daybook::tool {

// A private folder that is removed with the last copy of this object. It may hold personal data, so Make also removes
// the folders that killed processes have left. Thread safety: a value type.
class ScratchFolder {
 public:
  // An empty `parent` means TMPDIR.
  static absl::StatusOr<ScratchFolder> Make(std::filesystem::path parent = {});

  const std::filesystem::path& path() const { return *path_; }

 private:
  explicit ScratchFolder(std::shared_ptr<const std::filesystem::path> path) : path_(std::move(path)) {}

  std::shared_ptr<const std::filesystem::path> path_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_SCRATCH_FOLDER_H_
