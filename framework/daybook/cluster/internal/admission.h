#ifndef DAYBOOK_CLUSTER_INTERNAL_ADMISSION_H_
#define DAYBOOK_CLUSTER_INTERNAL_ADMISSION_H_

#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "daybook/cluster/internal/duties.h"

namespace daybook::cluster::internal {

// Decides whether a starting instance may become ready, so that a rollout that drops a required process manager stops
// at its first instance.
//
// An old instance that restarts while a rollout adds a manager lacks that manager too. A file tells the two apart: it
// lists the managers with which the instance was last admitted.
//
// Thread safety: one thread at a time.
// Invariant: an admitted instance stays admitted.
class Admission {
 public:
  // Reads the file. With an empty path, nothing is read or written.
  explicit Admission(std::string file);

  // `all` includes `own`. kUnavailable: the requirements are not known yet. kFailedPrecondition, reason
  // PROCESS_MANAGER_MISSING: it lacks a manager.
  absl::Status Check(const v1::Share& own, const Shares& all, Heard heard);

 private:
  void Admit(const v1::Share& own);
  bool IsBeingAdded(const std::string& process, const Shares& all) const;

  const std::string file_;
  std::optional<std::set<std::string>> recorded_;
  bool is_admitted_ = false;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_ADMISSION_H_
