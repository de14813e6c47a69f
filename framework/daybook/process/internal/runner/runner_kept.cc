// How the runner keeps work that waits for another program: commands that no aggregate accepts, and the timers of an
// outbox's held aggregates.
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/process/internal/runner/runner_impl.h"

namespace daybook::process {
namespace {

constexpr absl::Duration kRevisitInterval = absl::Seconds(1);
constexpr std::size_t kRevisitedCommandsMax = 256;  // in each interval

}  // namespace

// A process's later commands wait, because their order matters. An outbox's timers are independent.
void ProcessRunner::Impl::KeepCommand(Kind& kind, Turns::iterator turn, const absl::Status& why) {
  const absl::Status status = Annotate(why, "a command is kept until a program accepts it");
  TodoRow& row = turn->second.row;
  KeptCommand& kept = kind.kept[row.key];
  if (kind.outbox == nullptr) {
    row.value.clear();  // the next attempt then notices if an operator has ended it
    return Fail(kind, Side::kSends, turn->first, turn->second, status);
  }
  if (!kept.held && !kind.report.IsLogLimited("kept")) LogFailure(kind, turn->first, status);
  Hold(kind, kept.held, row.key, {turn->first, "", "", "", ++kept.attempts, {}}, status);
  kept.is_in_turn = false;
  Continue(kind, Side::kSends, turn);
}

void ProcessRunner::Impl::Revisit(Kind& kind) {
  if ((kind.kept.empty() && kind.paused.empty()) || MonotonicNow() < kind.next_revisit) return;
  kind.next_revisit = MonotonicNow() + kRevisitInterval;
  Turns& turns = kind.turns[static_cast<std::size_t>(Side::kTakes)];
  for (const std::string& key : std::exchange(kind.paused, {})) {
    const auto turn = turns.find(key);
    if (turn == turns.end() || turn->second.is_busy) continue;
    if (IsFull()) {
      kind.paused.insert(key);
    } else {
      Begin(kind, Side::kTakes, key, turn->second);
    }
  }
  RevisitCommands(kind);
  const absl::MutexLock lock(&mu);
  kind.kept_count = kind.kept.size();
}

void ProcessRunner::Impl::RevisitCommands(Kind& kind) {
  for (std::size_t left = std::min(kind.kept.size(), kRevisitedCommandsMax); left > 0; --left) {
    auto kept = kind.kept.upper_bound(kind.last_revisited);
    if (kept == kind.kept.end()) kept = kind.kept.begin();
    kind.last_revisited = kept->first;
    TodoRow row = {kept->first, ""};
    const WorkQueue::Reading read = kind.work->Read(row).value_or(WorkQueue::Reading::kNotYet);
    if (read == WorkQueue::Reading::kNotYet) continue;
    std::string key(internal::ReadProcessKey(row.value));
    if (read == WorkQueue::Reading::kGone || !own.Has(kind.category, key)) {
      kind.held.Release(kept->second.held);
      kind.kept.erase(kept);
    } else if (!std::exchange(kept->second.is_in_turn, true)) {
      Offer(kind, Side::kSends, std::move(key), std::move(row));
    }
  }
}

void ProcessRunner::Impl::ForgetKept(Kind& kind) {
  for (auto& [row, kept] : kind.kept) kind.held.Release(kept.held);
  kind.kept.clear();
  kind.paused.clear();
  const absl::MutexLock lock(&mu);
  kind.kept_count = 0;
}

}  // namespace daybook::process
