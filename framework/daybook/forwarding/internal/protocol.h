#ifndef DAYBOOK_FORWARDING_INTERNAL_PROTOCOL_H_
#define DAYBOOK_FORWARDING_INTERNAL_PROTOCOL_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/v1/forwarding.pb.h"

// Decides which peers this release works with: those of the previous release, and all later ones, which decide for
// themselves. Thread safety: free functions.
namespace daybook::forwarding {

// Raise it in each release that changes what peers send or rely on.
inline constexpr std::uint32_t kProtocol = 2;

// kUnavailable, reason PEER_TOO_OLD, if a peer has this protocol. The callers of a command may see the message.
absl::Status CheckProtocol(std::uint32_t protocol);

// These return the protocol of a sender. Release 0.5.0 sends no number, so they recognise it by fields that it always
// sets. Older releases get 0.
std::uint32_t ProtocolOf(const v1::ForwardedCommands& message, const v1::ForwardedCommand& command);
std::uint32_t ProtocolOf(const v1::DescribeCopiesRequest& request);
// Only a read tells a command side of 0.5.0 from one of 0.4.0. kUnavailable: it cannot be read now.
absl::StatusOr<std::uint32_t> ProtocolOf(const v1::Copies& response,
                                         absl::FunctionRef<absl::Status(const v1::ReadRequest&, v1::ReadAnswer&)> read);

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_PROTOCOL_H_
