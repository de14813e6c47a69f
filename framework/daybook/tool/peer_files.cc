#include "daybook/tool/peer_files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/files.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kPieceHashBytes = 8;

// Links the stores, and copies the small files beside them.
absl::Status LinkCheckpoint(const fs::path& from, const fs::path& into) {
  DAYBOOK_RETURN_IF_ERROR(CreateFolders(into / store::internal::kEventsFolder));
  std::error_code error;
  for (fs::recursive_directory_iterator entry(from, error), end; !error && entry != end; entry.increment(error)) {
    const fs::path name = entry->path().lexically_relative(from);
    if (name == store::internal::kEventsFolder) continue;
    entry.disable_recursion_pending();
    const bool is_folder = entry->is_directory(error);
    if (is_folder) fs::create_directory_symlink(entry->path(), into / name, error);
    if (error || !is_folder) fs::copy(entry->path(), into / name, fs::copy_options::recursive, error);
    if (error) break;
  }
  return error ? absl::UnavailableError(absl::StrCat(into.string(), ": ", error.message())) : absl::OkStatus();
}

// Returns the next bytes of the file, at least one and up to 4 MiB.
absl::StatusOr<std::string> ReadPiece(const PeerFiles& from, const BackedUpFile& file, std::uint64_t offset) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string ticket, ReadFile(from.checkpoint / store::internal::kBackupTicketFile));
  DAYBOOK_ASSIGN_OR_RETURN(std::string piece, AskAdmin(from.address, http::Method::kPost, from.target, absl::Minutes(1),
                                                       absl::StrCat(ticket, " ", offset, " ", file.path)));
  const std::string_view bytes(piece.data(), piece.size() - std::min(piece.size(), kPieceHashBytes));
  if (bytes.empty() || Hash64(bytes) != ReadBigEndian64(&piece[bytes.size()]))
    return absl::DataLossError(file.path + " was altered in transit");
  piece.resize(bytes.size());
  return piece;
}

absl::Status Download(const PeerFiles& from, const BackedUpFile& file, const fs::path& to, Progress& progress) {
  const auto append = [&](std::string_view bytes) {
    const bool is_written = daybook::internal::WriteAndSync(to, O_WRONLY | O_CREAT | O_APPEND, bytes);
    return is_written ? absl::OkStatus()
                      : absl::UnavailableError(absl::StrCat(to.string(), ": ", std::generic_category().message(errno)));
  };
  if (file.bytes == 0) return append("");
  for (std::uint64_t offset = 0; offset < file.bytes;) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string piece, ReadPiece(from, file, offset));
    DAYBOOK_RETURN_IF_ERROR(append(piece));
    offset += piece.size();
    progress.Add(piece.size());
  }
  return absl::OkStatus();
}

// Returns BackedUpFile::tail, or "" if the peer does not send it. The download then reports why.
std::string FetchTail(const PeerFiles& from, const BackedUpFile& table) {
  const absl::StatusOr<std::string> tail = ReadPiece(from, table, table.bytes - std::min(table.bytes, kTableTailBytes));
  return tail.ok() ? HashOfTail(*tail) : "";
}

bool LinkUnchanged(const PeerFiles& from, BackedUpFile file, const FoundBackup& last, const fs::path& to,
                   Progress& progress) {
  const auto known = std::ranges::find(last.list.files, file.path, &BackedUpFile::path);
  if (known == last.list.files.end()) return false;
  file.tail = FetchTail(from, file);
  if (!known->IsSameTableAs(file)) return false;
  if (ChecksumOf(last.path / file.path, progress).value_or("") != known->checksum) return false;
  std::error_code error;
  fs::create_hard_link(last.path / file.path, to, error);
  return !error;
}

}  // namespace

absl::StatusOr<std::uint64_t> GatherFiles(const PeerFiles& from, const FoundBackup* last, const fs::path& into) {
  std::uint64_t total = 0;
  for (const BackedUpFile& file : from.files) total += file.bytes;
  Progress progress("fetched from other instances", total);
  std::uint64_t transferred = 0;
  for (const BackedUpFile& file : from.files) {
    if (!fs::path(file.path).lexically_normal().string().starts_with("events/"))
      return absl::DataLossError(file.path + " is no file of a log");
    const fs::path to = into / file.path;
    DAYBOOK_RETURN_IF_ERROR(CreateFolders(to.parent_path()));
    const bool is_table = file.path.ends_with(".sst");
    if (!is_table || last == nullptr || !LinkUnchanged(from, file, *last, to, progress)) {
      DAYBOOK_RETURN_IF_ERROR(Download(from, file, to, progress));
      if (is_table) transferred += file.bytes;
    }
    // The next backup reuses a table only if it has this time. Otherwise, the table is transferred again.
    const timespec modified = absl::ToTimespec(absl::FromUnixNanos(file.modified));
    utimensat(AT_FDCWD, to.c_str(), std::array{modified, modified}.data(), 0);
  }
  DAYBOOK_RETURN_IF_ERROR(LinkCheckpoint(from.checkpoint, into));
  if (from.is_consistent) DAYBOOK_RETURN_IF_ERROR(MarkConsistent(store::internal::StoredLogs::Open(into)));
  return transferred;
}

}  // namespace daybook::tool
