#ifndef DAYBOOK_TRANSFERS_REQUESTS_H_
#define DAYBOOK_TRANSFERS_REQUESTS_H_

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/core/decision.h"
#include "daybook/http/request.h"
#include "daybook/http/response.h"
#include "transfers/fspiop.h"
#include "transfers/v1/transfers.pb.h"

namespace transfers {

// Validates a participant's FSPIOP request and turns it into a command.
//
//   RequestReader reader(request);
//   v1::Fulfil command = reader.ReadFulfil();
//   if (auto refusal = reader.Refusal()) return responder.Send(*std::move(refusal));
//
// Thread safety: one thread. The request outlives it.
class RequestReader {
 public:
  explicit RequestReader(const daybook::http::Request& request);

  // Call the one that suits the route. The command is valid only if there is no refusal afterwards.
  v1::Prepare ReadPrepare();
  v1::Fulfil ReadFulfil();
  v1::Abort ReadAbort();

  // 406 for a version that is not supported, 400 for a missing or malformed element, or nullopt.
  std::optional<daybook::http::Response> Refusal() const;

  const std::string& id() const { return id_; }
  const Participant& sender() const { return sender_; }
  // FSPIOP-Destination of a signed request, which the switch cannot correct; otherwise "".
  std::string SignedDestination() const;

 private:
  std::string HeaderOf(std::string_view name) const;
  void Check(bool is_valid, const char* element, const char* detail);
  void Require(const std::string& value, const char* element, bool is_valid = true, const char* detail = "");
  void CheckExtensions(const v1::Extensions& extensions);
  std::string ForwardedHeaders();

  const daybook::http::Request& request_;
  const std::vector<std::pair<std::string_view, std::string_view>> headers_;
  std::string id_;
  Participant sender_;  // without a version if the negotiation failed
  std::vector<daybook::Violation> violations_;
};

}  // namespace transfers

#endif  // DAYBOOK_TRANSFERS_REQUESTS_H_
