#ifndef DAYBOOK_API_INTERNAL_TOTALS_TOTALS_FIELDS_H_
#define DAYBOOK_API_INTERNAL_TOTALS_TOTALS_FIELDS_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/field_values.h"
#include "daybook/api/internal/lists/sort_order.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/query.h"
#include "daybook/projection/internal/row_totals.h"

namespace daybook::app::internal {

// The name of the number of rows in a group.
inline constexpr char kCountName[] = "count";

// The resolved declaration of an App::Totals. A group is a row in which only the group's fields are set, and a time is
// the start of its period.
//
// Thread safety: a value type.
struct TotalsFields {
  using Period = totals::Group::Period;

  // kInvalidArgument: a field does not exist or has the wrong type, or the access rules depend on more than owners and
  // roles.
  static absl::StatusOr<TotalsFields> Of(const ServiceParts& parts, const ViewPart& view);

  // Returns nullopt unless the rows are grouped by this field.
  std::optional<Period> PeriodOf(const FieldDescriptor* field) const;
  // Returns whether the totals depend on this field.
  bool Declares(const FieldDescriptor* field) const;

  // Returns the term of one owner's totals, or else of the totals of all rows.
  std::string Term(std::optional<std::string_view> client) const;
  // Returns the term that counts the rows that could not be parsed.
  std::string UnreadableTerm() const { return definition + "!"; }
  // Returns what a row adds to the totals. Null stands for a row that could not be parsed.
  std::vector<projection::internal::TotalShare> SharesOf(const Message* row) const;

  const Message* type = nullptr;           // the default instance
  const FieldDescriptor* owner = nullptr;  // null if the rows are shared, or have no owner
  SortOrder order = {};                    // the group's fields
  std::vector<Period> periods = {};        // one for each of them
  std::vector<const FieldDescriptor*> summed = {};
  std::string definition = {};  // names everything that the stored totals depend on
};

// Moves a Timestamp back to the start of its period.
void TruncateToPeriod(TotalsFields::Period period, Message& time);

// Returns whether the sum of this field is a floating-point number.
bool HasRealSum(const FieldDescriptor& field);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_TOTALS_TOTALS_FIELDS_H_
