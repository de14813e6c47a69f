#include "daybook/cluster/internal/instance_copy.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/cluster/internal/copier.h"
#include "daybook/forwarding/internal/folder_copy.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::cluster {

namespace fs = std::filesystem;

namespace {

constexpr char kUnfinished[] = "copy.unfinished";

absl::Status ErrorAt(const fs::path& path, const std::error_code& error) {
  return absl::UnavailableError(absl::StrCat(path.string(), ": ", error.message()));
}

// Where the files arrive. Only one process has it, even if several were started on the same new data directory.
class ArrivalFolder {
 public:
  explicit ArrivalFolder(const fs::path& data_dir) : path_(data_dir / kUnfinished) {}
  ArrivalFolder(const ArrivalFolder&) = delete;
  ArrivalFolder& operator=(const ArrivalFolder&) = delete;
  ~ArrivalFolder() {
    std::error_code error;
    if (is_locked_) fs::remove_all(path_, error);
    if (file_ >= 0) close(file_);
  }

  absl::Status Lock() {
    std::error_code error;
    store::internal::CreatePrivateFolders(path_, error);
    if (error) return ErrorAt(path_, error);
    file_ = open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    is_locked_ = file_ >= 0 && flock(file_, LOCK_EX | LOCK_NB) == 0;
    if (is_locked_) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(path_.string(), ": another process is copying data there"));
  }
  // Removes what an earlier attempt has left.
  absl::Status Clear() const {
    std::error_code error;
    std::vector<fs::path> left;
    for (const auto& entry : fs::directory_iterator(path_, error)) left.push_back(entry.path());
    for (const fs::path& path : left) {
      if (!error) fs::remove_all(path, error);
    }
    return error ? ErrorAt(path_, error) : absl::OkStatus();
  }
  const fs::path& path() const { return path_; }

 private:
  const fs::path path_;
  int file_ = -1;
  bool is_locked_ = false;
};

// Makes everything on the disk of `folder` durable: one call for thousands of files.
absl::Status SyncDisk(const fs::path& folder) {
  const int opened = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool is_synced = opened >= 0 && syncfs(opened) == 0;
  const std::error_code error(errno, std::generic_category());
  if (opened >= 0) close(opened);
  return is_synced ? absl::OkStatus() : ErrorAt(folder, error);
}

// The logs go last, so that an interrupted call leaves them without read models, which can be built again.
absl::Status MoveOldData(const fs::path& data_dir, const fs::path& to) {
  std::error_code error;
  for (const char* const name : {store::internal::kReadModelsFolder, store::internal::kEventsFolder}) {
    if (!fs::exists(data_dir / name, error)) continue;
    store::internal::CreatePrivateFolders(to, error);
    if (!error) fs::rename(data_dir / name, to / name, error);
    if (error) return ErrorAt(to / name, error);
  }
  return absl::OkStatus();
}

absl::Status CopyFrom(const std::string& address, const std::vector<std::uint64_t>& terms,
                      const InstanceCopyOptions& options, const ArrivalFolder& arrival) {
  const absl::Duration begun = MonotonicNow();
  const fs::path data_dir = options.data_dir;
  const fs::path& folder = arrival.path();
  std::error_code error;
  DAYBOOK_RETURN_IF_ERROR(arrival.Clear());
  Log(LogLevel::kInfo, "this new instance requests the data of another instance", {{"address", address}});
  const auto on_progress = [&](std::uint64_t received, std::uint64_t total) {
    if (options.on_progress) options.on_progress(received, total);
    return absl::OkStatus();
  };
  const forwarding::FolderCopyOptions request = {address, options.journal, options.tls, terms, {}, options.secret};
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t bytes, internal::CopyFiles(request, folder, on_progress));
  if (options.verify) DAYBOOK_RETURN_IF_ERROR(options.verify(folder));
  DAYBOOK_RETURN_IF_ERROR(SyncDisk(folder));
  if (!options.old_data_to.empty()) DAYBOOK_RETURN_IF_ERROR(MoveOldData(data_dir, options.old_data_to));
  // Logs without read models are complete, since these can be built again. So the logs come first.
  for (const char* const name : {store::internal::kEventsFolder, store::internal::kReadModelsFolder}) {
    if (!fs::exists(folder / name, error)) continue;
    fs::rename(folder / name, data_dir / name, error);
    if (error && std::string_view(name) == store::internal::kEventsFolder) return ErrorAt(data_dir / name, error);
  }
  DAYBOOK_RETURN_IF_ERROR(SyncDisk(data_dir));
  Log(LogLevel::kInfo, "this new instance has copied the data of another one",
      {{"address", address},
       {"bytes", static_cast<std::int64_t>(bytes)},
       {"seconds", absl::ToDoubleSeconds(MonotonicNow() - begun)}});
  return absl::OkStatus();
}

}  // namespace

absl::Status CopyFromInstance(const InstanceCopyOptions& options, bus::Bus& bus) {
  ArrivalFolder arrival(options.data_dir);
  DAYBOOK_RETURN_IF_ERROR(arrival.Lock());
  DAYBOOK_ASSIGN_OR_RETURN(const internal::CopySources sources, internal::FindCopySources(options, bus));
  absl::Status result = absl::NotFoundError("no other instance is available");
  for (const std::string& address : sources.addresses) {
    absl::Status copied = Annotate(CopyFrom(address, sources.terms, options, arrival), address);
    if (copied.ok()) return copied;
    if (!absl::IsDataLoss(result)) result = std::move(copied);
  }
  return result;
}

}  // namespace daybook::cluster
