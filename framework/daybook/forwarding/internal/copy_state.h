#ifndef DAYBOOK_FORWARDING_INTERNAL_COPY_STATE_H_
#define DAYBOOK_FORWARDING_INTERNAL_COPY_STATE_H_

#include <cstdint>

#include "absl/status/status.h"

namespace daybook::forwarding {

// What an instance says of its copy of a partition.
struct CopyState {
  enum class Kind {
    kKept,
    kUnneeded,  // it will be removed
    kNone,      // there is none, or it is not complete yet
  };

  std::uint64_t lag = 0;  // records of the journal that it lacks
  absl::Status health;    // OK, or why the copy has stopped
  Kind kind = Kind::kKept;
};

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_COPY_STATE_H_
