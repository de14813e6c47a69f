#ifndef DAYBOOK_FORWARDING_INTERNAL_SECRET_CHECK_H_
#define DAYBOOK_FORWARDING_INTERNAL_SECRET_CHECK_H_

#include <grpcpp/grpcpp.h>

#include "daybook/base/internal/peer_secret.h"
#include "daybook/grpc/internal/guarded_service.h"

// Authenticates the calls between instances by their shared secret. Thread safety: free functions.
namespace daybook::forwarding {

// Adds the secret to a call, if there is one.
void SendSecret(const PeerSecret& secret, ::grpc::ClientContext& call);

// Returns the guard of a server that has a secret. Its refusals are kUnavailable, reason PEER_REFUSED, because the
// callers of a command may see them, and can retry at another instance. It logs each peer at most once a minute.
rpc::internal::CallGuard RequireSecret(PeerSecret secret);

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_SECRET_CHECK_H_
