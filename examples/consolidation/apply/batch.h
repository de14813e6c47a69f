#ifndef DAYBOOK_CONSOLIDATION_APPLY_BATCH_H_
#define DAYBOOK_CONSOLIDATION_APPLY_BATCH_H_

#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "consolidation/apply/key_map.h"

namespace tables::apply {

inline constexpr std::size_t kBatchRows = 4096;
inline constexpr std::size_t kBatchBytes = std::size_t{8} << 20;

// The reasons for which a row waits.
inline constexpr char kParent[] = "parent";
inline constexpr char kCollision[] = "collision";
inline constexpr char kRejected[] = "rejected";
inline constexpr char kReferenced[] = "referenced";

// What to do about a row that its source has deleted, but that another row is the same as.
inline constexpr char kKeptAdvice[] =
    "Its values are not removed. Overwrite personal data in the destination, or delete the other row in its source.";

struct Wait {
  std::string reason = {};  // "" if the row does not wait
  Value obstacle = {};      // a name or an address; the row is retried when that row changes
  std::string detail = {};
  Value holder = {};  // the address of the other row of a collision
};

// A foreign key of one row.
struct Link {
  const Reference* reference;
  KeyMap::Entry* parent;
};

// One key in a loose reference.
struct LooseLink {
  KeyMap::Entry* row = nullptr;
  KeyMap::Entry* absent = nullptr;  // the key that stands for the row while it has none
  bool needs_number = false;        // the source's key could reach another row
  bool is_prose = false;            // it may be an ordinary number
  Values used = {};                 // the target at the last translation

  const Values& target() const { return (row->second.target.empty() ? absent : row)->second.target; }
  bool lacks_number() const { return needs_number && target().empty(); }
};

// The newest known version of a source's row.
struct Change {
  const Table* table = nullptr;
  std::string source = {};
  Values cells = {};     // as in the source
  Columns present = {};  // a version from before a change of the plan can lack columns
  bool is_deleted = false;
  bool is_retry = false;
  bool was_provisional = false;  // it is retried because a loose parent has a new key

  KeyMap::Entry* entry = nullptr;
  std::vector<KeyMap::Entry*> alternates = {};  // for Table::alternate_keys; null if a value is NULL
  std::vector<KeyMap::Entry*> serials = {};     // for Table::serials; null if the value is NULL
  std::vector<Link> links = {};
  std::map<std::size_t, std::map<std::string, const Table*>> loose_parents = {};  // by column and path
  std::map<std::pair<const Table*, std::string>, LooseLink> loose_links = {};     // by parent and key
  KeyMap::Entry* absent = nullptr;  // keeps a deleted row's key for loose references
  KeyMap::Entry* tree = nullptr;    // maps `tree_number`
  std::int64_t tree_number = 0;
  Values values = {};  // as in the destination
  Wait wait = {};

  const std::string& name() const { return entry->first; }
  Mapping& mapping() const { return entry->second; }
  std::string address() const { return AddressOf(*table, mapping().target); }
  bool waits() const { return !wait.reason.empty(); }
  // Computes `values` from the cells, the key map, and the values of the parents in the batch.
  void Translate();
  std::string CellsJson() const;
};

using Changes = std::vector<Change*>;

// Returns the key that a link's parent has, or will have, in the destination; nothing if that is not known.
Values TargetOf(const Link& link);
std::vector<const Values*> ValuesOf(const Changes& changes);

// The changes of one destination transaction, which must have locked the checkpoint.
//
// Invariants:
//   1. The newest version of every row is in its table, or in daybook_tables.waiting.
//   2. A foreign key is written only together with its parent, or after it. It never reaches an unrelated row that
//      happens to have the parent's key.
//   3. Only rows that the key map marks as written are updated or deleted.
//   4. A waiting row becomes due in the transaction that changes its obstacle.
struct Batch {
  // A later version of a row replaces an earlier one.
  Change& Add(Change change);
  // Adds the waiting rows with these names, unless the batch has a version of them.
  absl::Status AddWaiting(const postgres::Array& names);
  // Adds some of the due rows, with the rows that wait behind them.
  absl::Status AddDue();
  // Reads the mappings of the rows that were added since the last call, and those of their parents.
  absl::Status LoadKeys();
  // Writes the tables, the key map and the waiting rows.
  absl::Status Apply();

  // Runs statements in a savepoint. If the destination refuses their data, `refusal` says why, and the result is OK.
  absl::Status Attempt(absl::FunctionRef<absl::Status()> statements, absl::Status& refusal);

  Connection& database;
  const Schema& schema;
  KeyMap keys = {};
  std::deque<Change> changes = {};
  std::deque<KeyMap::Entry> spellings = {};  // parents as their children spell them; never stored
  std::size_t loaded = 0;                    // the number of changes that LoadKeys has seen
  postgres::Array changed = {};              // the obstacles whose waiting rows become due
  // The definitions of the violated unique indexes.
  std::map<std::pair<const Table*, std::string>, std::optional<postgres::Result>> indexes = {};
  std::map<std::string, Values> type_rows = {};                           // by name
  std::map<std::pair<std::string, std::string>, Value> type_tables = {};  // by column and type
  std::map<const Table*, std::int64_t> highest_keys = {};                 // in the destination
};

// Groups the rows that depend on each other, and puts every group after the groups that it depends on. All
// dependencies must be among `changes`.
std::vector<Changes> SortByDependency(const Changes& changes, absl::FunctionRef<Changes(Change&)> dependencies);

// Asks `obstacle` about each row until no further row has to wait, and returns the remaining rows.
Changes Unblocked(std::span<const Changes> groups, absl::FunctionRef<Wait(Change&)> obstacle);

// Passes all groups to `attempt` at once, and then ever smaller ranges while it returns false.
absl::Status Bisect(std::span<const Changes> groups,
                    absl::FunctionRef<absl::StatusOr<bool>(std::span<const Changes>)> attempt);

// The steps of Batch::Apply.
absl::Status DeleteRows(Batch& batch);
absl::Status WriteRows(Batch& batch);

// Takes back a provisional row that collides under its parent's final key, unless other rows refer to it. It can then
// become the same as the other row, as if it had waited for its parent. Returns whether it did.
absl::StatusOr<bool> WithdrawRow(Batch& batch, Change& change);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_BATCH_H_
