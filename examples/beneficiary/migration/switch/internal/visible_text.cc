#include "beneficiary/migration/switch/internal/visible_text.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "absl/strings/str_format.h"

namespace beneficiary::switching::internal {
namespace {

// First and last of each range, all below U+10000.
constexpr std::array<std::pair<unsigned, unsigned>, 9> kUnseen = {{
    {0x0000, 0x001f},  // control characters
    {0x007f, 0x009f},
    {0x00ad, 0x00ad},  // soft hyphen
    {0x061c, 0x061c},  // direction
    {0x200b, 0x200b},  // a blank without width; the joiners after it belong to names in some scripts
    {0x200e, 0x200f},  // direction
    {0x2028, 0x202e},  // line separators, direction
    {0x2060, 0x206f},  // joiner without width, direction
    {0xfeff, 0xfeff},  // byte order mark
}};

bool IsUnseen(unsigned character) {
  return std::any_of(kUnseen.begin(), kUnseen.end(),
                     [&](const auto& range) { return character >= range.first && character <= range.second; });
}

std::size_t SizeOf(unsigned char lead) { return lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4; }

unsigned Decode(std::string_view character) {
  if (character.size() == 1) return static_cast<unsigned char>(character.front());
  unsigned value = static_cast<unsigned char>(character.front()) & (0xffU >> (character.size() + 1));
  for (const char c : character.substr(1)) value = value << 6 | (static_cast<unsigned char>(c) & 0x3fU);
  return value;
}

}  // namespace

std::string VisibleText(std::string_view text) {
  std::string visible;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, SizeOf(static_cast<unsigned char>(text.front())));
    const unsigned value = Decode(character);
    if (IsUnseen(value)) {
      visible.append(absl::StrFormat("\\u%04x", value));
    } else {
      visible.append(character);
    }
    text.remove_prefix(character.size());
  }
  return visible;
}

}  // namespace beneficiary::switching::internal
