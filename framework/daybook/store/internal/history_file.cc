#include "daybook/store/internal/history_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::store::internal {
namespace {

constexpr std::string_view kHistoryHeading = "daybook history ";
constexpr std::string_view kHistoryFormat = "1";

std::string HistoryPath(const std::string& directory) { return absl::StrCat(directory, "/", ToAbsl(kHistoryFile)); }

bool ReadHistoryLine(const std::string& line, HistoryFile& file) {
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  if (line == "starts-timeline") return file.starts_timeline = true;
  if (words.size() == 2 && (words[0] == "timeline" || words[0] == "identity")) {
    std::uint64_t& id = words[0] == "timeline" ? file.timeline : file.identity;
    id = ParseTimeline(words[1]).value_or(0);
    return id != 0;
  }
  if (words.size() != 4 || words[0] != "log" || words[1] != absl::StrCat(file.logs.size())) return false;
  const std::optional<LogMark> end = LogMark::Parse(words[2]);
  std::uint64_t epoch = 0;
  if (!end || !absl::SimpleAtoi(words[3], &epoch)) return false;
  file.logs.push_back({*end, WriterEpoch(epoch)});
  return true;
}

// With empty `bytes`, it only syncs, as a folder needs. Sets errno if it fails.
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

// Why the logs may have lost acknowledged events; empty if they have not.
absl::StatusOr<std::string> FindLoss(const HistoryFile& file, std::uint64_t identity,
                                     const std::vector<ClaimedLog>& logs) {
  if (file.starts_timeline) return "the directory was restored or promoted";
  if (file.identity != 0 && file.identity != identity) return "the log was deleted or replaced";
  if (!file.logs.empty() && file.logs.size() != logs.size()) {
    return absl::StrCat("the directory had ", file.logs.size(), " partitions, and now has ", logs.size());
  }
  for (std::size_t i = 0; i < file.logs.size(); ++i) {
    const HistoryFile::Log& recorded = file.logs[i];
    DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage, LineageOf(*logs[i].store, recorded.end));
    DAYBOOK_ASSIGN_OR_RETURN(const Timelines timelines, ReadTimelines(*logs[i].store));
    if (lineage == Lineage::kContinues && logs[i].epoch > recorded.epoch && timelines.current() == file.timeline) {
      continue;
    }
    return absl::StrCat("the log of partition ", i, " was deleted, rolled back or replaced. It ends at position ",
                        logs[i].store->DurableWatermark().value(), "; the log of the last run had reached at least ",
                        recorded.end.position.value());
  }
  return "";
}

absl::Status StoreInput(const ClaimedLog& log, InputPosition input) {
  Batch batch;
  batch.epoch = log.epoch;
  batch.inputs.push_back(std::move(input));
  return log.store->Append(batch).status();
}

// The id that the logs have; 0 if none has one.
absl::StatusOr<std::uint64_t> CommonIdentity(const std::string& directory, const std::vector<ClaimedLog>& logs) {
  std::uint64_t id = 0;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(const LogIdentity identity, ReadIdentity(*logs[i].store));
    if (id == 0) id = identity.id;
    if (identity.id == 0 || identity.id == id) continue;
    return absl::FailedPreconditionError(absl::StrCat("the log of partition ", i, " in ", directory,
                                                      " belongs to another service than the logs before it: put the ",
                                                      "right folder back, or restore a backup into a new directory"));
  }
  return id;
}

absl::Status GiveIdentity(std::uint64_t id, const std::vector<ClaimedLog>& logs) {
  for (const ClaimedLog& log : logs) {
    DAYBOOK_ASSIGN_OR_RETURN(const LogIdentity identity, ReadIdentity(*log.store));
    if (identity.id != 0) continue;
    DAYBOOK_RETURN_IF_ERROR(StoreInput(log, LogIdentity{id, log.store->DurableWatermark()}.ToInput()));
  }
  return absl::OkStatus();
}

// An unrelated log shares no event with the one that callers have seen, so its new timeline has no ancestors.
absl::Status ForkTimeline(const HistoryFile& file, std::uint64_t identity, const std::vector<ClaimedLog>& logs,
                          const std::string& why) {
  const bool is_unrelated = file.identity != 0 && identity != 0 && file.identity != identity;
  std::vector<Timelines> all;
  TimelineId parent = file.timeline;
  for (const ClaimedLog& log : logs) {
    DAYBOOK_ASSIGN_OR_RETURN(all.emplace_back(), ReadTimelines(*log.store));
    parent = std::max(parent, all.back().current());
  }
  const TimelineId timeline = NewTimelineAfter(parent);
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (is_unrelated) all[i] = Timelines();
    all[i].Fork(timeline, is_unrelated ? Position() : logs[i].store->DurableWatermark());
    DAYBOOK_RETURN_IF_ERROR(StoreInput(logs[i], all[i].ToInput()));
  }
  Log(LogLevel::kWarning, "starting a new timeline: ETags and consistency tokens of lost changes are refused",
      {{"timeline", FormatTimeline(timeline)}, {"cause", why}});
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<HistoryFile> ReadHistoryFile(const std::string& directory) {
  const std::string path = HistoryPath(directory);
  std::error_code error;
  if (!std::filesystem::exists(path, error) && !error) return HistoryFile();
  std::ifstream in(path);
  if (!in) return absl::ErrnoToStatus(errno, absl::StrCat(path, " cannot be read"));
  std::string line;
  const bool has_heading = std::getline(in, line) && line.starts_with(kHistoryHeading);
  if (has_heading && line.substr(kHistoryHeading.size()) != kHistoryFormat) {
    return absl::FailedPreconditionError(absl::StrCat(path, " was written by a newer release: start that release"));
  }
  HistoryFile file;
  while (has_heading && std::getline(in, line)) {
    if (line == "end") return file;
    if (!ReadHistoryLine(line, file)) break;
  }
  return absl::DataLossError(absl::StrCat(path, " is damaged"));
}

absl::Status WriteHistoryFile(const std::string& directory, const HistoryFile& file) {
  std::string text = absl::StrCat(ToAbsl(kHistoryHeading), ToAbsl(kHistoryFormat), "\n");
  if (file.identity != 0) absl::StrAppend(&text, "identity ", FormatTimeline(file.identity), "\n");
  if (file.timeline != 0) absl::StrAppend(&text, "timeline ", FormatTimeline(file.timeline), "\n");
  if (file.starts_timeline) text += "starts-timeline\n";
  for (std::size_t i = 0; i < file.logs.size(); ++i) {
    absl::StrAppend(&text, "log ", i, " ", file.logs[i].end.ToString(), " ", file.logs[i].epoch.value(), "\n");
  }
  text += "end\n";
  const std::string path = HistoryPath(directory);
  const std::string temporary = path + ".new";
  if (WriteAndSync(temporary, O_WRONLY | O_CREAT | O_TRUNC, text) &&
      std::rename(temporary.c_str(), path.c_str()) == 0 && WriteAndSync(directory, O_RDONLY | O_DIRECTORY, "")) {
    return absl::OkStatus();
  }
  return absl::ErrnoToStatus(errno, absl::StrCat(path, " cannot be written"));
}

absl::Status ResumeHistory(const std::string& directory, const std::vector<ClaimedLog>& logs) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t identity, CommonIdentity(directory, logs));
  const absl::StatusOr<HistoryFile> file = ReadHistoryFile(directory);
  if (absl::IsDataLoss(file.status())) {
    // A needless fork changes only the ETags of later changes. A missing one would accept those of lost changes.
    DAYBOOK_RETURN_IF_ERROR(ForkTimeline({}, identity, logs, std::string(file.status().message())));
  } else {
    DAYBOOK_RETURN_IF_ERROR(file.status());
    DAYBOOK_ASSIGN_OR_RETURN(const std::string loss, FindLoss(*file, identity, logs));
    if (!loss.empty()) DAYBOOK_RETURN_IF_ERROR(ForkTimeline(*file, identity, logs, loss));
  }
  DAYBOOK_RETURN_IF_ERROR(GiveIdentity(identity != 0 ? identity : NewLogId(), logs));
  return RecordLogEnds(directory, logs);
}

absl::StatusOr<bool> ContinuesLastRun(const std::string& directory, const std::vector<ClaimedLog>& logs) {
  const absl::StatusOr<HistoryFile> file = ReadHistoryFile(directory);
  if (absl::IsDataLoss(file.status())) return false;
  DAYBOOK_RETURN_IF_ERROR(file.status());
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t identity, CommonIdentity(directory, logs));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string loss, FindLoss(*file, identity, logs));
  if (loss.empty()) return !file->logs.empty();
  DAYBOOK_RETURN_IF_ERROR(RequestTimeline(directory));
  return false;
}

absl::Status RequestTimeline(const std::string& directory) {
  absl::StatusOr<HistoryFile> file = ReadHistoryFile(directory);
  if (absl::IsDataLoss(file.status())) return absl::OkStatus();  // a damaged file forks, too
  if (!file.ok() || file->starts_timeline) return file.status();
  file->starts_timeline = true;
  return WriteHistoryFile(directory, *file);
}

absl::Status RecordLogEnds(const std::string& directory, const std::vector<ClaimedLog>& logs) {
  HistoryFile file;
  DAYBOOK_ASSIGN_OR_RETURN(file.identity, CommonIdentity(directory, logs));
  for (const ClaimedLog& log : logs) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<LogMark> end, MarkAt(*log.store, log.store->DurableWatermark()));
    DAYBOOK_ASSIGN_OR_RETURN(const Timelines timelines, ReadTimelines(*log.store));
    file.logs.push_back({end.value_or(LogMark()), log.epoch});
    file.timeline = std::max(file.timeline, timelines.current());
  }
  return WriteHistoryFile(directory, file);
}

}  // namespace daybook::store::internal
