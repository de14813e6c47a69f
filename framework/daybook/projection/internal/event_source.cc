#include "daybook/projection/internal/event_source.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/projection/internal/log_source.h"
#include "daybook/store/internal/history.h"

namespace daybook::projection {
namespace {

class StoreEventFeed final : public EventFeed {
 public:
  explicit StoreEventFeed(std::unique_ptr<store::Subscription> subscription) : subscription_(std::move(subscription)) {}

  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits& limits,
                                                          absl::Duration timeout) override {
    return subscription_->NextBatch({limits.events_max, limits.bytes_max, &codec::IsPart}, timeout);
  }
  std::string CursorAfter(std::size_t) const override { return {}; }  // the position says it all
  Arrival ArrivalOf(std::size_t) const override { return {}; }
  absl::Status waiting() const override { return absl::OkStatus(); }
  void Cancel() override { subscription_->Cancel(); }

 private:
  const std::unique_ptr<store::Subscription> subscription_;
};

absl::Status CheckLogHolds(store::EventStore& store, const FeedStart& start) {
  if (start.after == Position(0)) return absl::OkStatus();
  const auto refuse = [](const std::string& why) {
    return absl::FailedPreconditionError(absl::StrCat(
        why, ". `daybook promote` keeps the read models in another folder, and lets the service build them again"));
  };
  if (!start.cursor.empty()) return refuse("it was built from topics, not from this log");
  DAYBOOK_ASSIGN_OR_RETURN(const auto lineage, store::internal::LineageOf(store, {start.after, start.tip}));
  if (lineage == store::internal::Lineage::kContinues) return absl::OkStatus();
  if (lineage == store::internal::Lineage::kBehind) {
    return refuse(absl::StrCat("it is at position ", start.after.value(), ", but the log ends at ",
                               store.DurableWatermark().value(),
                               ": it is newer than the log, which may have been restored from a backup"));
  }
  return refuse(absl::StrCat("it was built from another log: the event at position ", start.after.value(),
                             " is not the one that it holds"));
}

}  // namespace

LogTip TipOf(const store::EventView& event) { return store::internal::TipOf(event); }

absl::StatusOr<std::unique_ptr<EventFeed>> StoreEventSource::Open(const FeedStart& start) {
  DAYBOOK_RETURN_IF_ERROR(CheckLogHolds(store_, start));
  return std::make_unique<StoreEventFeed>(store_.Subscribe(start.after.Next()));
}

absl::Status internal::LogSource::Check(const FeedStart& start) const {
  DAYBOOK_RETURN_IF_ERROR(store::CheckReachable(log_));  // until then, its end is unknown
  return CheckLogHolds(log_, start);
}

std::unique_ptr<EventFeed> internal::LogSource::Follow(Position after, store::FeedFilter filter) const {
  if (movable_ == nullptr) return std::make_unique<StoreEventFeed>(log_.Subscribe(after.Next()));
  const std::string model = filter.model;
  std::unique_ptr<store::Subscription> events = movable_->SubscribeTo(after.Next(), std::move(filter));
  if (const auto& wrap = movable_->model_feed_wrapper()) events = wrap(model, after.Next(), std::move(events));
  return std::make_unique<StoreEventFeed>(std::move(events));
}

}  // namespace daybook::projection
