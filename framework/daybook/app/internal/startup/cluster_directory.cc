#include "daybook/app/internal/startup/cluster_directory.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "daybook/app/data_directory.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::app::internal {
namespace {

absl::Status BelongsToCluster(const std::string& data_dir, const std::string& journal, std::size_t partitions) {
  return WithReason(
      absl::FailedPreconditionError(absl::StrCat(
          data_dir, " is a replica of the cluster with the journal ", journal,
          ", and writes without the cluster would never reach its other instances. Start the service with --cluster=",
          journal, ". To take this directory out of the cluster permanently, start it once with --leave_cluster",
          partitions > 1 ? absl::StrCat(" --partitions=", partitions) : "", " instead")),
      "CLUSTER_DIRECTORY");
}

}  // namespace

absl::Status CheckNotInCluster(const std::string& data_dir, std::span<const std::unique_ptr<store::EventStore>> logs) {
  for (const std::unique_ptr<store::EventStore>& log : logs) {
    if (log == nullptr) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto place, log->FindInputPosition(store::internal::kJournalSource));
    const std::optional<std::string> journal = place ? store::internal::JournalTopicOf(*place) : std::nullopt;
    if (journal) return BelongsToCluster(data_dir, *journal, logs.size());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> StandaloneLogsIn(const std::string& data_dir, std::size_t partitions) {
  absl::StatusOr<std::vector<std::string>> folders = EventLogsIn(data_dir, partitions);
  if (folders.ok()) return folders;
  const auto stored = store::internal::StoredLogs::Open(data_dir);
  if (stored.journal.empty()) return folders;
  return BelongsToCluster(data_dir, stored.journal, stored.logs.size());
}

}  // namespace daybook::app::internal
