#include "daybook/erasure/internal/peers/peer_readers.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"

namespace daybook::erasure::internal {
namespace {

constexpr int kErasuresPerQuery = 2000;

}  // namespace

absl::Status LearnOfRewrites(PeerSurvey& peers, const std::vector<ErasureNote>& erasures, NotedExposures& exposures) {
  absl::Status obstacle;
  for (auto next = erasures.begin(); next != erasures.end();) {
    v1::ErasureQuery query;
    while (next != erasures.end() && query.rewrites_of_size() < kErasuresPerQuery) *query.add_rewrites_of() = *next++;
    const Survey survey = peers.Ask(query);
    obstacle.Update(survey.obstacle);
    for (const auto& [address, reply] : survey.replies) {
      for (int i = 0; i < std::min(reply.is_rewritten_size(), query.rewrites_of_size()); ++i) {
        if (reply.is_rewritten(i)) DAYBOOK_RETURN_IF_ERROR(exposures.SetRewritten(query.rewrites_of(i)));
      }
    }
  }
  return obstacle;
}

absl::Status PeerReaders::Refresh(const std::vector<ErasureNote>& erasures) {
  common_ = absl::OkStatus();
  obstacles_.clear();
  for (auto next = erasures.begin(); next != erasures.end() && common_.ok() && peers_.is_active();) {
    v1::ErasureQuery query;
    while (next != erasures.end() && query.readers_of_size() < kErasuresPerQuery) *query.add_readers_of() = *next++;
    DAYBOOK_RETURN_IF_ERROR(Ask(query));
  }
  return absl::OkStatus();
}

absl::Status PeerReaders::Ask(const v1::ErasureQuery& query) {
  const Survey survey = peers_.Ask(query);
  common_ = survey.obstacle;
  for (const auto& [address, reply] : survey.replies) {
    if (reply.readers_size() != query.readers_of_size()) return absl::DataLossError(address + " sent a short reply");
    for (int i = 0; i < reply.readers_size(); ++i) {
      DAYBOOK_RETURN_IF_ERROR(exposures_.Merge(query.readers_of(i), reply.readers(i).exposures()));
      if (reply.readers(i).obstacle().empty()) continue;
      obstacles_[Pack(PlaceOf(query.readers_of(i)))] =
          absl::UnavailableError(absl::StrCat("on the instance ", address, ", ", reply.readers(i).obstacle()));
    }
  }
  return absl::OkStatus();
}

absl::Status PeerReaders::Check(const ErasureNote& erasure) const {
  const auto found = obstacles_.find(Pack(PlaceOf(erasure)));
  return found == obstacles_.end() || !common_.ok() ? common_ : found->second;
}

}  // namespace daybook::erasure::internal
