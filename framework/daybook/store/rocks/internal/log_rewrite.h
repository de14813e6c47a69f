#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_LOG_REWRITE_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_LOG_REWRITE_H_

#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

// Removes data from the files of open stores, for erasure. None of it is replicated: each replica does its own.
//
// Every function is durable when it returns, and can be repeated after an error or a crash. kUnimplemented: the store
// is not on disk. kCancelled: `stop` was requested. kResourceExhausted: the disk is too full.
// Thread safety: for each store, one thread at a time. Appends, reads and backups continue meanwhile.
namespace daybook::store::internal {

struct EventReplacement {
  std::string type;
  std::string data;
};
using EventReplacements = std::map<Position, EventReplacement>;
using StreamRevisions = std::map<std::string, Revision>;
using NoteChanges = std::map<std::string, std::optional<std::string>>;  // nullopt deletes a note

// Removes each tag, unless its last event is after the given position.
absl::Status DeleteTags(EventStore& log, const TagPositions& tags);

// Removes each stream's snapshot at any revision, because a faulty Evolve can have kept erased values in it. Until the
// next call, no snapshot below the given revision is stored, because one may still be queued.
absl::Status DeleteSnapshots(EventStore& log, const StreamRevisions& streams);

// Replaces the type and data of these events. Everything else stays as it is, byte for byte. Only the files that hold
// these events are rewritten. Cursors that are opened afterwards see the replacements.
absl::Status ReplaceEvents(EventStore& log, EventReplacements events, const std::stop_token& stop);

// Removes all traces of what was deleted, overwritten or replaced before the call: in write-ahead logs, tables and the
// MANIFEST, and also of keys. Expired outcomes are left to their own compaction.
// kUnavailable: a reader or a backup has kept an old file on disk for several seconds; call it again later.
absl::Status Purge(EventStore& log, const std::stop_token& stop);
absl::Status Purge(KeyValue& rows, const std::stop_token& stop);

// Notes are rows about a log's files. They are in its backups, and in replicas that were copied from it.
// Writes them atomically. Thread safety of both: any thread.
absl::Status WriteNotes(EventStore& log, const NoteChanges& notes);
// Visits the notes whose keys have this prefix, in key order, until `visit` returns false.
absl::Status ReadNotes(EventStore& log, std::string_view prefix, absl::FunctionRef<bool(std::string_view)> visit);

// The note in the first log that names the erasure register which the data requires.
inline constexpr char kRegisterNote[] = "erasure/register";

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_LOG_REWRITE_H_
