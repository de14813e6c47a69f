#include "daybook/topics/internal/query/checked_events.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/status.h"
#include "daybook/topics/internal/schemas_topic.h"

namespace daybook::topics::internal {
namespace {

// One verdict for all feeds. Thread safety: every method from any thread.
class SchemaVerdict {
 public:
  // A query service can start before the first writer, so a topic without schemas is read again at the first event.
  enum class Moment : std::uint8_t { kNever, kOpen, kFirstEvent };

  SchemaVerdict(app::internal::SchemaReader reader, bus::Bus& bus, std::string topic, const CommandServiceWatch* watch)
      : reader_(std::move(reader)), bus_(bus), topic_(std::move(topic)), watch_(watch) {}

  absl::Status At(Moment moment) {
    const absl::MutexLock lock(&mu_);
    if (verdict_.ok() && watch_ != nullptr) verdict_ = watch_->SchemaConflict();
    if (!verdict_.ok() || settled_until_ >= moment) return verdict_;
    DAYBOOK_ASSIGN_OR_RETURN(const app::internal::SchemaHistory writers, ReadSchemasTopic(bus_, topic_));
    settled_until_ = writers.empty() ? moment : Moment::kFirstEvent;
    verdict_ = app::internal::CheckAgainstWriters(reader_, writers, "the topic " + topic_);
    return verdict_;
  }

  // Fails once a writer has started with schemas that this program would misread. It never waits for the brokers.
  absl::Status SinceFirstEvent() const { return is_outdated_.HasBeenNotified() ? outdated_ : absl::OkStatus(); }

 private:
  void CheckLaterWriters() {
    if (is_outdated_.HasBeenNotified()) return;
    const absl::StatusOr<app::internal::SchemaHistory> writers = later_writers_.Poll();
    if (!writers.ok()) return;  // the feeds report an outage
    const absl::Status checked = app::internal::CheckAgainstWriters(reader_, *writers, "the topic " + topic_);
    if (checked.ok()) return;
    outdated_ = Annotate(checked, "the writers have changed, so rebuild this read model after you correct the program");
    is_outdated_.Notify();
  }

  const app::internal::SchemaReader reader_;
  bus::Bus& bus_;
  const std::string topic_;
  const CommandServiceWatch* const watch_;
  absl::Mutex mu_;
  Moment settled_until_ ABSL_GUARDED_BY(mu_) = Moment::kNever;
  absl::Status verdict_ ABSL_GUARDED_BY(mu_);
  SchemasTopicWatch later_writers_{bus_, topic_};
  absl::Status outdated_;  // constant once is_outdated_ is notified
  absl::Notification is_outdated_;
  daybook::internal::PeriodicTask poll_{absl::Seconds(1), [this] { CheckLaterWriters(); }};
};

class CheckedFeed final : public projection::EventFeed {
 public:
  CheckedFeed(std::unique_ptr<projection::EventFeed> inner, SchemaVerdict& verdict, bool has_passed)
      : inner_(std::move(inner)), verdict_(verdict), has_passed_(has_passed) {}

  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits& limits,
                                                          absl::Duration timeout) override {
    if (held_.empty()) {
      auto batch = inner_->NextBatch(limits, timeout);
      if (has_passed_ && batch.ok()) DAYBOOK_RETURN_IF_ERROR(verdict_.SinceFirstEvent());
      if (has_passed_ || !batch.ok() || batch->empty()) return batch;
      held_ = *std::move(batch);
    }
    const absl::Status checked = verdict_.At(SchemaVerdict::Moment::kFirstEvent);
    if (absl::IsUnavailable(checked)) {
      if (cancelled_.WaitForNotificationWithTimeout(timeout)) return absl::CancelledError("the feed was cancelled");
      return std::vector<store::EventView>();
    }
    DAYBOOK_RETURN_IF_ERROR(checked);
    DAYBOOK_RETURN_IF_ERROR(verdict_.SinceFirstEvent());
    has_passed_ = true;
    return std::exchange(held_, {});
  }
  std::string CursorAfter(std::size_t count) const override { return inner_->CursorAfter(count); }
  projection::Arrival ArrivalOf(std::size_t index) const override { return inner_->ArrivalOf(index); }
  absl::Status waiting() const override { return inner_->waiting(); }
  void Cancel() override {
    std::call_once(cancels_, [this] { cancelled_.Notify(); });
    inner_->Cancel();
  }

 private:
  const std::unique_ptr<projection::EventFeed> inner_;
  SchemaVerdict& verdict_;
  std::vector<store::EventView> held_;  // the first batch, until there is a verdict
  bool has_passed_;
  std::once_flag cancels_;
  absl::Notification cancelled_;
};

class CheckedSource final : public projection::EventSource {
 public:
  CheckedSource(projection::EventSource& inner, SchemaVerdict& verdict) : inner_(inner), verdict_(verdict) {}

  absl::StatusOr<std::unique_ptr<projection::EventFeed>> Open(const projection::FeedStart& start) override {
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<projection::EventFeed> feed, inner_.Open(start));
    const bool has_events = inner_.end() != Position();
    DAYBOOK_RETURN_IF_ERROR(
        verdict_.At(has_events ? SchemaVerdict::Moment::kFirstEvent : SchemaVerdict::Moment::kOpen));
    return std::make_unique<CheckedFeed>(std::move(feed), verdict_, has_events);
  }
  Position end() const override { return inner_.end(); }

 private:
  projection::EventSource& inner_;
  SchemaVerdict& verdict_;
};

}  // namespace

void CheckSchemasBeforeEvents(std::vector<projection::EventSource*>& sources, const app::internal::SchemaReader& reader,
                              bus::Bus& bus, const std::string& schemas_topic, const CommandServiceWatch* watch,
                              app::Host& host) {
  SchemaVerdict& verdict = host.Keep(std::make_unique<SchemaVerdict>(reader, bus, schemas_topic, watch));
  for (projection::EventSource*& source : sources)
    source = &host.Keep(std::make_unique<CheckedSource>(*source, verdict));
}

}  // namespace daybook::topics::internal
