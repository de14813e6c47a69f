#ifndef DAYBOOK_TRANSFERS_TRANSFER_H_
#define DAYBOOK_TRANSFERS_TRANSFER_H_

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/core/aggregate.h"
#include "transfers/v1/topics.pb.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// One transfer from a payer to a payee:
//
//   RECEIVED  -reserved->  RESERVED  -fulfilled->  COMMITTED
//       |                     |
//       +--refused, expired---+--rejected, expired, wrong fulfilment->  ABORTED
//
// A valid fulfilment is final: nothing aborts the transfer after it. The payee sends it with the state COMMITTED, or
// with RESERVED if it wants to be notified of the result. The state RECEIVED changes nothing, and ABORTED is refused.
//
// An atomic transfer books the accounts in its own decisions, and Notices calls the participants. For any other
// transfer, Clearing does both. With several partitions, a transfer is atomic if the accounts' shares in its own
// partition can book it.
struct Transfer {
  static constexpr std::string_view kCategory = "transfer";
  using State = v1::TransferState;
  using Command =
      std::variant<v1::Prepare, v1::ConfirmReservation, v1::Fulfil, v1::Abort, v1::PayeeCommand, v1::AdapterCommand>;
  using Event = std::variant<v1::Prepared, v1::FundsReserved, v1::Committed, v1::Aborted, v1::PreparedAtomically,
                             v1::CommandIgnored>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State& state, const v1::Prepare& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::ConfirmReservation& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Fulfil& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::Abort& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::PayeeCommand& command, const daybook::Context& context);
  static Decision Decide(const State& state, const v1::AdapterCommand& command, const daybook::Context& context);
  static void Evolve(State& state, const v1::Prepared& event);
  static void Evolve(State& state, const v1::PreparedAtomically& event);
  static void Evolve(State& state, const v1::FundsReserved& event);
  static void Evolve(State& state, const v1::Committed& event);
  static void Evolve(State& state, const v1::Aborted& event);
  static void Evolve(State& /*state*/, const v1::CommandIgnored& /*event*/) {}

  // What an adapter learns. These are defined in results.cc.
  using PublicEvent = std::variant<topics::v1::Changed, topics::v1::Unchanged, topics::v1::Rejected>;
  static std::optional<PublicEvent> PublicEventOf(const v1::Prepared& /*event*/) { return std::nullopt; }
  static std::optional<PublicEvent> PublicEventOf(const v1::PreparedAtomically& /*event*/) { return std::nullopt; }
  static std::optional<PublicEvent> PublicEventOf(const State& after, const v1::FundsReserved& event);
  static std::optional<PublicEvent> PublicEventOf(const State& after, const v1::Committed& event);
  static std::optional<PublicEvent> PublicEventOf(const State& after, const v1::Aborted& event);
  static std::optional<PublicEvent> PublicEventOf(const State& after, const v1::CommandIgnored& event);
};
static_assert(daybook::Aggregate<Transfer>);

// Returns an id in lower case and, if it is a UUID, with the usual hyphens.
std::string CanonicalId(std::string_view id);

// Rejects a request about an id that no transfer has. "Not found" could be wrong for another spelling of an id.
daybook::Reject RejectUnknown(std::string_view id);

// Rejects a callback that does not go from the transfer's payee to its payer.
std::optional<daybook::Reject> CheckParties(const v1::TransferState& state, const v1::PayeeCommand& callback);

// Returns the API's error code for a rejection of a transfer's command.
v1::Error::Code CodeOf(const daybook::Reject& rejection);

// Hashes the parameters of a request that are not among its terms, whatever the layout of its JSON.
std::string AttachmentsHashOf(const v1::TransferRequest& body);

// Returns the key of a participant's account for a transfer: "alpha.USD".
std::string AccountOf(const std::string& participant, const v1::Terms& terms);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_TRANSFER_H_
