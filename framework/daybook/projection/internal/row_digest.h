#ifndef DAYBOOK_PROJECTION_INTERNAL_ROW_DIGEST_H_
#define DAYBOOK_PROJECTION_INTERNAL_ROW_DIGEST_H_

#include <cstdint>
#include <string_view>

namespace daybook::projection::internal {

// Hashes a row. If the value is a protobuf message, the order of its fields and of its maps' entries does not matter,
// because a serializer may choose both. Thread safety: a free function.
std::uint64_t DigestOfRow(std::string_view key, std::string_view value);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_ROW_DIGEST_H_
