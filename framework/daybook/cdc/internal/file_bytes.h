#ifndef DAYBOOK_CDC_INTERNAL_FILE_BYTES_H_
#define DAYBOOK_CDC_INTERNAL_FILE_BYTES_H_

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/base/internal/inflater.h"

namespace daybook::cdc::internal {

// Reads the content of a plain or gzip file. It avoids gzread, which in zlib 1.3.2 mistakes some damage for the end
// of the file.
//
// Thread safety: one thread.
class FileBytes {
 public:
  // kNotFound or kPermissionDenied with the path.
  static absl::StatusOr<std::unique_ptr<FileBytes>> Open(const std::string& path);
  ~FileBytes();
  FileBytes(const FileBytes&) = delete;
  FileBytes& operator=(const FileBytes&) = delete;

  // Fills `out`, and returns the number of bytes, which is smaller only at the end. kDataLoss: the file is damaged or
  // unreadable.
  absl::StatusOr<std::size_t> Read(std::span<char> out);

  // The bytes of the file that have been consumed.
  std::uint64_t offset() const { return bytes_loaded_ - unread_.size(); }

 private:
  enum class State { kStart, kPlain, kInMember, kAfterMember, kEnd };

  explicit FileBytes(std::FILE* file) : file_(file) {}

  absl::Status Load();
  absl::Status Advance(std::span<char>& out);

  std::FILE* const file_;
  daybook::internal::Inflater inflater_{daybook::internal::Inflater::Format::kGzip};
  std::string input_;
  std::string_view unread_;  // the end of input_
  std::uint64_t bytes_loaded_ = 0;
  State state_ = State::kStart;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_FILE_BYTES_H_
