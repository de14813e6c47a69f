#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_CHECKPOINT_ADVANCE_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_CHECKPOINT_ADVANCE_H_

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/internal/cluster/replica_folders.h"

namespace daybook::topics::internal {

inline constexpr absl::Duration kBackupBrokerTimeout = absl::Seconds(10);

struct BackupSource {
  std::string journal;
  ReplicaFoldersOptions replicas;
  // Called for each backup. An error leaves the checkpoint as it is.
  std::function<absl::StatusOr<std::shared_ptr<bus::Bus>>()> connect;
  std::function<void(absl::Duration)> request_pause;
};

// Applies the journal to the replicas in `copy`, up to these offsets. It skips missing replicas. After an error, each
// one is still valid. Thread safety: one call at a time for each directory.
absl::Status AdvanceCheckpoint(const BackupSource& copy, const std::vector<bus::Offset>& ends, bus::Bus& bus,
                               const std::stop_token& stop);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_CHECKPOINT_ADVANCE_H_
