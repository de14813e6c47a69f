#include "daybook/store/internal/history_file.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::store::internal {
namespace {

constexpr std::string_view kHistoryHeading = "daybook history ";
constexpr std::string_view kHistoryFormat = "1";

std::string HistoryPath(const std::string& directory) { return absl::StrCat(directory, "/", kHistoryFile); }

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

std::optional<HistoryFinding> CompareWithLastRun(const HistoryFile& file, std::size_t partition, const LogState& log) {
  using enum HistoryFinding::Kind;
  const bool is_recorded = !file.logs.empty();
  const HistoryFile::Log last = is_recorded ? file.logs[partition] : HistoryFile::Log();
  const std::string reached = absl::StrCat("the last run had reached position ", last.end.position.value(), ", but ");
  const std::string differs = log.name + " is not the log of the last run, but ";
  if (is_recorded && absl::IsNotFound(log.status)) return {{kLostEvents, reached + log.name + " is missing"}};
  if (!log.status.ok()) return std::nullopt;
  if (log.lineage != Lineage::kContinues) return {{kLostEvents, reached + DescribeEnd(log.name, log.lineage, log.end)}};
  if (log.epoch < last.epoch) return {{kLostEvents, differs + "an older copy"}};
  if (file.identity != 0 && log.identity.id == 0) return {{kOtherHistory, differs + "one without its identity"}};
  if (is_recorded && log.timelines.current() != file.timeline)
    return {{kOtherHistory, differs + "on another timeline"}};
  return std::nullopt;
}

absl::StatusOr<std::vector<HistoryFinding>> CompareClaimed(const HistoryFile& file,
                                                           const std::vector<ClaimedLog>& logs) {
  std::vector<LogState> states(logs.size());
  for (std::size_t i = 0; i < logs.size(); ++i) {
    states[i].name = absl::StrCat("partition ", i);
    states[i].end = logs[i].store->DurableWatermark();
    states[i].epoch = WriterEpoch(logs[i].epoch.value() - 1);  // before this start's claim
    DAYBOOK_RETURN_IF_ERROR(states[i].Read(*logs[i].store, file, i));
  }
  return CompareHistory(file, states);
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
  return HistoryFile{.is_damaged = true};
}

absl::Status WriteHistoryFile(const std::string& directory, const HistoryFile& file) {
  std::string text = absl::StrCat(ToAbsl(kHistoryHeading), ToAbsl(kHistoryFormat), "\n");
  if (file.identity != 0) absl::StrAppend(&text, "identity ", FormatTimeline(file.identity), "\n");
  if (file.timeline != 0) absl::StrAppend(&text, "timeline ", FormatTimeline(file.timeline), "\n");
  if (file.starts_timeline) text += "starts-timeline\n";
  for (std::size_t i = 0; i < file.logs.size(); ++i) {
    absl::StrAppend(&text, "log ", i, " ", file.logs[i].end.ToString(), " ", file.logs[i].epoch.value(), "\n");
  }
  return daybook::internal::ReplaceFile(HistoryPath(directory), text + "end\n");
}

std::vector<HistoryFinding> CompareHistory(const HistoryFile& file, const std::vector<LogState>& logs) {
  using enum HistoryFinding::Kind;
  std::vector<HistoryFinding> findings;
  if (file.is_damaged) {
    // A needless fork changes only the ETags of later changes. A missing one would accept those of lost changes.
    findings.push_back({kForkPending, "the file history is damaged"});
  } else if (file.starts_timeline) {
    findings.push_back({kForkPending, "the directory was restored or promoted"});
  } else if (!file.logs.empty() && file.logs.size() != logs.size()) {
    findings.push_back({kLostEvents, absl::StrCat("the number of logs is ", logs.size(), ", but was ", file.logs.size(),
                                                  " in the last run")});
  } else {
    for (std::size_t i = 0; i < logs.size(); ++i) {
      if (auto finding = CompareWithLastRun(file, i, logs[i])) findings.push_back(*std::move(finding));
    }
  }
  // This also reveals a foreign log that no mark can, because the last run began without events.
  std::uint64_t expected = file.starts_timeline ? 0 : file.identity;
  for (const LogState& log : logs) {
    if (expected == 0) expected = log.identity.id;
    if (log.identity.id == 0 || log.identity.id == expected) continue;
    findings.push_back({kOtherHistory, log.name + " holds the log of another service"});
  }
  return findings;
}

absl::Status ResumeHistory(const std::string& directory, const std::vector<ClaimedLog>& logs) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t identity, CommonIdentity(directory, logs));
  DAYBOOK_ASSIGN_OR_RETURN(const HistoryFile file, ReadHistoryFile(directory));
  DAYBOOK_ASSIGN_OR_RETURN(const auto findings, CompareClaimed(file, logs));
  if (!findings.empty()) DAYBOOK_RETURN_IF_ERROR(ForkTimeline(file, identity, logs, findings.front().text));
  DAYBOOK_RETURN_IF_ERROR(GiveIdentity(identity != 0 ? identity : NewLogId(), logs));
  return RecordLogEnds(directory, logs);
}

absl::StatusOr<bool> ContinuesLastRun(const std::string& directory, const std::vector<ClaimedLog>& logs) {
  DAYBOOK_RETURN_IF_ERROR(CommonIdentity(directory, logs).status());
  DAYBOOK_ASSIGN_OR_RETURN(const HistoryFile file, ReadHistoryFile(directory));
  DAYBOOK_ASSIGN_OR_RETURN(const auto findings, CompareClaimed(file, logs));
  if (findings.empty()) return !file.logs.empty();
  if (!file.is_damaged) DAYBOOK_RETURN_IF_ERROR(RequestTimeline(directory));
  return false;
}

absl::Status RequestTimeline(const std::string& directory) {
  DAYBOOK_ASSIGN_OR_RETURN(HistoryFile file, ReadHistoryFile(directory));
  if (file.starts_timeline) return absl::OkStatus();
  file.starts_timeline = true;
  return WriteHistoryFile(directory, file);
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
