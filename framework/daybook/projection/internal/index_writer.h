#ifndef DAYBOOK_PROJECTION_INTERNAL_INDEX_WRITER_H_
#define DAYBOOK_PROJECTION_INTERNAL_INDEX_WRITER_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/projection/internal/row_changes.h"
#include "daybook/projection/internal/row_index.h"
#include "daybook/projection/internal/staged_writer.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// Maintains the secondary index of one table.
//
// Thread safety: one thread at a time, which is the table's only writer.
// Invariant: if the table's mark has an index's definition and the table's progress, that index is complete. Every
// batch rewrites the mark, so rows that a release without indexes has written are noticed too.
class IndexWriter {
 public:
  IndexWriter(store::KeyValue& models, store::TableId table) : models_(models), table_(table) {}

  // Call it before Prepare.
  void Define(RowIndex index) { index_ = std::move(index); }
  const RowIndex& index() const { return index_; }
  // Continues with another table. Prepare must follow.
  void UseTable(store::TableId table) { table_ = table; }

  // Builds, rebuilds or removes the stored index, unless it matches the definition. `progress` identifies what the
  // table has applied. kCancelled: `is_cancelled` returned true, and the next call starts again.
  absl::Status Prepare(std::string_view model, std::string_view progress, absl::FunctionRef<bool()> is_cancelled);

  // Adds the index changes for the rows that `rows` is about to store. `progress` includes those rows. Unless
  // `subjects` is null, it gets those of the changed rows.
  absl::Status Stage(const StagedWriter& rows, std::string_view progress, store::WriteBatch& batch,
                     std::vector<Subject>* subjects) const;

 private:
  std::string MarkOf(std::string_view progress) const;
  absl::Status AddAllTotals(absl::FunctionRef<bool()> is_cancelled);
  // Calls `change` for everything in [begin, end), and writes its changes in batches of a bounded size.
  absl::Status ForEach(std::string_view begin, std::string_view end, absl::FunctionRef<bool()> is_cancelled,
                       absl::FunctionRef<void(const store::KeyValueCursor&, store::WriteBatch&)> change);

  store::KeyValue& models_;
  store::TableId table_;
  RowIndex index_;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_INDEX_WRITER_H_
