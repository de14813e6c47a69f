#include "beneficiary/migration/compat/row_counts.h"

#include "daybook/base/strings.h"

namespace beneficiary::internal {

std::optional<RowCounts> RowCounts::Decode(std::string_view bytes) {
  if (bytes.size() % kEntrySize != 0) return std::nullopt;
  RowCounts out;
  out.bytes_ = bytes;
  return out;
}

std::uint32_t RowCounts::CountAt(std::size_t place) const { return daybook::ReadBigEndian32(&bytes_[place + 1]); }

void RowCounts::SetCountAt(std::size_t place, std::uint32_t count) {
  std::string bytes;
  daybook::AppendBigEndian32(bytes, count);
  bytes_.replace(place + 1, bytes.size(), bytes);
}

std::size_t RowCounts::PlaceOf(char next) const {
  std::size_t first = 0;
  std::size_t last = bytes_.size() / kEntrySize;
  while (first < last) {
    const std::size_t middle = (first + last) / 2;
    if (static_cast<unsigned char>(bytes_[middle * kEntrySize]) < static_cast<unsigned char>(next)) {
      first = middle + 1;
    } else {
      last = middle;
    }
  }
  return first * kEntrySize;
}

std::uint64_t RowCounts::Total() const {
  std::uint64_t total = 0;
  for (std::size_t place = 0; place < bytes_.size(); place += kEntrySize) total += CountAt(place);
  return total;
}

void RowCounts::Add(char next) {
  const std::size_t place = PlaceOf(next);
  if (!IsAt(place, next)) {
    const char entry[kEntrySize] = {next};
    bytes_.insert(place, entry, kEntrySize);
  }
  SetCountAt(place, CountAt(place) + 1);
}

bool RowCounts::Remove(char next) {
  const std::size_t place = PlaceOf(next);
  if (!IsAt(place, next)) return false;
  const std::uint32_t count = CountAt(place);
  if (count <= 1) {
    bytes_.erase(place, kEntrySize);
  } else {
    SetCountAt(place, count - 1);
  }
  return true;
}

std::optional<char> RowCounts::Find(std::uint64_t& number) const {
  for (std::size_t place = 0; place < bytes_.size(); place += kEntrySize) {
    const std::uint32_t count = CountAt(place);
    if (number < count) return bytes_[place];
    number -= count;
  }
  return std::nullopt;
}

}  // namespace beneficiary::internal
