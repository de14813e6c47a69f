#ifndef DAYBOOK_PROJECTION_INTERNAL_CHECKPOINT_H_
#define DAYBOOK_PROJECTION_INTERNAL_CHECKPOINT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/projection/internal/event_source.h"

namespace daybook::projection::internal {

// Ends the message about a read model that cannot be used. Nobody has checked that its source still has all events.
inline constexpr char kRebuildAdvice[] =
    "Stop the service, and move the folder of the read models aside. The next start builds them again. Keep the old "
    "folder: it may hold changes that the log or the topics have lost";

// How far a projection's table has come; committed with its rows.
struct Checkpoint {
  Position position;                // 0 = nothing folded yet
  std::uint64_t events = 0;         // applied, of the types that the projection knows
  LogTip tip = {};                  // of the event at `position`
  std::uint64_t parked = 0;         // how many events the table holds that are not applied yet
  std::uint64_t large = 0;          // how many values of the table are stored in pieces
  std::string cursor;               // where the source resumes; empty if the position is sufficient
  bool has_states_in_rows = false;  // a stream may have no state row, because the projection's row holds its state
  // Only with RowScopes (partial_rows.h).
  std::optional<Position> local_until = {};  // how far the local rows reflect the log; nullopt = up to `position`
  std::optional<Position> last_shared = {};  // no later event has changed a shared row; nullopt = unknown
};

std::string EncodeCheckpoint(const Checkpoint& checkpoint);
// kDataLoss: cut or damaged. kFailedPrecondition: of a format that this program does not know.
absl::StatusOr<Checkpoint> DecodeCheckpoint(std::string_view bytes);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_CHECKPOINT_H_
