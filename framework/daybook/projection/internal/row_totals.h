#ifndef DAYBOOK_PROJECTION_INTERNAL_ROW_TOTALS_H_
#define DAYBOOK_PROJECTION_INTERNAL_ROW_TOTALS_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/projection/internal/exact_sums.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// Totals are entries of a read model's index. Each holds the sums of one group of rows, and is deleted with the group's
// last row: docs/internals/formats/read-models.md.

// What one row adds to one total. Its first amount is 1, so that the first sum counts the rows.
struct TotalShare {
  std::string term;
  std::string position;  // identifies the group, and orders the groups of a term
  std::string group;     // is stored with the sums
  std::vector<Amount> amounts;
};

// Collects the changes to totals. Thread safety: one thread.
class TotalChanges {
 public:
  void Add(const TotalShare& share) { ChangeOf(share).Add(share.amounts); }
  void Subtract(const TotalShare& share) { ChangeOf(share).Subtract(share.amounts); }
  // Returns roughly how much memory the changes take.
  std::size_t bytes() const { return bytes_; }

  // Adds the new totals to `batch`, and forgets the changes. kDataLoss: a stored total is damaged.
  absl::Status MoveTo(const store::KeyValueReader& stored, store::TableId table, store::WriteBatch& batch);

 private:
  struct Change {
    std::string group;
    ExactSums sums;
  };

  ExactSums& ChangeOf(const TotalShare& share);

  std::map<std::string, Change> changes_;  // by key
  std::size_t bytes_ = 0;
};

struct GroupTotal {
  std::string position;
  std::string group;
  ExactSums sums;
  std::size_t bytes_read = 0;
};

// Reads the groups of several terms in the order of their positions, and adds up those with the same position.
//
// Thread safety: one thread. The snapshot outlives it.
class TotalsCursor {
 public:
  // Selects the positions in [begin, end). An empty `end` is unbounded.
  static absl::StatusOr<TotalsCursor> Open(const ReadModel& snapshot, const std::vector<std::string>& terms,
                                           std::string_view begin, std::string_view end);

  bool at_end() const { return waiting_.empty(); }
  // Precondition: it is not at the end. kDataLoss: a stored total is damaged.
  absl::StatusOr<GroupTotal> Next();

 private:
  absl::Status Advance(std::unique_ptr<store::KeyValueCursor> entries);

  std::multimap<std::string, std::unique_ptr<store::KeyValueCursor>> waiting_;  // by their current positions
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_ROW_TOTALS_H_
