#include "daybook/capture/capture.h"

#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/engine.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/direct_capture.h"
#include "daybook/capture/internal/dead_letter_files.h"
#include "daybook/capture/internal/executor_sink.h"
#include "daybook/capture/internal/file_feed.h"
#include "daybook/capture/internal/gateway_role.h"
#include "daybook/capture/internal/gateway_status.h"
#include "daybook/capture/internal/incomplete_page.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/capture/internal/live_part.h"
#include "daybook/capture/internal/live_settings.h"
#include "daybook/capture/internal/log_lineage.h"
#include "daybook/capture/internal/running_missing_rows.h"
#include "daybook/capture/internal/stored_missing_rows.h"
#include "daybook/topics/client.h"

DAYBOOK_FLAG(
    std::string, records, "Capture", "",
    "a file of recorded changes to read at the start: NDJSON, a JSON array or the output of kcat -J; plain or gzip");
DAYBOOK_FLAG(std::string, instance, "Capture", "", "the instance that the recorded changes come from, such as uk");
DAYBOOK_FLAG(bool, dry_run, "Instead of serving", false,
             "print the commands that the recorded changes would cause, one JSON object per line, and keep nothing");

namespace daybook::capture {

namespace {

constexpr char kGatewayPage[] = "/gateway";
constexpr absl::Duration kDirectCaptureInterval = absl::Seconds(5);

std::string Setting(std::string_view name) { return "--" + SettingName(name); }

// Lets a later command consumer recognise the commands that are older than this log's data.
void RecordDirectCapture(const Database& database, app::Engine& engine, app::Host& host) {
  const auto record = [&engine, actor = std::string(database.actor())] {
    const absl::Status recorded = bus::internal::DirectCapture::Advance(engine.partitions(), actor);
    if (!recorded.ok())
      Log(LogLevel::kWarning, "the time of the capture was not recorded", {{"error", recorded.ToString()}});
  };
  host.Keep(std::make_unique<daybook::internal::PeriodicTask>(kDirectCaptureInterval, record));
  host.AtStop(record);
}

// The dead letters of an earlier capture stay visible while the service captures nothing.
void AddEarlierLetters(const Database& database, const std::string& data_dir, app::Host& host) {
  const auto refuse = [](const bus::OutgoingRecord&) {
    return absl::FailedPreconditionError(absl::StrCat("this service captures nothing. Start it with ",
                                                      Setting("instance"), " or ", Setting("sources"), ", and resend"));
  };
  std::vector<DeadLetterFiles::Source> files;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir + "/dead-letters", error)) {
    const std::string name = entry.path().stem();
    if (entry.path().extension() == ".ndjson" && name.starts_with(database.name + "-")) files.push_back({name, refuse});
  }
  if (!files.empty()) host.AddDeadLetters(host.Keep(std::make_unique<DeadLetterFiles>(data_dir, std::move(files))));
}

class CaptureInApp final : public app::Extension {
 public:
  explicit CaptureInApp(const Database& database) : database_(database) {}

  void AdjustSettings(const App& app, app::Settings& settings) override;
  absl::Status ReadSettings(const app::Settings& settings) override;
  std::optional<absl::Status> RunInstead(const App& app, const app::Settings& settings) override;
  absl::Status Configure(app::EngineOptions& options, app::Host& host) override;
  absl::Status Start(app::Engine& engine, app::Host& host) override;

 private:
  absl::Status Check() const;
  bool captures() const { return !instance_.empty() || !live_.sources.empty(); }
  absl::Status StartFile(app::Engine& engine, app::Host& host) const;
  absl::Status StartLive(app::Engine& engine, app::Host& host) const;

  const Database& database_;
  std::string records_;
  std::string instance_;
  bool dry_run_ = false;
  MissingRowsAction missing_rows_ = MissingRowsAction::kNone;
  LiveGatewayOptions live_;
  bus::KafkaOptions kafka_;  // without brokers: no live topics
  bool others_use_brokers_ = false;
  absl::Duration drain_timeout_;
  std::optional<internal::GatewayRole> gateway_;  // with --gateway_only
};

void CaptureInApp::AdjustSettings(const App& /*app*/, app::Settings& settings) {
  using enum app::internal::ProcessRole;
  for (const char* const setting : {"sources", "records", "instance"}) settings.roles.DeclareIfSet(kCapture, setting);
  settings.roles.DeclareIfSet(kDryRun, "dry_run");
  settings.roles.DeclareIfSet(kMissingRows, "missing_rows");
  internal::DeclareGatewayRole(settings);
}

absl::Status CaptureInApp::ReadSettings(const app::Settings& settings) {
  records_ = FlagValue(FLAGS_records);
  instance_ = FlagValue(FLAGS_instance);
  dry_run_ = FlagValue(FLAGS_dry_run);
  drain_timeout_ = settings.edges.drain_timeout;
  DAYBOOK_ASSIGN_OR_RETURN(missing_rows_, ReadMissingRowsAction());
  DAYBOOK_ASSIGN_OR_RETURN(kafka_, topics::ReadKafkaSettings(database_.service));
  DAYBOOK_ASSIGN_OR_RETURN(live_, ReadLiveSettings(database_));
  live_.data_dir = settings.data_dir;
  using enum app::internal::ProcessRole;
  gateway_.reset();
  if (settings.roles.Has(kGateway)) {
    DAYBOOK_ASSIGN_OR_RETURN(gateway_, internal::ReadGatewayRole(live_));
  } else if (!dry_run_) {
    DAYBOOK_RETURN_IF_ERROR(internal::CheckIsNoGatewayDirectory(settings.data_dir));
  }
  others_use_brokers_ = settings.roles.Has(kConsumer) || settings.roles.Has(kPublisher) ||
                        settings.roles.Has(kTopicListener) || settings.roles.Has(kCluster);
  if (settings.continuous_backup && !records_.empty() && !dry_run_) {
    return absl::InvalidArgumentError(
        absl::StrCat("--continuous_backup cannot be combined with ", Setting("records"),
                     ": a restore would read part of the file twice. Import the file first, then turn on the backup"));
  }
  return Check();
}

absl::Status CaptureInApp::Check() const {
  const bool live = !live_.sources.empty();
  if (!records_.empty() && instance_.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(Setting("records"), " needs ", Setting("instance"),
                                                   ", the name of the instance it was recorded from"));
  }
  if (dry_run_ && records_.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("--dry_run needs ", Setting("records")));
  }
  if (missing_rows_ != MissingRowsAction::kNone && instance_.empty() && !live) {
    return absl::InvalidArgumentError(absl::StrCat("--missing_rows needs ", Setting("instance"), " or ",
                                                   Setting("sources"), ", with the same value as the service"));
  }
  if (live && kafka_.brokers.empty()) return absl::InvalidArgumentError(Setting("sources") + " needs --kafka_brokers");
  if (live && !instance_.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(Setting("sources"), " (live topics) and ", Setting("instance"),
                                                   " (a file) are mutually exclusive"));
  }
  return absl::OkStatus();
}

std::optional<absl::Status> CaptureInApp::RunInstead(const App& app, const app::Settings& settings) {
  if (dry_run_) return DryRun({.database = &database_, .instance = instance_}, records_, std::cout);
  if (missing_rows_ == MissingRowsAction::kNone) {
    return gateway_ ? std::optional(internal::RunAsGateway(*gateway_, app, settings)) : std::nullopt;
  }
  if (live_.sources.empty()) {
    return HandleStoredMissingRows(app, database_, settings.data_dir, instance_, missing_rows_, std::cout);
  }
  return HandleMissingRows(
      {.admin_address = settings.edges.admin_address,
       .path = gateway_ ? "/status" : kGatewayPage,
       .uses_tls = settings.edges.admin_tls.has_value()},
      database_, live_.sources, missing_rows_, [this] { return bus::OpenKafkaBus(kafka_); }, std::cout);
}

absl::Status CaptureInApp::Configure(app::EngineOptions& options, app::Host& /*host*/) {
  if (captures() || others_use_brokers_ || options.shared_log != nullptr || kafka_.brokers.empty())
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "--kafka_brokers is set, but no role uses it. Add ", Setting("sources"),
      " to capture a database, "
      "--consume_commands and --publish_events for a command service, or --queries_only for a query service"));
}

absl::Status CaptureInApp::Start(app::Engine& engine, app::Host& host) {
  if (!captures()) {
    AddEarlierLetters(database_, live_.data_dir, host);
    return absl::OkStatus();
  }
  if (engine.is_shared()) {  // through a program's own SharedLog, which declares no role
    return absl::InvalidArgumentError(
        absl::StrCat("a cluster cannot capture a database: run `", database_.service, " --gateway_only` beside it"));
  }
  // The engine refuses every command and is not ready. The changes stay in their topics or file until that is resolved.
  if (!engine.conflict().ok()) return absl::OkStatus();
  RecordDirectCapture(database_, engine, host);  // first, so that it stops after the capture
  return instance_.empty() ? StartLive(engine, host) : StartFile(engine, host);
}

absl::Status CaptureInApp::StartFile(app::Engine& engine, app::Host& host) const {
  FileFeedOptions options;
  options.database = &database_;
  options.data_dir = live_.data_dir;
  options.instance = instance_;
  options.records = records_;
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<FileFeed> started, FileFeed::Start(options, engine));
  FileFeed& feed = host.Keep(std::move(started));
  host.AtStop([&feed] { feed.Stop(); });
  for (store::OpenStore& store : feed.stores()) host.AddStore(options.data_dir, std::move(store));
  host.AddDeadLetters(feed.letters());
  ExposeCounters({}, [&feed] { return feed.counters(); }, host.metrics());
  internal::AddIncompletePage(host.pages(), [&feed, instance = instance_] {
    return internal::IncompleteBySource{{instance, feed.incomplete_transactions()}};
  });
  host.AddSharedCheck("follows",
                      [&feed, instance = instance_] { return internal::CheckNoneBlocked(instance, feed.counters()); });
  host.health().AddCheck("gateway", [&feed] { return feed.Readiness(); });
  return absl::OkStatus();
}

absl::Status CaptureInApp::StartLive(app::Engine& engine, app::Host& host) const {
  LivePartOptions part;
  part.gateway = live_;
  part.gateway.sink = &host.Keep(std::make_unique<ExecutorSink>(
      engine.router(), database_.actor(), database_.owners ? database_.owners() : Database::OwnerOf()));
  part.gateway.check_sink = [&engine](store::KeyValue& rows, cdc::Gateway& gateway) {
    return internal::ResendIfLogLostEvents(engine, rows, gateway);
  };
  part.kafka = kafka_;
  part.drain_timeout = drain_timeout_;
  part.page = kGatewayPage;
  return StartLiveGateway(std::move(part), host);
}

}  // namespace

std::unique_ptr<app::Extension> Capture(const Database& database) { return std::make_unique<CaptureInApp>(database); }

}  // namespace daybook::capture
