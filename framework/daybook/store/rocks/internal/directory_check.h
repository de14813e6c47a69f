#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_CHECK_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_CHECK_H_

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/rocks_event_reader.h"

// Compares the logs of a data directory, a checkpoint or a backup with what the rest of it recorded about them. A log
// that was rolled back or replaced passes all checks of its own files.
//
// Thread safety: free functions. No other process writes to the directory.
namespace daybook::store::internal {

// Marks the directory of an instance with --copies, in which logs may be missing.
inline constexpr char kSomePartitionsFile[] = "some-partitions";
// In a checkpoint of such an instance: a secret with which its reader gets the other partitions.
inline constexpr char kBackupTicketFile[] = "backup-ticket";

absl::Status MarkPartial(const std::string& directory, const std::string& journal, std::size_t partitions);
absl::Status UnmarkPartial(const std::string& directory);

// The logs of a directory, opened for reading.
struct StoredLogs {
  struct Log {
    std::string folder;
    absl::Status status;                       // kNotFound if it is missing
    std::unique_ptr<RocksEventReader> reader;  // null unless the status is OK
  };

  // Opens what it can, and changes nothing. An empty `directory` has no logs.
  static StoredLogs Open(const std::string& directory);

  // By partition; nullopt for a log that is not open.
  std::vector<std::optional<Position>> ends() const;
  bool has_events() const;
  bool has_data() const { return !journal.empty() || has_left_cluster || has_events(); }

  std::string directory;
  std::vector<Log> logs;  // by partition
  absl::Status damage;    // the first error of a log that exists
  std::string journal;    // the topic that they replicate; empty = none
  bool has_left_cluster = false;
  bool is_partial = false;  // see MarkPartial
};

// Records that these replicas show one instant of their journal. The mark is void once a log has grown.
absl::Status MarkConsistent(const StoredLogs& stored);

// Whether the logs are known to hold no effect without its cause. Only replicas of several partitions need the mark.
bool IsConsistent(const StoredLogs& stored);

// Explains to operators what it means if they are not.
inline constexpr char kPossiblyInconsistent[] =
    "possibly inconsistent: its partitions may be from different moments, so it can hold an effect without its cause";

// Calls LockStore for each log that exists.
absl::StatusOr<std::vector<std::shared_ptr<void>>> LockLogs(const std::string& directory);

// Records the stored read models that the service no longer has, so that checks ignore them.
absl::Status WriteObsoleteModels(const std::string& directory, const std::set<std::string>& models);

// Whether the next writer of the logs must start a new timeline.
struct ForkPlan {
  bool is_needed = false;
  TimelineId parent = 0;
};

struct DirectoryCheck {
  std::vector<std::string> conflicts;  // what each side has; empty if they agree
  std::string advice;                  // a safe next step, if there are conflicts
  bool is_replica = false;             // of a cluster, whose journal has every event
  bool models_are_ahead = false;       // of a replica's logs. They are not synced, so a power loss can cause this
  ForkPlan fork;
};

// projection::internal::ReadModelMarks, or a selection of its result.
using MarkReader = absl::FunctionRef<absl::StatusOr<std::vector<ModelMark>>(KeyValue& read_models)>;

// It writes nothing. A damaged store is no conflict: whoever reads it reports the damage.
// kFailedPrecondition: the history file is of a newer format.
absl::StatusOr<DirectoryCheck> CheckDirectory(const StoredLogs& stored, MarkReader read_marks);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_CHECK_H_
