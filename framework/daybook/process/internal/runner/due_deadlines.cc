#include "daybook/process/internal/runner/due_deadlines.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/base/log.h"
#include "daybook/process/internal/runner/catch_up.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

namespace {

constexpr std::int64_t kAheadUs = 10'000'000;
constexpr std::size_t kDeadlinesMax = 20'000;

}  // namespace

void DueDeadlines::Add(const TodoRow& row) {
  if (row.key < known_to_ || row.key < next_to_) rows_.insert_or_assign(row.key, row.value);
}

void DueDeadlines::Remove(std::string_view key) {
  if (const auto found = rows_.find(key); found != rows_.end()) rows_.erase(found);
}

void DueDeadlines::Refill(const projection::ReadModel& list, Timestamp now, const LogPlaces& told,
                          const LogPlaces& stored) {
  if (next_to_.empty()) {
    if (rows_.size() >= kDeadlinesMax || known_to_ > DeadlinesFrom(now.micros() + kAheadUs / 2)) return;
    next_to_ = DeadlinesFrom(now.micros() + kAheadUs);
    told_ = told;
  }
  if (!IsPast(stored, told_)) return;
  const auto unread = list.Scan(std::max(known_to_, std::string(kDeadlines)), next_to_);
  std::size_t read = 0;
  while (true) {
    const absl::StatusOr<bool> more = unread->Next();
    if (!more.ok()) {
      return Log(LogLevel::kError, "the deadlines of process instances cannot be read; retrying",
                 {{"error", more.status().ToString()}});
    }
    if (!*more) break;
    if (++read > kDeadlinesMax) {  // the rest when these are done
      next_to_ = std::string(unread->key());
      rows_.erase(rows_.lower_bound(next_to_), rows_.end());
      break;
    }
    rows_.emplace(unread->key(), unread->value());
  }
  known_to_ = std::exchange(next_to_, "");
}

bool DueDeadlines::IsWaiting(const LogPlaces& stored) const { return !next_to_.empty() && !IsPast(stored, told_); }

std::optional<TodoRow> DueDeadlines::TakeDue(Timestamp now) {
  if (rows_.empty() || rows_.begin()->first >= std::min(known_to_, DeadlinesFrom(now.micros() + 1)))
    return std::nullopt;
  auto due = rows_.extract(rows_.begin());
  return TodoRow{std::move(due.key()), std::move(due.mapped())};
}

}  // namespace daybook::process::internal
