#include "daybook/topics/copy_folders.h"

#include <cstdint>
#include <filesystem>
#include <set>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/data_directory.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/rocks/rocks_event_store.h"

namespace daybook::topics {

namespace fs = std::filesystem;

namespace {

constexpr std::string_view kRemoved = ".removed";

absl::StatusOr<fs::path> FolderOf(const CopyFoldersOptions& options, PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> folders,
                           app::EventLogsIn(options.data_dir, options.partitions));
  return fs::path(options.data_dir) / folders[partition.value()];
}

absl::Status RemoveCopy(const CopyFoldersOptions& options, PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const fs::path folder, FolderOf(options, partition));
  const fs::path removed = folder.string() + std::string(kRemoved);
  std::error_code error;
  fs::remove_all(removed, error);
  if (!error) fs::rename(folder, removed, error);
  if (!error) fs::remove_all(removed, error);
  return error ? absl::UnavailableError(absl::StrCat(folder.string(), " cannot be removed: ", error.message()))
               : absl::OkStatus();
}

void RemoveRests(const std::string& data_dir) {
  std::error_code error;
  std::vector<fs::path> rests;
  for (const auto& entry : fs::directory_iterator(fs::path(data_dir) / store::internal::kEventsFolder, error)) {
    if (entry.path().extension() == kRemoved) rests.push_back(entry.path());
  }
  for (const fs::path& rest : rests) fs::remove_all(rest, error);
}

// Without a directory: which copies have been made.
class MadeCopies {
 public:
  bool Has(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    return made_.contains(partition);
  }
  void Set(PartitionId partition, bool is_made) ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    if (is_made) {
      made_.insert(partition);
    } else {
      made_.erase(partition);
    }
  }

 private:
  mutable absl::Mutex mu_;
  std::set<PartitionId> made_ ABSL_GUARDED_BY(mu_);
};

cluster::CopyFolders CopiesInMemory() {
  const auto made = std::make_shared<MadeCopies>();
  return {.has = [made](PartitionId partition) { return made->Has(partition); },
          .open = [made](PartitionId partition) -> absl::StatusOr<std::unique_ptr<store::EventStore>> {
            made->Set(partition, true);
            return store::NewMemoryEventStore();
          },
          .remove =
              [made](PartitionId partition) {
                made->Set(partition, false);
                return absl::OkStatus();
              }};
}

}  // namespace

absl::StatusOr<std::unique_ptr<store::EventStore>> OpenCopy(const CopyFoldersOptions& options, PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const fs::path folder, FolderOf(options, partition));
  std::error_code error;
  store::internal::CreatePrivateFolders(folder.parent_path(), error);
  if (error) return absl::UnavailableError(absl::StrCat(folder.string(), " cannot be created: ", error.message()));
  store::RocksEventStoreOptions log;
  log.path = folder.string();
  log.partition = partition;
  log.outcome_retention = options.outcome_retention;
  log.block_cache_bytes /= options.partitions;
  log.stream_directory_bytes_max = options.stream_directory_bytes_max / options.partitions;
  log.durability = store::Durability::kUnsynced;
  return store::OpenRocksEventStore(log);
}

cluster::CopyFolders CopyFoldersOf(const CopyFoldersOptions& options) {
  if (options.data_dir.empty()) return CopiesInMemory();
  RemoveRests(options.data_dir);
  std::vector<fs::path> marks;  // of RocksDB. It is asked for them all the time
  for (std::uint32_t i = 0; i < options.partitions; ++i) {
    const absl::StatusOr<fs::path> folder = FolderOf(options, PartitionId(i));
    marks.push_back(folder.ok() ? *folder / "CURRENT" : fs::path());  // opening it says what is wrong
  }
  return {.has =
              [marks](PartitionId partition) {
                std::error_code error;
                return fs::exists(marks[partition.value()], error);
              },
          .open = [options](PartitionId partition) { return OpenCopy(options, partition); },
          .remove = [options](PartitionId partition) { return RemoveCopy(options, partition); }};
}

}  // namespace daybook::topics
