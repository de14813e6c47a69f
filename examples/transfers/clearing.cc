#include "transfers/clearing.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "daybook/core/stream_id.h"

namespace transfers {

using daybook::Reaction;
using daybook::Recorded;
using daybook::Route;
using daybook::StreamId;
using v1::Error;

namespace {

constexpr std::string_view kExpiry = "expiry";
// A handler without a retry policy, such as that of an older instance, reports each failure. The participant is then
// called again after 0.1 s, 0.2 s, …, 51 s, 51 s, ….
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
void Book(const std::string& account, const v1::ClearingState& state, Reaction& out) {
  Command command;
  command.set_transfer_id(out.process_key());
  command.set_amount(state.amount());
  out.Send(StreamId("account", account), command);
}

v1::ClearingState::Call& CallTo(std::string_view whom, v1::ClearingState& state) {
  return whom == Clearing::kPayer ? *state.mutable_payer() : *state.mutable_payee();
}

void Call(std::string_view whom, const v1::ClearingState& state, Reaction& out) {
  const std::string& account = whom == Clearing::kPayer ? state.payer_account() : state.payee_account();
  v1::Notice notice;
  notice.set_participant(account.substr(0, account.rfind('.')));
  notice.set_is_request(!state.is_final());
  out.Call(whom, notice);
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
  Book<v1::Reserve>(state.payer_account(), state, out);
  const std::int64_t left = terms.expires_at_us() - recorded.metadata.recorded_at.micros();
  out.SetDeadline(kExpiry, std::chrono::microseconds(std::max<std::int64_t>(left, 0)));
}

void Clearing::React(State& state, const daybook::CommandDone& done, Reaction& out) {
  if (done.Is<v1::Reserve>()) {
    state.set_is_reserved(true);
    // A reserved transfer can be fulfilled at once, even before the payee is asked.
    out.Send(StreamId("account", state.payee_account()), v1::CheckPayee());
  } else if (done.Is<v1::CheckPayee>()) {
    out.Send(TransferOf(out), v1::ConfirmReservation());
  } else if (done.Is<v1::ConfirmReservation>()) {
    state.set_is_payee_asked(true);
    Tell(kPayee, state, out);
  }
}

void Clearing::React(State&, const daybook::CommandRefused& refused, Reaction& out) {
  if (refused.Is<v1::CheckPayee>()) return Abort(v1::Abort::CAUSE_REFUSED, Error::PAYEE_UNKNOWN, out);
  if (!refused.Is<v1::Reserve>()) return;  // it has expired meanwhile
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
  if (deadline.name != kExpiry) return Call(deadline.name, state, out);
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
