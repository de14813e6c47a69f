#ifndef DAYBOOK_API_INTERNAL_LISTS_LIST_SCANS_H_
#define DAYBOOK_API_INTERNAL_LISTS_LIST_SCANS_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/api/internal/lists/list_criteria.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/projection/internal/row_index.h"
#include "daybook/projection/read_model.h"

// Chooses the index entries that a page reads.
namespace daybook::app::internal {

// Returns the clients that the caller may read and asks for; nullopt if that is all, or if `owner` is null.
std::optional<std::vector<std::string>> WantedOwners(const FieldDescriptor* owner, const ListCriteria& criteria,
                                                     const ClientSet& readable);

// Returns index terms of which each row of the caller's list has one; nullopt if the index has no such terms.
std::optional<std::vector<std::string>> TermsOfReadableRows(const ListCriteria& criteria, const Condition& condition);

// Narrows a selection by the leading fields that must have one value, and by a range on the next one.
void NarrowByOrder(const SortOrder& order, const ListCriteria& criteria,
                   projection::internal::IndexSelection& selection);

// The ways to find the candidates of a page. Each returns at least the rows that meet the criteria and that the caller
// may read, in the requested order, from the position `begin` on.
//
// Thread safety: const. The references outlive it.
class ListScans {
 public:
  using Cursor = std::unique_ptr<projection::internal::PositionCursor>;

  ListScans(const projection::ReadModel& model, const ViewPart& view, const ListCriteria& criteria,
            const Condition& condition, std::string prefix, std::string begin);

  // Walks the table or an index that has the requested order. A sort index does not know the other filters.
  Cursor Walk() const;

  // Returns whether Walk reads an index. Precondition: the criteria have no order.
  bool UsesIndex() const;

  // Walks the table, whatever the criteria are.
  Cursor WalkTable() const;

  // Finds the rows through the other filters, and sorts them in memory. Returns null if they are more than `rows_max`
  // or too large, or if no such filter is indexed. Precondition: the criteria have an order.
  absl::StatusOr<Cursor> SortInMemory(std::size_t rows_max) const;

  // Returns alternatives, of which each has all candidates, also those before `begin`, in any order. Fails like
  // CheckAllRowsSorted.
  absl::StatusOr<std::vector<Cursor>> WaysToCount() const;

  // kDataLoss: a row is missing from the sort indexes because it cannot be parsed.
  absl::Status CheckAllRowsSorted() const;

 private:
  using Selection = projection::internal::IndexSelection;

  std::optional<std::vector<std::string>> Owners() const { return WantedOwners(list_.owner, criteria_, readable_); }
  std::vector<IndexCondition> FilterConditions() const;
  Selection InKeyOrder() const;
  Selection InSortOrder(const SortOrder& order) const;
  std::vector<Selection> NarrowedOrders(const FieldDescriptor* except) const;
  absl::StatusOr<Cursor> Sort(const std::vector<std::string>& keys) const;

  const projection::ReadModel model_;  // a snapshot
  const ViewPart& view_;
  const ListCriteria& criteria_;
  const ListFields& list_;
  const Condition& condition_;
  const ClientSet& readable_;
  const std::string prefix_;
  const std::string begin_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_LIST_SCANS_H_
