#ifndef BENEFICIARY_MIGRATION_CONFLICTS_CONFLICTS_H_
#define BENEFICIARY_MIGRATION_CONFLICTS_CONFLICTS_H_

#include <string_view>
#include <variant>

#include "beneficiary/conflicts/v1/conflicts.pb.h"
#include "beneficiary/events/v1/events.pb.h"
#include "daybook/app/app.h"
#include "daybook/core/projection.h"
#include "daybook/core/recorded.h"

namespace beneficiary {

// The values that were overwritten because BOS and this service had changed the same field. Once BOS has masked or
// deleted a beneficiary, its values are erased here too.
struct ConflictProjection {
  static constexpr std::string_view kName = "conflicts.v2";

  using RowMessage = std::variant<conflicts::v1::Conflict, conflicts::v1::ConflictCount>;

  static void On(const daybook::Recorded<events::v1::ConflictResolved>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<events::v1::BeneficiaryPurged>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<events::v1::BeneficiaryMasked>& recorded, daybook::ViewWriter& out);
  static void On(const daybook::Recorded<events::v1::SyncedFromBos>& recorded, daybook::ViewWriter& out);
  template <class Event>
  static void On(const daybook::Recorded<Event>&, daybook::ViewWriter&) {}
};

// Adds that read model, its list at /v1/conflicts, and the metric conflicts_resolved.
void AddConflicts(daybook::App& app);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_CONFLICTS_CONFLICTS_H_
