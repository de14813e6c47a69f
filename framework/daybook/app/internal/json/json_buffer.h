#ifndef DAYBOOK_APP_INTERNAL_JSON_JSON_BUFFER_H_
#define DAYBOOK_APP_INTERNAL_JSON_JSON_BUFFER_H_

#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>

#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {

// Collects JSON tokens on the stack, because appending each to a string costs more than formatting it. The text is
// complete after Flush.
//
// Thread safety: one thread at a time.
class JsonBuffer {
 public:
  explicit JsonBuffer(std::string& out) : out_(out) {}
  JsonBuffer(const JsonBuffer&) = delete;
  JsonBuffer& operator=(const JsonBuffer&) = delete;

  void Put(char c) {
    *Reserve(1) = c;
    ++size_;
  }

  // `json` is copied without escapes.
  void Put(std::string_view json) {
    if (json.size() > kBytes) return void(Flush().append(json));
    std::memcpy(Reserve(json.size()), json.data(), json.size());
    size_ += json.size();
  }

  template <class Number>
  void PutNumber(Number number) {
    if constexpr (std::is_floating_point_v<Number>) {
      // JSON has no such numbers, so protobuf writes them as strings.
      if (std::isnan(number)) return Put(R"("NaN")");
      if (std::isinf(number)) return Put(number > 0 ? R"("Infinity")" : R"("-Infinity")");
    }
    char* const first = Reserve(kNumberBytesMax);
    size_ += std::to_chars(first, first + kNumberBytesMax, number).ptr - first;
  }

  // Writes the same as QuotedJson.
  void PutString(std::string_view text) {
    if (text.size() <= kUsualStringBytesMax && TryPutString(text)) return;
    if (IsValidUtf8(text)) return AppendJsonString(text, Flush());
    AppendJsonString(ReplaceInvalidUtf8(text), Flush());
  }

  std::string& Flush() {
    out_.append(bytes_.data(), size_);
    size_ = 0;
    return out_;
  }

 private:
  // GCC and Clang compile this to SSE2 or NEON, or to plain loops on other processors.
  using Block = unsigned char __attribute__((vector_size(16)));
  using Words = std::array<std::uint64_t, 2>;

  static constexpr std::size_t kBytes = 8192;
  static constexpr std::size_t kNumberBytesMax = 40;
  static constexpr std::size_t kUsualStringBytesMax = 4000;

  // Precondition: `bytes` is at most kBytes.
  char* Reserve(std::size_t bytes) {
    if (size_ + bytes > kBytes) Flush();
    return bytes_.data() + size_;
  }

  // Precondition: `word` is not zero.
  static std::size_t LeadingZeroBytes(std::uint64_t word) {
    const unsigned bits = std::endian::native == std::endian::little ? std::countr_zero(word) : std::countl_zero(word);
    return bits / 8;
  }

  // Copies a block at a time, and keeps the bytes before the first that needs an escape. Writes nothing and returns
  // false if the text has a rare control character or invalid UTF-8.
  bool TryPutString(std::string_view text) {
    static_assert(2 * kUsualStringBytesMax + 2 + sizeof(Block) <= kBytes);
    std::array<char, kUsualStringBytesMax + sizeof(Block)> padded;
    char* const end = padded.data() + text.copy(padded.data(), text.size());
    std::memset(end, 0, sizeof(Block));  // a control character ends the loop
    char* to = Reserve(2 * text.size() + 2 + sizeof(Block));
    *to++ = '"';
    Block seen = {};
    for (const char* from = padded.data();;) {
      Block block;
      std::memcpy(&block, from, sizeof block);
      std::memcpy(to, &block, sizeof block);
      seen |= block;
      const auto [first, second] = std::bit_cast<Words>((block < ' ') | (block == '"') | (block == '\\'));
      if ((first | second) == 0) {
        from += sizeof block;
        to += sizeof block;
        continue;
      }
      const std::size_t plain = first != 0 ? LeadingZeroBytes(first) : sizeof first + LeadingZeroBytes(second);
      from += plain;
      to += plain;
      if (from == end) break;
      const char special = *from++;
      if (special != '"' && special != '\\' && special != '\n') return false;
      *to++ = '\\';
      *to++ = special == '\n' ? 'n' : special;
    }
    const auto [first, second] = std::bit_cast<Words>(seen);
    const bool is_ascii = ((first | second) & 0x8080'8080'8080'8080) == 0;
    if (!is_ascii && !IsValidUtf8(text)) return false;
    *to++ = '"';
    size_ = to - bytes_.data();
    return true;
  }

  std::string& out_;
  std::size_t size_ = 0;
  std::array<char, kBytes> bytes_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_JSON_BUFFER_H_
