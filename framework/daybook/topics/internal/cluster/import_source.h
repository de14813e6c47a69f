#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_IMPORT_SOURCE_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_IMPORT_SOURCE_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/app.h"
#include "daybook/cluster/internal/journal_import.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/topics/internal/cluster/uncut_replicas.h"

namespace daybook::topics::internal {

// The logs of a backup, or of a stopped service, which cannot start while this lives. Thread safety: one thread.
struct ImportSource {
  static absl::StatusOr<ImportSource> Open(const std::string& from, UncutReplicas uncut);

  // Compares the program with the logs, and returns the options for copying them into so many partitions. This object
  // and the arguments outlive the result. kFailedPrecondition: the program would lose something.
  absl::StatusOr<cluster::ImportOptions> Prepare(const App& app, const app::Settings& settings, std::size_t partitions);
  // Gives a new log what the source requires of its operators. Call it after Prepare.
  absl::Status PassOnRequirements(store::EventStore& log) const;

  std::vector<std::shared_ptr<void>> locks;
  store::internal::StoredLogs stored;
  std::vector<const store::RocksEventReader*> readers;
  store::internal::ForkPlan fork;
  std::string erasure_register;
};

// Creates the folder `mark` in the new data directory of a copy, so that no service starts there until it is
// gone (store/internal/data_layout.h). A directory that has a log already is left as it is.
absl::Status MarkUnfinished(const std::string& data_dir, const char* mark);
// Makes the removal or renaming of a mark durable.
absl::Status SyncDataDirectory(const std::string& data_dir);

// Returns an aggregate that other aggregates' decisions use, and that has no PlacementOf; "" if there is none.
std::string UnplacedPartOf(const App& app);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_IMPORT_SOURCE_H_
