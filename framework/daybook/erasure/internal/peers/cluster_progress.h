#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_CLUSTER_PROGRESS_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_CLUSTER_PROGRESS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/erasure/internal/peers/peer_survey.h"
#include "daybook/erasure/internal/sweep/log_sweep.h"
#include "daybook/erasure/internal/sweep/sweeper.h"

namespace daybook::erasure::internal {

// Responds to another instance, or to this one. Thread safety: any thread.
absl::StatusOr<v1::ErasureReply> RespondTo(const v1::ErasureQuery& query, const SweptLog& log, Sweeper& sweeper,
                                           app::Host& host);

// Sweeps here and on all other instances, and waits for those that respond.
absl::StatusOr<SweepEnd> SweepCluster(const SweptLog& log, const SweepContext& context);

// What all instances had swept at one moment. Thread safety: const.
class ClusterProgress {
 public:
  // Asks the instances.
  explicit ClusterProgress(const SweptLog& log);

  // Returns OK only if every instance has swept the erasure. Errors as in ErasureList::SetObstacle.
  absl::Status Check(const ErasureNote& erasure) const;

  const std::vector<RosterEntry>& absent() const { return absent_; }
  // Returns the places with copies that the other instances know, each with the name of one of them.
  const std::map<std::string, std::string>& places() const { return places_; }

 private:
  struct Instance {
    std::string name;
    std::vector<std::uint64_t> known_until;
    std::map<std::uint64_t, v1::ErasureReply::Pending> pending;  // by place
  };

  void Add(const std::string& name, const v1::ErasureReply::Progress& progress);

  absl::Status obstacle_;  // of every erasure
  std::vector<RosterEntry> absent_;
  std::map<std::string, std::string> places_;
  std::vector<Instance> instances_;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_CLUSTER_PROGRESS_H_
