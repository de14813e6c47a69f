#ifndef BENEFICIARY_MIGRATION_CAPTURE_BOS_H_
#define BENEFICIARY_MIGRATION_CAPTURE_BOS_H_

#include "daybook/capture/internal/database.h"

namespace beneficiary {

// BOS as a captured database: its tables (bos_tables.h), and SyncFromBos, ForgetFromBos, SyncClient and ForgetClient as
// the commands that its rows become (bos_mapping.h).
const daybook::capture::Database& Bos();

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_CAPTURE_BOS_H_
