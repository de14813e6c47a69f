#include "daybook/erasure/internal/peers/cluster_progress.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/erasure/internal/sweep/readers.h"

namespace daybook::erasure::internal {
namespace {

constexpr absl::Duration kPeerSweepPoll = absl::Milliseconds(200);

std::string ObstacleText(const absl::Status& obstacle) { return ReplaceInvalidUtf8(std::string(obstacle.message())); }

v1::ErasureReply::Progress OwnProgress(const SweptLog& log) {
  while (true) {
    v1::ErasureReply::Progress progress;
    const std::uint64_t marks = log.list.sweep_marks();
    for (std::size_t i = 0; i < log.list.logs().size(); ++i) progress.add_known_until(log.list.known_until(i).value());
    if (log.replicas != nullptr) progress.set_obstacle(ObstacleText(log.replicas->Check()));
    log.list.VisitPending([&](const ErasureNote& note, const absl::Status& obstacle) {
      v1::ErasureReply::Pending& pending = *progress.add_pending();
      pending.set_place(Pack(PlaceOf(note)));
      pending.set_reason(ObstacleText(obstacle));
      pending.set_is_blocked(IsBlocked(obstacle));
      return true;
    });
    if (marks == log.list.sweep_marks()) return progress;  // otherwise the check has missed a newly swept erasure
  }
}

absl::Status DescribeReaders(const v1::ErasureQuery& query, const SweptLog& log, app::Host& host,
                             v1::ErasureReply& reply) {
  Readers readers(log.engine, host, log.resumed);
  DAYBOOK_RETURN_IF_ERROR(readers.Refresh());
  for (const ErasureNote& erasure : query.readers_of()) {
    v1::ErasureReply::Readers& found = *reply.add_readers();
    found.set_obstacle(log.list.IsKnown(erasure) ? ObstacleText(readers.CheckAll(erasure))
                                                 : "the erasing event has not arrived");
    DAYBOOK_ASSIGN_OR_RETURN(*found.mutable_exposures(), log.exposures.Read(erasure));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::ErasureReply> RespondTo(const v1::ErasureQuery& query, const SweptLog& log, Sweeper& sweeper,
                                           app::Host& host) {
  if (!sweeper.HasHostStarted()) return absl::UnavailableError("it is starting");
  v1::ErasureReply reply;
  if (query.wants_progress()) {
    *reply.mutable_progress() = OwnProgress(log);
    for (const auto& copy : app::internal::HostAccess(host).copies())
      reply.mutable_progress()->add_places(ReplaceInvalidUtf8(copy.place));
  }
  if (!query.readers_of().empty()) DAYBOOK_RETURN_IF_ERROR(DescribeReaders(query, log, host, reply));
  for (const ErasureNote& erasure : query.rewrites_of()) {
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ErasureExposures noted, log.exposures.Read(erasure));
    reply.add_is_rewritten(noted.is_rewritten() || log.list.IsSwept(erasure));  // without --copies, nothing is noted
  }
  const bool has_begun = query.starts_sweep() && sweeper.Request().ok();  // it may be off
  reply.set_is_sweeping(has_begun || sweeper.is_sweeping());
  return reply;
}

absl::StatusOr<SweepEnd> SweepCluster(const SweptLog& log, const SweepContext& context) {
  v1::ErasureQuery start;
  start.set_starts_sweep(true);
  log.peers.Ask(start);
  DAYBOOK_ASSIGN_OR_RETURN(const SweepEnd end, SweepLog(log, context));
  context.set_activity(kAwaitingPeers);
  const auto is_sweeping = [](const auto& reply) { return reply.second.is_sweeping(); };
  while (std::ranges::any_of(log.peers.Ask({}).replies, is_sweeping)) {
    if (daybook::internal::WaitForStop(context.stop, kPeerSweepPoll)) break;
  }
  return end;
}

ClusterProgress::ClusterProgress(const SweptLog& log) {
  v1::ErasureQuery query;
  query.set_wants_progress(true);
  const Survey survey = log.peers.Ask(query);
  obstacle_ = survey.obstacle;
  absent_ = survey.absent;
  Add("this instance", OwnProgress(log));
  for (const auto& [address, reply] : survey.replies) Add("the instance " + address, reply.progress());
}

void ClusterProgress::Add(const std::string& name, const v1::ErasureReply::Progress& progress) {
  if (!progress.obstacle().empty())
    obstacle_.Update(absl::UnavailableError(absl::StrCat("on ", name, ", ", progress.obstacle())));
  for (const std::string& place : progress.places()) places_.try_emplace(place, name);
  Instance& instance = instances_.emplace_back();
  instance.name = name;
  instance.known_until.assign(progress.known_until().begin(), progress.known_until().end());
  for (const auto& pending : progress.pending()) instance.pending[pending.place()] = pending;
}

absl::Status ClusterProgress::Check(const ErasureNote& erasure) const {
  DAYBOOK_RETURN_IF_ERROR(obstacle_);
  for (const auto& [name, known_until, pending] : instances_) {
    if (erasure.partition() >= known_until.size() || known_until[erasure.partition()] < erasure.position()) {
      return absl::UnavailableError(name + " has not seen the erasing event yet");
    }
    const auto found = pending.find(Pack(PlaceOf(erasure)));
    if (found == pending.end()) continue;
    const std::string& reason = found->second.reason();
    const std::string text =
        absl::StrCat(name, " has not swept it", reason.empty() ? " yet; see `daybook erasures` there" : ": ", reason);
    return found->second.is_blocked() ? absl::FailedPreconditionError(text) : absl::UnavailableError(text);
  }
  return absl::OkStatus();
}

}  // namespace daybook::erasure::internal
