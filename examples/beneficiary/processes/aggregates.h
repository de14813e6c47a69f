#ifndef BENEFICIARY_PROCESSES_AGGREGATES_H_
#define BENEFICIARY_PROCESSES_AGGREGATES_H_

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/client.h"
#include "daybook/app/app.h"

namespace beneficiary {

// The service and the tests without an API get the aggregates from here.
inline void AddAggregates(daybook::App& app) {
  app.Add<Beneficiary>({.snapshots = daybook::runtime::SnapshotPolicy::Recommended()}).Add<Client>();
}

}  // namespace beneficiary

#endif  // BENEFICIARY_PROCESSES_AGGREGATES_H_
