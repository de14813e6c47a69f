// What a deletion at BOS takes away.
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "beneficiary/migration/merge/changes_here.h"
#include "beneficiary/migration/merge/conflicts.h"
#include "beneficiary/migration/merge/field_merge.h"

namespace beneficiary::internal {

namespace {

using events::v1::ConflictResolved;
using state::v1::BeneficiaryState;
using types::v1::BankAccount;

// With more, the deletion could not be stored.
constexpr std::size_t kLossesMax = 10'000;

class Losses {
 public:
  explicit Losses(const BeneficiaryState& s) : s_(s) {}

  // Where nothing is left here, nothing is lost.
  void Add(std::string_view field, const std::string& here) {
    if (here.empty() || lost_.size() == kLossesMax) return;
    ConflictResolved& e = lost_.emplace_back();
    e.set_field(std::string(field));
    e.set_value_here(here);
    e.set_winner(types::v1::SIDE_BOS);
    e.set_rule(types::v1::CONFLICT_RULE_HARD_DELETE);
    e.set_client_id(s_.client_id());
    e.set_changed_here_at_us(ChangedAt(s_, field));
  }

  template <class Value>
  void AddIfChanged(std::string_view field, const Value& at_bos, const Value& here) {
    if (at_bos != here) Add(field, WordOf(here));
  }

  // The texts in which the two differ; `pointer_of` makes a pointer of a field's name.
  template <class M, class Fields, class PointerOf>
  void AddTexts(const Fields& fields, const M& at_bos, const M& here, PointerOf pointer_of) {
    for (const TextField<M>& field : fields) {
      AddIfChanged(pointer_of(field.name), (at_bos.*field.get)(), (here.*field.get)());
    }
  }

  std::vector<ConflictResolved> Take() { return std::move(lost_); }

 private:
  const BeneficiaryState& s_;
  std::vector<ConflictResolved> lost_;
};

void AddRow(const types::v1::BosImage& at_bos, const BeneficiaryState& here, Losses& out) {
  out.AddTexts(kDetailsTextFields, at_bos.details(), here.details(), Below(""));
  out.AddIfChanged("/type", at_bos.details().type(), here.details().type());
  out.AddIfChanged("/email_notification", at_bos.details().email_notification(), here.details().email_notification());
  out.AddIfChanged("/screening/status", at_bos.screening_status(), here.screening().status());
  if (at_bos.active() != here.active()) out.Add("/status", here.active() ? "active" : "inactive");
}

void AddAccounts(const types::v1::BosImage& at_bos, const BeneficiaryState& here, Losses& out) {
  std::unordered_map<std::string_view, const BankAccount*> known;
  for (const BankAccount& account : at_bos.bank_accounts()) known.emplace(account.id(), &account);
  for (const BankAccount& account : here.bank_accounts()) {
    const auto found = known.find(account.id());
    if (found == known.end()) {
      out.Add("/bank_accounts/" + account.id(), SummaryOf(account));
      continue;
    }
    const BankAccount& before = *found->second;
    const auto pointer_of = [&](std::string_view name) { return AccountPointer(account.id(), name); };
    out.AddTexts(kAccountTextFields, before, account, pointer_of);
    out.AddTexts(std::array{kSwiftCodeField}, before, account, pointer_of);
    out.AddTexts(kBankFields, before.bank(), account.bank(), pointer_of);
    out.AddIfChanged(pointer_of("default"), before.is_default(), account.is_default());
    out.AddIfChanged(pointer_of("active"), before.active(), account.active());
  }
}

}  // namespace

std::vector<ConflictResolved> LostWith(const BeneficiaryState& s) {
  Losses out(s);
  if (!s.has_bos_image()) return out.Take();
  const types::v1::BosImage& at_bos = s.bos_image();
  AddRow(at_bos, s, out);
  out.AddTexts(kAddressFields, at_bos.address(), s.address(), Below("/address"));
  AddAccounts(at_bos, s, out);
  out.AddTexts(kRegulatoryFields, at_bos.regulatory(), s.regulatory(), Below("/regulatory"));
  for (const types::v1::Alias& alias : s.aliases()) {
    if (alias.legacy_id().empty()) out.Add("/aliases", alias.alias());
  }
  for (const types::v1::Email& email : s.emails()) {
    if (email.legacy_id().empty()) out.Add("/email_addresses", email.email());
  }
  return out.Take();
}

}  // namespace beneficiary::internal
