#ifndef DAYBOOK_TOOL_REPOSITORY_UPLOAD_H_
#define DAYBOOK_TOOL_REPOSITORY_UPLOAD_H_

#include <memory>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/tool/backup.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/repository/catalog.h"
#include "daybook/tool/repository/forks.h"
#include "daybook/tool/repository/scratch_folder.h"
#include "daybook/tool/repository/stored_register.h"

namespace daybook::tool {

struct UploadOptions {
  std::string service;                // as for DataSource::Open
  std::string accept_timeline = {};   // a timeline that may follow the newest backup's
  std::string supersede = {};         // a span or a conflict, to be settled in favour of this service
  std::string erasure_register = {};  // "" = the path that the service has recorded
  bool starts_chain = false;          // the backup is a base for segments
  bool reuses_files = true;           // false repairs a repository with damaged files
  IfInconsistent if_inconsistent = IfInconsistent::kRefuse;
};

// Adds a backup to a repository.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto upload, Upload::Prepare(repository, {.service = "127.0.0.1:9091"}));
//   DAYBOOK_ASSIGN_OR_RETURN(const Backup made, upload->Finish());
//
// Thread safety: one thread at a time.
class Upload {
 public:
  // Takes a checkpoint, checks that it continues the repository, and uploads the erasure register. If it does not
  // continue it, the error is a BackupRefusal, and at most a conflict is recorded (conflicts.h).
  static absl::StatusOr<std::unique_ptr<Upload>> Prepare(Repository repository, UploadOptions options);

  // Uploads the files that the repository lacks, and then the manifest. Call it once.
  absl::StatusOr<Backup> Finish();

  // The time of the checkpoint. It has a chain if the service runs with --continuous_backup.
  const store::internal::ChainPlace& present() const { return present_; }
  // Describes a conflict that stays open; "" if there is none.
  const std::string& warning() const { return ruling_.warning; }
  // The receipts of the objects that the checkpoint was compared with, and of its own manifest.
  std::set<std::string> known_receipts() const;
  // See DataSource::CatchUp.
  const std::string& catch_up_error() const { return catch_up_error_; }
  // The file that was uploaded; "" if the service has no register.
  const std::string& register_path() const { return register_path_; }
  const StoredRegister& stored_register() const { return register_; }

 private:
  Upload(Repository repository, UploadOptions options, ScratchFolder scratch);

  absl::Status OpenSource();
  absl::Status CheckHistory();
  absl::Status CheckSuccession(Succession succession);
  absl::Status PutConflictRecords() const;
  std::string manifest() const;
  absl::Status PutManifest() const;
  absl::Status AddRegister();
  // Sets each file's checksum and object. Returns the new objects.
  absl::StatusOr<std::map<std::string, std::filesystem::path>> ChooseObjects();

  const Repository repository_;
  const UploadOptions options_;
  const ScratchFolder scratch_;
  Catalog catalog_;
  std::unique_ptr<DataSource> source_;
  std::string catch_up_error_;
  store::internal::ChainPlace present_;
  Ruling ruling_;
  FoundBackup next_;
  std::string register_path_;
  StoredRegister register_;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_UPLOAD_H_
