#ifndef DAYBOOK_TOOL_REPOSITORY_RECORDED_TIMES_H_
#define DAYBOOK_TOOL_REPOSITORY_RECORDED_TIMES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "daybook/core/timestamp.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/tool/repository/catalog.h"

// Decides how far the times in a repository can be trusted. They are readings of a wall clock, which can be stepped.
// The evidence is the order of the backups, and the steps that a service has measured.
// Thread safety: free functions.
namespace daybook::tool {

// Whether this machine's clock is clearly behind that time.
bool IsInFuture(Timestamp time);

// Whether the span's process later ran with another setting of the clock, except for a step into the future.
bool IsMisdated(const Catalog& catalog, const std::vector<Span>& spans, const Span& span);

// What to subtract from a misdated span's times to compare it with other spans. It is zero after a single step back,
// because either of the two clocks may then be the right one for the times that both cover.
absl::Duration ProvenLeadOf(const Catalog& catalog, const std::vector<Span>& spans, const Span& span);

// Says why the span's times do not show which writes came before `time`; "" if they do.
std::string DoubtAbout(const Catalog& catalog, const std::vector<Span>& spans, const Span& span, Timestamp time);

// How much time has passed at least. Between two backups, a clock that jumps ahead looks like a long pause, so the
// longest pause counts only as much as the next longest.
struct ProvenAges {
  // `present` has the current time, and the service's chain if it has one.
  static ProvenAges Of(const std::vector<Span>& spans, const store::internal::ChainPlace& present);

  std::map<const FoundBackup*, absl::Duration> of_backup;
  std::map<const Span*, absl::Duration> of_end;
  absl::Duration uncounted;
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_RECORDED_TIMES_H_
