#include "beneficiary/domain/validation.h"

#include <algorithm>
#include <array>
#include <format>
#include <unordered_map>
#include <utility>

#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/internal/account_checks.h"
#include "beneficiary/domain/internal/account_rules.h"
#include "beneficiary/domain/internal/explain.h"
#include "beneficiary/domain/internal/normalise.h"
#include "beneficiary/domain/internal/text_checks.h"
#include "beneficiary/domain/typed_text.h"

namespace beneficiary {

namespace {

using daybook::Violation;
using internal::Finding;
using internal::Place;
using state::v1::BeneficiaryState;
using types::v1::BankAccount;

// Visits every part of one beneficiary, and collects the findings.
class Validator {
 public:
  Validator(const BeneficiaryState& s, Transliterate transliterate) : s_(s), transliterate_(transliterate) {}

  std::vector<Finding> Run() && {
    if (s_.lifecycle() != BeneficiaryState::LIFECYCLE_REGISTERED) return {};
    CheckDetails();
    CheckList("/aliases", s_.aliases_size(), &Validator::CheckAlias);
    CheckList("/email_addresses", s_.emails_size(), &Validator::CheckEmail);
    CheckList("/bank_accounts", s_.bank_accounts_size(), &Validator::CheckAccount);
    return std::move(out_.all);
  }

 private:
  // Returns true if normalising may change one of the message's codes.
  template <class Fields, class M>
  bool CheckTexts(const Fields& fields, const M& message, const Place& parent) {
    bool may_change = false;
    for (const internal::TextField<M>& field : fields) {
      const std::string& value = (message.*field.get)();
      if (!value.empty()) may_change |= CheckText(field.rule, value, parent.Field(field.pointer), transliterate_, out_);
    }
    return may_change;
  }

  void CheckCountry(const Place& place, const std::string& value) {
    if (value.empty() || IsCountryCode(value)) return;
    const std::string code = NormaliseCode(value);
    if (!code.empty() && !IsCountryCode(code)) out_.Refuse(place, "COUNTRY_CODE", code, internal::ExplainCountry(code));
  }

  void CheckDetails() {
    if (IsBlank(s_.details().name())) out_.Refuse({"/name"}, "REQUIRED", "", "A beneficiary needs a name.");
    if (s_.details().type() == types::v1::ENTITY_TYPE_UNSPECIFIED) {
      out_.Refuse({"/type"}, "REQUIRED", "", "A beneficiary is business or personal.");
    }
    CheckTexts(internal::kDetailsTextFields, s_.details(), {});
    CheckTexts(internal::kAddressFields, s_.address(), {"/address"});
    CheckCountry({"/address/country_code"}, s_.address().country_code());
    CheckTexts(internal::kRegulatoryFields, s_.regulatory(), {"/regulatory"});
  }

  // An oversized list gets a single finding, which findings about its elements would only bury.
  void CheckList(std::string_view pointer, int count, void (Validator::*check)(Place)) {
    if (count > internal::kElementsMax) {
      out_.Refuse({pointer}, "TOO_MANY", "",
                  std::format("At most {} elements fit in this list.", internal::kElementsMax));
      return;
    }
    for (int i = 0; i < count; ++i) (this->*check)({pointer, i});
  }

  void CheckAlias(Place place) {
    const std::string& alias = s_.aliases(place.index).alias();
    if (IsBlank(alias)) out_.Refuse(place, "REQUIRED", alias, "An alias must not be blank.");
    CheckText(internal::kAliasRule, alias, place, transliterate_, out_);
  }

  void CheckEmail(Place place) {
    const std::string& email = s_.emails(place.index).email();
    const bool is_valid = IsPrintableAscii(email) && IsEmailAddress(email);
    if (!is_valid && !IsEmailAddress(internal::NormaliseText(internal::kEmailRule.kind, email))) {
      out_.Refuse(place, "EMAIL_FORMAT", email, "This is not an e-mail address.");
    }
    CheckText(internal::kEmailRule, email, place, transliterate_, out_);
  }

  void CheckAccount(Place place) {
    const BankAccount& stored = s_.bank_accounts(place.index);
    place.key = stored.id();
    bool may_change = CheckTexts(internal::kAccountTextFields, stored, place);
    may_change |= CheckTexts(std::array{internal::kSwiftCodeField}, stored, place);
    may_change |= CheckTexts(internal::kBankFields, stored.bank(), place);
    if (!may_change && stored.bank_identifier_type().empty()) return CheckNormalisedAccount(stored, place);
    BankAccount normal = stored;
    internal::Normalise(BankAccount::default_instance(), s_.details().type(), normal);
    CheckNormalisedAccount(normal, place);
  }

  void CheckNormalisedAccount(const BankAccount& account, const Place& place) {
    CheckCountry(place.Field("bank/country_code"), account.bank().country_code());
    const internal::AccountData* const rules = CheckAccountCodes(account, s_.details().type(), place, out_);
    if (rules == nullptr) return;
    for (const internal::FieldData& rule : rules->fields) {
      if (rule.pointer.starts_with(internal::kAccountPrefix) || !Lacks(rule.pointer)) continue;
      // Several accounts may need the same field of the beneficiary, but it is reported only once.
      const auto is_same = [&](const Finding& f) {
        return f.violation.pointer == rule.pointer && f.violation.code == "REQUIRED";
      };
      if (std::ranges::any_of(out_.all, is_same)) continue;
      out_.Refuse({rule.pointer}, "REQUIRED", "", "A payment to one of the bank accounts needs this.");
    }
  }

  // Returns whether the beneficiary lacks one of its own fields. A missing address is reported without its city.
  bool Lacks(std::string_view pointer) const {
    const bool has_address = std::ranges::any_of(
        internal::kAddressFields, [&](const auto& field) { return !IsBlank((s_.address().*field.get)()); });
    if (pointer == "/address") return !has_address;
    if (pointer == "/address/city") return has_address && IsBlank(s_.address().city());
    return std::ranges::any_of(internal::kDetailsTextFields, [&](const auto& field) {
      return pointer.substr(1) == field.pointer && IsBlank((s_.details().*field.get)());
    });
  }

  const BeneficiaryState& s_;
  const Transliterate transliterate_;
  internal::Findings out_;
};

std::vector<Finding> FindWithoutWarnings(const BeneficiaryState& s) {
  std::vector<Finding> out = Validator(s, nullptr).Run();
  std::erase_if(out, [](const Finding& finding) { return finding.is_warning; });
  return out;
}

}  // namespace

std::vector<Violation> Validate(const BeneficiaryState& s, Transliterate transliterate) {
  std::vector<Violation> out;
  for (Finding& finding : Validator(s, transliterate).Run()) out.push_back(std::move(finding.violation));
  return out;
}

std::vector<Violation> IntroducedViolations(const BeneficiaryState& before, const BeneficiaryState& after) {
  std::vector<Violation> out;
  std::vector<Finding> found = FindWithoutWarnings(after);
  if (found.empty()) return out;
  std::unordered_map<std::string, int> known;
  for (Finding& finding : FindWithoutWarnings(before)) ++known[std::move(finding.identity)];
  for (Finding& finding : found) {
    const auto it = known.find(finding.identity);
    if (it != known.end() && it->second-- > 0) continue;
    out.push_back(std::move(finding.violation));
  }
  return out;
}

std::vector<Requirement> Requirements(std::string_view bank_country, std::string_view currency,
                                      types::v1::EntityType type) {
  std::vector<Requirement> out = {{"/name", true, "", ""}, {"/type", true, "^(business|personal)$", ""}};
  out.push_back({std::string(internal::kAccountPrefix) + "currency", true, "^[A-Z]{3}$", ""});
  out.push_back({std::string(internal::kAccountPrefix) + "bank/country_code", true, "^[A-Z]{2}$", ""});
  for (const internal::FieldData& rule : internal::AccountRules(bank_country, currency, type).fields) {
    std::string_view pattern = rule.pattern;
    for (const internal::CheckPattern& shown : internal::kCheckPatterns) {
      if (pattern.empty() && shown.check == rule.check) pattern = shown.pattern;
    }
    out.push_back({std::string(rule.pointer), rule.required, std::string(pattern), std::string(rule.check)});
  }
  return out;
}

}  // namespace beneficiary
