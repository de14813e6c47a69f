#include "daybook/erasure/sweep.h"

#include <string>
#include <utility>

#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/erasure/internal/admin_pages.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/erasure/internal/sweeper.h"
#include "daybook/erasure/internal/tracked_log.h"

namespace daybook::erasure {
namespace internal {
namespace {

void StartSweeper(absl::Duration interval, Sweeper::Sweep sweep, TrackedLog* log, app::Host& host) {
  Sweeper& sweeper = host.Keep(std::make_unique<Sweeper>(interval, std::move(sweep), host));
  host.BeforeStop([&sweeper] { sweeper.Stop(); });
  const auto error = [&sweeper, log] { return log == nullptr || log->error().ok() ? sweeper.error() : log->error(); };
  host.metrics().AddCallback("erasure_failing", "1 if the last sweep failed, or new erasures cannot be recorded", {},
                             [error] { return error().ok() ? 0.0 : 1.0; });
  host.health().AddNote("erasures", [error] { return std::string(error().message()); });
  AddErasurePages(sweeper, log, host);
  if (log != nullptr) log->Start(sweeper, host);
}

class SweepExtension final : public app::Extension {
 public:
  explicit SweepExtension(std::function<absl::StatusOr<SweepOptions>()> read) : read_(std::move(read)) {}

  absl::Status ReadSettings(const app::Settings& /*settings*/) override { return read_().status(); }
  bool RunsEverywhere() const override { return true; }

  absl::Status Configure(app::EngineOptions& options, app::Host& /*host*/) override {
    outcome_retention_ = options.outcome_retention;
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    DAYBOOK_ASSIGN_OR_RETURN(const SweepOptions options, read_());
    if (options.interval <= absl::ZeroDuration())
      return absl::InvalidArgumentError("the sweep interval must be positive");
    if (engine.stores().empty()) return absl::OkStatus();  // in memory
    if (!engine.has_external_events())
      return StartSweep(options, engine, engine.aggregates(), outcome_retention_, host);
    if (!options.register_file.empty()) {
      Log(LogLevel::kWarning, "--erasure_register has no effect, because a query service has no log");
    }
    StartCompaction(options.interval, host);
    return absl::OkStatus();
  }

 private:
  const std::function<absl::StatusOr<SweepOptions>()> read_;
  absl::Duration outcome_retention_;
};

}  // namespace

absl::Status StartSweep(const SweepOptions& options, app::Engine& engine,
                        const std::vector<app::internal::AggregatePart>& aggregates, absl::Duration outcome_retention,
                        app::Host& host) {
  const bool sweeps = options.interval != absl::InfiniteDuration();
  if (!engine.has_whole_log()) {
    if (!sweeps && options.register_file.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError(
        "--erasure_sweep and --erasure_register need the whole log on each instance. Start the service without "
        "--copies");
  }
  if (!engine.conflict().ok()) return absl::OkStatus();  // this may be the wrong log, so it is left alone
  TrackedLog& log =
      host.Keep(std::make_unique<TrackedLog>(engine, aggregates, options.register_file, outcome_retention));
  DAYBOOK_RETURN_IF_ERROR(log.Open());
  if (options.repeat && !engine.is_shared()) DAYBOOK_RETURN_IF_ERROR(log.RepeatLost(options.repeat));
  if (sweeps && !log.has_erasing_types()) {
    Log(LogLevel::kWarning, "the sweep has nothing to do, because no event type has the option (daybook.v1.erases)");
  } else if (sweeps && options.register_file.empty()) {
    Log(LogLevel::kWarning, "restoring a backup would undo later erasures unnoticed: set --erasure_register");
  }
  StartSweeper(
      options.interval, [&log](const SweepContext& context) { return log.Sweep(context); }, &log, host);
  return absl::OkStatus();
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
