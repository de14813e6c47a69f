#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_ADD_WRITE_BACK_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_ADD_WRITE_BACK_H_

#include "daybook/app/app.h"

namespace beneficiary {

// Makes the service write its changes back to BOS if --write_back_address says where BOS is. Precondition: the app has
// the aggregate Beneficiary.
void AddWriteBack(daybook::App& app);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_ADD_WRITE_BACK_H_
