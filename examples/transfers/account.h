#ifndef DAYBOOK_TRANSFERS_ACCOUNT_H_
#define DAYBOOK_TRANSFERS_ACCOUNT_H_

#include <string_view>
#include <variant>

#include "daybook/core/aggregate.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// What a participant owes in one currency, and the most that it can owe. Credit and Release are never refused, so money
// cannot get lost between two accounts.
struct Account {
  static constexpr std::string_view kCategory = "account";
  using State = v1::AccountState;
  using Command = std::variant<v1::Open, v1::Reserve, v1::CheckPayee, v1::Release, v1::Credit>;
  using Event = std::variant<v1::Opened, v1::Reserved, v1::Released, v1::Credited>;
  using Decision = daybook::Decision<Event>;

  // Also changes an account that is open. What it owes already can then be above its cap.
  static Decision Decide(const State& state, const v1::Open& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Reserve& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::CheckPayee& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Release& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Credit& command, const daybook::Context& context);
  static void Evolve(State& state, const v1::Opened& event);
  static void Evolve(State& state, const v1::Reserved& event);
  static void Evolve(State& state, const v1::Released& event);
  static void Evolve(State& state, const v1::Credited& event);
};
static_assert(daybook::Aggregate<Account>);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_ACCOUNT_H_
