#include "daybook/projection/internal/progress_board.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"

namespace daybook::projection::internal {

ProgressBoard::ProgressBoard(const Clock& clock, PartitionId first, std::size_t partitions)
    : clock_(clock),
      first_(first),
      partitions_(partitions),
      timer_(daybook::internal::StartThread("progress-timer", [this] { RunTimer(); })) {}

ProgressBoard::~ProgressBoard() { Stop(); }

absl::StatusOr<std::size_t> ProgressBoard::AddName(std::string_view name) {
  absl::MutexLock lock(&mu_);
  const std::size_t index = rows_.size();
  if (!index_.emplace(std::string(name), index).second) {
    return absl::AlreadyExistsError(absl::StrCat("projection ", ToAbsl(name), " was added before"));
  }
  for (std::size_t log = 0; log < partitions_; ++log) {
    Row& row = rows_.emplace_back();
    row.name = name;
    row.log = log;
    by_position_.emplace_back();
    pauses_.emplace_back();
  }
  return index;
}

void ProgressBoard::SetParked(std::size_t index, const ParkedEvents& parked) {
  absl::MutexLock lock(&mu_);
  for (std::size_t log = 0; log < partitions_; ++log) rows_[index + log].parked = &parked;
}

std::vector<std::string> ProgressBoard::Names() const {
  absl::MutexLock lock(&mu_);
  std::vector<std::string> out;
  for (std::size_t i = 0; i < rows_.size(); i += partitions_) out.push_back(rows_[i].name);
  return out;
}

std::optional<std::size_t> ProgressBoard::Find(std::string_view name) const {
  absl::MutexLock lock(&mu_);
  const auto found = index_.find(name);
  if (found == index_.end()) return std::nullopt;
  return found->second;
}

void ProgressBoard::Started(std::size_t index, Position position, std::uint64_t events, Position log_end) {
  std::vector<Due> due;
  {
    absl::MutexLock lock(&mu_);
    Row& row = rows_[index];
    row.position = position;
    row.events = events;
    row.start_end = log_end;
    row.started = true;
    row.began = position;
    row.started_at = clock_.Monotonic();
    row.error = absl::OkStatus();
    any_failed_.store(std::any_of(rows_.begin(), rows_.end(), [](const Row& one) { return !one.error.ok(); }),
                      std::memory_order_release);
    TakeReached(index, due);
  }
  Call(std::move(due));
}

void ProgressBoard::Reached(std::size_t index, Position position, std::uint64_t events) {
  std::vector<Due> due;
  {
    absl::MutexLock lock(&mu_);
    rows_[index].position = position;
    rows_[index].events = events;
    TakeReached(index, due);
  }
  Call(std::move(due));
}

void ProgressBoard::Failed(std::size_t index, absl::Status why) {
  std::vector<Due> due;
  {
    absl::MutexLock lock(&mu_);
    rows_[index].error = std::move(why);
    any_failed_.store(true, std::memory_order_release);
    while (!by_position_[index].empty()) {
      due.push_back(Release(by_position_[index].begin()->second, StoppedError(rows_[index])));
    }
  }
  Call(std::move(due));
}

absl::Status ProgressBoard::StoppedError(const Row& row) {
  return WithReason(absl::UnavailableError(absl::StrCat("projection ", row.name, " has stopped at position ",
                                                        row.position.value(), ": ", row.error.message())),
                    "PROJECTION_STOPPED");
}

absl::Status ProgressBoard::ParkedError(const Row& row, Position position) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("projection ", row.name, " could not apply the command at ", position.value(),
                                          ", or waits for one that could not be applied: it is parked")),
      "CHANGES_PARKED");
}

absl::Status ProgressBoard::PendingError(const Waiter& waiter) const {
  const Position position = waiter.pending.front().second->first;
  std::string message = partitions_ == 1 ? absl::StrCat("position ", position.value(), " was not reached in time by")
                                         : std::string("the positions were not reached in time by");
  for (const auto& [index, place] : waiter.pending) {
    absl::StrAppend(&message, " ", rows_[index].name, " (at ", rows_[index].position.value());
    if (partitions_ > 1)
      absl::StrAppend(&message, " of ", place->first.value(), " in partition ", first_.value() + rows_[index].log);
    absl::StrAppend(&message, ")");
  }
  return WithReason(absl::DeadlineExceededError(message), "NOT_YET_PROJECTED");
}

ProgressBoard::Due ProgressBoard::Release(WaiterList::iterator waiter, absl::Status status) {
  for (const auto& [index, place] : (*waiter)->pending) by_position_[index].erase(place);
  if ((*waiter)->deadline != by_deadline_.end()) by_deadline_.erase((*waiter)->deadline);
  Due due{std::move((*waiter)->handler), std::move(status)};
  waiters_.erase(waiter);
  return due;
}

void ProgressBoard::TakeReached(std::size_t index, std::vector<Due>& due) {
  ByPosition& waiting = by_position_[index];
  while (!waiting.empty() && waiting.begin()->first <= rows_[index].position) {
    const Position position = waiting.begin()->first;
    const WaiterList::iterator waiter = waiting.begin()->second;
    waiting.erase(waiting.begin());
    auto& pending = (*waiter)->pending;
    std::erase_if(pending, [&](const auto& p) { return p.first == index; });
    if (rows_[index].Parks(position)) {
      due.push_back(Release(waiter, ParkedError(rows_[index], position)));
    } else if (pending.empty()) {
      due.push_back(Release(waiter, absl::OkStatus()));
    }
  }
}

const ProgressBoard::Row* ProgressBoard::RowOf(std::size_t index, PartitionId partition) const {
  if (partition < first_ || partition.value() - first_.value() >= partitions_) return nullptr;
  return &rows_[index + partition.value() - first_.value()];
}

std::optional<absl::Status> ProgressBoard::AnswerAtOnce(const std::vector<std::string>& names, const LogPlaces& places,
                                                        std::vector<std::pair<std::size_t, Position>>& pending) const {
  if (stopped_) return absl::CancelledError("the projections are stopping");
  for (const std::string& name : names) {
    const auto found = index_.find(name);
    if (found == index_.end()) return absl::NotFoundError(absl::StrCat("there is no projection ", name));
    for (const LogPlace& place : places) {
      const Row* const row = RowOf(found->second, place.partition);
      if (row == nullptr) {
        return absl::InvalidArgumentError(absl::StrCat("there is no partition ", place.partition.value()));
      }
      if (row->Parks(place.position)) return ParkedError(*row, place.position);
      if (row->position >= place.position) continue;
      if (!row->error.ok()) return StoppedError(*row);
      const std::pair<std::size_t, Position> wait(found->second + row->log, place.position);
      if (std::find(pending.begin(), pending.end(), wait) == pending.end()) pending.push_back(wait);
    }
  }
  if (pending.empty()) return absl::OkStatus();
  return std::nullopt;
}

void ProgressBoard::WhenReached(const std::vector<std::string>& names, const LogPlaces& places, absl::Duration timeout,
                                Handler done) {
  const absl::Duration now = MonotonicNow();
  std::optional<absl::Status> answer;
  {
    absl::MutexLock lock(&mu_);
    for (const std::string& name : names) {
      if (const auto found = index_.find(name); found != index_.end()) pauses_[found->second].awaited_at = now;
    }
    std::vector<std::pair<std::size_t, Position>> pending;
    answer = AnswerAtOnce(names, places, pending);
    if (!answer) {
      const auto waiter = waiters_.insert(waiters_.end(), std::make_unique<Waiter>());
      (*waiter)->handler = std::move(done);
      for (const auto& [index, position] : pending) {
        (*waiter)->pending.emplace_back(index, by_position_[index].emplace(position, waiter));
        pauses_[index].interrupted.Signal();
        pauses_[index - rows_[index].log].any_awaited.Signal();
      }
      (*waiter)->deadline = by_deadline_.end();
      if (timeout != absl::InfiniteDuration()) {
        (*waiter)->deadline = by_deadline_.emplace(clock_.Monotonic() + timeout, waiter);
        if ((*waiter)->deadline == by_deadline_.begin()) timer_changed_.Signal();
      }
    }
  }
  if (answer) done(*std::move(answer));
}

bool ProgressBoard::IsAwaited(std::size_t index, Position position) const {
  absl::MutexLock lock(&mu_);
  return !by_position_[index].empty() && by_position_[index].begin()->first <= position;
}

absl::Duration ProgressBoard::TimeSinceAwaited(std::size_t index) const {
  const absl::Duration now = MonotonicNow();
  absl::MutexLock lock(&mu_);
  return now - pauses_[index].awaited_at;
}

void ProgressBoard::Pause(std::size_t index, absl::Duration duration) {
  const absl::Duration until = MonotonicNow() + duration;
  absl::MutexLock lock(&mu_);
  while (by_position_[index].empty() && !pauses_[index].have_ended) {
    if (pauses_[index].interrupted.WaitWithTimeout(&mu_, until - MonotonicNow())) return;
  }
}

bool ProgressBoard::PauseUnlessAwaited(std::size_t index, absl::Duration duration) {
  absl::MutexLock lock(&mu_);
  for (std::size_t log = 0; log < partitions_; ++log) {
    if (!by_position_[index + log].empty()) return true;
  }
  return !pauses_[index].any_awaited.WaitWithTimeout(&mu_, duration);
}

void ProgressBoard::EndPauses(std::size_t index) {
  absl::MutexLock lock(&mu_);
  pauses_[index].have_ended = true;
  pauses_[index].interrupted.Signal();
}

void ProgressBoard::AllowPauses(std::size_t index) {
  absl::MutexLock lock(&mu_);
  pauses_[index].have_ended = false;
}

LogPlaces ProgressBoard::IfLevel(absl::FunctionRef<std::size_t()> from, std::size_t to,
                                 absl::FunctionRef<void()> change) const {
  absl::MutexLock lock(&mu_);
  const std::size_t leader = from();
  LogPlaces ahead;
  for (std::size_t log = 0; log < partitions_; ++log) {
    const Position position = rows_[leader + log].position;
    if (rows_[to + log].position < position) {
      ahead.push_back({first_.Plus(static_cast<std::uint32_t>(log)), position});
    }
  }
  if (ahead.empty()) change();
  return ahead;
}

std::vector<ProgressBoard::Row> ProgressBoard::Rows() const {
  absl::MutexLock lock(&mu_);
  return rows_;
}

std::vector<std::string> ProgressBoard::Pending(const std::vector<std::string>& names, const LogPlaces& places) const {
  absl::MutexLock lock(&mu_);
  std::vector<std::string> pending;
  for (const std::string& name : names) {
    const auto found = index_.find(name);
    const auto is_missing = [&](const LogPlace& place) {
      mu_.AssertHeld();
      const Row* const row = RowOf(found->second, place.partition);
      return row == nullptr || row->position < place.position || row->Parks(place.position);
    };
    if (found == index_.end() || std::any_of(places.begin(), places.end(), is_missing)) pending.push_back(name);
  }
  return pending;
}

void ProgressBoard::Stop() {
  std::vector<Due> due;
  {
    absl::MutexLock lock(&mu_);
    stopped_ = true;
    while (!waiters_.empty()) {
      due.push_back(Release(waiters_.begin(), absl::CancelledError("the projections are stopping")));
    }
    timer_changed_.Signal();
  }
  Call(std::move(due));
  if (timer_.joinable() && timer_.get_id() != std::this_thread::get_id()) timer_.join();
}

void ProgressBoard::RunTimer() {
  while (true) {
    std::vector<Due> due;
    {
      absl::MutexLock lock(&mu_);
      if (stopped_) return;
      if (by_deadline_.empty()) {
        timer_changed_.Wait(&mu_);
        continue;
      }
      const absl::Duration left = by_deadline_.begin()->first - clock_.Monotonic();
      if (left > absl::ZeroDuration()) {
        timer_changed_.WaitWithTimeout(&mu_, left);
        continue;
      }
      const WaiterList::iterator waiter = by_deadline_.begin()->second;
      absl::Status why = PendingError(**waiter);
      due.push_back(Release(waiter, std::move(why)));
    }
    Call(std::move(due));
  }
}

void ProgressBoard::Call(std::vector<Due> due) {
  for (Due& d : due) d.handler(std::move(d.status));
}

}  // namespace daybook::projection::internal
