#include "daybook/base/internal/text_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/locale/encoding_utf.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::internal {
namespace {

constexpr std::string_view kUtf8Mark = "\uFEFF";
constexpr std::array<std::string_view, 12> kBlanks = {" ",      "\t",     "\n",     "\r",     "\f",     "\v",
                                                      "\u00A0", "\u2007", "\u200B", "\u202F", "\u3000", kUtf8Mark};

// The length of the blank at the end of `text`, or 0.
std::size_t TrailingBlank(std::string_view text) {
  for (const std::string_view blank : kBlanks) {
    if (text.ends_with(blank)) return blank.size();
  }
  return 0;
}

std::size_t LeadingBlank(std::string_view text) {
  for (const std::string_view blank : kBlanks) {
    if (text.starts_with(blank)) return blank.size();
  }
  return 0;
}

}  // namespace

absl::StatusOr<std::string> ReadTextFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text;
  for (std::array<char, 4096> block{}; file && text.size() <= kTextFileBytesMax;) {
    file.read(block.data(), block.size());
    text.append(block.data(), static_cast<std::size_t>(file.gcount()));
  }
  if (text.size() > kTextFileBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": is larger than ", kTextFileBytesMax >> 20, " MiB; check that it is the right file"));
  }
  if (!file.eof()) {
    const int error = errno;
    return absl::Status(error == EACCES ? absl::StatusCode::kPermissionDenied : absl::StatusCode::kNotFound,
                        absl::StrCat(path, ": cannot be read: ", std::strerror(error)));
  }
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) {
    const auto converted = ConsumeUtf16(text, text.front() == '\xFF' ? std::endian::little : std::endian::big);
    if (!converted.ok()) return Annotate(converted.status(), path);
    text = *converted;
  }
  if (text.starts_with(kUtf8Mark)) text.erase(0, kUtf8Mark.size());
  text = absl::StrReplaceAll(text, {{"\r\n", "\n"}, {"\r", "\n"}});
  if (const auto zero = std::find(text.begin(), text.end(), '\0'); zero != text.end()) {
    return absl::InvalidArgumentError(absl::StrCat(path, ":", 1 + std::count(text.begin(), zero, '\n'),
                                                   ": contains a NUL byte; save the file as UTF-8 text"));
  }
  return text;
}

absl::StatusOr<std::string> ConsumeUtf16(std::string& bytes, std::endian order) {
  std::u16string units(bytes.size() / 2, u'\0');
  std::memcpy(units.data(), bytes.data(), units.size() * 2);
  if (order != std::endian::native) {
    for (char16_t& unit : units) unit = std::byteswap(unit);
  }
  if (!units.empty() && units.back() >= 0xD800 && units.back() < 0xDC00) units.pop_back();  // the first of a pair
  bytes.erase(0, units.size() * 2);
  try {
    return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {
    return absl::InvalidArgumentError("is not valid UTF-16; save the file as UTF-8 text");
  }
}

bool WriteAndSync(const std::string& path, int flags, std::string_view bytes) {
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
  if (descriptor < 0) return false;
  const absl::Cleanup close = [descriptor] { ::close(descriptor); };
  while (!bytes.empty()) {
    const ssize_t written = ::write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return false;
    bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(written, 0)));
  }
  return ::fsync(descriptor) == 0;
}

absl::Status ReplaceFile(const std::string& path, std::string_view bytes) {
  const std::string temporary = path + ".new";
  const std::string folder = std::filesystem::path(path).parent_path() / ".";
  if (WriteAndSync(temporary, O_WRONLY | O_CREAT | O_TRUNC, bytes) &&
      std::rename(temporary.c_str(), path.c_str()) == 0 && WriteAndSync(folder, O_RDONLY | O_DIRECTORY, "")) {
    return absl::OkStatus();
  }
  return WithErrno(absl::ErrnoToStatus(errno, path + " cannot be written"), errno);
}

std::string_view StripLeadingBlanks(std::string_view text) {
  while (const std::size_t size = LeadingBlank(text)) text.remove_prefix(size);
  return text;
}

std::string_view StripTrailingBlanks(std::string_view text) {
  while (const std::size_t size = TrailingBlank(text)) text.remove_suffix(size);
  return text;
}

std::string_view StripBlanks(std::string_view text) { return StripTrailingBlanks(StripLeadingBlanks(text)); }

absl::Status CheckTypedValue(std::string_view value, const std::string& place) {
  if (!IsValidUtf8(value)) return absl::InvalidArgumentError(place + ": is not UTF-8; save the file as UTF-8 text");
  if (!value.starts_with("\u201C") && !value.starts_with("\u2018")) return absl::OkStatus();
  return absl::InvalidArgumentError(place + ": starts with a typographic quote; put the value in straight quotes");
}

std::optional<std::string_view> Unquote(std::string_view text) {
  if (!StartsWithQuote(text)) return std::nullopt;
  for (auto end = text.find(text.front(), 1); end != std::string_view::npos; end = text.find(text.front(), end + 1)) {
    const std::string_view rest = StripLeadingBlanks(text.substr(end + 1));
    if (rest.empty() || rest.starts_with('#')) return text.substr(1, end - 1);
  }
  return std::nullopt;
}

std::string_view WithoutComment(std::string_view text) {
  for (auto at = text.find('#'); at != std::string_view::npos; at = text.find('#', at + 1)) {
    const std::string_view before = StripTrailingBlanks(text.substr(0, at));
    if (at == 0 || before.size() < at) return before;
  }
  return text;
}

}  // namespace daybook::internal
