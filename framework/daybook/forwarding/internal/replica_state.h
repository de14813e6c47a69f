#ifndef DAYBOOK_FORWARDING_INTERNAL_REPLICA_STATE_H_
#define DAYBOOK_FORWARDING_INTERNAL_REPLICA_STATE_H_

#include <cstdint>

#include "absl/status/status.h"

namespace daybook::forwarding {

// The state that an instance reports for its replica of a partition.
struct ReplicaState {
  enum class Kind {
    kKept,
    kUnneeded,  // it will be removed
    kNone,      // there is none, or it is not complete yet
  };

  std::uint64_t lag = 0;  // records of the journal that it lacks
  absl::Status health;    // OK, or why the replica has stopped
  Kind kind = Kind::kKept;
};

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_REPLICA_STATE_H_
