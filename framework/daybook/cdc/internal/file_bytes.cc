#include "daybook/cdc/internal/file_bytes.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"

namespace daybook::cdc::internal {
namespace {

constexpr std::size_t kLoadBytes = std::size_t{256} * 1024;
constexpr int kGzipWindowBits = MAX_WBITS + 16;

}  // namespace

absl::StatusOr<std::unique_ptr<FileBytes>> FileBytes::Open(const std::string& path) {
  struct stat info = {};
  if (::stat(path.c_str(), &info) != 0) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", path));
  if (S_ISDIR(info.st_mode)) return absl::InvalidArgumentError(absl::StrCat(path, " is a directory"));
  std::FILE* const file = std::fopen(path.c_str(), "rbe");
  if (file == nullptr) return absl::ErrnoToStatus(errno, absl::StrCat("cannot open ", path));
  std::unique_ptr<FileBytes> bytes(new FileBytes(file));
  if (inflateInit2(&bytes->stream_, kGzipWindowBits) != Z_OK) {
    return absl::ErrnoToStatus(ENOMEM, absl::StrCat("cannot open ", path));
  }
  return bytes;
}

FileBytes::~FileBytes() {
  inflateEnd(&stream_);
  [[maybe_unused]] const int closed = std::fclose(file_);  // nothing was written
}

absl::StatusOr<std::size_t> FileBytes::Read(std::span<char> out) {
  stream_.next_out = reinterpret_cast<Bytef*>(out.data());
  stream_.avail_out = static_cast<uInt>(out.size());
  while (stream_.avail_out > 0 && state_ != State::kEnd) {
    if (stream_.avail_in < 2) DAYBOOK_RETURN_IF_ERROR(Load());  // gzip's magic number has two bytes
    DAYBOOK_RETURN_IF_ERROR(Advance());
  }
  return out.size() - stream_.avail_out;
}

absl::Status FileBytes::Load() {
  input_.erase(0, input_.size() - stream_.avail_in);
  const std::size_t kept = input_.size();
  input_.resize(kLoadBytes);
  const std::size_t got = std::fread(input_.data() + kept, 1, kLoadBytes - kept, file_);
  input_.resize(kept + got);
  bytes_loaded_ += got;
  stream_.next_in = reinterpret_cast<Bytef*>(input_.data());
  stream_.avail_in = static_cast<uInt>(input_.size());
  return std::ferror(file_) == 0 ? absl::OkStatus() : absl::DataLossError(std::generic_category().message(errno));
}

absl::Status FileBytes::Advance() {
  if (state_ == State::kInMember) return Inflate();
  if (state_ == State::kPlain) {
    const uInt size = std::min(stream_.avail_in, stream_.avail_out);
    stream_.next_out = std::copy_n(stream_.next_in, size, stream_.next_out);
    stream_.next_in += size;
    stream_.avail_in -= size;
    stream_.avail_out -= size;
    if (size == 0) state_ = State::kEnd;
  } else if (stream_.avail_in >= 2 && stream_.next_in[0] == 0x1f && stream_.next_in[1] == 0x8b) {
    inflateReset(&stream_);
    state_ = State::kInMember;
  } else {
    state_ = state_ == State::kStart ? State::kPlain : State::kEnd;  // gzip also ignores padding after the last member
  }
  return absl::OkStatus();
}

absl::Status FileBytes::Inflate() {
  const int code = inflate(&stream_, Z_NO_FLUSH);
  if (code == Z_STREAM_END) state_ = State::kAfterMember;
  if (code == Z_OK || code == Z_STREAM_END) return absl::OkStatus();
  if (code == Z_BUF_ERROR) return absl::DataLossError("the gzip stream ends too early");
  return absl::DataLossError(stream_.msg != nullptr ? stream_.msg : zError(code));
}

}  // namespace daybook::cdc::internal
