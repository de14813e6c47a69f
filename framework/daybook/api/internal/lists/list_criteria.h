#ifndef DAYBOOK_API_INTERNAL_LISTS_LIST_CRITERIA_H_
#define DAYBOOK_API_INTERNAL_LISTS_LIST_CRITERIA_H_

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/field_values.h"
#include "daybook/api/internal/lists/list_fields.h"
#include "daybook/api/internal/lists/list_index.h"

// Parses a list's parameters. Thread safety: value types.
namespace daybook::app::internal {

// The suffixes of range parameters, as in holder.gte.
inline constexpr std::array<std::string_view, 4> kRangeOperators = {"gt", "gte", "lt", "lte"};
// The suffixes of the other filters, as in status.ne, agent.empty and name.prefix.
inline constexpr std::string_view kNotEqualOperator = "ne";
inline constexpr std::string_view kEmptyOperator = "empty";
inline constexpr std::string_view kPrefixOperator = "prefix";

// Which rows a request asks for, and in which order.
struct ListCriteria {
  // A field must have any of these values.
  struct Values {
    std::set<std::string> exact;
    std::vector<std::string> texts;  // as they were given
  };
  // A field must have a sort key in [begin, end).
  struct Span {
    std::string begin = kFirstSortKey;
    std::string end = kAbsentSortKey;
  };
  using Range = std::map<SortDirection, Span>;

  // Fails with BAD_PARAMETER. `list` must outlive the result.
  static absl::StatusOr<ListCriteria> Parse(const ListFields& list,
                                            const std::vector<std::pair<std::string, std::string>>& parameters);

  // `exact` is null, or has the same row's values, which saves reading them through reflection.
  bool Admits(const Message& row, const ExactRow* exact = nullptr) const;

  const ListFields* list;
  std::map<const FieldDescriptor*, Values> values = {};
  std::map<const FieldDescriptor*, Values> excluded = {};       // a field must have none of these values
  std::map<const FieldDescriptor*, bool> emptiness = {};        // whether a field must be empty, or must not be
  std::map<const FieldDescriptor*, std::string> prefixes = {};  // of FoldPhrase
  std::map<const FieldDescriptor*, Range> ranges = {};
  std::vector<SearchWord> words = {};   // the row must match each
  std::string symbols = {};             // of a search without words; a searched field must contain them
  std::optional<SortOrder> order = {};  // nullopt = by key
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_LIST_CRITERIA_H_
