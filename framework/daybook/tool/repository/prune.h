#ifndef DAYBOOK_TOOL_REPOSITORY_PRUNE_H_
#define DAYBOOK_TOOL_REPOSITORY_PRUNE_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/timestamp.h"
#include "daybook/tool/repository/repository.h"

namespace daybook::tool {

struct PruneOptions {
  absl::Duration keep_for;
  Timestamp now;
  std::string live_chain = {};  // the service's current chain, which may get more segments
};

// Removes the backups that no time within `keep_for` needs, and returns their number. It keeps the last consistent
// one. Buckets have no lock, so it also spares backups that were superseded within a day, and objects without a
// manifest for a week. It can be interrupted at any point. Thread safety: a free function.
absl::StatusOr<std::size_t> Prune(const Repository& repository, const PruneOptions& options);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_PRUNE_H_
