#ifndef DAYBOOK_ERASURE_INTERNAL_RESTORE_RESTORE_GUARD_H_
#define DAYBOOK_ERASURE_INTERNAL_RESTORE_RESTORE_GUARD_H_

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
#include "daybook/erasure/internal/restore/kept_register.h"
#include "daybook/erasure/internal/rules.h"

namespace daybook::erasure::internal {

// What the log has of a registered erasure.
enum class Presence {
  kPresent,    // the erasing event, or a later one
  kAbsent,     // neither the erasure nor data that it erased
  kMissing,    // data that it erased
  kRecreated,  // only data from after the erasure, which may be a resent write or another person
};

// Keeps the erasure register complete, and watches the registered erasures that the log lacks. The register is a file
// in the data directory, and may have a second copy outside it.
// Thread safety: Open first; everything else from any thread.
class RestoreGuard {
 public:
  // `path` names the second copy, or is "". `notes` is null in memory. The arguments outlive it.
  RestoreGuard(std::string path, app::Engine& engine, const Rules& rules, NoteStore* notes)
      : path_(std::move(path)), engine_(engine), rules_(rules), notes_(notes) {}

  // Compares the register with the log, and adds the erasures that only the log has. A log that has had a second copy
  // requires one: without it, this fails until DropRequirement is called. It writes nothing during a history conflict.
  // After kUnavailable, it can be called again.
  absl::Status Open(const ErasureList& list) ABSL_LOCKS_EXCLUDED(update_mu_, mu_);
  // Call it before Open.
  absl::Status DropRequirement();

  // Passes the requirement on to a movable replica, and thus to backups.
  // kFailedPrecondition: the replica requires a register, and this instance has none.
  absl::Status RequireIn(store::EventStore& replica) const;
  // Queues new erasures for the register.
  void Add(const std::vector<ErasureNote>& notes) ABSL_LOCKS_EXCLUDED(update_mu_);
  // Looks at some of the watched streams again, and writes what the register lacks, also if it has been cut.
  absl::Status Update() ABSL_LOCKS_EXCLUDED(update_mu_, mu_);

  // Returns the streams whose last registered erasure is not in the log, each with the time of that erasure.
  std::map<std::string, std::int64_t> Lost() ABSL_LOCKS_EXCLUDED(update_mu_);
  std::size_t Count(Presence presence) const ABSL_LOCKS_EXCLUDED(mu_);
  std::vector<std::string> Streams(Presence presence, std::size_t limit) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  absl::StatusOr<std::vector<RegisterEntry>> ReadOrCreate(bool is_required) const;
  // Returns the path of the last register that the log was opened with; "" if it requires none.
  absl::StatusOr<std::string> RequiredRegister() const;
  absl::Status Require(std::optional<std::string> path) const;
  absl::StatusOr<Presence> PresenceOf(const RegisterEntry& entry) const;
  absl::Status Watch(const RegisterEntry& entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(update_mu_) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status OpenSecondCopy(const std::string& required, const std::vector<RegisterEntry>& lines) const;
  absl::Status WriteRegister() ABSL_EXCLUSIVE_LOCKS_REQUIRED(update_mu_);

  const std::string path_;
  app::Engine& engine_;
  const Rules& rules_;
  NoteStore* const notes_;
  bool drops_requirement_ = false;  // constant after Open

  absl::Mutex update_mu_;
  std::set<RegisterEntry> entries_ ABSL_GUARDED_BY(update_mu_);              // all that the register must have
  std::vector<KeptRegister> files_ ABSL_GUARDED_BY(update_mu_);              // none until Open has succeeded
  std::map<std::string, std::int64_t> watched_ ABSL_GUARDED_BY(update_mu_);  // the time of each stream's last erasure
  std::string last_watched_ ABSL_GUARDED_BY(update_mu_);

  mutable absl::Mutex mu_ ABSL_ACQUIRED_AFTER(update_mu_);
  mutable std::map<Presence, std::set<std::string>> streams_ ABSL_GUARDED_BY(mu_);  // the watched ones
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_RESTORE_RESTORE_GUARD_H_
