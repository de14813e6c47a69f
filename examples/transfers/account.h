#ifndef DAYBOOK_TRANSFERS_ACCOUNT_H_
#define DAYBOOK_TRANSFERS_ACCOUNT_H_

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "daybook/core/aggregate.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// What a participant owes in one currency, and the most that it can owe. Credit and Release are never refused, so money
// cannot get lost between two accounts.
//
// With several partitions, atomic transfers book the account's shares (share.h). The account changes their terms in
// numbered rounds: it either lends them slices of its cap, or recalls the slices.
//
// Invariants:
//   1. No share's position exceeds its bound here: its slice, or the position that it reported after a recall.
//   2. The account reserves and lends only what its cap leaves beside its own position and all bounds.
//   3. It refuses a reservation for its cap only after a complete recall that began after the first request.
struct Account {
  static constexpr std::string_view kCategory = "account";
  using State = v1::AccountState;
  using Command = std::variant<v1::Open, v1::Reserve, v1::CheckPayee, v1::Release, v1::Credit, v1::Gather, v1::Report>;
  using Event =
      std::variant<v1::Opened, v1::Reserved, v1::Released, v1::Credited, v1::Lent, v1::Recalled, v1::Reported>;
  using Decision = daybook::Decision<Event>;

  // Also changes an account that is open. What it owes already can then be above its cap.
  static Decision Decide(const State& state, const v1::Open& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Reserve& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::CheckPayee& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Release& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Credit& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Gather& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Report& command, const daybook::Context& context);
  static void Evolve(State& state, const v1::Opened& event);
  static void Evolve(State& state, const v1::Reserved& event);
  static void Evolve(State& state, const v1::Released& event);
  static void Evolve(State& state, const v1::Credited& event);
  static void Evolve(State& state, const v1::Lent& event);
  static void Evolve(State& state, const v1::Recalled& event);
  static void Evolve(State& state, const v1::Reported& event);
};
static_assert(daybook::Aggregate<Account>);

// Returns the round to gather if a Reserve was rejected only because the shares may have the headroom.
std::optional<std::uint64_t> RoundToGather(const daybook::Reject& rejection);

// Returns the event for a Reserve, Release or Credit.
template <class Event, class Command>
Event EntryOf(const Command& command) {
  Event entry;
  entry.set_transfer_id(command.transfer_id());
  entry.set_amount(command.amount());
  return entry;
}

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_ACCOUNT_H_
