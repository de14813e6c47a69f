#include "daybook/cluster/internal/copied_files.h"

#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kTellEvery = absl::Seconds(5);

}  // namespace

absl::Status CopiedFiles::Take(const forwarding::FolderPiece& piece) {
  if (piece.path != path_) DAYBOOK_RETURN_IF_ERROR(Begin(piece.path));
  file_.write(piece.bytes.data(), static_cast<std::streamsize>(piece.bytes.size()));
  bytes_ += piece.bytes.size();
  Tell(piece.folder_bytes);
  return Check();
}

absl::Status CopiedFiles::End() {
  file_.close();
  return Check();
}

absl::Status CopiedFiles::Begin(std::string_view path) {
  if (file_.is_open()) DAYBOOK_RETURN_IF_ERROR(End());
  path_ = path;
  const std::filesystem::path inside = std::filesystem::path(path_).lexically_normal();
  if (inside.empty() || inside.is_absolute() || *inside.begin() == "..") {
    return absl::DataLossError(absl::StrCat("the copy has a file outside its folder: ", path_));
  }
  std::error_code error;
  store::internal::CreatePrivateFolders((folder_ / inside).parent_path(), error);
  if (error) return absl::UnavailableError(absl::StrCat((folder_ / inside).string(), ": ", error.message()));
  file_.open(folder_ / inside, std::ios::binary | std::ios::trunc);
  return Check();
}

void CopiedFiles::Tell(std::uint64_t of) {
  const absl::Duration now = MonotonicNow();
  if (now < tell_at_) return;
  tell_at_ = now + kTellEvery;
  Log(LogLevel::kInfo, "copying the data of another instance",
      {{"bytes", static_cast<std::int64_t>(bytes_)}, {"of", static_cast<std::int64_t>(of)}});
}

absl::Status CopiedFiles::Check() const {
  if (file_) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat((folder_ / path_).string(), " cannot be written: is the disk full?"));
}

}  // namespace daybook::cluster::internal
