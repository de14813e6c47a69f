#include "transfers/clearing.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "daybook/core/stream_id.h"
#include "transfers/account.h"

namespace transfers {

using daybook::Reaction;
using daybook::Recorded;
using daybook::Route;
using daybook::StreamId;
using v1::Error;

namespace {

constexpr std::string_view kExpiry = "expiry";
// While the payer's account gathers its headroom, Reserve is repeated after 10 ms, 20 ms, …, 1.28 s, 1.28 s, ….
constexpr std::string_view kReserveAgain = "reserve again";
constexpr std::uint32_t kReserveDoublingsMax = 7;
// A handler without a retry policy reports each failure. The participant is then called again
// after 0.1 s, 0.2 s, …, 51 s, 51 s, ….
constexpr std::uint32_t kDoublingsMax = 9;

StreamId TransferOf(const Reaction& out) { return StreamId("transfer", out.process_key()); }

void Abort(v1::Abort::Cause cause, Error::Code code, Reaction& out) {
  v1::Abort abort;
  abort.set_cause(cause);
  abort.set_code(code);
  out.Send(TransferOf(out), abort);
}

// Sends an account Reserve, Release or Credit.
template <class Command>
void Book(const std::string& account, const v1::ClearingState& state, Reaction& out, Command command = {}) {
  command.set_transfer_id(out.process_key());
  command.set_amount(state.amount());
  out.Send(StreamId("account", account), command);
}

void Reserve(const v1::ClearingState& state, Reaction& out) {
  v1::Reserve reserve;
  if (state.has_payer_share_round()) reserve.set_share_round(state.payer_share_round());
  reserve.set_gathered_round(state.gathered_round());
  Book(state.payer_account(), state, out, reserve);
}

void Gather(std::uint64_t round, v1::ClearingState& state, Reaction& out) {
  if (state.has_expired()) return;
  v1::Gather gather;
  gather.set_round(round);
  out.Send(StreamId("account", state.payer_account()), gather);
  out.SetDeadline(kReserveAgain,
                  std::chrono::milliseconds(10 << std::min(state.reserve_retries(), kReserveDoublingsMax)));
  state.set_gathered_round(round);
  state.set_reserve_retries(state.reserve_retries() + 1);
}

v1::ClearingState::Call& CallTo(std::string_view whom, v1::ClearingState& state) {
  return whom == Clearing::kPayer ? *state.mutable_payer() : *state.mutable_payee();
}

void Call(std::string_view whom, const v1::ClearingState& state, Reaction& out) {
  const std::string& account = whom == Clearing::kPayer ? state.payer_account() : state.payee_account();
  v1::Notice notice;
  notice.set_participant(account.substr(0, account.rfind('.')));
  notice.set_is_request(!state.is_final());
  out.Call(whom, notice, state.is_final() ? "result" : "request");
}

void Tell(std::string_view whom, v1::ClearingState& state, Reaction& out) {
  CallTo(whom, state).set_failures(0);
  Call(whom, state, out);
}

void Finish(v1::ClearingState& state, Reaction& out) {
  state.set_is_final(true);
  state.clear_payee();
  out.CancelDeadline(kExpiry);
  out.CancelDeadline(Clearing::kPayee);
  out.CancelCall(Clearing::kPayee);
  Tell(Clearing::kPayer, state, out);
}

template <class End>
Route RouteOfEnd(const Recorded<End>& recorded) {
  return recorded.event.is_atomic() ? Route::Ignore() : Route::Continue(recorded.stream.key());
}

}  // namespace

Route Clearing::RouteOf(const Recorded<v1::Prepared>& recorded) { return Route::Start(recorded.stream.key()); }
Route Clearing::RouteOf(const Recorded<v1::Committed>& recorded) { return RouteOfEnd(recorded); }
Route Clearing::RouteOf(const Recorded<v1::Aborted>& recorded) { return RouteOfEnd(recorded); }

void Clearing::React(State& state, const Recorded<v1::Prepared>& recorded, Reaction& out) {
  const v1::Terms& terms = recorded.event.terms();
  state.set_payer_account(terms.payer() + "." + terms.currency());
  state.set_payee_account(terms.payee() + "." + terms.currency());
  state.set_amount(terms.amount());
  if (recorded.event.has_payer_share_round()) state.set_payer_share_round(recorded.event.payer_share_round());
  if (recorded.event.has_payee_share_round()) state.set_payee_share_round(recorded.event.payee_share_round());
  Reserve(state, out);
  const std::int64_t left = terms.expires_at_us() - recorded.metadata.recorded_at.micros();
  out.SetDeadline(kExpiry, std::chrono::microseconds(std::max<std::int64_t>(left, 0)));
}

void Clearing::React(State& state, const daybook::CommandDone& done, Reaction& out) {
  if (done.Is<v1::Reserve>()) {
    state.set_is_reserved(true);
    // A reserved transfer can be fulfilled at once, even before the payee is asked.
    v1::CheckPayee check;
    if (state.has_payee_share_round()) check.set_share_round(state.payee_share_round());
    out.Send(StreamId("account", state.payee_account()), check);
  } else if (done.Is<v1::CheckPayee>()) {
    out.Send(TransferOf(out), v1::ConfirmReservation());
  } else if (done.Is<v1::ConfirmReservation>()) {
    state.set_is_payee_asked(true);
    Tell(kPayee, state, out);
  }
}

void Clearing::React(State& state, const daybook::CommandRefused& refused, Reaction& out) {
  if (refused.Is<v1::CheckPayee>()) return Abort(v1::Abort::CAUSE_REFUSED, Error::PAYEE_UNKNOWN, out);
  if (!refused.Is<v1::Reserve>()) return;  // it has expired meanwhile
  if (const auto round = RoundToGather(refused.rejection)) return Gather(*round, state, out);
  Error::Code code = Error::INTERNAL_ERROR;
  Error::Code_Parse(refused.rejection.reason, &code);
  Abort(v1::Abort::CAUSE_REFUSED, code, out);
}

void Clearing::React(State& state, const Recorded<v1::Committed>& recorded, Reaction& out) {
  Book<v1::Credit>(state.payee_account(), state, out);
  Finish(state, out);
  if (recorded.event.is_notification_requested()) Tell(kPayee, state, out);
}

// Whoever aborts a transfer does so after the payer's account has answered.
void Clearing::React(State& state, const Recorded<v1::Aborted>& recorded, Reaction& out) {
  if (state.is_reserved()) Book<v1::Release>(state.payer_account(), state, out);
  Finish(state, out);
  const bool is_news = state.is_payee_asked() && recorded.event.cause() != v1::Abort::CAUSE_REJECTED;
  if (is_news || recorded.event.is_notification_requested()) Tell(kPayee, state, out);
}

void Clearing::React(State& state, const daybook::DeadlineReached& deadline, Reaction& out) {
  if (deadline.name == kReserveAgain) return Reserve(state, out);
  if (deadline.name != kExpiry) return Call(deadline.name, state, out);
  // No Reserve may follow the Abort, because nothing would release its money.
  state.set_has_expired(true);
  if (state.reserve_retries() > 0) out.CancelDeadline(kReserveAgain);
  Abort(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED, out);
}

void Clearing::React(State& state, const daybook::CallAnswered& answered, Reaction& out) {
  const std::optional<v1::Told> told = answered.As<v1::Told>();
  v1::ClearingState::Call& call = CallTo(answered.to, state);
  if (!told) {
    out.SetDeadline(answered.to, std::chrono::milliseconds(100 << std::min(call.failures(), kDoublingsMax)));
    return call.set_failures(call.failures() + 1);
  }
  answered.to == kPayer ? state.clear_payer() : state.clear_payee();
  if (!state.is_final() && told->is_unknown()) Abort(v1::Abort::CAUSE_REFUSED, Error::PAYEE_UNKNOWN, out);
  if (state.is_final() && !state.has_payer() && !state.has_payee()) out.End();
}

}  // namespace transfers
