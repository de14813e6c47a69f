#include "daybook/capture/internal/source_watch.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::capture {

namespace {

constexpr absl::Duration kListen = absl::Milliseconds(200);
constexpr absl::Duration kAskTopics = absl::Seconds(5);
constexpr absl::Duration kLookAgain = absl::Seconds(5);  // for topics that are not there yet

// What is known of one connector.
struct Pulse {
  bool has_topic = false;
  bool has_beaten = false;                 // there has been a heartbeat, perhaps long ago
  std::optional<absl::Duration> heard_at;  // by the monotonic clock
  std::uint64_t records = 0;               // changes that the gateway had seen when it was last asked
};

absl::Status Silent(const std::string& why) { return WithReason(absl::UnavailableError(why), "CONNECTOR_SILENT"); }

// Whether Kafka Connect has said that the connector runs since it fell silent. The patience is at least three times as
// long as what lies between two heartbeats, so a connector that died after that answer is not meant.
bool RunsInSilence(const std::optional<ConnectorReport>& report, const Pulse& pulse, absl::Duration patience) {
  return report && report->running.ok() && (!pulse.heard_at || report->asked_at > *pulse.heard_at + patience / 2);
}

bool HasRead(const LiveGatewayStatus& status, const Source& source) {
  return std::any_of(status.partitions.begin(), status.partitions.end(), [&source](const auto& progress) {
    return progress.next > bus::Offset() && absl::StartsWith(progress.partition.topic, source.prefix + ".");
  });
}

// A consumer forgets a refusal when it is assigned again, so the previous one holds until it has caught up.
absl::Status ReadRefusal(const bus::Consumer& consumer, const absl::Status& previous) {
  absl::Status health = consumer.health();
  if (absl::IsPermissionDenied(health)) return health;
  return consumer.CaughtUp() || consumer.Progress().empty() ? absl::OkStatus() : previous;
}

}  // namespace

std::string HeartbeatTopic(const Source& source) { return absl::StrCat("__debezium-heartbeat.", source.prefix); }

struct SourceWatch::Impl {
  Impl(bus::Bus& b, SourceWatchOptions o) : topics(b), options(std::move(o)), pulses(options.sources.size()) {}

  void Run(const std::stop_token& stop);
  // Reads on from the last heartbeat of each source. Whether every topic is there. kPermissionDenied: one is refused,
  // and the others are read.
  absl::StatusOr<bool> Listen(bus::Consumer& consumer);
  absl::Status AddStarts(bus::Consumer& consumer, std::size_t source, std::vector<bus::Start>& starts);
  void Note(const bus::Record& record, bool is_new);
  absl::Status CheckOne(const LiveGatewayStatus& status, const LiveGatewayStatus::Instance& one, Pulse& pulse)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

  bus::Bus& topics;
  const SourceWatchOptions options;
  mutable absl::Mutex mu;
  std::vector<Pulse> pulses ABSL_GUARDED_BY(mu);  // by source
  absl::Status refusal ABSL_GUARDED_BY(mu);       // of a heartbeat topic by the brokers
  std::jthread thread;                            // last: it uses all of the above
};

absl::Status SourceWatch::Impl::AddStarts(bus::Consumer& consumer, std::size_t source,
                                          std::vector<bus::Start>& starts) {
  const std::string topic = HeartbeatTopic(options.sources[source]);
  DAYBOOK_ASSIGN_OR_RETURN(const std::int32_t count, consumer.PartitionCount(topic, kAskTopics));
  bool has_beaten = false;
  for (std::int32_t number = 0; number < count; ++number) {
    const bus::TopicPartition partition{topic, bus::BusPartition(number)};
    DAYBOOK_ASSIGN_OR_RETURN(const bus::OffsetRange range, consumer.Offsets(partition, kAskTopics));
    has_beaten = has_beaten || range.end > bus::Offset();
    const bus::Offset last(std::max<std::int64_t>(range.end.value() - 1, range.begin.value()));
    starts.push_back({.partition = partition, .next = last, .last = std::nullopt});
  }
  absl::MutexLock lock(&mu);
  pulses[source].has_topic = true;
  pulses[source].has_beaten = pulses[source].has_beaten || has_beaten;
  return absl::OkStatus();
}

absl::StatusOr<bool> SourceWatch::Impl::Listen(bus::Consumer& consumer) {
  std::vector<bus::Start> starts;
  bool has_all = true;
  absl::Status refused;
  for (std::size_t i = 0; i < options.sources.size(); ++i) {
    const absl::Status added = AddStarts(consumer, i, starts);
    has_all = has_all && added.ok();
    if (absl::IsPermissionDenied(added)) {
      refused.Update(added);
    } else if (!added.ok() && !absl::IsNotFound(added)) {
      return added;
    }
  }
  if (!starts.empty()) DAYBOOK_RETURN_IF_ERROR(consumer.Assign(starts, kAskTopics));
  DAYBOOK_RETURN_IF_ERROR(refused);
  return has_all;
}

// The first one may be old, which only its time-stamp tells. Of those that follow, the clock of the connector's machine
// does not matter.
void SourceWatch::Impl::Note(const bus::Record& record, bool is_new) {
  const absl::Duration age = absl::Microseconds(options.clock->Now().micros() - record.timestamp.micros());
  const absl::Duration at =
      options.clock->Monotonic() - (is_new ? absl::ZeroDuration() : std::max(age, absl::ZeroDuration()));
  absl::MutexLock lock(&mu);
  for (std::size_t i = 0; i < options.sources.size(); ++i) {
    if (record.topic != HeartbeatTopic(options.sources[i])) continue;
    pulses[i].has_beaten = true;
    pulses[i].heard_at = std::max(pulses[i].heard_at.value_or(at), at);
  }
}

void SourceWatch::Impl::Run(const std::stop_token& stop) {
  std::unique_ptr<bus::Consumer> consumer;
  absl::Duration look_again;  // when; only while topics are missing
  bool has_all = false;
  absl::Status listen_refusal;
  absl::Status read_refusal;
  while (!stop.stop_requested()) {
    if (consumer == nullptr || (!has_all && options.clock->Monotonic() >= look_again)) {
      if (consumer == nullptr)
        consumer = topics.NewConsumer({.name = "heartbeats", .on_refusal = bus::OnRefusal::kRetry}).value_or(nullptr);
      const absl::StatusOr<bool> listens = consumer == nullptr ? false : Listen(*consumer);
      const bool is_refused = absl::IsPermissionDenied(listens.status());
      if (is_refused && listen_refusal.ok()) {
        Log(LogLevel::kWarning, "heartbeats cannot be read", {{"error", listens.status().ToString()}});
      }
      listen_refusal = is_refused ? listens.status() : absl::OkStatus();
      if (!listens.ok() && !is_refused) consumer = nullptr;
      has_all = listens.value_or(false);
      look_again = options.clock->Monotonic() + kLookAgain;
    }
    const bool is_new = consumer != nullptr && consumer->CaughtUp();
    const absl::StatusOr<bus::RecordBatch> batch =
        consumer == nullptr ? bus::RecordBatch() : consumer->Poll({.timeout = kListen});
    read_refusal = consumer == nullptr ? absl::OkStatus() : ReadRefusal(*consumer, read_refusal);
    {
      absl::MutexLock lock(&mu);
      refusal = Annotate(listen_refusal.ok() ? read_refusal : listen_refusal, "heartbeats cannot be read");
    }
    if (!batch.ok()) {
      consumer = nullptr;  // its topic was deleted, say: it looks anew
    } else {
      for (const bus::Record& record : batch->records()) Note(record, is_new);
      if (!batch->empty()) continue;
    }
    daybook::internal::WaitForStop(stop, kListen);
  }
}

absl::Status SourceWatch::Impl::CheckOne(const LiveGatewayStatus& status, const LiveGatewayStatus::Instance& one,
                                         Pulse& pulse) {
  const absl::Duration now = options.clock->Monotonic();
  if (std::exchange(pulse.records, one.counters.records) != one.counters.records) pulse.heard_at = now;
  const std::string called = status.database->Called(one.source.instance);
  const bool has_failed = one.connector && !one.connector->running.ok();
  // Without a name it is Connect itself that does not answer: that alone does not stop the changes.
  if (has_failed && !one.connector->name.empty()) return one.connector->running;
  if (options.patience == absl::ZeroDuration()) return absl::OkStatus();
  if (!refusal.ok()) return refusal;  // silence proves nothing then
  if (!pulse.has_beaten) {
    if (!pulse.has_topic || HasRead(status, one.source)) return absl::OkStatus();
    return Silent(absl::StrCat("the connector of ", called, " has sent nothing yet. Check that it runs"));
  }
  const absl::Duration silent = pulse.heard_at ? now - *pulse.heard_at : absl::InfiniteDuration();
  if (silent <= options.patience) return absl::OkStatus();
  const std::string since = pulse.heard_at ? absl::StrCat("for ", absl::ToInt64Seconds(silent), " s")
                                           : std::string("since the last heartbeat expired");
  if (RunsInSilence(one.connector, pulse, options.patience)) {
    return WithReason(
        absl::UnavailableError(absl::StrCat("nothing has come from the database of ", called, " ", since,
                                            ", although its connector runs. See whether the disk of the database is "
                                            "full: it can still serve queries in that state")),
        "DATABASE_SILENT");
  }
  return Silent(absl::StrCat("the connector of ", called, " has sent no change or heartbeat ", since,
                             ", so changes do not arrive. ",
                             has_failed ? std::string(one.connector->running.message())
                                        : "Check that Kafka Connect runs, and restart the connector's failed tasks. "
                                          "If none has failed, see whether the disk of the database is full"));
}

std::unique_ptr<SourceWatch> SourceWatch::Start(bus::Bus& bus, SourceWatchOptions options) {
  std::unique_ptr<SourceWatch> watch(new SourceWatch(std::make_unique<Impl>(bus, std::move(options))));
  watch->impl_->thread = daybook::internal::StartThread(
      "source-watch", [impl = watch->impl_.get()](const std::stop_token& stop) { impl->Run(stop); });
  return watch;
}

SourceWatch::SourceWatch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

SourceWatch::~SourceWatch() = default;

absl::Status SourceWatch::Check(const LiveGatewayStatus& status) {
  absl::MutexLock lock(&impl_->mu);
  for (const LiveGatewayStatus::Instance& one : status.instances) {
    const auto source = std::find(impl_->options.sources.begin(), impl_->options.sources.end(), one.source);
    if (source == impl_->options.sources.end()) continue;
    const auto number = static_cast<std::size_t>(source - impl_->options.sources.begin());
    DAYBOOK_RETURN_IF_ERROR(impl_->CheckOne(status, one, impl_->pulses[number]));
  }
  return absl::OkStatus();
}

std::string SourceWatch::Note(const Database& database) const {
  std::vector<std::string> silent;
  absl::MutexLock lock(&impl_->mu);
  if (!impl_->refusal.ok()) return std::string(impl_->refusal.message());
  for (std::size_t i = 0; i < impl_->pulses.size(); ++i) {
    if (!impl_->pulses[i].has_beaten) silent.push_back(database.Called(impl_->options.sources[i].instance));
  }
  if (silent.empty()) return "";
  return absl::StrCat("no heartbeats come from the connector of ", absl::StrJoin(silent, ", "),
                      ", so a dead one looks like a quiet database. Set its heartbeat.interval.ms to 10000");
}

double SourceWatch::SilentSeconds(std::size_t source) const {
  absl::MutexLock lock(&impl_->mu);
  const std::optional<absl::Duration> heard_at = impl_->pulses[source].heard_at;
  return heard_at ? absl::ToDoubleSeconds(impl_->options.clock->Monotonic() - *heard_at) : std::nan("");
}

}  // namespace daybook::capture
