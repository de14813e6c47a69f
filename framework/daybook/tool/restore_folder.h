#ifndef DAYBOOK_TOOL_RESTORE_FOLDER_H_
#define DAYBOOK_TOOL_RESTORE_FOLDER_H_

#include <filesystem>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace daybook::tool {

// The data directory that a restore fills.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto target, RestoreFolder::Begin("/var/lib/payees"));
//   DAYBOOK_RETURN_IF_ERROR(CopyBackupTo(target->data()));
//   return target->Finish();
//
// Thread safety: one thread.
// Invariant: from Begin until Finish has succeeded, no service starts on the directory, even after an error or a kill.
class RestoreFolder {
 public:
  // Marks `into` as unfinished, and removes what an interrupted restore has left there. kFailedPrecondition: it holds
  // anything else, or another restore is writing to it.
  static absl::StatusOr<std::unique_ptr<RestoreFolder>> Begin(const std::filesystem::path& into);

  // Frees the space of an unfinished restore. The mark stays.
  ~RestoreFolder();
  RestoreFolder(const RestoreFolder&) = delete;
  RestoreFolder& operator=(const RestoreFolder&) = delete;

  // Returns the data directory as an absolute path.
  std::filesystem::path directory() const { return work_.parent_path(); }
  // Returns a folder for temporary files. It is also the mark.
  const std::filesystem::path& work() const { return work_; }
  // Returns where the restored files go until Finish. The caller creates that folder.
  std::filesystem::path data() const { return work_ / "data"; }

  // Syncs the restored folders, moves them into the directory, and removes the mark.
  absl::Status Finish() const;

 private:
  RestoreFolder(std::filesystem::path work, std::shared_ptr<void> lock)
      : work_(std::move(work)), lock_(std::move(lock)) {}

  const std::filesystem::path work_;
  const std::shared_ptr<void> lock_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_RESTORE_FOLDER_H_
