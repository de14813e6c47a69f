#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_CURSORS_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_CURSORS_H_

#include <rocksdb/db.h>

#include <memory>

#include "daybook/store/event_store.h"
#include "daybook/store/internal/log_subscription.h"
#include "daybook/store/rocks/internal/first_damage.h"
#include "daybook/store/rocks/internal/index_damage.h"
#include "daybook/store/rocks/internal/memory_index.h"

namespace daybook::store::internal {

// Where cursors read.
struct LogFamilies {
  rocksdb::DB* db;
  rocksdb::ColumnFamilyHandle* events;
  rocksdb::ColumnFamilyHandle* index;
  const IndexDamage* damage = nullptr;  // is told if the index is damaged; may be null
  FirstDamage* first_damage = nullptr;  // nullptr in a store that is only read

  absl::Status Report(const absl::Status& error) const {
    return first_damage == nullptr ? error : first_damage->Report(error);
  }
};

// The log from `from` to `to`, both durable.
std::unique_ptr<EventCursor> NewLogCursor(const LogFamilies& families, Position from, Position to);

// Revisions `from` to `to` of a stream, upwards or downwards; `to` exists. None if from > to. Revisions that `tail` has
// need not be in the index.
std::unique_ptr<EventCursor> NewStreamCursor(const LogFamilies& families, const StreamId& stream, Revision from,
                                             Revision to, Direction direction, StreamTail tail);

// A cursor without events, or with nothing but `error`.
std::unique_ptr<EventCursor> NewEmptyCursor(absl::Status error);

// What a subscription reads with.
std::unique_ptr<LogReader> NewLogReader(const LogFamilies& families);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_CURSORS_H_
