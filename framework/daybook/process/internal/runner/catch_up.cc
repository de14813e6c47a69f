#include "daybook/process/internal/runner/catch_up.h"

#include <algorithm>
#include <cstddef>

#include "daybook/base/clock.h"

namespace daybook::process::internal {

LogPlaces EndsOf(const std::vector<runtime::Partition*>& logs) {
  LogPlaces ends;
  for (runtime::Partition* const log : logs) {
    ends.push_back({log->options().partition, log->store().DurableWatermark()});
  }
  return ends;
}

bool IsPast(const LogPlaces& places, const LogPlaces& others) {
  return std::all_of(others.begin(), others.end(), [&](const LogPlace& other) {
    return other.position == Position() || std::any_of(places.begin(), places.end(), [&](const LogPlace& place) {
             return place.partition == other.partition && place.position >= other.position;
           });
  });
}

void CatchUp::Begin() {
  constexpr absl::Duration kBarrierWait = absl::Seconds(5);
  overdue_at_ = MonotonicNow() + kBarrierWait;
  ends_.reset();
  asked_.clear();
  for (runtime::Partition* const log : *logs_) asked_.push_back(log->RequestBarrier());
}

const LogPlaces* CatchUp::Ends() {
  if (!has_begun()) return nullptr;
  if (ends_.has_value()) return &*ends_;
  for (std::size_t i = 0; i < asked_.size(); ++i) {
    const runtime::Partition& log = *(*logs_)[i];
    if (log.HasReachedBarrier(asked_[i]) || missing_->Has(log.options().partition)) continue;
    if (MonotonicNow() >= overdue_at_) missing_->NoteOverdue(i, asked_[i]);
    return nullptr;
  }
  ends_ = EndsOf(*logs_);
  return &*ends_;
}

}  // namespace daybook::process::internal
