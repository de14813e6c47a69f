#include "daybook/engine/internal/upgrade/check_progress.h"

#include <limits>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/upgrade/log_sample.h"

namespace daybook::app::internal {
namespace {

constexpr std::uint64_t kFinishedPass = std::numeric_limits<std::uint64_t>::max();
constexpr absl::Duration kProgressInterval = absl::Seconds(5);

}  // namespace

CheckProgress::CheckProgress(std::string data_dir, const std::string& program)
    : data_dir_(std::move(data_dir)), record_(FoldRecord::Read(data_dir_)) {
  if (std::exchange(record_.begun_by, program) != program) record_.progress.clear();
}

FoldRecord CheckProgress::record() const {
  const absl::MutexLock lock(&mu_);
  return record_;
}

absl::Status CheckProgress::Change(absl::FunctionRef<void(FoldRecord&)> change) {
  const absl::MutexLock lock(&mu_);
  change(record_);
  return record_.Write(data_dir_);
}

absl::Status CheckProgress::Store(const std::string& pass, std::uint64_t position) {
  return Change([&](FoldRecord& record) { record.progress[pass] = position; });
}

bool CheckProgress::IsFinished(const std::string& pass) const { return record().progress[pass] == kFinishedPass; }

absl::Status CheckProgress::Finish(const std::string& pass) { return Store(pass, kFinishedPass); }

absl::StatusOr<std::string> CheckProgress::Continue(const std::string& pass, const store::EventStore& log, Pacer& pacer,
                                                    PageCheck check) {
  const Position end = log.DurableWatermark();
  absl::Duration store_at = MonotonicNow() + kProgressInterval;
  for (Position after(record().progress[pass]); after < end; after = after.Plus(kLogPageEvents)) {
    if (MonotonicNow() >= store_at) {
      DAYBOOK_RETURN_IF_ERROR(Store(pass, after.value()));
      store_at = MonotonicNow() + kProgressInterval;
    }
    pacer.Pause();
    if (pacer.stop().stop_requested()) return absl::CancelledError("the service is stopping");
    DAYBOOK_ASSIGN_OR_RETURN(std::string difference, check(after));
    if (!difference.empty()) return difference;
  }
  if (end.value() > kLogPageEvents) DAYBOOK_RETURN_IF_ERROR(Finish(pass));  // one page costs less than a sync
  return "";
}

}  // namespace daybook::app::internal
