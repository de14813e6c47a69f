#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_ROUTES_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_ROUTES_H_

#include "daybook/app/app.h"

namespace beneficiary {

// Adds the route that shows what BOS has refused, and refuses to erase a beneficiary that BOS has. Both apply without
// --write_back_address too, because an earlier run or another instance may have written to BOS.
void AddWriteBackRoutes(daybook::App& app);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_ROUTES_H_
