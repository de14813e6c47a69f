#ifndef BENEFICIARY_API_REQUESTS_H_
#define BENEFICIARY_API_REQUESTS_H_

#include <string>

#include "beneficiary/api/v1/commands.pb.h"
#include "beneficiary/api/v1/queries.pb.h"
#include "beneficiary/commands/v1/commands.pb.h"
#include "daybook/app/requests.h"

// Converts the API's requests to commands and filters, for both REST and gRPC. The aggregate validates the values.
namespace beneficiary {

commands::v1::RegisterBeneficiary ToRegisterBeneficiary(const api::v1::CreateBeneficiaryRequest& request);
commands::v1::AmendBeneficiary ToAmendBeneficiary(const api::v1::UpdateBeneficiaryRequest& request);
commands::v1::AddBankAccount ToAddBankAccount(const api::v1::CreateBankAccountRequest& request);
daybook::CommandOr<commands::v1::AmendBankAccount> ToAmendBankAccount(const api::v1::UpdateBankAccountRequest& request);
daybook::CommandOr<commands::v1::RecordScreeningResult> ToRecordScreeningResult(
    const api::v1::RecordScreeningResultRequest& request);

// Returns the id of the account that an AddBankAccount with this id adds.
std::string NewBankAccountId(const daybook::CommandId& command_id);

daybook::ListFilters ToListFilters(const api::v1::ListBeneficiariesRequest& request);
daybook::ListFilters ToReviewFilters(const api::v1::ListScreeningReviewsRequest& request);

}  // namespace beneficiary

#endif  // BENEFICIARY_API_REQUESTS_H_
