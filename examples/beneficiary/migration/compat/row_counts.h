#ifndef BENEFICIARY_MIGRATION_COMPAT_ROW_COUNTS_H_
#define BENEFICIARY_MIGRATION_COMPAT_ROW_COUNTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace beneficiary::internal {

// How many rows there are by the next byte of their keys, so that the one with a given number is found without a walk
// over those before it.
//
// Its bytes are what is stored: for each next byte that there is, in order, this byte and the number (4 bytes).
class RowCounts {
 public:
  static constexpr std::size_t kEntrySize = 1 + 4;

  RowCounts() = default;
  // nullopt: damaged.
  static std::optional<RowCounts> Decode(std::string_view bytes);
  const std::string& bytes() const { return bytes_; }

  bool empty() const { return bytes_.empty(); }
  std::uint64_t Total() const;

  void Add(char next);
  // False if the count is already zero.
  bool Remove(char next);

  // The next byte of the row with this number, from 0. Takes off `number` the rows before those with this byte.
  // nullopt: there are fewer rows.
  std::optional<char> Find(std::uint64_t& number) const;

 private:
  // Where the entry is, or would be.
  std::size_t PlaceOf(char next) const;
  bool IsAt(std::size_t place, char next) const { return place < bytes_.size() && bytes_[place] == next; }
  std::uint32_t CountAt(std::size_t place) const;
  void SetCountAt(std::size_t place, std::uint32_t count);

  std::string bytes_;
};

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_COMPAT_ROW_COUNTS_H_
