#ifndef DAYBOOK_TOOL_FILES_H_
#define DAYBOOK_TOOL_FILES_H_

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>

#include "absl/status/statusor.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

// Files as backups need them: with checksums, and on the disk when the call returns. Only the owner can read new ones.
// Errors name the file: kUnavailable, kResourceExhausted if the disk is full.
// Thread safety: free functions.

// Says why a folder or file cannot be read, and what helps.
absl::Status CannotRead(const std::filesystem::path& path, const std::error_code& error);

// 16 hexadecimal digits: the XXH3-64 of the XXH3-64s, big-endian, of each MiB.
absl::StatusOr<std::string> ChecksumOf(const std::filesystem::path& file, Progress& progress);

// The last bytes of a table hold its unique id. HashOfTail returns BackedUpFile::tail for them.
inline constexpr std::uint64_t kTableTailBytes = 16 << 10;
std::string HashOfTail(std::string_view tail);

// Copies a file, and returns its checksum. `to` must not exist yet.
absl::StatusOr<std::string> CopyWithChecksum(const std::filesystem::path& from, const std::filesystem::path& to,
                                             Progress& progress);

// Copies a file to which another process may be adding lines, without a last line that is not finished. Returns the
// size of the copy. `to` must not exist yet.
absl::StatusOr<std::uint64_t> CopyWholeLines(const std::filesystem::path& from, const std::filesystem::path& to);

// The size of all files below a folder together.
std::uint64_t BytesIn(const std::filesystem::path& folder);

absl::StatusOr<std::string> ReadFile(const std::filesystem::path& file);

// Creates a folder and those above it that are missing.
absl::Status CreateFolders(const std::filesystem::path& folder);
absl::Status Rename(const std::filesystem::path& from, const std::filesystem::path& to);
// kFailedPrecondition if the folder exists and holds something.
absl::Status CheckIsEmpty(const std::filesystem::path& into);
// Makes the names in a folder durable.
absl::Status SyncFolder(const std::filesystem::path& folder);
// The same for all folders below it, too.
absl::Status SyncFolders(const std::filesystem::path& folder);

// A flock on a folder, released with the last copy of the pointer. nullptr: another process has it.
enum class Sharing { kShared, kExclusive };
absl::StatusOr<std::shared_ptr<void>> LockFolder(const std::filesystem::path& folder, Sharing sharing);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_FILES_H_
