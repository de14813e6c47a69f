#include "daybook/runtime/internal/standing_partition.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/answer.h"
#include "daybook/runtime/internal/leader_input.h"

namespace daybook::runtime {
namespace {

constexpr absl::Duration kRetryAfter = absl::Milliseconds(250);

using Requests = std::vector<std::unique_ptr<internal::Request>>;

void RefuseAll(Requests& requests, const absl::Status& why) {
  for (std::unique_ptr<internal::Request>& request : requests) internal::Answer(std::move(request), why);
}

std::size_t BytesOf(const Requests& requests) {
  std::size_t bytes = 0;
  for (const std::unique_ptr<internal::Request>& request : requests) bytes += request->bytes;
  return bytes;
}

// Unique in the process, because a replica that moves away and back gets a new StandingPartition.
std::uint64_t NextTermNumber() {
  static std::atomic<std::uint64_t> last = 0;
  return ++last;
}

absl::Status CheckInputTerm(const internal::LeaderInput* input, std::uint64_t term) {
  if (input == nullptr || input->term() == term) return absl::OkStatus();
  if (daybook::internal::SeededBug("input_outlives_term")) return absl::OkStatus();
  return WithReason(absl::UnavailableError("the partition has failed over since the command was read"), "NOT_OWNER");
}

}  // namespace

StandingPartition::StandingPartition(const PartitionOptions& options, store::EventStore& store)
    : options_(options), store_(store) {}

StandingPartition::~StandingPartition() { Stop(absl::InfiniteDuration()); }

// --- Terms -----------------------------------------------------------------------------------------------------------

absl::Status StandingPartition::Begin(std::unique_ptr<Partition> term) {
  std::vector<Prepare> all;
  {
    absl::MutexLock lock(&mu_);
    all = prepare_;
  }
  for (const Prepare& prepare : all) DAYBOOK_RETURN_IF_ERROR(prepare(*term));
  while (true) {
    std::deque<Requests> waiting;
    {
      absl::MutexLock lock(&mu_);
      if (is_stopped_) break;
      refusal_ = absl::OkStatus();
      if (waiting_.empty()) {
        term_ = std::move(term);
        terms_ = NextTermNumber();
        return absl::OkStatus();
      }
      waiting.swap(waiting_);
      waiting_commands_ = 0;
      waiting_bytes_ = 0;
    }
    // New ones wait behind these until all are handed over.
    for (Requests& together : waiting) term->SubmitTogether(std::move(together));
  }
  term->Stop(absl::ZeroDuration());
  return absl::OkStatus();
}

void StandingPartition::End(absl::Duration grace) {
  std::unique_ptr<Partition> term;
  {
    absl::MutexLock lock(&mu_);
    is_ending_ = true;
    const auto is_unused = [this] {
      mu_.AssertReaderHeld();
      return users_ == 0;
    };
    mu_.Await(absl::Condition(&is_unused));
    term = std::move(term_);
    is_ending_ = false;
  }
  if (term != nullptr) term->Stop(grace);
}

void StandingPartition::Refuse(const absl::Status& why) {
  std::deque<Requests> refused;
  {
    absl::MutexLock lock(&mu_);
    refusal_ = why;
    if (why.ok()) return;
    refused.swap(waiting_);
    waiting_commands_ = 0;
    waiting_bytes_ = 0;
  }
  for (Requests& requests : refused) RefuseAll(requests, why);
}

void StandingPartition::Expire() {
  const absl::Time now = ToAbslTime(options_.clock->Now());
  const auto has_time = [now](const std::unique_ptr<internal::Request>& request) {
    return request->options.deadline > now;
  };
  Requests expired;
  {
    absl::MutexLock lock(&mu_);
    for (Requests& together : waiting_) {
      const auto late = std::stable_partition(together.begin(), together.end(), has_time);
      for (auto at = late; at != together.end(); ++at) {
        --waiting_commands_;
        waiting_bytes_ -= (*at)->bytes;
        expired.push_back(std::move(*at));
      }
      together.erase(late, together.end());
    }
    std::erase_if(waiting_, [](const Requests& together) { return together.empty(); });
  }
  RefuseAll(expired, absl::DeadlineExceededError(
                         "no instance could decide the command before its deadline. Nothing was written"));
}

void StandingPartition::Stop(absl::Duration grace) {
  const absl::Status stopping =
      WithReason(absl::UnavailableError("the partition is stopping. The command was not decided"), "STOPPING");
  {
    absl::MutexLock lock(&mu_);
    is_stopped_ = true;
    refusal_ = stopping;
  }
  End(grace);
  Refuse(stopping);
}

// --- Calls -----------------------------------------------------------------------------------------------------------

Partition* StandingPartition::Use() const {
  absl::MutexLock lock(&mu_);
  return UseLocked();
}

Partition* StandingPartition::UseLocked() const {
  if (term_ == nullptr || is_ending_ || is_stopped_) return nullptr;
  ++users_;
  return term_.get();
}

void StandingPartition::Release() const {
  absl::MutexLock lock(&mu_);
  --users_;
}

absl::Status StandingPartition::WhyNot() const {
  if (!refusal_.ok()) return refusal_;
  return WithRetryAfter(
      WithReason(absl::UnavailableError(absl::StrCat("partition ", options_.partition.value(),
                                                     " is failing over: commands wait for the next leader")),
                 "NO_OWNER"),
      kRetryAfter);
}

absl::Status StandingPartition::Keep(Requests& requests) {
  if (is_stopped_ || !refusal_.ok()) return WhyNot();
  const std::size_t bytes = BytesOf(requests);
  if (waiting_commands_ + requests.size() > options_.queue_commands_max ||
      waiting_bytes_ + bytes > options_.queue_bytes_max) {
    return WithRetryAfter(
        WithReason(absl::ResourceExhaustedError(absl::StrCat(
                       waiting_commands_, " commands are already waiting for the partition's next leader")),
                   "QUEUE_FULL"),
        kRetryAfter);
  }
  waiting_commands_ += requests.size();
  waiting_bytes_ += bytes;
  waiting_.push_back(std::move(requests));
  return absl::OkStatus();
}

void StandingPartition::Submit(std::unique_ptr<internal::Request> request) {
  Requests one;
  one.push_back(std::move(request));
  SubmitTogether(std::move(one));
}

void StandingPartition::SubmitTogether(Requests requests) {
  const auto* const input = requests.empty() ? nullptr : internal::LeaderInput::Of(requests.front()->options);
  Partition* term = nullptr;
  absl::Status kept;
  {
    absl::MutexLock lock(&mu_);
    term = UseLocked();
    kept = CheckInputTerm(input, term == nullptr ? 0 : terms_);
    if (term == nullptr && kept.ok()) kept = Keep(requests);
  }
  if (!kept.ok()) {
    RefuseAll(requests, kept);
  } else if (term != nullptr) {
    term->SubmitTogether(std::move(requests));
  }
  if (term != nullptr) Release();
}

void StandingPartition::StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) {
  if (Partition* const term = Use()) {
    const absl::Status is_current = CheckInputTerm(internal::LeaderInput::Of(progress.get()), this->term());
    if (is_current.ok()) {
      term->StoreInput(std::move(progress), std::move(done));
    } else {
      done(is_current);
    }
    return Release();
  }
  done(WhyNoTerm());
}

absl::StatusOr<CommandOutcome> StandingPartition::FindOutcome(CommandId id) {
  Partition* const term = Use();
  if (term == nullptr) return WhyNoTerm();
  absl::StatusOr<CommandOutcome> found = term->FindOutcome(id);
  Release();
  return found;
}

absl::Status StandingPartition::WhyNoTerm() const {
  absl::MutexLock lock(&mu_);
  return WhyNot();
}

absl::Status StandingPartition::health() const {
  if (const Partition* const term = Use()) {
    absl::Status health = term->health();
    Release();
    return health;
  }
  return WhyNoTerm();
}

PartitionStats StandingPartition::stats() const {
  PartitionStats stats;
  if (const Partition* const term = Use()) {
    stats = term->stats();
    Release();
  }
  stats.durable = store_.DurableWatermark();
  absl::MutexLock lock(&mu_);
  stats.queue_commands += waiting_commands_;
  return stats;
}

std::uint64_t StandingPartition::term() const {
  absl::MutexLock lock(&mu_);
  return term_ == nullptr || is_ending_ || is_stopped_ ? 0 : terms_;
}

absl::Status StandingPartition::AtEachTerm(Prepare prepare) {
  absl::MutexLock lock(&mu_);
  prepare_.push_back(std::move(prepare));
  return absl::OkStatus();
}

const internal::AggregateOps& StandingPartition::Register(std::unique_ptr<internal::AggregateOps> ops) {
  return ops_.Register(std::move(ops));
}

}  // namespace daybook::runtime
