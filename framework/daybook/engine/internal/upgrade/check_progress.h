#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_CHECK_PROGRESS_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_CHECK_PROGRESS_H_

#include <cstdint>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/engine/internal/upgrade/fold_record.h"
#include "daybook/engine/internal/upgrade/pacer.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

// The FoldRecord of a running program, which lets its passes continue after a restart.
// Thread safety: every method from any thread.
class CheckProgress {
 public:
  using PageCheck = absl::FunctionRef<absl::StatusOr<std::string>(Position after)>;

  CheckProgress(std::string data_dir, const std::string& program);

  FoldRecord record() const ABSL_LOCKS_EXCLUDED(mu_);
  // The change stays in memory even if it cannot be stored.
  absl::Status Change(absl::FunctionRef<void(FoldRecord&)> change) ABSL_LOCKS_EXCLUDED(mu_);

  bool IsFinished(const std::string& pass) const;
  absl::Status Finish(const std::string& pass);
  // Checks the remaining pages of a log, up to the first one that describes a difference. Returns that, or "".
  absl::StatusOr<std::string> Continue(const std::string& pass, const store::EventStore& log, Pacer& pacer,
                                       PageCheck check);

 private:
  absl::Status Store(const std::string& pass, std::uint64_t position);

  const std::string data_dir_;
  mutable absl::Mutex mu_;
  FoldRecord record_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_CHECK_PROGRESS_H_
