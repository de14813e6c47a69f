#ifndef DAYBOOK_TRANSFERS_FSPIOP_H_
#define DAYBOOK_TRANSFERS_FSPIOP_H_

#include <string>
#include <string_view>

#include "daybook/http/client.h"
#include "transfers/v1/transfers.pb.h"

// The FSPIOP messages that the switch sends. A participant's message is forwarded with its body and headers unchanged,
// so that its signature stays valid. All other messages come from "switch" and are not signed.
namespace transfers {

inline constexpr char kMediaType[] = "application/vnd.interoperability.transfers+json";
inline constexpr char kLatestVersion[] = "1.1";

// The recipient of a message.
struct Participant {
  std::string name;
  std::string version;  // of the API, as negotiated; "" = the latest
};

// The body of an error. The description is cut to the length that the API allows.
std::string ErrorBody(v1::Error::Code code, std::string_view description);

// POST /transfers to the payee.
daybook::http::ClientRequest RequestMessage(const v1::TransferState& transfer);
// PUT /transfers/{id} with the state of the transfer, or PUT /transfers/{id}/error if it was aborted.
daybook::http::ClientRequest ResultMessage(const Participant& to, std::string_view id,
                                           const v1::TransferState& transfer);
// PATCH /transfers/{id} to the payee: the commit notification. Precondition: the transfer is committed or aborted.
daybook::http::ClientRequest NotificationMessage(std::string_view id, const v1::TransferState& transfer);
// PUT /transfers/{id}/error about a request that was refused.
daybook::http::ClientRequest ErrorMessage(const Participant& to, std::string_view id, std::string body);

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_FSPIOP_H_
