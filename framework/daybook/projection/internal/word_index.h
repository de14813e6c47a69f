#ifndef DAYBOOK_PROJECTION_INTERNAL_WORD_INDEX_H_
#define DAYBOOK_PROJECTION_INTERNAL_WORD_INDEX_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/projection/internal/row_index.h"
#include "daybook/projection/internal/term_merge.h"
#include "daybook/store/key_value.h"

// Finds rows by the prefix of a word, in key order. AddWordEntries gives a row two kinds of entry:
//
//   - One for each word, ordered by the word. A prefix is then a range, but all of it must be read to find its first
//     row. That suits a rare prefix.
//   - One for each initial, ordered by the row's key, with the words that have this initial. That suits a common
//     prefix.
//
// Nothing says in advance which is cheaper. So a search follows the initial, and reads one entry of the range for each
// entry that it has to skip. The range has a head start of one word. Once it is complete, the search switches. This
// costs at most about twice the better choice.
namespace daybook::projection::internal {

// Thread safety: one thread at a time. The scan outlives it.
class PrefixSearch {
 public:
  PrefixSearch(IndexScan& scan, const WordPrefix& wanted);

  // As TermMerge::Seek. After a scan has skipped 200,000 entries, it may return rows that have only the initial.
  absl::StatusOr<std::string_view> Seek(std::string_view from);

 private:
  absl::Status ReadRangeEntry(std::string_view from);
  absl::StatusOr<std::string_view> SeekInRange(std::string_view from);

  IndexScan& scan_;
  const std::string listed_;  // the prefix, as it appears in the value of an initial's entry
  TermMerge initial_;

  const std::size_t word_offset_;  // in the keys of the range
  const std::string range_prefix_;
  std::unique_ptr<store::KeyValueCursor> range_;
  bool is_range_complete_ = false;
  std::string word_;  // the start of the keys that `range_` has reached
  std::size_t word_entries_ = 0;
  std::set<std::string, std::less<>> rare_;  // the rows of words that have few
  TermMerge frequent_;                       // the other words
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_WORD_INDEX_H_
