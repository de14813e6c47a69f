#ifndef BENEFICIARY_MIGRATION_CAPTURE_BOS_TIMES_H_
#define BENEFICIARY_MIGRATION_CAPTURE_BOS_TIMES_H_

#include "beneficiary/commands/v1/commands.pb.h"
#include "daybook/cdc/aggregate_mapping.h"

namespace beneficiary {

// Tells the command when BOS last changed each field, so that a write conflict compares the right commits. The
// command must already have the image of these rows.
void AddChangeTimes(const daybook::cdc::RowTree& beneficiary, commands::v1::SyncFromBos& command);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_CAPTURE_BOS_TIMES_H_
