#include "daybook/erasure/internal/sweep/purged_erasures.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::erasure::internal {

absl::Status PurgedErasures::Add(std::vector<ErasureNote> erasures) {
  Purge purge = {std::move(erasures), {}};
  const std::filesystem::path folder = data_dir_ / store::kCheckpointsFolder;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    purge.checkpoints.push_back(entry->path());
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return absl::FailedPreconditionError(absl::StrCat("cannot list ", folder.string(), ": ", error.message()));
  }
  // Without --copies, the replacement of a damaged replica waits beside it for a restart.
  if (replicas_ == nullptr) {
    for (const std::string& log : store::internal::DataLayout::Read(data_dir_).logs) {
      for (const char* const suffix : {".arriving", ".replacement"})
        purge.checkpoints.push_back(data_dir_ / (log + suffix));
    }
  }
  {
    const absl::MutexLock lock(&mu_);
    purges_.push_back(std::move(purge));
  }
  return Update();
}

absl::Status PurgedErasures::Update() {
  const absl::MutexLock lock(&mu_);
  for (auto purge = purges_.begin(); purge != purges_.end();) {
    const auto held = std::ranges::find_if(purge->checkpoints, [](const std::filesystem::path& checkpoint) {
      std::error_code error;
      return std::filesystem::exists(checkpoint, error) || error;
    });
    absl::Status obstacle;
    if (held != purge->checkpoints.end()) {
      obstacle = absl::UnavailableError(
          absl::StrCat("the checkpoint ", held->string(), " may still hold the values. It is removed when the ",
                       "repair, the backup or the `daybook` command that reads it has ended"));
    } else if (const absl::Status files = replicas_ == nullptr ? absl::OkStatus() : replicas_->Check(); !files.ok()) {
      obstacle = absl::UnavailableError(files.message());
    }
    if (obstacle.ok()) {
      const std::vector<ErasureNote> erasures = std::move(purge->erasures);
      purge = purges_.erase(purge);  // after an error, the next sweep repeats them
      DAYBOOK_RETURN_IF_ERROR(list_.MarkSwept(erasures, Clock::System().Now()));
      continue;
    }
    if (std::exchange(purge->reported, obstacle) != obstacle) {
      for (const ErasureNote& erasure : purge->erasures) list_.SetObstacle(erasure, obstacle);
    }
    ++purge;
  }
  return absl::OkStatus();
}

std::set<std::uint64_t> PurgedErasures::Waiting() const {
  std::set<std::uint64_t> places;
  const absl::MutexLock lock(&mu_);
  for (const Purge& purge : purges_) {
    for (const ErasureNote& erasure : purge.erasures) places.insert(Pack(PlaceOf(erasure)));
  }
  return places;
}

}  // namespace daybook::erasure::internal
