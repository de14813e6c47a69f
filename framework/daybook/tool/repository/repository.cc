#include "daybook/tool/repository/repository.h"

#include <algorithm>
#include <iostream>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/conflicts.h"
#include "daybook/tool/files.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/repository/scratch_folder.h"

namespace daybook::tool {

namespace fs = std::filesystem;
using store::internal::kRepositoryFile;

namespace {

constexpr std::string_view kRclonePrefix = "rclone:";
constexpr char kRepositoryVersion[] = "{\"version\":1}\n";
constexpr char kBackupRefused[] = "BACKUP_REFUSED";
// Of one run of rclone. They limit the scratch space, and the time between two progress reports.
constexpr std::uint64_t kTransferBytesMax = std::uint64_t{256} << 20;
constexpr std::size_t kTransferObjectsMax = 2000;

bool BelongsToRepository(const std::string& object) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{kManifestObjects, kFileObjects, kRegisterObjects, kSegmentObjects,
                                         kReceiptObjects, kUnfinishedObjects, kConflictObjects},
      [&](const char* folder) { return object.starts_with(folder); });
}

std::uint64_t ListedBytes(const Listing& listing, const std::string& object) {
  const auto found = listing.find(object);
  return found == listing.end() ? 0 : found->second;
}

}  // namespace

absl::Status BackupRefusal(absl::string_view message) {
  return WithReason(absl::FailedPreconditionError(message), kBackupRefused);
}

bool IsBackupRefusal(const absl::Status& status) { return ReasonOf(status) == kBackupRefused; }

std::string TimeInName(Timestamp time) { return FolderOf(FormatTimestamp(time)); }

std::optional<Timestamp> TimeOfObject(std::string_view name) {
  const std::string_view last = name.substr(name.rfind('/') + 1);
  std::string text(last.substr(0, last.find('Z') + 1));
  const std::size_t clock = text.find('T');
  if (clock == std::string::npos) return std::nullopt;
  std::replace(text.begin() + static_cast<std::ptrdiff_t>(clock), text.end(), '-', ':');
  const absl::StatusOr<Timestamp> time = ParseTimestamp(text);
  return time.ok() ? std::optional(*time) : std::nullopt;
}

Repository::Repository(std::string name, std::shared_ptr<ObjectStore> objects)
    : name_(std::move(name)), objects_(std::move(objects)) {}

bool Repository::IsNamedBy(const std::string& name) {
  std::error_code unknown;
  return name.starts_with(kRclonePrefix) || fs::exists(fs::path(name) / kRepositoryFile, unknown);
}

absl::StatusOr<Repository> Repository::Open(const std::string& name, IfEmpty if_empty, std::stop_token stop) {
  const bool is_remote = name.starts_with(kRclonePrefix);
  const std::string path = name.substr(is_remote ? kRclonePrefix.size() : 0);
  // Either mistake would put the backups on this machine's disk.
  std::error_code unknown;
  const bool has_remote = absl::StrContains(path.substr(0, path.find('/')), ':');
  if (is_remote ? !absl::StrContains(path, ':') : has_remote && !fs::exists(name, unknown)) {
    return BackupRefusal(absl::StrCat(name, " is not a repository's name. For a bucket, define a remote with `rclone ",
                                      "config`, and write rclone:REMOTE:PATH, as in rclone:vault:orders"));
  }
  const Repository repository(name, is_remote ? NewRcloneObjects(path, std::move(stop)) : NewFolderObjects(path));
  DAYBOOK_ASSIGN_OR_RETURN(const Listing marker, repository.objects_->Find({kRepositoryFile}));
  if (marker.empty() && if_empty == IfEmpty::kCreate) {
    DAYBOOK_RETURN_IF_ERROR(repository.Create());
    return repository;
  }
  DAYBOOK_RETURN_IF_ERROR(repository.CheckMarked(marker));
  DAYBOOK_RETURN_IF_ERROR(repository.CheckVersion(marker));
  return repository;
}

absl::Status Repository::Create() const {
  DAYBOOK_ASSIGN_OR_RETURN(const Listing listing, objects_->List(""));
  for (const auto& [object, bytes] : listing) {
    if (BelongsToRepository(object)) continue;
    return BackupRefusal(absl::StrCat(name_, " is not empty: it holds ", object, ". Name a new path for a repository"));
  }
  return Put(kRepositoryFile, kRepositoryVersion);
}

absl::Status Repository::CheckVersion(const Listing& listing) const {
  return ForEach({kRepositoryFile}, listing, [&](std::size_t, const absl::StatusOr<fs::path>& file) -> absl::Status {
    DAYBOOK_RETURN_IF_ERROR(file.status());
    DAYBOOK_ASSIGN_OR_RETURN(const std::string text, ReadFile(*file));
    if (text == kRepositoryVersion) return absl::OkStatus();
    return BackupRefusal(absl::StrCat(PathOf(kRepositoryFile), " is damaged, or from a later release of daybook. Use ",
                                      "that release, or replace a damaged object with this line: {\"version\":1}"));
  });
}

absl::Status Repository::CheckMarked(const Listing& listing) const {
  if (listing.contains(kRepositoryFile)) return absl::OkStatus();
  return BackupRefusal(absl::StrCat(name_, " holds no repository: ", kRepositoryFile, " is missing. Check the path, ",
                                    is_folder() ? "and that its disk is mounted" : "and rclone's encryption password",
                                    ". Only a new repository needs daybook backup --init"));
}

bool Repository::is_folder() const { return !name_.starts_with(kRclonePrefix); }

std::string Repository::PathOf(const std::string& object) const {
  return absl::StrCat(name_, name_.ends_with(':') || name_.ends_with('/') ? "" : "/", object);
}

absl::StatusOr<Listing> Repository::List() const {
  DAYBOOK_ASSIGN_OR_RETURN(Listing listing, objects_->List(""));
  DAYBOOK_RETURN_IF_ERROR(CheckMarked(listing));
  return listing;
}

absl::Status Repository::CheckStored(const Listing& expected, const Listing& listing) const {
  for (const auto& [object, bytes] : expected) {
    if (listing.contains(object) && listing.at(object) == bytes) continue;
    return absl::UnavailableError(absl::StrCat(PathOf(object), " was uploaded, but is not listed with its ", bytes,
                                               " bytes. Check the storage, and run the command again"));
  }
  return CheckMarked(listing);
}

absl::Status Repository::Put(const std::string& object, std::string_view bytes) const {
  DAYBOOK_RETURN_IF_ERROR(objects_->Put(object, bytes));
  DAYBOOK_ASSIGN_OR_RETURN(const Listing listing, objects_->Find({object, kRepositoryFile}));
  return CheckStored({{object, bytes.size()}}, listing);
}

absl::StatusOr<Listing> Repository::ListReceipts() const { return objects_->List(kReceiptObjects); }

absl::StatusOr<Listing> Repository::PutReceipt(const std::string& object) const {
  const std::string receipt = kReceiptObjects + object;
  DAYBOOK_RETURN_IF_ERROR(objects_->Put(receipt, ""));
  DAYBOOK_ASSIGN_OR_RETURN(Listing receipts, ListReceipts());
  if (receipts.contains(receipt)) return receipts;
  return absl::UnavailableError(PathOf(receipt) +
                                " was uploaded, but is not listed. Check the storage, and run the command again");
}

absl::StatusOr<Listing> Repository::Find(const std::vector<std::string>& objects) const {
  return objects_->Find(objects);
}

absl::Status Repository::Upload(const std::map<std::string, fs::path>& files) const {
  std::uint64_t total = 0;
  for (const auto& [object, file] : files) total += fs::file_size(file);
  Progress progress("uploaded", total);
  for (auto next = files.begin(); next != files.end();) {
    std::map<std::string, fs::path> batch;
    std::uint64_t bytes = 0;
    for (; next != files.end() && bytes < kTransferBytesMax && batch.size() < kTransferObjectsMax; ++next) {
      bytes += fs::file_size(next->second);
      batch.insert(*next);
    }
    DAYBOOK_RETURN_IF_ERROR(objects_->Upload(batch));
    progress.Add(bytes);
  }
  return absl::OkStatus();
}

absl::Status Repository::Remove(const std::vector<std::string>& objects) const {
  if (objects.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(objects_->Remove(objects));
  DAYBOOK_ASSIGN_OR_RETURN(const Listing left, objects_->Find(objects));
  if (left.empty()) return absl::OkStatus();
  return absl::UnavailableError(
      PathOf(left.begin()->first) +
      " cannot be removed. Check the storage's permissions, and that it locks objects for less than --keep_for");
}

bool Repository::TryToRemove(const std::vector<std::string>& objects) const {
  const absl::Status removed = Remove(objects);
  if (!removed.ok()) std::cerr << absl::StrCat("objects that are no longer needed stay: ", removed.message(), "\n");
  return removed.ok();
}

absl::StatusOr<fs::path> Repository::CheckDownload(const std::string& object, const Listing& listing,
                                                   const fs::path& folder, absl::Status downloaded) const {
  if (!listing.contains(object)) return absl::DataLossError(PathOf(object) + " is missing");
  const auto is_complete = [&] {
    std::error_code error;
    return fs::file_size(folder / object, error) == listing.at(object) && !error;
  };
  // The damaged object may be another one of the batch.
  if (!is_complete() && absl::IsDataLoss(downloaded)) downloaded = objects_->Download({object}, folder);
  if (is_complete()) return folder / object;
  if (absl::IsDataLoss(downloaded)) return Annotate(downloaded, PathOf(object) + " is damaged");
  return absl::UnavailableError(absl::StrCat(PathOf(object), " cannot be downloaded into ",
                                             folder.parent_path().string(), downloaded.ok() ? "" : ": ",
                                             downloaded.message()));
}

absl::Status Repository::ForEach(const std::vector<std::string>& objects, const Listing& listing, Visitor visit,
                                 const fs::path& room) const {
  std::uint64_t total = 0;
  for (const std::string& object : objects) total += ListedBytes(listing, object);
  Progress progress("downloaded", total);
  for (std::size_t first = 0, end = 0; first < objects.size(); first = end) {
    Listing batch;
    for (std::uint64_t bytes = 0;
         end < objects.size() && bytes < kTransferBytesMax && end - first < kTransferObjectsMax; ++end) {
      if (listing.contains(objects[end])) bytes += batch[objects[end]] = listing.at(objects[end]);
    }
    std::vector<std::string> names;
    for (const auto& [object, bytes] : batch) names.push_back(object);
    DAYBOOK_ASSIGN_OR_RETURN(const ScratchFolder folder, ScratchFolder::Make(room));
    const absl::Status downloaded = names.empty() ? absl::OkStatus() : objects_->Download(names, folder.path());
    if (absl::IsCancelled(downloaded)) return downloaded;
    for (std::size_t i = first; i < end; ++i) {
      DAYBOOK_RETURN_IF_ERROR(visit(i, CheckDownload(objects[i], listing, folder.path(), downloaded)));
      progress.Add(ListedBytes(listing, objects[i]));
    }
  }
  return absl::OkStatus();
}

}  // namespace daybook::tool
