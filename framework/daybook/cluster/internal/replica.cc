#include "daybook/cluster/internal/replica.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"

namespace daybook::cluster {
namespace {

// How late the end of an assignment or of a term is noticed, if no record comes.
constexpr absl::Duration kReadInterval = absl::Milliseconds(20);
// While nothing is expected. A record, a barrier and a change of the assignment end the wait.
constexpr absl::Duration kRestInterval = absl::Milliseconds(250);
// For commands that were decided already.
constexpr absl::Duration kEndGrace = absl::Seconds(1);
// An instance that has not heard of its successor loses its assignment sooner, with its session. One that is still
// assigned has a group that counts its generations from 1 again.
constexpr absl::Duration kGenerationCounts = absl::Seconds(15);
// After a term that has failed. Each attempt writes to the journal, so pauses double while failures follow each other.
constexpr absl::Duration kPauseMin = absl::Milliseconds(50);
constexpr absl::Duration kPauseMax = absl::Seconds(10);

absl::Status NotLeader(const Term& term) {
  if (term.generation == kImportGeneration) {
    return WithReason(
        absl::UnavailableError("a data directory is being copied into the log: wait until that has ended"),
        "NOT_OWNER");
  }
  const std::string where = term.address.empty() ? "another instance" : absl::StrCat("the instance at ", term.address);
  return WithReason(absl::UnavailableError(absl::StrCat(where, " leads this partition: send the command there")),
                    "NOT_OWNER");
}

}  // namespace

absl::StatusOr<std::unique_ptr<Replica>> Replica::Open(const ReplicaOptions& options, bus::Bus& bus,
                                                       bus::Producer& producer, store::EventStore& store) {
  absl::StatusOr<std::unique_ptr<Follower>> follower = Follower::Open(options.follower, bus, store);
  if (!follower.ok()) return follower.status();
  return std::unique_ptr<Replica>(new Replica(options, producer, store, *std::move(follower)));
}

absl::StatusOr<std::unique_ptr<Replica>> Replica::Open(const ReplicaOptions& options,
                                                       std::unique_ptr<bus::Consumer> consumer, bus::Producer& producer,
                                                       store::EventStore& store) {
  absl::StatusOr<std::unique_ptr<Follower>> follower = Follower::Open(options.follower, std::move(consumer), store);
  if (!follower.ok()) return follower.status();
  return std::unique_ptr<Replica>(new Replica(options, producer, store, *std::move(follower)));
}

Replica::Replica(const ReplicaOptions& options, bus::Producer& producer, store::EventStore& store,
                 std::unique_ptr<Follower> follower)
    : options_(options),
      producer_(producer),
      follower_(std::move(follower)),
      standing_(options.partition, store),
      address_(options.address),
      thread_(daybook::internal::StartThread("replica", [this](const std::stop_token& stop) { Run(stop); })) {}

void Replica::Announce(std::string address) {
  absl::MutexLock lock(&mu_);
  address_ = std::move(address);
}

void Replica::Assign(bus::Generation generation) {
  absl::MutexLock lock(&mu_);
  if (fenced_.ok()) assigned_ = generation;
  follower_->Interrupt();
}

void Replica::Unassign() {
  absl::MutexLock lock(&mu_);
  if (assigned_.has_value()) drain_until_ = MonotonicNow() + options_.drain_timeout;
  assigned_.reset();
  follower_->Interrupt();
}

void Replica::Fence(const absl::Status& why) {
  absl::MutexLock lock(&mu_);
  fenced_ = why;
  assigned_.reset();
  drain_until_ = MonotonicNow();
  if (!is_leader_ && commit_point_ != nullptr) commit_point_->Cancel();  // it would begin a term now
  follower_->Interrupt();
}

absl::Status Replica::health() const {
  {
    absl::MutexLock lock(&mu_);
    if (!fenced_.ok()) return fenced_;
  }
  return follower_->health();
}

absl::Status Replica::damage() const {
  return options_.known_damage ? options_.known_damage(follower_->store()) : absl::OkStatus();
}

bool Replica::is_leader() const {
  absl::MutexLock lock(&mu_);
  return is_leader_;
}

runtime::Leader Replica::leader() const {
  const Term term = follower_->last_begun();
  return {.term = term.writer, .address = term.address, .is_here = is_leader()};
}

PartitionState Replica::state() const {
  PartitionState state = {.partition = options_.partition.partition,
                          .is_leader = is_leader(),
                          .term = follower_->term(),
                          .copy = follower_->stats(),
                          .position = store().DurableWatermark(),
                          .health = health(),
                          .damage = damage()};
  absl::MutexLock lock(&mu_);
  if (assigned_.has_value()) state.copy.connection.Update(refusal_);
  return state;
}

void Replica::Stop(absl::Duration grace) {
  absl::MutexLock stop_lock(&stop_mu_);
  if (!thread_.joinable()) return;
  const absl::Duration until = MonotonicNow() + grace;
  {
    absl::MutexLock lock(&mu_);
    const auto is_replaced = [this] {
      mu_.AssertReaderHeld();
      return !is_leader_ || assigned_.has_value();
    };
    mu_.AwaitWithTimeout(absl::Condition(&is_replaced), grace);
    is_stopping_ = true;
    if (!is_leader_ && commit_point_ != nullptr) commit_point_->Cancel();  // it would begin a term now
  }
  thread_.request_stop();
  follower_->Interrupt();
  thread_.join();
  EndTerm(std::max(until - MonotonicNow(), absl::ZeroDuration()));
  standing_.Stop(absl::ZeroDuration());
}

// --- The replica's thread --------------------------------------------------------------------------------------------

void Replica::Run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const absl::Status read = follower_->ReadOn(IsSettled() && follower_->MayRest() ? kRestInterval : kReadInterval);
    if (!read.ok()) {
      EndTerm(kEndGrace);
      follower_->Close();
      return standing_.Refuse(WithReason(absl::UnavailableError(read.message()), "COPY_STOPPED"));
    }
    Tend();
    standing_.Expire();
  }
}

bool Replica::IsSettled() const {
  if (follower_->term().epoch == WriterEpoch()) return false;  // commands may wait for the first leader
  const absl::MutexLock lock(&mu_);
  return is_leader_ == assigned_.has_value();
}

bool Replica::IsOver(const Term& term) const {
  if (term.epoch > epoch_ || ReasonOf(standing_.health()) == "PARTITION_POISONED") return true;
  absl::MutexLock lock(&mu_);
  return !assigned_.has_value() && MonotonicNow() >= drain_until_;
}

// To be assigned is not enough: two instances that both believe that they are would keep ending each other's terms.
bool Replica::MayBegin(const Term& term) {
  absl::MutexLock lock(&mu_);
  if (!assigned_.has_value() || is_stopping_ || term.generation == kImportGeneration) {
    waits_for_ = Uuid();
    return false;
  }
  if (term.epoch == WriterEpoch() || term.generation < *assigned_ || term.writer == writer_) return true;
  if (term.generation == *assigned_ && options_.may_replace(term)) return true;
  if (std::exchange(waits_for_, term.writer) != term.writer) waits_since_ = MonotonicNow();
  return MonotonicNow() - waits_since_ >= kGenerationCounts;
}

void Replica::Tend() {
  const Term term = follower_->term();
  if (is_leader()) {
    if (!IsOver(term)) return;
    EndTerm(kEndGrace);
    if (term.epoch == epoch_) Postpone();  // nobody has taken over
  }
  if (MayBegin(term)) {
    if (follower_->has_caught_up() && MonotonicNow() >= next_try_ && options_.may_lead()) BeginTerm();
  } else if (term.epoch != WriterEpoch()) {
    standing_.Refuse(NotLeader(term));
  }
}

void Replica::Postpone() {
  const absl::Duration now = MonotonicNow();
  const bool has_worked = now - tried_at_ > 2 * kPauseMax;
  pause_ = has_worked ? kPauseMin : std::clamp(2 * pause_, kPauseMin, kPauseMax);
  next_try_ = now + pause_;
}

void Replica::BeginTerm() {
  tried_at_ = MonotonicNow();
  JournalCommitPointOptions options;
  options.clock = options_.partition.clock;
  options.ids = options_.partition.ids;
  options.partitions = options_.partitions;
  JournalCommitPoint* commit_point = nullptr;
  {
    absl::MutexLock lock(&mu_);
    if (is_stopping_ || !assigned_.has_value()) return;
    options.generation = *assigned_;
    options.address = address_;
    commit_point_ = std::make_unique<JournalCommitPoint>(options, *follower_, producer_);
    commit_point = commit_point_.get();
  }
  auto term = runtime::Partition::Start(options_.partition, standing_.store(), *commit_point);
  writer_ = commit_point->writer();
  const absl::Status begun = term.ok() ? standing_.Begin(*std::move(term)) : term.status();
  if (!begun.ok()) {
    Postpone();
    Log(LogLevel::kWarning,
        "this instance could not become the leader of a partition, and retries unless another instance has",
        {{"journal", follower_->journal().ToString()},
         {"error", begun.ToString()},
         {"again_after_ms", absl::ToInt64Milliseconds(pause_)}});
    absl::MutexLock lock(&mu_);
    refusal_ = absl::IsPermissionDenied(begun) ? begun : absl::OkStatus();
    commit_point_.reset();
    return;
  }
  epoch_ = commit_point->epoch();
  Log(LogLevel::kInfo, "this instance is now the leader of a partition",
      {{"journal", follower_->journal().ToString()}, {"epoch", static_cast<std::int64_t>(epoch_.value())}});
  absl::MutexLock lock(&mu_);
  refusal_ = absl::OkStatus();
  is_leader_ = true;
}

void Replica::EndTerm(absl::Duration grace) {
  JournalCommitPoint* commit_point = nullptr;
  {
    absl::MutexLock lock(&mu_);
    if (!std::exchange(is_leader_, false)) return;
    commit_point = commit_point_.get();
  }
  {
    // A commit waits for as long as no broker answers.
    absl::Notification has_ended;
    const std::jthread limit = daybook::internal::StartThread("stop", [&] {
      if (!has_ended.WaitForNotificationWithTimeout(grace)) commit_point->Cancel();
    });
    standing_.End(grace);
    has_ended.Notify();
  }
  Log(LogLevel::kInfo, "this instance is no longer the leader of a partition",
      {{"journal", follower_->journal().ToString()}, {"epoch", static_cast<std::int64_t>(epoch_.value())}});
  absl::MutexLock lock(&mu_);
  commit_point_.reset();
}

}  // namespace daybook::cluster
