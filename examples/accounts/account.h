#ifndef DAYBOOK_ACCOUNTS_ACCOUNT_H_
#define DAYBOOK_ACCOUNTS_ACCOUNT_H_

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "accounts/v1/accounts.pb.h"
#include "accounts/v1/events.pb.h"
#include "daybook/codec/upcasters.h"
#include "daybook/core/aggregate.h"

namespace accounts {

// A client's account. No two accounts have the same e-mail address. README.md shows the status transitions.
struct Account {
  static constexpr std::string_view kCategory = "account";
  using State = v1::AccountDetails;
  using Command =
      std::variant<v1::CreateAccount, v1::ChangeEmail, v1::EnableAccount, v1::DisableAccount, v1::DeactivateAccount,
                   v1::ForgetHolder, v1::RecordValidation, v1::CompleteEnabling, v1::AbortEnabling>;
  using Event = std::variant<v1::AccountCreated, v1::AccountValidated, v1::AccountRejected, v1::AccountEnabled,
                             v1::AccountProvisioned, v1::AccountDisabled, v1::AccountDeactivated, v1::EmailReleased,
                             v1::EmailChanged, v1::HolderForgotten>;
  using Decision = daybook::Decision<Event>;
  using Context = daybook::Context;

  static Decision Decide(const State& state, const v1::CreateAccount& command, const Context& context);
  static Decision Decide(const State& state, const v1::ChangeEmail& command, const Context& context);
  static Decision Decide(const State& state, const v1::EnableAccount&, const Context&);
  static Decision Decide(const State& state, const v1::DisableAccount& command, const Context&);
  static Decision Decide(const State& state, const v1::DeactivateAccount&, const Context&);
  static Decision Decide(const State& state, const v1::ForgetHolder&, const Context&);
  // The sagas' commands can arrive after the account has moved on. They then change nothing.
  static Decision Decide(const State& state, const v1::RecordValidation& command, const Context&);
  static Decision Decide(const State& state, const v1::CompleteEnabling& command, const Context&);
  static Decision Decide(const State& state, const v1::AbortEnabling& command, const Context&);

  static void Evolve(State& state, const v1::AccountCreated& event);
  static void Evolve(State& state, const v1::AccountValidated&) { Become(state, v1::STATUS_VALIDATED); }
  static void Evolve(State& state, const v1::AccountRejected& e) { Become(state, v1::STATUS_REJECTED, e.reason()); }
  static void Evolve(State& state, const v1::AccountEnabled& event);
  static void Evolve(State& state, const v1::AccountProvisioned& event) { state.set_card_id(event.card_id()); }
  static void Evolve(State& state, const v1::AccountDisabled& e) { Become(state, v1::STATUS_DISABLED, e.reason()); }
  static void Evolve(State& state, const v1::AccountDeactivated&) { Become(state, v1::STATUS_DEACTIVATED); }
  static void Evolve(State& state, const v1::EmailReleased&) { state.clear_email(); }
  static void Evolve(State& state, const v1::EmailChanged& event) { state.set_email(event.email()); }
  // Deactivation has cleared the other personal fields.
  static void Evolve(State& state, const v1::HolderForgotten&) { state.clear_holder(); }
  static void Become(State& state, v1::Status status, const std::string& reason = "");

  // The last event with an address's tag says whether the address is taken.
  static std::string TagOf(const std::string& email) { return "email:" + email; }
  static std::vector<std::string> TagsFor(const std::string& email) {
    return email.empty() ? std::vector<std::string>() : std::vector{TagOf(email)};  // empty once it is erased
  }
  static std::vector<std::string> TagsOf(const v1::AccountCreated& event) { return TagsFor(event.email()); }
  static std::vector<std::string> TagsOf(const v1::EmailChanged& event) { return TagsFor(event.email()); }
  static std::vector<std::string> TagsOf(const v1::EmailReleased& event) { return TagsFor(event.email()); }
  // A decision sees only the tags of its partition, so all accounts share one.
  static std::string PlacementOf(std::string_view) { return "accounts"; }
};
static_assert(daybook::Aggregate<Account> && daybook::kHasTags<Account>);

daybook::codec::Upcasters AccountUpcasters();

}  // namespace accounts

#endif  // DAYBOOK_ACCOUNTS_ACCOUNT_H_
