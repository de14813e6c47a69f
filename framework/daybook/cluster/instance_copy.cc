#include "daybook/cluster/instance_copy.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <set>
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
#include "daybook/cluster/internal/copied_files.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/known_terms.h"
#include "daybook/cluster/journal_owner.h"
#include "daybook/forwarding/folder_copy.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::cluster {

namespace fs = std::filesystem;

namespace {

constexpr absl::Duration kFindTimeout = absl::Seconds(10);
constexpr std::size_t kMarkerRecords = 256;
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

// The latest one comes first.
absl::StatusOr<std::vector<std::string>> AnnouncedAddresses(bus::Bus& bus, const std::string& journal) {
  const bus::TopicPartition marker = {internal::MarkerTopicOf(journal), bus::BusPartition(0)};
  DAYBOOK_ASSIGN_OR_RETURN(const bus::RecordBatch tail, bus::ReadTail(bus, marker, kMarkerRecords, kFindTimeout));
  std::vector<std::string> addresses;
  for (const bus::Record& record : tail.records()) {
    const std::string_view value = record.value.value_or("");
    if (!value.starts_with(internal::kMarkerAddressPrefix)) continue;
    addresses.emplace(addresses.begin(), value.substr(internal::kMarkerAddressPrefix.size()));
  }
  return addresses;
}

absl::Status CopyFrom(const std::string& address, const std::vector<std::uint64_t>& terms,
                      const InstanceCopyOptions& options, const ArrivalFolder& arrival) {
  const absl::Duration begun = MonotonicNow();
  const fs::path data_dir = options.data_dir;
  const fs::path& folder = arrival.path();
  std::error_code error;
  DAYBOOK_RETURN_IF_ERROR(arrival.Clear());
  Log(LogLevel::kInfo, "this new instance requests the data of another instance", {{"address", address}});
  internal::CopiedFiles files(folder);
  DAYBOOK_RETURN_IF_ERROR(
      forwarding::CopyFolder({.address = address, .journal = options.journal, .tls = options.tls, .terms = terms},
                             [&](const forwarding::FolderPiece& piece) {
                               if (options.on_progress)
                                 options.on_progress(files.bytes() + piece.bytes.size(), piece.folder_bytes);
                               return files.Take(piece);
                             }));
  DAYBOOK_RETURN_IF_ERROR(files.End());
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
       {"bytes", static_cast<std::int64_t>(files.bytes())},
       {"seconds", absl::ToDoubleSeconds(MonotonicNow() - begun)}});
  return absl::OkStatus();
}

}  // namespace

absl::Status CopyFromInstance(const InstanceCopyOptions& options, bus::Bus& bus) {
  ArrivalFolder arrival(options.data_dir);
  DAYBOOK_RETURN_IF_ERROR(arrival.Lock());
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<OwnerSearch> search, OwnerSearch::Open(bus));
  std::vector<std::uint64_t> terms;
  std::set<std::string> asked = {""};
  absl::Status last = absl::NotFoundError("no other instance is available");
  const auto copies_from = [&](const std::string& address) {
    if (asked.insert(address).second) last = Annotate(CopyFrom(address, terms, options, arrival), address);
    return last.ok();
  };
  for (std::size_t i = 0; i < options.partitions; ++i) {
    const bus::TopicPartition journal = {options.journal, bus::BusPartition(static_cast<std::int32_t>(i))};
    const absl::StatusOr<Term> term = search->Find(journal, kFindTimeout);
    if (!term.ok() && options.journal_expires) break;  // the record that began the term may have expired
    DAYBOOK_RETURN_IF_ERROR(term.status());
    if (term->writer != Uuid()) terms.push_back(internal::HashOfTerm(term->writer));
    if (copies_from(term->address)) return last;
  }
  if (!options.journal_expires) return last;
  const absl::StatusOr<std::vector<std::string>> announced = AnnouncedAddresses(bus, options.journal);
  if (!announced.ok()) return Annotate(announced.status(), internal::MarkerTopicOf(options.journal));
  for (const std::string& address : *announced) {
    if (copies_from(address)) break;
  }
  return last;
}

}  // namespace daybook::cluster
