#ifndef DAYBOOK_TOOL_BACKUP_SOURCE_H_
#define DAYBOOK_TOOL_BACKUP_SOURCE_H_

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/data_source.h"

// What every backup does with its source, whether it goes to a folder or to a repository. `name` is how the caller
// named the source. Thread safety: free functions.
namespace daybook::tool {

// kFailedPrecondition if `to` is inside the service's data directory.
absl::Status CheckIsOutside(const DataSource& source, const std::filesystem::path& to);

// Returns the erasure register in the service's data directory, which it keeps up to date; "" if it has none.
std::string OwnRegisterOf(const DataSource& source);

// Completes the source in `gathered`, as GatherFiles does. Precondition: it has peer_files().
absl::StatusOr<std::uint64_t> AddPeerFiles(DataSource& source, const FoundBackup* last,
                                           const std::filesystem::path& gathered);

// Returns the list of a new backup, without checksums, and with the source's path. kDataLoss: a store is damaged.
absl::StatusOr<FoundBackup> DescribeSource(const DataSource& source, const std::string& name);

// kFailedPrecondition: logs are missing, or lack events that the rest of the source has recorded.
absl::StatusOr<SourceKind> CheckSource(const DataSource& source, const std::string& name);

// Reads a table that no earlier backup has, so that damaged backups do not displace sound ones.
absl::Status CheckTable(const std::filesystem::path& directory, const std::string& table, const DataSource& source);
absl::Status SourceIsDamaged(absl::string_view damage);

// A checkpoint has only stores, so this copies the service's dead letters into `to`. Returns them with checksums.
absl::StatusOr<std::vector<BackedUpFile>> CopyDeadLetters(const DataSource& source, const std::filesystem::path& to);

// Adds the result of DataSource::CatchUp to a refusal, which it may have caused.
absl::Status WithCatchUpError(const absl::Status& status, const std::string& catch_up_error);

// Returns BackupList::ordered_at for a backup that follows `earlier`.
std::string OrderedAt(const std::string& taken_at, const std::vector<FoundBackup>& earlier);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_BACKUP_SOURCE_H_
