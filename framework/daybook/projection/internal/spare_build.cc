#include "daybook/projection/internal/spare_build.h"

#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/packed_position.h"

namespace daybook::projection::internal {
namespace {
constexpr absl::Duration kSparePoll = absl::Milliseconds(5);
}  // namespace

SpareBuild::SpareBuild(const Worker& live, const ProjectorOptions& options, Worker::Settings settings,
                       std::shared_ptr<const ModelTable> table)
    : live_(live),
      started_at_(MonotonicNow()),
      board_(Clock::System(), options.partition, live.logs()),
      worker_(live.NewSpare(std::move(table), board_, options.fold_cache_bytes_max)) {
  DAYBOOK_CHECK(board_.AddName(live.name()).ok(), "the board is empty");
  board_.SetParked(0, worker_->parked());
  settings.on_shown = nullptr;
  for (std::size_t log = 0; log < live.logs(); ++log) {
    threads_.push_back(daybook::internal::StartThread("r:" + std::string(live.name()),
                                                      [this, log, settings] { worker_->Run(log, settings); }));
  }
}

absl::StatusOr<bool> SpareBuild::Reaches(const LogPlaces& places, absl::Duration timeout, const std::stop_token& stop) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  do {
    bool has_reached = true;
    for (const ProgressBoard::Row& row : board_.Rows()) {
      DAYBOOK_RETURN_IF_ERROR(row.error);
      has_reached = has_reached && row.CaughtUp() && row.position >= places[row.log].position;
    }
    if (has_reached || MonotonicNow() > deadline) return has_reached;
  } while (!daybook::internal::WaitForStop(stop, kSparePoll));
  return absl::CancelledError("the rebuild was stopped");
}

absl::Status SpareBuild::CheckParksNoMore(const LogPlaces& places) const {
  for (const ParkedKey& key : worker_->parked().List("", std::numeric_limits<std::size_t>::max())) {
    if (Unpack(key.first) > places[LogOf(key.first)].position || live_.parked().Has(key.first)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the new rows would lack changes of ", key.key, ", because an event fails: ", key.why,
                     ". Correct the projection, or rebuild with --wrong, which parks the event"));
  }
  return absl::OkStatus();
}

void SpareBuild::Stop() {
  worker_->Cancel();
  threads_.clear();
}

void SpareBuild::Describe(RebuildStatus& status) const {
  for (const ProgressBoard::Row& row : board_.Rows()) status.position += row.position.value();
  status.waiting = worker_->waiting();
  if (status.position == 0 || status.position >= status.log_end) return;
  const double left = static_cast<double>(status.log_end - status.position) / static_cast<double>(status.position);
  status.time_left = (MonotonicNow() - started_at_) * left;
}

}  // namespace daybook::projection::internal
