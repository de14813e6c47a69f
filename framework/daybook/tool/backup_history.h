#ifndef DAYBOOK_TOOL_BACKUP_HISTORY_H_
#define DAYBOOK_TOOL_BACKUP_HISTORY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/tool/backup_list.h"

// How the backups in a folder relate to each other. One backup continues another if it has all of its events.
//
// Invariants of a folder:
//   1. A backup is added only if it continues the newest one, has forked a new timeline from their common history that
//      an operator accepts, or comes from a replica that lags, or if an operator chooses it (conflicts.h). So the
//      backup that was added last is of the newest timeline.
//   2. A backup is pruned only in favour of one that continues it.
//
// Lists of backups are sorted as by BackupsIn. Thread safety: free functions.
namespace daybook::tool {

// Computes the marks from the stores in `backup.path`, unless its list has them. kDataLoss: a store is damaged.
absl::Status AddMarks(FoundBackup& backup);

// Whether the logs begin with the same events.
bool HaveSameOrigin(const BackupList& one, const BackupList& other);

// Whether, in each partition, the longer log continues the shorter one. It opens the longer one.
absl::StatusOr<bool> HaveSameHistory(const FoundBackup& one, const FoundBackup& other);

// Of the backups with the same history as the last one, the one with the most events. Precondition: there is one.
FoundBackup NewestOf(std::vector<FoundBackup> backups);

// Why the logs of a new backup may be behind the newest one.
enum class SourceKind : std::uint8_t {
  kService,        // they may not
  kReplica,        // an instance of a cluster can lag
  kNotYetStarted,  // it was restored or promoted, and forks its timeline at the next start
};

// kFailedPrecondition, with a safe next step, if adding `next` would break invariant 1. It has marks, and its path is
// the directory that is being backed up.
absl::Status CheckMayAdd(const FoundBackup& next, SourceKind kind, const std::vector<FoundBackup>& earlier);

// kUnavailable for kNotYetStarted: its backups would bring a timeline that nobody has accepted.
absl::Status CheckHasBegunTimeline(const FoundBackup& next, SourceKind kind);

// kFailedPrecondition unless `next` is on the timeline of `newest`, or on the one that the operator has `accepted`.
// `place` names the folder or repository.
absl::Status CheckTimelineIsAccepted(const FoundBackup& next, const FoundBackup& newest, const std::string& accepted,
                                     const std::string& place);

// A service has appeared in another installation: it was moved, or this is a copy.
struct ServiceMove {
  std::string evidence;  // a clause
  std::string name;      // for --supersede; it stays while the same two installations meet
};
// Any instance of a cluster may be backed up, and a new timeline is accepted separately, so neither is a move.
std::optional<ServiceMove> FindMove(const BackupList& next, SourceKind kind, const BackupList& last);

struct EarlierBackups {
  std::vector<FoundBackup> continued;  // by `next`; the oldest first
  std::vector<FoundBackup> others;     // they may have data that `next` lacks
};
absl::StatusOr<EarlierBackups> SplitByHistory(const FoundBackup& next, std::vector<FoundBackup> earlier);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_BACKUP_HISTORY_H_
