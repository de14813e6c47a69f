#ifndef DAYBOOK_ERASURE_INTERNAL_HIDDEN_EVENTS_H_
#define DAYBOOK_ERASURE_INTERNAL_HIDDEN_EVENTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/strings.h"
#include "daybook/core/strong.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

namespace daybook::erasure::internal {

inline constexpr Revision kAllRevisions(std::numeric_limits<std::uint64_t>::max());

// The stored events whose values are erased, but may still be in the files. Thread safety: any thread.
class HiddenEvents {
 public:
  // Hides the values of the stream's events before this revision.
  void Hide(const std::string& stream, Revision before) ABSL_LOCKS_EXCLUDED(mu_);
  // Hides the values of all its events, until each Hold has had its Release.
  void Hold(const std::string& stream) ABSL_LOCKS_EXCLUDED(mu_);
  void Release(const std::string& stream) ABSL_LOCKS_EXCLUDED(mu_);
  // Notes that a sweep has rewritten the events before these revisions. They are forgotten only at the next call,
  // because an open cursor may have read ahead.
  void NoteRewritten(store::internal::StreamRevisions streams) ABSL_LOCKS_EXCLUDED(mu_);

  // Returns the stream's first revision that is served as it is stored, 0 if all are, or kAllRevisions.
  Revision Before(std::string_view stream) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Stream {
    Revision before;
    std::size_t holds = 0;
  };

  std::atomic<bool> has_any_ = false;
  mutable absl::Mutex mu_;
  StringMap<Stream> streams_ ABSL_GUARDED_BY(mu_);
  store::internal::StreamRevisions rewritten_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_HIDDEN_EVENTS_H_
