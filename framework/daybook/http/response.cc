#include "daybook/http/response.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

namespace daybook::http {
namespace {

constexpr std::size_t kUsualHeadBytes = 255;

constexpr bool IsTokenChar(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
}

constexpr bool IsValueChar(char c) { return static_cast<unsigned char>(c) >= 0x20 && c != 0x7f; }

// Maps each byte to itself, or to its replacement.
using ByteMap = std::array<char, 256>;

constexpr ByteMap Replacing(bool (*is_allowed)(char), char replacement) {
  ByteMap map = {};
  for (std::size_t i = 0; i < map.size(); ++i) {
    map[i] = is_allowed(static_cast<char>(i)) ? static_cast<char>(i) : replacement;
  }
  return map;
}

constexpr ByteMap kNameBytes = Replacing(IsTokenChar, '-');
constexpr ByteMap kValueBytes = Replacing(IsValueChar, ' ');

char* CopyMapped(std::string_view text, const ByteMap& map, char* out) {
#pragma GCC unroll 4
  for (const char c : text) *out++ = map[static_cast<unsigned char>(c)];
  return out;
}

// Copies eight bytes at a time while all are printable ASCII. Adding 1 sets the high bit of 0x7f, and subtracting a
// space sets that of a control character.
char* CopyHeaderValue(std::string_view text, char* out) {
  constexpr std::uint64_t kEach = 0x0101'0101'0101'0101;
  for (std::uint64_t word = 0; text.size() >= sizeof word; text.remove_prefix(sizeof word), out += sizeof word) {
    std::memcpy(&word, text.data(), sizeof word);
    if (((word | (word + kEach) | (word - kEach * ' ')) & (kEach * 0x80)) != 0) break;
    std::memcpy(out, &word, sizeof word);
  }
  return CopyMapped(text, kValueBytes, out);
}

}  // namespace

Response::Response(StatusCode status, std::string_view content_type, std::string body)
    : status_(status), body_(std::move(body)) {
  head_.reserve(kUsualHeadBytes);
  AddHeader("Content-Type", content_type);
}

Response::Response(StatusCode status, std::string_view content_type, std::shared_ptr<const std::string> body)
    : Response(status, content_type, std::string()) {
  shared_body_ = std::move(body);
}

std::string& Response::mutable_body() {
  if (shared_body_ != nullptr) body_ = *std::exchange(shared_body_, nullptr);
  return body_;
}

Response& Response::AddHeader(std::string_view name, std::string_view value) {
  const std::size_t begin = head_.size();
  head_.append(name.size() + value.size() + 4, ' ');
  char* next = CopyMapped(name, kNameBytes, head_.data() + begin);
  next = CopyHeaderValue(value, std::copy_n(": ", 2, next));
  std::copy_n("\r\n", 2, next);
  return *this;
}

}  // namespace daybook::http
