#ifndef DAYBOOK_CDC_INTERNAL_FILE_BYTES_H_
#define DAYBOOK_CDC_INTERNAL_FILE_BYTES_H_

#include <zlib.h>

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <span>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace daybook::cdc::internal {

// Reads the content of a plain or gzip file. It calls inflate itself, because gzread in zlib 1.3.2 mistakes some damage
// for the end of the file.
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
  std::uint64_t offset() const { return bytes_loaded_ - stream_.avail_in; }

 private:
  enum class State { kStart, kPlain, kInMember, kAfterMember, kEnd };

  explicit FileBytes(std::FILE* file) : file_(file) {}

  absl::Status Load();
  absl::Status Advance();
  absl::Status Inflate();

  std::FILE* const file_;
  z_stream stream_ = {};  // its input is the unread part of input_
  std::string input_;
  std::uint64_t bytes_loaded_ = 0;
  State state_ = State::kStart;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_FILE_BYTES_H_
