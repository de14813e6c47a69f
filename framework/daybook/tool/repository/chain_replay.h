#ifndef DAYBOOK_TOOL_REPOSITORY_CHAIN_REPLAY_H_
#define DAYBOOK_TOOL_REPOSITORY_CHAIN_REPLAY_H_

#include <filesystem>
#include <map>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/internal/history.h"
#include "daybook/tool/repository/restore_plan.h"

// Reads the commits in segments. Thread safety: free functions.
namespace daybook::tool {

// Appends the plan's commits to the logs of its base, which is in `directory`. They are durable when this returns.
// Downloads go to `room`.
absl::Status ReplaySegments(const Repository& repository, const Listing& listing, const RestorePlan& plan,
                            const std::filesystem::path& directory, const std::filesystem::path& room);

// Returns the mark of the last event of each partition that has events in these commits.
absl::StatusOr<std::map<PartitionId, store::internal::LogMark>> LastMarksIn(std::string_view commits);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_CHAIN_REPLAY_H_
