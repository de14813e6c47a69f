#include "daybook/host/internal/restart_watch.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

constexpr absl::Duration kRestartCheckInterval = absl::Seconds(1);
constexpr int kFindingsForRestart = 5;
constexpr std::uintmax_t kAmpleFreeBytes = std::uintmax_t{1} << 30U;
constexpr std::uintmax_t kTrialFileBytesMax = std::uintmax_t{64} << 20U;

bool IsFullDisk(const absl::Status& status) {
  return daybook::internal::CauseOf(status) == daybook::internal::cause::kDiskFull;
}

// Only these checks report the service's own stores.
bool ReportsStore(const observe::Health::Line& check) {
  return check.name == "partition" || check.name == "cluster" || check.name == "read_models" || check.name == "gateway";
}

absl::Status FindFullDiskError(const observe::Health& health, const std::vector<store::OpenStore>& stores) {
  bool is_ready = true;
  for (const observe::Health::Line& check : health.Report()) {
    if (ReportsStore(check) && IsFullDisk(check.status)) return check.status;
    is_ready = is_ready && check.status.ok();
  }
  if (is_ready) return absl::OkStatus();
  for (const store::OpenStore& one : stores) {
    // An empty batch changes nothing, but a store that has failed refuses it.
    absl::Status writable = one.events != nullptr
                                ? one.events->health()
                                : one.rows->Write(store::WriteBatch(), store::Durability::kReplayable);
    if (IsFullDisk(writable)) return writable;
  }
  return absl::OkStatus();
}

bool HasRoomToRestart(const std::string& data_dir) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(data_dir, error);
  const std::uintmax_t needed = std::min(space.capacity / 10, kAmpleFreeBytes);
  if (error || space.available < needed) return false;
  // Only a real file reveals an exhausted quota, or a lack of inodes.
  std::string path = data_dir + "/space-check-XXXXXX";
  const int file = mkostemp(path.data(), O_CLOEXEC);
  if (file < 0) return false;
  unlink(path.c_str());
  const bool fits = posix_fallocate(file, 0, static_cast<off_t>(std::min(needed / 2, kTrialFileBytesMax))) == 0;
  close(file);
  return fits;
}

}  // namespace

RestartWatch::RestartWatch(observe::Health& health, std::vector<std::function<absl::Status()>> checks)
    : health_(health), checks_(std::move(checks)), task_(kRestartCheckInterval, [this] { Look(); }) {}

void RestartWatch::Look() {
  if (!health_.alive().ok()) return;
  absl::Status finding;
  for (const auto& check : checks_) finding.Update(check());
  findings_in_a_row_ = finding.ok() ? 0 : findings_in_a_row_ + 1;
  if (findings_in_a_row_ < kFindingsForRestart) return;
  Log(LogLevel::kError, "this process needs a restart", {{"why", std::string(finding.message())}});
  health_.SetDead(WithReason(absl::UnavailableError(absl::StrCat("this process needs a restart: ", finding.message())),
                             "RESTART_NEEDED"));
}

absl::Status CheckRestartAfterFullDisk(const observe::Health& health, const std::string& data_dir,
                                       const std::vector<store::OpenStore>& stores) {
  const absl::Status error = FindFullDiskError(health, stores);
  if (error.ok() || !HasRoomToRestart(data_dir)) return absl::OkStatus();
  return Annotate(error, "the disk was full, and has room again");
}

}  // namespace daybook::app::internal
