#ifndef DAYBOOK_ENGINE_INTERNAL_STARTUP_SCRATCH_COPY_H_
#define DAYBOOK_ENGINE_INTERNAL_STARTUP_SCRATCH_COPY_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"

namespace daybook::app::internal {

// Makes a copy of a backup's stores that may be opened for writing, in a private folder below TMPDIR. Table files never
// change, so they are symbolic links and take no space. Returns its path; the folder is removed with the last pointer.
// kUnavailable: the copy cannot be made. Thread safety: from any thread.
absl::StatusOr<std::shared_ptr<const std::string>> MakeScratchCopy(const std::string& backup);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_STARTUP_SCRATCH_COPY_H_
