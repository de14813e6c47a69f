#include "transfers/account.h"

#include <algorithm>
#include <cstddef>
#include <numeric>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "transfers/currency.h"
#include "transfers/money.h"

namespace transfers {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reject;

namespace {

// A process manager gets only the reason and the message of a rejection, so the message ends with the round.
constexpr char kGatherRound[] = "The shares may have the headroom. Reserve again after gathering round ";
// A smaller slice would soon be recalled, which costs more than it saves.
constexpr std::int64_t kTransfersPerSliceMin = 4;
// After a recall, the transfers that waited for it get time to reserve before the headroom is lent again.
constexpr std::int64_t kHoldMinUs = 100'000;
constexpr std::int64_t kHoldMaxUs = 5'000'000;

bool IsOpen(const v1::AccountState& state) { return state.has_opened() && !state.opened().suspended(); }

std::int64_t HeadroomOf(const v1::AccountState& state, std::int64_t cap) {
  const auto& bounds = state.shares().bounds();
  return cap - std::accumulate(bounds.begin(), bounds.end(), state.position());
}

// An import can add partitions. Their shares start without a slice, so their bound is 0.
int CountShares(const v1::Shares& shares, const Context& context) {
  return std::max(shares.bounds_size(), static_cast<int>(context.partitions));
}

// Returns whether a new round may begin for a share. If the share was behind, a command is on its way to it.
bool NeedsRound(const v1::Shares& shares, std::uint64_t share_round, const Context& context) {
  return shares.awaited().empty() &&
         (share_round == shares.round() || shares.bounds_size() < CountShares(shares, context));
}

v1::Recalled RecallOf(const v1::Shares& shares, const Context& context) {
  v1::Recalled recalled;
  recalled.set_round(shares.round() + 1);
  recalled.set_shares(static_cast<std::uint32_t>(CountShares(shares, context)));
  recalled.set_recalled_at_us(context.now.micros());
  return recalled;
}

// Divides the spare headroom evenly among the shares and the account itself.
std::optional<v1::Lent> LoanOf(const v1::Shares& shares, const v1::Reserve& command, std::int64_t spare,
                               const Context& context) {
  if (!command.has_share_round() || !NeedsRound(shares, command.share_round(), context)) return std::nullopt;
  const int count = CountShares(shares, context);
  const std::int64_t part = spare / (count + 1);
  if (context.now.micros() < shares.lend_after_us() || part / kTransfersPerSliceMin < command.amount())
    return std::nullopt;
  v1::Lent lent;
  lent.set_round(shares.round() + 1);
  for (int i = 0; i < count; ++i) lent.add_slices(part + (i < shares.bounds_size() ? shares.bounds(i) : 0));
  return lent;
}

Reject RefusalOf(const v1::AccountState& state, const v1::Reserve& command) {
  const std::uint64_t round = command.gathered_round();
  if (!state.has_shares() || (round != 0 && round <= state.shares().gathered_round()))
    return {Code::kFailedPrecondition, "PAYER_LIMIT", "The payer would owe more than it may.", {}};
  const std::uint64_t needed = round != 0 ? round : state.shares().round() + 1;
  return {Code::kFailedPrecondition, "HEADROOM_LENT", absl::StrCat(kGatherRound, needed), {}};
}

}  // namespace

std::optional<std::uint64_t> RoundToGather(const Reject& rejection) {
  std::uint64_t round = 0;
  absl::string_view rest = rejection.message;
  if (!absl::ConsumePrefix(&rest, kGatherRound) || !absl::SimpleAtoi(rest, &round)) return std::nullopt;
  return round;
}

Account::Decision Account::Decide(const State& state, const v1::Open& command, const Context& context) {
  Reject reject{Code::kInvalidArgument, "ACCOUNT_NOT_VALID", "The account cannot be opened like this.", {}};
  const std::optional<std::int64_t> cap = ParseAmount(command.net_debit_cap());
  const std::string_view key = context.stream.key();
  const std::string_view currency = key.substr(std::min(key.rfind('.'), key.size() - 1) + 1);
  // An existing account can still be changed after its currency was withdrawn.
  const bool is_current = DecimalsOf(currency).has_value();
  const std::optional<std::string> why = WhyNotPayable(SignificantDecimals(command.net_debit_cap()), currency);
  if (is_current && why) {
    reject.message = *why;
    reject.violations.push_back({"/net_debit_cap", "NOT_AN_AMOUNT", "has more decimals than its currency"});
  } else if (!cap) {
    const std::string detail = LimitBrokenBy(command.net_debit_cap()).value_or("is not an amount like 1000.00");
    reject.violations.push_back({"/net_debit_cap", "NOT_AN_AMOUNT", detail});
  }
  if (command.endpoint().empty()) reject.violations.push_back({"/endpoint", "REQUIRED", "is empty"});
  if (!cap || !reject.violations.empty()) return reject;
  if (!is_current && !state.has_opened()) {
    reject.message = "An account's id must end with a current ISO 4217 code. Codes are upper case, as in alpha.USD.";
    return reject;
  }
  v1::Opened opened;
  opened.set_net_debit_cap(*cap);
  opened.set_endpoint(command.endpoint());
  opened.set_suspended(command.suspended());
  if (state.has_opened() && state.opened().SerializeAsString() == opened.SerializeAsString())
    return daybook::Unchanged{};
  const bool restricts_shares = (opened.suspended() && !state.opened().suspended()) ||
                                (*cap < state.opened().net_debit_cap() && HeadroomOf(state, *cap) < 0);
  if (!state.has_shares() || !restricts_shares) return Emit(opened);
  v1::Recalled recalled = RecallOf(state.shares(), context);
  recalled.set_is_for_change(true);
  return Emit(opened, recalled);
}

Account::Decision Account::Decide(const State& state, const v1::Reserve& command, const Context& context) {
  if (!IsOpen(state)) {
    return Reject{
        Code::kNotFound, "PAYER_UNKNOWN", "The payer has no account in this currency, or it is suspended.", {}};
  }
  const std::int64_t spare = HeadroomOf(state, state.opened().net_debit_cap()) - command.amount();
  if (spare < 0) return RefusalOf(state, command);
  if (const std::optional<v1::Lent> lent = LoanOf(state.shares(), command, spare, context))
    return Emit(EntryOf<v1::Reserved>(command), *lent);
  return Emit(EntryOf<v1::Reserved>(command));
}

Account::Decision Account::Decide(const State& state, const v1::CheckPayee& command, const Context& context) {
  if (!IsOpen(state)) {
    return Reject{
        Code::kNotFound, "PAYEE_UNKNOWN", "The payee has no account in this currency, or it is suspended.", {}};
  }
  if (!command.has_share_round() || !NeedsRound(state.shares(), command.share_round(), context))
    return daybook::Unchanged{};
  return Emit(RecallOf(state.shares(), context));  // tells the shares that they can be paid
}

Account::Decision Account::Decide(const State&, const v1::Release& command, const Context&) {
  return Emit(EntryOf<v1::Released>(command));
}

Account::Decision Account::Decide(const State&, const v1::Credit& command, const Context&) {
  return Emit(EntryOf<v1::Credited>(command));
}

Account::Decision Account::Decide(const State& state, const v1::Gather& command, const Context& context) {
  const v1::Shares& shares = state.shares();
  if (!shares.awaited().empty() || command.round() <= shares.gathered_round()) return daybook::Unchanged{};
  return Emit(RecallOf(shares, context));
}

Account::Decision Account::Decide(const State& state, const v1::Report& command, const Context& context) {
  const v1::Shares& shares = state.shares();
  if (command.round() != shares.round() || std::ranges::count(shares.awaited(), command.share()) == 0)
    return daybook::Unchanged{};
  v1::Reported reported;
  reported.set_share(command.share());
  reported.set_position(command.position());
  reported.set_reported_at_us(context.now.micros());
  return Emit(reported);
}

void Account::Evolve(State& state, const v1::Opened& event) { *state.mutable_opened() = event; }
void Account::Evolve(State& state, const v1::Reserved& event) { state.set_position(state.position() + event.amount()); }
void Account::Evolve(State& state, const v1::Released& event) { state.set_position(state.position() - event.amount()); }
void Account::Evolve(State& state, const v1::Credited& event) {
  state.set_position(state.position() - event.amount());
  state.set_received(state.received() + event.amount());
  state.set_transfers(state.transfers() + 1);
}

void Account::Evolve(State& state, const v1::Lent& event) {
  v1::Shares& shares = *state.mutable_shares();
  shares.set_round(event.round());
  *shares.mutable_bounds() = event.slices();
  shares.set_gathered_round(0);
}

void Account::Evolve(State& state, const v1::Recalled& event) {
  v1::Shares& shares = *state.mutable_shares();
  shares.set_round(event.round());
  shares.mutable_bounds()->Resize(static_cast<int>(event.shares()), 0);
  shares.clear_awaited();
  for (std::uint32_t share = 0; share < event.shares(); ++share) shares.add_awaited(share);
  shares.set_is_change_pending(shares.is_change_pending() || event.is_for_change());
  shares.set_recalled_at_us(event.recalled_at_us());
}

void Account::Evolve(State& state, const v1::Reported& event) {
  v1::Shares& shares = *state.mutable_shares();
  auto& awaited = *shares.mutable_awaited();
  const auto share = std::find(awaited.begin(), awaited.end(), event.share());
  if (share == awaited.end()) return;
  awaited.erase(share);
  shares.set_bounds(static_cast<int>(event.share()), event.position());
  if (!awaited.empty()) return;
  shares.set_gathered_round(shares.round());
  shares.set_is_change_pending(false);
  // A slow recall means a busy service, in which the waiting transfers are slow too.
  const std::int64_t took_us = event.reported_at_us() - shares.recalled_at_us();
  shares.set_lend_after_us(event.reported_at_us() + std::clamp(2 * took_us, kHoldMinUs, kHoldMaxUs));
}

}  // namespace transfers
