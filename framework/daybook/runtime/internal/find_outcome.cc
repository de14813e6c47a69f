#include "daybook/runtime/internal/find_outcome.h"

#include <optional>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/runtime/internal/outcome_codec.h"

namespace daybook::runtime::internal {

absl::StatusOr<CommandOutcome> FindOutcome(store::EventStore& store, const PartitionOptions& options, CommandId id) {
  const Timestamp not_before = FromAbslTime(ToAbslTime(options.clock->Now()) - options.outcome_retention);
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<store::OutcomeRow> row, store.FindOutcome(id, not_before));
  const auto missing = [id] { return absl::NotFoundError("no outcome is stored for command " + id.ToString()); };
  if (!row.has_value()) return missing();
  DAYBOOK_ASSIGN_OR_RETURN(StoredOutcome stored, DecodeOutcome(id, options.partition, row->value));
  if (stored.is_marker) return missing();
  stored.outcome.duplicate = false;
  return std::move(stored.outcome);
}

}  // namespace daybook::runtime::internal
