#include "accounts/account.h"

#include <string>

#include "absl/strings/ascii.h"

namespace accounts {
namespace {

using daybook::Code;
using daybook::Emit;
using daybook::Reject;
using daybook::Unchanged;

std::string Trimmed(const std::string& text) { return std::string(absl::StripAsciiWhitespace(text)); }
std::string NormalEmail(const std::string& email) { return absl::AsciiStrToLower(Trimmed(email)); }

Reject WrongStatus(const Account::State& state, const std::string& rule) {
  if (state.status() == v1::STATUS_UNSPECIFIED) {
    return {Code::kNotFound, "ACCOUNT_NOT_FOUND", "There is no such account. Check its id."};
  }
  return {Code::kFailedPrecondition, "WRONG_STATUS", "The account has " + Status_Name(state.status()) + ". " + rule};
}

Reject EmailTaken() { return {Code::kAlreadyExists, "EMAIL_TAKEN", "An account has this address. Use another."}; }

bool IsTaken(const std::string& email, const daybook::Context& context) {
  const auto last = context.LastTagged(Account::TagOf(email));
  return last && last->type != v1::EmailReleased::descriptor()->full_name();
}

v1::EmailReleased Released(const std::string& email) {
  v1::EmailReleased released;
  released.set_email(email);
  return released;
}

}  // namespace

Account::Decision Account::Decide(const State& state, const v1::CreateAccount& command, const Context& context) {
  if (state.status() != v1::STATUS_UNSPECIFIED) return WrongStatus(state, "It cannot be created again.");
  v1::AccountCreated created;
  created.set_client_id(command.client_id());
  created.set_holder(Trimmed(command.holder()));
  created.set_email(NormalEmail(command.email()));
  if (IsTaken(created.email(), context)) return EmailTaken();
  return Emit(created);
}

Account::Decision Account::Decide(const State& state, const v1::ChangeEmail& command, const Context& context) {
  if (state.email().empty()) return WrongStatus(state, "Create a new account.");
  v1::EmailChanged changed;
  changed.set_email(NormalEmail(command.email()));
  if (changed.email() == state.email()) return Unchanged{};
  if (IsTaken(changed.email(), context)) return EmailTaken();
  return Emit(Released(state.email()), changed);
}

Account::Decision Account::Decide(const State& state, const v1::EnableAccount&, const Context&) {
  if (state.status() == v1::STATUS_ENABLED) return Unchanged{};
  if (state.status() == v1::STATUS_CREATED) return WrongStatus(state, "Wait until it is validated.");
  if (state.status() != v1::STATUS_VALIDATED && state.status() != v1::STATUS_DISABLED) {
    return WrongStatus(state, "It cannot be enabled. Create a new account.");
  }
  v1::AccountEnabled enabled;
  enabled.set_enablement(state.enablement() + 1);
  return Emit(enabled);
}

Account::Decision Account::Decide(const State& state, const v1::DisableAccount& command, const Context&) {
  if (state.status() == v1::STATUS_DISABLED) return Unchanged{};
  if (state.status() != v1::STATUS_ENABLED) return WrongStatus(state, "Only an enabled account needs disabling.");
  v1::AccountDisabled disabled;
  disabled.set_reason(Trimmed(command.reason()));
  return Emit(disabled);
}

Account::Decision Account::Decide(const State& state, const v1::DeactivateAccount&, const Context&) {
  if (state.status() == v1::STATUS_UNSPECIFIED) return WrongStatus(state, "");
  if (state.status() == v1::STATUS_DEACTIVATED) return Unchanged{};
  return Emit(Released(state.email()), v1::AccountDeactivated());
}

Account::Decision Account::Decide(const State& state, const v1::ForgetHolder&, const Context&) {
  if (state.status() != v1::STATUS_DEACTIVATED)
    return WrongStatus(state, "It needs its holder until it is deactivated.");
  if (state.holder().empty()) return Unchanged{};
  return Emit(v1::HolderForgotten());
}

Account::Decision Account::Decide(const State& state, const v1::RecordValidation& command, const Context&) {
  if (state.status() != v1::STATUS_CREATED) return Unchanged{};
  if (command.valid()) return Emit(v1::AccountValidated());
  v1::AccountRejected rejected;
  rejected.set_reason(command.reason());
  return Emit(rejected);
}

Account::Decision Account::Decide(const State& state, const v1::CompleteEnabling& command, const Context&) {
  if (state.status() != v1::STATUS_ENABLED || state.enablement() != command.enablement()) return Unchanged{};
  v1::AccountProvisioned provisioned;
  provisioned.set_card_id(command.card_id());
  return Emit(provisioned);
}

// [late]
Account::Decision Account::Decide(const State& state, const v1::AbortEnabling& command, const Context&) {
  if (state.status() != v1::STATUS_ENABLED || state.enablement() != command.enablement()) return Unchanged{};
  v1::AccountDisabled disabled;
  disabled.set_reason(command.reason());
  return Emit(disabled);
}
// [late]

void Account::Evolve(State& state, const v1::AccountCreated& event) {
  state.set_status(v1::STATUS_CREATED);
  state.set_client_id(event.client_id());
  state.set_holder(event.holder());
  state.set_email(event.email());
}

void Account::Evolve(State& state, const v1::AccountEnabled& event) {
  Become(state, v1::STATUS_ENABLED);
  state.set_enablement(event.enablement());
}

void Account::Become(State& state, v1::Status status, const std::string& reason) {
  state.set_status(status);
  state.set_reason(reason);
  state.clear_card_id();
}

// [upcasters]
daybook::codec::Upcasters AccountUpcasters() {
  daybook::codec::Upcasters upcasters;
  upcasters.Split<v1::EmailReplaced>([](const v1::EmailReplaced& old) {
    v1::EmailChanged changed;
    changed.set_email(old.new_email());
    return Emit(Released(old.old_email()), changed);
  });
  return upcasters;
}
// [upcasters]

}  // namespace accounts
