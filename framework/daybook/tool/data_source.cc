#include "daybook/tool/data_source.h"

#include <algorithm>
#include <boost/json.hpp>
#include <iostream>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"
#include "daybook/projection/internal/model_origin.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/files.h"
#include "daybook/tool/owner.h"

namespace daybook::tool {

namespace fs = std::filesystem;
using store::internal::kEventsFolder;

namespace {

constexpr absl::Duration kCheckpointMax = absl::Minutes(30);

class BackupData : public DataSource {
 public:
  explicit BackupData(const FoundBackup& backup) : DataSource(backup.path, backup.list.taken_at) {}
};

class StoppedService : public DataSource {
 public:
  explicit StoppedService(const fs::path& directory) : DataSource(directory, FormatTimestamp(Clock::System().Now())) {}

  absl::Status Lock(std::string_view if_in_use) {
    for (const StoreFolder& store : stores()) {
      const fs::path path = directory() / store.folder;
      std::error_code unknown;
      std::optional<ActingAsOwner> owner;  // a service cannot use a LOCK that root has created
      if (!fs::exists(path / "LOCK", unknown)) owner.emplace(path);
      absl::StatusOr<std::shared_ptr<void>> lock = store::LockStore(path.string());
      if (!lock.ok()) {
        return absl::FailedPreconditionError(absl::StrCat(lock.status().message(), ". ", ToAbsl(if_in_use)));
      }
      locks_.push_back(*std::move(lock));
    }
    return absl::OkStatus();
  }

 private:
  std::vector<std::shared_ptr<void>> locks_;
};

std::string CheckpointTarget(const fs::path& folder) {
  return absl::StrCat("/checkpoints/", http::PercentEncode(folder.filename().string()));
}

absl::Status RemoveCheckpoint(const std::string& address, const fs::path& folder) {
  return AskAdmin(address, http::Method::kDelete, CheckpointTarget(folder)).status();
}

class Checkpoint : public DataSource {
 public:
  static absl::StatusOr<std::unique_ptr<DataSource>> Make(const std::string& address) {
    absl::StatusOr<std::string> answer =
        AskAdmin(address, http::Method::kPost, "/checkpoints?partial=true", kCheckpointMax);
    if (absl::IsNotFound(answer.status())) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the process at ", address, " cannot copy its data while it runs. Stop it, and name its data directory"));
    }
    DAYBOOK_RETURN_IF_ERROR(answer.status());
    boost::system::error_code wrong;
    const boost::json::value made = boost::json::parse(*answer, wrong);
    const auto text = [&](const char* name) -> std::string {
      const boost::json::value* const value = wrong || !made.is_object() ? nullptr : made.as_object().if_contains(name);
      return value != nullptr && value->is_string() ? std::string(value->as_string()) : "";
    };
    const fs::path path = text("path");
    if (path.empty())
      return absl::FailedPreconditionError(absl::StrCat(address, " is not a service made with Daybook"));
    absl::StatusOr<std::shared_ptr<void>> lock = LockFolder(path, Sharing::kShared);
    if (!lock.ok() || *lock == nullptr) {
      const absl::Status removed = RemoveCheckpoint(address, path);
      return absl::FailedPreconditionError(
          absl::StrCat("the service at ", address, " has copied its data to ", path.string(),
                       ", which cannot be read from here. Run this command on the same machine, as the user of the "
                       "service or as root. ",
                       lock.status().message(), removed.ok() ? "" : " The service removes the copy later."));
    }
    return std::unique_ptr<DataSource>(new Checkpoint(address, path, text("taken_at"), *std::move(lock)));
  }
  ~Checkpoint() override {
    // Still locked, so that the service does not remove it at the same time.
    const absl::Status removed = RemoveCheckpoint(address_, origin());
    if (removed.ok()) return;
    std::cerr << origin().string() << " could not be removed, and the service removes it later (" << removed.message()
              << ")" << std::endl;
  }

  absl::StatusOr<std::string> CatchUp() override {
    const absl::StatusOr<boost::json::value> response =
        AskAdminForJson(address_, http::Method::kPost, CheckpointTarget(directory()) + "/catch_up", kCheckpointMax);
    if (absl::IsNotFound(response.status())) return std::string();  // it is not in a cluster
    DAYBOOK_RETURN_IF_ERROR(response.status());
    const boost::json::value* const cause = response->as_object().if_contains("cause");
    if (const boost::json::value* const files = response->as_object().if_contains("peer_files")) {
      peer_files_ = {address_, CheckpointTarget(origin()) + "/peer_file", origin(), {}, cause == nullptr};
      for (const boost::json::value& file : files->as_array()) {
        peer_files_->files.push_back({std::string(file.at("path").as_string()),
                                      file.at("bytes").to_number<std::uint64_t>(),
                                      file.at("modified").to_number<std::int64_t>(), ""});
      }
    }
    return cause != nullptr && cause->is_string() ? std::string(cause->as_string()) : std::string();
  }

  const PeerFiles* peer_files() const override { return peer_files_ ? &*peer_files_ : nullptr; }

 private:
  Checkpoint(std::string address, const fs::path& path, std::string taken_at, std::shared_ptr<void> lock)
      : DataSource(path, std::move(taken_at)), address_(std::move(address)), lock_(std::move(lock)) {}

  const std::string address_;
  const std::shared_ptr<void> lock_;
  std::optional<PeerFiles> peer_files_;
};

// "events/0" or "events/1-of-2", even if it has lost all its files.
bool IsFolderOfALog(const fs::path& path) {
  return path.parent_path().filename() == kEventsFolder && absl::ascii_isdigit(path.filename().string().front()) &&
         !path.has_extension();
}

// A folder above a data directory would be backed up with whatever else is there, and restored one level too deep.
absl::Status CheckIsDataDirectory(const fs::path& directory, const std::vector<StoreFolder>& stores) {
  for (const StoreFolder& store : stores) {
    const fs::path folder = store.folder;  // "events/0", "read-models", "gateway/uk", "gateway-uk"
    const fs::path top = *folder.begin();
    const auto depth = std::distance(folder.begin(), folder.end());
    if (depth == 1 || (depth == 2 && (top == kEventsFolder || top == "gateway"))) continue;
    return absl::FailedPreconditionError(absl::StrCat(directory.string(), " is not a data directory, but ",
                                                      (directory / top).string(), " may be one: name that"));
  }
  return absl::OkStatus();
}

bool HasModelOfOwnLog(const DataSource& source) {
  // The checkpoints of a query service that follows its command side look the same.
  std::error_code unknown;
  if (fs::exists(source.directory() / store::internal::kQuerySourceFile, unknown)) return false;
  const auto models = store::ReadRocksKeyValue((source.directory() / store::internal::kReadModelsFolder).string());
  if (!models.ok()) return false;
  const std::vector<std::string> tables = (*models)->TableNames();
  return std::any_of(tables.begin(), tables.end(), [&](const std::string& table) {
    const absl::StatusOr<projection::ReadModel> model = projection::ReadModel::Open(**models, table);
    return model.ok() && projection::IsBuiltFromOwnLog(*model).value_or(false);
  });
}

}  // namespace

bool HoldsCopies(const fs::path& entry) {
  return entry.filename() == store::kCheckpointsFolder || entry.filename() == store::internal::kSupersededFolder;
}

bool IsMovingReplica(const fs::path& entry) {
  return entry.parent_path().filename() == kEventsFolder &&
         (entry.extension() == ".arriving" || entry.extension() == ".removed" || entry.extension() == ".replacement");
}

absl::Status DataSource::SwitchTo(fs::path gathered) {
  directory_ = std::move(gathered);
  stores_.clear();
  logs_elsewhere_.clear();
  DAYBOOK_RETURN_IF_ERROR(FindStores());
  AddMissingLogs();
  return absl::OkStatus();
}

absl::Status DataSource::FindStores() {
  std::error_code error;
  fs::path folder = directory_;  // the last one that it went into
  auto entry = fs::recursive_directory_iterator(directory_, fs::directory_options::follow_directory_symlink, error);
  while (!error && entry != fs::recursive_directory_iterator()) {
    store::internal::SkipLostAndFound(entry);
    if (entry.depth() == 0 ? HoldsCopies(entry->path()) : IsMovingReplica(entry->path()))
      entry.disable_recursion_pending();
    const std::string file = entry->path().filename().string();
    // RocksDB's. A store that lacks one of them is damaged.
    if (file == "CURRENT" || file == "IDENTITY" || file.starts_with("MANIFEST-")) AddStore(entry->path().parent_path());
    if (entry.depth() == 1 && IsFolderOfALog(entry->path())) AddStore(entry->path());
    folder = entry->path();
    entry.increment(error);
  }
  return error ? CannotRead(folder, error) : absl::OkStatus();
}

void DataSource::AddStore(const fs::path& path) {
  const std::string folder = path.lexically_relative(directory_).string();
  const auto at = std::find_if(stores_.begin(), stores_.end(), [&](const auto& one) { return one.folder >= folder; });
  if (at != stores_.end() && at->folder == folder) return;
  // Older releases have the log of the only partition in "events".
  std::error_code unknown;
  const bool is_log = fs::exists(path / "ACKNOWLEDGED", unknown) || *fs::path(folder).begin() == kEventsFolder;
  stores_.insert(at, {folder, is_log});
}

// Adds the logs whose folders are gone, if the other stores show that the service has them.
void DataSource::AddMissingLogs() {
  std::vector<std::string> missing = store::internal::DataLayout::Read(directory_).logs;
  for (const StoreFolder& store : stores_) std::erase(missing, store.folder);
  if (std::ranges::none_of(stores_, &StoreFolder::is_log)) missing = {kEventsFolder};
  if (missing.empty()) return;
  const auto stored = store::internal::StoredLogs::Open(directory_);
  if (!stored.journal.empty()) {
    for (const auto& log : stored.logs) {
      if (std::ranges::count(stores_, log.folder, &StoreFolder::folder) == 0) logs_elsewhere_.push_back(log.folder);
    }
    return;
  }
  // Such a directory belongs to a query service or a gateway, or its first start was interrupted.
  if (!stored.has_events() && !HasModelOfOwnLog(*this)) return;
  for (const std::string& folder : missing) AddStore(directory_ / folder);
}

DataSource::DataSource(fs::path directory, std::string taken_at)
    : directory_(std::move(directory)), taken_at_(std::move(taken_at)) {}

absl::StatusOr<std::unique_ptr<DataSource>> DataSource::Open(const std::string& name, std::string_view if_in_use) {
  std::error_code error;
  std::unique_ptr<DataSource> source;
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckIsRestored(name));
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckCopyIsFinished(name));
  if (!fs::exists(name, error)) {
    if (error) return CannotRead(name, error);
    if (!IsAdminAddress(name)) {
      return absl::NotFoundError(absl::StrCat(
          name, " does not exist. Name a data directory, or a service's --admin_address, as in 127.0.0.1:9091"));
    }
    DAYBOOK_ASSIGN_OR_RETURN(source, Checkpoint::Make(name));
    DAYBOOK_RETURN_IF_ERROR(source->FindStores());
    if (fs::exists(source->directory() / store::internal::kSomePartitionsFile, error)) source->AddMissingLogs();
    return source;
  }
  const absl::StatusOr<FoundBackup> backup = FindBackup(name);
  if (backup.ok()) {
    source = std::make_unique<BackupData>(*backup);
    DAYBOOK_RETURN_IF_ERROR(source->FindStores());
    source->AddMissingLogs();
    return source;
  }
  if (!absl::IsNotFound(backup.status())) return backup.status();
  auto stopped = std::make_unique<StoppedService>(fs::absolute(name).lexically_normal());
  DAYBOOK_RETURN_IF_ERROR(stopped->FindStores());
  if (stopped->stores().empty()) {
    return absl::NotFoundError(absl::StrCat(
        name, " holds no data of a service, and no backup. Name the directory that the service has as --data_dir"));
  }
  DAYBOOK_RETURN_IF_ERROR(CheckIsDataDirectory(stopped->directory(), stopped->stores()));
  DAYBOOK_RETURN_IF_ERROR(stopped->Lock(if_in_use));
  stopped->AddMissingLogs();
  return stopped;
}

absl::StatusOr<std::unique_ptr<store::RocksEventReader>> OpenLog(const fs::path& folder,
                                                                 std::vector<absl::Status>* faults) {
  absl::StatusOr<std::unique_ptr<store::RocksEventReader>> log = store::RocksEventReader::Open(folder.string(), faults);
  if (!absl::IsNotFound(log.status())) return log;
  return absl::DataLossError(absl::StrCat(folder.string(), ": the files of the log are missing. Restore a backup"));
}

absl::StatusOr<std::vector<std::unique_ptr<store::RocksEventReader>>> OpenLogs(const DataSource& source,
                                                                               std::vector<absl::Status>* faults) {
  std::vector<std::unique_ptr<store::RocksEventReader>> logs;
  for (const StoreFolder& store : source.stores()) {
    if (!store.is_log) continue;
    absl::StatusOr<std::unique_ptr<store::RocksEventReader>> log = OpenLog(source.directory() / store.folder, faults);
    if (log.ok()) {
      logs.push_back(*std::move(log));
    } else if (faults != nullptr && absl::IsDataLoss(log.status())) {
      faults->push_back(log.status());
    } else {
      return log.status();
    }
  }
  if (logs.empty() && faults != nullptr && !faults->empty()) return faults->back();
  return logs;
}

absl::Status CheckHasAllLogs(const DataSource& source, const std::string& name, std::string_view remedy) {
  if (source.logs_elsewhere().empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(name, " belongs to an instance of a cluster, and lacks ",
                                                    absl::StrJoin(source.logs_elsewhere(), ", "), ". ",
                                                    ToAbsl(remedy)));
}

absl::Status CheckIsWholeService(const std::vector<StoreFolder>& stores, const std::string& name) {
  for (const StoreFolder& store : stores) {
    if (store.folder != "." && (!store.is_log || *fs::path(store.folder).begin() == kEventsFolder)) continue;
    return absl::FailedPreconditionError(absl::StrCat(name, store.folder == "." ? " is one store" : " is only a part",
                                                      " of a service. Name the data directory that it is in"));
  }
  return absl::OkStatus();
}

absl::Status CheckMayChange(const std::string& directory) {
  if (IsAdminAddress(directory)) {
    return absl::FailedPreconditionError(directory + " is an address. Stop the service, and name its data directory");
  }
  if (FindBackup(directory).ok() || !BackupsIn(directory).empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(directory, " is a backup, which stays as it is: run daybook restore, and name the new directory"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<StoreFolder>> StoresToChange(const std::string& directory) {
  DAYBOOK_RETURN_IF_ERROR(CheckMayChange(directory));
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<DataSource> source,
                           DataSource::Open(directory, "Stop the service first"));
  return source->stores();
}

}  // namespace daybook::tool
