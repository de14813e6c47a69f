#include "daybook/subscriptions/internal/scheduler.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr int kWorkers = 2;
constexpr absl::Duration kReplicaPoll = absl::Milliseconds(10);
constexpr absl::Duration kEvidencePoll = absl::Milliseconds(500);
constexpr absl::Duration kWatchTimeout = absl::Milliseconds(200);  // how soon a watcher notices the stop
constexpr store::BatchLimits kWatchLimits = {.events_max = 4096};
constexpr absl::Duration kBusyPause = absl::Milliseconds(5);
constexpr absl::Duration kSaturatedPause = absl::Milliseconds(20);

// A watcher's cost is mostly per batch, so larger batches keep idle subscribers from slowing writes.
absl::Duration PauseAfter(std::size_t batch_events, std::uint64_t unread_events) {
  constexpr std::size_t kBusyEvents = 32;
  constexpr std::size_t kSaturatedEvents = 256;
  if (batch_events < kBusyEvents || unread_events >= batch_events) return absl::ZeroDuration();
  return batch_events < kSaturatedEvents ? kBusyPause : kSaturatedPause;
}

}  // namespace

Subscriber::Wait Subscriber::WaitAfter(PageReader::End end, absl::Duration deadline) {
  if (end == PageReader::End::kCaughtUp) return {.until = deadline, .for_events = true};
  if (end == PageReader::End::kUnconfirmed) {
    return {.until = std::min(deadline, MonotonicNow() + kEvidencePoll), .for_events = true};
  }
  if (end == PageReader::End::kMore) return {.until = -absl::InfiniteDuration()};
  return {.until = std::min(deadline, MonotonicNow() + kReplicaPoll)};
}

Scheduler::Scheduler(const Catalog& catalog, const std::vector<runtime::Partition*>& partitions) : catalog_(catalog) {
  // Reading another instance's older events blocks a worker for a round trip.
  const bool reads_peers = store::MovableLog::Of(partitions.front()->store()) != nullptr;
  for (int i = 0; i < (reads_peers ? 4 * kWorkers : kWorkers); ++i) {
    threads_.push_back(daybook::internal::StartThread("subscriptions", [this] { Work(); }));
  }
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    threads_.push_back(
        daybook::internal::StartThread("log-watch", [this, i, &log = partitions[i]->store()] { Watch(i, log); }));
  }
}

absl::Status Scheduler::Add(std::shared_ptr<Subscriber> subscriber) {
  const absl::MutexLock lock(&mu_);
  if (!stopping_.ok()) return stopping_;
  if (tasks_.size() >= kSubscribersMax) {
    const absl::Status full = absl::ResourceExhaustedError(absl::StrCat(
        "This instance already has ", kSubscribersMax, " subscribers. Try again later, or on another instance."));
    return WithRetryAfter(WithReason(full, "TOO_MANY_SUBSCRIBERS"), absl::Seconds(5));
  }
  Task& task = tasks_[subscriber.get()];
  task.subscriber = std::move(subscriber);
  queue_.push_back(&task);
  has_work_.Signal();
  return absl::OkStatus();
}

void Scheduler::Wake(const Subscriber& subscriber) {
  const absl::MutexLock lock(&mu_);
  if (const auto found = tasks_.find(&subscriber); found != tasks_.end()) WakeTask(found->second);
}

void Scheduler::Refuse(const absl::Status& why) {
  const absl::MutexLock lock(&mu_);
  refusal_ = why;
  if (why.ok()) return;
  for (auto& [subscriber, task] : tasks_) WakeTask(task);
}

void Scheduler::Stop() {
  {
    const absl::MutexLock lock(&mu_);
    stopping_ = WithRetryAfter(
        WithReason(absl::UnavailableError("The service is stopping. Subscribe again with the last cursor."),
                   "STOPPING"),
        absl::Seconds(1));
    for (auto& [subscriber, task] : tasks_) WakeTask(task);
    has_work_.SignalAll();
    has_watchers_.SignalAll();
  }
  const absl::MutexLock lock(&join_mu_);
  threads_.clear();
}

std::size_t Scheduler::size() const {
  const absl::MutexLock lock(&mu_);
  return tasks_.size();
}

// --- Workers ---------------------------------------------------------------------------------------------------------

void Scheduler::Work() {
  const absl::MutexLock lock(&mu_);
  while (Task* const task = NextTask()) {
    absl::Status stopping = stopping_.ok() ? refusal_ : stopping_;
    const absl::Duration expiry = task->subscriber->reader().expiry();
    if (MonotonicNow() >= expiry) {
      stopping =
          WithReason(absl::UnauthenticatedError("The token has expired. Continue at your cursor with a new one."),
                     "TOKEN_EXPIRED");
    }
    mu_.Unlock();
    std::optional<Subscriber::Wait> wait = task->subscriber->Run(stopping);
    mu_.Lock();
    if (wait) {
      if (stopping.ok()) wait->until = std::min(wait->until, expiry);
      Park(*task, *wait);
    } else {
      tasks_.erase(task->subscriber.get());
    }
  }
  has_work_.SignalAll();  // the other worker may have waited for the last subscriber
}

Scheduler::Task* Scheduler::NextTask() {
  while (stopping_.ok() || !tasks_.empty()) {
    const absl::Duration now = MonotonicNow();
    while (!timers_.empty() && timers_.begin()->first <= now) WakeTask(*timers_.begin()->second);
    if (queue_.empty()) {
      has_work_.WaitWithTimeout(&mu_, timers_.empty() ? absl::InfiniteDuration() : timers_.begin()->first - now);
      continue;
    }
    Task* const task = queue_.front();
    queue_.pop_front();
    task->state = State::kRunning;
    return task;
  }
  return nullptr;
}

void Scheduler::Park(Task& task, const Subscriber::Wait& wait) {
  const bool has_events = wait.for_events && !task.subscriber->reader().cursor().IsAtEnd();
  if (has_events || task.state == State::kRunningAndWoken) {
    task.state = State::kQueued;
    queue_.push_back(&task);
    return;
  }
  task.state = State::kWaiting;
  task.until = wait.until;
  timers_.emplace(task.until, &task);
  if (!wait.for_events) return;
  watching_.insert(&task);
  if (watching_.size() == 1) has_watchers_.SignalAll();
}

void Scheduler::WakeTask(Task& task) {
  if (task.state == State::kRunning) task.state = State::kRunningAndWoken;
  if (task.state != State::kWaiting) return;
  timers_.erase({task.until, &task});
  watching_.erase(&task);
  task.state = State::kQueued;
  queue_.push_back(&task);
  has_work_.Signal();
}

// --- Watchers --------------------------------------------------------------------------------------------------------

void Scheduler::Watch(std::size_t partition, store::EventStore& log) {
  std::unique_ptr<store::Subscription> subscription;
  Position read;  // the subscription's position
  Candidates candidates;
  while (const std::optional<Position> after = AwaitWatchers(partition)) {
    if (subscription == nullptr || read != *after) subscription = log.Subscribe(after->Next());
    read = *after;
    const absl::StatusOr<std::vector<store::EventView>> batch = subscription->NextBatch(kWatchLimits, kWatchTimeout);
    if (absl::IsCancelled(batch.status())) return;
    if (!batch.ok()) {  // each subscriber then reads the log itself, and reports the error
      subscription = nullptr;
      const absl::MutexLock lock(&mu_);
      while (!watching_.empty()) WakeTask(**watching_.begin());
      continue;
    }
    if (batch->empty()) continue;
    candidates.Assign(catalog_, *batch);
    read = batch->back().position;
    Offer(partition, candidates, read, PauseAfter(batch->size(), log.DurableWatermark().value() - read.value()));
  }
}

std::optional<Position> Scheduler::AwaitWatchers(std::size_t partition) {
  const absl::MutexLock lock(&mu_);
  while (stopping_.ok() && watching_.empty()) has_watchers_.Wait(&mu_);
  if (!stopping_.ok()) return std::nullopt;
  std::optional<Position> lowest;
  for (const Task* const task : watching_) {
    const Position position = task->subscriber->reader().cursor().position(partition);
    if (!lowest || position < *lowest) lowest = position;
  }
  return lowest;
}

void Scheduler::Offer(std::size_t partition, Candidates& events, Position last, absl::Duration pause) {
  const absl::MutexLock lock(&mu_);
  const std::size_t waiting = watching_.size();
  for (auto next = watching_.begin(); next != watching_.end();) {
    Task& task = **next++;  // WakeTask erases it
    PageReader& reader = task.subscriber->reader();
    const Position position = reader.cursor().position(partition);
    if (position >= last) continue;
    if (reader.filter().MayMatchAny(events, position)) {
      WakeTask(task);
    } else {
      reader.Skip(partition, last);
    }
  }
  if (pause == absl::ZeroDuration() || waiting == 0 || watching_.size() < waiting) return;
  // A subscriber that is running now will soon wait for its next events.
  has_watchers_.WaitWithTimeout(&mu_, waiting < tasks_.size() ? kBusyPause : pause);
}

}  // namespace daybook::subscriptions::internal
