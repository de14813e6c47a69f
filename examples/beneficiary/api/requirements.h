#ifndef BENEFICIARY_API_REQUIREMENTS_H_
#define BENEFICIARY_API_REQUIREMENTS_H_

#include "absl/status/statusor.h"
#include "beneficiary/api/v1/queries.pb.h"

namespace beneficiary {

// Returns what a bank account of this kind needs, so that a form can ask for it. Fails with BAD_PARAMETER.
absl::StatusOr<api::v1::ListRequirementsResponse> ListRequirements(const api::v1::ListRequirementsRequest& request);

}  // namespace beneficiary

#endif  // BENEFICIARY_API_REQUIREMENTS_H_
