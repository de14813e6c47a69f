#ifndef BENEFICIARY_MIGRATION_CONFLICTS_CONFLICT_PAGE_H_
#define BENEFICIARY_MIGRATION_CONFLICTS_CONFLICT_PAGE_H_

#include <string>

#include "beneficiary/conflicts/v1/conflicts.pb.h"
#include "daybook/app/requests.h"

namespace beneficiary {

// Renders a page of /v1/conflicts as HTML.
std::string ConflictsPage(const daybook::ListPage<conflicts::v1::Conflict>& page);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_CONFLICTS_CONFLICT_PAGE_H_
