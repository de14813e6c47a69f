#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_HELD_WORK_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_HELD_WORK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/core/timestamp.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

// The work of one process manager whose last attempt has failed, for operators. Equal texts are stored once, because
// many calls usually fail for the same reason.
//
// Thread safety: every method from any thread.
class HeldWork {
  using Texts = std::map<std::string, std::size_t, std::less<>>;  // each with the number of its uses
  struct Record {
    Texts::iterator call;
    Texts::iterator error;
    Texts::iterator response;
    CallNumber number;
    Timestamp since;
    std::uint32_t attempts = 0;
  };
  using Records = std::multimap<std::string, Record, std::less<>>;  // by process key

 public:
  // Responses that do not fit into this are left out.
  static constexpr std::size_t kTextBytesMax = std::size_t{8} << 20U;

  // Names a record. It is empty until the work has failed.
  using Handle = std::optional<Records::iterator>;

  // Whose backoffs operators want to skip.
  struct Requests {
    bool is_all = false;
    std::set<std::string> process_keys;
    std::vector<std::pair<std::string, CallNumber>> calls;  // of these instances, each with its name
  };

  // Records a failed attempt. `number` identifies a call. A later attempt keeps the first one's `since`.
  void Hold(Handle& handle, const ProcessFailure& failure, CallNumber number = {});
  void Release(Handle& handle);

  // Work counts as stuck if it was recorded before `stuck_before`.
  std::vector<ProcessFailure> From(std::string_view first_key, std::size_t instances_max, Timestamp stuck_before) const;
  // Adds to `held`, `calls_failing` and `sagas_stuck`. The last omits the instances in `counted`.
  void Count(Timestamp stuck_before, const std::set<std::string>& counted, ProcessStatus& status) const;

  // Returns false if the instance has no held work.
  bool RequestRetry(const std::string& process_key);
  // Returns the number of instances with held work.
  std::size_t RequestRetryOfAll();
  Requests TakeRequests();

 private:
  Texts::iterator Use(std::string_view text) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void DropTexts(const Record& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  Records records_ ABSL_GUARDED_BY(mu_);
  Texts texts_ ABSL_GUARDED_BY(mu_);
  std::size_t text_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  Requests requests_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_HELD_WORK_H_
