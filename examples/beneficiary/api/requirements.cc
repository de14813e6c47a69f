#include "beneficiary/api/requirements.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "beneficiary/domain/typed_text.h"
#include "beneficiary/domain/validation.h"
#include "daybook/base/reason.h"

namespace beneficiary {
namespace {

absl::Status BadParameter(const char* name, const char* expected) {
  return daybook::WithReason(absl::InvalidArgumentError(absl::StrCat("Parameter ", name, ": expected ", expected, ".")),
                             "BAD_PARAMETER");
}

bool IsLetters(const std::string& text, std::size_t count) {
  return text.size() == count && std::ranges::all_of(text, [](char c) { return absl::ascii_isalpha(c); });
}

}  // namespace

absl::StatusOr<api::v1::ListRequirementsResponse> ListRequirements(const api::v1::ListRequirementsRequest& request) {
  const std::string bank_country = NormaliseCode(request.bank_country());
  const std::string currency = NormaliseCode(request.currency());
  if (!IsLetters(bank_country, 2)) return BadParameter("bank_country", "two letters, as in ES");
  if (bank_country == "UK") return BadParameter("bank_country", "GB, not UK");
  if (bank_country == "EL") return BadParameter("bank_country", "GR, not EL");
  if (!IsLetters(currency, 3)) return BadParameter("currency", "three letters, as in EUR");
  if (!api::v1::EntityType_IsValid(request.type())) return BadParameter("type", "business or personal");
  const bool is_personal = request.type() == api::v1::ENTITY_TYPE_PERSONAL;
  const auto type = is_personal ? types::v1::ENTITY_TYPE_PERSONAL : types::v1::ENTITY_TYPE_BUSINESS;

  api::v1::ListRequirementsResponse response;
  for (const Requirement& rule : Requirements(bank_country, currency, type)) {
    api::v1::Requirement& requirement = *response.add_requirements();
    requirement.set_field(rule.field);
    requirement.set_required(rule.required);
    requirement.set_pattern(rule.pattern);
    requirement.set_check(rule.check);
  }
  return response;
}

}  // namespace beneficiary
