#ifndef DAYBOOK_TOOL_REPOSITORY_FOLLOWER_H_
#define DAYBOOK_TOOL_REPOSITORY_FOLLOWER_H_

#include <functional>
#include <ostream>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/tool/repository/repository.h"
#include "daybook/tool/repository/upload.h"

namespace daybook::tool {

struct FollowOptions {
  std::string repository;
  Repository::IfEmpty if_empty = Repository::IfEmpty::kRefuse;
  UploadOptions upload = {};
  absl::Duration keep_for = absl::InfiniteDuration();
  absl::Duration base_every = absl::Hours(1);
  absl::Duration upload_every = absl::Seconds(4);
  bool retries_refusals = false;
};

// Backs up a service continuously until `should_stop` returns true, and then uploads its last commits. It retries
// every error except a BackupRefusal, and reports errors and base backups to `out`.
// kUnavailable: it has stopped, and knows of commits that cannot be restored.
//
// Thread safety: a free function. It calls `should_stop` from two threads.
// Invariants:
//   1. Nothing of a chain is uploaded before one of its checkpoints has passed the repository's checks.
//   2. The service learns that a commit is restorable only after this process has stored a base of its chain, and
//      every segment since that base. So a follower that was killed, or had another repository, leaves no doubt.
//   3. Base backups run on a second thread, and do not delay segments.
//   4. It lists the receipts before and after each segment. An unknown one pauses the uploads until a new checkpoint
//      has passed the checks. So of two followers that write at once, at least one notices the other.
absl::Status Follow(const FollowOptions& options, const std::function<bool()>& should_stop, std::ostream& out);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_FOLLOWER_H_
