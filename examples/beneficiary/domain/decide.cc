// The business rules. Each function gets the state and a command, and returns events, Unchanged or a rejection.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/identity.h"
#include "beneficiary/domain/internal/event_here.h"
#include "beneficiary/domain/internal/fields.h"
#include "beneficiary/domain/internal/lists.h"
#include "beneficiary/domain/internal/normalise.h"
#include "beneficiary/domain/screening_rules.h"
#include "beneficiary/domain/validation.h"
#include "daybook/codec/copy_fields.h"

namespace beneficiary {

namespace {

using State = Beneficiary::State;
using Event = Beneficiary::Event;
using Decision = Beneficiary::Decision;
using daybook::Code;
using daybook::Context;
using daybook::Reject;
using daybook::Unchanged;
using daybook::codec::CopyFields;  // of a patch, it copies the fields that are present
using internal::At;

bool Registered(const State& s) { return s.lifecycle() == State::LIFECYCLE_REGISTERED; }

Reject NotRegistered() { return Reject{Code::kNotFound, "NOT_REGISTERED", "There is no such beneficiary.", {}}; }

// Most commands need a beneficiary that is registered and not removed.
std::optional<Reject> RefuseWrite(const State& s) {
  if (!Registered(s)) return NotRegistered();
  if (s.removed()) {
    return Reject{Code::kFailedPrecondition, "REMOVED", "The beneficiary was removed. Restore it first.", {}};
  }
  return std::nullopt;
}

Reject NoSuchAccount() {
  return Reject{Code::kNotFound, "BANK_ACCOUNT_NOT_FOUND", "The beneficiary has no such bank account.", {}};
}

Reject Invalid(std::vector<daybook::Violation> violations) {
  return Reject{Code::kInvalidArgument, "VALIDATION_FAILED", "The beneficiary would break these rules.",
                std::move(violations)};
}

void EvolveAll(State& s, const std::vector<Event>& events) {
  for (const Event& event : events) {
    std::visit([&s](const auto& e) { Beneficiary::Evolve(s, e); }, event);
  }
}

// Emits the events, unless they would introduce violations.
Decision Validated(const State& s, std::vector<Event> events) {
  State after = s;
  EvolveAll(after, events);
  std::vector<daybook::Violation> introduced = IntroducedViolations(s, after);
  if (!introduced.empty()) return Invalid(std::move(introduced));
  return Decision(std::move(events));
}

// Makes the screening pending if the decision changes what the provider checks.
Decision Screened(const State& s, const Context& context, Decision decision) {
  if (decision.emits()) AddPending(s, context, decision.events());
  return decision;
}

events::v1::BeneficiaryDeactivated Deactivated(const Context& context, std::string_view reason) {
  auto e = At<events::v1::BeneficiaryDeactivated>(context);
  e.set_reason(std::string(reason));
  return e;
}

events::v1::BankAccountMadeDefault MadeDefault(const Context& context, std::string_view account_id) {
  auto e = At<events::v1::BankAccountMadeDefault>(context);
  e.set_account_id(std::string(account_id));
  return e;
}

types::v1::BankAccount CreatedAccount(const types::v1::BankAccount& wanted, types::v1::EntityType holder,
                                      std::size_t index, const Context& context) {
  types::v1::BankAccount out = wanted;
  internal::Normalise(types::v1::BankAccount(), holder, out);
  out.set_id(context.DeriveId(kNamespace, CreatedBankAccountName(context.command_id, index)).ToString());
  out.clear_legacy_id();
  out.set_active(true);
  return out;
}

// The list keeps the order in which it was sent. Captured addresses come first, by their legacy ids, so an address
// keeps that id only while the list still has this order.
events::v1::EmailAddressesChanged EmailsFrom(const State& s, const commands::v1::EmailList& list,
                                             const Context& context) {
  auto out = At<events::v1::EmailAddressesChanged>(context);
  std::vector<types::v1::Email> known(s.emails().begin(), s.emails().end());
  auto next = known.begin();
  bool all_legacy_so_far = true;
  for (const std::string& text : list.email_addresses()) {
    types::v1::Email* email = out.add_emails();
    const bool is_known = std::any_of(known.begin(), known.end(), [&](const auto& e) { return e.email() == text; });
    email->set_email(is_known ? text : internal::NormaliseText(internal::kEmailRule.kind, text));
    if (!all_legacy_so_far) continue;
    const auto it = std::find_if(next, known.end(), [&](const types::v1::Email& e) { return e.email() == text; });
    if (it == known.end() || it->legacy_id().empty()) {
      all_legacy_so_far = false;
      continue;
    }
    email->set_legacy_id(it->legacy_id());
    next = it + 1;
  }
  return out;
}

bool SameEmails(const State& s, const events::v1::EmailAddressesChanged& e) {
  return std::equal(s.emails().begin(), s.emails().end(), e.emails().begin(), e.emails().end(),
                    [](const types::v1::Email& a, const types::v1::Email& b) {
                      return a.email() == b.email() && a.legacy_id() == b.legacy_id();
                    });
}

std::optional<Event> AmendDetails(const State& s, const commands::v1::AmendBeneficiary& c, const Context& context) {
  auto e = At<events::v1::DetailsAmended>(context);
  types::v1::Details& details = *e.mutable_details();
  details = s.details();
  CopyFields(c, details);
  internal::Normalise(s.details(), details);
  const std::vector<std::string> changed = internal::ChangedFields(s.details(), details);
  if (changed.empty()) return std::nullopt;
  e.mutable_changed()->Add(changed.begin(), changed.end());
  return e;
}

std::optional<Event> AmendAddress(const State& s, const commands::v1::AddressPatch& patch, const Context& context) {
  auto e = At<events::v1::AddressChanged>(context);
  if (!patch.remove()) {
    *e.mutable_address() = s.address();
    CopyFields(patch, *e.mutable_address());
    internal::Normalise(s.address(), *e.mutable_address());
  }
  const std::vector<std::string> changed = internal::ChangedFields(s.address(), e.address());
  if (changed.empty() && e.has_address() == s.has_address()) return std::nullopt;
  e.mutable_changed()->Add(changed.begin(), changed.end());
  return e;
}

std::optional<Event> AmendRegulatory(const State& s, const commands::v1::RegulatoryPatch& patch,
                                     const Context& context) {
  auto e = At<events::v1::RegulatoryDetailsChanged>(context);
  if (!patch.remove()) {
    *e.mutable_regulatory() = s.regulatory();
    CopyFields(patch, *e.mutable_regulatory());
    internal::Normalise(s.regulatory(), *e.mutable_regulatory());
  }
  const std::vector<std::string> changed = internal::ChangedFields(s.regulatory(), e.regulatory());
  if (changed.empty() && e.has_regulatory() == s.has_regulatory()) return std::nullopt;
  e.mutable_changed()->Add(changed.begin(), changed.end());
  return e;
}

void AmendAliases(const State& s, const commands::v1::AliasList& list, const Context& context,
                  std::vector<Event>& out) {
  std::vector<std::string> aliases;
  for (const std::string& alias : list.aliases()) aliases.push_back(internal::NormaliseAlias(s, alias));
  const std::unordered_set<std::string_view> wanted(aliases.begin(), aliases.end());
  std::unordered_set<std::string_view> known;
  for (const types::v1::Alias& alias : s.aliases()) {
    known.insert(alias.alias());
    if (wanted.contains(alias.alias())) continue;
    auto e = At<events::v1::AliasRemoved>(context);
    *e.mutable_alias() = alias;
    out.emplace_back(std::move(e));
  }
  for (const std::string& alias : aliases) {
    if (!known.insert(alias).second) continue;
    auto e = At<events::v1::AliasAdded>(context);
    e.mutable_alias()->set_alias(alias);
    out.emplace_back(std::move(e));
  }
}

void AddAccounts(const State& s, const commands::v1::AmendBeneficiary& c, const Context& context,
                 std::vector<Event>& out) {
  for (int i = 0; i < c.new_bank_accounts_size(); ++i) {
    types::v1::BankAccount wanted = c.new_bank_accounts(i);
    if (wanted.account_holder().empty()) wanted.set_account_holder(c.has_name() ? c.name() : s.details().name());
    auto e = At<events::v1::BankAccountAdded>(context);
    *e.mutable_bank_account() = CreatedAccount(wanted, s.details().type(), static_cast<std::size_t>(i), context);
    e.mutable_bank_account()->set_is_default(false);
    const std::string id = e.bank_account().id();
    if (internal::FindAccount(s, id) != nullptr) continue;
    out.emplace_back(std::move(e));
    if (wanted.is_default()) out.emplace_back(MadeDefault(context, id));
  }
}

types::v1::BankAccount Patched(types::v1::BankAccount account, const commands::v1::AmendBankAccount& c) {
  CopyFields(c, account);
  if (c.has_bank_name()) account.mutable_bank()->set_name(c.bank_name());
  if (c.has_bank_country_code()) account.mutable_bank()->set_country_code(c.bank_country_code());
  if (c.has_bank_address_line_1()) account.mutable_bank()->set_address_line_1(c.bank_address_line_1());
  return account;
}

// Deactivates the beneficiary if the events leave it without an active account.
void DeactivateWithoutAccount(const State& s, const Context& context, std::vector<Event>& events) {
  if (!s.active() || !internal::HasActiveAccount(s)) return;
  State after = s;
  EvolveAll(after, events);
  if (!internal::HasActiveAccount(after)) events.emplace_back(Deactivated(context, "NO_ACTIVE_BANK_ACCOUNT"));
}

Decision PendingScreening(const State& s, const std::string& review, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  if (IsManualBlock(s.screening())) return Unchanged{};
  if (s.screening().status() == types::v1::SCREENING_STATUS_PENDING && s.screening().review() == review) {
    return Unchanged{};
  }
  auto e = MadePending(s, context);
  e.mutable_screening()->set_review(review);
  return daybook::Emit(std::move(e));
}

// Commands stored by release 0.2.0 have no subject, so only the actor identifies their sender.
bool IsFromScreening(const Context& context) {
  return context.actor == kScreeningProcess && context.RunsProcess(kScreeningProcess);
}

Reject Outdated() {
  return Reject{Code::kFailedPrecondition,
                std::string(kScreeningOutdated),
                "The result is not about the beneficiary as it is now. Screen it again.",
                {}};
}

}  // namespace

Decision Beneficiary::Decide(const State& s, const commands::v1::RegisterBeneficiary& c, const Context& context) {
  if (Registered(s)) return Reject{Code::kAlreadyExists, "ALREADY_REGISTERED", "The beneficiary already exists.", {}};
  auto e = At<events::v1::BeneficiaryRegistered>(context);
  const std::string id(context.stream.key());
  e.set_id(id);
  e.set_client_id(c.client_id());
  *e.mutable_details() = c.details();
  internal::Normalise(types::v1::Details(), *e.mutable_details());
  if (c.has_address()) {
    *e.mutable_address() = c.address();
    internal::Normalise(types::v1::Address(), *e.mutable_address());
  }
  std::unordered_set<std::string> known;
  for (const std::string& typed : c.aliases()) {
    const std::string alias = internal::NormaliseText(internal::kAliasRule.kind, typed);
    if (known.insert(alias).second) e.add_aliases()->set_alias(alias);
  }
  for (const std::string& email : c.email_addresses()) {
    e.add_emails()->set_email(internal::NormaliseText(internal::kEmailRule.kind, email));
  }
  int last_default = -1;
  for (int i = 0; i < c.bank_accounts_size(); ++i) {
    if (c.bank_accounts(i).is_default()) last_default = i;
  }
  for (int i = 0; i < c.bank_accounts_size(); ++i) {
    *e.add_bank_accounts() =
        CreatedAccount(c.bank_accounts(i), c.details().type(), static_cast<std::size_t>(i), context);
    e.mutable_bank_accounts(i)->set_is_default(i == last_default);
  }
  if (c.has_regulatory()) {
    *e.mutable_regulatory() = c.regulatory();
    internal::Normalise(types::v1::Regulatory(), *e.mutable_regulatory());
  }
  e.mutable_screening()->set_status(types::v1::SCREENING_STATUS_PENDING);
  e.set_active(c.bank_accounts_size() > 0);
  e.mutable_origin()->set_system("daybook");
  e.mutable_origin()->set_id(id);
  e.set_created_at_us(context.now.micros());

  State after;
  Evolve(after, e);
  std::vector<daybook::Violation> violations = IntroducedViolations(State(), after);
  if (!IsClientId(c.client_id())) {
    violations.insert(violations.begin(),
                      {"/client_id", "CLIENT_ID_FORMAT", "A client id must be EBPCLI and six digits."});
  }
  if (!violations.empty()) return Invalid(std::move(violations));
  return daybook::Emit(std::move(e));
}

// [amend]
Decision Beneficiary::Decide(const State& s, const commands::v1::AmendBeneficiary& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  std::vector<Event> out;
  if (auto e = AmendDetails(s, c, context)) out.push_back(*std::move(e));
  if (c.has_address()) {
    if (auto e = AmendAddress(s, c.address(), context)) out.push_back(*std::move(e));
  }
  if (c.has_email_addresses()) {
    auto e = EmailsFrom(s, c.email_addresses(), context);
    if (!SameEmails(s, e)) out.emplace_back(std::move(e));
  }
  if (c.has_regulatory()) {
    if (auto e = AmendRegulatory(s, c.regulatory(), context)) out.push_back(*std::move(e));
  }
  if (c.has_aliases()) AmendAliases(s, c.aliases(), context, out);
  AddAccounts(s, c, context, out);
  return Screened(s, context, Validated(s, std::move(out)));
}
// [amend]

Decision Beneficiary::Decide(const State& s, const commands::v1::AddAlias& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  const std::string alias = internal::NormaliseAlias(s, c.alias());
  const bool known = std::any_of(s.aliases().begin(), s.aliases().end(),
                                 [&](const types::v1::Alias& other) { return other.alias() == alias; });
  if (known) return Unchanged{};
  auto e = At<events::v1::AliasAdded>(context);
  e.mutable_alias()->set_alias(alias);
  std::vector<Event> out;
  out.emplace_back(std::move(e));
  State aliases;  // their rules need nothing else, and there can be thousands of accounts
  aliases.set_lifecycle(s.lifecycle());
  *aliases.mutable_aliases() = s.aliases();
  return Screened(s, context, Validated(aliases, std::move(out)));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::RemoveAlias& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  const std::string unwanted = internal::NormaliseAlias(s, c.alias());
  std::vector<Event> out;
  for (const types::v1::Alias& alias : s.aliases()) {
    if (alias.alias() != unwanted) continue;
    auto e = At<events::v1::AliasRemoved>(context);
    *e.mutable_alias() = alias;
    out.emplace_back(std::move(e));
  }
  return Decision(std::move(out));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::AddBankAccount& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  types::v1::BankAccount account = CreatedAccount(c.bank_account(), s.details().type(), 0, context);
  if (internal::FindAccount(s, account.id()) != nullptr) return Unchanged{};
  const bool makes_default = account.is_default();
  account.set_is_default(false);

  std::vector<Event> out;
  auto e = At<events::v1::BankAccountAdded>(context);
  *e.mutable_bank_account() = account;
  out.emplace_back(std::move(e));
  if (makes_default) out.emplace_back(MadeDefault(context, account.id()));
  return Screened(s, context, Validated(s, std::move(out)));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::AmendBankAccount& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  const types::v1::BankAccount* account = internal::FindAccount(s, c.account_id());
  if (account == nullptr) return NoSuchAccount();
  auto e = At<events::v1::BankAccountAmended>(context);
  *e.mutable_bank_account() = Patched(*account, c);
  internal::Normalise(*account, s.details().type(), *e.mutable_bank_account());
  const std::vector<std::string> changed = internal::ChangedFields(*account, e.bank_account());
  if (changed.empty()) return Unchanged{};
  e.mutable_changed()->Add(changed.begin(), changed.end());

  std::vector<Event> out;
  out.emplace_back(std::move(e));
  DeactivateWithoutAccount(s, context, out);
  return Screened(s, context, Validated(s, std::move(out)));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::RemoveBankAccount& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  if (internal::FindAccount(s, c.account_id()) == nullptr) return NoSuchAccount();
  auto e = At<events::v1::BankAccountRemoved>(context);
  e.set_account_id(c.account_id());

  std::vector<Event> out;
  out.emplace_back(std::move(e));
  DeactivateWithoutAccount(s, context, out);
  return Decision(std::move(out));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::MakeBankAccountDefault& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  if (internal::FindAccount(s, c.account_id()) == nullptr) return NoSuchAccount();
  const bool is_so = std::all_of(
      s.bank_accounts().begin(), s.bank_accounts().end(),
      [&](const types::v1::BankAccount& account) { return account.is_default() == (account.id() == c.account_id()); });
  if (is_so) return Unchanged{};
  return daybook::Emit(MadeDefault(context, c.account_id()));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::ActivateBeneficiary&, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  if (s.active()) return Unchanged{};
  if (!internal::HasActiveAccount(s)) {
    return Reject{Code::kFailedPrecondition,
                  "NO_ACTIVE_BANK_ACCOUNT",
                  "A beneficiary without an active bank account cannot be active.",
                  {}};
  }
  return daybook::Emit(At<events::v1::BeneficiaryActivated>(context));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::DeactivateBeneficiary&, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  if (!s.active()) return Unchanged{};
  return daybook::Emit(Deactivated(context, "REQUESTED"));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::RecordScreeningResult& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  switch (c.status()) {
    case types::v1::SCREENING_STATUS_PENDING:
    case types::v1::SCREENING_STATUS_CLEAR:
    case types::v1::SCREENING_STATUS_BLOCKED:
      break;
    default:
      return Invalid({{"/screening/status", "REQUIRED", "A screening result must be clear, blocked or pending."}});
  }
  const std::int64_t checked_at_us = c.has_checked_at_us() ? c.checked_at_us() : context.now.micros();
  if (!IsTimeForReaders(checked_at_us)) {
    return Invalid({{"/screening/checked_at", "NOT_A_TIME", "Expected a time of the years 1 to 9999 in UTC."}});
  }
  const bool is_providers = !c.subject().empty() || (!c.manual() && IsFromScreening(context));
  if (is_providers && !WaitsForProvider(s.screening())) return Unchanged{};
  if (is_providers && c.subject() != SubjectDigest(s, *context.ids)) return Outdated();
  if (s.screening().status() == c.status() && s.screening().has_checked_at_us() &&
      s.screening().checked_at_us() == checked_at_us && s.screening().review().empty() &&
      !s.screening().blocked_by_provider()) {
    return Unchanged{};
  }
  auto e = At<events::v1::ScreeningResultRecorded>(context);
  e.mutable_screening()->set_status(c.status());
  e.mutable_screening()->set_checked_at_us(checked_at_us);
  e.mutable_screening()->set_blocked_by_provider(is_providers && c.status() == types::v1::SCREENING_STATUS_BLOCKED);
  return daybook::Emit(std::move(e));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::RequestScreening& c, const Context& context) {
  if (c.revision() > 0 && c.revision() <= s.screened_revision()) return Unchanged{};
  return PendingScreening(s, "", context);
}

Decision Beneficiary::Decide(const State& s, const commands::v1::RequestScreeningReview& c, const Context& context) {
  if (auto refused = RefuseWrite(s)) return *refused;
  const bool has_subject = !c.subject().empty();
  if ((has_subject || IsFromScreening(context)) && !WaitsForProvider(s.screening())) return Unchanged{};
  if (has_subject && c.subject() != SubjectDigest(s, *context.ids)) return Outdated();
  return PendingScreening(s, c.reason().empty() ? "UNDECIDED" : c.reason(), context);
}

Decision Beneficiary::Decide(const State& s, const commands::v1::RemoveBeneficiary&, const Context& context) {
  if (!Registered(s)) return NotRegistered();
  if (s.removed()) return Unchanged{};
  return daybook::Emit(At<events::v1::BeneficiaryRemoved>(context));
}

Decision Beneficiary::Decide(const State& s, const commands::v1::RestoreBeneficiary&, const Context& context) {
  if (!Registered(s)) return NotRegistered();
  if (!s.removed()) return Unchanged{};
  return Screened(s, context, daybook::Emit(At<events::v1::BeneficiaryRestored>(context)));
}

// The event's option `erases` makes Daybook clear the personal fields of all earlier events.
Decision Beneficiary::Decide(const State& s, const commands::v1::EraseBeneficiary&, const Context&) {
  if (s.lifecycle() == State::LIFECYCLE_PURGED) return Unchanged{};
  if (!Registered(s)) return NotRegistered();
  if (!s.removed()) {
    return Reject{Code::kFailedPrecondition, "NOT_REMOVED", "Delete the beneficiary before you erase it.", {}};
  }
  return daybook::Emit(events::v1::BeneficiaryPurged());
}

}  // namespace beneficiary
