#ifndef DAYBOOK_TOOL_BACKUP_LIST_H_
#define DAYBOOK_TOOL_BACKUP_LIST_H_

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history.h"
#include "daybook/tool/installation.h"

namespace daybook::tool {

// The file in each backup that lists all others. It is written last: a folder without it is not a backup.
using store::internal::kBackupList;  // NOLINT(misc-unused-using-decls): the files that include this one use it
// How the name of a folder ends while a backup is being written to it.
inline constexpr char kUnfinished[] = ".unfinished";

struct BackedUpFile {
  std::string path;  // within the backup
  std::uint64_t bytes = 0;
  std::int64_t modified = 0;  // nanoseconds since 1970, of the file that was backed up
  std::string checksum;       // as ChecksumOf (files.h)
  std::string object = {};    // in a repository: the object that holds it
  std::string tail = {};      // of a table: a hash of its last bytes, which hold its unique id

  // A table never changes. Two copies of a service can write different ones with one name, size and time, though.
  bool IsSameTableAs(const BackedUpFile& other) const {
    return !tail.empty() && tail == other.tail && bytes == other.bytes && modified == other.modified;
  }
};

struct BackedUpLog {
  std::string folder;      // "events/0"
  std::uint64_t last = 0;  // position of its last event
  store::internal::LogMark first_mark = {};
  store::internal::LogMark last_mark = {};
  store::internal::Timelines timelines = {};
};

struct BackupList {
  std::string taken_at;  // RFC 3339; every command that was acknowledged before is in the backup
  std::string source;    // what was backed up: an address or a directory
  std::vector<BackedUpLog> logs;
  std::vector<BackedUpFile> files;
  // `taken_at`, or later if the folder had a backup with a later time. It gives the order in which they were added.
  std::string ordered_at = {};
  std::map<std::string, std::uint64_t> models = {};  // without a log: the position of each read model
  bool has_marks = false;  // `models` and the logs' marks and timelines are set. Release 0.2.0 did not store them
  std::optional<bool> consistent = std::nullopt;  // see IsConsistent. Releases up to 0.3.0 did not store it
  std::uint64_t identity = 0;                     // of the logs, as in LogIdentity; 0 = unknown
  // What an operator has rejected: the names of a folder's backups, or the last manifests of a repository's spans.
  std::vector<std::string> supersedes = {};
  Installation installation = {};
  // Only in a repository.
  std::optional<store::internal::ChainPlace> chain = std::nullopt;  // set for the base of a continuous backup
  std::string erasure_register = {};                                // the service's path for it; "" = it has none
  std::uint64_t erasures = 0;                                       // entries of the repository's register

  std::uint64_t bytes() const;
  std::uint64_t events() const;
  store::internal::TimelineId timeline() const;
  // "5 events in events/0-of-2, 7 events in events/1-of-2"
  std::string Describe() const;
};

// The name of the folder of a backup that was taken at this time.
std::string FolderOf(const std::string& taken_at);

// kNotFound: `folder` is not a backup. kDataLoss: its list is damaged.
absl::StatusOr<BackupList> ReadBackupList(const std::filesystem::path& folder);
absl::Status WriteBackupList(const BackupList& list, const std::filesystem::path& folder);
// The content of such a file. `file` names it in errors.
absl::StatusOr<BackupList> ParseBackupList(const std::string& text, const std::filesystem::path& file);
std::string FormatBackupList(const BackupList& list);

// The finished backups in a folder, in the order of `ordered_at`, without those whose list is damaged.
struct FoundBackup {
  std::filesystem::path path;
  BackupList list;
  bool is_in_repository = false;  // its stores then cannot be opened
};
std::vector<FoundBackup> BackupsIn(const std::filesystem::path& folder);

// Whether all its partitions are known to show the same moment. It opens the logs if the list does not say.
bool IsConsistent(const FoundBackup& backup);
// kFailedPrecondition if it is not, unless the operator has accepted that. `outcome` is a sentence.
enum class IfInconsistent : std::uint8_t { kRefuse, kAccept };
absl::Status CheckIsConsistent(const FoundBackup& backup, IfInconsistent if_inconsistent, const std::string& outcome);
// Returns the path of the last consistent backup, or an empty one.
std::filesystem::path LastConsistent(const std::vector<FoundBackup>& backups);

// The backup that `name` means: itself, or the newest in this folder (backup_history.h). kNotFound says what is
// there instead. kDataLoss: its list is damaged. It then does not take an older backup in silence.
// kFailedPrecondition: the folder has an open conflict (conflicts.h).
absl::StatusOr<FoundBackup> FindBackup(const std::filesystem::path& name);

// The newest backup in a folder that was taken by `time`. kNotFound: all are younger. kDataLoss: as above.
// kFailedPrecondition: the clock was set back past `time`, so the backups' times do not say which one that is; or
// as above.
absl::StatusOr<FoundBackup> FindBackupBefore(const std::filesystem::path& folder, Timestamp time);

// kDataLoss if restoring the backup would write outside the new directory.
absl::Status CheckPaths(const FoundBackup& backup);

// Reads every file and compares it with the list: what is wrong, file by file; empty = the backup is whole.
absl::StatusOr<std::vector<std::string>> CheckBackup(const FoundBackup& backup);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_BACKUP_LIST_H_
