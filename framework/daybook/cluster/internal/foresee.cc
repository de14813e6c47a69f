#include "daybook/cluster/internal/foresee.h"

#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/batch_checks.h"

namespace daybook::cluster::internal {

absl::StatusOr<Foreseen> Foresee(store::EventStore& store, const store::Batch& batch) {
  DAYBOOK_RETURN_IF_ERROR(store.health());
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckBatch(batch));
  if (store::internal::HasTags(batch)) DAYBOOK_RETURN_IF_ERROR(store.CheckTags());
  Foreseen foreseen;
  foreseen.appended.last = store.DurableWatermark();
  foreseen.first_position = foreseen.appended.last.Next();
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckFirstPosition(batch.first_position, foreseen.first_position));
  if (!batch.appends.empty()) foreseen.appended.first = foreseen.first_position;
  StringMap<Revision> revisions;
  for (const store::StreamAppend& append : batch.appends) {
    const auto [at, is_first] = revisions.try_emplace(append.stream.text());
    if (is_first) {
      DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, store.Head(append.stream));
      at->second = head.revision;
    }
    DAYBOOK_RETURN_IF_ERROR(store::internal::CheckExpected(append, at->second));
    foreseen.revisions.push_back(at->second);
    at->second = at->second.Plus(append.events.size());
    foreseen.appended.last_revisions.push_back(at->second);
    foreseen.appended.last = foreseen.appended.last.Plus(append.events.size());
  }
  return foreseen;
}

}  // namespace daybook::cluster::internal
