#include "daybook/cluster/internal/moving_readers.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::cluster::internal {
namespace {

// Many cursors read a single event, so their pages begin small.
constexpr std::uint64_t kFirstCursorPage = 16;
constexpr std::uint64_t kCursorPageMax = 1024;
constexpr std::uint64_t kCursorPageBytes = 1 << 20;
constexpr absl::Duration kWhileDamaged = absl::Milliseconds(100);

store::EventView ViewOf(const v1::ReadAnswer::Event& event) {
  return {event.stream(),
          Revision(event.revision()),
          Position(event.position()),
          event.index(),
          event.count(),
          event.type(),
          event.envelope(),
          event.data()};
}

class PeerCursor final : public store::EventCursor {
 public:
  PeerCursor(std::shared_ptr<PeerLogs> logs, PartitionId partition, Position from)
      : logs_(std::move(logs)),
        partition_(partition),
        next_(std::max(from, Position(1))),
        end_(logs_->end(partition)) {}

  absl::StatusOr<bool> Next() override {
    if (page_ != nullptr && next_ > end_) return false;
    if (page_ == nullptr || next_.value() > page_->events().rbegin()->position()) {
      DAYBOOK_ASSIGN_OR_RETURN(LogPage page, ReadPage());
      if (page_ == nullptr) end_ = std::max(end_, Position(page->end()));
      page_ = std::move(page);
      if (page_->events().empty()) return false;
    }
    event_ = ViewOf(page_->events(static_cast<int>(next_.value() - page_->events(0).position())));
    next_ = next_.Next();
    return true;
  }

  const store::EventView& event() const override { return event_; }

 private:
  absl::StatusOr<LogPage> ReadPage() {
    if (LogPage recent = logs_->RecentPage(partition_, next_)) return recent;
    v1::LogQuery query;
    query.set_partition(partition_.value());
    query.set_after(next_.value() - 1);
    query.set_events_max(std::exchange(events_max_, kCursorPageMax));
    query.set_bytes_max(kCursorPageBytes);
    query.mutable_barrier();  // a peer that is behind must not make the log look shorter
    DAYBOOK_ASSIGN_OR_RETURN(LogPage page, logs_->Query(query));
    if (page->events().empty() && (page->has_pending() || next_ <= std::max(end_, Position(page->end())))) {
      return PartitionUnavailable(partition_, "its last known leader is behind the journal");
    }
    return page;
  }

  const std::shared_ptr<PeerLogs> logs_;
  const PartitionId partition_;
  Position next_;
  Position end_;
  std::uint64_t events_max_ = kFirstCursorPage;
  LogPage page_;
  store::EventView event_;
};

class MovingSubscription final : public store::Subscription {
 public:
  using Batch = std::vector<store::EventView>;

  MovingSubscription(std::shared_ptr<PeerLogs> logs, PartitionId partition, Position from, store::FeedFilter filter)
      : logs_(std::move(logs)),
        partition_(partition),
        filter_(std::move(filter)),
        next_(std::max(from, Position(1))),
        was_local_(logs_->replica(partition_) != nullptr) {}

  absl::StatusOr<Batch> NextBatch(const store::BatchLimits& limits, absl::Duration timeout) override {
    page_.reset();
    const absl::Duration deadline = MonotonicNow() + timeout;
    do {
      DAYBOOK_ASSIGN_OR_RETURN(store::Subscription* const local, OpenLocal());
      const bool has_moved = std::exchange(was_local_, local != nullptr) != (local != nullptr);
      if (has_moved && !filter_.model.empty()) break;  // a to-do list must add or drop its local rows
      absl::StatusOr<Batch> events = local != nullptr ? local->NextBatch(limits, timeout) : ReadPeer(limits, timeout);
      // An error would stop a read model, whereas other readers retry or have a caller.
      const bool awaits_replacement =
          !events.ok() && !filter_.model.empty() && ReasonOf(events.status()) == "REPLICA_DAMAGED";
      if (awaits_replacement) waker_->SleepAtMost(std::min(timeout, kWhileDamaged));
      if (awaits_replacement || absl::IsCancelled(events.status())) {  // closed, unless OpenLocal says otherwise
        const absl::MutexLock lock(&mu_);
        local_.reset();
      } else if (!events.ok() || !events->empty()) {
        if (events.ok()) next_ = events->back().position.Next();
        return events;
      }
      timeout = deadline - MonotonicNow();
    } while (timeout > absl::ZeroDuration());
    return Batch();
  }

  void Cancel() override {
    const absl::MutexLock lock(&mu_);
    is_cancelled_ = true;
    if (local_ != nullptr) local_->Cancel();
    waker_->Wake();
  }

 private:
  // Returns null if there is no replica.
  absl::StatusOr<store::Subscription*> OpenLocal() {
    const absl::MutexLock lock(&mu_);
    if (is_cancelled_) return absl::CancelledError("the subscription was cancelled");
    if (local_ != nullptr) return local_.get();
    if (const auto replica = logs_->replica(partition_)) {
      local_ = replica->Subscribe(next_);
      request_.reset();
    }
    return local_.get();
  }

  absl::StatusOr<Batch> ReadPeer(const store::BatchLimits& limits, absl::Duration timeout) {
    if (request_ == nullptr) RequestPage(limits);
    DAYBOOK_ASSIGN_OR_RETURN(page_, logs_->ResultOf(*request_));
    Batch events;
    if (page_ == nullptr) {
      waker_->SleepAtMost(timeout);
      return events;
    }
    request_.reset();
    events.reserve(static_cast<std::size_t>(page_->events_size()));
    for (const v1::ReadAnswer::Event& event : page_->events()) {
      events.push_back(ViewOf(event));
      if (!filter_.skips || seen_types_.contains(event.type())) continue;
      seen_types_.insert(event.type());
      if (filter_.skips(event.type())) skipped_types_.insert(event.type());
    }
    const bool has_backlog = events.back().position.value() < page_->end();
    due_ = has_backlog ? absl::ZeroDuration() : MonotonicNow() + filter_.interval;
    return events;
  }

  void RequestPage(const store::BatchLimits& limits) {
    request_ = std::make_shared<PageRequest>();
    v1::LogQuery& query = request_->query;
    query.set_partition(partition_.value());
    query.set_after(next_.value() - 1);
    query.set_events_max(std::max<std::size_t>(limits.events_max, 1));
    query.set_bytes_max(limits.bytes_max);
    for (const std::string& type : skipped_types_) query.add_skipped_types(type);
    query.set_index(filter_.index);
    request_->interval = filter_.interval;
    request_->due = due_;
    request_->waker = waker_;
    logs_->Request(request_);
  }

  const std::shared_ptr<PeerLogs> logs_;
  const PartitionId partition_;
  const store::FeedFilter filter_;
  const std::shared_ptr<daybook::internal::Waker> waker_ = std::make_shared<daybook::internal::Waker>();

  // The reader's thread only.
  Position next_;
  bool was_local_;
  absl::Duration due_;  // of the next request
  std::shared_ptr<PageRequest> request_;
  LogPage page_;  // holds the last batch
  std::set<std::string> seen_types_;
  std::set<std::string> skipped_types_;

  absl::Mutex mu_;
  bool is_cancelled_ ABSL_GUARDED_BY(mu_) = false;
  std::unique_ptr<store::Subscription> local_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

std::unique_ptr<store::EventCursor> NewPeerCursor(std::shared_ptr<PeerLogs> logs, PartitionId partition,
                                                  Position from) {
  return std::make_unique<PeerCursor>(std::move(logs), partition, from);
}

std::unique_ptr<store::Subscription> NewMovingSubscription(std::shared_ptr<PeerLogs> logs, PartitionId partition,
                                                           Position from, store::FeedFilter filter) {
  return std::make_unique<MovingSubscription>(std::move(logs), partition, from, std::move(filter));
}

}  // namespace daybook::cluster::internal
