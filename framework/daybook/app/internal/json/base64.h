#ifndef DAYBOOK_APP_INTERNAL_JSON_BASE64_H_
#define DAYBOOK_APP_INTERNAL_JSON_BASE64_H_

#include <optional>
#include <string>
#include <string_view>

namespace daybook::app::internal {

enum class Base64Form { kPadded, kUrlUnpadded };  // RFC 4648, sections 4 and 5

// Decodes only what an encoder writes: no blanks, stray bits or other padding. Abseil's decoders accept those, and are
// slower.
std::optional<std::string> DecodeCanonicalBase64(std::string_view text, Base64Form form);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_BASE64_H_
