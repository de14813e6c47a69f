#include "daybook/base/internal/peer_secret.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"

namespace daybook {
namespace {

constexpr std::size_t kPeerSecretBytesMin = 32;
constexpr std::size_t kPeerSecretBytesMax = 4096;  // it must fit into a request's headers

}  // namespace

absl::StatusOr<PeerSecret> PeerSecret::Read(const std::string& path) {
  DAYBOOK_ASSIGN_OR_RETURN(std::string secret, ReadSecretFile(path));
  absl::StripAsciiWhitespace(&secret);  // HTTP would drop the blanks that quotes have kept
  if (secret.size() < kPeerSecretBytesMin || secret.size() > kPeerSecretBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": the secret must have ", kPeerSecretBytesMin, " to ", kPeerSecretBytesMax, " characters"));
  }
  if (!std::ranges::all_of(secret, [](unsigned char c) { return absl::ascii_isprint(c); })) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": the secret must have only printable ASCII characters"));
  }
  return PeerSecret{.text = std::move(secret)};
}

PeerSecret::Match PeerSecret::Compare(const std::vector<std::string_view>& sent) const {
  if (sent.empty()) return Match::kMissing;
  if (sent.size() > 1 || text.empty()) return Match::kWrong;
  // The digests have the same length, so the comparison does not reveal that of the secret.
  const std::string ours = Sha256(text);
  const std::string theirs = Sha256(sent.front());
  return CRYPTO_memcmp(ours.data(), theirs.data(), ours.size()) == 0 ? Match::kRight : Match::kWrong;
}

}  // namespace daybook
