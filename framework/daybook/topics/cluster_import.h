#ifndef DAYBOOK_TOPICS_CLUSTER_IMPORT_H_
#define DAYBOOK_TOPICS_CLUSTER_IMPORT_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "daybook/app/app.h"
#include "daybook/app/settings.h"
#include "daybook/bus/bus.h"

namespace daybook::topics {

struct ClusterImport {
  std::string from;  // the data directory of a stopped service or instance, or a backup
  std::string journal;
  // Of the journal. 0: as many as the topic has. A new topic gets as many as `from` has, or 16 for a single log.
  std::size_t partitions = 0;
  int replication = 3;  // of a new topic
};

// Copies a log into the journal of a cluster (cluster/journal_import.h), and creates its topic if it is missing. The
// data directory in `settings` becomes that of the cluster's first instance. The journal starts a new timeline if
// `from` may lack acknowledged events: it is a backup, was restored or rolled back, or is a replica of another journal.
//
// Thread safety: a free function. Errors as cluster::ImportLogs; kFailedPrecondition, too, if a process uses `from`.
absl::Status ImportIntoCluster(const ClusterImport& import, const App& app, const app::Settings& settings,
                               bus::Bus& bus);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_CLUSTER_IMPORT_H_
