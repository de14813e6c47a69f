#ifndef DAYBOOK_TOOL_REPOSITORY_PRUNE_H_
#define DAYBOOK_TOOL_REPOSITORY_PRUNE_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/tool/repository/repository.h"

namespace daybook::tool {

// Buckets have no lock, so a restore or a backup may still be using what has just been replaced.
inline constexpr absl::Duration kKeepForMin = absl::Hours(24);

struct Pruned {
  std::size_t removed = 0;
  std::string note = {};  // says why backups were kept although the clock calls them expired
};

// Removes the backups that no time within `keep_for` needs, by their ProvenAges. It keeps the last consistent one, the
// last base of the `present` chain, and for a week the objects without a manifest. It removes nothing while a
// conflict is open, because the real service's backups may be the old ones. It can be interrupted at any point.
// Thread safety: a free function.
absl::StatusOr<Pruned> Prune(const Repository& repository, absl::Duration keep_for,
                             const store::internal::ChainPlace& present);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_PRUNE_H_
