#ifndef DAYBOOK_CDC_INTERNAL_ROW_STORE_H_
#define DAYBOOK_CDC_INTERNAL_ROW_STORE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/statusor.h"
#include "daybook/base/strings.h"
#include "daybook/cdc/aggregate_mapping.h"
#include "daybook/cdc/internal/frontier.h"
#include "daybook/cdc/internal/value.h"
#include "daybook/cdc/table_schema.h"
#include "daybook/store/key_value.h"

namespace daybook::cdc::internal {

// Table number and key of a row as one string.
std::string RowId(int table, std::string_view key);
int TableOfRowId(std::string_view id);
std::string_view KeyOfRowId(std::string_view id);

// The last image of a captured row with its version (rule R1); kept when the row is deleted.
struct StoredRow {
  bool exists = false;
  bool held = false;               // deleted by a key change whose new row has not arrived: still shown (rule R7)
  bool forgotten = false;          // deleted on request, at time_us: what the source wrote before is older
  std::uint64_t lsn = 0;           // of the last c, u or d applied; 0 = only snapshots so far
  std::uint64_t transaction = 0;   // of the same
  std::uint64_t moved_lsn = 0;     // the new key's record said that this row left with this lsn
  std::uint64_t snapshot_lsn = 0;  // of the last full snapshot that contained it
  // Of the last c, u or d as well; 0 = not known. An lsn alone says neither which of two overlapping transactions was
  // committed first, nor whether the source has begun to count again.
  std::uint64_t count = 0;              // how often it had begun again; of a snapshot read too
  std::uint64_t committed_before = 0;   // Change::committed_before
  std::int64_t time_us = 0;             // of the commit
  std::uint64_t lsn_before_delete = 0;  // of the change before, if the last one is a delete
  std::string moved_to;                 // key it went on under
  std::string coming_from;              // key of a held row that waits for this one
  std::vector<int> unknown;             // columns whose value was left out and is not known (rule R9)
  std::vector<Value> values;            // empty unless it exists or is held
  RowTimes times;

  // Whether the row takes part in aggregates.
  bool Visible() const { return (held || exists) && moved_lsn <= lsn; }
  // Forgets the versions of the count before: everything that comes now is newer.
  void BeginCount(std::uint64_t number) {
    count = number;
    lsn = moved_lsn = snapshot_lsn = committed_before = lsn_before_delete = 0;
    time_us = 0;
  }
  // Whether the source ever showed it, as against an entry that only waits for it.
  bool Seen() const { return exists || lsn > 0 || moved_lsn > 0; }
};

void EncodeRow(const StoredRow& row, std::string& out);
// False: not a row of this format.
bool DecodeRow(std::string_view in, StoredRow& row);

// Rows and their foreign-key indexes over a KeyValue, with the changes of the current batch on top.
//
// Thread safety: one thread. Invariant: the index holds exactly the visible rows (rule R2).
class RowStore {
 public:
  RowStore(const Catalog* catalog, store::KeyValue* kv, store::TableId rows, store::TableId index)
      : catalog_(catalog), kv_(kv), rows_(rows), index_(index), rows_frontier_(kv, rows), index_frontier_(kv, index) {}

  // nullptr: never seen. The pointer lives until Committed().
  absl::StatusOr<const StoredRow*> Find(int table, std::string_view key);

  // Replaces the row and its index entries.
  absl::Status Put(int table, std::string_view key, StoredRow row);

  // Keys of the visible rows whose foreign key has the value `target` (as AppendKeyPart makes it), in order, after the
  // key `after`, at most `limit`.
  absl::Status FindByForeignKey(int foreign_key, std::string_view target, std::string_view after, std::size_t limit,
                                std::vector<std::string>& keys);

  void AppendTo(store::WriteBatch& batch);
  void Committed();

 private:
  struct Entry {
    bool known = false;  // there is a row
    bool changed = false;
    std::string id;
    StoredRow row;
  };

  absl::StatusOr<Entry*> Load(int table, std::string_view key);
  // The row's entry in the index of a foreign key. Precondition: `target` is not null.
  static std::string IndexKey(int foreign_key, const Value& target, std::string_view key);
  enum class IndexChange { kAdded, kRemoved };
  void ChangeIndex(std::string index_key, std::size_t key_size, IndexChange change);
  // Appends the keys of committed index entries from `begin` on that have the prefix and that this batch has kept.
  absl::Status FindCommitted(const std::string& prefix, const std::string& begin, std::size_t limit,
                             std::vector<std::string>& keys);

  const Catalog* catalog_;
  store::KeyValue* kv_;
  store::TableId rows_;
  store::TableId index_;
  StringMap<std::unique_ptr<Entry>> cache_;  // by RowId
  Frontier rows_frontier_;                   // of cache_
  std::size_t cached_bytes_ = 0;             // an upper bound: every version of a row counts
  std::vector<Entry*> changed_;
  absl::btree_map<std::string, bool> index_changes_;  // true = added
  absl::btree_set<std::string> newest_index_;         // the committed entries that index_frontier_ covers
  Frontier index_frontier_;
  // All keys below a value of a foreign key, with the current batch's: of few rows, that were asked for as a whole.
  StringMap<std::vector<std::string>> children_;
  std::string scratch_;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_ROW_STORE_H_
