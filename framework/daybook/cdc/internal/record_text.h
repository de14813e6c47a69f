#ifndef DAYBOOK_CDC_INTERNAL_RECORD_TEXT_H_
#define DAYBOOK_CDC_INTERNAL_RECORD_TEXT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/cdc/internal/file_bytes.h"

namespace daybook::cdc::internal {

// The text of one record in a file.
struct RecordPiece {
  std::string_view text;   // valid until the next call; room_behind bytes after it may be read
  std::uint64_t line = 0;  // where it begins, from 1
  bool too_long = false;   // `text` is only its beginning
};

// Splits a file into the texts of its records: one a line or, if the file begins with a JSON array or with an object
// over several lines, one a JSON value. The file is plain or gzip, in UTF-8 or UTF-16, with or without a byte order
// mark.
//
// Thread safety: one thread. Memory: the longest record.
class RecordText {
 public:
  static constexpr std::size_t kRoomBehind = 64;

  struct Limits {
    std::size_t piece_bytes_max = 0;
    std::size_t head_bytes_max = 0;  // of a record that is too long, so much is given
  };

  // kNotFound or kPermissionDenied with the path.
  static absl::StatusOr<std::unique_ptr<RecordText>> Open(const std::string& path, Limits limits);
  RecordText(const RecordText&) = delete;
  RecordText& operator=(const RecordText&) = delete;

  // False at the end. kDataLoss: the file is damaged, with the place.
  absl::StatusOr<bool> Next(RecordPiece& piece);

  std::uint64_t lines() const { return lines_; }  // read so far
  std::uint64_t bytes_read() const { return file_->offset(); }

 private:
  enum class Encoding { kUnknown, kUtf8, kUtf16Little, kUtf16Big };
  enum class Layout { kUnknown, kLines, kValues };

  RecordText(std::string path, std::unique_ptr<FileBytes> file, Limits limits)
      : path_(std::move(path)), file_(std::move(file)), limits_(limits) {}

  absl::Status Fill();
  absl::Status Decode(std::string_view raw);
  absl::Status FindLayout();
  absl::StatusOr<bool> NextLine(RecordPiece& piece);
  absl::StatusOr<bool> NextValue(RecordPiece& piece);
  absl::StatusOr<bool> SkipBetweenValues();
  absl::Status SkipLongLine(RecordPiece& piece);
  absl::Status Damaged(std::string_view what) const;

  const std::string path_;
  const std::unique_ptr<FileBytes> file_;
  const Limits limits_;
  Encoding encoding_ = Encoding::kUnknown;
  Layout layout_ = Layout::kUnknown;
  std::string raw_;        // as read, where it has to be decoded
  std::string undecoded_;  // half a character of UTF-16
  std::string buffer_;     // [begin_, end_) is unread
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  bool at_end_ = false;
  std::uint64_t lines_ = 0;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_RECORD_TEXT_H_
