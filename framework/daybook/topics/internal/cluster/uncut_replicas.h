#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_UNCUT_REPLICAS_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_UNCUT_REPLICAS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::topics::internal {

// Whether replicas without a consistent cut may continue without their journal. --accept_inconsistent chooses.
enum class UncutReplicas : std::uint8_t { kRefuse, kAccept };

// Thread safety: a free function.
inline absl::Status CheckHasCut(const store::internal::StoredLogs& stored, UncutReplicas uncut) {
  if (uncut == UncutReplicas::kAccept || IsConsistent(stored)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      stored.directory, " is ", store::internal::kPossiblyInconsistent,
      ". Use a backup of a running instance. If the cluster was idle when this data was last written, or you will ",
      "reconcile the data, add --accept_inconsistent"));
}

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_UNCUT_REPLICAS_H_
