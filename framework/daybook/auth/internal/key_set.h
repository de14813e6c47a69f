#ifndef DAYBOOK_AUTH_INTERNAL_KEY_SET_H_
#define DAYBOOK_AUTH_INTERNAL_KEY_SET_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace daybook::auth::internal {

// An issuer's public keys. This is the only user of the JWT library.
//
// Thread safety: const, from any thread.
// Invariant: a key verifies only the algorithms of its own type, so neither "none" nor a shared secret is accepted.
class KeySet {
 public:
  enum class Verdict { kValid, kUnknownKey, kWrongAlgorithm, kWrongSignature };

  // Parses a JSON Web Key Set, and ignores keys of other types or uses. kInvalidArgument: it is malformed.
  static absl::StatusOr<KeySet> Parse(const std::string& text);

  // `key_id` and `algorithm` come from the token's header. Without an id, every key is tried.
  Verdict Verify(const std::string& token, const std::string& key_id, const std::string& algorithm) const;

  bool empty() const { return keys_.empty(); }

 private:
  struct Key;
  std::vector<std::shared_ptr<const Key>> keys_;
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_KEY_SET_H_
