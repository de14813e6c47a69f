#ifndef BENEFICIARY_MIGRATION_COMPAT_ROUTES_H_
#define BENEFICIARY_MIGRATION_COMPAT_ROUTES_H_

#include "daybook/app/app.h"

namespace beneficiary {

// Adds BOS's own API, so that its callers need not know which system serves them. These routes are handwritten, because
// their parameters, responses and errors must be Django's.
void AddCompatRoutes(daybook::App& app);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_COMPAT_ROUTES_H_
