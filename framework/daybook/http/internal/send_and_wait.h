#ifndef DAYBOOK_HTTP_INTERNAL_SEND_AND_WAIT_H_
#define DAYBOOK_HTTP_INTERNAL_SEND_AND_WAIT_H_

#include <utility>

#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "daybook/http/client.h"

namespace daybook::http::internal {

// Sends a request, and blocks until it has a result. The errors are those of Client::Send: the request's timeout
// limits the wait, and stopping the client ends it with kCancelled.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const ClientResponse response, SendAndWait(*client, {.target = "/readyz"}));
//
// `server` is for a client of several servers, such as Clients, whose Send takes it before the request.
//
// Thread safety: from any thread except the client's own, which would deadlock.
template <typename Sender, typename... Server>
absl::StatusOr<ClientResponse> SendAndWait(Sender& client, ClientRequest request, const Server&... server) {
  absl::StatusOr<ClientResponse> result;
  absl::Notification done;
  client.Send(server..., std::move(request), [&](absl::StatusOr<ClientResponse> response) {
    result = std::move(response);
    done.Notify();
  });
  done.WaitForNotification();
  return result;
}

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_SEND_AND_WAIT_H_
