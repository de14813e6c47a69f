#ifndef DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_
#define DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_

#include <compare>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/key_value.h"

// The secondary index of a read model. It maps terms, such as a field with its value, to the keys of the rows that have
// them. Its entries are in the model's own table: docs/internals/formats/read-models.md.
namespace daybook::projection::internal {

// The rows of a term are ordered by their positions. A position is the sort key, followed by the row's key.
struct IndexEntry {
  std::string term;
  std::string sort_key = {};  // no sort key of a term is a proper prefix of another one

  auto operator<=>(const IndexEntry&) const = default;
};

struct RowIndex {
  // Changes whenever `entries_of` does, so that the index is rebuilt. "" = there is no index.
  std::string definition;
  // Returns the entries of a row, possibly with duplicates. It depends only on its arguments.
  std::function<std::vector<IndexEntry>(std::string_view key, std::string_view row)> entries_of;
};

// A row meets the condition if it has any of these terms.
using IndexCondition = std::vector<std::string>;

// Selects the rows that meet all conditions, and whose positions are in [begin, end). An empty `end` is no bound. All
// terms must have the same kind of sort key.
struct IndexSelection {
  std::vector<IndexCondition> conditions;
  std::string begin;
  std::string end;
};

class PositionCursor : public store::KeyValueCursor {
 public:
  virtual std::string_view position() const = 0;
};

// Returns the selected rows in the order of their positions. Without a condition, it reads the table itself.
//
// The caller must check each row again, and limit how many it reads: to bound its work, the cursor skips only 10,000
// candidates, and then returns rows that meet just the first condition.
// Precondition: the model has caught up, so that its index is complete.
std::unique_ptr<PositionCursor> ScanIndex(const ReadModel& model, const IndexSelection& selection);

// Returns the keys that ScanIndex would, without reading the rows; nullopt if there are more than `keys_max`.
// Precondition: there is a condition.
absl::StatusOr<std::optional<std::vector<std::string>>> FindIndexedKeys(const ReadModel& model,
                                                                        const IndexSelection& selection,
                                                                        std::size_t keys_max);

// Replaces `value` with a row that the same snapshot's index has named. kDataLoss: it is missing.
absl::Status ReadIndexedRow(const ReadModel& model, std::string_view key, std::string& value);

// Returns the start of the keys of a term's entries. A row's position follows it.
std::string IndexEntryPrefix(std::string_view term);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_
