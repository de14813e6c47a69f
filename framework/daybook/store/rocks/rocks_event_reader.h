#ifndef DAYBOOK_STORE_ROCKS_ROCKS_EVENT_READER_H_
#define DAYBOOK_STORE_ROCKS_ROCKS_EVENT_READER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/store/event_store.h"

namespace daybook::store {

// The streams of one aggregate type.
struct StreamCount {
  std::string category;
  std::uint64_t streams = 0;
  std::uint64_t events = 0;
};

// What an event store holds besides its events.
struct StoredRows {
  std::vector<StreamCount> streams;   // by category
  std::vector<InputPosition> inputs;  // by source
  std::uint64_t deadlines = 0;
  Timestamp next_deadline;  // if there are any
};

// Reads an event store that nobody writes to: that of a stopped service, or in a checkpoint or a backup. It changes
// nothing in the directory, whatever its format is.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto lock, LockStore(path));   // unless no service can be using it
//   DAYBOOK_ASSIGN_OR_RETURN(const auto log, RocksEventReader::Open(path));
//   const std::unique_ptr<EventCursor> events = log->ReadAll(Position(1));
//
// Thread safety: every method from any thread. It outlives its cursors.
class RocksEventReader {
 public:
  // Errors as OpenRocksEventStore, and kNotFound if no event store is there. With `faults`, damage that leaves
  // something to read is added there instead.
  static absl::StatusOr<std::unique_ptr<RocksEventReader>> Open(const std::string& path,
                                                                std::vector<absl::Status>* faults = nullptr);
  ~RocksEventReader();

  std::uint32_t format() const;
  PartitionId partition() const;
  WriterEpoch epoch() const;
  // The last position; 0 = no events.
  Position end() const;

  // Walks over the index. kDataLoss: damaged.
  absl::StatusOr<StoredRows> CountRows() const;

  // These call `each` with every row of one kind, and stop at its first error, which they return. kDataLoss: damaged.
  absl::Status ForEachOutcome(absl::FunctionRef<absl::Status(const OutcomeRow& row)> each) const;
  absl::Status ForEachDeadline(absl::FunctionRef<absl::Status(const DeadlineRow& row)> each) const;
  // `last` is the position of the last event that has the tag.
  absl::Status ForEachTag(absl::FunctionRef<absl::Status(std::string_view tag, Position last)> each) const;

  // A row that describes the log's files, such as "erasure/register" (docs/internals/formats/erasure.md).
  absl::StatusOr<std::optional<std::string>> FindNote(std::string_view key) const;

  // As in EventStore.
  absl::StatusOr<std::optional<std::string>> FindInputPosition(std::string_view source) const;
  std::unique_ptr<EventCursor> ReadAll(Position from) const;
  std::unique_ptr<EventCursor> ReadStream(const StreamId& stream, Revision from, Direction direction) const;

 private:
  struct Impl;
  explicit RocksEventReader(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Keeps every process from opening the store in `path`, of either kind, as long as the object lives.
// kFailedPrecondition: one has it open. In a backup or on a read-only file system, there is nothing to lock.
absl::StatusOr<std::shared_ptr<void>> LockStore(const std::string& path);

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_ROCKS_EVENT_READER_H_
