#ifndef DAYBOOK_API_INTERNAL_LISTS_SORT_ORDER_H_
#define DAYBOOK_API_INTERNAL_LISTS_SORT_ORDER_H_

#include <string>
#include <string_view>
#include <vector>

#include "daybook/api/internal/lists/field_values.h"

// The order of a list, which declarations and requests write as "status,-created_at". Thread safety: value types.
namespace daybook::app::internal {

struct SortField {
  const FieldDescriptor* field;
  SortDirection direction;

  bool operator==(const SortField&) const = default;
};

// Each field orders the rows that are equal in those before it.
using SortOrder = std::vector<SortField>;

// Returns at least one field. It is null where `type` has no such name.
SortOrder ParseSortOrder(const google::protobuf::Descriptor& type, std::string_view text);
std::string FormatSortOrder(const SortOrder& order);

// Returns the order with every direction changed.
SortOrder Reversed(SortOrder order);

// Returns bytes that have the row's place in the order.
std::string SortKeyOf(const Message& row, const SortOrder& order);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_SORT_ORDER_H_
