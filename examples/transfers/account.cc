#include "transfers/account.h"

#include <cstdint>
#include <optional>

#include "transfers/money.h"

namespace transfers {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reject;

namespace {

template <class Event, class Command>
Event EntryOf(const Command& command) {
  Event entry;
  entry.set_transfer_id(command.transfer_id());
  entry.set_amount(command.amount());
  return entry;
}

bool IsOpen(const v1::AccountState& state) { return state.has_opened() && !state.opened().suspended(); }

}  // namespace

Account::Decision Account::Decide(const State& state, const v1::Open& command, const Context&) {
  Reject reject{Code::kInvalidArgument, "ACCOUNT_NOT_VALID", "The account cannot be opened like this.", {}};
  const std::optional<std::int64_t> cap = ParseAmount(command.net_debit_cap());
  if (!cap) reject.violations.push_back({"/net_debit_cap", "NOT_AN_AMOUNT", "is not an amount like 1000.00"});
  if (command.endpoint().empty()) reject.violations.push_back({"/endpoint", "REQUIRED", "is empty"});
  if (!reject.violations.empty()) return reject;
  v1::Opened opened;
  opened.set_net_debit_cap(*cap);
  opened.set_endpoint(command.endpoint());
  opened.set_suspended(command.suspended());
  if (state.has_opened() && state.opened().SerializeAsString() == opened.SerializeAsString())
    return daybook::Unchanged{};
  return Emit(opened);
}

Account::Decision Account::Decide(const State& state, const v1::Reserve& command, const Context&) {
  if (!IsOpen(state)) {
    return Reject{
        Code::kNotFound, "PAYER_UNKNOWN", "The payer has no account in this currency, or it is suspended.", {}};
  }
  if (command.amount() > state.opened().net_debit_cap() - state.position()) {
    return Reject{Code::kFailedPrecondition, "PAYER_LIMIT", "The payer would owe more than it may.", {}};
  }
  return Emit(EntryOf<v1::Reserved>(command));
}

Account::Decision Account::Decide(const State& state, const v1::CheckPayee&, const Context&) {
  if (IsOpen(state)) return daybook::Unchanged{};
  return Reject{Code::kNotFound, "PAYEE_UNKNOWN", "The payee has no account in this currency, or it is suspended.", {}};
}

Account::Decision Account::Decide(const State&, const v1::Release& command, const Context&) {
  return Emit(EntryOf<v1::Released>(command));
}

Account::Decision Account::Decide(const State&, const v1::Credit& command, const Context&) {
  return Emit(EntryOf<v1::Credited>(command));
}

void Account::Evolve(State& state, const v1::Opened& event) { *state.mutable_opened() = event; }
void Account::Evolve(State& state, const v1::Reserved& event) { state.set_position(state.position() + event.amount()); }
void Account::Evolve(State& state, const v1::Released& event) { state.set_position(state.position() - event.amount()); }
void Account::Evolve(State& state, const v1::Credited& event) {
  state.set_position(state.position() - event.amount());
  state.set_received(state.received() + event.amount());
  state.set_transfers(state.transfers() + 1);
}

}  // namespace transfers
