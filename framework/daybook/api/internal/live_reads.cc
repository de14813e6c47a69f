#include "daybook/api/internal/live_reads.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {
namespace {

constexpr absl::Duration kRefreshIntervalMin = absl::Milliseconds(100);
constexpr absl::Duration kLiveCheckInterval = absl::Seconds(1);

}  // namespace

LiveReads::LiveReads(const ServiceParts& parts, Engine& engine)
    : parts_(parts),
      engine_(engine),
      changes_(projection::internal::RunnerAccess::Changes(engine.models())),
      thread_(daybook::internal::StartThread("live-reads", [this] { Work(); })) {
  changes_.SetListener(std::bind_front(&LiveReads::OnChanges, this));
}

LiveReads::~LiveReads() { End(); }

absl::Status LiveReads::Add(std::shared_ptr<LiveCall> call, const std::string& model, std::vector<Subject> subjects,
                            absl::Duration wait) {
  const absl::Duration now = MonotonicNow();
  auto owned =
      std::make_unique<Waiter>(std::move(call), parts_.FirstVersionOf(model), std::move(subjects), now, now + wait);
  Waiter& waiter = *owned;
  const absl::MutexLock lock(&mu_);
  if (is_ending_) return WithReason(absl::UnavailableError("The service is stopping. Try again."), "STOPPING");
  for (const Subject subject : waiter.subjects) models_[waiter.model].waiters[subject].insert(&waiter);
  changes_.set_wanted(true);
  waiter.place = schedule_.emplace(std::min(now + kRefreshIntervalMin, waiter.ends_at), std::move(owned));
  if (waiter.place == schedule_.begin()) schedule_changed_.Signal();
  return absl::OkStatus();
}

void LiveReads::End() {
  if (!thread_.joinable()) return;
  changes_.SetListener(nullptr);
  {
    const absl::MutexLock lock(&mu_);
    is_ending_ = true;
    schedule_changed_.Signal();
  }
  thread_.join();
}

void LiveReads::OnChanges(std::string_view version, std::span<const Subject> subjects) {
  const std::string model = parts_.FirstVersionOf(std::string(version));
  const absl::MutexLock lock(&mu_);
  const auto watched = models_.find(model);
  if (watched == models_.end()) return;
  const auto& by_subject = watched->second.waiters;
  if (subjects.empty()) {
    for (const auto& [subject, waiters] : by_subject) Wake(waiters);
  }
  absl::flat_hash_set<Subject> woken;  // most rows of a batch share some subjects
  for (const Subject subject : subjects) {
    const auto found = by_subject.find(subject);
    if (found != by_subject.end() && woken.insert(subject).second) Wake(found->second);
  }
}

void LiveReads::Wake(const absl::flat_hash_set<Waiter*>& waiters) {
  const absl::Duration now = MonotonicNow();
  for (Waiter* const waiter : waiters) {
    const absl::Duration due = std::max(now, waiter->read_at + kRefreshIntervalMin);
    if (due < waiter->place->first) Reschedule(*waiter, due);
  }
}

void LiveReads::Reschedule(Waiter& waiter, absl::Duration due) {
  Schedule::node_type entry = schedule_.extract(waiter.place);
  entry.key() = due;
  waiter.place = schedule_.insert(std::move(entry));
  if (waiter.place == schedule_.begin()) schedule_changed_.Signal();
}

std::unique_ptr<LiveReads::Waiter> LiveReads::Remove(Waiter& waiter) {
  for (const Subject subject : waiter.subjects) {
    auto& by_subject = models_[waiter.model].waiters;
    by_subject[subject].erase(&waiter);
    if (by_subject[subject].empty()) by_subject.erase(subject);
  }
  std::unique_ptr<Waiter> removed = std::move(schedule_.extract(waiter.place).mapped());
  changes_.set_wanted(!schedule_.empty());
  return removed;
}

void LiveReads::Work() {
  while (const std::optional<Waiter*> due = AwaitNext()) {
    if (*due != nullptr) {
      Refresh(**due);
    } else {
      CheckModels();
      CheckCallers();
    }
  }
}

std::optional<LiveReads::Waiter*> LiveReads::AwaitNext() {
  const absl::MutexLock lock(&mu_);
  while (true) {
    while (schedule_.empty() && !is_ending_) schedule_changed_.Wait(&mu_);
    if (schedule_.empty()) return std::nullopt;
    const absl::Duration now = MonotonicNow();
    if (now >= next_check_) {
      next_check_ = now + kLiveCheckInterval;
      return nullptr;
    }
    const auto& [due, waiter] = *schedule_.begin();
    if (due <= now || is_ending_) return waiter.get();
    schedule_changed_.WaitWithTimeout(&mu_, std::min(due, next_check_) - now);
  }
}

void LiveReads::Refresh(Waiter& waiter) {
  bool is_last = false;
  {
    // A change during the read moves the waiter forward again.
    const absl::MutexLock lock(&mu_);
    waiter.read_at = MonotonicNow();
    is_last = is_ending_ || waiter.read_at >= waiter.ends_at;
    Reschedule(waiter, waiter.ends_at);
  }
  if (!waiter.call->HasResponded()) waiter.call->Refresh(is_last);
  if (!is_last && !waiter.call->HasResponded()) return;
  std::unique_ptr<Waiter> removed;  // is destroyed without the lock
  const absl::MutexLock lock(&mu_);
  removed = Remove(waiter);
}

std::string LiveReads::ConditionOf(const std::string& model) const {
  const projection::ProjectionRunner& models = engine_.models();
  const std::string served = models.ServedVersion(model);
  std::string condition = absl::StrCat(models.VersionForTags(model), " ", models.ParkedEvents(model), " ",
                                       ReasonOf(EngineCore::Of(engine_).CheckModel(engine_, model)));
  if (projection::internal::RunnerAccess::External(models, served) == nullptr) return condition;
  for (const projection::ProjectionStatus& status : models.Status()) {
    if (status.name == served) absl::StrAppend(&condition, " ", status.events);
  }
  return condition;
}

void LiveReads::CheckModels() {
  std::vector<std::string> names;
  {
    const absl::MutexLock lock(&mu_);
    for (const auto& [name, watched] : models_) names.push_back(name);
  }
  for (const std::string& name : names) {
    const std::string condition = ConditionOf(name);
    const absl::MutexLock lock(&mu_);
    WatchedModel& watched = models_[name];
    if (std::exchange(watched.condition, condition) == condition) continue;
    for (const auto& [subject, waiters] : watched.waiters) Wake(waiters);
  }
}

void LiveReads::CheckCallers() {
  std::vector<Waiter*> waiters;
  {
    const absl::MutexLock lock(&mu_);
    for (const auto& [due, waiter] : schedule_) waiters.push_back(waiter.get());
  }
  std::erase_if(waiters, [](const Waiter* one) { return !one->call->HasResponded() && !one->call->IsAbandoned(); });
  const absl::MutexLock lock(&mu_);
  for (Waiter* const waiter : waiters) {
    waiter->ends_at = MonotonicNow();
    Reschedule(*waiter, waiter->ends_at);
  }
}

}  // namespace daybook::app::internal
