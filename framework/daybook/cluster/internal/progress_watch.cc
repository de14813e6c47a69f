#include "daybook/cluster/internal/progress_watch.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/internal/periodic_task.h"

namespace daybook::cluster::internal {
namespace {

// In session timeouts.
constexpr double kStallSessions = 1.5;
constexpr int kStallProbationMin = 10;
constexpr int kStallProbationMax = 600;
constexpr int kSamplesPerSession = 12;

}  // namespace

void StallRecord::ObserveAsLeader(runtime::internal::WorkProgress progress, Probe probe, absl::Duration elapsed) {
  const bool has_advanced = std::exchange(done_, progress.done) != progress.done;
  pending_for_ = progress.is_pending && !has_advanced ? pending_for_ + elapsed : absl::ZeroDuration();
  if (pending_for_ < kStallSessions * session_) {
    since_stall_ += elapsed;
    // The end of a term looks like a recovery for a moment.
    if (since_stall_ >= session_ / 2 && pending_for_ == absl::ZeroDuration()) has_stalled_ = false;
    return;
  }
  if (!std::exchange(has_stalled_, true)) {
    const bool is_relapse = since_stall_ < 2 * probation_;
    probation_ = is_relapse ? std::min(2 * probation_, kStallProbationMax * session_) : kStallProbationMin * session_;
    is_explained_ = false;
  }
  since_stall_ = absl::ZeroDuration();
  if (probe != Probe::kNone) is_explained_ = probe == Probe::kFails;
}

void StallRecord::ObserveAsFollower(Probe probe, absl::Duration elapsed) {
  pending_for_ = absl::ZeroDuration();
  since_stall_ += elapsed;
  if (probe == Probe::kFails) is_explained_ = true;
  if (is_explained_ ? probe == Probe::kPasses : since_stall_ >= probation_) has_stalled_ = false;
}

class ProgressWatch::Watcher {
 public:
  Watcher(std::shared_ptr<ProgressWatch> watch, runtime::internal::LeaderWork work)
      : watch_(std::move(watch)), work_(std::move(work)) {
    Report({.is_off = !work_.progress, .stalled = {}});
    if (work_.progress) task_.emplace(watch_->session_ / kSamplesPerSession, [this] { Sample(); });
  }
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;
  ~Watcher() {
    task_.reset();
    const absl::MutexLock lock(&watch_->mu_);
    watch_->findings_.erase(work_.name);
  }

 private:
  using Probe = StallRecord::Probe;

  Situation situation() const {
    const absl::MutexLock lock(&watch_->mu_);
    return watch_->situation_;
  }

  void Report(Finding finding) {
    const absl::MutexLock lock(&watch_->mu_);
    watch_->findings_[work_.name] = std::move(finding);
  }

  // It must pass for a session timeout, so that a leader has time to notice the end of a common fault.
  void UpdateProbe() {
    if (!work_.probe || !situation().stalled.contains(work_.name)) {
      probe_ = Probe::kNone;
    } else if (++samples_ % 2 != 0) {
      return;
    } else if (!work_.probe().ok()) {
      probe_ = Probe::kFails;
    } else {
      if (probe_ == Probe::kNone || probe_ == Probe::kFails) passing_since_ = MonotonicNow();
      probe_ = MonotonicNow() - passing_since_ >= watch_->session_ ? Probe::kPasses : Probe::kRecovers;
    }
  }

  void Sample() {
    UpdateProbe();
    const Situation seen = situation();
    const absl::Duration now = MonotonicNow();
    // A process that was frozen has observed nothing meanwhile.
    absl::Duration elapsed = std::min(now - std::exchange(sampled_at_, now), watch_->session_ / 3);
    if (seen.journal == Journal::kUnusable) elapsed = absl::ZeroDuration();
    records_.resize(seen.is_led.size(), StallRecord(watch_->session_));
    Finding finding;
    finding.is_able = !work_.probe || probe_ == Probe::kPasses;
    for (std::uint32_t i = 0; i < records_.size(); ++i) {
      if (seen.is_led[i]) {
        records_[i].ObserveAsLeader(work_.progress(PartitionId(i)), probe_, elapsed);
      } else {
        records_[i].ObserveAsFollower(probe_, elapsed);
      }
      if (records_[i].has_stalled()) finding.stalled.push_back(static_cast<int>(i));
      if (records_[i].is_slow() || records_[i].has_stalled()) finding.is_able = false;
    }
    Report(std::move(finding));
  }

  const std::shared_ptr<ProgressWatch> watch_;
  const runtime::internal::LeaderWork work_;
  std::vector<StallRecord> records_;  // by partition
  Probe probe_ = Probe::kNone;
  std::uint64_t samples_ = 0;
  absl::Duration passing_since_;
  absl::Duration sampled_at_ = MonotonicNow();
  std::optional<daybook::internal::PeriodicTask> task_;
};

std::shared_ptr<void> ProgressWatch::Watch(runtime::internal::LeaderWork work) {
  return std::make_shared<Watcher>(shared_from_this(), std::move(work));
}

void ProgressWatch::Update(const Shares& all, Journal journal, v1::Share& own) {
  const absl::MutexLock lock(&mu_);
  situation_ = {{}, {}, journal};
  for (const auto& [address, share] : all) {
    for (const v1::Share::Partition& held : share.partitions())
      situation_.stalled.insert(held.stalled().begin(), held.stalled().end());
  }
  for (v1::Share::Partition& held : *own.mutable_partitions()) {
    situation_.is_led.push_back(held.is_leader());
    held.clear_stalled();
  }
  own.clear_work();
  own.clear_turned_off();
  own.clear_able();
  for (const auto& [name, finding] : findings_) {
    *(finding.is_off ? own.add_turned_off() : own.add_work()) = name;
    if (finding.is_able && journal == Journal::kUsable && situation_.stalled.contains(name)) own.add_able(name);
    for (const int partition : finding.stalled) own.mutable_partitions(partition)->add_stalled(name);
  }
}

}  // namespace daybook::cluster::internal
