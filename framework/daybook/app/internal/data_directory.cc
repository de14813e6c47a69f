#include "daybook/app/internal/data_directory.h"

#include <boost/json/serialize.hpp>
#include <cmath>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::app {

namespace fs = std::filesystem;
using store::internal::DataLayout;

namespace {

absl::Status NoData(const DataDirectory& directory, NewDirectory if_new) {
  if (HasLog(directory, store::internal::kReadModelsFolder)) {
    return absl::NotFoundError(
        absl::StrCat("there is no data in ", directory.path,
                     " except read models, which may be the last record of lost events. Keep them, and put the folder "
                     "events back or restore a backup into a new directory. `daybook promote` accepts the loss"));
  }
  return absl::NotFoundError(absl::StrCat(
      "there is no data in ", directory.path, ". Mount its volume, correct --data_dir, or restore a backup. ",
      if_new == NewDirectory::kNeedsInit ? "Only if this service is new, run it once with --init and the same settings"
                                         : "To begin with no data, start without --must_exist"));
}

// Otherwise an operator who names the folder instead of restoring from it gets an empty service.
absl::Status CheckHoldsNoBackups(const std::string& path) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(path, error)) {
    if (!store::internal::IsInBackup(entry.path().string())) continue;
    return absl::FailedPreconditionError(absl::StrCat(path, " holds backups, and no data of a service. Run `daybook ",
                                                      "restore ", path, " NEW_DIRECTORY`, and use that directory"));
  }
  return absl::OkStatus();
}

// Files come and go during the walk; those that have gone are left out.
double BytesBelow(const std::string& path) {
  double bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator it(path, fs::directory_options::skip_permission_denied, error), end;
       !error && it != end; it.increment(error)) {
    if (store::internal::SkipLostAndFound(it)) continue;
    std::error_code not_a_file;
    const std::uintmax_t size = it->file_size(not_a_file);
    if (!not_a_file) bytes += static_cast<double>(size);
  }
  return bytes;
}

}  // namespace

absl::Status CheckIsNoBackup(const std::string& path) { return store::internal::CheckIsNoBackup(path); }

absl::StatusOr<DataDirectory> OpenDataDirectory(const std::string& path, const std::vector<std::string>& stores,
                                                NewDirectory if_new) {
  DAYBOOK_RETURN_IF_ERROR(CheckIsNoBackup(path));
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckCopyIsFinished(path));
  std::error_code error;
  DataDirectory directory;
  directory.path = fs::absolute(path, error).lexically_normal().string();
  if (error) directory.path = path;
  directory.is_new = !fs::exists(fs::path(directory.path) / store::internal::kSomePartitionsFile, error);
  for (const std::string& store : stores) {
    if (fs::exists(fs::path(directory.path) / store / "CURRENT", error)) directory.is_new = false;  // RocksDB's
    if (error) {
      return absl::UnavailableError(
          absl::StrCat("the data directory ", directory.path, " cannot be read: ", error.message()));
    }
  }
  if (directory.is_new) DAYBOOK_RETURN_IF_ERROR(CheckHoldsNoBackups(directory.path));
  if (directory.is_new && if_new != NewDirectory::kCreate) return NoData(directory, if_new);
  for (const std::string& store : stores) {
    store::internal::CreatePrivateFolders((fs::path(directory.path) / store).parent_path(), error);
    if (error) {
      return absl::UnavailableError(
          absl::StrCat("the data directory ", directory.path, " cannot be created: ", error.message()));
    }
  }
  if (directory.is_new) Log(LogLevel::kInfo, "creating a new store", {{"data_dir", directory.path}});
  return directory;
}

bool HasLog(const DataDirectory& directory, const std::string& log) {
  return store::internal::HasStore(fs::path(directory.path) / log);
}

std::size_t PartitionsIn(const std::string& data_dir) {
  const DataLayout layout = DataLayout::Read(data_dir);
  return layout.has_log ? layout.logs.size() : 0;
}

absl::StatusOr<std::vector<std::string>> EventLogsIn(const std::string& data_dir, std::size_t partitions) {
  const DataLayout layout = DataLayout::Read(data_dir);
  if (!layout.has_log) return DataLayout::ForNew(partitions).logs;
  const std::size_t there = layout.logs.size();
  if (there == partitions) return layout.logs;
  return absl::FailedPreconditionError(
      absl::StrCat(data_dir, " was created with ", there, there == 1 ? " partition" : " partitions", ", not ",
                   partitions, ". The number cannot be changed in place: start with ", there,
                   ", or copy the data into a multiple of that, with --relocate_from and a new --data_dir"));
}

void ExposeDataDirectory(const DataDirectory& directory, observe::Metrics& metrics) {
  metrics.AddCallback("data_dir_new", "1 if the data directory held no data when the process started", {},
                      [&directory] { return directory.is_new ? 1.0 : 0.0; });
  const auto add_space = [&](const char* name, const char* help, std::uintmax_t fs::space_info::* value) {
    metrics.AddCallback(name, help, {}, [&directory, value] {
      std::error_code error;
      const fs::space_info space = fs::space(directory.path, error);
      return error ? std::nan("") : static_cast<double>(space.*value);
    });
  };
  add_space("data_dir_free_bytes", "Free space on the disk that holds the data directory", &fs::space_info::available);
  add_space("data_dir_disk_bytes", "Size of the disk that holds the data directory", &fs::space_info::capacity);
  metrics.AddCallback("data_dir_bytes", "Size of the files in the data directory", {},
                      [&directory] { return BytesBelow(directory.path); });
}

std::string ToJson(const DataDirectory& directory) {
  return boost::json::serialize(
      boost::json::object{{"path", ReplaceInvalidUtf8(directory.path)}, {"new", directory.is_new}});
}

}  // namespace daybook::app
