#ifndef BENEFICIARY_PROCESSES_BENEFICIARY_APP_H_
#define BENEFICIARY_PROCESSES_BENEFICIARY_APP_H_

#include "beneficiary/api/api.h"
#include "daybook/app/app.h"

namespace beneficiary {

// The service without its sources: aggregates, read models and API.
// It needs `start_refusal_finder` only if it can write back to BOS.
daybook::App BeneficiaryApp(api::StartRefusalFinder start_refusal_finder = nullptr,
                            const daybook::app::Extension* subscriptions = nullptr);

}  // namespace beneficiary

#endif  // BENEFICIARY_PROCESSES_BENEFICIARY_APP_H_
