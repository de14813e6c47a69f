#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_MEMORY_INDEX_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_MEMORY_INDEX_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/core/uuid.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/memory_run.h"

namespace daybook::store::internal {

// What memory knows of a stream: its head, and where some of its last events are.
struct StreamTail {
  StreamHead head;                  // {0, 0}: nothing of it is in memory
  Revision first;                   // of `positions`
  std::vector<Position> positions;  // of consecutive revisions
};

// The part of the index and of the outcomes that is not in RocksDB yet: the run that is written to, and a sealed one
// while its files are made. Only what is durable is added.
//
// A reader looks here first and into RocksDB afterwards. It may then find a row in both, which is the same row, but it
// never misses one: a run is in RocksDB before it is dropped here.
//
// Thread safety: every method from any thread; Add, Seal and DropSealed do not run at the same time as Add or Seal.
class MemoryIndex {
 public:
  static constexpr Uuid kHighestUuid{{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,  //
                                      0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};

  // `last_stored`: no command with a higher id has an outcome in RocksDB.
  explicit MemoryIndex(std::shared_ptr<MemoryRun> run, const Uuid& last_stored = kHighestUuid)
      : current_(std::move(run)), last_stored_(last_stored) {}

  // Adds a batch. `row` is its row of `recent`.
  absl::Status Add(const Batch& batch, const Appended& appended, const RecentRow& row);

  StreamHead Head(std::string_view stream) const;
  // The head, and the positions of those revisions from `from` to `to` that are here. `to` may be beyond the end.
  StreamTail Tail(std::string_view stream, Revision from, Revision to) const;
  // As in the table `outcomes`.
  std::optional<std::string> FindOutcome(CommandId id) const { return FindOutcomes({id}).front(); }
  // In the order of `ids`.
  std::vector<std::optional<std::string>> FindOutcomes(const std::vector<CommandId>& ids) const;

  // What was not found here may be in RocksDB only if its id is not higher. Most ids are ordered by time, and a new
  // command's is then higher. Ask afterwards, not before: a run may go there in between.
  Uuid last_stored_outcome() const;

  // The last event here that has this tag; 0 = there is none.
  Position FindTag(std::string_view tag) const;
  // All tags here, each with its last event.
  TagPositions Tags() const;

  // MemoryRun::size() of the run that is written to.
  std::size_t size() const;
  // Begins a new run, and gives the one before to be written to files. Precondition: no other one is sealed.
  std::shared_ptr<const MemoryRun> Seal();
  // Forgets the sealed run. Its rows are in RocksDB.
  void DropSealed();

 private:
  mutable absl::Mutex mu_;
  std::shared_ptr<MemoryRun> current_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<const MemoryRun> sealed_ ABSL_GUARDED_BY(mu_);
  Uuid last_stored_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_MEMORY_INDEX_H_
