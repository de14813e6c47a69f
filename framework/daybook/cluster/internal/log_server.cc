#include "daybook/cluster/internal/log_server.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/algorithm/container.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"

namespace daybook::cluster::internal {
namespace {

constexpr std::uint64_t kExaminedEventsMax = 8192;  // for one page
constexpr std::uint64_t kPageBytesMax = 4 << 20;
constexpr std::uint32_t kBarrierWaitMsMax = 500;

// Fills one reply with events.
class PageWriter {
 public:
  PageWriter(store::EventStore& log, const v1::LogQuery& query, v1::LogReply& reply)
      : log_(log), query_(query), reply_(reply) {}

  absl::Status AddByType() {
    const store::BatchLimits limits = {
        query_.skipped_types().empty() ? std::min(query_.events_max(), kExaminedEventsMax) : kExaminedEventsMax,
        bytes_max(), &codec::IsPart};
    const auto reader = log_.Subscribe(Position(query_.after()).Next());
    DAYBOOK_ASSIGN_OR_RETURN(const auto events, reader->NextBatch(limits, absl::ZeroDuration()));
    const auto is_skipped = [this](const store::EventView& event) {
      return absl::c_linear_search(query_.skipped_types(), event.type);
    };
    for (auto first = events.begin(); first != events.end();) {
      const auto end = std::find_if(first + 1, events.end(), [](const auto& event) { return event.index == 0; });
      if (end == events.end() || !std::all_of(first, end, is_skipped)) {
        std::for_each(first, end, [this](const store::EventView& event) { Add(event); });
      }
      first = end;
    }
    return absl::OkStatus();
  }

  absl::Status AddByIndex(store::FeedIndex::Needed needed) {
    needed.events.push_back(needed.until);
    for (const Position position : needed.events) {
      if (position <= last_) continue;
      if (bytes_ >= bytes_max()) break;
      DAYBOOK_RETURN_IF_ERROR(AddCommandAt(position));
    }
    return absl::OkStatus();
  }

 private:
  std::uint64_t bytes_max() const { return std::clamp<std::uint64_t>(query_.bytes_max(), 1, kPageBytesMax); }

  absl::Status AddCommandAt(Position position) {
    while (true) {
      const auto reader = log_.Subscribe(position);
      DAYBOOK_ASSIGN_OR_RETURN(const auto events, reader->NextBatch({.events_max = 1}, absl::ZeroDuration()));
      if (events.empty()) return absl::UnavailableError("its replica is behind its read models");
      if (events.front().index == 0) {
        for (const store::EventView& event : events) Add(event);
        return absl::OkStatus();
      }
      position = Position(position.value() - events.front().index);
    }
  }

  void Add(const store::EventView& event) {
    v1::ReadAnswer::Event& sent = *reply_.add_events();
    sent.mutable_stream()->assign(event.stream);
    sent.set_revision(event.revision.value());
    sent.set_position(event.position.value());
    sent.set_index(event.index);
    sent.set_count(event.count);
    sent.mutable_type()->assign(event.type);
    sent.mutable_envelope()->assign(event.envelope);
    sent.mutable_data()->assign(event.data);
    bytes_ += event.envelope.size() + event.data.size();
    last_ = event.position;
  }

  store::EventStore& log_;
  const v1::LogQuery& query_;
  v1::LogReply& reply_;
  std::uint64_t bytes_ = 0;
  Position last_;
};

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
  barrier.set_ticket(query.barrier().session() == server.session ? query.barrier().ticket()
                                                                 : server.partitions[query.partition()]->AskForAll());
}

void AwaitBarrier(const HostedPartition& partition, absl::Duration deadline, v1::LogReply& reply) {
  while (!partition.HasArrived(reply.pending().ticket())) {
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
  PageWriter page(*replica, query, reply);
  DAYBOOK_RETURN_IF_ERROR(needed ? page.AddByIndex(*std::move(needed)) : page.AddByType());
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
