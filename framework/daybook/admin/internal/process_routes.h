#ifndef DAYBOOK_ADMIN_INTERNAL_PROCESS_ROUTES_H_
#define DAYBOOK_ADMIN_INTERNAL_PROCESS_ROUTES_H_

#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/console/internal/source.h"

// What operators see of running process managers, and their actions on them. Thread safety: call both during startup.
namespace daybook::app::internal {

// Lets `source` read the engine's process instances and their failures.
void AddRunningProcesses(Engine& engine, console::internal::Source& source);

// Adds the admin routes that list process instances and failing calls, and that act on them. The arguments belong to
// earlier parts of the host.
void AddProcessRoutes(const console::internal::Source& source, Engine& engine, Host& host);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ADMIN_INTERNAL_PROCESS_ROUTES_H_
