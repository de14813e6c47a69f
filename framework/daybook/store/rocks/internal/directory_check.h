#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_CHECK_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_CHECK_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/store/internal/model_mark.h"

// Compares the logs of a data directory, a checkpoint or a backup with what the rest of it recorded about them. A log
// that was rolled back or replaced passes all checks of its own files.
//
// Thread safety: free functions. No other process writes to the directory.
namespace daybook::store::internal {

// Names the stored read models that the service no longer has, one on each line. Most directories do not have it.
inline constexpr char kObsoleteModelsFile[] = "obsolete-models";
absl::Status WriteObsoleteModels(const std::string& directory, const std::set<std::string>& models);

struct DirectoryCheck {
  std::vector<std::string> conflicts;  // what each side has; empty if they agree
  std::string advice;                  // a safe next step, if there are conflicts
  bool is_replica = false;             // of a cluster, whose journal has every event
  bool models_are_ahead = false;       // of a replica's logs. They are not synced, so a power loss can cause this
};

// It writes nothing. A damaged store is no conflict: whoever reads it reports the damage.
// kFailedPrecondition: the history file is of a newer format.
absl::StatusOr<DirectoryCheck> CheckDirectory(const std::string& directory, std::vector<ModelMark> models);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_CHECK_H_
