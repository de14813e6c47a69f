#ifndef DAYBOOK_BASE_INTERNAL_SEAL_H_
#define DAYBOOK_BASE_INTERNAL_SEAL_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

// Authenticated encryption (AES-256-GCM with a random nonce). Thread safety: free functions.
namespace daybook::internal {

// From a cryptographically secure generator.
std::string RandomBytes(std::size_t size);

// Encrypts `text`. `context` is authenticated, but not included in the result.
std::string Seal(std::string_view secret, std::string_view context, std::string_view text);
// nullopt: `sealed` is not what Seal returned for this secret and context.
std::optional<std::string> Unseal(std::string_view secret, std::string_view context, std::string_view sealed);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_SEAL_H_
