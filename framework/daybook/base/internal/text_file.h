#ifndef DAYBOOK_BASE_INTERNAL_TEXT_FILE_H_
#define DAYBOOK_BASE_INTERNAL_TEXT_FILE_H_

#include <bit>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

// Reads and replaces small files, such as settings, certificates and the records of a data directory.
namespace daybook::internal {

inline constexpr std::size_t kTextFileBytesMax = std::size_t{4} << 20;

// Returns the file's text with LF line ends and without a byte order mark. UTF-16 is converted to UTF-8; other bytes
// are kept, because paths need not be UTF-8.
//
// Errors, each starting with `path`: kNotFound or kPermissionDenied if the file cannot be read; kInvalidArgument if it
// is larger than kTextFileBytesMax, or is not text.
absl::StatusOr<std::string> ReadTextFile(const std::string& path);

// Removes the complete characters of UTF-16 from `bytes`, and returns them as UTF-8. kInvalidArgument: a surrogate has
// no partner.
absl::StatusOr<std::string> ConsumeUtf16(std::string& bytes, std::endian order);

// Opens `path` with the flags of open(2). With empty `bytes`, it only syncs, as a folder needs. Sets errno if it fails.
bool WriteAndSync(const std::string& path, int flags, std::string_view bytes);

// Replaces or creates a file atomically, through `path` + ".new". When this returns, the file and its name are durable.
// Only its owner can read it. Errors start with `path`.
absl::Status ReplaceFile(const std::string& path, std::string_view bytes);

// Strip white space, including no-break and zero-width spaces.
std::string_view StripLeadingBlanks(std::string_view text);
std::string_view StripTrailingBlanks(std::string_view text);
std::string_view StripBlanks(std::string_view text);

// kInvalidArgument, starting with `place`, if `value` is not UTF-8 or starts with a typographic quote. Taken literally,
// it would differ from what its author sees.
absl::Status CheckTypedValue(std::string_view value, const std::string& place);

inline bool StartsWithQuote(std::string_view text) { return text.starts_with('"') || text.starts_with('\''); }

// Returns what is between the quotes if `text` is one quoted value, optionally followed by a comment. There are no
// escape sequences: the value ends at the first closing quote that only a comment follows.
std::optional<std::string_view> Unquote(std::string_view text);

// Removes a comment, which starts with a '#' at the start of `text` or after a blank.
std::string_view WithoutComment(std::string_view text);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_TEXT_FILE_H_
