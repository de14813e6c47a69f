#ifndef DAYBOOK_TOOL_REPOSITORY_RESTORE_PLAN_H_
#define DAYBOOK_TOOL_REPOSITORY_RESTORE_PLAN_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/tool/repository/catalog.h"

// Chooses what to restore, from a catalog alone. Thread safety: free functions.
namespace daybook::tool {

struct RestorePlan {
  const FoundBackup* base = nullptr;  // belongs to the catalog
  std::vector<Segment> segments = {};
  Timestamp until = {};  // later commits are left out
  const Span* span = nullptr;
  std::vector<const Span*> earlier = {};  // the restored log must continue them
  bool is_time_doubtful = false;
};

// Without `before`, it plans the latest moment. With `chosen`, it considers only the span of that name. The result
// points into `spans`, which need Catalog::ReadChainEnds.
//   kNotFound             no backup covers that time; the message has the nearest times that can be restored
//   kFailedPrecondition   the operator must choose a span
//   kDataLoss             a segment or manifest is missing or damaged
absl::StatusOr<RestorePlan> PlanRestore(const Repository& repository, const Catalog& catalog,
                                        const std::vector<Span>& spans, std::optional<Timestamp> before,
                                        const std::string& chosen);

// Returns an error for each part of a chain that no segment has.
std::vector<absl::Status> FindHoles(const Repository& repository, const Catalog& catalog, const Span& span);

// Adds the way around a missing or damaged segment to its error. An outage needs none.
absl::Status WithLastReachable(const absl::Status& error, Timestamp reached);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_RESTORE_PLAN_H_
