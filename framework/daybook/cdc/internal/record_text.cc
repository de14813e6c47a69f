#include "daybook/cdc/internal/record_text.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::cdc::internal {
namespace {

constexpr std::size_t kReadBytes = std::size_t{256} * 1024;
constexpr std::size_t kBlanksMax = std::size_t{1024} * 1024;  // looked through for the first record
constexpr std::string_view kBlanks = " \t\r";
constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

std::string_view WithoutMark(std::string_view text) {
  if (text.substr(0, kByteOrderMark.size()) == kByteOrderMark) text.remove_prefix(kByteOrderMark.size());
  return text;
}

// Follows the brackets and strings of one JSON value.
class ValueEnd {
 public:
  // True with the value's last character.
  bool Take(char c) {
    if (in_string_) {
      if (escaped_) {
        escaped_ = false;
      } else if (c == '\\') {
        escaped_ = true;
      } else if (c == '"') {
        in_string_ = false;
      }
      return false;
    }
    if (c == '"') in_string_ = true;
    if (c == '{' || c == '[') ++depth_;
    if (c == '}' || c == ']') --depth_;
    return depth_ <= 0;
  }

 private:
  int depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<RecordText>> RecordText::Open(const std::string& path, Limits limits) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<FileBytes> file, FileBytes::Open(path));
  return std::unique_ptr<RecordText>(new RecordText(path, std::move(file), limits));
}

absl::Status RecordText::Damaged(std::string_view what) const {
  return absl::DataLossError(absl::StrCat(path_, " after line ", lines_, ": ", ToAbsl(what)));
}

absl::Status RecordText::Fill() {
  if (begin_ > 0) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  raw_.resize(kReadBytes);
  const absl::StatusOr<std::size_t> got = file_->Read(raw_);
  if (!got.ok()) return Damaged(ToStd(got.status().message()));
  at_end_ = *got < raw_.size();
  return Decode(std::string_view(raw_).substr(0, *got));
}

absl::Status RecordText::Decode(std::string_view raw) {
  if (encoding_ == Encoding::kUnknown) {
    const std::string_view mark = raw.substr(0, 2);
    // Without a mark too: JSON begins with an ASCII character.
    encoding_ = mark == "\xff\xfe" || (mark.size() == 2 && mark[0] != 0 && mark[1] == 0)   ? Encoding::kUtf16Little
                : mark == "\xfe\xff" || (mark.size() == 2 && mark[0] == 0 && mark[1] != 0) ? Encoding::kUtf16Big
                                                                                           : Encoding::kUtf8;
  }
  buffer_.resize(end_);
  if (encoding_ == Encoding::kUtf8) {
    buffer_.append(raw);
  } else {
    const std::endian order = encoding_ == Encoding::kUtf16Little ? std::endian::little : std::endian::big;
    const absl::StatusOr<std::string> text = daybook::internal::ConsumeUtf16(undecoded_.append(raw), order);
    if (!text.ok()) return Damaged(ToStd(text.status().message()));
    buffer_.append(*text);
  }
  end_ = buffer_.size();
  buffer_.resize(end_ + kRoomBehind);
  return absl::OkStatus();
}

// Lines, unless the first text that is no blank can only be the beginning of something longer.
absl::Status RecordText::FindLayout() {
  while (true) {
    const std::string_view unread = WithoutMark(std::string_view(buffer_).substr(begin_, end_ - begin_));
    const std::size_t first = unread.find_first_not_of(" \t\r\n");
    const std::size_t second = first == std::string_view::npos ? first : unread.find_first_not_of(kBlanks, first + 1);
    if (second != std::string_view::npos || at_end_ || unread.size() > kBlanksMax) {
      const bool is_array = first != std::string_view::npos && unread[first] == '[';
      const bool is_spread = second != std::string_view::npos && unread[first] == '{' && unread[second] == '\n';
      layout_ = is_array || is_spread ? Layout::kValues : Layout::kLines;
      if (layout_ == Layout::kValues) lines_ = 1;
      return absl::OkStatus();
    }
    DAYBOOK_RETURN_IF_ERROR(Fill());
  }
}

absl::StatusOr<bool> RecordText::Next(RecordPiece& piece) {
  if (layout_ == Layout::kUnknown) DAYBOOK_RETURN_IF_ERROR(FindLayout());
  piece = RecordPiece();
  return layout_ == Layout::kLines ? NextLine(piece) : NextValue(piece);
}

absl::StatusOr<bool> RecordText::NextLine(RecordPiece& piece) {
  std::size_t searched = 0;
  while (true) {
    const std::string_view unread = std::string_view(buffer_).substr(begin_, end_ - begin_);
    const std::size_t newline = unread.find('\n', searched);
    if (newline == std::string_view::npos && !at_end_) {
      searched = unread.size();
      if (searched > limits_.piece_bytes_max) {
        DAYBOOK_RETURN_IF_ERROR(SkipLongLine(piece));
        return true;
      }
      DAYBOOK_RETURN_IF_ERROR(Fill());
      continue;
    }
    if (unread.empty()) return false;
    piece.text = WithoutMark(unread.substr(0, newline));
    piece.line = ++lines_;
    piece.too_long = piece.text.size() > limits_.piece_bytes_max;
    begin_ += newline == std::string_view::npos ? unread.size() : newline + 1;
    return true;
  }
}

// Its head is put back in front of what is unread, so that the view has a place to live.
absl::Status RecordText::SkipLongLine(RecordPiece& piece) {
  const std::string head = buffer_.substr(begin_, std::min(end_ - begin_, limits_.head_bytes_max));
  std::size_t newline = std::string::npos;
  while (newline == std::string::npos && !at_end_) {
    begin_ = end_ = 0;
    DAYBOOK_RETURN_IF_ERROR(Fill());
    newline = std::string_view(buffer_).substr(0, end_).find('\n');
  }
  const std::size_t rest = newline == std::string::npos ? end_ : newline + 1;
  buffer_.replace(0, rest, head);
  begin_ = head.size();
  end_ = end_ - rest + head.size();
  piece.text = std::string_view(buffer_).substr(0, head.size());
  piece.line = ++lines_;
  piece.too_long = true;
  return absl::OkStatus();
}

// False at the end.
absl::StatusOr<bool> RecordText::SkipBetweenValues() {
  while (true) {
    for (; begin_ < end_; ++begin_) {
      const char c = buffer_[begin_];
      if (c == '\n') ++lines_;
      if (std::string_view(" \t\r\n,[]\xef\xbb\xbf").find(c) == std::string_view::npos) return true;
    }
    if (at_end_) return false;
    DAYBOOK_RETURN_IF_ERROR(Fill());
  }
}

absl::StatusOr<bool> RecordText::NextValue(RecordPiece& piece) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool more, SkipBetweenValues());
  if (!more) return false;
  piece.line = lines_;
  ValueEnd value;
  std::size_t size = 0;
  // A value that is no object ends with its line: it is no record either.
  const bool is_object = buffer_[begin_] == '{';
  for (bool ended = false; !ended;) {
    if (begin_ + size == end_) {
      if (at_end_) break;
      if (size > limits_.piece_bytes_max) {
        return Damaged(absl::StrCat("a record is longer than ", limits_.piece_bytes_max,
                                    " bytes, or its brackets do not match. Save one record per line"));
      }
      DAYBOOK_RETURN_IF_ERROR(Fill());
      continue;
    }
    const char c = buffer_[begin_ + size];
    if (!is_object && c == '\n') break;
    if (c == '\n') ++lines_;
    ++size;
    ended = is_object && value.Take(c);
  }
  piece.text = std::string_view(buffer_).substr(begin_, size);
  piece.too_long = size > limits_.piece_bytes_max;
  begin_ += size;
  return true;
}

}  // namespace daybook::cdc::internal
