#ifndef DAYBOOK_API_INTERNAL_WIRE_FIELDS_H_
#define DAYBOOK_API_INTERNAL_WIRE_FIELDS_H_

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "daybook/base/strings.h"

// Finds and writes fields in protobuf's wire format, without parsing their values. Thread safety: free functions.
namespace daybook::app::internal {

enum WireType : std::uint8_t { kWireVarint = 0, kWireFixed64 = 1, kWireBytes = 2, kWireFixed32 = 5 };

// Removes one field from `wire`. `value` is set only for a length-delimited field. Returns false for damaged bytes,
// and for a group.
inline bool ConsumeWireField(std::string_view& wire, std::uint64_t& tag, std::string_view& value) {
  if (!ConsumeVarint(wire, tag) || tag >> 3U == 0 || tag > std::numeric_limits<std::uint32_t>::max()) return false;
  const std::uint64_t type = tag & 7U;
  if (type == kWireBytes) return ConsumeLengthPrefixed(wire, value);
  if (std::uint64_t number = 0; type == kWireVarint) return ConsumeVarint(wire, number);
  const std::size_t size = type == kWireFixed64 ? 8 : 4;
  if ((type != kWireFixed64 && type != kWireFixed32) || wire.size() < size) return false;
  wire.remove_prefix(size);
  return true;
}

// Returns the tag of a length-delimited field.
inline std::string WireTagOf(const google::protobuf::FieldDescriptor& field) {
  std::string tag;
  AppendVarint(tag, static_cast<std::uint64_t>(field.number()) << 3U | kWireBytes);
  return tag;
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_WIRE_FIELDS_H_
