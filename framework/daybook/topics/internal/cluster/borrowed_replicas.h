#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_BORROWED_REPLICAS_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_BORROWED_REPLICAS_H_

#include <boost/json/array.hpp>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/host.h"
#include "daybook/app/long_reads.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::topics::internal {

// Completes the checkpoints of an instance with --copies, for backups. The peers keep checkpoints of the missing
// partitions for as long as the local one exists. Their files pass through memory to `daybook backup`.
//
// Thread safety: Start as app::Host; everything else from any thread.
// Invariant: only a caller who can read the local checkpoint, and thus its ticket, gets these files.
class BorrowedReplicas {
 public:
  // Serves POST /checkpoints/{name}/peer_file. The host owns the result.
  static BorrowedReplicas& Start(const ClusterLog& peers, app::Host& host);

  // Returns false if the checkpoint lacks nothing. kUnavailable names the partitions that no peer has.
  // A failed replica is used only if no peer has a sound one.
  absl::StatusOr<bool> Borrow(const std::string& checkpoint) ABSL_LOCKS_EXCLUDED(mu_);

  // Advances the peers' checkpoints, and returns their files. It updates `reached` if one stays behind.
  absl::StatusOr<boost::json::array> Advance(const std::string& checkpoint, const std::vector<bus::Offset>& ends,
                                             absl::Status& reached) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Backup {
    std::string lease;
    std::string ticket;
    std::set<std::string> asked = {};  // the peers that may have the lease
    std::set<std::string> lenders = {};
    std::map<std::string, std::string> files = {};  // each with its lender
  };

  explicit BorrowedReplicas(const ClusterLog& peers) : peers_(peers) {}

  // Returns the responses by address. kUnavailable names every peer that has failed.
  absl::StatusOr<std::map<std::string, v1::BackupResponse>> Ask(const std::set<std::string>& addresses,
                                                                const v1::BackupRequest& request,
                                                                absl::Duration timeout) const;
  absl::StatusOr<std::string> Register(const std::string& checkpoint, const std::set<std::string>& peers)
      ABSL_LOCKS_EXCLUDED(mu_);
  absl::StatusOr<std::string> ReadPiece(const http::Request& request) ABSL_LOCKS_EXCLUDED(mu_);
  void RenewOrRelease() ABSL_LOCKS_EXCLUDED(mu_);

  const ClusterLog& peers_;
  std::stop_source stop_;
  absl::Mutex mu_;
  std::map<std::string, Backup> backups_ ABSL_GUARDED_BY(mu_);  // by the path of the checkpoint
  app::LongReads reads_;
  std::optional<daybook::internal::PeriodicTask> renewer_;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_BORROWED_REPLICAS_H_
