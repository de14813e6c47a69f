#ifndef DAYBOOK_API_INTERNAL_LISTS_LIST_FIELDS_H_
#define DAYBOOK_API_INTERNAL_LISTS_LIST_FIELDS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/field_values.h"
#include "daybook/api/internal/lists/sort_order.h"
#include "daybook/app/internal/service_parts.h"

// Resolves the fields that a list declares. Thread safety: a value type.
namespace daybook::app::internal {

struct ListFields {
  using Fields = std::vector<const FieldDescriptor*>;

  // kInvalidArgument: a declared field does not exist or has the wrong type, or the total's bound is out of range.
  static absl::StatusOr<ListFields> Of(const ServiceParts& parts, const ViewPart& view);

  bool IsIndexed(const FieldDescriptor* field) const;
  // Returns whether the field is an order by itself.
  bool IsSorted(const FieldDescriptor* field) const;
  // Returns whether the field is indexed, searched, or part of an order.
  bool Declares(const FieldDescriptor* field) const;
  // Returns the values that the parameter `sort` can have.
  std::vector<std::string> SortValues() const;
  // Returns the name of the parameter `sort` or `q`. A field with that name keeps it, and an underscore is appended.
  std::string ParameterName(std::string name) const;

  const Message* type = nullptr;           // the default instance
  std::size_t path_variables = 0;          // how many the route has
  const FieldDescriptor* owner = nullptr;  // null unless it is indexed
  Fields indexed = {};                     // includes `owner`
  std::vector<SortOrder> orders = {};      // each is followed by its reverse
  Fields searched = {};
  bool has_other_types = false;  // its read model also has rows of other types
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_LIST_FIELDS_H_
