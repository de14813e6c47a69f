#include "daybook/tool/repository/stored_register.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/scratch_folder.h"

namespace daybook::tool {

namespace fs = std::filesystem;
using store::internal::RegisterEntry;

namespace {

constexpr std::size_t kRegisterObjectsMax = 64;

absl::StatusOr<std::string> RegisterChecksum(const fs::path& file) {
  Progress progress("checked of the erasure register", fs::file_size(file));
  return ChecksumOf(file, progress);
}

}  // namespace

absl::StatusOr<StoredRegister> StoredRegister::Read(const Repository& repository, const Listing& listing) {
  StoredRegister stored;
  for (const auto& [object, bytes] : listing) {
    if (object.starts_with(kRegisterObjects)) stored.objects_.push_back(object);
  }
  const auto add = [&](std::size_t i, const absl::StatusOr<fs::path>& file) -> absl::Status {
    const std::string& object = stored.objects_[i];
    if (absl::IsDataLoss(file.status())) {
      stored.damaged_[object] = file.status();
      return absl::OkStatus();
    }
    DAYBOOK_RETURN_IF_ERROR(file.status());
    DAYBOOK_ASSIGN_OR_RETURN(const std::string checksum, RegisterChecksum(*file));
    if (!object.ends_with(checksum)) {
      stored.damaged_[object] =
          absl::DataLossError(repository.PathOf(object) + " is damaged: its checksum does not match");
      return absl::OkStatus();
    }
    DAYBOOK_ASSIGN_OR_RETURN(const Entries entries, store::internal::ReadRegister(*file));
    stored.entries_.insert(entries.begin(), entries.end());
    stored.by_entries_[std::set(entries.begin(), entries.end()).size()] = object;
    return absl::OkStatus();
  };
  DAYBOOK_RETURN_IF_ERROR(repository.ForEach(stored.objects_, listing, add));
  return stored;
}

absl::Status StoredRegister::Put(const Repository& repository, const Entries& entries) {
  DAYBOOK_ASSIGN_OR_RETURN(const ScratchFolder scratch, ScratchFolder::Make());
  const fs::path file = scratch.path() / "register";
  DAYBOOK_RETURN_IF_ERROR(store::internal::CreateRegister(file));
  DAYBOOK_RETURN_IF_ERROR(store::internal::AppendToRegister(file, entries));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string checksum, RegisterChecksum(file));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string text, ReadFile(file));
  std::string object = absl::StrCat(kRegisterObjects, TimeInName(Clock::System().Now()), "_", checksum);
  DAYBOOK_RETURN_IF_ERROR(repository.Put(object, text));
  by_entries_[std::set(entries.begin(), entries.end()).size()] = object;
  objects_.push_back(std::move(object));
  entries_.insert(entries.begin(), entries.end());
  return absl::OkStatus();
}

absl::Status StoredRegister::Add(const Repository& repository, const std::string& path) {
  std::error_code error;
  const std::uintmax_t bytes = fs::file_size(path, error);
  if (error) {
    return BackupRefusal(absl::StrCat(
        "the service's erasure register ", path, " cannot be read: ", error.message(),
        ". Without it, a restore would undo erasures. If it has another path here, name that in --erasure_register"));
  }
  if (bytes == added_bytes_) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(Entries entries, store::internal::ReadRegister(path));
  std::erase_if(entries, [this](const RegisterEntry& entry) { return entries_.contains(entry); });
  if (!entries.empty()) DAYBOOK_RETURN_IF_ERROR(Put(repository, entries));
  added_bytes_ = bytes;
  return absl::OkStatus();
}

absl::Status StoredRegister::Compact(const Repository& repository) {
  if (objects_.size() <= kRegisterObjectsMax && damaged_.empty()) return absl::OkStatus();
  if (!by_entries_.contains(size())) DAYBOOK_RETURN_IF_ERROR(Put(repository, entries()));
  const std::string whole = by_entries_.at(size());
  std::vector<std::string> replaced = std::exchange(objects_, {whole});
  std::erase(replaced, whole);
  by_entries_ = {{size(), whole}};
  damaged_.clear();
  repository.TryToRemove(replaced);
  return absl::OkStatus();
}

}  // namespace daybook::tool
