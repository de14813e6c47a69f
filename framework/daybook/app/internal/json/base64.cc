#include "daybook/app/internal/json/base64.h"

#include <array>
#include <cstddef>
#include <cstdint>

namespace daybook::app::internal {
namespace {

// The bits of each character at each place in a group of four; -1 if it is not in the alphabet.
using Base64Bits = std::array<std::array<std::int32_t, 256>, 4>;

constexpr Base64Bits BitsOfAlphabet(std::string_view alphabet) {
  Base64Bits bits = {};
  for (std::size_t place = 0; place < bits.size(); ++place) {
    bits[place].fill(-1);
    for (std::int32_t i = 0; i < 64; ++i) bits[place][static_cast<unsigned char>(alphabet[i])] = i << (18 - 6 * place);
  }
  return bits;
}

constexpr Base64Bits kStandardBits = BitsOfAlphabet("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
constexpr Base64Bits kUrlBits = BitsOfAlphabet("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_");

}  // namespace

std::optional<std::string> DecodeCanonicalBase64(std::string_view text, Base64Form form) {
  if (form == Base64Form::kPadded) {
    if (text.size() % 4 != 0) return std::nullopt;
    if (text.ends_with('=')) text.remove_suffix(text.ends_with("==") ? 2 : 1);
  }
  const Base64Bits& bits = form == Base64Form::kPadded ? kStandardBits : kUrlBits;
  const auto bits_at = [&](std::size_t place) { return bits[place][static_cast<unsigned char>(text[place])]; };
  std::string bytes(text.size() * 3 / 4, '\0');
  char* out = bytes.data();
  for (; text.size() >= 4; text.remove_prefix(4)) {
    const std::int32_t group = bits_at(0) | bits_at(1) | bits_at(2) | bits_at(3);
    if (group < 0) return std::nullopt;
    *out++ = static_cast<char>(group >> 16);
    *out++ = static_cast<char>(group >> 8);
    *out++ = static_cast<char>(group);
  }
  if (text.empty()) return bytes;
  if (text.size() == 1) return std::nullopt;
  const bool has_two_bytes = text.size() == 3;
  const std::int32_t last = bits_at(0) | bits_at(1) | (has_two_bytes ? bits_at(2) : 0);
  if (last < 0 || (last & (has_two_bytes ? 0xff : 0xffff)) != 0) return std::nullopt;
  out[0] = static_cast<char>(last >> 16);
  if (has_two_bytes) out[1] = static_cast<char>(last >> 8);
  return bytes;
}

}  // namespace daybook::app::internal
