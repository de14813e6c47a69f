#include "beneficiary/migration/merge/bos_ids.h"

namespace beneficiary {
namespace {

std::string BosName(std::string_view instance, std::string_view kind, std::string_view pk) {
  std::string out = "bos-";
  out.append(instance).append(kind).append(pk);
  return out;
}

}  // namespace

std::string BosBeneficiaryName(std::string_view instance, std::string_view pk) {
  return BosName(instance, ":beneficiary:", pk);
}

std::string BosBankAccountName(std::string_view instance, std::string_view pk) {
  return BosName(instance, ":bank_account:", pk);
}

std::string BosClientName(std::string_view instance, std::string_view pk) { return BosName(instance, ":client:", pk); }

}  // namespace beneficiary
