#ifndef DAYBOOK_CDC_INTERNAL_FRONTIER_H_
#define DAYBOOK_CDC_INTERNAL_FRONTIER_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/store/key_value.h"

namespace daybook::cdc::internal {

// Spares a cache the look-ups of new keys in its table. Most sources number their rows, so new keys lie above all
// stored ones. Keys are grouped by their first two bytes, as RowId makes them, and each group has its own frontier.
//
//   if (!cache.contains(key) && !frontier.Covers(key)) {
//     if (!ReadFromTable(key)) DAYBOOK_RETURN_IF_ERROR(frontier.TryToCover(key));
//   }
//
// Thread safety: one thread.
// Invariant: the table had no key at or above a frontier when it was set. So if the cache keeps every covered key that
// is written, it is complete there. Call Reset whenever the cache drops anything.
class Frontier {
 public:
  Frontier(const store::KeyValueReader* reader, store::TableId table) : reader_(reader), table_(table) {}

  // Whether the key is at or above the frontier of its group.
  bool Covers(std::string_view key) const;
  // Moves the frontier down to the key if the table has nothing from there on, and to the start of the group if that is
  // empty. It costs up to two seeks, so it is tried once per group and batch.
  absl::Status TryToCover(std::string_view key);

  void NextBatch();
  void Reset() { groups_.clear(); }

 private:
  struct Group {
    std::string lowest_covered;  // "" = nothing is covered
    bool was_tried = false;      // in this batch
  };

  const store::KeyValueReader* reader_;
  store::TableId table_;
  std::vector<Group> groups_;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_FRONTIER_H_
