#ifndef BENEFICIARY_SERVICE_H_
#define BENEFICIARY_SERVICE_H_

#include "daybook/app/app.h"

namespace beneficiary {

// Declares the whole service: its aggregate, its read model, its API and its access rules.
void DeclareService(daybook::App& app);

}  // namespace beneficiary

#endif  // BENEFICIARY_SERVICE_H_
