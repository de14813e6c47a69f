#ifndef DAYBOOK_TOOL_REPOSITORY_FORKS_H_
#define DAYBOOK_TOOL_REPOSITORY_FORKS_H_

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/tool/repository/catalog.h"

// A copy of a data directory has the same timeline as its original, and at first looks like a restart of it. Their
// events tell them apart: one log must continue all spans of a timeline, except those that an operator has superseded.
// The spans need Catalog::ReadChainEnds. Thread safety: free functions.
namespace daybook::tool {

// How a new backup relates to the spans of a repository.
struct Succession {
  Rival rival;
  const Span* rival_span = nullptr;
  bool is_behind = false;               // it lacks events, but none of its own contradicts them
  std::vector<std::string> superseded;  // BackupList::supersedes, if the backup wins
  std::vector<FoundBackup> others;      // the backups that are neither rivals nor superseded
};

// The logs of `next` are in its path. The result points into `spans`, which is not empty.
absl::StatusOr<Succession> FindSuccession(const FoundBackup& next, const std::vector<Span>& spans);

// Returns the last of these spans that the logs in the backup's path do not continue, or null.
absl::StatusOr<const Span*> FindUncontinued(const FoundBackup& backup, const std::vector<const Span*>& spans);

// The kFailedPrecondition of a restore that would have to choose.
absl::Status TwoHistories(const Repository& repository, const Span& one, const Span& other);

// The same if a conflict disputes `span`, which is one of `spans`.
absl::Status OpenConflict(const Repository& repository, const Conflict& conflict, const std::vector<Span>& spans,
                          const Span& span);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_FORKS_H_
