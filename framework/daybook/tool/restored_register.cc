#include "daybook/tool/restored_register.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/tool/files.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

namespace fs = std::filesystem;
using store::internal::kRegisterFile;
using store::internal::RegisterEntry;

namespace {

bool IsRegisterIntact(const FoundBackup& backup) {
  const auto listed = std::ranges::find(backup.list.files, kRegisterFile, &BackedUpFile::path);
  if (listed == backup.list.files.end()) return true;
  Progress progress("checked of the erasure register", listed->bytes);
  return ChecksumOf(backup.path / kRegisterFile, progress).value_or("") == listed->checksum;
}

}  // namespace

absl::StatusOr<std::vector<RegisterEntry>> ErasuresOfFolder(const FoundBackup& backup) {
  std::vector<fs::path> registers = store::internal::RegistersOf(backup.path);
  const std::uint64_t identity = store::internal::IdentityIn(backup.path);
  std::error_code error;
  fs::path damaged;
  // Each register has the entries of the earlier ones, so only the newest must be intact.
  for (const FoundBackup& other : BackupsIn(fs::canonical(backup.path, error).parent_path())) {
    if (store::internal::IdentityIn(other.path) != identity) continue;
    damaged = IsRegisterIntact(other) ? fs::path() : other.path;
    if (!damaged.empty()) std::erase(registers, damaged / kRegisterFile);
  }
  if (damaged.empty()) return store::internal::ReadRegisters(registers);
  return absl::DataLossError(absl::StrCat(
      (damaged / kRegisterFile).string(), " is damaged or missing, so erased data could return, and nothing was ",
      "restored. Move that backup out of its folder, and repeat the erasures since the one before it"));
}

absl::Status RestoreRegister(std::vector<RegisterEntry> known, const std::string& named, const RestoreFolder& target) {
  std::vector<fs::path> registers = store::internal::RegistersBeside(target.directory(), target.data());
  if (!named.empty()) {
    const fs::path inside = fs::weakly_canonical(fs::absolute(named)).lexically_relative(target.directory());
    if (!inside.empty() && *inside.begin() != "..") {
      return absl::InvalidArgumentError(
          "--erasure_register must be outside the data directory, if possible on another disk");
    }
    DAYBOOK_RETURN_IF_ERROR(CreateFolders(fs::absolute(named).parent_path()));
    DAYBOOK_RETURN_IF_ERROR(store::internal::CreateRegister(named));
    registers.emplace_back(named);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<RegisterEntry> found, store::internal::ReadRegisters(registers));
  known.insert(known.end(), found.begin(), found.end());
  if (known.empty()) return absl::OkStatus();
  if (!named.empty()) DAYBOOK_RETURN_IF_ERROR(store::internal::MergeIntoRegister(named, known));
  return store::internal::MergeIntoRegister(target.data() / kRegisterFile, std::move(known));
}

}  // namespace daybook::tool
