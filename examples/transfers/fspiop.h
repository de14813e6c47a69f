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

// Cuts the description of an error to valid UTF-8 of the length that the API allows.
std::string_view ShortDescription(std::string_view description);
// The body of an error, with the short description.
std::string ErrorBody(v1::Error::Code code, std::string_view description);

// A message's body, with the stored headers of the participant that wrote it. The switch's own messages have none.
struct Content {
  std::string body;
  std::string_view headers = {};
};
// Returns what the payer is told about the state of a transfer.
Content ResultOf(const v1::TransferState& transfer);
// Parses stored headers.
daybook::http::HeaderList HeadersIn(std::string_view lines);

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
