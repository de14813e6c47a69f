#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_BACKUP_CATCH_UP_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_BACKUP_CATCH_UP_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/kafka/internal/kafka_bus.h"
#include "daybook/topics/internal/cluster/checkpoint_advance.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/cluster/replica_folders.h"

// An instance's replicas lag by different amounts, so a checkpoint of them can hold an effect without its cause.
// `daybook backup` therefore has the journal applied to the checkpoint, up to one instant.
namespace daybook::topics::internal {

// The instance outlives the result.
BackupSource BackupSourceOf(const cluster::Instance& instance, std::string journal, ReplicaFoldersOptions replicas,
                            bus::KafkaOptions kafka);

// Serves POST /checkpoints/{name}/catch_up until the host stops. With `peers`, it also gets the partitions that the
// checkpoint lacks.
void ServeBackupCatchUp(BackupSource instance, app::Host& host, const ClusterLog* peers = nullptr);

// Serves the backups of this instance and of its peers, and notes in the data directory whether it is partial.
absl::Status ServeClusterBackups(const BackupSource& instance, const app::Engine& engine, ClusterLog& peers,
                                 app::Host& host);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_BACKUP_CATCH_UP_H_
