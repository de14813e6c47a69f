#include "daybook/topics/internal/cluster/replica_folders.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <set>
#include <system_error>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/rocks/internal/scrub.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/topics/internal/cluster/damaged_replicas.h"
#include "daybook/topics/internal/cluster/store_folders.h"

namespace daybook::topics {

namespace fs = std::filesystem;

namespace {

constexpr char kRemoved[] = ".removed";
constexpr char kArriving[] = ".arriving";

absl::StatusOr<fs::path> FolderOf(const ReplicaFoldersOptions& options, PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> folders,
                           app::EventLogsIn(options.data_dir, options.partitions));
  return fs::path(options.data_dir) / folders[partition.value()];
}

absl::Status FolderError(const fs::path& path, const char* action, const std::error_code& error) {
  if (!error) return absl::OkStatus();
  return daybook::internal::WithErrno(
      absl::UnavailableError(absl::StrCat(path.string(), " cannot be ", action, ": ", error.message())), error.value());
}

absl::Status SyncEntry(const fs::path& path) {
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const std::error_code error(file >= 0 && fsync(file) == 0 ? 0 : errno, std::generic_category());
  if (file >= 0) close(file);
  return FolderError(path, "synced", error);
}

absl::Status RenameDurably(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::rename(from, to, error);
  return error ? FolderError(from, "renamed", error) : SyncEntry(to.parent_path());
}

absl::Status RemoveFolder(const fs::path& folder) {
  std::error_code error;
  fs::remove_all(folder, error);
  return FolderError(folder, "removed", error);
}

absl::Status RemoveLeftovers(const ReplicaFoldersOptions& options, PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const fs::path folder, FolderOf(options, partition));
  absl::Status removed = RemoveFolder(folder.string() + kRemoved);
  removed.Update(RemoveFolder(folder.string() + kArriving));
  return removed;
}

absl::Status RemoveReplica(const ReplicaFoldersOptions& options, PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const fs::path folder, FolderOf(options, partition));
  const fs::path removed = folder.string() + kRemoved;
  DAYBOOK_RETURN_IF_ERROR(RemoveFolder(removed));
  DAYBOOK_RETURN_IF_ERROR(RenameDurably(folder, removed));
  return RemoveFolder(removed);
}

absl::StatusOr<std::unique_ptr<store::EventStore>> OpenReplicaStoreIn(const ReplicaFoldersOptions& options,
                                                                      PartitionId partition, const fs::path& folder) {
  std::error_code error;
  store::internal::CreatePrivateFolders(folder.parent_path(), error);
  DAYBOOK_RETURN_IF_ERROR(FolderError(folder, "created", error));
  store::RocksEventStoreOptions log;
  log.path = folder.string();
  log.partition = partition;
  log.outcome_retention = options.outcome_retention;
  log.block_cache_bytes /= options.partitions;
  log.stream_directory_bytes_max = options.stream_directory_bytes_max / options.partitions;
  log.durability = store::Durability::kUnsynced;
  return store::OpenRocksEventStore(log);
}

// The next start finishes an interrupted call.
absl::Status ReplaceReplica(const ReplicaFoldersOptions& options, PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const fs::path folder, FolderOf(options, partition));
  const fs::path replacement = folder.string() + internal::kReplacementSuffix;
  const fs::path removed = folder.string() + kRemoved;
  if (!store::internal::HasStore(replacement)) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(internal::NoteReplacementIn(options.data_dir));
  DAYBOOK_RETURN_IF_ERROR(RemoveFolder(removed));
  if (std::error_code error; fs::exists(folder, error)) DAYBOOK_RETURN_IF_ERROR(RenameDurably(folder, removed));
  DAYBOOK_RETURN_IF_ERROR(RenameDurably(replacement, folder));
  Log(LogLevel::kWarning, "a damaged replica was replaced. Check the disk", {{"folder", folder.string()}});
  return RemoveFolder(removed);
}

absl::Status ReceiveCopy(const ReplicaFoldersOptions& options, PartitionId partition,
                         const std::function<absl::Status(const std::string&)>& fill) {
  DAYBOOK_ASSIGN_OR_RETURN(const fs::path folder, FolderOf(options, partition));
  const fs::path arriving = folder.string() + kArriving;
  DAYBOOK_RETURN_IF_ERROR(RemoveFolder(arriving));
  absl::Status filled = fill(arriving);
  if (filled.ok()) filled = internal::VerifyReplica(arriving);
  if (!filled.ok()) {
    filled.Update(RemoveFolder(arriving));
    return filled;
  }
  std::error_code error;
  for (const auto& file : fs::directory_iterator(arriving, error)) DAYBOOK_RETURN_IF_ERROR(SyncEntry(file));
  DAYBOOK_RETURN_IF_ERROR(error ? FolderError(arriving, "read", error) : SyncEntry(arriving));
  if (!fs::exists(folder, error)) return RenameDurably(arriving, folder);
  const fs::path replacement = folder.string() + internal::kReplacementSuffix;
  if (fs::exists(replacement, error)) return RemoveFolder(arriving);
  DAYBOOK_RETURN_IF_ERROR(RenameDurably(arriving, replacement));
  return store::internal::HasStore(folder) ? absl::OkStatus() : ReplaceReplica(options, partition);
}

// After an error, it returns the largest number.
std::uint64_t FreeBytesIn(const std::string& data_dir) {
  std::error_code error;
  return fs::space(data_dir, error).available;
}

// Without a directory: which replicas have been made.
class CreatedReplicas {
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

cluster::ReplicaFolders ReplicasInMemory() {
  const auto made = std::make_shared<CreatedReplicas>();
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

absl::StatusOr<std::unique_ptr<store::EventStore>> OpenReplicaStore(const ReplicaFoldersOptions& options,
                                                                    PartitionId partition) {
  DAYBOOK_ASSIGN_OR_RETURN(const fs::path folder, FolderOf(options, partition));
  return OpenReplicaStoreIn(options, partition, folder);
}

cluster::ReplicaFolders ReplicaFoldersOf(const ReplicaFoldersOptions& options) {
  if (options.data_dir.empty()) return ReplicasInMemory();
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
          .open =
              [options](PartitionId partition) {
                auto replica = OpenReplicaStore(options, partition);
                if (replica.ok()) store::internal::TreatAsReplica(**replica);
                return replica;
              },
          .remove = [options](PartitionId partition) { return RemoveReplica(options, partition); },
          .receive = std::bind_front(ReceiveCopy, options),
          .offer = std::bind_front(StoreFolders::MakeOf, options.data_dir),
          .remove_leftovers = std::bind_front(RemoveLeftovers, options),
          .free_bytes = std::bind_front(FreeBytesIn, options.data_dir),
          .open_in = std::bind_front(OpenReplicaStoreIn, options),
          .replace = std::bind_front(ReplaceReplica, options),
          .scrub = store::internal::ScrubLog,
          .known_damage = store::internal::KnownDamage};
}

}  // namespace daybook::topics
