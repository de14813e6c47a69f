#ifndef DAYBOOK_ERASURE_INTERNAL_RESTORE_GUARD_H_
#define DAYBOOK_ERASURE_INTERNAL_RESTORE_GUARD_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/engine.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/register_file.h"
#include "daybook/erasure/internal/rules.h"

namespace daybook::erasure::internal {

// Keeps the erasure register, and withholds reads while the log lacks an erasure that the register names.
// Thread safety: Open first; Register from one thread at a time; everything else from any thread.
class RestoreGuard {
 public:
  // With an empty path, it does nothing. The engine and the rules outlive it.
  RestoreGuard(std::string path, app::Engine& engine, const Rules& rules)
      : path_(std::move(path)), engine_(engine), rules_(rules) {}

  // Compares the register with the log, and adds the erasures that only the log has.
  absl::Status Open(const ErasureList& list) ABSL_LOCKS_EXCLUDED(mu_);
  // Registers new erasures. They may replace missing ones.
  absl::Status Register(const std::vector<ErasureNote>& notes) ABSL_LOCKS_EXCLUDED(mu_);
  // Resumes reads once no erasure is missing, and the served read models show the repeated ones.
  void ResumeReadsIfSafe() ABSL_LOCKS_EXCLUDED(mu_);

  absl::Status Readiness() const ABSL_LOCKS_EXCLUDED(mu_);
  std::size_t missing() const ABSL_LOCKS_EXCLUDED(mu_);
  std::vector<std::string> MissingStreams(std::size_t limit) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  absl::StatusOr<std::vector<RegisterEntry>> ReadOrCreate() const;
  absl::StatusOr<bool> IsMissing(const RegisterEntry& entry) const;

  const std::string path_;
  app::Engine& engine_;
  const Rules& rules_;

  std::set<RegisterEntry> registered_;  // only Open and Register use it

  mutable absl::Mutex mu_;
  std::map<std::string, std::int64_t> missing_ ABSL_GUARDED_BY(mu_);  // the time of each stream's last erasure
  std::optional<LogPlaces> repeated_by_ ABSL_GUARDED_BY(mu_);         // set until the read models have reached it
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_RESTORE_GUARD_H_
