#include "daybook/runtime/internal/command_transport.h"

#include <utility>

#include "daybook/base/status.h"
#include "daybook/runtime/internal/outcome_codec.h"

namespace daybook::runtime {

std::string SerializeOutcome(const CommandOutcome& outcome) {
  std::string bytes;
  internal::EncodeOutcome(outcome, internal::Fingerprint(), Timestamp(), bytes);
  return bytes;
}

absl::StatusOr<CommandOutcome> ParseOutcome(CommandId id, PartitionId partition, std::string_view bytes) {
  DAYBOOK_ASSIGN_OR_RETURN(internal::StoredOutcome stored, internal::DecodeOutcome(id, partition, bytes));
  return std::move(stored.outcome);
}

}  // namespace daybook::runtime
