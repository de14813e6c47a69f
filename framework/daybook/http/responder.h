#ifndef DAYBOOK_HTTP_RESPONDER_H_
#define DAYBOOK_HTTP_RESPONDER_H_

#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "daybook/http/problem.h"
#include "daybook/http/request.h"
#include "daybook/http/response.h"

namespace daybook::http {

// Builds a response. It is called at most once, and must not block.
using DeferredResponse = absl::AnyInvocable<Response()>;
// Calls it. An exception is logged, and gives a 500.
Response BuildResponse(DeferredResponse& response);

// A one-shot handle for sending the response to a request.
//
//   executor.Execute(command, [responder = std::move(responder)](auto outcome) mutable {
//     responder.Send(Response(StatusCode::kOk, kJson, Render(outcome)));
//   });
//
// Thread safety: may move to and answer from any thread; one thread at a time. It may outlive the Server.
// Invariants:
//  1. Exactly one Send; a second one is a broken program (checked).
//  2. Destroyed without one, it answers a 500 problem and logs the route.
//  3. If the client has gone, the answer is dropped silently.
class Responder {
 public:
  // For the server.
  explicit Responder(std::shared_ptr<internal::Exchange> exchange) : exchange_(std::move(exchange)) {}
  Responder(Responder&&) = default;
  Responder& operator=(Responder&& other);
  ~Responder();

  // Answers. Never blocks: on the connection's own I/O thread it writes at once, elsewhere it hands over to that
  // thread.
  void Send(Response response);
  void Send(Problem problem);

  // Answers ProblemOf(status); a status that becomes 500 is logged with its message.
  void Send(const absl::Status& status);

  // Like Send, but builds the response on the connection's I/O thread, which keeps that work off a partition's threads.
  // It may not be built if the client has gone.
  void SendDeferred(DeferredResponse response);

  // Whether the request is part of a batch whose response has reached 4 MiB. A body above 4 KiB is then omitted.
  bool NeedsShortBody() const;

  // For a response that may take long. After WatchClient, the server notices if the client closes its connection.
  void WatchClient();
  bool IsClientGone() const;

 private:
  std::shared_ptr<internal::Exchange> exchange_;
};

}  // namespace daybook::http

#endif  // DAYBOOK_HTTP_RESPONDER_H_
