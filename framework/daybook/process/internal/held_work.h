#ifndef DAYBOOK_PROCESS_INTERNAL_HELD_WORK_H_
#define DAYBOOK_PROCESS_INTERNAL_HELD_WORK_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace daybook::process::internal {

// The work of one process manager that waits for a retry, for operators.
//
// Thread safety: every method from any thread.
class HeldWork {
 public:
  // Records a failure. `id` is 0 for the first one, and then the result.
  std::uint64_t Hold(std::uint64_t id, std::string process_key, std::string error) {
    const absl::MutexLock lock(&mu_);
    if (id == 0) id = ++last_id_;
    held_[id] = {std::move(process_key), std::move(error)};
    return id;
  }
  void Release(std::uint64_t id) {
    const absl::MutexLock lock(&mu_);
    held_.erase(id);
  }
  std::uint64_t size() const {
    const absl::MutexLock lock(&mu_);
    return held_.size();
  }
  // Returns the latest errors by process key.
  std::map<std::string, std::string> errors() const {
    const absl::MutexLock lock(&mu_);
    std::map<std::string, std::string> errors;
    for (const auto& [id, failure] : held_) errors.insert(failure);
    return errors;
  }

  // Asks the runner to skip the backoff of this instance's work. Returns false if none is held.
  bool RequestRetry(const std::string& process_key) {
    const absl::MutexLock lock(&mu_);
    bool found = false;
    for (const auto& [id, failure] : held_) {
      if (failure.first != process_key) continue;
      requested_.insert(id);
      found = true;
    }
    return found;
  }
  std::set<std::uint64_t> TakeRequests() {
    const absl::MutexLock lock(&mu_);
    return std::exchange(requested_, {});
  }

 private:
  mutable absl::Mutex mu_;
  std::uint64_t last_id_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<std::uint64_t, std::pair<std::string, std::string>> held_ ABSL_GUARDED_BY(mu_);
  std::set<std::uint64_t> requested_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_HELD_WORK_H_
