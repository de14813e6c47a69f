#include "mongo_outbox/sidecar.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <thread>

#include "absl/strings/str_format.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/admin_protection.h"
#include "daybook/app/host.h"
#include "daybook/app/message_json.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/observe/program.h"
#include "daybook/topics/client.h"
#include "mongo_outbox/capture.h"
#include "mongo_outbox/problems.h"
#include "mongo_outbox/publisher.h"

namespace mongo_outbox {
namespace {

namespace bus = daybook::bus;
using daybook::MonotonicNow;

constexpr absl::Duration kRetryDelay = absl::Milliseconds(500);
constexpr absl::Duration kSendRetryDelay = absl::Milliseconds(10);
constexpr absl::Duration kPollInterval = absl::Milliseconds(100);
// After a short read, capture waits for more changes, so that a busy writer does not cause one batch per write.
constexpr absl::Duration kLinger = absl::Milliseconds(20);

double SecondsSince(daybook::Timestamp time) {
  return std::max(0.0, static_cast<double>(daybook::Clock::System().Now().micros() - time.micros()) / 1e6);
}

// The age of the oldest pending event. It keeps growing while the publisher is stuck.
class PendingAge {
 public:
  void Set(daybook::Timestamp time) { since_us_ = time.micros(); }
  void SetIfIdle(daybook::Timestamp time) {
    std::int64_t idle = 0;
    since_us_.compare_exchange_strong(idle, time.micros());
  }
  explicit operator double() const {
    const std::int64_t since_us = since_us_;
    return since_us == 0 ? 0 : SecondsSince(daybook::Timestamp::FromMicros(since_us));
  }

 private:
  std::atomic<std::int64_t> since_us_ = 0;
};

// The calling thread follows the election and publishes. A second thread captures. That one continues until another
// instance fences it, so the outbox keeps filling while Kafka is down and nobody leads.
class Sidecar {
 public:
  Sidecar(const Settings& settings, bus::Bus& bus, daybook::app::Host& host, daybook::observe::ShutdownSignal& shutdown)
      : settings_(settings),
        bus_(bus),
        health_(host.health()),
        shutdown_(shutdown),
        problems_(health_),
        outbox_(settings_) {
    const auto expose = [&host](const std::string& name, const char* help, const auto& value) {
      host.metrics().AddCallback(name, help, {}, [&value] { return static_cast<double>(value); });
      host.AddStatus(name.substr(name.find('_') + 1),
                     [&value] { return absl::StrFormat("%.15g", static_cast<double>(value)); });
    };
    expose("mongo_leader", "1 if this instance is the leader", is_leader_);
    expose("mongo_captured_events_total", "Changes stored in the outbox", captured_);
    expose("mongo_published_events_total", "Events committed to Kafka", published_);
    expose("mongo_dead_letters_total", "Dead letters committed to Kafka", dead_letters_);
    expose("mongo_capture_lag_seconds", "Age of the last change when it was stored; 0 when idle", capture_lag_);
    expose("mongo_publish_lag_seconds", "Age of the oldest pending live batch; 0 when idle", publish_lag_);
    expose("mongo_problems", "Problems that delay events; /readyz?verbose lists them", problems_);
    host.AddStatus("collection", [&settings] { return daybook::app::QuotedJson(settings.collection.ToString()); });
    health_.Set("publish", absl::UnavailableError("connecting to Kafka and MongoDB"));
  }

  absl::Status Run() {
    for (absl::Status joined = Join(); !joined.ok(); joined = Join()) {
      if (!absl::IsUnavailable(joined) && !absl::IsAlreadyExists(joined)) return joined;
      // Once the position is stored, changes wait in the oplog.
      const absl::StatusOr<Feed> live = outbox_.ReadFeed(kLiveFeed);
      const bool can_wait = absl::IsUnavailable(joined) && live.ok() && live->number > 0;
      problems_.Note("publish", joined);
      health_.Set("publish", can_wait ? absl::OkStatus() : joined);
      if (shutdown_.WaitFor(kRetryDelay)) return absl::OkStatus();
    }
    const std::jthread capture([this](const std::stop_token& stop) { Capture(stop); });
    bool is_drained = false;
    while (!shutdown_.raised()) {
      const absl::Status ended = AwaitCapture(is_drained ? kPollInterval : absl::ZeroDuration());
      const absl::StatusOr<bool> drained = PublishIfLeader();
      problems_.Check("publish", drained.status());
      is_drained = drained.value_or(false);
      if (is_drained && !ended.ok()) return ended;
      if (drained.ok()) continue;
      publisher_.reset();
      shutdown_.WaitFor(kRetryDelay);
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Join() {
    const bus::TopicSpec letters{.topic = bus::DeadLetterTopic(settings_.dead_letter_prefix()), .replication = 0};
    DAYBOOK_RETURN_IF_ERROR(PrepareTopic(settings_, bus_, settings_.topic));
    DAYBOOK_RETURN_IF_ERROR(bus::EnsureTopics(bus_.admin(), {&letters, 1}, absl::Seconds(10)));
    DAYBOOK_ASSIGN_OR_RETURN(const Feed live, OpenLiveFeed(settings_, outbox_, bus_));
    group_ = std::string(kProgram) + "." + live.id;
    return FollowFormat();
  }

  // Takes part in the election only while the outbox has this instance's format.
  absl::Status FollowFormat() {
    DAYBOOK_ASSIGN_OR_RETURN(const Feed live, outbox_.ReadFeed(kLiveFeed));
    if (live.format != settings_.format.ToString()) {
      problems_.Note("format",
                     absl::FailedPreconditionError("this instance is outdated, and does not capture. Restart it with " +
                                                   live.format + ", or once with --revert_format"));
      is_leader_ = false;
      publisher_.reset();
      membership_.reset();
      return absl::OkStatus();
    }
    problems_.Note("format", absl::OkStatus());
    if (membership_) return absl::OkStatus();
    // The dead-letter topic doubles as the election's topic: the owner of its first partition leads.
    DAYBOOK_ASSIGN_OR_RETURN(membership_, bus_.Join({.group = group_,
                                                     .topics = {bus::DeadLetterTopic(settings_.dead_letter_prefix())},
                                                     .session_timeout = settings_.session_timeout,
                                                     .heartbeat_interval = settings_.session_timeout / 6}));
    return absl::OkStatus();
  }

  absl::Status FollowElection() {
    DAYBOOK_ASSIGN_OR_RETURN(const auto change, membership_->Poll(absl::ZeroDuration()));
    if (change) {
      publisher_.reset();
      is_leader_ = !membership_->owned().empty();
      daybook::Log(daybook::LogLevel::kInfo, is_leader_ ? "leading" : "standing by");
    }
    return absl::OkStatus();
  }

  absl::Status Pause() {
    return shutdown_.WaitFor(kSendRetryDelay) ? absl::CancelledError("the sidecar is stopping") : absl::OkStatus();
  }

  // Returns whether there was nothing to publish.
  absl::StatusOr<bool> PublishIfLeader() {
    if (membership_) DAYBOOK_RETURN_IF_ERROR(FollowElection());
    if (MonotonicNow() >= next_refresh_) DAYBOOK_RETURN_IF_ERROR(Refresh());
    if (!is_leader_) return true;
    if (!publisher_)
      DAYBOOK_RETURN_IF_ERROR(publisher_.emplace(settings_, bus_, [this] { return Pause(); }).Init(group_));
    bool is_drained = true;
    for (const std::string& feed : feeds_) {
      DAYBOOK_ASSIGN_OR_RETURN(const Document batches, outbox_.ReadPending(feed));
      if (feed == kLiveFeed) publish_lag_.Set(batches.count() == 0 ? daybook::Timestamp() : batches["0.until"].time());
      if (batches.count() == 0) continue;
      is_drained = false;
      DAYBOOK_ASSIGN_OR_RETURN(const Publisher::Counts sent, publisher_->Publish(batches));
      published_ += sent.events;
      dead_letters_ += sent.dead_letters;
      DAYBOOK_RETURN_IF_ERROR(outbox_.MarkSent(batches));
    }
    return is_drained;
  }

  // Finds new backfills, and expires batches. A standby only checks that it can reach both servers.
  absl::Status Refresh() {
    DAYBOOK_ASSIGN_OR_RETURN(feeds_, outbox_.ListFeeds());
    DAYBOOK_RETURN_IF_ERROR(FollowFormat());
    problems_.Note("collection", CheckCollection(settings_.collection, outbox_.client()));
    if (is_leader_) {
      for (const std::string& feed : feeds_) DAYBOOK_RETURN_IF_ERROR(outbox_.Expire(feed));
    } else {
      DAYBOOK_RETURN_IF_ERROR(bus_.admin().DescribeTopic(settings_.topic, absl::Seconds(3)).status());
      publish_lag_.Set({});
    }
    next_refresh_ = MonotonicNow() + absl::Seconds(1);
    return absl::OkStatus();
  }

  void Capture(const std::stop_token& stop) {
    Outbox outbox(settings_);
    const auto proceed = [&](std::size_t events, daybook::Timestamp until) {
      problems_.Check("capture", absl::OkStatus());
      captured_ += events;
      capture_lag_ = events == 0 ? 0 : SecondsSince(until);
      if (events > 0) {
        publish_lag_.SetIfIdle(until);
        WakePublisher(absl::OkStatus());
      }
      return !shutdown_.WaitFor(events < Cursor::kLargeBatch ? kLinger : absl::ZeroDuration()) &&
             !stop.stop_requested();
    };
    for (absl::Duration delay; !shutdown_.WaitFor(delay) && !stop.stop_requested();) {
      absl::Status status = is_leader_ ? CaptureChanges(settings_, outbox, bus_, proceed) : absl::OkStatus();
      if (absl::IsAlreadyExists(status)) status = absl::OkStatus();
      if (status.ok()) capture_lag_ = 0;
      if (absl::IsDataLoss(status) && settings_.wait_for_backfill) status = absl::UnavailableError(status.message());
      problems_.Check("capture", status);
      if (absl::IsDataLoss(status)) return WakePublisher(status);
      delay = status.ok() ? kPollInterval : kRetryDelay;
    }
  }

  void WakePublisher(const absl::Status& ended) {
    const absl::MutexLock lock(&mu_);
    has_captured_ = true;
    ended_ = ended;
  }

  // Waits for new events, and returns why the stream has ended, if it has.
  absl::Status AwaitCapture(absl::Duration timeout) {
    const absl::MutexLock lock(&mu_);
    mu_.AwaitWithTimeout(absl::Condition(&has_captured_), timeout);
    has_captured_ = false;
    return ended_;
  }

  Settings settings_;  // constant once the capture thread runs
  bus::Bus& bus_;
  daybook::observe::Health& health_;
  daybook::observe::ShutdownSignal& shutdown_;
  Problems problems_;

  // Only the publishing thread uses these.
  Outbox outbox_;
  std::string group_;
  std::unique_ptr<bus::Membership> membership_;
  std::optional<Publisher> publisher_;
  std::vector<std::string> feeds_;
  absl::Duration next_refresh_ = -absl::InfiniteDuration();

  std::atomic<bool> is_leader_ = false;
  std::atomic<std::size_t> captured_ = 0;
  std::atomic<std::int64_t> published_ = 0;
  std::atomic<std::int64_t> dead_letters_ = 0;
  std::atomic<double> capture_lag_ = 0;
  PendingAge publish_lag_;

  absl::Mutex mu_;
  bool has_captured_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status ended_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

absl::Status Serve(const Settings& settings) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto shutdown, daybook::observe::ShutdownSignal::Install());
  DAYBOOK_ASSIGN_OR_RETURN(const auto kafka, bus::OpenKafkaBus(settings.kafka));
  daybook::app::Host host({kProgram, MONGO_OUTBOX_VERSION, ""});
  daybook::app::EdgeSettings edges = settings.edges;
  DAYBOOK_RETURN_IF_ERROR(daybook::app::ProtectAdmin(daybook::auth::Oidc(), edges, host));
  const bus::DeadLetterTopicsOptions options{
      .name = kProgram,
      .topics = {settings.dead_letter_prefix()},
      .stays_because = "the dead letter has no document. Follow the advice in its message, and discard it"};
  DAYBOOK_ASSIGN_OR_RETURN(auto letters, bus::DeadLetterTopics::Start(options, *kafka));
  host.AddDeadLetters(host.Keep(std::move(letters)));
  Sidecar& sidecar = host.Keep(std::make_unique<Sidecar>(settings, *kafka, host, *shutdown));
  DAYBOOK_RETURN_IF_ERROR(host.ServeAdmin(settings.edges.admin_address));
  host.NoteStarted();
  daybook::Log(
      daybook::LogLevel::kInfo, "serving",
      {{"admin", host.admin_address()}, {"collection", settings.collection.ToString()}, {"topic", settings.topic}});
  return sidecar.Run();
}

}  // namespace mongo_outbox
