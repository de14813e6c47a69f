#ifndef DAYBOOK_CORE_KEY_H_
#define DAYBOOK_CORE_KEY_H_

#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>

namespace daybook {

namespace internal {

// A control character, so that no stream key has it. Two hex digits follow.
inline constexpr char kKeyEscape = '\x10';

template <class T>
concept KeyPart = std::convertible_to<const T&, std::string_view> || (std::integral<T> && sizeof(T) > 1);

// Keys that start with a zero byte are the framework's own.
inline void AppendKeyPart(std::string_view part, std::string& key) {
  if (!part.contains('/') && !part.contains(kKeyEscape) && !part.starts_with('\0')) {
    key += part;
    return;
  }
  for (const char byte : part) {
    if (byte == '/') {
      key.append(1, kKeyEscape).append("2F");
    } else if (byte == kKeyEscape) {
      key.append(1, kKeyEscape).append("10");
    } else if (byte == '\0' && key.empty()) {
      key.append(1, kKeyEscape).append("00");
    } else {
      key.push_back(byte);
    }
  }
}

}  // namespace internal

// The key of a row: its parts, joined with /. A / inside a part is escaped, so different parts never give the same key.
// Views and lists build their keys from the path's variables in the same way.
//
//   out.Put(Key(row.client_id(), row.id()), row);   // "acme/7"
//
// A part is text or an integer. Integers are written in decimal, so 10 sorts before 9.
//
// Thread safety: a value type.
class Key {
 public:
  template <internal::KeyPart First, internal::KeyPart... More>
  explicit Key(const First& first, const More&... more) {
    Append(first);
    ((text_.push_back('/'), Append(more)), ...);
  }

  const std::string& text() const { return text_; }
  operator const std::string&() const { return text_; }  // NOLINT(google-explicit-constructor)
  operator std::string_view() const { return text_; }    // NOLINT(google-explicit-constructor)

  friend bool operator==(const Key& key, std::string_view text) { return key.text_ == text; }
  friend bool operator==(const Key&, const Key&) = default;

 private:
  template <class Part>
  void Append(const Part& part) {
    if constexpr (std::is_integral_v<Part>) {
      text_ += std::to_string(part);
    } else {
      static_assert(!std::is_same_v<Part, Key>, "a Key is not a part of another one: pass its parts instead");
      internal::AppendKeyPart(part, text_);
    }
  }

  std::string text_;
};

// Returns the start of all keys that have these parts and at least one more, for ScanPrefix.
template <internal::KeyPart... Parts>
std::string KeyPrefix(const Parts&... parts) {
  return Key(parts...).text() + '/';
}

}  // namespace daybook

#endif  // DAYBOOK_CORE_KEY_H_
