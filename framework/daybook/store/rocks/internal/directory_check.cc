#include "daybook/store/rocks/internal/directory_check.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::store::internal {
namespace {

void CheckPartitions(const StoredLogs& stored, const std::vector<ModelMark>& models, DirectoryCheck& check) {
  const std::vector<StoredLogs::Log>& logs = stored.logs;
  // Release 0.3.0 kept some partitions without a mark, and without read models. A first start may have been
  // interrupted.
  const bool needs_all = !stored.is_partial && (!models.empty() || (!check.is_replica && stored.has_events()));
  for (std::size_t i = 0; i < logs.size(); ++i) {
    if (absl::IsNotFound(logs[i].status) && needs_all) check.conflicts.push_back(logs[i].folder + " is missing");
    if (logs[i].reader == nullptr || logs[i].reader->partition().value() == i) continue;
    check.conflicts.push_back(
        absl::StrCat(logs[i].folder, " holds the log of partition ", logs[i].reader->partition().value()));
  }
}

void CheckModels(const std::vector<StoredLogs::Log>& logs, const std::vector<ModelMark>& models,
                 DirectoryCheck& check) {
  if (logs.empty()) return;  // a query service's read models follow topics
  for (const ModelMark& model : models) {
    const std::string reached =
        absl::StrCat("the read model ", model.model, " has reached position ", model.mark.position.value());
    if (model.partition >= logs.size()) {
      check.conflicts.push_back(absl::StrCat(reached, " of partition ", model.partition, ", which has no log"));
      continue;
    }
    const StoredLogs::Log& log = logs[model.partition];
    if (log.reader == nullptr) continue;
    const Lineage lineage = LineageOf(*log.reader, model.mark).value_or(Lineage::kContinues);
    if (lineage == Lineage::kBehind && check.is_replica) {
      check.models_are_ahead = true;
    } else if (lineage != Lineage::kContinues) {
      check.conflicts.push_back(absl::StrCat(reached, ", but ", DescribeEnd(log.folder, lineage, log.reader->end())));
    }
  }
}

void CheckHistoryFile(const std::vector<StoredLogs::Log>& logs, const HistoryFile& file, DirectoryCheck& check) {
  std::vector<LogState> states;
  for (const StoredLogs::Log& log : logs) {
    LogState& state = states.emplace_back(LogState{log.folder, log.status});
    if (log.reader == nullptr) continue;
    state.end = log.reader->end();
    state.epoch = log.reader->epoch();
    state.status = state.Read(*log.reader, file, states.size() - 1);
  }
  const std::vector<HistoryFinding> findings = CompareHistory(file, states);
  check.fork = {.is_needed = !findings.empty(), .parent = file.timeline};
  for (const auto& [kind, text] : findings) {
    using enum HistoryFinding::Kind;
    // A replica gets its identity and timelines from the journal.
    if (kind == kLostEvents || (kind == kOtherHistory && !check.is_replica)) check.conflicts.push_back(text);
  }
}

std::set<std::string> ReadObsoleteModels(const std::string& directory) {
  std::ifstream in(std::filesystem::path(directory) / kObsoleteModelsFile);
  return {std::istream_iterator<std::string>(in), std::istream_iterator<std::string>()};
}

// Read models that cannot be opened have no marks.
absl::StatusOr<std::vector<ModelMark>> LoadModelMarks(const std::string& directory, MarkReader read_marks) {
  const auto read_models = ReadRocksKeyValue(std::filesystem::path(directory) / kReadModelsFolder);
  if (!read_models.ok()) return std::vector<ModelMark>();
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<ModelMark> marks, read_marks(**read_models));
  const std::set<std::string> obsolete = ReadObsoleteModels(directory);
  std::erase_if(marks, [&](const ModelMark& mark) { return obsolete.contains(mark.model); });
  return marks;
}

absl::Status OpenStoredLog(const std::filesystem::path& path, StoredLogs::Log& log, StoredLogs& stored) {
  if (std::error_code error; !std::filesystem::exists(path, error) && !error) return absl::NotFoundError(log.folder);
  DAYBOOK_ASSIGN_OR_RETURN(log.reader, RocksEventReader::Open(path));
  const absl::StatusOr<std::optional<std::string>> place = log.reader->FindInputPosition(kJournalSource);
  stored.damage.Update(place.status());
  if (!place.ok() || !place->has_value()) return absl::OkStatus();
  const std::optional<std::string> journal = JournalTopicOf(**place);
  stored.journal = journal.value_or(stored.journal);
  stored.has_left_cluster = stored.has_left_cluster || !journal;
  return absl::OkStatus();
}

// It also describes a directory that has no replica at the moment.
void ReadPartialMark(StoredLogs& stored) {
  std::ifstream in(std::filesystem::path(stored.directory) / kSomePartitionsFile);
  std::string journal;
  std::uint16_t partitions = 0;
  stored.is_partial = static_cast<bool>(in >> journal >> partitions);
  if (!stored.is_partial) return;
  if (stored.journal.empty()) stored.journal = journal;
  if (!stored.logs.empty()) return;
  for (const std::string& folder : DataLayout::ForNew(partitions).logs)
    stored.logs.push_back({folder, absl::NotFoundError(folder)});
}

std::string CutFileOf(const StoredLogs& stored) { return std::filesystem::path(stored.directory) / "consistent-cut"; }

std::string DescribeCut(const StoredLogs& stored) {
  std::string text = stored.journal;
  for (const std::optional<Position>& end : stored.ends())
    absl::StrAppend(&text, " ", end.value_or(Position()).value());
  return text + "\n";
}

}  // namespace

StoredLogs StoredLogs::Open(const std::string& directory) {
  StoredLogs stored = {directory};
  if (directory.empty()) return stored;
  for (const std::string& folder : DataLayout::Read(directory).logs) {
    const std::filesystem::path path = std::filesystem::path(directory) / folder;
    Log& log = stored.logs.emplace_back(Log{folder});
    log.status = OpenStoredLog(path, log, stored);
    if (HasStore(path)) stored.damage.Update(log.status);
  }
  if (!stored.has_left_cluster) ReadPartialMark(stored);
  return stored;
}

std::vector<std::optional<Position>> StoredLogs::ends() const {
  std::vector<std::optional<Position>> all;
  for (const Log& log : logs) all.push_back(log.reader != nullptr ? std::optional(log.reader->end()) : std::nullopt);
  return all;
}

bool StoredLogs::has_events() const {
  return std::ranges::any_of(ends(), [](const std::optional<Position>& end) { return end > Position(); });
}

absl::Status MarkPartial(const std::string& directory, const std::string& journal, std::size_t partitions) {
  return daybook::internal::ReplaceFile(std::filesystem::path(directory) / kSomePartitionsFile,
                                        absl::StrCat(journal, " ", partitions, "\n"));
}

absl::Status UnmarkPartial(const std::string& directory) {
  const std::filesystem::path file = std::filesystem::path(directory) / kSomePartitionsFile;
  std::error_code error;
  std::filesystem::remove(file, error);
  return error ? absl::UnavailableError(absl::StrCat(file.string(), ": ", error.message())) : absl::OkStatus();
}

absl::Status MarkConsistent(const StoredLogs& stored) {
  DAYBOOK_RETURN_IF_ERROR(stored.damage);
  return daybook::internal::ReplaceFile(CutFileOf(stored), DescribeCut(stored));
}

bool IsConsistent(const StoredLogs& stored) {
  if (stored.journal.empty() || stored.logs.size() == 1) return true;
  return daybook::internal::ReadTextFile(CutFileOf(stored)).value_or("") == DescribeCut(stored);
}

absl::StatusOr<std::vector<std::shared_ptr<void>>> LockLogs(const std::string& directory) {
  std::vector<std::shared_ptr<void>> locks;
  for (const std::string& folder : DataLayout::Read(directory).logs) {
    const std::string path = absl::StrCat(directory, "/", folder);
    if (!HasStore(path)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(locks.emplace_back(), LockStore(path));
  }
  return locks;
}

absl::Status WriteObsoleteModels(const std::string& directory, const std::set<std::string>& models) {
  if (models == ReadObsoleteModels(directory)) return absl::OkStatus();
  std::string lines;
  for (const std::string& model : models) absl::StrAppend(&lines, model, "\n");
  return daybook::internal::ReplaceFile(std::filesystem::path(directory) / kObsoleteModelsFile, lines);
}

absl::StatusOr<DirectoryCheck> CheckDirectory(const StoredLogs& stored, MarkReader read_marks) {
  DAYBOOK_ASSIGN_OR_RETURN(const HistoryFile file, ReadHistoryFile(stored.directory));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ModelMark> models, LoadModelMarks(stored.directory, read_marks));
  DirectoryCheck check;
  check.is_replica = !stored.journal.empty();
  CheckPartitions(stored, models, check);
  CheckModels(stored.logs, models, check);
  CheckHistoryFile(stored.logs, file, check);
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
