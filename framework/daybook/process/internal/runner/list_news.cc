#include "daybook/process/internal/runner/list_news.h"

#include <algorithm>

#include "daybook/base/internal/budget.h"

namespace daybook::process::internal {

namespace {
constexpr std::size_t kNewsBytesMax = 64 * 1024 * 1024;
}  // namespace

ListNews::News ListNews::Take() {
  absl::MutexLock lock(&mu_);
  bytes_ = 0;
  News taken = std::exchange(news_, {});
  news_.stored = taken.stored;
  return taken;
}

// Their keys have a place in the log, or an id that is made from one. A step that sets a deadline again deletes its
// row first.
bool ListNews::IsPutOnce(std::string_view key) const {
  return std::string_view("ecqixd").find(key.front()) != std::string_view::npos;
}

void ListNews::OnRow(std::string_view key, const std::string* value) {
  const std::string_view list = key.substr(0, 1);
  const bool may_be_cancelled = list == kCalls || list == kDeadlines;
  if (!may_be_cancelled && list != kInputs && list != kCommands) return;
  if (value != nullptr) {
    told_.added.push_back({std::string(key), *value});
  } else if (may_be_cancelled) {
    told_.removed.emplace_back(key);
  }
}

void ListNews::OnShown(const LogPlace& place) {
  Batch batch = std::exchange(told_, {});
  batch.shown = place;
  std::size_t bytes = sizeof(Batch);
  for (const TodoRow& row : batch.added) bytes += sizeof(TodoRow) + row.key.size() + row.value.size();
  for (const std::string& key : batch.removed) bytes += sizeof(std::string) + key.size();
  std::sort(batch.added.begin(), batch.added.end(), [](const TodoRow& a, const TodoRow& b) { return a.key < b.key; });
  bool is_urgent = !batch.added.empty() || !batch.removed.empty();
  {
    absl::MutexLock lock(&mu_);
    RaiseTo(place, shown_);
    is_urgent = is_urgent || (is_ordered_ && shown_.size() > 1);
    bytes_ += bytes;
    if (bytes_ > daybook::internal::FitCache(kNewsBytesMax)) {
      bytes_ = 0;
      news_.batches.clear();
      news_.missed = shown_;
    } else {
      news_.batches.push_back(std::move(batch));
    }
  }
  if (is_urgent) waker_->Wake();
}

void ListNews::OnStored(const LogPlace& place) {
  {
    absl::MutexLock lock(&mu_);
    RaiseTo(place, news_.stored);
  }
  waker_->Wake();
}

}  // namespace daybook::process::internal
