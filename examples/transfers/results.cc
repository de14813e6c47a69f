// The public events of a transfer, from which an adapter learns its results.
#include <optional>
#include <string>
#include <utility>

#include "transfers/fspiop.h"
#include "transfers/transfer.h"

namespace transfers {
namespace {

using v1::TransferState;

topics::v1::Changed StatusOf(const TransferState& transfer) {
  Content content = transfer.phase() == TransferState::RESERVED
                        ? Content{transfer.request(), transfer.request_headers()}
                        : ResultOf(transfer);
  topics::v1::Changed status;
  status.set_transfer_state(TransferState::Phase_Name(transfer.phase()));
  status.set_payer_fsp(transfer.terms().payer());
  status.set_payee_fsp(transfer.terms().payee());
  status.set_body(std::move(content.body));
  for (auto& [name, value] : HeadersIn(content.headers)) {
    topics::v1::Header& header = *status.add_headers();
    header.set_name(std::move(name));
    header.set_value(std::move(value));
  }
  return status;
}

}  // namespace

std::optional<Transfer::PublicEvent> Transfer::PublicEventOf(const State& after, const v1::FundsReserved& /*event*/) {
  return StatusOf(after);
}

std::optional<Transfer::PublicEvent> Transfer::PublicEventOf(const State& after, const v1::Committed& /*event*/) {
  return StatusOf(after);
}

std::optional<Transfer::PublicEvent> Transfer::PublicEventOf(const State& after, const v1::Aborted& /*event*/) {
  return StatusOf(after);
}

std::optional<Transfer::PublicEvent> Transfer::PublicEventOf(const State& after, const v1::CommandIgnored& event) {
  if (!event.has_fault()) {
    topics::v1::Unchanged unchanged;
    unchanged.set_command_id(event.id());
    unchanged.set_sender(event.sender());
    *unchanged.mutable_transfer() = StatusOf(after);
    return unchanged;
  }
  topics::v1::Rejected rejected;
  rejected.set_command_id(event.id());
  rejected.set_sender(event.sender());
  rejected.set_error_code(std::to_string(event.fault().code()));
  rejected.set_body(ErrorBody(event.fault().code(), event.fault().description()));
  return rejected;
}

}  // namespace transfers
