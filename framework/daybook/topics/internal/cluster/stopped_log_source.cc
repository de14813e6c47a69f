#include "daybook/topics/internal/cluster/stopped_log_source.h"

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "daybook/base/status.h"

namespace daybook::topics::internal {
namespace {

class StoppedLogFeed final : public projection::EventFeed {
 public:
  explicit StoppedLogFeed(std::unique_ptr<store::EventCursor> events) : events_(std::move(events)) {}

  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits& limits,
                                                          absl::Duration timeout) override {
    texts_.clear();
    std::vector<store::EventView> batch;
    for (std::size_t bytes = 0; has_more_;) {
      DAYBOOK_ASSIGN_OR_RETURN(has_more_, events_->Next());
      if (!has_more_) break;
      store::EventView& event = batch.emplace_back(events_->event());
      for (std::string_view* const text : {&event.stream, &event.type, &event.envelope, &event.data}) {
        *text = texts_.emplace_back(*text);
        bytes += text->size();
      }
      if (event.index + 1 == event.count && (batch.size() >= limits.events_max || bytes >= limits.bytes_max)) break;
    }
    const absl::MutexLock lock(&mu_);
    if (batch.empty()) mu_.AwaitWithTimeout(absl::Condition(&is_cancelled_), timeout);
    if (is_cancelled_) return absl::CancelledError("the feed was cancelled");
    return batch;
  }

  std::string CursorAfter(std::size_t /*count*/) const override { return ""; }
  projection::Arrival ArrivalOf(std::size_t /*index*/) const override { return {}; }
  absl::Status waiting() const override { return absl::OkStatus(); }
  void Cancel() override {
    const absl::MutexLock lock(&mu_);
    is_cancelled_ = true;
  }

 private:
  const std::unique_ptr<store::EventCursor> events_;
  bool has_more_ = true;
  std::deque<std::string> texts_;  // of the last batch

  absl::Mutex mu_;
  bool is_cancelled_ ABSL_GUARDED_BY(mu_) = false;
};

class StoppedLogSource final : public projection::EventSource {
 public:
  explicit StoppedLogSource(const store::RocksEventReader& log) : log_(log) {}

  absl::StatusOr<std::unique_ptr<projection::EventFeed>> Open(const projection::FeedStart& start) override {
    return std::make_unique<StoppedLogFeed>(log_.ReadAll(start.after.Next()));
  }
  Position end() const override { return log_.end(); }

 private:
  const store::RocksEventReader& log_;
};

}  // namespace

std::unique_ptr<projection::EventSource> NewStoppedLogSource(const store::RocksEventReader& log) {
  return std::make_unique<StoppedLogSource>(log);
}

}  // namespace daybook::topics::internal
