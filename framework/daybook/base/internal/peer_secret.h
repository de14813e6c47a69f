#ifndef DAYBOOK_BASE_INTERNAL_PEER_SECRET_H_
#define DAYBOOK_BASE_INTERNAL_PEER_SECRET_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace daybook {

// The HTTP header and gRPC metadata key that carries the secret.
inline constexpr char kPeerSecretHeader[] = "daybook-peer-secret";

// The secret by which the programs of one deployment recognize each other.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const PeerSecret secret, PeerSecret::Read("/run/secrets/peer"));
//   if (secret.Compare(request.HeaderAll(kPeerSecretHeader)) != PeerSecret::Match::kRight) return Refuse();
//
// Thread safety: a value type.
struct PeerSecret {
  enum class Match { kRight, kWrong, kMissing };

  // Fails like ReadSecretFile, or with kInvalidArgument unless the secret has 32 to 4096 printable ASCII characters.
  // Errors never contain the secret.
  static absl::StatusOr<PeerSecret> Read(const std::string& path);

  // Compares the values of a request's kPeerSecretHeader, in a time that reveals nothing about the secret. No value is
  // right if there is no secret.
  Match Compare(const std::vector<std::string_view>& sent) const;

  std::string text = {};     // "" = there is no secret
  bool is_optional = false;  // peers that send none are accepted, while a deployment introduces it
};

}  // namespace daybook

#endif  // DAYBOOK_BASE_INTERNAL_PEER_SECRET_H_
