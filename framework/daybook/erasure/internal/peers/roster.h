#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_ROSTER_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_ROSTER_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/v1/erasure.pb.h"

namespace daybook::erasure::internal {

using RosterEntry = v1::InstanceRoster::Instance;

// Returns "ADDRESS (HOST:PATH)".
std::string NameOf(const RosterEntry& instance);

// The data directories of a cluster with --copies. Unlike Kafka's group, it keeps stopped instances, whose files may
// still hold erased values. The instances exchange their rosters with every call.
//
// Thread safety: Open first; everything else from any thread.
// Invariant: an entry is forgotten only by an operator, or by a new directory with its address and path. An instance
// that runs again renews its entry.
class Roster {
 public:
  enum class Kind : bool { kFull, kPartial };

  // A full instance writes nothing until it hears of a partial one.
  absl::Status Open(const std::string& data_dir, const std::string& address, Kind kind) ABSL_LOCKS_EXCLUDED(mu_);

  absl::Status Merge(const v1::InstanceRoster& theirs) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status Forget(const std::string& id) ABSL_LOCKS_EXCLUDED(mu_);

  v1::InstanceRoster Snapshot() const ABSL_LOCKS_EXCLUDED(mu_);
  // Without the forgotten ones.
  std::vector<RosterEntry> Others() const ABSL_LOCKS_EXCLUDED(mu_);
  bool has_partial_instance() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  v1::InstanceRoster ToMessage() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status RenewAndStore() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  std::string path_ ABSL_GUARDED_BY(mu_);
  std::string stored_ ABSL_GUARDED_BY(mu_);  // the file's text
  RosterEntry own_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, RosterEntry> entries_ ABSL_GUARDED_BY(mu_);  // by id
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_ROSTER_H_
