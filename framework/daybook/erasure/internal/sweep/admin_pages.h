#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_ADMIN_PAGES_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_ADMIN_PAGES_H_

#include "daybook/app/host.h"
#include "daybook/erasure/internal/sweep/sweeper.h"
#include "daybook/erasure/internal/tracked_log.h"

namespace daybook::erasure::internal {

// Adds GET /erasures, GET /erasures/sweep and POST /erasures/sweep to the admin address. `log` may be null. It and the
// sweeper are parts of the host. Thread safety: as app::Host.
void AddErasurePages(Sweeper& sweeper, TrackedLog* log, app::Host& host);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_ADMIN_PAGES_H_
