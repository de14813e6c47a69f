#ifndef BENEFICIARY_MIGRATION_MERGE_BOS_IDS_H_
#define BENEFICIARY_MIGRATION_MERGE_BOS_IDS_H_

#include <string>
#include <string_view>

#include "beneficiary/domain/identity.h"

// The id of a row of BOS is the UUIDv5 of its name in kNamespace, so every gateway derives the same one.
namespace beneficiary {

// "bos-<instance>:beneficiary:<pk>", "bos-<instance>:bank_account:<pk>", "bos-<instance>:client:<pk>".
std::string BosBeneficiaryName(std::string_view instance, std::string_view pk);
std::string BosBankAccountName(std::string_view instance, std::string_view pk);
std::string BosClientName(std::string_view instance, std::string_view pk);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_MERGE_BOS_IDS_H_
