#ifndef DAYBOOK_PROJECTION_INTERNAL_STAGED_WRITER_H_
#define DAYBOOK_PROJECTION_INTERNAL_STAGED_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/base/strings.h"
#include "daybook/core/projection.h"
#include "daybook/projection/internal/follower.h"
#include "daybook/projection/internal/large_values.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// The writer of one batch: what was put lies here until the batch is committed, and Get sees it.
//
// A row that is deleted leaves no tombstone if the table is known not to have it: because Get found nothing, or because
// the follower says that it is put only once.
//
// Thread safety: one thread at a time. It is the only writer of these rows.
// Invariant: after the first failure (the projection's, a bad key, or the store's) status() stays that one, and nothing
// of the batch may be committed.
class StagedWriter : public ViewWriter {
 public:
  StagedWriter(const store::KeyValue& models, store::TableId table)
      : models_(models), table_(table), rows_(models, table) {}

  // Continues with another table. Nothing may be staged or kept, and Load must follow.
  void UseTable(store::TableId table) {
    table_ = table;
    rows_.UseTable(table);
  }

  // Before the first batch. As LargeValues::Load.
  absl::Status Load(std::uint64_t large_values) { return rows_.Load(large_values); }

  std::optional<std::string> Get(std::string_view key) override;
  void Put(std::string_view key, std::string_view value) override;
  void Delete(std::string_view key) override;
  void Fail(std::string_view why) override;
  std::vector<std::pair<std::string, std::string>> ScanPrefix(std::string_view prefix, std::size_t limit) override;

  // The framework's own rows, whose keys a projection may not use.
  std::optional<std::string> GetOwn(std::string_view key);
  void PutOwn(std::string_view key, std::string value);
  void DeleteOwn(std::string_view key);

  // The table cannot be used: no event is to blame.
  void Break(absl::Status why);

  const absl::Status& status() const { return status_; }
  bool is_broken() const { return is_broken_; }

  // Tells the follower what is staged, and keeps it: Clear does not forget it, and MoveTo takes it along.
  void Keep(RowFollower& follower);
  // What the rows that are kept take in memory.
  std::size_t kept_bytes() const { return kept_bytes_; }

  // Calls `visit` once for each key that MoveTo would write, until it fails. nullopt = deleted.
  using Visit = absl::FunctionRef<absl::Status(std::string_view key, const std::optional<std::string>& value)>;
  absl::Status ForEachChange(Visit visit) const;

  // Moves all staged changes into `batch`, in key order. Commit follows once that is stored, or else Clear. An error: a
  // row that changes is damaged.
  absl::Status MoveTo(store::WriteBatch& batch);
  void Commit() { is_moved_ = false; }
  // How many values are stored in pieces when that batch is committed.
  std::uint64_t large_values() const { return rows_.count(); }

  // Forgets what is staged, or was moved and not committed.
  void Clear();

 private:
  struct Row {
    std::optional<std::string> value;  // nullopt = deleted
    bool is_new = false;               // the table has no such row
    bool is_changed = false;           // false: it was only looked for
    bool was_put_first = false;        // its first change in the batch was not a deletion

    bool NeedsWrite() const { return value.has_value() || !is_new; }
  };

  static std::size_t BytesOf(const std::pair<const std::string, Row>& row) {
    return sizeof(row) + row.first.size() + (row.second.value ? row.second.value->size() : 0);
  }

  bool Admits(std::string_view key);
  void Change(std::string_view key, std::optional<std::string> value);
  const std::set<std::string>& UnstoredKeys();
  // Moves `changes` into `batch`, in key order, and leaves them empty.
  absl::Status MoveTo(store::WriteBatch& batch, StringMap<Row>& changes);

  const store::KeyValue& models_;
  store::TableId table_;
  LargeValues rows_;
  bool is_moved_ = false;  // into a batch that is not committed yet
  StringMap<Row> staged_;
  StringMap<Row> kept_;  // of earlier batches
  std::size_t kept_bytes_ = 0;
  // The changed keys of both maps. Only a batch that scans pays for keeping them in order.
  std::optional<std::set<std::string>> unstored_keys_;
  absl::Status status_;
  bool is_broken_ = false;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_STAGED_WRITER_H_
