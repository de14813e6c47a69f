#include "daybook/erasure/internal/hidden_events.h"

#include <algorithm>
#include <utility>

namespace daybook::erasure::internal {

void HiddenEvents::Hide(const std::string& stream, Revision before) {
  if (before == Revision()) return;
  const absl::MutexLock lock(&mu_);
  Stream& hidden = streams_[stream];
  hidden.before = std::max(hidden.before, before);
  has_any_ = true;
}

void HiddenEvents::Hold(const std::string& stream) {
  const absl::MutexLock lock(&mu_);
  ++streams_[stream].holds;
  has_any_ = true;
}

void HiddenEvents::Release(const std::string& stream) {
  const absl::MutexLock lock(&mu_);
  Stream& hidden = streams_[stream];
  if (--hidden.holds == 0 && hidden.before == Revision()) streams_.erase(stream);
}

void HiddenEvents::NoteRewritten(store::internal::StreamRevisions streams) {
  const absl::MutexLock lock(&mu_);
  for (const auto& [stream, before] : std::exchange(rewritten_, std::move(streams))) {
    const auto found = streams_.find(stream);
    if (found != streams_.end() && found->second.holds == 0 && found->second.before <= before) streams_.erase(found);
  }
  has_any_ = !streams_.empty();
}

Revision HiddenEvents::Before(std::string_view stream) const {
  if (!has_any_) return {};
  const absl::ReaderMutexLock lock(&mu_);
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return {};
  return found->second.holds > 0 ? kAllRevisions : found->second.before;
}

}  // namespace daybook::erasure::internal
