#include "daybook/projection/internal/row_digest.h"

#include <array>
#include <cstddef>
#include <cstring>
#include <optional>

#include "daybook/base/hash.h"
#include "daybook/base/strings.h"

namespace daybook::projection::internal {
namespace {

constexpr int kDigestDepthMax = 32;
constexpr std::uint64_t kMapKeyTagMin = 1U << 3U;
constexpr std::uint64_t kMapValueTagMin = 2U << 3U;

struct ValueDigest {
  std::uint64_t hash = 0;
  bool may_be_map_entry = false;  // it has exactly the fields 1 and 2
};

std::uint64_t MixDigests(std::uint64_t first, std::uint64_t second, std::uint64_t third) {
  const std::array<std::uint64_t, 3> parts = {first, second, third};
  std::array<char, sizeof(parts)> bytes = {};
  std::memcpy(bytes.data(), parts.data(), bytes.size());
  return Hash64(std::string_view(bytes.data(), bytes.size()));
}

ValueDigest DigestOfValue(std::string_view value, int depth);

// Returns nullopt if `rest` does not start with a value of the tag's wire type.
std::optional<ValueDigest> ConsumeFieldValue(std::string_view& rest, std::uint64_t tag, int depth) {
  const std::uint64_t wire_type = tag & 7U;
  std::uint64_t number = 0;
  std::string_view bytes;
  if (wire_type == 0 && ConsumeVarint(rest, number)) return ValueDigest{number};
  if (wire_type == 2 && ConsumeLengthPrefixed(rest, bytes)) return DigestOfValue(bytes, depth + 1);
  const std::size_t size = wire_type == 1 ? 8 : 4;
  if ((wire_type != 1 && wire_type != 5) || rest.size() < size) return std::nullopt;
  bytes = rest.substr(0, size);
  rest.remove_prefix(size);
  return ValueDigest{Hash64(bytes)};
}

ValueDigest DigestOfValue(std::string_view value, int depth) {
  std::uint64_t sum = value.size();
  std::uint64_t last_tag = 0;
  std::uint64_t index = 0;  // in a repeated field
  std::uint64_t fields = 0;
  bool may_be_entry = true;
  for (std::string_view rest = value; !rest.empty(); ++fields) {
    std::uint64_t tag = 0;
    if (depth > kDigestDepthMax || !ConsumeVarint(rest, tag) || tag < kMapKeyTagMin) return {Hash64(value)};
    const std::optional<ValueDigest> field = ConsumeFieldValue(rest, tag, depth);
    if (!field) return {Hash64(value)};
    index = tag == last_tag ? index + 1 : 0;
    last_tag = tag;
    sum += MixDigests(tag, field->may_be_map_entry ? 0 : index, field->hash);
    may_be_entry = may_be_entry && (tag & ~std::uint64_t{7}) == (fields == 0 ? kMapKeyTagMin : kMapValueTagMin);
  }
  return {sum, may_be_entry && fields == 2};
}

}  // namespace

std::uint64_t DigestOfRow(std::string_view key, std::string_view value) {
  return MixDigests(Hash64(key), value.size(), DigestOfValue(value, 0).hash);
}

}  // namespace daybook::projection::internal
