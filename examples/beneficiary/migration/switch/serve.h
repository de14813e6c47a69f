#ifndef BENEFICIARY_MIGRATION_SWITCH_SERVE_H_
#define BENEFICIARY_MIGRATION_SWITCH_SERVE_H_

#include "absl/status/status.h"
#include "beneficiary/migration/switch/settings.h"
#include "daybook/app/host.h"

namespace beneficiary::switching {

// Does what --init asks. kFailedPrecondition: a switch has used the directory.
absl::Status Init(const Settings& settings);

// An empty directory would send every write to BOS, so the switch follows the rule of services: only a missing
// directory is created unasked, and only on loopback. Call it before anything locks the directory.
absl::Status CheckDataDirectory(const Settings& settings);

// Starts the switch as the parts of a process: its edge for clients, the operator's page and the usual pages. Errors
// name what could not be opened or bound.
absl::Status Serve(const Settings& settings, daybook::app::Host& host);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_SERVE_H_
