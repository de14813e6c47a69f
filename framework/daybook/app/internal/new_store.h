#ifndef DAYBOOK_APP_INTERNAL_NEW_STORE_H_
#define DAYBOOK_APP_INTERNAL_NEW_STORE_H_

#include "absl/status/status.h"
#include "daybook/app/settings.h"

// Decides who may create a log. An unmounted volume looks like the directory of a new service, so only the operator can
// tell them apart. Stores that are refilled from elsewhere need no such decision: those of query services and gateways,
// and the replicas of a journal that has records.
//
// Thread safety: free functions.
namespace daybook::app::internal {

// Returns whether only --init may create this service's log or journal. That is so unless the data directory is
// missing and every port is on loopback. Call it with the adjusted settings, before anything writes to the directory.
bool NeedsInit(const Settings& settings);

// Creates the empty log of a standalone service. kFailedPrecondition: the directory has a store, or is no place for
// one.
absl::Status InitLog(const Settings& settings);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_NEW_STORE_H_
