#ifndef DAYBOOK_PROJECTION_INTERNAL_FOLD_TABLE_H_
#define DAYBOOK_PROJECTION_INTERNAL_FOLD_TABLE_H_

#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/strings.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/projection/internal/staged_writer.h"
#include "daybook/store/event_store.h"
#include "google/protobuf/message.h"

namespace daybook::projection::internal {

// The folded states of a folding projection: rows of its own table (docs/internals/formats/read-models.md), and the
// most recently used of them parsed in memory. A state is parsed when its stream comes up again after it was dropped,
// and serialised once per batch, however many events it had.
//
// Thread safety: one thread at a time.
// Invariants:
//   1. After Flush, memory and staged rows agree; what was not flushed exists in memory only.
//   2. A stream's state row is always current. A stream without one has its state in the projection's row.
class FoldTable {
 public:
  struct Entry {
    StreamId stream;
    Revision revision;  // folded up to and including this one
    std::unique_ptr<google::protobuf::Message> state;
    std::string memo;
    bool dirty = false;
    bool is_in_row = false;  // the projection's row gets this revision, so no state row is needed
    bool has_state_row = false;
    std::optional<Revision> deferred_row;  // the projection's row for this revision has yet to be staged
    std::size_t bytes = 0;                 // rough size in memory
  };

  // Turns a parsed row into the state that it shows, and returns its revision.
  using RowToState = Revision (*)(google::protobuf::Message& row);

  // Reads the row under a stream's key if the stream has no state row.
  void ReadStatesFromRows(RowToState to_state) { to_state_ = to_state; }
  RowToState row_to_state() const { return to_state_; }
  void LimitMemory(std::size_t bytes_max) { bytes_max_ = bytes_max; }

  // The entry to fold `event` into, already counted as folded; `empty` is the state of a new stream. Valid until the
  // next call. kDataLoss: the row is damaged, or the event is not the stream's next one.
  absl::StatusOr<Entry*> Advance(const store::EventView& event, const google::protobuf::Message& empty,
                                 StagedWriter& out);

  // The entries that have changed since the last Flush.
  const std::vector<Entry*>& changed() const { return dirty_; }

  // Stages every changed entry and drops the least recently used ones above the limit.
  absl::Status Flush(StagedWriter& out);

  // Forgets everything in memory.
  void Reset();

 private:
  using Entries = std::list<Entry>;

  absl::StatusOr<Entry> Load(const store::EventView& event, const google::protobuf::Message& empty, StagedWriter& out);

  RowToState to_state_ = nullptr;
  std::size_t bytes_max_ = 32 * 1024 * 1024;
  std::size_t bytes_ = 0;
  Entries entries_;  // most recently used first
  StringMap<Entries::iterator> by_stream_;
  std::vector<Entry*> dirty_;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_FOLD_TABLE_H_
