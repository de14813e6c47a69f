#include "archive/replayer.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "archive/index.h"
#include "archive/replay.h"
#include "archive/worker.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace archive {
namespace {

namespace bus = daybook::bus;
using daybook::MonotonicNow;
using daybook::Position;
using daybook::app::Engine;

constexpr std::size_t kRunningMax = 16;
constexpr absl::Duration kPollInterval = absl::Milliseconds(100);
constexpr absl::Duration kRound = absl::Seconds(1);
constexpr absl::Duration kRetryDelay = absl::Seconds(2);
constexpr absl::Duration kKafkaTimeout = absl::Seconds(5);
// After a delay, a replay sends at most this much of its schedule at once.
constexpr absl::Duration kBurstMax = absl::Milliseconds(500);

// The result refers to `record` and `headers`.
bus::OutgoingRecord RecordOf(const v1::Record& record, std::string_view replay_id, bus::HeaderList& headers) {
  // Some SDKs take any ce_ header as a sign of binary mode, and then cannot read a structured event.
  const std::string_view mark = IsBinaryMode(record) ? "ce_replay" : "daybook.replay";
  for (const v1::Record::Header& header : record.headers()) {
    if (header.name() == mark) continue;
    headers.Add({header.name(), header.has_value() ? std::optional<std::string_view>(header.value()) : std::nullopt});
  }
  headers.Add(mark, replay_id);
  bus::OutgoingRecord outgoing{.headers = headers.view()};
  if (record.has_key()) outgoing.key = record.key();
  if (record.has_value()) outgoing.value = record.value();
  return outgoing;
}

std::string SettingOf(const bus::TopicSpec& topic, const std::string& name) {
  const auto& settings = topic.config.contains(name) ? topic.config : topic.inherited;
  return settings.contains(name) ? settings.at(name) : "";
}

// If the broker refused a record, later ones would already be on their way, and would overtake it.
absl::Status CheckAccepts(const bus::TopicSpec& topic, const v1::Record& record, std::string_view replay_id) {
  constexpr std::size_t kFramingBytes = 128;  // of a batch with one record, and the name of the replay's header
  const std::size_t bytes = record.ByteSizeLong() + replay_id.size() + kFramingBytes;
  if (std::size_t limit = 0; absl::SimpleAtoi(SettingOf(topic, "max.message.bytes"), &limit) && bytes > limit) {
    return absl::InvalidArgumentError(
        absl::StrCat("the next record needs max.message.bytes=", bytes, ", but ", topic.topic, " has ", limit));
  }
  if (record.has_key() || !absl::StrContains(SettingOf(topic, "cleanup.policy"), "compact")) return absl::OkStatus();
  return absl::InvalidArgumentError("the next record has no key, but " + topic.topic + " has cleanup.policy=compact");
}

// One attempt to send the rest of a replay, in rounds of at most a second.
class Sender {
 public:
  Sender(Engine& engine, std::string id, const absl::Notification& stop)
      : engine_(engine), id_(std::move(id)), stop_(stop) {}

  // Returns an error if another attempt is needed.
  absl::Status Run(bus::Bus& kafka, Position requested) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto replay, engine_.executor<Replay>().Load(id_));
    if (!Replay::IsActive(replay.state)) return absl::OkStatus();
    request_ = replay.state.request();
    progress_ = replay.state.progress();
    if (!replay.state.has_progress()) progress_.set_end(requested.value() - 1);
    const absl::Status sent = SendAll(kafka);
    if (sent.ok() || stop_.HasBeenNotified()) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(Report(sent));
    return sent;
  }

 private:
  absl::Status SendAll(bus::Bus& kafka) {
    DAYBOOK_ASSIGN_OR_RETURN(selection_, Selection::Parse(request_));
    const absl::StatusOr<bus::TopicSpec> topic = kafka.admin().DescribeTopic(request_.topic(), kKafkaTimeout);
    if (absl::IsNotFound(topic.status()))
      return absl::NotFoundError("the topic " + request_.topic() + " does not exist");
    DAYBOOK_RETURN_IF_ERROR(topic.status());
    topic_ = *topic;
    DAYBOOK_ASSIGN_OR_RETURN(
        producer_,
        kafka.NewProducer(
            {.name = "replay", .topics = {request_.topic()}, .linger = absl::Milliseconds(5), .is_gapless = true}));
    due_ = MonotonicNow();
    do {
      DAYBOOK_ASSIGN_OR_RETURN(v1::Progress reached, SendRound());
      DAYBOOK_RETURN_IF_ERROR(AwaitDeliveries());
      progress_ = std::move(reached);
      DAYBOOK_RETURN_IF_ERROR(Report(absl::OkStatus()));
    } while (progress_.position() < progress_.end() && !stop_.HasBeenNotified());
    return absl::OkStatus();
  }

  absl::StatusOr<v1::Progress> SendRound() {
    DAYBOOK_ASSIGN_OR_RETURN(const auto index, Index::Open(engine_));
    v1::Progress reached = progress_;
    const auto log = engine_.store().ReadAll(Position(reached.position() + 1));
    const absl::Duration deadline = MonotonicNow() + kRound;
    while (reached.position() < reached.end() && reached.sent() - progress_.sent() < request_.per_second() &&
           MonotonicNow() < deadline && !stop_.HasBeenNotified()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, log->Next());
      if (!has_event) return absl::DataLossError("the log ends before the replay's request");
      // The wait comes first, so that an erasure during it still applies.
      if (due_ > MonotonicNow() && stop_.WaitForNotificationWithTimeout(due_ - MonotonicNow())) break;
      DAYBOOK_ASSIGN_OR_RETURN(const bool is_selected, Select(log->event(), index));
      if (is_selected) {
        const absl::Status queued = SendSelected();
        // The next round tries this record again, once the earlier ones are acknowledged.
        if (!queued.ok() && reached.sent() > progress_.sent()) break;
        DAYBOOK_RETURN_IF_ERROR(queued);
        due_ = std::max(due_, MonotonicNow() - kBurstMax) + absl::Seconds(1) / request_.per_second();
        reached.set_sent(reached.sent() + 1);
      }
      reached.set_position(log->event().position.value());
    }
    return reached;
  }

  // Parses the event into kept_ and record_, and returns whether to send it.
  absl::StatusOr<bool> Select(const daybook::store::EventView& stored, const daybook::projection::ReadModel& index) {
    if (stored.type != daybook::codec::TypeName<v1::Kept>()) return false;
    DAYBOOK_RETURN_IF_ERROR(daybook::codec::ParseStrictly(stored.data, kept_));
    if (!kept_.has_record() || !selection_.MayMatch(kept_.type(), kept_.time_us())) return false;
    DAYBOOK_RETURN_IF_ERROR(daybook::codec::ParseStrictly(kept_.record(), record_));
    DAYBOOK_ASSIGN_OR_RETURN(const CloudEvent event, ParseCloudEvent(record_, kept_.record_time_us()));
    if (!selection_.Matches(event)) return false;
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_erased, Index::IsErased(index, stored.stream, stored.position));
    return !is_erased;
  }

  absl::Status SendSelected() {
    DAYBOOK_RETURN_IF_ERROR(CheckAccepts(topic_, record_, id_));
    bus::HeaderList headers;
    bus::OutgoingRecord record = RecordOf(record_, id_, headers);
    record.topic = request_.topic();
    // Records without a key keep the order of their original partition.
    if (!record.key) record.partition = bus::BusPartition(kept_.partition() % std::max(topic_.partitions, 1));
    DAYBOOK_RETURN_IF_ERROR(producer_->WaitForRoom(bus::SizeOf(record), kKafkaTimeout));
    return producer_->Send(record, [this](const absl::StatusOr<bus::Delivery>& delivery) {
      const absl::MutexLock lock(&mu_);
      failure_.Update(delivery.status());
    });
  }

  // The producer retries through an outage without duplicates, so this outlasts one.
  absl::Status AwaitDeliveries() {
    while (!producer_->Flush(kKafkaTimeout).ok()) {
      if (stop_.HasBeenNotified()) return absl::CancelledError("the replay was stopped");
      DAYBOOK_RETURN_IF_ERROR(Report(absl::UnavailableError("Kafka has not acknowledged the last records")));
    }
    const absl::MutexLock lock(&mu_);
    return failure_;
  }

  absl::Status Report(const absl::Status& error) {
    v1::ReportProgress report;
    report.set_failed(!error.ok() && !absl::IsUnavailable(error) && !absl::IsCancelled(error) &&
                      !absl::IsDeadlineExceeded(error) && !absl::IsResourceExhausted(error));
    *report.mutable_progress() = progress_;
    report.mutable_progress()->set_error(
        absl::StrCat(error.message(), report.failed() ? ". Correct this, and resume the replay." : ""));
    return engine_.executor<Replay>().ExecuteAndWait(id_, std::move(report), {}).status();
  }

  Engine& engine_;
  const std::string id_;
  const absl::Notification& stop_;
  v1::StartReplay request_;
  Selection selection_;
  bus::TopicSpec topic_;
  v1::Progress progress_;  // acknowledged by Kafka
  v1::Kept kept_;
  v1::Record record_;
  absl::Duration due_;  // the monotonic time of the next record

  absl::Mutex mu_;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<bus::Producer> producer_;  // last, because its handlers use the members above
};

void RunReplay(Engine& engine, bus::Bus& kafka, Position requested, const std::string& id,
               const absl::Notification& stop) {
  do {
    const absl::Status sent = Sender(engine, id, stop).Run(kafka, requested);
    if (sent.ok()) return;
    daybook::Log(daybook::LogLevel::kWarning, "a replay was interrupted", {{"replay", id}, {"error", sent.ToString()}});
  } while (!stop.WaitForNotificationWithTimeout(kRetryDelay));
}

}  // namespace

void StartReplayer(Engine& engine, bus::Bus& bus, daybook::app::Host& host) {
  auto gauge = host.metrics().GetGauge("archive_replays_active", "Replays that are queued or running");
  Worker& supervisor =
      host.Keep(std::make_unique<Worker>([&engine, &bus, gauge](const absl::Notification& stop) mutable {
        std::map<Position, Worker> running;
        while (!stop.WaitForNotificationWithTimeout(kPollInterval)) {
          const auto active = Index::ActiveReplays(engine);
          if (!active.ok()) continue;  // /readyz reports why the index cannot be read
          gauge.Set(static_cast<double>(active->size()));
          std::erase_if(running, [&](const auto& replay) { return !active->contains(replay.first); });
          for (const auto& replay : *active) {
            if (running.size() == kRunningMax) break;
            running.try_emplace(replay.first, [&engine, &bus, replay](const absl::Notification& cancelled) {
              RunReplay(engine, bus, replay.first, replay.second, cancelled);
            });
          }
        }
        for (auto& [requested, worker] : running) worker.RequestStop();
      }));
  host.AtStop([&supervisor] { supervisor.Stop(); });
}

}  // namespace archive
