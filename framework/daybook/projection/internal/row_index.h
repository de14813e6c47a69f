#ifndef DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_
#define DAYBOOK_PROJECTION_INTERNAL_ROW_INDEX_H_

#include <compare>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/projection/internal/row_totals.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/key_value.h"

// The secondary index of a read model. It maps terms, such as a field with its value, to the keys of the rows that have
// them. Its entries are in the model's own table: docs/internals/formats/read-models.md.
namespace daybook::projection::internal {

// The rows of a term are ordered by their positions. A position is the sort key, followed by the row's key.
struct IndexEntry {
  std::string term;
  std::string sort_key = {};  // no sort key of a term is a proper prefix of another one
  std::string value = {};
  bool is_covering = false;  // a copy of a small row follows the value

  auto operator<=>(const IndexEntry&) const = default;
};

// Returns an entry that ScanIndex can return with its row, without a look-up.
IndexEntry SortEntry(std::string term, std::string sort_key);

// Adds the entries that let a WordPrefix find a row. A word is UTF-8, not empty, and has no space or zero byte.
// No other term may start with `term`.
void AddWordEntries(const std::string& term, const std::set<std::string_view>& words, std::vector<IndexEntry>& entries);

struct RowIndex {
  // Changes whenever `entries_of` does, so that the index is rebuilt. "" = there is no index.
  std::string definition;
  // Returns the entries of a row, possibly with duplicates. It depends only on its arguments.
  std::function<std::vector<IndexEntry>(std::string_view key, std::string_view row)> entries_of;
  // Returns true only if two values of one row have the same entries and shares. It is cheaper than computing them.
  std::function<bool(std::string_view row, std::string_view other)> have_same_entries;
  // Returns what a row adds to totals. It depends only on its argument, and is empty if there are no totals.
  std::function<std::vector<TotalShare>(std::string_view row)> shares_of = {};
  // Whether any entry can be covering. If none can, a row with the same entries changes nothing in the index.
  bool has_covering_entries = true;
};

struct WordPrefix {
  std::string term;
  std::string prefix;  // not empty
};

// A row meets the condition if it has any of these terms, or a word with any of these prefixes.
struct IndexCondition {
  std::vector<std::string> terms = {};
  std::vector<WordPrefix> prefixes = {};
};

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
// candidates, and then returns rows that meet just the first condition. A WordPrefix has such a limit too.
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
