#include "daybook/tool/terminal_text.h"

#include <cstddef>

#include "absl/strings/str_format.h"
#include "daybook/base/strings.h"

namespace daybook::tool {
namespace {

bool ActsOnTerminal(unsigned code) {
  return code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

std::string TerminalText(std::string_view text) {
  const std::string valid = ReplaceInvalidUtf8(text);
  std::string shown;
  shown.reserve(valid.size());
  for (std::size_t at = 0; at < valid.size();) {
    const unsigned lead = static_cast<unsigned char>(valid[at]);
    const std::size_t size = lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    unsigned code = size == 1 ? lead : lead & (0x7fU >> size);
    for (std::size_t i = 1; i < size; ++i) code = code << 6U | (static_cast<unsigned char>(valid[at + i]) & 0x3fU);
    if (ActsOnTerminal(code)) {
      absl::StrAppendFormat(&shown, "\\u%04x", code);
    } else {
      shown.append(valid, at, size);
    }
    at += size;
  }
  return shown;
}

}  // namespace daybook::tool
