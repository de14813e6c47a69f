#include "daybook/subscriptions/internal/hub.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "daybook/app/engine.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/v1/subscriptions.pb.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr std::size_t kNamesMax = 1024;
constexpr absl::Duration kIsolationPoll = absl::Milliseconds(200);

// Returns why subscribers should use another instance, or come back later.
absl::Status RefusalOf(const std::vector<runtime::Partition*>& partitions, const app::internal::PeerChannel* cluster) {
  if (absl::Status health = partitions.front()->health(); ReasonOf(health) == "INSTANCE_ISOLATED") return health;
  for (std::uint32_t i = 0; cluster != nullptr && i < partitions.size(); ++i) {
    if (absl::Status current = cluster->CheckCurrent(PartitionId(i)); ReasonOf(current) == "INSTANCE_ISOLATED")
      return current;
  }
  for (runtime::Partition* const partition : partitions)
    DAYBOOK_RETURN_IF_ERROR(store::CheckReachable(partition->store()));
  return absl::OkStatus();
}

double LagOf(const Progress& progress, const std::vector<runtime::Partition*>& partitions) {
  const std::uint64_t read = progress.load(std::memory_order_relaxed);
  std::uint64_t end = 0;
  for (runtime::Partition* const partition : partitions) end += partition->store().DurableWatermark().value();
  return end > read ? static_cast<double>(end - read) : 0.0;
}

}  // namespace

Hub::Hub(app::Engine& engine, observe::Metrics& metrics, const Presenter& present)
    : partitions_(engine.partitions()),
      cluster_(app::internal::EngineCore::Of(engine).peers()),
      metrics_(metrics),
      catalog_(app::internal::EngineCore::Of(engine).aggregates(), present),
      states_(&app::internal::EngineCore::Of(engine).rewrites()),
      scheduler_(catalog_, partitions_) {
  for (std::uint32_t i = 0; i < partitions_.size(); ++i) logs_.push_back(&engine.log(PartitionId(i)));
  metrics.AddCallback("subscribers", "Open subscriptions: gRPC streams and waiting HTTP requests", {},
                      [this] { return static_cast<double>(scheduler_.size()); });
  if (engine.is_shared())
    isolation_poll_.emplace(kIsolationPoll, [this] { scheduler_.Refuse(RefusalOf(partitions_, cluster_)); });
}

absl::StatusOr<PageReader> Hub::NewReader(const v1::FollowRequest& request) {
  if (!request.name().empty() && !IsSubscriberName(request.name())) {
    return BadParameter("name", absl::StrCat("expected ", kNameRule, "."));
  }
  if (isolation_poll_) DAYBOOK_RETURN_IF_ERROR(RefusalOf(partitions_, cluster_));
  DAYBOOK_ASSIGN_OR_RETURN(Filter filter, Filter::Parse(request, catalog_));
  DAYBOOK_ASSIGN_OR_RETURN(Cursor cursor, Cursor::Parse(request.after(), partitions_));
  std::shared_ptr<Progress> progress;
  if (!request.name().empty()) progress = Track({request.name(), filter.SliceText()});
  return PageReader(catalog_, states_, logs_, cluster_, std::move(filter), std::move(cursor), std::move(progress));
}

std::shared_ptr<Progress> Hub::Track(const Name& name) {
  const absl::MutexLock lock(&mu_);
  if (!lags_.contains(name) && lags_.size() == kNamesMax) {
    const auto age = [](const auto& entry) {  // connected subscribers are evicted last
      return std::pair(entry.second.progress.use_count() > 2, entry.second.last_used);
    };
    const auto oldest =
        std::min_element(lags_.begin(), lags_.end(), [&](const auto& a, const auto& b) { return age(a) < age(b); });
    metrics_.Remove(oldest->second.metric);
    lags_.erase(oldest);
  }
  Lag& lag = lags_[name];
  lag.last_used = ++uses_;
  if (lag.progress == nullptr) {
    lag.progress = std::make_shared<Progress>(0);
    lag.metric = metrics_.AddCallback("subscriber_lag_events",
                                      "Events between the log's end and the last page read for a named subscriber",
                                      {{"name", name.first}, {"slice", name.second}},
                                      [this, progress = lag.progress] { return LagOf(*progress, partitions_); });
  }
  return lag.progress;
}

absl::StatusOr<PageReader> Entrance::NewReader(const app::Caller& caller, const v1::FollowRequest& request) const {
  for (const std::string& role : roles) {
    if (caller.roles.Contains(role)) continue;
    return WithReason(absl::PermissionDeniedError(absl::StrCat("A subscriber needs the role \"", role, "\".")),
                      "ROLE_REQUIRED");
  }
  if (!caller.readable.IsAll()) {
    return WithReason(absl::PermissionDeniedError("The log holds the data of all clients, so a subscriber needs the "
                                                  "right to read all of them."),
                      "CLIENT_NOT_ALLOWED");
  }
  DAYBOOK_RETURN_IF_ERROR(hub.status());
  absl::StatusOr<PageReader> reader = (*hub)->NewReader(request);
  if (reader.ok()) reader->ExpireAt(MonotonicNow() + (caller.expires_at - ToAbslTime(Clock::System().Now())));
  return reader;
}

}  // namespace daybook::subscriptions::internal
