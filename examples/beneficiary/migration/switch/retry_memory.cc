#include "beneficiary/migration/switch/retry_memory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "beneficiary/migration/switch/internal/files.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching {

namespace {

// "retries 1 2023-11-14T22:13:20.000000Z", then for each key a line feed, its hash in hexadecimal, and b or d. The line
// feed comes first, so that a line that was cut off spoils no other.
constexpr char kHead[] = "retries 1 ";
constexpr std::size_t kKeyDigits = 32;

std::string EntryOf(const std::array<std::uint8_t, 16>& key, Side side) {
  const std::string digits = daybook::ToHex({reinterpret_cast<const char*>(key.data()), key.size()});
  return absl::StrCat("\n", digits, side == Side::kBos ? "b" : "d");
}

absl::Status DamagedRetries(const std::string& path, std::size_t line) {
  return absl::DataLossError(absl::StrCat(path, " is damaged in line ", line,
                                          ": correct it, or move it aside and keep it. Without it, retries of earlier "
                                          "writes go where their client's writes go, and may be executed twice"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<RetryMemory>> RetryMemory::Open(const std::string& directory,
                                                               const daybook::Clock& clock, Limits limits) {
  std::unique_ptr<RetryMemory> memory(new RetryMemory(directory + "/retries", clock, limits));
  DAYBOOK_ASSIGN_OR_RETURN(Part old_part, memory->Read(memory->path_ + ".old"));
  DAYBOOK_ASSIGN_OR_RETURN(Part new_part, memory->Read(memory->path_));
  absl::MutexLock lock(&memory->mu_);
  memory->old_ = std::move(old_part);
  memory->new_ = std::move(new_part);
  DAYBOOK_RETURN_IF_ERROR(memory->OpenFile());
  return memory;
}

RetryMemory::~RetryMemory() {
  absl::MutexLock lock(&mu_);
  if (file_ >= 0) close(file_);
}

absl::StatusOr<RetryMemory::Part> RetryMemory::Read(const std::string& path) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text, internal::ReadFile(path));
  Part part{clock_.Now(), {}};
  if (!text || text->empty()) return part;
  const std::vector<absl::string_view> lines = absl::StrSplit(*text, '\n');
  absl::string_view since = lines.front();
  const bool is_known = absl::ConsumePrefix(&since, kHead);
  const absl::StatusOr<daybook::Timestamp> time = daybook::ParseTimestamp(daybook::ToStd(since));
  if (!is_known || !time.ok()) return DamagedRetries(path, 1);
  part.since = *time;
  for (std::size_t i = 1; i < lines.size(); ++i) {
    const absl::string_view line = lines[i];
    const std::size_t digits = std::min(line.find_first_not_of("0123456789abcdef"), line.size());
    // A crash cuts a line off before its write is sent. After a power failure, zeros can follow the cut.
    const bool is_cut_off = digits <= kKeyDigits && line.find_first_not_of('\0', digits) == line.npos;
    if (is_cut_off) continue;
    const bool is_whole = digits == kKeyDigits + 1 && (line[kKeyDigits] == 'b' || line[kKeyDigits] == 'd');
    if (!is_whole || line.find_first_not_of('\0', digits) != line.npos) return DamagedRetries(path, i + 1);
    Key key = {};
    for (std::size_t at = 0; at < key.size(); ++at) std::from_chars(&line[2 * at], &line[2 * at + 2], key[at], 16);
    part.sides.emplace(key, line[kKeyDigits] == 'b' ? Side::kBos : Side::kDaybook);
  }
  return part;
}

absl::Status RetryMemory::OpenFile() {
  if (file_ >= 0) close(file_);
  file_ = open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
  if (file_ < 0) return internal::SystemError("open", path_);
  if (lseek(file_, 0, SEEK_END) > 0) return absl::OkStatus();
  absl::Status begun = internal::WriteAll(file_, absl::StrCat(kHead, daybook::FormatTimestamp(new_.since)), path_);
  if (!begun.ok()) {
    close(file_);
    file_ = -1;
  }
  return begun;
}

absl::Status RetryMemory::Add(const Key& key, Side side) {
  const daybook::Timestamp now = clock_.Now();
  const bool is_over = now.micros() - new_.since.micros() >= absl::ToInt64Microseconds(limits_.kept);
  absl::Status begun;
  if (!new_.sides.empty() && (is_over || new_.sides.size() >= limits_.keys_max)) {
    old_ = std::exchange(new_, Part{now, {}});
    const bool renamed = rename(path_.c_str(), (path_ + ".old").c_str()) == 0;
    begun = renamed ? OpenFile() : internal::SystemError("rename", path_);
  }
  new_.sides.emplace(key, side);
  DAYBOOK_RETURN_IF_ERROR(begun);
  if (file_ < 0) DAYBOOK_RETURN_IF_ERROR(OpenFile());
  return internal::WriteAll(file_, EntryOf(key, side), path_);
}

Side RetryMemory::SideOf(std::string_view attempt, Side side) {
  const Key key = daybook::Hash128(attempt);
  absl::MutexLock lock(&mu_);
  for (const Part* part : {&new_, &old_}) {
    if (const auto found = part->sides.find(key); found != part->sides.end()) return found->second;
  }
  const absl::Status stored = Add(key, side);
  const absl::Duration now = clock_.Monotonic();
  const auto news = stored.ok() ? outage_.End(now) : outage_.Add(std::string(stored.message()), now);
  if (news) {
    daybook::Log(stored.ok() ? daybook::LogLevel::kInfo : daybook::LogLevel::kError,
                 stored.ok() ? "idempotency keys are stored again"
                             : "idempotency keys cannot be stored: after a restart, a retry may be executed twice",
                 {{"error", news->cause}});
  }
  return side;
}

}  // namespace beneficiary::switching
