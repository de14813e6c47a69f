#include "daybook/store/internal/register_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/core/stream_id.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"

namespace daybook::store::internal {
namespace {

// Ends a line that a crash or a full disk may have cut. Its entry is then appended again.
constexpr const char* kAfterCutLine = " #incomplete";

absl::Status RegisterError(const std::string& path, std::string_view action) {
  return absl::FailedPreconditionError(absl::StrCat(
      "cannot ", ToAbsl(action), " the erasure register ", path, ": ", std::generic_category().message(errno),
      ". It must be a regular file that the service's user may read and write"));
}

std::optional<RegisterEntry> ParseEntry(std::string_view line) {
  const std::size_t tab = line.find('\t');
  if (tab == std::string_view::npos || !StreamId::Parse(line.substr(0, tab))) return std::nullopt;
  const absl::StatusOr<Timestamp> time = ParseTimestamp(daybook::internal::StripBlanks(line.substr(tab + 1)));
  if (!time.ok()) return std::nullopt;
  return RegisterEntry{std::string(line.substr(0, tab)), time->micros()};
}

std::vector<std::filesystem::path> RegistersBelow(const std::filesystem::path& folder,
                                                  absl::FunctionRef<bool(const std::filesystem::path&)> is_wanted) {
  std::vector<std::filesystem::path> registers;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const std::filesystem::path file = entry->path() / kRegisterFile;
    if (std::error_code unreadable; std::filesystem::exists(file, unreadable) && is_wanted(entry->path()))
      registers.push_back(file);
  }
  return registers;
}

}  // namespace

absl::StatusOr<std::vector<RegisterEntry>> ReadRegister(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return errno == ENOENT ? absl::NotFoundError(path) : RegisterError(path, "read");
  std::vector<RegisterEntry> entries;
  std::string text;
  for (std::uint64_t number = 1; std::getline(file, text); ++number) {
    absl::string_view line = absl::StripSuffix(absl::StripPrefix(text, "\xEF\xBB\xBF"), "\r");
    const bool may_be_cut = absl::ConsumeSuffix(&line, kAfterCutLine) || file.eof();
    const std::string_view content = daybook::internal::StripLeadingBlanks(ToStd(line));
    if (std::optional<RegisterEntry> entry = ParseEntry(content)) {
      entries.push_back(*std::move(entry));
    } else if (content.empty() || content.starts_with('#')) {
      continue;
    } else if (may_be_cut) {
      Log(LogLevel::kWarning, "an incomplete line of the erasure register is ignored",
          {{"file", path}, {"line", static_cast<std::int64_t>(number)}});
    } else {
      return absl::FailedPreconditionError(
          absl::StrCat(path, ":", number,
                       ": a line of the erasure register must be a stream, a tab and a time, in UTF-8. "
                       "Correct the line, or restore the file"));
    }
  }
  if (file.bad()) return RegisterError(path, "read");
  return entries;
}

absl::Status CreateRegister(const std::string& path) {
  std::error_code ignored;
  const std::string folder = std::filesystem::absolute(path, ignored).parent_path();
  const bool is_created = daybook::internal::WriteAndSync(path, O_WRONLY | O_CREAT, "") &&
                          daybook::internal::WriteAndSync(folder, O_RDONLY | O_DIRECTORY, "");
  return is_created ? absl::OkStatus() : RegisterError(path, "create");
}

absl::Status AppendToRegister(const std::string& path, const std::vector<RegisterEntry>& entries) {
  const int file = ::open(path.c_str(), O_RDWR | O_APPEND | O_CLOEXEC);
  if (file < 0) return RegisterError(path, "write to");
  const absl::Cleanup close = [file] { ::close(file); };
  if (entries.empty()) return absl::OkStatus();
  char last = '\n';
  const off_t size = ::lseek(file, 0, SEEK_END);
  if (size > 0 && ::pread(file, &last, 1, size - 1) != 1) return RegisterError(path, "read");
  std::string text = last == '\n' ? "" : absl::StrCat(kAfterCutLine, "\n");
  for (const RegisterEntry& entry : entries) {
    absl::StrAppend(&text, entry.stream, "\t", FormatTimestamp(Timestamp::FromMicros(entry.recorded_at_us)), "\n");
  }
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t written = ::write(file, rest.data(), rest.size());
    if (written < 0 && errno != EINTR) return RegisterError(path, "write to");
    rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(written, 0)));
  }
  return ::fsync(file) == 0 ? absl::OkStatus() : RegisterError(path, "sync");
}

absl::Status MergeIntoRegister(const std::string& path, std::vector<RegisterEntry> entries) {
  DAYBOOK_RETURN_IF_ERROR(CreateRegister(path));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<RegisterEntry> present, ReadRegisters({path}));
  std::ranges::sort(entries);
  entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
  std::vector<RegisterEntry> missing;
  std::ranges::set_difference(entries, present, std::back_inserter(missing));
  return AppendToRegister(path, missing);
}

absl::Status CopyOwnRegister(const std::filesystem::path& from, const std::filesystem::path& to) {
  absl::StatusOr<std::vector<RegisterEntry>> entries = ReadRegister(from / kRegisterFile);
  if (absl::IsNotFound(entries.status())) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(entries.status());
  return MergeIntoRegister(to / kRegisterFile, *std::move(entries));
}

std::uint64_t IdentityIn(const std::filesystem::path& directory) {
  return ReadHistoryFile(directory).value_or(HistoryFile()).identity;
}

std::vector<std::filesystem::path> RegistersOf(const std::filesystem::path& directory) {
  std::error_code error;
  const auto is_backup = [&](const std::filesystem::path& one) { return exists(one / kBackupList, error); };
  if (!is_backup(directory)) {
    if (exists(directory / kRegisterFile, error)) return {directory / kRegisterFile};
    return {};
  }
  const std::uint64_t identity = IdentityIn(directory);
  return RegistersBelow(canonical(directory, error).parent_path(), [&](const std::filesystem::path& other) {
    return is_backup(other) && (identity == 0 || IdentityIn(other) == 0 || IdentityIn(other) == identity);
  });
}

std::vector<std::filesystem::path> RegistersBeside(const std::filesystem::path& directory,
                                                   const std::filesystem::path& data) {
  const std::uint64_t identity = IdentityIn(data);
  return RegistersBelow(directory.parent_path(), [&](const std::filesystem::path& other) {
    return identity != 0 && IdentityIn(other) == identity;
  });
}

absl::StatusOr<std::vector<RegisterEntry>> ReadRegisters(const std::vector<std::filesystem::path>& paths) {
  std::set<RegisterEntry> all;
  for (const std::filesystem::path& path : paths) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<RegisterEntry> entries, ReadRegister(path));
    all.insert(entries.begin(), entries.end());
  }
  return std::vector<RegisterEntry>(all.begin(), all.end());
}

}  // namespace daybook::store::internal
