#include "daybook/observe/lag_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"

namespace daybook::observe {

namespace {

constexpr int kEndsPerLag = 20;

}  // namespace

absl::Status LagWatch::Check(std::uint64_t reached, std::uint64_t end, absl::Duration now) {
  absl::MutexLock lock(&mu_);
  // An end beyond the present one is that of another count: the reader was restarted.
  std::erase_if(unreached_, [&](const End& one) { return one.count <= reached || one.count > end; });
  if (reached >= end) return absl::OkStatus();
  if (unreached_.empty()) unreached_.push_back({end, now});
  const absl::Duration behind = now - unreached_.front().seen_at;
  // The longer the reader is behind, the less often an end is noted, so the list stays short.
  if (now - unreached_.back().seen_at > std::max(behind, patience_) / kEndsPerLag) unreached_.push_back({end, now});
  if (behind <= patience_) return absl::OkStatus();
  return WithReason(absl::UnavailableError(absl::StrCat("has been behind for ", absl::ToInt64Seconds(behind),
                                                        " s: ", end - reached, " ", what_, " are waiting")),
                    "FALLEN_BEHIND");
}

}  // namespace daybook::observe
