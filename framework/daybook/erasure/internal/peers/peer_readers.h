#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_PEER_READERS_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_PEER_READERS_H_

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "daybook/erasure/internal/peers/noted_exposures.h"
#include "daybook/erasure/internal/peers/peer_survey.h"

namespace daybook::erasure::internal {

// Asks the instances which of these erasures are being rewritten anywhere, and notes that. kUnavailable: one is absent.
absl::Status LearnOfRewrites(PeerSurvey& peers, const std::vector<ErasureNote>& erasures, NotedExposures& exposures);

// Whether the other instances' readers have passed the erasing events. With --copies, they read this instance's
// replicas, and may need the original values to find their own copies. Thread safety: one thread at a time.
class PeerReaders {
 public:
  PeerReaders(PeerSurvey& peers, NotedExposures& exposures) : peers_(peers), exposures_(exposures) {}

  // Also notes the exposures that the peers know.
  absl::Status Refresh(const std::vector<ErasureNote>& erasures);

  // Precondition: the last Refresh had this erasure.
  absl::Status Check(const ErasureNote& erasure) const;

 private:
  absl::Status Ask(const v1::ErasureQuery& query);

  PeerSurvey& peers_;
  NotedExposures& exposures_;
  absl::Status common_;                              // the obstacle of all erasures
  std::map<std::uint64_t, absl::Status> obstacles_;  // by packed place
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_PEER_READERS_H_
