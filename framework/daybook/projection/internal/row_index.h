#ifndef DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_
#define DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/projection/read_model.h"
#include "daybook/store/key_value.h"

// The secondary index of a read model. It maps terms, such as a field with its value, to the keys of the rows that have
// them. Its entries are in the model's own table: docs/internals/formats/read-models.md.
namespace daybook::projection::internal {

struct RowIndex {
  // Changes whenever `terms_of` does, so that the index is rebuilt. "" = there is no index.
  std::string definition;
  // Returns the terms of a row. It depends only on the row's bytes.
  std::function<std::vector<std::string>(std::string_view row)> terms_of;
};

// A row meets the condition if it has any of these terms.
using IndexCondition = std::vector<std::string>;

// Returns the rows in [begin, end) that meet all conditions, in key order. An empty `end` is the table's end.
//
// The caller must check each row again, and limit how many it reads: to bound its work, the cursor skips only 10,000
// candidates, and then returns rows that meet just the first condition.
// Preconditions: there is a condition, and the model has caught up, so that its index is complete.
std::unique_ptr<store::KeyValueCursor> ScanIndex(const ReadModel& model, const std::vector<IndexCondition>& conditions,
                                                 std::string begin, std::string end);

// Returns the start of the keys of a term's entries. A row's key follows it.
std::string IndexEntryPrefix(std::string_view term);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_
