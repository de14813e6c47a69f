#include "daybook/store/rocks/internal/directory_check.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/internal/journal_input.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::store::internal {
namespace {

constexpr std::size_t kCheckedLogsMax = 64;  // runtime::kPartitionsMax

struct CheckedLog {
  std::string folder;
  bool is_missing = false;
  std::unique_ptr<RocksEventReader> reader;  // null if it is missing or damaged
};

// The folders that the logs should be in, by partition.
std::vector<std::string> ExpectedLogFolders(const std::filesystem::path& directory) {
  std::error_code error;
  if (std::filesystem::exists(directory / "events/CURRENT", error)) return {"events"};
  std::vector<std::string> folders;
  for (const auto& entry : std::filesystem::directory_iterator(directory / "events", error)) {
    const std::vector<std::string> parts = absl::StrSplit(entry.path().filename().string(), "-of-");
    std::size_t count = 0;
    if (parts.size() != 2 || !absl::SimpleAtoi(parts[1], &count) || count > kCheckedLogsMax) continue;
    if (!std::filesystem::exists(entry.path() / "CURRENT", error)) continue;
    for (std::size_t i = 0; i < count; ++i) folders.push_back(absl::StrCat("events/", i, "-of-", count));
    return folders;
  }
  if (std::filesystem::exists(directory / "events/0", error)) folders.emplace_back("events/0");
  return folders;
}

std::vector<CheckedLog> OpenCheckedLogs(const std::filesystem::path& directory) {
  std::vector<CheckedLog> logs;
  for (const std::string& folder : ExpectedLogFolders(directory)) {
    auto reader = RocksEventReader::Open((directory / folder).string());
    const bool is_missing = absl::IsNotFound(reader.status()) || !std::filesystem::exists(directory / folder);
    logs.push_back({folder, is_missing, std::move(reader).value_or(nullptr)});
  }
  return logs;
}

bool FollowsJournal(const CheckedLog& log) {
  if (log.reader == nullptr) return false;
  const absl::StatusOr<std::optional<std::string>> offset = log.reader->FindInputPosition(kJournalSource);
  return offset.ok() && JournalTopicOf(offset->value_or(std::string(kLeftCluster))).has_value();
}

Lineage LineageUnlessDamaged(const CheckedLog& log, const LogMark& mark) {
  if (log.reader == nullptr) return Lineage::kContinues;
  return LineageOf(*log.reader, mark).value_or(Lineage::kContinues);
}

std::string DescribeEnd(const CheckedLog& log, Lineage lineage) {
  return absl::StrCat(log.folder, lineage == Lineage::kDiverged ? " has another event there and" : "",
                      " ends at position ", log.reader->end().value());
}

void CheckPartitions(const std::vector<CheckedLog>& logs, const std::vector<ModelMark>& models, DirectoryCheck& check) {
  // Only an instance without read models can keep some partitions. A first start may have been interrupted.
  const bool needs_all = !models.empty() || (!check.is_replica && std::ranges::any_of(logs, [](const CheckedLog& log) {
    return log.reader != nullptr && log.reader->end() != Position();
  }));
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (logs[i].is_missing && needs_all) check.conflicts.push_back(absl::StrCat(logs[i].folder, " is missing"));
    if (logs[i].reader == nullptr || logs[i].reader->partition().value() == i) continue;
    check.conflicts.push_back(
        absl::StrCat(logs[i].folder, " holds the log of partition ", logs[i].reader->partition().value()));
  }
}

void CheckModels(const std::vector<CheckedLog>& logs, const std::vector<ModelMark>& models, DirectoryCheck& check) {
  if (logs.empty()) return;  // a query service's read models follow topics
  for (const ModelMark& model : models) {
    const std::string reached =
        absl::StrCat("the read model ", model.model, " has reached position ", model.mark.position.value());
    if (model.partition >= logs.size()) {
      check.conflicts.push_back(absl::StrCat(reached, " of partition ", model.partition, ", which has no log"));
      continue;
    }
    const Lineage lineage = LineageUnlessDamaged(logs[model.partition], model.mark);
    if (lineage == Lineage::kBehind && check.is_replica) {
      check.models_are_ahead = true;
    } else if (lineage != Lineage::kContinues) {
      check.conflicts.push_back(absl::StrCat(reached, ", but ", DescribeEnd(logs[model.partition], lineage)));
    }
  }
}

void CheckRecordedEnds(const std::vector<CheckedLog>& logs, const HistoryFile& file, DirectoryCheck& check) {
  if (file.starts_timeline || file.logs.empty()) return;  // an operator has accepted the loss, or nothing is recorded
  if (file.logs.size() != logs.size()) {
    check.conflicts.push_back(
        absl::StrCat("the number of logs is ", logs.size(), ", but was ", file.logs.size(), " in the last run"));
    return;
  }
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const HistoryFile::Log& recorded = file.logs[i];
    const std::string reached = absl::StrCat("the last run had reached position ", recorded.end.position.value());
    const Lineage lineage = LineageUnlessDamaged(logs[i], recorded.end);
    if (logs[i].is_missing) {
      check.conflicts.push_back(absl::StrCat(reached, ", but ", logs[i].folder, " is missing"));
    } else if (lineage != Lineage::kContinues) {
      check.conflicts.push_back(absl::StrCat(reached, ", but ", DescribeEnd(logs[i], lineage)));
    } else if (logs[i].reader != nullptr && logs[i].reader->epoch() < recorded.epoch) {
      check.conflicts.push_back(absl::StrCat(logs[i].folder, " is not the log of the last run, but an older copy"));
    }
  }
}

// It also reveals a foreign log that no recorded mark can, because the last run began without events.
void CheckIdentities(const std::vector<CheckedLog>& logs, const HistoryFile& file, DirectoryCheck& check) {
  std::uint64_t expected = file.starts_timeline ? 0 : file.identity;
  for (const CheckedLog& log : logs) {
    if (log.reader == nullptr) continue;
    const auto stored = log.reader->FindInputPosition(LogIdentity::kSource);
    const std::string text = stored.value_or(std::nullopt).value_or("");
    const std::uint64_t id = ParseTimeline(text.substr(0, text.find('@'))).value_or(0);
    if (expected == 0) expected = id;
    if (id != 0 && id != expected) check.conflicts.push_back(log.folder + " holds the log of another service");
  }
}

std::set<std::string> ReadObsoleteModels(const std::string& directory) {
  std::ifstream in(std::filesystem::path(directory) / kObsoleteModelsFile);
  return {std::istream_iterator<std::string>(in), std::istream_iterator<std::string>()};
}

}  // namespace

// The file needs no sync: each start writes it again, and without it a check is only stricter.
absl::Status WriteObsoleteModels(const std::string& directory, const std::set<std::string>& models) {
  if (models == ReadObsoleteModels(directory)) return absl::OkStatus();
  const std::filesystem::path path = std::filesystem::path(directory) / kObsoleteModelsFile;
  std::ofstream out(path);
  for (const std::string& model : models) out << model << '\n';
  out.close();
  return out ? absl::OkStatus() : absl::UnavailableError(absl::StrCat(path.string(), " cannot be written"));
}

absl::StatusOr<DirectoryCheck> CheckDirectory(const std::string& directory, std::vector<ModelMark> models) {
  const absl::StatusOr<HistoryFile> recorded = ReadHistoryFile(directory);
  if (!absl::IsDataLoss(recorded.status())) DAYBOOK_RETURN_IF_ERROR(recorded.status());
  const HistoryFile file = recorded.value_or(HistoryFile());
  const std::set<std::string> obsolete = ReadObsoleteModels(directory);
  std::erase_if(models, [&](const ModelMark& model) { return obsolete.contains(model.model); });
  const std::vector<CheckedLog> logs = OpenCheckedLogs(directory);
  DirectoryCheck check;
  check.is_replica = std::ranges::any_of(logs, FollowsJournal);
  CheckPartitions(logs, models, check);
  CheckModels(logs, models, check);
  CheckRecordedEnds(logs, file, check);
  if (!check.is_replica) CheckIdentities(logs, file, check);
  if (check.conflicts.empty()) return check;
  check.advice = check.is_replica
                     ? "Stop the instance, and put the matching folders back. Otherwise keep this directory, and start "
                       "the instance on a new one: it gets the data from the cluster"
                     : "A folder was deleted, rolled back or replaced. Stop the service, move that folder aside and "
                       "put the matching one in its place, or restore a backup into a new directory. To continue from "
                       "this log, run `daybook "
                       "promote` on the data directory: it keeps the read models";
  return check;
}

}  // namespace daybook::store::internal
