#include "daybook/tool/files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kPieceBytes = 1 << 20;

absl::Status ErrorAt(const fs::path& path, int error) {
  const std::string message = absl::StrCat(path.string(), ": ", std::generic_category().message(error));
  if (error == ENOSPC || error == EDQUOT) return absl::ResourceExhaustedError(message);
  return absl::UnavailableError(message);
}

// An open file or folder.
class Descriptor {
 public:
  static absl::StatusOr<Descriptor> Open(const fs::path& path, int flags) {
    const int number = open(path.c_str(), flags | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (number < 0) return ErrorAt(path, errno);
    return Descriptor(path, number);
  }
  Descriptor(Descriptor&& other) noexcept : path_(std::move(other.path_)), number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&&) = delete;
  ~Descriptor() {
    if (number_ >= 0) close(number_);
  }
  int number() const { return number_; }

  // Fills `piece` as far as the file goes.
  absl::Status Read(std::string& piece) const {
    piece.resize(kPieceBytes);
    std::size_t have = 0;
    while (have < piece.size()) {
      const ssize_t bytes = read(number_, piece.data() + have, piece.size() - have);
      if (bytes < 0 && errno == EINTR) continue;
      if (bytes < 0) return ErrorAt(path_, errno);
      if (bytes == 0) break;
      have += static_cast<std::size_t>(bytes);
    }
    piece.resize(have);
    return absl::OkStatus();
  }
  absl::Status Write(std::string_view bytes) const {
    while (!bytes.empty()) {
      const ssize_t written = write(number_, bytes.data(), bytes.size());
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return ErrorAt(path_, errno);
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return absl::OkStatus();
  }
  absl::Status Sync() const { return fsync(number_) == 0 ? absl::OkStatus() : ErrorAt(path_, errno); }

 private:
  Descriptor(fs::path path, int number) : path_(std::move(path)), number_(number) {}

  fs::path path_;
  int number_;
};

// Reads `from` to its end, writes it to `to` unless that is null, and returns the checksum.
absl::StatusOr<std::string> ReadThrough(const Descriptor& from, const Descriptor* to, Progress& progress) {
  std::string hashes;
  std::string piece;
  while (true) {
    DAYBOOK_RETURN_IF_ERROR(from.Read(piece));
    if (piece.empty()) break;
    if (to != nullptr) DAYBOOK_RETURN_IF_ERROR(to->Write(piece));
    AppendBigEndian64(hashes, Hash64(piece));
    progress.Add(piece.size());
  }
  std::string sum;
  AppendBigEndian64(sum, Hash64(hashes));
  return ToHex(sum);
}

}  // namespace

absl::Status CannotRead(const fs::path& path, const std::error_code& error) {
  const bool has_no_right = error == std::errc::permission_denied;
  return absl::UnavailableError(
      absl::StrCat(path.string(), ": ", error.message(),
                   has_no_right ? ". Run this command as the user of the service, or as root" : ""));
}

absl::StatusOr<std::string> ChecksumOf(const fs::path& file, Progress& progress) {
  DAYBOOK_ASSIGN_OR_RETURN(const Descriptor from, Descriptor::Open(file, O_RDONLY));
  return ReadThrough(from, nullptr, progress);
}

std::string HashOfTail(std::string_view tail) { return absl::StrCat(absl::Hex(Hash64(tail), absl::kZeroPad16)); }

absl::StatusOr<std::string> CopyWithChecksum(const fs::path& from, const fs::path& to, Progress& progress) {
  DAYBOOK_ASSIGN_OR_RETURN(const Descriptor in, Descriptor::Open(from, O_RDONLY));
  DAYBOOK_ASSIGN_OR_RETURN(const Descriptor out, Descriptor::Open(to, O_WRONLY | O_CREAT | O_EXCL));
  DAYBOOK_ASSIGN_OR_RETURN(std::string checksum, ReadThrough(in, &out, progress));
  DAYBOOK_RETURN_IF_ERROR(out.Sync());
  return checksum;
}

absl::StatusOr<std::uint64_t> CopyWholeLines(const fs::path& from, const fs::path& to) {
  DAYBOOK_ASSIGN_OR_RETURN(const Descriptor in, Descriptor::Open(from, O_RDONLY));
  DAYBOOK_ASSIGN_OR_RETURN(const Descriptor out, Descriptor::Open(to, O_WRONLY | O_CREAT | O_EXCL));
  std::uint64_t bytes = 0;
  std::string unwritten;
  std::string piece;
  do {
    DAYBOOK_RETURN_IF_ERROR(in.Read(piece));
    unwritten += piece;
    const std::size_t last = unwritten.rfind('\n');
    const std::size_t whole = last == std::string::npos ? 0 : last + 1;
    DAYBOOK_RETURN_IF_ERROR(out.Write(std::string_view(unwritten).substr(0, whole)));
    unwritten.erase(0, whole);
    bytes += whole;
  } while (piece.size() == kPieceBytes);
  DAYBOOK_RETURN_IF_ERROR(out.Sync());
  return bytes;
}

std::uint64_t BytesIn(const fs::path& folder) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    if (store::internal::SkipLostAndFound(entry)) continue;
    if (entry->is_regular_file(error)) bytes += entry->file_size(error);
  }
  return bytes;
}

absl::StatusOr<std::string> ReadFile(const fs::path& file) {
  DAYBOOK_ASSIGN_OR_RETURN(const Descriptor in, Descriptor::Open(file, O_RDONLY));
  std::string all;
  std::string piece;
  do {
    DAYBOOK_RETURN_IF_ERROR(in.Read(piece));
    all += piece;
  } while (!piece.empty());
  return all;
}

absl::Status CreateFolders(const fs::path& folder) {
  std::error_code error;
  store::internal::CreatePrivateFolders(folder, error);
  return error ? ErrorAt(folder, error.value()) : absl::OkStatus();
}

absl::Status Rename(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::rename(from, to, error);
  if (error) return absl::UnavailableError(absl::StrCat(to.string(), ": ", error.message()));
  return absl::OkStatus();
}

absl::Status CheckIsEmpty(const fs::path& into) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(into, error)) {
    if (store::internal::IsLostAndFound(entry.path())) continue;
    return absl::FailedPreconditionError(absl::StrCat(into.string(), " is not empty: it holds ",
                                                      entry.path().filename().string(),
                                                      ". Name a new folder, and keep this one"));
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return absl::UnavailableError(absl::StrCat(into.string(), ": ", error.message()));
  }
  return absl::OkStatus();
}

absl::Status SyncFolder(const fs::path& folder) {
  DAYBOOK_ASSIGN_OR_RETURN(const Descriptor opened, Descriptor::Open(folder, O_RDONLY | O_DIRECTORY));
  return opened.Sync();
}

absl::Status SyncFolders(const fs::path& folder) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    if (store::internal::IsLostAndFound(entry.path())) continue;
    if (entry.is_directory(error)) DAYBOOK_RETURN_IF_ERROR(SyncFolders(entry.path()));
  }
  if (error) return ErrorAt(folder, error.value());
  return SyncFolder(folder);
}

absl::StatusOr<std::shared_ptr<void>> LockFolder(const fs::path& folder, Sharing sharing) {
  DAYBOOK_ASSIGN_OR_RETURN(Descriptor opened, Descriptor::Open(folder, O_RDONLY | O_DIRECTORY));
  const int how = sharing == Sharing::kShared ? LOCK_SH : LOCK_EX;
  if (flock(opened.number(), how | LOCK_NB) == 0) return std::make_shared<Descriptor>(std::move(opened));
  if (errno == EWOULDBLOCK) return std::shared_ptr<void>();
  return ErrorAt(folder, errno);
}

}  // namespace daybook::tool
