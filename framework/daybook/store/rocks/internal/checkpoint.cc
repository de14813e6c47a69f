// A copy of stores that are in use.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/store/rocks/internal/commit_tap.h"
#include "daybook/store/rocks/internal/committed_mark.h"
#include "daybook/store/rocks/internal/live_files.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"

namespace daybook::store {
namespace internal {

absl::Status RocksEventStore::BetweenBatches(absl::FunctionRef<absl::Status(const CommitRow& last)> look) {
  absl::MutexLock lock(&write_mu_);
  absl::MutexLock snapshots(&snapshot_mu_);
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());  // otherwise the files may end with a batch that nobody knows of
  return look(commit_);
}

void RocksEventStore::SetCommitBuffer(std::shared_ptr<CommitBuffer> buffer) {
  absl::MutexLock lock(&write_mu_);
  commit_buffer_ = std::move(buffer);
}

absl::Status BufferCommits(EventStore& log, std::shared_ptr<CommitBuffer> buffer) {
  auto* const store = dynamic_cast<RocksEventStore*>(&log);
  if (store == nullptr) return absl::UnimplementedError("only a log on disk can be backed up continuously");
  store->SetCommitBuffer(std::move(buffer));
  return absl::OkStatus();
}

absl::Status RocksKeyValue::BetweenBatches(absl::FunctionRef<absl::Status()> look) {
  absl::MutexLock alone(&order_mu_);
  if (poison_.Check().ok()) DAYBOOK_RETURN_IF_ERROR(EndBypass());  // otherwise the tables are older, but consistent
  return look();
}

namespace {

constexpr std::uintmax_t kRoomBytes = 32 << 20;

struct LogCopy {
  std::shared_ptr<EventStore> replica;  // keeps the store of a movable log
  std::string folder;
  RocksEventStore* store;
  LiveFiles files;
  CommitRow last = {};
};

struct RowsCopy {
  std::string folder;
  RocksKeyValue* store;
  LiveFiles files;
};

// Lists the files of all logs from the `next` one on, while none of them is written to.
absl::Status ListTogether(std::vector<LogCopy>& logs, std::size_t next, std::optional<ChainPlace>& place) {
  if (next < logs.size()) {
    return logs[next].store->BetweenBatches([&](const CommitRow& last) {
      logs[next].last = last;
      return ListTogether(logs, next + 1, place);
    });
  }
  if (!logs.empty() && logs[0].store->commit_buffer() != nullptr) place = logs[0].store->commit_buffer()->End();
  for (LogCopy& log : logs) DAYBOOK_RETURN_IF_ERROR(log.files.List());
  return absl::OkStatus();
}

absl::Status AddStores(const std::vector<OpenStore>& stores, std::vector<LogCopy>& logs,
                       std::vector<RowsCopy>& tables) {
  for (const OpenStore& store : stores) {
    const auto* const movable = dynamic_cast<MovableLog*>(store.events);
    const std::shared_ptr<EventStore> replica = movable == nullptr ? nullptr : movable->replica();
    if (movable != nullptr && replica == nullptr) continue;  // Checkpoint::logs omits it
    if (auto* const log = dynamic_cast<RocksEventStore*>(replica != nullptr ? replica.get() : store.events);
        log != nullptr) {
      DAYBOOK_RETURN_IF_ERROR(log->health());
      logs.push_back({replica, store.folder, log, LiveFiles(log->database())});
    } else if (auto* const rows = dynamic_cast<RocksKeyValue*>(store.rows); rows != nullptr) {
      tables.push_back({store.folder, rows, LiveFiles(rows->database())});
    } else {
      return absl::UnimplementedError(absl::StrCat(store.folder, " is in memory, so it has no files to copy"));
    }
  }
  return absl::OkStatus();
}

// A full disk stops the service, and its log cannot be linked. Twice its size is enough to shorten and to copy it.
absl::Status CheckRoom(const std::vector<LogCopy>& logs, const std::vector<RowsCopy>& tables,
                       const std::string& directory) {
  std::vector<std::string> paths;
  for (const LogCopy& log : logs) paths.push_back(log.store->database().GetName());
  for (const RowsCopy& rows : tables) paths.push_back(rows.store->database().GetName());
  std::uintmax_t needed = kRoomBytes;
  std::error_code error;
  for (const std::string& path : paths) {
    for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
      if (entry.path().extension() == ".log") needed += 2 * entry.file_size(error);
    }
  }
  std::filesystem::path disk = directory;
  while (!std::filesystem::exists(disk, error) && disk.has_relative_path()) disk = disk.parent_path();
  const std::filesystem::space_info space = std::filesystem::space(disk, error);
  if (error || space.available >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("the disk of ", disk.string(), " has ", space.available >> 20,
                                                   " MiB left, and a copy can take ", needed >> 20,
                                                   " MiB for a moment. Make room, or stop the service first"));
}

// So that an open of the copy notices if the end of its log is missing.
absl::Status MarkEnd(const std::string& path, std::uint64_t batch) {
  DAYBOOK_ASSIGN_OR_RETURN(CommittedMark mark, CommittedMark::Open(rocksdb::FileSystem::Default(), path));
  mark.Set(batch);
  return absl::OkStatus();
}

}  // namespace
}  // namespace internal

absl::StatusOr<Checkpoint> MakeCheckpoint(const std::vector<OpenStore>& stores, const std::string& directory) {
  std::vector<internal::LogCopy> logs;
  std::vector<internal::RowsCopy> tables;
  DAYBOOK_RETURN_IF_ERROR(internal::AddStores(stores, logs, tables));
  DAYBOOK_RETURN_IF_ERROR(internal::CheckRoom(logs, tables, directory));
  for (internal::LogCopy& log : logs) DAYBOOK_RETURN_IF_ERROR(log.files.ShortenLog());
  for (internal::RowsCopy& rows : tables) {
    DAYBOOK_RETURN_IF_ERROR(rows.files.ShortenLog());
    DAYBOOK_RETURN_IF_ERROR(rows.files.Hold());
    DAYBOOK_RETURN_IF_ERROR(rows.store->BetweenBatches([&] { return rows.files.List(); }));
  }
  for (internal::LogCopy& log : logs) DAYBOOK_RETURN_IF_ERROR(log.files.Hold());
  Checkpoint made;
  const absl::Duration begun = MonotonicNow();
  std::optional<internal::ChainPlace> place;
  DAYBOOK_RETURN_IF_ERROR(internal::ListTogether(logs, 0, place));
  made.writers_waited = MonotonicNow() - begun;

  std::error_code error;
  if (std::filesystem::exists(directory, error)) {
    return absl::AlreadyExistsError(absl::StrCat(directory, " already exists"));
  }
  absl::Cleanup remove = [&] { std::filesystem::remove_all(directory, error); };
  for (const internal::LogCopy& log : logs) {
    const std::string path = absl::StrCat(directory, "/", log.folder);
    DAYBOOK_RETURN_IF_ERROR(log.files.CopyTo(path));
    DAYBOOK_RETURN_IF_ERROR(internal::MarkEnd(path, log.last.number));
    made.logs.push_back({log.folder, log.last.last});
  }
  for (const internal::RowsCopy& rows : tables) {
    DAYBOOK_RETURN_IF_ERROR(rows.files.CopyTo(absl::StrCat(directory, "/", rows.folder)));
  }
  if (place) {
    const std::string file = absl::StrCat(directory, "/", internal::kChainPlaceFile);
    DAYBOOK_RETURN_IF_ERROR(daybook::internal::ReplaceFile(file, place->ToString()));
  }
  std::move(remove).Cancel();
  return made;
}

}  // namespace daybook::store
