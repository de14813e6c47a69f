#include "daybook/app/internal/startup/cluster_directory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/data_directory.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/store/internal/journal_input.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"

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

bool StoredLogs::has_data() const {
  const auto has_events = [](const std::optional<Position>& end) { return end > Position(); };
  return !journal.empty() || has_left_cluster || std::any_of(ends.begin(), ends.end(), has_events);
}

absl::StatusOr<StoredLogs> ReadStoredLogs(const std::string& data_dir) {
  StoredLogs stored;
  const std::size_t partitions = data_dir.empty() ? 0 : PartitionsIn(data_dir);
  if (partitions == 0) return stored;
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> folders, EventLogsIn(data_dir, partitions));
  for (const std::string& folder : folders) {
    std::optional<Position>& end = stored.ends.emplace_back();
    if (!HasLog({.path = data_dir}, folder)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto log, store::RocksEventReader::Open(absl::StrCat(data_dir, "/", folder)));
    end = log->end();
    DAYBOOK_ASSIGN_OR_RETURN(const store::StoredRows rows, log->CountRows());
    for (const store::InputPosition& input : rows.inputs) {
      if (input.source != store::internal::kJournalSource) continue;
      const std::optional<std::string> journal = store::internal::JournalTopicOf(input.value);
      stored.journal = journal.value_or(stored.journal);
      stored.has_left_cluster = stored.has_left_cluster || !journal;
    }
  }
  return stored;
}

absl::Status CheckLogsAreCurrent(const std::string& data_dir) {
  std::vector<store::internal::ModelMark> marks;
  if (const auto models = store::ReadRocksKeyValue(data_dir + "/read-models"); models.ok()) {
    DAYBOOK_ASSIGN_OR_RETURN(marks, projection::internal::ReadModelMarks(**models));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto check, store::internal::CheckDirectory(data_dir, std::move(marks)));
  if (check.conflicts.empty() || check.is_replica) return absl::OkStatus();
  return WithReason(absl::FailedPreconditionError(
                        absl::StrCat(data_dir, ": ", absl::StrJoin(check.conflicts, "; "), ". ", check.advice)),
                    "HISTORY_CONFLICT");
}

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
  const absl::StatusOr<StoredLogs> stored = ReadStoredLogs(data_dir);
  if (!stored.ok() || stored->journal.empty()) return folders;
  return BelongsToCluster(data_dir, stored->journal, stored->ends.size());
}

}  // namespace daybook::app::internal
