#include "daybook/cluster/internal/log_server.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/internal/page_writer.h"

namespace daybook::cluster::internal {
namespace {

constexpr std::uint64_t kExaminedEventsMax = 8192;  // for one page
constexpr std::uint32_t kBarrierWaitMsMax = 500;

std::shared_ptr<store::EventStore> ReplicaFor(const LogServer& server, const v1::LogQuery& query) {
  return query.partition() < server.partitions.size() ? server.partitions[query.partition()]->copy() : nullptr;
}

void BeginBarrier(const LogServer& server, const v1::LogQuery& query, v1::LogReply& reply) {
  if (!query.has_barrier() || daybook::internal::SeededBug("peer_skips_barrier")) return;
  const auto replica = ReplicaFor(server, query);
  if (replica != nullptr && query.events_max() > 0 && replica->DurableWatermark().value() > query.after()) return;
  v1::LogBarrier& barrier = *reply.mutable_pending();
  if (replica == nullptr) return;  // it stays pending, even if a replica arrives during this call
  barrier.set_session(server.session);
  barrier.set_ticket(query.barrier().session() == server.session
                         ? query.barrier().ticket()
                         : server.partitions[query.partition()]->RequestBarrier());
}

void AwaitBarrier(const HostedPartition& partition, absl::Duration deadline, v1::LogReply& reply) {
  while (!partition.HasReachedBarrier(reply.pending().ticket())) {
    if (MonotonicNow() >= deadline) return;
    daybook::internal::Sleep(absl::Milliseconds(2));  // a barrier can only be polled
  }
  reply.clear_pending();
}

absl::Status Respond(const LogServer& server, const std::string& callers_build, const v1::LogQuery& query,
                     v1::LogReply& reply) {
  const auto replica = ReplicaFor(server, query);
  if (replica == nullptr) return absl::UnavailableError("it has no replica");
  reply.set_end(replica->DurableWatermark().value());
  if (!query.input().empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> value, replica->FindInputPosition(query.input()));
    if (value) reply.set_input(*value);
  }
  if (query.events_max() == 0 || query.after() >= reply.end()) return absl::OkStatus();

  // Another build may route events differently.
  const bool shares_indexes = !server.stores.empty() && !server.build.empty() && callers_build == server.build;
  const auto index = shares_indexes ? server.stores[query.partition()]->FindIndex(query.index()) : nullptr;
  auto needed = index != nullptr ? index->NeededAfter(Position(query.after())) : std::nullopt;
  forwarding::LogPageWriter page(*replica, query.bytes_max(), *reply.mutable_events());
  const std::uint64_t examined =
      query.skipped_types().empty() ? std::min(query.events_max(), kExaminedEventsMax) : kExaminedEventsMax;
  DAYBOOK_RETURN_IF_ERROR(
      needed ? page.AddByIndex(*std::move(needed))
             : page.AddAfter(Position(query.after()), examined, absl::ZeroDuration(), query.skipped_types()));
  if (!reply.events().empty()) reply.set_end(std::max(reply.end(), reply.events().rbegin()->position()));
  return absl::OkStatus();
}

}  // namespace

void LogServer::Serve(const v1::LogQueries& request, v1::ReadAnswer& response) const {
  for (const v1::LogQuery& query : request.queries()) BeginBarrier(*this, query, *response.add_logs());
  const absl::Duration deadline =
      MonotonicNow() + absl::Milliseconds(std::min(request.barrier_wait_ms(), kBarrierWaitMsMax));
  for (int i = 0; i < request.queries_size(); ++i) {
    const v1::LogQuery& query = request.queries(i);
    v1::LogReply& reply = *response.mutable_logs(i);
    if (reply.pending().session() != 0) AwaitBarrier(*partitions[query.partition()], deadline, reply);
    const absl::Status status = Respond(*this, request.build(), query, reply);
    if (status.ok()) continue;
    reply.Clear();
    reply.set_code(static_cast<int>(absl::IsCancelled(status) ? absl::StatusCode::kUnavailable : status.code()));
    reply.set_error(std::string(status.message()));
  }
  response.set_now_us(clock->Now().micros());
}

}  // namespace daybook::cluster::internal
