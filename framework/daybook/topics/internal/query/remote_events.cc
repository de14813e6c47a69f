#include "daybook/topics/internal/query/remote_events.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/subscriptions/internal/catalog.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::topics::internal {
namespace {

// How soon a waiting feed notices a failover or its cancellation.
constexpr absl::Duration kRouteCheckInterval = absl::Milliseconds(100);

class RemoteEventSource final : public projection::EventSource {
 public:
  RemoteEventSource(const RemoteEventsOptions& options, CommandServiceWatch& watch)
      : options_(options), watch_(watch) {}

  absl::StatusOr<std::unique_ptr<projection::EventFeed>> Open(const projection::FeedStart& start) override;
  Position end() const override {
    const absl::MutexLock lock(&mu_);
    return end_;
  }

 private:
  class Feed;
  using Mark = store::internal::LogMark;
  using Route = CommandServiceWatch::Route;
  using Page = forwarding::PendingFetch;

  absl::StatusOr<Position> ReadEnd(const Mark& mark) const {
    DAYBOOK_ASSIGN_OR_RETURN(const Route route, watch_.EventsOf(options_.partition));
    if (options_.complete_at || route.loading.empty()) return watch_.Verify(route, options_.partition, {mark});
    return WithReason(absl::UnavailableError(absl::StrCat("the command side at ", route.address,
                                                          " does not have all data yet: ", route.loading)),
                      "FIRST_LOAD");
  }

  void RaiseEnd(Position end) {
    const absl::MutexLock lock(&mu_);
    end_ = std::max(end_, end);
  }

  std::shared_ptr<Page> PageAfter(const Route& route, const Mark& mark, const store::BatchLimits& limits) {
    const absl::MutexLock lock(&mu_);
    std::erase_if(pages_, [](const auto& entry) { return entry.second.expired(); });
    std::weak_ptr<Page>& shared = pages_[{route.address, mark.position, mark.tip}];
    std::shared_ptr<Page> page = shared.lock();
    if (page != nullptr) {
      const std::optional<absl::Status> ended = page->Wait(absl::ZeroDuration());
      if (!ended || (ended->ok() && !page->response().events().empty())) return page;
    }
    page = watch_.Fetch(route, options_.partition, {mark}, limits);
    shared = page;
    return page;
  }

  const RemoteEventsOptions options_;
  CommandServiceWatch& watch_;
  mutable absl::Mutex mu_;
  Position end_ ABSL_GUARDED_BY(mu_);
  std::map<std::tuple<std::string, Position, projection::LogTip>, std::weak_ptr<Page>> pages_ ABSL_GUARDED_BY(mu_);
};

class RemoteEventSource::Feed final : public projection::EventFeed {
 public:
  Feed(RemoteEventSource& source, const Mark& mark) : source_(source), mark_(mark) {}

  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits& limits,
                                                          absl::Duration timeout) override {
    delivered_.reset();
    const absl::Duration deadline = MonotonicNow() + timeout;
    do {
      if (cancelled_.HasBeenNotified()) return absl::CancelledError("the feed was cancelled");
      const absl::StatusOr<bool> has_events = Poll(limits, std::min(kRouteCheckInterval, deadline - MonotonicNow()));
      if (has_events.ok()) {
        if (*has_events) return Deliver();
        continue;
      }
      if (!absl::IsUnavailable(has_events.status())) return has_events.status();
      cancelled_.WaitForNotificationWithTimeout(std::min(backoff_.Next(), deadline - MonotonicNow()));
    } while (MonotonicNow() < deadline);
    return std::vector<store::EventView>();
  }

  std::string CursorAfter(std::size_t /*count*/) const override { return {}; }
  projection::Arrival ArrivalOf(std::size_t /*index*/) const override { return {}; }

  absl::Status waiting() const override {
    const absl::Status route = source_.watch_.EventsOf(source_.options_.partition).status();
    if (!route.ok()) return absl::UnavailableError(route.message());
    const absl::MutexLock lock(&mu_);
    return failing_since_ && MonotonicNow() - *failing_since_ > kFailoverTime ? last_error_ : absl::OkStatus();
  }

  void Cancel() override {
    const absl::MutexLock lock(&mu_);
    if (!cancelled_.HasBeenNotified()) cancelled_.Notify();
  }

 private:
  // Errors that end sooner do not affect readiness, so that a failover does not make all query services unready.
  static constexpr absl::Duration kFailoverTime = absl::Seconds(5);

  // Returns whether pending_ has events.
  absl::StatusOr<bool> Poll(const store::BatchLimits& limits, absl::Duration timeout) {
    const absl::StatusOr<Route> route = source_.watch_.EventsOf(source_.options_.partition);
    // A request in flight continues while there is no other instance, because a large page can delay the watch.
    if (!route.ok() && (pending_ == nullptr || !absl::IsUnavailable(route.status()))) return NoteResult(route.status());
    if (route.ok() && (pending_ == nullptr || route->address != address_)) {
      address_ = route->address;
      pending_ = source_.PageAfter(*route, mark_, limits);
    }
    const std::optional<absl::Status> ended = pending_->Wait(timeout);
    if (!ended) return false;
    const bool has_events = ended->ok() && !pending_->response().events().empty();
    if (!has_events) pending_.reset();
    DAYBOOK_RETURN_IF_ERROR(NoteResult(ended->ok() ? *ended : ExplainFetchError(address_, *ended)));
    backoff_.Reset();
    return has_events;
  }

  absl::Status NoteResult(const absl::Status& result) {
    const absl::MutexLock lock(&mu_);
    last_error_ = result;
    failing_since_ =
        absl::IsUnavailable(result) ? std::optional(failing_since_.value_or(MonotonicNow())) : std::nullopt;
    return result;
  }

  std::vector<store::EventView> Deliver() {
    delivered_ = std::exchange(pending_, nullptr);
    std::vector<store::EventView> events;
    for (const v1::ReadAnswer::Event& event : delivered_->response().events()) {
      std::string_view type = event.type();
      if (source_.options_.omits_process_events && subscriptions::internal::Catalog::IsProcessEvent(type)) {
        type = bus::kOmittedType;
      }
      events.push_back({event.stream(), Revision(event.revision()), Position(event.position()), event.index(),
                        event.count(), type, event.envelope(), event.data()});
    }
    mark_ = {events.back().position, projection::TipOf(events.back())};
    source_.watch_.NoteHeld(source_.options_.partition, {mark_});
    source_.RaiseEnd(Position(delivered_->response().end()));
    return events;
  }

  RemoteEventSource& source_;
  Mark mark_;            // of the last delivered event
  std::string address_;  // of pending_
  std::shared_ptr<Page> pending_;
  std::shared_ptr<Page> delivered_;
  daybook::internal::Backoff backoff_{absl::Milliseconds(20), absl::Milliseconds(250)};
  absl::Notification cancelled_;
  mutable absl::Mutex mu_;
  absl::Status last_error_ ABSL_GUARDED_BY(mu_);
  std::optional<absl::Duration> failing_since_ ABSL_GUARDED_BY(mu_);
};

absl::StatusOr<std::unique_ptr<projection::EventFeed>> RemoteEventSource::Open(const projection::FeedStart& start) {
  if (!start.cursor.empty()) {
    return absl::FailedPreconditionError(
        "it was built with --events_from=topics. Keep that setting, or use a new --data_dir");
  }
  const Mark mark = {start.after, start.tip};
  watch_.NoteHeld(options_.partition, {mark});
  absl::StatusOr<Position> log_end = ReadEnd(mark);
  if (absl::IsUnavailable(log_end.status()) && options_.complete_at && *options_.complete_at <= start.after) {
    log_end = *options_.complete_at;
  }
  DAYBOOK_RETURN_IF_ERROR(log_end.status());
  RaiseEnd(*log_end);
  return std::make_unique<Feed>(*this, mark);
}

}  // namespace

std::unique_ptr<projection::EventSource> NewRemoteEventSource(const RemoteEventsOptions& options,
                                                              CommandServiceWatch& watch) {
  return std::make_unique<RemoteEventSource>(options, watch);
}

}  // namespace daybook::topics::internal
