#include "transfers/transfer.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/message_json.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "transfers/account.h"
#include "transfers/currency.h"
#include "transfers/money.h"
#include "transfers/share.h"

namespace transfers {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reject;
using daybook::Unchanged;
using v1::Error;

namespace {

// The reasons are the names of the API's error codes.
Reject Refused(Code code, Error::Code reason, std::string message) {
  return Reject{code, Error::Code_Name(reason), std::move(message), {}};
}

std::optional<Reject> CheckNew(const v1::Prepare& command, const Context& context) {
  if (CanonicalId(context.stream.key()) != context.stream.key()) return RejectUnknown(context.stream.key());
  const v1::Terms& terms = command.terms();
  if (std::optional<std::string> why = WhyNotPayable(SignificantDecimals(terms.amount()), terms.currency()))
    return Refused(Code::kInvalidArgument, Error::MALFORMED, *std::move(why));
  if (command.has_fault_if_new())
    return Refused(Code::kInvalidArgument, command.fault_if_new().code(), command.fault_if_new().description());
  if (terms.expires_at_us() <= context.now.micros())
    return Refused(Code::kInvalidArgument, Error::NOT_VALID, "The transfer has expired already.");
  return std::nullopt;
}

Reject NotAwaited(const v1::TransferState& state) {
  return Refused(Code::kFailedPrecondition, Error::NOT_VALID,
                 "The transfer does not wait for the payee: it is " + v1::TransferState::Phase_Name(state.phase()));
}

v1::Aborted AbortedFor(v1::Abort::Cause cause, Error::Code code, const Context& context) {
  v1::Aborted aborted;
  aborted.set_cause(cause);
  aborted.set_code(code);
  aborted.set_aborted_at_us(context.now.micros());
  return aborted;
}

std::string AttachmentsOf(const std::string& request) {
  v1::TransferRequest body;
  std::vector<daybook::Violation> malformed;
  daybook::app::ReadJson(request, body, malformed);
  return AttachmentsHashOf(body);
}

bool Repeats(const v1::TransferState& state, const v1::Prepare& command) {
  if (state.terms().SerializeAsString() != command.terms().SerializeAsString()) return false;
  if (state.is_atomic()) return state.attachments_hash() == command.attachments_hash();
  return state.request() == command.request() || AttachmentsOf(state.request()) == AttachmentsOf(command.request());
}

// Returns a Reserve, Release or Credit for this transfer.
template <class Command>
Command BookingOf(const v1::Terms& terms, const Context& context) {
  Command command;
  command.set_transfer_id(std::string(context.stream.key()));
  command.set_amount(terms.amount());
  return command;
}

// An accepted part cannot be taken back, so the payee is checked first. The payer's error still has precedence.
std::optional<Reject> ReserveFunds(const v1::Terms& terms, const Context& context) {
  const std::string payer = AccountOf(terms.payer(), terms);
  const Account::Decision payee =
      Account::Decide(context.Read<Account>(AccountOf(terms.payee(), terms)), v1::CheckPayee(), context);
  if (!payee.rejected()) return context.Try<Account>(payer, BookingOf<v1::Reserve>(terms, context));
  const Account::Decision reserved =
      Account::Decide(context.Read<Account>(payer), BookingOf<v1::Reserve>(terms, context), context);
  return reserved.rejected() ? reserved.rejection() : payee.rejection();
}

template <class Prepared>
Prepared PreparedOf(const v1::Prepare& command) {
  Prepared prepared;
  *prepared.mutable_terms() = command.terms();
  prepared.set_request(command.request());
  prepared.set_headers(command.headers());
  prepared.set_fspiop_version(command.fspiop_version());
  return prepared;
}

v1::PreparedAtomically AtomicallyPrepared(const v1::Prepare& command) {
  auto event = PreparedOf<v1::PreparedAtomically>(command);
  event.set_attachments_hash(command.attachments_hash());
  return event;
}

// Only an account itself can refuse a transfer. So Clearing takes over if a share cannot book it.
Transfer::Decision PrepareOnShares(const v1::Prepare& command, const Context& context) {
  const v1::Terms& terms = command.terms();
  const std::string payer = ShareOf(AccountOf(terms.payer(), terms), context.partition);
  const v1::ShareState& payee = context.Read<Share>(ShareOf(AccountOf(terms.payee(), terms), context.partition));
  if (payee.is_payable() && !context.Try<Share>(payer, BookingOf<v1::Reserve>(terms, context)))
    return Emit(AtomicallyPrepared(command), v1::FundsReserved());
  auto event = PreparedOf<v1::Prepared>(command);
  const v1::ShareState& paying = context.Read<Share>(payer);
  if (!CanReserve(paying, terms.amount())) event.set_payer_share_round(paying.round());
  if (!payee.is_payable()) event.set_payee_share_round(payee.round());
  return Emit(std::move(event));
}

Transfer::Decision PrepareOnAccounts(const v1::Prepare& command, const Context& context) {
  v1::PreparedAtomically event = AtomicallyPrepared(command);
  const std::optional<Reject> refusal = ReserveFunds(command.terms(), context);
  if (!refusal) return Emit(std::move(event), v1::FundsReserved());
  Error::Code code = Error::INTERNAL_ERROR;
  Error::Code_Parse(refusal->reason, &code);
  v1::Aborted aborted = AbortedFor(v1::Abort::CAUSE_REFUSED, code, context);
  aborted.set_is_atomic(true);
  return Emit(std::move(event), std::move(aborted));
}

// Ends a transfer. An atomic one also sends the Booking to the participant that gets the reserved money.
template <class Booking, class End>
Transfer::Decision EndWith(End event, const std::string& participant, const v1::TransferState& state,
                           const Context& context) {
  if (!state.is_atomic()) return Emit(std::move(event));
  const v1::Terms& terms = state.terms();
  const std::string account = AccountOf(participant, terms);
  const auto booking = BookingOf<Booking>(terms, context);
  const std::optional<Reject> refusal = context.partitions == 1
                                            ? context.Try<Account>(account, booking)
                                            : context.Try<Share>(ShareOf(account, context.partition), booking);
  if (refusal) return *refusal;
  event.set_is_atomic(true);
  return Emit(std::move(event));
}

template <class Prepared>
void Receive(v1::TransferState& state, const Prepared& event) {
  state.set_phase(v1::TransferState::RECEIVED);
  *state.mutable_terms() = event.terms();
  state.set_request(event.request());
  state.set_request_headers(event.headers());
  state.set_fspiop_version(event.fspiop_version());
}

template <class End>
void Complete(v1::TransferState& state, const End& event, std::int64_t at_us) {
  state.set_answer(event.answer());
  state.set_answer_headers(event.headers());
  state.set_is_notification_requested(event.is_notification_requested());
  state.set_completed_at_us(at_us);
  state.clear_request_headers();
  // Compaction would rewrite this text with the ledger again and again. The log still has it.
  if (state.is_atomic()) std::string().swap(*state.mutable_request());
}

}  // namespace

std::string CanonicalId(std::string_view id) {
  constexpr std::size_t kUuidDigits = 32;
  std::string lower = absl::AsciiStrToLower(daybook::ToAbsl(id));
  std::string uuid = lower;
  std::erase(uuid, '-');
  if (uuid.size() != kUuidDigits || !std::ranges::all_of(uuid, absl::ascii_isxdigit)) return lower;
  for (const std::size_t hyphen : {8U, 13U, 18U, 23U}) uuid.insert(hyphen, 1, '-');
  return uuid;
}

Reject RejectUnknown(std::string_view id) {
  const std::string canonical = CanonicalId(id);
  if (canonical == id) return Refused(Code::kNotFound, Error::TRANSFER_UNKNOWN, "There is no transfer with this id.");
  return Refused(Code::kInvalidArgument, Error::MALFORMED,
                 "An id must be in lower case, and a UUID needs its four hyphens: " + canonical);
}

Error::Code CodeOf(const Reject& rejection) {
  Error::Code code = Error::NOT_VALID;
  Error::Code_Parse(rejection.reason, &code);
  return code;
}

std::string AttachmentsHashOf(const v1::TransferRequest& body) {
  std::string hash;
  daybook::AppendBigEndian64(
      hash, daybook::Hash64(absl::StrCat(body.ilp_packet(), " ", body.extension_list().SerializeAsString())));
  return hash;
}

std::string AccountOf(const std::string& participant, const v1::Terms& terms) {
  return participant + "." + terms.currency();
}

Transfer::Decision Transfer::Decide(const State& state, const v1::Prepare& command, const Context& context) {
  if (state.phase() != State::UNKNOWN) {
    if (Repeats(state, command)) return Unchanged{};
    return Refused(Code::kAlreadyExists, Error::MODIFIED_REQUEST, "This id belongs to a transfer with other terms.");
  }
  if (const std::optional<Reject> refusal = CheckNew(command, context)) return *refusal;
  const v1::Terms& terms = command.terms();
  if (!command.is_atomic() || !CanHaveShares(AccountOf(terms.payer(), terms)) ||
      !CanHaveShares(AccountOf(terms.payee(), terms)))
    return Emit(PreparedOf<v1::Prepared>(command));
  return context.partitions == 1 ? PrepareOnAccounts(command, context) : PrepareOnShares(command, context);
}

Transfer::Decision Transfer::Decide(const State& state, const v1::ConfirmReservation&, const Context&) {
  if (state.phase() == State::RECEIVED) return Emit(v1::FundsReserved());
  if (state.phase() != State::ABORTED) return Unchanged{};
  return Refused(Code::kFailedPrecondition, state.code(), "The transfer was aborted.");
}

Transfer::Decision Transfer::Decide(const State& state, const v1::Fulfil& command, const Context& context) {
  if (command.reported() == State::ABORTED) {
    return Refused(Code::kInvalidArgument, Error::NOT_VALID,
                   "transferState must not be ABORTED. To reject a transfer, send PUT /transfers/{id}/error.");
  }
  if (state.phase() == State::UNKNOWN) return RejectUnknown(context.stream.key());
  if (command.reported() == State::RECEIVED) return Unchanged{};
  if (state.phase() == State::COMMITTED && state.fulfilment() == command.fulfilment()) return Unchanged{};
  // A payee that reports RESERVED is owed the result, not an error, even if its fulfilment is late.
  const bool wants_result = command.reported() == State::RESERVED;
  if (wants_result && state.phase() == State::ABORTED) return Unchanged{};
  const bool is_late = state.phase() == State::RESERVED && state.terms().expires_at_us() <= context.now.micros();
  if ((is_late && !wants_result) || state.code() == Error::TRANSFER_EXPIRED) {
    return Refused(Code::kFailedPrecondition, Error::TRANSFER_EXPIRED, "The transfer has expired.");
  }
  if (state.phase() != State::RESERVED) return NotAwaited(state);
  if (is_late || !Fulfils(command.fulfilment(), state.terms().condition())) {
    v1::Aborted aborted = is_late ? AbortedFor(v1::Abort::CAUSE_EXPIRY, Error::TRANSFER_EXPIRED, context)
                                  : AbortedFor(v1::Abort::CAUSE_REFUSED, Error::NOT_VALID, context);
    aborted.set_is_notification_requested(wants_result);
    return EndWith<v1::Release>(aborted, state.terms().payer(), state, context);
  }
  v1::Committed committed;
  committed.set_fulfilment(command.fulfilment());
  committed.set_answer(command.answer());
  committed.set_headers(command.headers());
  committed.set_is_notification_requested(wants_result);
  committed.set_committed_at_us(context.now.micros());
  return EndWith<v1::Credit>(std::move(committed), state.terms().payee(), state, context);
}

Transfer::Decision Transfer::Decide(const State& state, const v1::Abort& command, const Context& context) {
  const bool is_rejection = command.cause() == v1::Abort::CAUSE_REJECTED;
  if (state.phase() == State::UNKNOWN) return RejectUnknown(context.stream.key());
  if (state.phase() == State::ABORTED || (state.phase() == State::COMMITTED && !is_rejection)) return Unchanged{};
  if (is_rejection && state.phase() != State::RESERVED) return NotAwaited(state);
  v1::Aborted aborted = AbortedFor(command.cause(), command.code(), context);
  aborted.set_answer(command.answer());
  aborted.set_headers(command.headers());
  return EndWith<v1::Release>(aborted, state.terms().payer(), state, context);
}

std::optional<Reject> CheckParties(const v1::TransferState& state, const v1::PayeeCommand& callback) {
  if (state.phase() == v1::TransferState::UNKNOWN) return std::nullopt;
  if (state.terms().payee() != callback.source()) {
    return Refused(Code::kPermissionDenied, Error::NOT_VALID, "The transfer has another payee than FSPIOP-Source.");
  }
  const std::string& to = callback.signed_destination();
  if (to.empty() || to == state.terms().payer()) return std::nullopt;
  return Refused(Code::kInvalidArgument, Error::NOT_VALID, "FSPIOP-Destination is not the payer.");
}

Transfer::Decision Transfer::Decide(const State& state, const v1::PayeeCommand& command, const Context& context) {
  if (const std::optional<Reject> refusal = CheckParties(state, command)) return *refusal;
  return command.has_rejection() ? Decide(state, command.rejection(), context)
                                 : Decide(state, command.fulfil(), context);
}

Transfer::Decision Transfer::Decide(const State& state, const v1::AdapterCommand& command, const Context& context) {
  v1::CommandIgnored ignored;
  if (command.has_fault()) {
    *ignored.mutable_fault() = command.fault();
  } else {
    Decision decision =
        command.has_prepare() ? Decide(state, command.prepare(), context) : Decide(state, command.callback(), context);
    if (decision.emits()) return decision;
    if (decision.rejected()) {
      ignored.mutable_fault()->set_code(CodeOf(decision.rejection()));
      ignored.mutable_fault()->set_description(decision.rejection().message);
    }
  }
  ignored.set_id(command.id());
  ignored.set_sender(command.sender());
  return Emit(std::move(ignored));
}

void Transfer::Evolve(State& state, const v1::Prepared& event) { Receive(state, event); }

void Transfer::Evolve(State& state, const v1::PreparedAtomically& event) {
  Receive(state, event);
  state.set_is_atomic(true);
  state.set_attachments_hash(event.attachments_hash());
}

void Transfer::Evolve(State& state, const v1::FundsReserved&) { state.set_phase(State::RESERVED); }

void Transfer::Evolve(State& state, const v1::Committed& event) {
  state.set_phase(State::COMMITTED);
  state.set_fulfilment(event.fulfilment());
  Complete(state, event, event.committed_at_us());
}

void Transfer::Evolve(State& state, const v1::Aborted& event) {
  state.set_phase(State::ABORTED);
  state.set_code(event.code());
  Complete(state, event, event.aborted_at_us());
}

}  // namespace transfers
