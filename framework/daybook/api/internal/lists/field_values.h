#ifndef DAYBOOK_API_INTERNAL_LISTS_FIELD_VALUES_H_
#define DAYBOOK_API_INTERNAL_LISTS_FIELD_VALUES_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/api/internal/lists/search_text.h"

// Converts the values of fields from parameters, and to bytes that can be compared. Thread safety: free functions.
namespace daybook::app::internal {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// Whether a parameter can give a value of this field: it holds scalars or Timestamps.
bool TakesParameter(const FieldDescriptor& field);
// Whether lists offer ranges on this field: it holds numbers, text or Timestamps.
bool TakesRange(const FieldDescriptor& field);

// Sets such a field, or adds an element to it. BAD_PARAMETER, naming `parameter`: the text is no value of its type.
absl::Status SetFromParameter(const FieldDescriptor& field, std::string_view parameter, std::string_view text,
                              Message& message);

// Returns the field's value or elements as bytes that are equal only for equal values; nothing if it is absent.
std::vector<std::string> ExactValuesOf(const Message& message, const FieldDescriptor& field);

// Returns whether ExactValuesOf has any of these values.
bool HasAnyValue(const Message& message, const FieldDescriptor& field, const std::set<std::string>& exact);

// Has ExactValuesOf for each field of a message, by the field's index. A nested message other than a time has none.
using ExactRow = std::vector<std::vector<std::string>>;
ExactRow ExactRowOf(const Message& message);
// Returns whether the field is absent, has no elements, or is an empty text. A field that cannot be absent is also
// empty if it is zero or false, because protobuf does not tell that from unset.
bool IsEmptyField(const Message& message, const FieldDescriptor& field);

enum class SortDirection { kAscending, kDescending };

// Only this many bytes of a folded text determine its order.
inline constexpr std::size_t kSortedTextBytesMax = 128;
// The sort keys of values are in [kFirstSortKey, kAbsentSortKey), so rows without one come last in both directions.
inline constexpr char kFirstSortKey[] = "\1";
inline constexpr char kAbsentSortKey[] = "\2";

// Returns one of ExactValuesOf as bytes that have its order; kAbsentSortKey for a NaN.
std::string SortKeyOfValue(const std::string& exact, const FieldDescriptor& field, SortDirection direction);
// Returns the sort key of the field's value or first element, or kAbsentSortKey.
std::string SortKeyOf(const Message& message, const FieldDescriptor& field, SortDirection direction);

// Returns the text of string fields.
SearchText SearchTextOf(const Message& message, const std::vector<const FieldDescriptor*>& fields);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_FIELD_VALUES_H_
