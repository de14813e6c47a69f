#ifndef DAYBOOK_BASE_INTERNAL_HEX_H_
#define DAYBOOK_BASE_INTERNAL_HEX_H_

#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace daybook::internal {

// Decodes pairs of hexadecimal digits; nullopt for any other text. The two supported Abseil versions share no function
// for this that is not deprecated.
inline std::optional<std::string> DecodeHex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes(text.size() / 2, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const char* const digits = text.data() + 2 * i;
    unsigned char byte = 0;
    if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return std::nullopt;
    bytes[i] = static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_HEX_H_
