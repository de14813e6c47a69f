#ifndef DAYBOOK_CLUSTER_INTERNAL_COPIED_FILES_H_
#define DAYBOOK_CLUSTER_INTERNAL_COPIED_FILES_H_

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/forwarding/folder_copy.h"

namespace daybook::cluster::internal {

// Writes the pieces of a copy to the files of a folder, and logs its progress. It syncs nothing.
//
// Thread safety: one thread at a time.
class CopiedFiles {
 public:
  explicit CopiedFiles(std::filesystem::path folder) : folder_(std::move(folder)) {}

  absl::Status Take(const forwarding::FolderPiece& piece);
  absl::Status End();
  std::uint64_t bytes() const { return bytes_; }

 private:
  absl::Status Begin(std::string_view path);
  void Tell(std::uint64_t of);
  absl::Status Check() const;

  const std::filesystem::path folder_;
  std::string path_;
  std::ofstream file_;
  std::uint64_t bytes_ = 0;
  absl::Duration tell_at_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_COPIED_FILES_H_
