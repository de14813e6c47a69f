#ifndef DAYBOOK_API_INTERNAL_LISTS_LIST_INDEX_H_
#define DAYBOOK_API_INTERNAL_LISTS_LIST_INDEX_H_

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/list_fields.h"
#include "daybook/app/internal/finding.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/projection/internal/row_index.h"
#include "daybook/projection/projector.h"

// Maps the fields of a list's rows to the terms of its read model's index. Terms have field numbers, so renaming a
// field or an enum value leaves the stored index valid. Thread safety: free functions.
namespace daybook::app::internal {

using projection::internal::IndexCondition;

// Names everything that determines how the fields are parsed: "3:9,5*:9,".
std::string TypedNamesOf(const ListFields::Fields& fields);

// Gives every version of a read model the indexes of all its lists and totals. Fails like ListFields::Of and
// TotalsFields::Of.
absl::Status AddIndexes(const ServiceParts& parts, projection::ProjectionRunner& runner);

// Names the indexes that a start would rebuild. The runner has the read models, and has not started.
absl::StatusOr<Findings> PlanIndexes(const ServiceParts& parts, const projection::ProjectionRunner& runner);

// Returns the term of the rows whose `field` has the value that it has in `example`, or its only element there.
std::string TermOf(const FieldDescriptor& field, const Message& example);

// Returns the condition of the rows that may have a word that starts with one of the folded `prefixes`.
IndexCondition WordCondition(const ListFields& list, std::initializer_list<std::string_view> prefixes);

// Returns the terms of the rows that could not be parsed, and so lack their other terms.
std::vector<std::string> UnreadableTerms(const ListFields& list);

// Returns the term that has the rows below a path in this order: those of one owner, or else all. `key` is the path's
// prefix, or a key that starts with it.
std::string SortTerm(const ListFields& list, const SortOrder& order, std::string_view key,
                     std::optional<std::string_view> owner);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_LIST_INDEX_H_
