#include "daybook/cluster/internal/journal_watch.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/bus/internal/retention.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_survey.h"

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kWatchTimeout = absl::Seconds(2);
constexpr absl::Duration kUntilFirstRecord = absl::Milliseconds(100);
// Keeps the addresses of running instances among the last records of the marker topic.
constexpr absl::Duration kAnnounceInterval = absl::Hours(6);
// A broker that has just started may not know the topic, or all its records, for a few seconds.
constexpr int kChecksToConfirmLoss = 4;

// Whether a replica has stopped because the journal lacks the record that it read last.
bool MissesItsRecord(const PartitionState& replica) {
  const std::string reason = ReasonOf(replica.health);
  return reason == "TOPIC_RECREATED" || reason == "OFFSET_OUT_OF_RANGE" || reason == "PARTITION_GONE";
}

// A leader applies its records before it reads them, so its reader can be out of range although its replica is not.
bool IsOvertakenByExpiry(const PartitionState& replica, const bus::OffsetRange& range) {
  if (replica.health.ok() || range.begin == bus::Offset()) return false;
  return replica.copy.next < range.begin || ReasonOf(replica.health) == "OFFSET_OUT_OF_RANGE";
}

}  // namespace

absl::StatusOr<std::unique_ptr<JournalWatch>> JournalWatch::Start(Options options, bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Consumer> consumer,
                           bus.NewConsumer({.name = "journal-watch", .isolation = bus::Isolation::kReadUncommitted}));
  return std::unique_ptr<JournalWatch>(new JournalWatch(std::move(options), bus, std::move(consumer)));
}

JournalWatch::JournalWatch(Options options, bus::Bus& bus, std::unique_ptr<bus::Consumer> consumer)
    : options_(std::move(options)),
      bus_(bus),
      consumer_(std::move(consumer)),
      thread_(daybook::internal::StartThread("journal-watch", [this](const std::stop_token& stop) { Run(stop); })) {}

JournalWatch::Findings JournalWatch::findings() const {
  absl::MutexLock lock(&mu_);
  return findings_;
}

JournalWatch::Contact JournalWatch::contact() const {
  absl::MutexLock lock(&mu_);
  return contact_;
}

JournalWatch::SeenEnd JournalWatch::last_end(PartitionId partition) const {
  absl::MutexLock lock(&mu_);
  return last_ends_.contains(partition.value()) ? last_ends_.at(partition.value()) : SeenEnd();
}

void JournalWatch::Announce(std::string address, std::vector<std::string> history) {
  absl::MutexLock lock(&mu_);
  new_address_ = std::move(address);
  history_ = std::move(history);
}

void JournalWatch::Run(const std::stop_token& stop) {
  absl::Duration next_check = MonotonicNow();
  while (!stop.stop_requested()) {
    const std::vector<PartitionState> replicas = options_.replicas();  // first: the journal cannot be behind them later
    ends_.resize(replicas.size());
    for (std::size_t i = 0; i < replicas.size(); ++i) ends_[i] = std::max(ends_[i], replicas[i].copy.next);
    if (MonotonicNow() >= next_check && findings().loss.empty()) {
      absl::StatusOr<Findings> found = Check(replicas, stop);
      if (absl::IsPermissionDenied(found.status())) {  // a loss would go unnoticed
        found = Findings{.loss = "", .topic = found.status(), .unused_partitions = findings().unused_partitions};
      }
      {
        absl::MutexLock lock(&mu_);
        contact_.is_reached = found.ok();
        if (found.ok()) ++contact_.checks;
      }
      if (found.ok()) Publish(*std::move(found));
      next_check = MonotonicNow() + options_.interval;
    }
    if (absl::MutexLock lock(&mu_); !new_address_.empty()) {
      address_ = std::exchange(new_address_, "");
      marker_at_ = MonotonicNow();
    }
    // Without a record, the marker would keep the other instances of a new cluster from starting.
    const bool is_empty = std::all_of(ends_.begin(), ends_.end(), [](bus::Offset end) { return end == bus::Offset(); });
    if (MonotonicNow() >= marker_at_ && !is_empty && !stop.stop_requested()) TendMarker();
    // It has no records, but its events would pile up.
    [[maybe_unused]] const auto events = consumer_->Poll({.timeout = absl::ZeroDuration()});
    daybook::internal::WaitForStop(stop, is_empty ? kUntilFirstRecord : options_.interval);
  }
}

absl::StatusOr<JournalWatch::Findings> JournalWatch::Check(const std::vector<PartitionState>& replicas,
                                                           const std::stop_token& stop) {
  Findings found;
  const absl::StatusOr<bus::TopicSpec> topic = bus_.admin().DescribeTopic(options_.topic, kWatchTimeout);
  if (absl::IsNotFound(topic.status())) {
    found.loss = "was deleted";
    return found;
  }
  DAYBOOK_RETURN_IF_ERROR(topic.status());
  const auto partitions = static_cast<std::size_t>(topic->partitions);
  if (partitions < ends_.size()) {
    found.loss = absl::StrCat("was recreated with ", partitions, " partitions instead of ", ends_.size());
    return found;
  }
  found.topic = CheckJournalSettings(*topic, options_.retention);
  found.retention = bus::internal::CheckRecordsExpire(*topic, bus::internal::RetentionConfig(options_.retention));
  if (!found.retention.ok()) {
    found.retention =
        absl::FailedPreconditionError(absl::StrCat(kBackUpBeforeRetention, ". ", found.retention.message()));
  }
  found.topic.Update(CheckJournalReplication(*topic, options_.replication));
  found.unused_partitions = partitions - ends_.size();
  DAYBOOK_RETURN_IF_ERROR(CheckOffsets(partitions, replicas, stop, found));
  if (found.loss.empty() && !found.is_replica_expired &&
      std::any_of(replicas.begin(), replicas.end(), MissesItsRecord)) {
    found.loss = "was recreated, or its brokers have lost records: it lacks one that this instance has read";
  }
  return found;
}

absl::Status JournalWatch::CheckOffsets(std::size_t partitions, const std::vector<PartitionState>& replicas,
                                        const std::stop_token& stop, Findings& found) {
  for (std::size_t i = 0; i < partitions && found.loss.empty(); ++i) {
    if (stop.stop_requested()) return absl::CancelledError("the instance is stopping");
    const bus::TopicPartition journal = {options_.topic, bus::BusPartition(static_cast<std::int32_t>(i))};
    const absl::Duration asked_at = MonotonicNow();
    DAYBOOK_ASSIGN_OR_RETURN(const bus::OffsetRange range, consumer_->Offsets(journal, kWatchTimeout));
    {
      absl::MutexLock lock(&mu_);
      last_ends_[i] = {range.end, asked_at};
    }
    if (i >= ends_.size()) {
      if (range.end == bus::Offset()) continue;
      found.topic = absl::FailedPreconditionError(absl::StrCat(
          "the journal has ", ends_.size(), " partitions, but another process has written to ", journal.ToString(),
          ". An instance of release 0.2.0 that started after partitions were added misplaces aggregates: stop it"));
    } else if (range.end < ends_[i]) {
      found.loss = absl::StrCat("was recreated, or its brokers have lost records: partition ", i, " has ",
                                range.end.value(), " records, and had ", ends_[i].value());
    } else if (options_.retention != absl::InfiniteDuration()) {
      ends_[i] = range.end;
      found.is_replica_expired = found.is_replica_expired || IsOvertakenByExpiry(replicas[i], range);
    } else {
      ends_[i] = range.end;
      found.loss = FindExpiry(journal, range);
      has_expired_ = !found.loss.empty();
    }
  }
  return absl::OkStatus();
}

void JournalWatch::Publish(Findings found) {
  suspicions_ = found.loss.empty() ? 0 : suspicions_ + 1;
  if (suspicions_ == 1) marker_at_ = MonotonicNow();  // it may have been deleted with the journal
  if (suspicions_ > 0 && suspicions_ < kChecksToConfirmLoss && !has_expired_) return;
  found.topic.Update(marker_refusal_);
  const Findings before = findings();
  if (!found.topic.ok() && found.topic != before.topic) {
    Log(LogLevel::kWarning, "the journal is at risk", {{"journal", options_.topic}, {"error", found.topic.ToString()}});
  }
  if (!found.retention.ok() && found.retention != before.retention) {
    Log(LogLevel::kWarning, "a retention is not applied yet", {{"advice", std::string(found.retention.message())}});
  }
  if (found.unused_partitions > before.unused_partitions) {
    Log(LogLevel::kWarning, "partitions were added to the journal's topic, and stay unused",
        {{"journal", options_.topic},
         {"partitions", static_cast<std::int64_t>(ends_.size())},
         {"unused", static_cast<std::int64_t>(found.unused_partitions)}});
  }
  if (!found.loss.empty()) options_.on_loss(found.loss);
  absl::MutexLock lock(&mu_);
  findings_ = std::move(found);
}

absl::Status JournalWatch::WriteMarker() {
  const std::string marker = MarkerTopicOf(options_.topic);
  DAYBOOK_RETURN_IF_ERROR(bus::EnsureKeptTopic(bus_.admin(), marker, kWatchTimeout));
  // A new consumer, because the watch's own may remember a marker that was deleted.
  DAYBOOK_ASSIGN_OR_RETURN(const auto reader, bus_.NewConsumer({.name = "marker"}));
  DAYBOOK_ASSIGN_OR_RETURN(const bus::OffsetRange range,
                           reader->Offsets({marker, bus::BusPartition(0)}, kWatchTimeout));
  if (range.end > bus::Offset() && address_.empty()) return absl::OkStatus();
  const std::string value = address_.empty() ? "used" : absl::StrCat(ToAbsl(kMarkerAddressPrefix), address_);
  std::vector<std::string> history;
  {
    absl::MutexLock lock(&mu_);
    history = history_;
  }
  std::vector<bus::Header> headers;
  headers.reserve(history.size());
  for (const std::string& one : history) headers.push_back({kHistoryHeader, one});
  const bus::OutgoingRecord record = {
      .topic = marker, .partition = bus::BusPartition(0), .key = options_.topic, .value = value, .headers = headers};
  return bus::SendAndWait(bus_, "marker", {&record, 1}, 2 * kWatchTimeout);
}

void JournalWatch::TendMarker() {
  const absl::Status written = WriteMarker();
  const bool is_refused = absl::IsPermissionDenied(written) || absl::IsInvalidArgument(written);
  const absl::Duration renewal = address_.empty() ? absl::InfiniteDuration() : kAnnounceInterval;
  marker_at_ = MonotonicNow() + (written.ok() ? renewal : options_.interval * (is_refused ? 5 : 0));
  if (written.ok()) marker_refusal_ = absl::OkStatus();
  if (!is_refused) return;
  const absl::Status refusal = Annotate(written, MarkerTopicOf(options_.topic) + " cannot be written");
  if (!std::exchange(marker_refusal_, refusal).ok()) return;
  Log(LogLevel::kWarning,
      "the marker topic cannot be written; retrying. Without it, a new instance takes a deleted journal for a new one",
      {{"topic", MarkerTopicOf(options_.topic)}, {"error", written.ToString()}});
}

}  // namespace daybook::cluster::internal
