#include "daybook/base/strings.h"

#include <boost/locale/utf.hpp>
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

// The size of the character that `text` starts with, or 0 if that is ill-formed.
std::size_t CharacterSize(std::string_view text) {
  namespace utf = boost::locale::utf;
  auto end = text.begin();
  const utf::code_point point = utf::utf_traits<char>::decode(end, text.end());
  return utf::is_valid_codepoint(point) ? static_cast<std::size_t>(end - text.begin()) : 0;
}

// An ill-formed part is one byte, or the longest start that continuation bytes could complete.
std::size_t IllFormedSize(std::string_view text) {
  std::size_t size = 1;
  while (size < text.size() && CharacterSize(std::string(text.substr(0, size + 1)) + "\x80\x80") > 0) ++size;
  return size;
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
    const std::size_t size = CharacterSize(text);
    if (size == 0) return false;
    text.remove_prefix(size);
  }
  return true;
}

std::string ReplaceInvalidUtf8(std::string_view text) {
  if (IsValidUtf8(text)) return std::string(text);
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t size = CharacterSize(text);
    out.append(size > 0 ? text.substr(0, size) : "\uFFFD");
    text.remove_prefix(size > 0 ? size : IllFormedSize(text));
  }
  return out;
}

}  // namespace daybook
