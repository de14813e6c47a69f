#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_CHECKPOINT_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_CHECKPOINT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::store {

// Where in its data directory a process keeps checkpoints for those who read it while it runs.
inline constexpr char kCheckpointsFolder[] = "checkpoints";

// One store of a process, open in this process. Exactly one of the pointers is set.
struct OpenStore {
  std::string folder;  // within the data directory: "events/0"
  EventStore* events = nullptr;
  KeyValue* rows = nullptr;
};

// Where a log ends in a checkpoint.
struct LogEnd {
  std::string folder;
  Position position;
};

struct Checkpoint {
  std::vector<LogEnd> logs;
  absl::Duration writers_waited;
};

// Makes a copy of the stores in `directory`, which is not there yet, while they are written to. Files that never change
// become hard links where the file system allows it, so this takes little time and space.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const Checkpoint made,
//                            MakeCheckpoint({{"events/0", &log}, {"read-models", nullptr, &models}}, path));
//
// All logs are copied at the same moment, between two batches of each: the copy has every batch that was acknowledged
// before, and none that was written after. Key-value stores are a little older, so no read model is ahead of its log.
// What is in the directory is not synced. After an error, nothing is left of it.
//
// Errors:
//   kUnimplemented       a store that is not on disk
//   kUnavailable         a log that refuses writes, because nobody knows what became of its last batch
//   kResourceExhausted   the disk is nearly full: the copy could stop the service
// Thread safety: from any thread, while the stores are in use. Writers wait for a few milliseconds.
absl::StatusOr<Checkpoint> MakeCheckpoint(const std::vector<OpenStore>& stores, const std::string& directory);

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_CHECKPOINT_H_
