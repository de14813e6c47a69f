#include "daybook/topics/internal/query/refilled_events.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/merged_log.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/topics/internal/query/remote_events.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::topics::internal {
namespace {

using bus::internal::LaneMark;

constexpr absl::Duration kRefillTimeout = absl::Seconds(5);
constexpr absl::Duration kRefillRetryDelay = absl::Milliseconds(250);
constexpr std::size_t kRefillTailRecords = 64;
constexpr char kRefillCause[] = "records have expired on the topics, so the events are read from the command side";

bool MayBeExpiry(const absl::Status& error) {
  return ReasonOf(error) == "OFFSET_OUT_OF_RANGE" || ReasonOf(error) == "EVENTS_MISSING";
}

class RefilledEventSource final : public projection::EventSource {
 public:
  RefilledEventSource(projection::EventSource& on_topics, bus::Bus& bus, const std::vector<std::string>& topics,
                      PartitionId partition, CommandServiceWatch& watch)
      : on_topics_(on_topics),
        bus_(bus),
        partition_(partition),
        watch_(watch),
        remote_(NewRemoteEventSource({partition, std::nullopt, /*omits_process_events=*/true}, watch)) {
    for (const std::string& topic : topics) {
      topics_.push_back({topic, bus::BusPartition(static_cast<std::int32_t>(partition.value()))});
    }
  }

  absl::StatusOr<std::unique_ptr<projection::EventFeed>> Open(const projection::FeedStart& start) override;
  Position end() const override { return std::max(on_topics_.end(), remote_->end()); }

 private:
  class Feed;
  struct Refill {
    std::vector<bus::OffsetRange> ranges;  // of topics_, when it began
    Position until;
  };

  absl::StatusOr<std::vector<bus::OffsetRange>> ReadRanges() const {
    DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<bus::Consumer> consumer, bus_.NewConsumer({.name = "tail"}));
    std::vector<bus::OffsetRange> ranges;
    for (const bus::TopicPartition& topic : topics_) {
      DAYBOOK_ASSIGN_OR_RETURN(ranges.emplace_back(), consumer->Offsets(topic, kRefillTimeout));
    }
    return ranges;
  }

  // Returns false for errors that the topics report better: a foreign cursor, or a missing topic or right.
  absl::StatusOr<bool> HasExpired(const projection::FeedStart& start) const {
    absl::StatusOr<std::vector<LaneMark>> marks = std::vector<LaneMark>();
    if (start.after != Position()) marks = bus::internal::DecodeMarks(start.cursor, partition_);
    if (!marks.ok()) return false;
    if (start.after != Position() && marks->empty()) return true;  // a refill was interrupted
    const absl::StatusOr<std::vector<bus::OffsetRange>> ranges = ReadRanges();
    if (absl::IsUnavailable(ranges.status())) return ranges.status();
    for (std::size_t i = 0; ranges.ok() && i < topics_.size(); ++i) {
      const auto is_its = [&](const LaneMark& mark) { return mark.partition == topics_[i]; };
      const auto mark = std::find_if(marks->begin(), marks->end(), is_its);
      if ((*ranges)[i].begin > (mark == marks->end() ? bus::Offset() : mark->next())) return true;
    }
    return false;
  }

  // Also checks that the command side has the topics' last events: it may be behind them, or have another log.
  absl::StatusOr<Refill> PlanRefill(const CommandServiceWatch::Route& route) const {
    absl::StatusOr<std::vector<bus::OffsetRange>> ranges = ReadRanges();
    if (!ranges.ok()) return absl::UnavailableError(ranges.status().message());
    HeldEvent last = {};
    for (const bus::TopicPartition& topic : topics_) {
      const absl::StatusOr<bus::RecordBatch> tail = bus::ReadTail(bus_, topic, kRefillTailRecords, kRefillTimeout);
      if (!tail.ok()) return absl::UnavailableError(tail.status().message());
      for (const bus::Record& record : tail->records()) {
        const absl::StatusOr<bus::EventRecord> event = bus::DecodeEvent(record);
        if (event.ok() && event->position > last.mark.position) last = {{event->position}, event->metadata.event_id};
      }
    }
    DAYBOOK_ASSIGN_OR_RETURN(const Position end, watch_.Verify(route, partition_, last));
    return Refill{*std::move(ranges), std::max(end, Position(1))};  // a bound needs a position
  }

  // Returns the tip that the command side has at `start`, if that is the same event. Errors as ExplainFetchError.
  absl::StatusOr<projection::LogTip> StoredTip(const CommandServiceWatch::Route& route,
                                               const projection::FeedStart& start) const {
    const absl::Status verified = watch_.Verify(route, partition_, {{start.after, start.tip}}).status();
    if (verified.ok()) return start.tip;
    if (!absl::IsFailedPrecondition(verified)) return verified;
    const auto fetch = watch_.Fetch(route, partition_, {{Position(start.after.value() - 1)}}, {.events_max = 1});
    const absl::Status fetched =
        fetch->Wait(kRefillTimeout).value_or(absl::DeadlineExceededError("it does not respond"));
    if (!fetched.ok()) return ExplainFetchError(route.address, fetched);
    if (fetch->response().events().empty()) return verified;
    const v1::ReadAnswer::Event& one = fetch->response().events(0);
    const store::EventView event = {one.stream(),
                                    Revision(one.revision()),
                                    Position(one.position()),
                                    one.index(),
                                    one.count(),
                                    one.type(),
                                    one.envelope(),
                                    one.data()};
    if (!bus::internal::HasTipOnTopics(event, start.tip)) return verified;
    return projection::TipOf(event);
  }

  // A cursor without marks says that the refill is incomplete.
  std::string CursorOf(const Refill& refill, Position position) const {
    std::vector<LaneMark> marks;
    for (std::size_t i = 0; position >= refill.until && i < topics_.size(); ++i) {
      marks.push_back(LaneMark::Bound(topics_[i], refill.ranges[i].end, position));
    }
    return bus::internal::EncodeMarks(marks);
  }

  projection::EventSource& on_topics_;
  bus::Bus& bus_;
  const PartitionId partition_;
  CommandServiceWatch& watch_;
  const std::unique_ptr<projection::EventSource> remote_;
  std::vector<bus::TopicPartition> topics_;
};

class RefilledEventSource::Feed final : public projection::EventFeed {
 public:
  Feed(RefilledEventSource& source, projection::FeedStart start) : source_(source), at_(std::move(start)) {}

  absl::Status Connect() {
    refill_.reset();
    absl::StatusOr<std::unique_ptr<projection::EventFeed>> opened = OpenEither();
    const absl::MutexLock lock(&mu_);
    unconnected_ = opened.status();
    DAYBOOK_ASSIGN_OR_RETURN(feed_, std::move(opened));
    if (is_cancelled_) feed_->Cancel();
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits& limits,
                                                          absl::Duration timeout) override {
    if (refill_ && at_.after >= refill_->until) Disconnect();
    if (feed_ == nullptr) {
      const absl::Status connected = Connect();
      if (absl::IsUnavailable(connected)) return Pause(timeout);
      DAYBOOK_RETURN_IF_ERROR(connected);
    }
    absl::StatusOr<std::vector<store::EventView>> events = feed_->NextBatch(limits, timeout);
    if (!events.ok() && !refill_ && IsExpiry(events.status())) {
      Disconnect();
      return std::vector<store::EventView>();
    }
    if (!events.ok() || events->empty()) return events;
    before_ = at_.after;
    at_ = {events->back().position, projection::TipOf(events->back()), CursorAfter(events->size())};
    return events;
  }

  std::string CursorAfter(std::size_t count) const override {
    return refill_ ? source_.CursorOf(*refill_, before_.Plus(count)) : feed_->CursorAfter(count);
  }
  projection::Arrival ArrivalOf(std::size_t index) const override { return feed_->ArrivalOf(index); }

  absl::Status waiting() const override {
    const absl::MutexLock lock(&mu_);
    return feed_ != nullptr ? feed_->waiting() : unconnected_;
  }

  void Cancel() override {
    const absl::MutexLock lock(&mu_);
    is_cancelled_ = true;
    if (feed_ != nullptr) feed_->Cancel();
  }

 private:
  // If the brokers do not respond, the next attempt finds out.
  bool IsExpiry(const absl::Status& error) const {
    return MayBeExpiry(error) && source_.HasExpired(at_).value_or(true);
  }

  absl::StatusOr<std::unique_ptr<projection::EventFeed>> OpenEither() {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_expired, source_.HasExpired(at_));
    if (!has_expired) return OpenTopics();
    auto opened = BeginRefill();
    if (!opened.ok()) return Annotate(opened.status(), kRefillCause);
    return opened;
  }

  absl::StatusOr<std::unique_ptr<projection::EventFeed>> OpenTopics() const {
    auto opened = source_.on_topics_.Open(at_);
    if (IsExpiry(opened.status())) return absl::UnavailableError("records have just expired on the topics");
    return opened;
  }

  absl::StatusOr<std::unique_ptr<projection::EventFeed>> BeginRefill() {
    DAYBOOK_ASSIGN_OR_RETURN(const CommandServiceWatch::Route route, source_.watch_.EventsOf(source_.partition_));
    DAYBOOK_ASSIGN_OR_RETURN(const projection::LogTip tip, source_.StoredTip(route, at_));
    DAYBOOK_ASSIGN_OR_RETURN(Refill refill, source_.PlanRefill(route));
    DAYBOOK_ASSIGN_OR_RETURN(auto remote, source_.remote_->Open({at_.after, tip, ""}));
    if (at_.after >= refill.until) {  // what has expired was no event, such as the marker of a transaction
      at_.cursor = source_.CursorOf(refill, at_.after);
      return OpenTopics();
    }
    Log(LogLevel::kInfo, kRefillCause,
        {{"partition", static_cast<std::int64_t>(source_.partition_.value())},
         {"events", static_cast<std::int64_t>(refill.until.value() - at_.after.value())}});
    refill_ = std::move(refill);
    return remote;
  }

  void Disconnect() {
    std::unique_ptr<projection::EventFeed> old;  // closing it takes a while
    const absl::MutexLock lock(&mu_);
    old.swap(feed_);
  }

  absl::StatusOr<std::vector<store::EventView>> Pause(absl::Duration timeout) {
    const absl::MutexLock lock(&mu_);
    if (mu_.AwaitWithTimeout(absl::Condition(&is_cancelled_), std::min(timeout, kRefillRetryDelay))) {
      return absl::CancelledError("the feed was cancelled");
    }
    return std::vector<store::EventView>();
  }

  RefilledEventSource& source_;

  // The reader's thread only.
  projection::FeedStart at_;      // after the last batch
  Position before_;               // the position before the last batch
  std::optional<Refill> refill_;  // set while feed_ reads from the command side

  mutable absl::Mutex mu_;
  std::unique_ptr<projection::EventFeed> feed_;  // changed only by the reader's thread, and under mu_
  absl::Status unconnected_ ABSL_GUARDED_BY(mu_);
  bool is_cancelled_ ABSL_GUARDED_BY(mu_) = false;
};

absl::StatusOr<std::unique_ptr<projection::EventFeed>> RefilledEventSource::Open(const projection::FeedStart& start) {
  auto feed = std::make_unique<Feed>(*this, start);
  DAYBOOK_RETURN_IF_ERROR(feed->Connect());
  return feed;
}

}  // namespace

std::unique_ptr<projection::EventSource> NewRefilledEventSource(projection::EventSource& on_topics, bus::Bus& bus,
                                                                const std::vector<std::string>& topics,
                                                                PartitionId partition, CommandServiceWatch& watch) {
  return std::make_unique<RefilledEventSource>(on_topics, bus, topics, partition, watch);
}

}  // namespace daybook::topics::internal
