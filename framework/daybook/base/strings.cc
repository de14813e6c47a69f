#include "daybook/base/strings.h"

#include <cstring>

namespace daybook {

void AppendBigEndian64(std::string& out, std::uint64_t value) {
  char bytes[8];
  for (int i = 7; i >= 0; --i, value >>= 8) bytes[i] = static_cast<char>(value & 0xff);
  out.append(bytes, sizeof(bytes));
}

void AppendBigEndian32(std::string& out, std::uint32_t value) {
  char bytes[4];
  for (int i = 3; i >= 0; --i, value >>= 8) bytes[i] = static_cast<char>(value & 0xff);
  out.append(bytes, sizeof(bytes));
}

void AppendVarint(std::string& out, std::uint64_t value) {
  while (value >= 0x80) {
    out.push_back(static_cast<char>(value | 0x80));
    value >>= 7;
  }
  out.push_back(static_cast<char>(value));
}

const char* internal::ReadVarint(const char* at, const char* end, std::uint64_t& value) {
  std::uint64_t read = 0;
  for (int shift = 0; shift < 64 && at != end; shift += 7) {
    const auto byte = static_cast<unsigned char>(*at++);
    read |= std::uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) {
      value = read;
      return shift < 63 || byte <= 1 ? at : nullptr;
    }
  }
  return nullptr;
}

void AppendLengthPrefixed(std::string& out, std::string_view bytes) {
  if (bytes.size() < 0x80) {
    out.push_back(static_cast<char>(bytes.size()));
  } else {
    AppendVarint(out, bytes.size());
  }
  if (!bytes.empty()) out.append(bytes);
}

namespace {

struct Utf8Step {
  std::size_t size;  // bytes of the character, or of the maximal ill-formed part; at least 1
  bool valid;
};

// Precondition: text is not empty.
Utf8Step NextUtf8(std::string_view text) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned char first = byte(0);
  if (first < 0x80) return {1, true};
  if (first < 0xc2 || first > 0xf4) return {1, false};
  const std::size_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  // The second byte's range excludes overlong forms, surrogates and what lies above U+10FFFF.
  unsigned char low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
  unsigned char high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
  for (std::size_t i = 1; i < size; ++i) {
    if (i == text.size() || byte(i) < low || byte(i) > high) return {i, false};
    low = 0x80;
    high = 0xbf;
  }
  return {size, true};
}

std::uint64_t WordAt(const char* bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return word;
}

// The last word overlaps the one before it, so no bytes remain for a loop.
bool IsAllAscii(std::string_view text) {
  const char* at = text.data();
  const char* const end = at + text.size();
  std::uint64_t seen = 0;
  if (text.size() < sizeof seen) {
    for (; at != end; ++at) seen |= static_cast<unsigned char>(*at);
  } else {
    for (; end - at > 32; at += 32) seen |= WordAt(at) | WordAt(at + 8) | WordAt(at + 16) | WordAt(at + 24);
    for (; end - at > 8; at += 8) seen |= WordAt(at);
    seen |= WordAt(end - 8);
  }
  return (seen & 0x8080808080808080u) == 0;
}

}  // namespace

bool IsValidUtf8(std::string_view text) {
  if (IsAllAscii(text)) return true;
  while (!text.empty()) {
    // Nearly all text is ASCII: eight bytes at a time while their high bits are clear.
    std::uint64_t eight = 0;
    while (text.size() >= sizeof(eight)) {
      std::memcpy(&eight, text.data(), sizeof(eight));
      if ((eight & 0x8080808080808080u) != 0) break;
      text.remove_prefix(sizeof(eight));
    }
    if (text.empty()) return true;
    const Utf8Step step = NextUtf8(text);
    if (!step.valid) return false;
    text.remove_prefix(step.size);
  }
  return true;
}

std::string ReplaceInvalidUtf8(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const Utf8Step step = NextUtf8(text);
    out.append(step.valid ? text.substr(0, step.size) : "\xef\xbf\xbd");
    text.remove_prefix(step.size);
  }
  return out;
}

}  // namespace daybook
