#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_LIST_NEWS_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_LIST_NEWS_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/wait.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/runner/todo_scopes.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/internal/follower.h"

namespace daybook::process::internal {

// What a to-do list's projection tells, until the runner takes it. It may outlive the runner.
//
// Thread safety: Take from any thread.
class ListNews final : public projection::RowFollower {
 public:
  // New rows of one batch in the order of their keys, and the place up to which it shows the log.
  struct Batch {
    LogPlace shown;
    std::vector<TodoRow> added;
    std::vector<std::string> removed;  // calls and deadlines
  };
  struct News {
    std::vector<Batch> batches;
    LogPlaces stored;  // the read model shows the logs up to there
    LogPlaces missed;  // there was too much to keep: what was told up to there is lost. Else empty
  };

  ListNews(std::shared_ptr<daybook::internal::Waker> waker, std::unique_ptr<TodoScopes> scopes)
      : waker_(std::move(waker)), scopes_(std::move(scopes)) {}

  News Take();

  // Whether an input can wait for the progress of other partitions.
  void SetOrdered(bool is_ordered) { is_ordered_ = is_ordered; }
  // Whether the runner can only go on once the read model shows more.
  void SetWaiting(bool is_waiting) { is_waiting_ = is_waiting; }

  bool IsPutOnce(std::string_view key) const override;
  void OnRow(std::string_view key, const std::string* value) override;
  void OnShown(const LogPlace& place) override;
  void OnStored(const LogPlace& place) override;
  bool IsWaiting() const override { return is_waiting_; }
  TodoScopes* scopes() override { return scopes_.get(); }

 private:
  const std::shared_ptr<daybook::internal::Waker> waker_;
  const std::unique_ptr<TodoScopes> scopes_;
  Batch told_;  // only the projection's threads use it, one at a time
  std::atomic<bool> is_waiting_ = false;
  std::atomic<bool> is_ordered_ = true;

  absl::Mutex mu_;
  News news_ ABSL_GUARDED_BY(mu_);
  std::size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  LogPlaces shown_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_LIST_NEWS_H_
