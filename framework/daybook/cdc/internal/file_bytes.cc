#include "daybook/cdc/internal/file_bytes.h"

#include <sys/stat.h>

#include <cerrno>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"

namespace daybook::cdc::internal {
namespace {

constexpr std::size_t kLoadBytes = std::size_t{256} * 1024;

}  // namespace

absl::StatusOr<std::unique_ptr<FileBytes>> FileBytes::Open(const std::string& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", path));
  if (S_ISDIR(info.st_mode)) return absl::InvalidArgumentError(absl::StrCat(path, " is a directory"));
  std::FILE* const file = std::fopen(path.c_str(), "rbe");
  if (file == nullptr) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", path));
  return std::unique_ptr<FileBytes>(new FileBytes(file));
}

FileBytes::~FileBytes() {
  [[maybe_unused]] const int closed = std::fclose(file_);  // nothing was written
}

absl::StatusOr<std::size_t> FileBytes::Read(std::span<char> out) {
  const std::size_t wanted = out.size();
  while (!out.empty() && state_ != State::kEnd) {
    if (unread_.size() < 2) DAYBOOK_RETURN_IF_ERROR(Load());  // gzip's magic number has two bytes
    DAYBOOK_RETURN_IF_ERROR(Advance(out));
  }
  return wanted - out.size();
}

absl::Status FileBytes::Load() {
  input_.erase(0, input_.size() - unread_.size());
  const std::size_t kept = input_.size();
  input_.resize(kLoadBytes);
  const std::size_t got = std::fread(input_.data() + kept, 1, kLoadBytes - kept, file_);
  input_.resize(kept + got);
  bytes_loaded_ += got;
  unread_ = input_;
  return std::ferror(file_) == 0 ? absl::OkStatus() : absl::DataLossError(std::generic_category().message(errno));
}

absl::Status FileBytes::Advance(std::span<char>& out) {
  if (state_ == State::kInMember) {
    if (unread_.empty()) return absl::DataLossError("the gzip stream ends too early");
    DAYBOOK_RETURN_IF_ERROR(inflater_.Read(unread_, out));
    if (inflater_.has_ended()) state_ = State::kAfterMember;
  } else if (state_ == State::kPlain) {
    const std::size_t size = unread_.copy(out.data(), out.size());
    unread_.remove_prefix(size);
    out = out.subspan(size);
    if (size == 0) state_ = State::kEnd;
  } else if (unread_.starts_with("\x1f\x8b")) {
    inflater_.Reset();
    state_ = State::kInMember;
  } else {
    state_ = state_ == State::kStart ? State::kPlain : State::kEnd;  // gzip also ignores padding after the last member
  }
  return absl::OkStatus();
}

}  // namespace daybook::cdc::internal
