#ifndef DAYBOOK_STORE_INTERNAL_FIELDS_H_
#define DAYBOOK_STORE_INTERNAL_FIELDS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "daybook/base/strings.h"
#include "daybook/core/timestamp.h"
#include "daybook/core/uuid.h"

// The fields of encoded batches, and of the journal's records and places.
// Numbers are varints; a text follows its length.
namespace daybook::store::internal {

inline void AppendFixed64(std::string& out, std::int64_t value) {
  AppendBigEndian64(out, static_cast<std::uint64_t>(value));
}
inline void AppendTime(std::string& out, Timestamp time) { AppendFixed64(out, time.micros()); }

// Reads fields from some bytes, one after the other. Once a field is missing, it and all later ones are empty, and
// ok() is false, so one check at the end is enough.
//
// Thread safety: one thread at a time. The views point into the bytes.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t Number() {
    std::uint64_t value = 0;
    if (!ok_ || !ConsumeVarint(rest_, value)) return Fail(std::uint64_t{0});
    return value;
  }
  // A number of things of at least one byte each, so that a damaged one does not ask for much memory.
  std::uint64_t Count() {
    const std::uint64_t count = Number();
    return count <= rest_.size() ? count : Fail(std::uint64_t{0});
  }
  std::string_view Text() {
    std::string_view text;
    if (!ok_ || !ConsumeLengthPrefixed(rest_, text)) return Fail(std::string_view());
    return text;
  }
  std::string_view Raw(std::size_t size) {
    if (!ok_ || rest_.size() < size) return Fail(std::string_view());
    const std::string_view raw = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return raw;
  }
  std::string_view Rest() { return Raw(rest_.size()); }
  std::uint8_t Byte() {
    const std::string_view byte = Raw(1);
    return byte.empty() ? 0 : static_cast<std::uint8_t>(byte.front());
  }
  std::int64_t Fixed64() {
    const std::string_view raw = Raw(8);
    return raw.empty() ? 0 : static_cast<std::int64_t>(ReadBigEndian64(raw.data()));
  }
  Timestamp Time() { return Timestamp::FromMicros(Fixed64()); }
  Uuid Id() { return Uuid::FromBytes(Raw(Uuid::kSize)).value_or(Uuid()); }

  bool ok() const { return ok_; }
  bool at_end() const { return ok_ && rest_.empty(); }

 private:
  template <class T>
  T Fail(T nothing) {
    ok_ = false;
    rest_ = std::string_view();
    return nothing;
  }

  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_FIELDS_H_
