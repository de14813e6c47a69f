#include "daybook/bus/internal/state_changes.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::bus::internal {

absl::StatusOr<std::optional<StateChange>> StateChanges::Apply(const store::EventView& event, store::EventStore& log) {
  if (const absl::Status applied = fold_->Apply(event, log); !applied.ok()) {
    return Annotate(applied, absl::StrCat("position ", event.position.value()));
  }
  if (const codec::Upcasters& upcasters = route_->upcasters; upcasters.IsSplit(event.type)) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto parts, upcasters.Apply(event.type, event.data));
    for (const codec::Upcasters::Part& part : parts) types_.push_back(part.type);
  } else {
    types_.emplace_back(upcasters.CurrentType(event.type));
  }
  if (event.index + 1 < event.count || types_.empty()) return std::nullopt;
  StateChange change;
  change.stream = event.stream;
  change.event_types.swap(types_);
  change.revision = event.revision;
  DAYBOOK_ASSIGN_OR_RETURN(change.metadata, codec::DecodeEnvelope(event.envelope));
  return change;
}

}  // namespace daybook::bus::internal
