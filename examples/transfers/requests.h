#ifndef DAYBOOK_TRANSFERS_REQUESTS_H_
#define DAYBOOK_TRANSFERS_REQUESTS_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/core/decision.h"
#include "daybook/http/request.h"
#include "transfers/fspiop.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// A participant's FSPIOP request, from HTTP or from a topic. It refers to the original.
struct RequestView {
  daybook::http::Method method;
  std::string_view id;  // from the path or the record's key; "" for a POST over HTTP
  std::vector<std::pair<std::string_view, std::string_view>> headers;
  std::string_view body;
};

// Validates a participant's FSPIOP request and turns it into a command.
//
//   RequestReader reader(request);
//   v1::PayeeCommand command = reader.ReadFulfil();
//   if (auto fault = reader.Fault()) return Refuse(*fault);
//
// Thread safety: one thread. The request outlives it.
class RequestReader {
 public:
  explicit RequestReader(RequestView request);
  explicit RequestReader(const daybook::http::Request& request);

  // Call the one that suits the route. The command is valid only if there is no fault afterwards.
  v1::Prepare ReadPrepare();
  v1::PayeeCommand ReadFulfil();
  v1::PayeeCommand ReadAbort();

  // Names a version that is not supported, or the missing and malformed elements.
  std::optional<v1::Fault> Fault() const;

  const std::string& id() const { return id_; }
  const Participant& sender() const { return sender_; }

 private:
  v1::PayeeCommand NewCallback() const;
  bool IsSigned() const;
  // FSPIOP-Destination of a signed request, which the switch cannot correct; otherwise "".
  std::string SignedDestination() const;
  std::string HeaderOf(std::string_view name) const;
  void Check(bool is_valid, const char* element, const char* detail);
  void Require(const std::string& value, const char* element, bool is_valid = true, const char* detail = "");
  void RefuseAmount(const v1::TransferRequest::Money& money);
  void CheckExtensions(const v1::Extensions& extensions);
  std::string ForwardedHeaders();

  const RequestView request_;
  std::string id_;
  Participant sender_;  // without a version if the negotiation failed
  std::vector<daybook::Violation> violations_;
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_REQUESTS_H_
