#include "daybook/cluster/internal/peer_logs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kLeaderCheckInterval = absl::Milliseconds(100);
constexpr absl::Duration kEndPollInterval = absl::Milliseconds(250);
constexpr absl::Duration kIdlePollInterval = absl::Milliseconds(100);
// Once no peer's log has grown for so long, requests only join the polls for the ends.
constexpr absl::Duration kRestAfter = absl::Seconds(2);
constexpr absl::Duration kPollRetryDelay = absl::Milliseconds(100);
constexpr absl::Duration kPollTimeout = absl::Seconds(10);
constexpr absl::Duration kQueryTimeout = absl::Seconds(1);
constexpr std::uint32_t kPollBarrierWaitMs = 20;  // it delays the poll's pages
constexpr std::uint32_t kQueryBarrierWaitMs = 500;
constexpr std::uint64_t kPollBytesMax = 8 << 20;
constexpr absl::Duration kRecentPageLifetime = absl::Seconds(1);
constexpr std::size_t kRecentPagesMax = 8;

absl::Status ErrorOfReply(PartitionId partition, const v1::LogReply& reply) {
  const absl::Status status(static_cast<absl::StatusCode>(reply.code()), reply.error());
  if (absl::IsUnavailable(status)) return PartitionUnavailable(partition, "its last known leader cannot serve it");
  return Annotate(status, absl::StrCat("the leader of partition ", partition.value()));
}

}  // namespace

absl::Status PartitionUnavailable(PartitionId partition, absl::string_view cause) {
  const std::string message =
      absl::StrCat("Partition ", partition.value(), " is unavailable: this instance has no replica of it, and ", cause,
                   ". Try again later.");
  return WithRetryAfter(WithReason(absl::UnavailableError(message), "PARTITION_UNAVAILABLE"), absl::Seconds(1));
}

// One call to a peer. Its first queries ask for the ends, and the others for pages.
struct PeerLogs::Poll {
  struct End {
    std::uint64_t barriers = 0;  // those that pass with its reply
    bool is_expedited = false;
  };

  v1::LogQueries queries;
  std::vector<End> ends;
  std::vector<std::pair<std::shared_ptr<PageRequest>, std::size_t>> pages;  // each with the index of its query
};

PeerLogs::PeerLogs(Options options) : options_(std::move(options)), logs_(options_.leaders.size()) {
  watcher_ =
      daybook::internal::StartThread("peer-leaders", [this](const std::stop_token& stop) { WatchLeaders(stop); });
}

void PeerLogs::Stop() {
  std::jthread watcher;  // both are joined without the lock
  std::map<std::string, std::unique_ptr<Poller>> pollers;
  const absl::MutexLock lock(&mu_);
  is_stopped_ = true;
  watcher.swap(watcher_);
  pollers.swap(pollers_);
  for (const auto& [address, poller] : pollers) poller->thread.request_stop();
}

// --- Readers ---------------------------------------------------------------------------------------------------------

void PeerLogs::SetReplica(PartitionId partition, std::shared_ptr<store::EventStore> replica) {
  const absl::MutexLock lock(&mu_);
  PeerLog& log = logs_[partition.value()];
  if (log.replica != nullptr) {
    log.end = std::max(log.end, log.replica->DurableWatermark());
    log.heard_at = MonotonicNow();
  }
  log.replica.swap(replica);
  log.address.clear();
  for (const auto& waiting : log.requests) {
    if (const auto request = waiting.lock()) request->waker->Wake();
  }
}

std::shared_ptr<store::EventStore> PeerLogs::replica(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  return logs_[partition.value()].replica;
}

Position PeerLogs::end(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  const PeerLog& log = logs_[partition.value()];
  return log.replica == nullptr ? log.end : std::max(log.end, log.replica->DurableWatermark());
}

absl::Status PeerLogs::CheckReachable(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  const PeerLog& log = logs_[partition.value()];
  if (log.replica != nullptr || MonotonicNow() - log.heard_at < options_.failover_time) return absl::OkStatus();
  return absl::IsUnavailable(log.failure) ? log.failure : PartitionUnavailable(partition, "no leader has responded");
}

void PeerLogs::Expedite(PartitionId partition, Position position) {
  const absl::MutexLock lock(&mu_);
  PeerLog& log = logs_[partition.value()];
  if (log.replica != nullptr) return;
  if (position > log.end) log.is_expedited = true;
  log.awaited = std::max(log.awaited, std::min(position, log.end));
  Reschedule(log);
}

std::uint64_t PeerLogs::RequestBarrier(PartitionId partition) {
  const absl::MutexLock lock(&mu_);
  PeerLog& log = logs_[partition.value()];
  ++log.barriers_asked;
  Reschedule(log);
  return log.barriers_asked;
}

bool PeerLogs::HasReachedBarrier(PartitionId partition, std::uint64_t asked) const {
  const absl::ReaderMutexLock lock(&mu_);
  return logs_[partition.value()].barriers_passed >= asked;
}

void PeerLogs::Request(const std::shared_ptr<PageRequest>& request) {
  const absl::MutexLock lock(&mu_);
  PeerLog& log = logs_[request->query.partition()];
  std::erase_if(log.requests, [](const auto& one) { return one.expired(); });
  log.requests.push_back(request);
  if (log.replica != nullptr) request->waker->Wake();
  Reschedule(log);
}

absl::StatusOr<LogPage> PeerLogs::ResultOf(const PageRequest& request) const {
  const absl::ReaderMutexLock lock(&mu_);
  return request.result;
}

void PeerLogs::SetStandIn(PartitionId partition, std::string leader, std::string holder) {
  const absl::MutexLock lock(&mu_);
  logs_[partition.value()].absent_leader = std::move(leader);
  logs_[partition.value()].stand_in = std::move(holder);
}

std::string PeerLogs::SourceOf(PartitionId partition) const {
  const std::string leader = options_.leaders[partition.value()].address();
  const absl::ReaderMutexLock lock(&mu_);
  const PeerLog& log = logs_[partition.value()];
  return log.stand_in.empty() || leader != log.absent_leader ? leader : log.stand_in;
}

absl::Status PeerLogs::FailureAt(PartitionId partition, const std::string& address) const {
  const std::string leader = options_.leaders[partition.value()].address();
  const absl::ReaderMutexLock lock(&mu_);
  const PeerLog& log = logs_[partition.value()];
  if (address != leader && (log.address != address || log.end_at_address < log.end)) {
    return PartitionUnavailable(partition, "its leader does not respond, and the other holder is behind");
  }
  return log.address == address ? log.failure : absl::OkStatus();
}

// A poll of a frozen peer takes much longer to fail than a read. The next reply to a poll clears the failure.
void PeerLogs::NoteFailedRead(PartitionId partition) {
  const absl::Duration now = MonotonicNow();
  const absl::MutexLock lock(&mu_);
  const std::string& address = logs_[partition.value()].address;
  for (PartitionId other; !address.empty() && other.value() < logs_.size(); other = other.Next()) {
    PeerLog& log = logs_[other.value()];
    if (log.address != address || now - log.heard_at < kQueryTimeout) continue;
    log.failure.Update(PartitionUnavailable(other, "its leader does not respond"));
  }
}

forwarding::ReplicaLocation PeerLogs::ResponsiveLeader(PartitionId partition) {
  forwarding::ReplicaLocation place;
  place.address = [self = shared_from_this(), partition] {
    const std::string address = self->SourceOf(partition);
    return self->FailureAt(partition, address).ok() ? address : "";
  };
  place.is_wrong = [self = shared_from_this(), partition] {
    self->NoteFailedRead(partition);
    if (const auto& doubt = self->options_.leaders[partition.value()].is_wrong) doubt();
  };
  return place;
}

absl::StatusOr<LogPage> PeerLogs::Query(const v1::LogQuery& query) {
  const PartitionId partition(query.partition());
  const std::string address = SourceOf(partition);
  if (address.empty()) return PartitionUnavailable(partition, "its leader is not known");
  DAYBOOK_RETURN_IF_ERROR(FailureAt(partition, address));
  v1::LogQueries queries;
  *queries.add_queries() = query;
  queries.set_barrier_wait_ms(kQueryBarrierWaitMs);
  absl::StatusOr<LogPage> page = Call(address, std::move(queries), kQueryTimeout).front();
  if (!page.ok()) NoteFailedRead(partition);
  return page;
}

LogPage PeerLogs::RecentPage(PartitionId partition, Position position) const {
  const absl::Duration now = MonotonicNow();
  const absl::ReaderMutexLock lock(&mu_);
  for (const auto& [expiry, page] : logs_[partition.value()].recent) {
    const auto& events = page->events();
    if (now < expiry && events.begin()->position() <= position.value() &&
        position.value() <= events.rbegin()->position())
      return page;
  }
  return nullptr;
}

// --- Polling ---------------------------------------------------------------------------------------------------------

void PeerLogs::WatchLeaders(const std::stop_token& stop) {
  do {
    for (PartitionId partition; partition.value() < options_.leaders.size(); partition = partition.Next()) {
      NoteLeader(partition, SourceOf(partition));
    }
  } while (!daybook::internal::WaitForStop(stop, kLeaderCheckInterval));
}

void PeerLogs::NoteLeader(PartitionId partition, const std::string& address) {
  const absl::Duration now = MonotonicNow();
  const absl::Status reach = now - started_at_ < options_.failover_time ? absl::OkStatus() : CheckReachable(partition);
  const absl::MutexLock lock(&mu_);
  PeerLog& log = logs_[partition.value()];
  if (std::exchange(log.is_reported, !reach.ok()) == reach.ok()) {
    Log(reach.ok() ? LogLevel::kInfo : LogLevel::kWarning,
        reach.ok() ? "a partition can be read again" : "a partition cannot be read, so the work that needs it waits",
        {{"partition", static_cast<std::int64_t>(partition.value())},
         {"leader", address},
         {"error", std::string(reach.message())}});
  }
  std::erase_if(log.recent, [&](const auto& entry) { return entry.first <= now; });
  std::erase_if(pollers_, [](const auto& entry) { return entry.second->has_ended.load(); });
  if (is_stopped_ || log.replica != nullptr || address.empty()) return;
  if (log.address != address) {
    log.address = address;
    log.end_at_address = Position();
    log.failure = absl::OkStatus();
    log.due = now;
    Reschedule(log);
  }
  std::unique_ptr<Poller>& poller = pollers_[address];
  if (poller != nullptr) return;
  poller = std::make_unique<Poller>();
  poller->thread =
      daybook::internal::StartThread("peer-logs", [this, address, &own = *poller](const std::stop_token& stop) {
        RunPoller(address, own, stop);
        own.has_ended = true;
      });
}

absl::Duration PeerLogs::DueTime(const PeerLog& log) {
  if (!log.failure.ok()) return log.due;
  if (log.is_expedited || log.barriers_passed < log.barriers_asked) return absl::ZeroDuration();
  absl::Duration due = log.due;
  for (const auto& waiting : log.requests) {
    const auto request = waiting.lock();
    if (request == nullptr) continue;
    due = std::min(due, request->query.after() < log.awaited.value() ? absl::ZeroDuration() : request->due);
  }
  return due;
}

void PeerLogs::Reschedule(const PeerLog& log) {
  const auto poller = pollers_.find(log.address);
  if (poller != pollers_.end() && DueTime(log) < poller->second->wakes_at) poller->second->waker.Wake();
}

void PeerLogs::RunPoller(const std::string& address, Poller& poller, const std::stop_token& stop) {
  const std::stop_callback wake(stop, [&poller] { poller.waker.Wake(); });
  while (!stop.stop_requested()) {
    absl::Duration due = absl::InfiniteDuration();
    {
      const absl::MutexLock lock(&mu_);
      for (const PeerLog& log : logs_) {
        if (log.address == address) due = std::min(due, DueTime(log));
      }
      poller.wakes_at = due;
    }
    if (due == absl::InfiniteDuration()) return;  // the peer leads nothing that this instance lacks
    if (const absl::Duration wait = due - MonotonicNow(); wait > absl::ZeroDuration()) {
      poller.waker.SleepAtMost(wait);
    } else {
      Execute(address, PlanPoll(address));
    }
  }
}

PeerLogs::Poll PeerLogs::PlanPoll(const std::string& address) {
  const absl::Duration now = MonotonicNow();
  Poll poll;
  poll.queries.set_barrier_wait_ms(kPollBarrierWaitMs);
  const absl::MutexLock lock(&mu_);
  for (std::uint32_t partition = 0; partition < logs_.size(); ++partition) {
    PeerLog& log = logs_[partition];
    if (log.address != address) continue;
    v1::LogQuery& query = *poll.queries.add_queries();
    query.set_partition(partition);
    Poll::End& end = poll.ends.emplace_back();
    end.is_expedited = std::exchange(log.is_expedited, false);
    if (log.barriers_passed < log.barriers_asked) {
      *query.mutable_barrier() = log.pending.value_or(v1::LogBarrier());
      end.barriers = log.pending ? log.pending_covers : log.barriers_asked;
    }
    for (const auto& waiting : log.requests) {
      auto request = waiting.lock();
      if (request == nullptr) continue;
      // Requests that are nearly due join in, so that they stay in step.
      const bool is_due = request->due <= now + request->interval / 2 || request->query.after() < log.awaited.value();
      if (is_due || end.is_expedited || query.has_barrier()) poll.pages.emplace_back(std::move(request), 0);
    }
  }
  std::map<std::string, std::size_t> indexes;  // equal requests share a page
  for (auto& [request, index] : poll.pages) {
    const auto [found, is_new] = indexes.emplace(request->query.SerializeAsString(), poll.queries.queries_size());
    index = found->second;
    if (!is_new) continue;
    v1::LogQuery& query = *poll.queries.add_queries();
    query = request->query;
    query.set_bytes_max(std::min(query.bytes_max(), kPollBytesMax / poll.pages.size()));
  }
  return poll;
}

void PeerLogs::Execute(const std::string& address, const Poll& poll) {
  if (poll.ends.empty()) return;
  const std::vector<absl::StatusOr<LogPage>> replies = Call(address, poll.queries, kPollTimeout);
  const absl::MutexLock lock(&mu_);
  for (std::size_t i = 0; i < poll.ends.size(); ++i) {
    PeerLog& log = logs_[poll.queries.queries(static_cast<int>(i)).partition()];
    if (log.address != address) continue;
    log.failure = replies[i].status();
    log.due = MonotonicNow() + (replies[i].ok() ? kEndPollInterval : kPollRetryDelay);
    if (!replies[i].ok()) continue;
    const v1::LogReply& reply = **replies[i];
    const Poll::End& asked = poll.ends[i];
    if (asked.is_expedited || asked.barriers > 0) log.awaited = Position(reply.end());
    log.pending = reply.has_pending() ? std::optional(reply.pending()) : std::nullopt;
    log.pending_covers = asked.barriers;
    if (!reply.has_pending()) log.barriers_passed = std::max(log.barriers_passed, asked.barriers);
  }
  for (const auto& [request, index] : poll.pages) Complete(*request, replies[index]);
}

void PeerLogs::Complete(PageRequest& request, const absl::StatusOr<LogPage>& page) {
  PeerLog& log = logs_[request.query.partition()];
  if (page.ok() ? (*page)->events().empty() : absl::IsUnavailable(page.status())) {
    request.interval =
        std::max(request.interval, std::min(2 * request.interval + absl::Milliseconds(1), kIdlePollInterval));
    const absl::Duration now = MonotonicNow();
    const bool rests = page.ok() && now - grown_at_ > kRestAfter;
    request.due = now + (rests ? std::max(request.interval, kEndPollInterval) : request.interval);
    log.awaited = std::min(log.awaited, Position(request.query.after()));  // or it would spin on a peer that is behind
    return;
  }
  request.result = page;
  request.waker->Wake();
  std::erase_if(log.requests, [&](const auto& one) { return one.lock().get() == &request; });
}

std::vector<absl::StatusOr<LogPage>> PeerLogs::Call(const std::string& address, v1::LogQueries queries,
                                                    absl::Duration timeout) {
  v1::ReadRequest request;
  queries.set_build(options_.build);
  *request.mutable_logs() = std::move(queries);
  const absl::Duration begun = MonotonicNow();
  v1::ReadAnswer response;
  const absl::Status called = options_.call(address, request, timeout, response);

  std::vector<absl::StatusOr<LogPage>> results;
  for (int i = 0; i < request.logs().queries_size(); ++i) {
    const v1::LogQuery& query = request.logs().queries(i);
    const PartitionId partition(query.partition());
    const bool has_reply = called.ok() && i < response.logs_size();
    if (!has_reply || response.logs(i).code() != 0) {
      results.emplace_back(has_reply ? ErrorOfReply(partition, response.logs(i))
                                     : PartitionUnavailable(partition, "its leader does not respond"));
      const auto& doubt = options_.leaders[partition.value()].is_wrong;
      if (doubt) doubt();
      continue;
    }
    const auto page = std::make_shared<const v1::LogReply>(std::move(*response.mutable_logs(i)));
    results.emplace_back(page);
    const absl::MutexLock lock(&mu_);
    if (!is_stopped_ && options_.clock != nullptr) options_.clock->SetForward(Timestamp::FromMicros(response.now_us()));
    PeerLog& log = logs_[partition.value()];
    if (Position(page->end()) > log.end) grown_at_ = begun;
    log.end = std::max(log.end, Position(page->end()));
    if (log.address == address) log.end_at_address = std::max(log.end_at_address, Position(page->end()));
    log.heard_at = std::max(log.heard_at, begun);  // a delayed reply says nothing about the time since
    if (page->events().empty() || !query.skipped_types().empty() || !query.index().empty()) continue;
    log.recent.emplace_front(begun + kRecentPageLifetime, page);
    if (log.recent.size() > kRecentPagesMax) log.recent.pop_back();
  }
  return results;
}

}  // namespace daybook::cluster::internal
