#ifndef DAYBOOK_PROJECTION_INTERNAL_TERM_MERGE_H_
#define DAYBOOK_PROJECTION_INTERNAL_TERM_MERGE_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// What all parts of one scan of an index share. The counters bound its work.
struct IndexScan {
  const ReadModel model;  // a snapshot
  const std::string end;  // of the positions; "" = no bound
  std::size_t seeks = 0;
  std::size_t initials_skipped = 0;  // see word_index.h
};

// Merges the entries of several terms by their positions.
//
// Thread safety: one thread at a time. The scan outlives it.
class TermMerge {
 public:
  explicit TermMerge(IndexScan& scan) : scan_(scan) {}

  // Adds the entries whose keys start with `prefix`. The rest of such a key is its position.
  void Add(std::string prefix);

  // Returns the first position from `from` on; "" if there is none. It never moves backwards. The result and value()
  // are valid until the next call, so `from` must not be an earlier result.
  absl::StatusOr<std::string_view> Seek(std::string_view from);
  // Precondition: the last Seek found a position.
  std::string_view value() const {
    const Term& term = *terms_.front();
    return term.entries != nullptr ? term.entries->value() : term.value;
  }

 private:
  struct Term {
    std::string prefix;
    std::unique_ptr<store::KeyValueCursor> entries = nullptr;
    std::string position = {};  // "" before the first seek
    std::string value = {};     // only while `entries` is closed
  };

  static bool IsLater(const std::unique_ptr<Term>& one, const std::unique_ptr<Term>& other) {
    return one->position > other->position;
  }
  // Moves a term's cursor to its first entry from `from` on. Returns false if there is none.
  absl::StatusOr<bool> Advance(Term& term, std::string_view from);

  IndexScan& scan_;
  std::vector<std::unique_ptr<Term>> terms_;  // a heap, with the least position first
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_TERM_MERGE_H_
