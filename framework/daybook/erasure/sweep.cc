#include "daybook/erasure/sweep.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/erasure/internal/stream_search.h"
#include "daybook/erasure/internal/sweep/admin_pages.h"
#include "daybook/erasure/internal/sweep/first_sweep.h"
#include "daybook/erasure/internal/sweep/sweeper.h"
#include "daybook/erasure/internal/tracked_log.h"

namespace daybook::erasure {
namespace internal {
namespace {

Sweeper& StartSweeper(absl::Duration interval, Sweeper::Sweep sweep, TrackedLog* log, app::Host& host) {
  const absl::Duration wait = log == nullptr ? absl::ZeroDuration() : log->first_sweep_wait();
  Sweeper& sweeper = host.Keep(std::make_unique<Sweeper>(Sweeper::Schedule{interval, wait}, std::move(sweep), host));
  host.BeforeStop([&sweeper] { sweeper.Stop(); });
  const auto error = [&sweeper, log] { return log == nullptr || log->error().ok() ? sweeper.error() : log->error(); };
  host.metrics().AddCallback("erasure_failing", "1 if the last sweep failed, or new erasures cannot be recorded", {},
                             [error] { return error().ok() ? 0.0 : 1.0; });
  host.health().AddNote("erasures", [error] { return std::string(error().message()); });
  AddErasurePages(sweeper, log, host);
  return sweeper;
}

// Makes the engine hide erased values. Returns null in a query service.
absl::StatusOr<TrackedLog*> HideErased(const SweepOptions& options, app::Engine& engine, TrackedLog::Parts parts,
                                       app::Host& host) {
  if (app::internal::EngineCore::Of(engine).has_external_events()) {
    app::internal::EngineCore::Of(engine).HideErased(
        host.Keep(NewStreamSearch(parts.aggregates, app::internal::EngineCore::Of(engine).raw_log())));
    return nullptr;
  }
  if (!engine.has_whole_log()) {
    DAYBOOK_ASSIGN_OR_RETURN(auto notes, OpenSeparateNotes(engine.directory().path));
    parts.separate_notes = &host.Keep(std::move(notes));
  } else if (!engine.stores().empty()) {
    DAYBOOK_RETURN_IF_ERROR(RemoveSeparateNotes(engine.directory().path));
  }
  TrackedLog& log = host.Keep(std::make_unique<TrackedLog>(engine, parts, options));
  DAYBOOK_RETURN_IF_ERROR(log.Open());
  return &log;
}

absl::Status StartTracking(TrackedLog& log, const app::Engine& engine, app::Host& host) {
  if (!engine.conflict().ok()) return absl::OkStatus();  // this may be the wrong log, so it is left alone
  if (engine.stores().empty()) return log.StartFollowing(nullptr, host);  // in memory
  const bool sweeps = log.options().interval != absl::InfiniteDuration();
  if (sweeps && !log.has_erasing_types()) {
    Log(LogLevel::kWarning, "the sweep has nothing to do, because no event type has the option (daybook.v1.erases)");
  }
  app::internal::HostAccess(host).copies().push_back(CopyInBackups([&log] { log.Follow(); }));
  Sweeper& sweeper = StartSweeper(
      log.options().interval, [&log](const SweepContext& context) { return log.Sweep(context); }, &log, host);
  log.AddMetrics(host.metrics());
  return log.StartFollowing(&sweeper, host);
}

class SweepExtension final : public app::Extension, public app::internal::ErasureEnforcer {
 public:
  explicit SweepExtension(std::function<absl::StatusOr<SweepOptions>()> read) : read_(std::move(read)) {}

  absl::Status ReadSettings(const app::Settings& /*settings*/) override { return read_().status(); }
  bool RunsEverywhere() const override { return true; }

  absl::StatusOr<app::internal::Findings> PlanFirstSweep(const app::internal::ServiceParts& parts,
                                                         const std::vector<store::EventStore*>& logs) override {
    DAYBOOK_ASSIGN_OR_RETURN(const SweepOptions options, read_());
    if (options.interval == absl::InfiniteDuration() || !Rules(parts.aggregates).has_erasing_types())
      return app::internal::Findings();
    DAYBOOK_ASSIGN_OR_RETURN(const auto left, ReadFirstSweepWait(*NewNotesInLogs(logs), logs.size()));
    if (left == absl::ZeroDuration()) return app::internal::Findings();
    const std::string when =
        left ? "in " + absl::FormatDuration(absl::Ceil(*left, absl::Minutes(1))) : "a day after the start";
    return app::internal::Findings{
        {app::internal::Finding::Action::kWarn,
         absl::StrCat("this data has never been swept. The first sweep begins ", when,
                      ", and removes erased values from the files, which cannot be undone. Check with `daybook "
                      "erasures` before then that the right streams are erased")}};
  }

  absl::Status Configure(app::EngineOptions& options, app::Host& host) override {
    DAYBOOK_ASSIGN_OR_RETURN(options_, read_());
    if (options_.interval <= absl::ZeroDuration()) {
      return absl::InvalidArgumentError("the sweep interval must be positive");
    }
    log_ = nullptr;
    const auto* const declared = options.hooks.parts;
    is_needed_ =
        declared == nullptr || !options_.register_file.empty() || app::internal::HasPersonalData(declared->aggregates);
    if (!is_needed_) return absl::OkStatus();
    const auto* const models = declared == nullptr ? nullptr : &declared->models;
    // The host gets these parts before the engine, so they outlive it.
    options.hooks.prepare_erasure = [this, &host, declared, models](app::Engine& engine) -> absl::Status {
      const TrackedLog::Parts parts = {
          declared == nullptr ? app::internal::EngineCore::Of(engine).aggregates() : declared->aggregates, models,
          engine.partition().options().outcome_retention, nullptr};
      DAYBOOK_ASSIGN_OR_RETURN(log_, HideErased(options_, engine, parts, host));
      return absl::OkStatus();
    };
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (log_ != nullptr) return StartTracking(*log_, engine, host);
    if (!is_needed_ || !app::internal::EngineCore::Of(engine).has_external_events() || engine.stores().empty())
      return absl::OkStatus();
    if (!options_.register_file.empty()) {
      Log(LogLevel::kWarning, "--erasure_register has no effect, because a query service has no log");
    }
    StartCompaction(options_.interval, host);
    return absl::OkStatus();
  }

 private:
  const std::function<absl::StatusOr<SweepOptions>()> read_;
  // From Configure to Start.
  SweepOptions options_;
  bool is_needed_ = false;
  TrackedLog* log_ = nullptr;
};

}  // namespace

absl::StatusOr<absl::Duration> ParseSweepInterval(const std::string& text) {
  if (text.empty()) return SweepOptions().interval;
  if (text == "never") return absl::InfiniteDuration();
  absl::StatusOr<absl::Duration> interval = daybook::internal::ParseInterval("erasure_sweep", text);
  if (interval.ok() && *interval != absl::InfiniteDuration()) return interval;
  return absl::InvalidArgumentError(absl::StrCat(
      "--erasure_sweep must be whole days such as 7d, a time from 1s such as 36h, or never, not \"", text, "\""));
}

void StartCompaction(absl::Duration interval, app::Host& host) {
  const auto compact = [](const SweepContext& context) -> absl::StatusOr<SweepEnd> {
    DAYBOOK_RETURN_IF_ERROR(PurgeStores(context));
    return SweepEnd::kDone;
  };
  StartSweeper(interval, compact, nullptr, host);
}

std::unique_ptr<app::Extension> NewSweepExtension(std::function<absl::StatusOr<SweepOptions>()> read_options) {
  return std::make_unique<SweepExtension>(std::move(read_options));
}

}  // namespace internal

std::unique_ptr<app::Extension> Sweep(SweepOptions options) {
  return internal::NewSweepExtension([options = std::move(options)] { return options; });
}

}  // namespace daybook::erasure
