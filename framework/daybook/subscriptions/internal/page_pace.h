#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_PAGE_PACE_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_PAGE_PACE_H_

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/subscriptions/internal/page_reader.h"

namespace daybook::subscriptions::internal {

// Decides when an open stream sends a page that has no events: at its start, when it has caught up, and as a heartbeat.
// Thread safety: a value type.
class PagePace {
 public:
  bool IsEmptyPageDue(const PageReader& reader, PageReader::End end) const {
    return (is_first_ && reader.cursor().is_known()) || (end == PageReader::End::kCaughtUp && !was_caught_up_) ||
           MonotonicNow() >= heartbeat_at_;
  }
  void NoteSent(PageReader::End end) {
    is_first_ = false;
    was_caught_up_ = end == PageReader::End::kCaughtUp;
    heartbeat_at_ = MonotonicNow() + kHeartbeat;
  }

  bool is_first() const { return is_first_; }
  absl::Duration heartbeat_at() const { return heartbeat_at_; }

 private:
  static constexpr absl::Duration kHeartbeat = absl::Seconds(5);

  bool is_first_ = true;
  bool was_caught_up_ = false;
  absl::Duration heartbeat_at_ = MonotonicNow() + kHeartbeat;
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_PAGE_PACE_H_
