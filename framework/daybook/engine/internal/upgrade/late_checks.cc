#include "daybook/engine/internal/upgrade/late_checks.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/log_readers.h"
#include "daybook/engine/internal/upgrade/row_sample.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {
namespace {

// With a large log, a new build's start waits at most this long for the comparison, which runs at full speed meanwhile.
constexpr absl::Duration kStartDelayMax = absl::Milliseconds(1500);
constexpr std::uint64_t kSmallLogEventsMax = 10'000;
constexpr absl::Duration kSampleTick = absl::Seconds(10);
// The pauses between two renewals of the row sample double, because a young log changes fastest.
constexpr absl::Duration kSamplePauseMax = absl::Hours(1);

}  // namespace

bool HasSmallLog(Engine& engine) {
  // A log elsewhere looks empty until it is reached. Data in memory is not compared.
  if (engine.is_shared() || EngineCore::Of(engine).has_external_events() || engine.directory().path.empty())
    return false;
  std::uint64_t events = 0;
  for (const LogPlace& end : engine.LogEnds()) events += end.position.value();
  return events <= kSmallLogEventsMax;
}

LateChecks::LateChecks(const ServiceParts& parts, Engine& engine, std::shared_ptr<PlacementGuard> placement)
    : engine_(engine), placement_(std::move(placement)) {
  if (placement_ != nullptr) {  // a sweep would miss the other branches of a split stream
    const LogReader::Progress progress = [guard = placement_](const ErasingEvent& event) {
      const absl::Status placed = guard->CheckStream(event.stream);
      return placed.ok() ? placed : absl::UnavailableError(placed.message());
    };
    EngineCore::Of(engine).readers().push_back({"placement check", [progress] { return progress; }});
  }
  if (!engine.directory().path.empty()) folds_.emplace(parts, engine, ProgramId());
}

absl::Status LateChecks::CheckRowSample() {
  const absl::Duration begun = MonotonicNow();
  absl::Status checked = folds_ ? folds_->CheckRowSample() : absl::OkStatus();
  row_sample_took_ = MonotonicNow() - begun;
  return checked;
}

void LateChecks::Start() {
  if (placement_ == nullptr && !folds_) return;
  const bool is_new_build = folds_ && folds_->is_new_build();
  start_deadline_ = MonotonicNow() + kStartDelayMax - row_sample_took_;
  thread_ = daybook::internal::StartThread("late-checks", [this](const std::stop_token& stop) { Run(stop); });
  if (folds_) {
    sample_thread_ =
        daybook::internal::StartThread("row-sample", [this](const std::stop_token& stop) { RunSampling(stop); });
  }
  if (folds_ && !EngineCore::Of(engine_).has_external_events()) {
    tag_thread_ = daybook::internal::StartThread(
        "tag-repair", [this](const std::stop_token& stop) { folds_->RepairTagsOnDemand(stop); });
  }
  const auto is_external = [this](const std::string& model) {
    return projection::internal::RunnerAccess::External(engine_.models(), model) != nullptr;
  };
  const bool has_external = folds_ && !EngineCore::Of(engine_).has_external_events() &&
                            std::ranges::any_of(engine_.models().Names(), is_external);
  if (has_external) {
    external_thread_ =
        daybook::internal::StartThread("external-checks", [this](const std::stop_token& stop) { RunExternal(stop); });
  }
  if (!is_new_build) return;
  const absl::Duration deadline = HasSmallLog(engine_) ? MonotonicNow() + kSmallLogWaitMax : start_deadline_;
  has_tried_.SleepAtMost(deadline - MonotonicNow());
  if (MonotonicNow() >= deadline)
    Log(LogLevel::kInfo, "the comparison of this new build with the stored data continues in the background");
  if (has_external && !engine_.directory().is_new) has_checked_external_.SleepAtMost(start_deadline_ - MonotonicNow());
}

void LateChecks::Run(const std::stop_token& stop) {
  daybook::internal::Backoff backoff(absl::Milliseconds(200), absl::Seconds(20));
  absl::Duration warn_at = MonotonicNow() + absl::Minutes(1);
  while (true) {
    const absl::Duration begun = MonotonicNow();
    const absl::Status checked = Check(stop);
    has_tried_.Wake();
    if (checked.ok() || stop.stop_requested()) break;
    if (MonotonicNow() >= warn_at) {
      warn_at = MonotonicNow() + absl::Minutes(10);
      Log(LogLevel::kWarning, "the program is not fully compared with its data yet; retrying",
          {{"error", checked.ToString()}});
    }
    // A costly attempt is repeated less often.
    daybook::internal::WaitForStop(stop, backoff.Next() + std::min(MonotonicNow() - begun, absl::Minutes(1)));
    if (stop.stop_requested()) return;
  }
  // A program may exit without stopping its engine, and ThreadSanitizer reports an ended thread as leaked then.
  daybook::internal::WaitForStop(stop, absl::InfiniteDuration());
}

void LateChecks::RunExternal(const std::stop_token& stop) {
  absl::Duration warn_at = MonotonicNow() + absl::Minutes(1);
  absl::Duration pause;
  while (!daybook::internal::WaitForStop(stop, pause)) {
    const absl::Duration begun = MonotonicNow();
    Pacer pacer = NewPacer(stop);
    const absl::Status checked = folds_->CheckExternalModels(pacer);
    pause = begun < start_deadline_ && !checked.ok() ? absl::Milliseconds(50) : absl::Seconds(1);
    if (checked.ok()) {
      has_checked_external_.Wake();
      warn_at = MonotonicNow() + absl::Minutes(1);
      continue;
    }
    pause += std::min(MonotonicNow() - begun, absl::Minutes(1));
    if (stop.stop_requested() || begun < warn_at) continue;
    warn_at = begun + absl::Minutes(10);
    Log(LogLevel::kWarning, "an external read model is not compared with this build yet; retrying",
        {{"error", checked.ToString()}});
  }
}

void LateChecks::RunSampling(const std::stop_token& stop) {
  if (daybook::internal::WaitForStop(stop, kSampleTick)) return;
  std::size_t known_types = 0;
  absl::Duration pause = kSampleTick;
  absl::Duration renew_at;
  // After a conflict, the rows have not been compared with the last sample.
  for (bool is_last = false; !is_last && engine_.conflict().ok(); daybook::internal::WaitForStop(stop, kSampleTick)) {
    is_last = stop.stop_requested();  // a new build may follow, so the newest types are still added
    const bool is_due = !is_last && MonotonicNow() >= renew_at;
    absl::Status sampled = is_due ? RenewRowSample(engine_, stop) : absl::OkStatus();
    sampled.Update(ExtendRowSample(engine_, known_types));
    if (!is_due) continue;
    pause = std::min(2 * pause, kSamplePauseMax);
    renew_at = MonotonicNow() + pause;
    if (!sampled.ok() && !stop.stop_requested())
      Log(LogLevel::kInfo, "the row sample for the next build is incomplete", {{"error", sampled.ToString()}});
  }
  daybook::internal::WaitForStop(stop, absl::InfiniteDuration());  // as in Run
}

void LateChecks::Stop() {
  sample_thread_.request_stop();
  external_thread_.request_stop();
  tag_thread_.request_stop();
  thread_ = {};
  tag_thread_ = {};
  external_thread_ = {};
  sample_thread_ = {};
}

absl::Status LateChecks::Check(const std::stop_token& stop) {
  absl::Status all;
  if (placement_ != nullptr) {
    const absl::Status placed = Enforce(placement_->Check(stop));
    if (!placed.ok()) Log(LogLevel::kError, "this instance must not serve", {{"error", placed.ToString()}});
    if (!placement_->has_checked_all()) all = absl::UnavailableError("a partition cannot be read");
  }
  Pacer pacer = NewPacer(stop);
  if (folds_) all.Update(folds_->Check(pacer));
  return all;
}

Pacer LateChecks::NewPacer(const std::stop_token& stop) const {
  return {stop, HasSmallLog(engine_) ? MonotonicNow() + kSmallLogWaitMax : start_deadline_};
}

std::string LateChecks::report() const {
  std::vector<std::string> parts = {placement_ == nullptr ? "" : placement_->DescribeStrays(),
                                    folds_ ? folds_->report() : ""};
  std::erase(parts, "");
  return absl::StrJoin(parts, "; ");
}

}  // namespace daybook::app::internal
