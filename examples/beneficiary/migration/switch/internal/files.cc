#include "beneficiary/migration/switch/internal/files.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching::internal {

absl::Status SystemError(std::string_view step, const std::string& path) {
  const std::string why = std::generic_category().message(errno);
  return absl::UnavailableError(absl::StrCat(daybook::ToAbsl(step), " ", path, ": ", why));
}

absl::Status WriteAll(int file, std::string_view bytes, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t size = write(file, bytes.data(), bytes.size());
    if (size < 0 && errno != EINTR) return SystemError("write", path);
    if (size > 0) bytes.remove_prefix(static_cast<std::size_t>(size));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string>> ReadFile(const std::string& path) {
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0 && errno == ENOENT) return std::optional<std::string>();
  if (file < 0) return SystemError("open", path);
  const absl::Cleanup closing = [file] { close(file); };
  std::string text;
  std::array<char, 16 << 10> bytes;
  while (true) {
    const ssize_t size = read(file, bytes.data(), bytes.size());
    if (size == 0) return std::optional<std::string>(std::move(text));
    if (size < 0 && errno != EINTR) return SystemError("read", path);
    if (size > 0) text.append(bytes.data(), static_cast<std::size_t>(size));
  }
}

}  // namespace beneficiary::switching::internal
