#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_IMPORT_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_IMPORT_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "daybook/app/app.h"
#include "daybook/app/settings.h"
#include "daybook/bus/internal/bus.h"

namespace daybook::topics {

struct ClusterImport {
  std::string from;  // the data directory of a stopped service or instance, or a backup
  std::string journal;
  // The journal's number of partitions. 0 keeps the number of an existing topic; a new topic then gets as many as
  // `from` has, or 16 for a single log, unless atomic commands use an aggregate without PlacementOf.
  std::size_t partitions = 0;
  int replication = 3;                // the replication factor of a new topic
  bool is_published = false;          // event topics hold the log's positions, so a single log stays one partition
  bool accepts_inconsistent = false;  // `from` may have replicas that are from different moments
};

// Copies a log into the journal of a cluster (cluster/internal/journal_import.h), and creates the journal topic if it
// is missing. The first instance of the cluster then uses the data directory in `settings`. The journal starts a new
// timeline if `from` may lack acknowledged events: if it is a backup, was restored or rolled back, or is a replica of
// another journal.
//
// Thread safety: a free function. Fails like cluster::ImportLogs, and with kFailedPrecondition if `from` is in use, or
// possibly inconsistent.
absl::Status ImportIntoCluster(const ClusterImport& import, const App& app, const app::Settings& settings,
                               bus::Bus& bus);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_IMPORT_H_
