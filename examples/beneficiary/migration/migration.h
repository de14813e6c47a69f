#ifndef BENEFICIARY_MIGRATION_MIGRATION_H_
#define BENEFICIARY_MIGRATION_MIGRATION_H_

#include "daybook/app/app.h"

namespace beneficiary {

// Returns the program's name, and the names of its settings for BOS.
daybook::AppInfo ProgramInfo();

// Adds everything about BOS to an app that has had DeclareService.
void AddMigration(daybook::App& app);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_MIGRATION_H_
