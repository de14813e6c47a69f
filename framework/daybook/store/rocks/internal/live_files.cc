#include "daybook/store/rocks/internal/live_files.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <limits>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/log_file.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/rocksdb_versions.h"

namespace daybook::store::internal {
namespace {

namespace fs = std::filesystem;

constexpr int kReadsMax = 20;
constexpr std::size_t kPieceBytes = 1 << 20;
constexpr std::uint64_t kShortLogBytes = 4 << 20;

absl::Status FileError(const std::string& path, const std::error_code& error) {
  const std::string message = absl::StrCat(path, ": ", error.message());
  if (error == std::errc::no_space_on_device) return absl::ResourceExhaustedError(message);
  return absl::UnavailableError(message);
}

absl::Status LastError(const std::string& path) {
  return FileError(path, std::error_code(errno != 0 ? errno : EIO, std::generic_category()));
}

absl::Status WriteNewFile(const std::string& path, const std::string& bytes) {
  errno = 0;
  std::ofstream out(path, std::ios::binary);
  out.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  out.close();
  return out ? absl::OkStatus() : LastError(path);
}

absl::StatusOr<std::string> ReadWhole(const std::string& path) {
  std::error_code error;
  const std::uintmax_t size = fs::file_size(path, error);
  if (error) return FileError(path, error);
  errno = 0;
  std::string content(size, '\0');
  std::ifstream in(path, std::ios::binary);
  if (!in.read(content.data(), static_cast<std::streamsize>(size))) return LastError(path);
  return content;
}

// Piece by piece: a table can be large.
absl::Status CopyBeginning(const std::string& from, const std::string& to, std::uint64_t bytes) {
  errno = 0;
  std::ifstream in(from, std::ios::binary);
  std::ofstream out(to, std::ios::binary);
  std::string piece(kPieceBytes, '\0');
  while (bytes > 0 && in && out) {
    const auto size = static_cast<std::streamsize>(std::min<std::uint64_t>(bytes, piece.size()));
    if (!in.read(piece.data(), size)) return absl::DataLossError(absl::StrCat(from, ": shorter than RocksDB says"));
    out.write(piece.data(), size);
    bytes -= static_cast<std::uint64_t>(size);
  }
  out.close();
  return in && out ? absl::OkStatus() : LastError(to);
}

// Copies the batches of a write-ahead log up to the sequence number `last`. Later ones are being written meanwhile, and
// behind them there may be zeros (SpareLogs).
absl::Status CopyLog(const std::string& from, const std::string& to, std::uint64_t last) {
  for (int tried = 0;; ++tried) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string content, ReadWhole(from));
    LogFile log(content);
    std::uint64_t end = 0;
    bool is_whole = false;
    while (!is_whole && log.Next()) {
      is_whole = log.head().sequence > last;
      if (!is_whole) end = log.offset();
    }
    if (is_whole || log.offset() == content.size()) return WriteNewFile(to, content.substr(0, end));
    // Half a batch: it is just being written, or it is damaged.
    if (tried == kReadsMax) return absl::DataLossError(absl::StrCat(from, ": damaged at byte ", log.offset()));
  }
}

}  // namespace

LiveFiles::LiveFiles(LiveFiles&& other) noexcept
    : db_(std::exchange(other.db_, nullptr)),
      holds_(std::exchange(other.holds_, false)),
      last_(other.last_),
      files_(std::move(other.files_)) {}

LiveFiles::~LiveFiles() {
  if (!holds_) return;
  const rocksdb::Status status = ReleaseFileHold(*db_);
  if (!status.ok()) Log(LogLevel::kWarning, "old files are not deleted", {{"error", status.ToString()}});
}

absl::Status LiveFiles::ShortenLog() {
  rocksdb::LiveFilesStorageInfoOptions options;
  options.wal_size_for_flush = kShortLogBytes;
  std::vector<rocksdb::LiveFileStorageInfo> not_yet;
  return FromRocks(db_->GetLiveFilesStorageInfo(options, &not_yet), db_->GetName());
}

absl::Status LiveFiles::Hold() {
  DAYBOOK_RETURN_IF_ERROR(FromRocks(db_->DisableFileDeletions(), db_->GetName()));
  holds_ = true;
  // Waits for deletions that have begun, since clearing a log takes long (SpareLogs). List would wait, and writers too.
  rocksdb::VectorLogPtr logs;
  return FromRocks(db_->GetSortedWalFiles(logs), db_->GetName());
}

absl::Status LiveFiles::List() {
  rocksdb::LiveFilesStorageInfoOptions options;
  options.wal_size_for_flush = std::numeric_limits<std::uint64_t>::max();  // writers wait, so nothing is flushed
  last_ = db_->GetLatestSequenceNumber();
  return FromRocks(db_->GetLiveFilesStorageInfo(options, &files_), db_->GetName());
}

absl::Status LiveFiles::CopyTo(const std::string& path) const {
  std::error_code error;
  CreatePrivateFolders(path, error);
  if (error) return FileError(path, error);
  for (const rocksdb::LiveFileStorageInfo& file : files_) {
    const std::string from = absl::StrCat(file.directory, "/", file.relative_filename);
    const std::string to = absl::StrCat(path, "/", file.relative_filename);
    if (!file.replacement_contents.empty()) {
      DAYBOOK_RETURN_IF_ERROR(WriteNewFile(to, file.replacement_contents));
      continue;
    }
    if (file.file_type == rocksdb::kWalFile) {
      DAYBOOK_RETURN_IF_ERROR(CopyLog(from, to, last_));
      continue;
    }
    if (!file.trim_to_size) {
      fs::create_hard_link(from, to, error);
      if (!error) continue;
    }
    DAYBOOK_RETURN_IF_ERROR(CopyBeginning(from, to, file.size));
  }
  return absl::OkStatus();
}

}  // namespace daybook::store::internal
