#include "transfers/notices.h"

#include "transfers/clearing.h"

namespace transfers {

using daybook::Outgoing;
using daybook::Recorded;
using v1::TransferState;

namespace {

constexpr std::string_view kExpiryTimer = "expiry";

void Notify(std::string_view whom, const TransferState& transfer, Outgoing& out) {
  v1::Notice notice;
  notice.set_participant(whom == Clearing::kPayer ? transfer.terms().payer() : transfer.terms().payee());
  notice.set_is_request(transfer.phase() == TransferState::RESERVED);
  out.Call(whom, notice);
}

}  // namespace

void Notices::On(const TransferState& transfer, const Recorded<v1::FundsReserved>& recorded, Outgoing& out) {
  if (!transfer.is_atomic()) return;
  Notify(Clearing::kPayee, transfer, out);
  v1::Abort abort;
  abort.set_cause(v1::Abort::CAUSE_EXPIRY);
  abort.set_code(v1::Error::TRANSFER_EXPIRED);
  out.Schedule(kExpiryTimer, daybook::Timestamp::FromMicros(transfer.terms().expires_at_us()), recorded.stream, abort);
}

void Notices::On(const TransferState& transfer, const Recorded<v1::Committed>& /*recorded*/, Outgoing& out) {
  if (!transfer.is_atomic()) return;
  out.Cancel(kExpiryTimer);
  Notify(Clearing::kPayer, transfer, out);
  if (transfer.is_notification_requested()) Notify(Clearing::kPayee, transfer, out);
}

void Notices::On(const TransferState& transfer, const Recorded<v1::Aborted>& recorded, Outgoing& out) {
  if (!transfer.is_atomic()) return;
  Notify(Clearing::kPayer, transfer, out);
  if (recorded.metadata.event_index > 0) return;  // Prepare itself has refused it, so the payee was never asked
  out.Cancel(kExpiryTimer);
  if (recorded.event.cause() != v1::Abort::CAUSE_REJECTED) Notify(Clearing::kPayee, transfer, out);
}

}  // namespace transfers
