#include "daybook/app/app.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/backup_feed.h"
#include "daybook/admin/internal/console_routes.h"
#include "daybook/admin/internal/partition_metrics.h"
#include "daybook/admin/internal/process_metrics.h"
#include "daybook/api/internal/lists/list_index.h"
#include "daybook/app/internal/access/access_checks.h"
#include "daybook/app/internal/access/authentication.h"
#include "daybook/app/internal/access/exposures.h"
#include "daybook/app/internal/access/operator_gate.h"
#include "daybook/app/internal/edges.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/internal/metrics/lag_board.h"
#include "daybook/app/internal/new_store.h"
#include "daybook/app/internal/read_model_status.h"
#include "daybook/app/internal/schemas/schemas.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/upgrade/waiting_work.h"
#include "daybook/host/internal/assembly.h"
#include "daybook/host/internal/store_repair.h"
#include "daybook/observe/internal/private_files.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/log_folder.h"

namespace daybook {

using Extensions = std::vector<std::shared_ptr<app::Extension>>;

namespace {

app::EngineOptions EngineOptionsOf(const app::Settings& settings) {
  app::EngineOptions options;
  options.data_dir = settings.data_dir;
  options.must_exist = settings.must_exist;
  options.needs_init = app::internal::NeedsInit(settings);
  options.process_inline_share = settings.process_inline_share;
  options.outcome_retention = settings.outcome_retention;
  options.partitions = settings.partitions;
  options.accept_schema_changes = settings.accept_schema_changes;
  options.partition.state_cache_bytes_max = settings.state_cache_bytes_max;
  options.read_model_cache_bytes_max = settings.read_model_cache_bytes_max;
  options.partition.spill_bytes_max = settings.spill_bytes_max;
  options.stream_directory_bytes_max = settings.stream_directory_bytes_max;
  return options;
}

// Starts a service as parts of a host. It must outlive them.
struct Assembly {
  absl::Status Start();
  absl::Status CheckRules() const;
  absl::Status StartAccessControl();
  absl::Status StartEngine(const Extensions& active);
  absl::Status OpenEngine(app::EngineOptions options, const Extensions& active);
  void ExposeLog() const;
  void KeepSchemas() const;
  absl::StatusOr<app::internal::PublicAddresses> StartEdges();
  bool is_query_service() const { return !external.sources.empty(); }

  const AppInfo info;
  app::Settings settings;
  const app::internal::ServiceParts parts;
  const Extensions extensions;
  app::Host& host;
  const app::internal::RouteServer serve;
  app::ExternalEvents external = {};
  app::Engine* engine = nullptr;
};

void Assembly::KeepSchemas() const {
  if (settings.data_dir.empty()) return;
  std::vector<const google::protobuf::FileDescriptor*> files;
  for (const app::internal::AggregatePart& one : parts.aggregates) {
    files.insert(files.end(), one.schemas.begin(), one.schemas.end());
  }
  app::KeepSchemas(engine->directory().path, files);
}

absl::Status Assembly::OpenEngine(app::EngineOptions options, const Extensions& active) {
  options.hooks.parts = &parts;
  for (const auto& extension : active) DAYBOOK_RETURN_IF_ERROR(extension->Configure(options, host));
  external = options.external_events;
  app::internal::BackupFeed* feed = nullptr;
  if (settings.continuous_backup) {
    DAYBOOK_ASSIGN_OR_RETURN(feed, app::internal::BackupFeed::Add(settings, options, host));
  }
  host.NoteStartStep("opening the stores");
  auto opened = app::internal::EngineCore::Open(parts, std::move(options));
  if (!opened.ok()) {
    for (const auto& extension : active) {
      if (auto* const repair = dynamic_cast<app::internal::StoreRepair*>(extension.get()))
        return repair->Repair(opened.status(), host);
    }
    return opened.status();
  }
  engine = &host.Keep(*std::move(opened));
  host.AtStop([this] { engine->Stop(settings.edges.drain_timeout); });
  return feed != nullptr ? feed->Serve(*engine, host) : absl::OkStatus();
}

absl::Status Assembly::StartEngine(const Extensions& active) {
  app::EngineOptions options = EngineOptionsOf(settings);
  app::LagBoard& lags = host.Keep(std::make_unique<app::LagBoard>(host.metrics(), info.captures));
  options.on_shown = lags.handler();
  DAYBOOK_RETURN_IF_ERROR(OpenEngine(std::move(options), active));
  app::internal::ExposeEngine(*engine, lags, host);
  if (is_query_service()) {
    host.AddSharedCheck("follows", [this, &lags, lag = std::make_shared<observe::LagWatch>("events")] {
      return app::CheckFollowing(engine->models(), lags, *lag);
    });
  } else {
    KeepSchemas();
    ExposeLog();
    app::ExposeProcesses(engine->processes(), host.metrics());
    app::internal::ExposeStalledProcesses(parts, *engine, host);
  }
  return absl::OkStatus();
}

void Assembly::ExposeLog() const {
  for (std::size_t i = 0; i < engine->partitions().size(); ++i) {
    observe::Labels labels;
    if (engine->partitions().size() > 1) labels.emplace_back("partition", std::to_string(i));
    app::ExposePartition(*engine->partitions()[i], host.metrics(), labels);
  }
  const auto check = [this] { return engine->CommandsReadiness(); };
  if (!engine->is_shared()) return host.health().AddCheck("partition", check);
  // A missing leader or a waiting commit affects all instances, so load balancers must not see it. The cluster's own
  // checks fail if this instance is at fault.
  host.AddSharedCheck("follows", check);
  host.health().AddCheck("partition", [check] {
    const absl::Status readiness = check();
    const std::string reason = ReasonOf(readiness);
    return absl::IsUnavailable(readiness) && (reason.empty() || reason == "NOT_OWNER" || reason == "NO_OWNER")
               ? absl::OkStatus()
               : readiness;
  });
}

absl::StatusOr<app::internal::PublicAddresses> Assembly::StartEdges() {
  // Unless this is a query service, a declared route waits for its own read model only.
  std::function<absl::Status()> opens_when = external.opens_when;
  if (!opens_when && !parts.DeclaresRoutes()) {
    opens_when = [this] { return app::internal::ReadinessForCustomRoutes(*engine); };
    host.health().AddCheck("read_models", opens_when);
  }
  app::internal::Routes routes = {app::MakeAdmission(settings.edges, std::move(opens_when), host)};
  const app::ApiContext context = {engine->models(), external.write_refusal.ok() ? engine : nullptr, routes.admission,
                                   &engine->history()};
  Extensions describing = extensions;  // the first description counts, and a program may have its own of /events
  std::stable_partition(describing.begin(), describing.end(),
                        [](const auto& one) { return dynamic_cast<app::internal::ServesLog*>(one.get()) == nullptr; });
  for (const auto& extension : describing) routes.openapi_paths.push_back(extension->OpenApiPaths());
  DAYBOOK_RETURN_IF_ERROR(app::internal::AddDeclaredRoutes(info, parts, *engine, external.write_refusal, routes, host));
  const std::size_t declared_services = routes.grpc.size();
  for (const auto& extension : extensions) DAYBOOK_RETURN_IF_ERROR(extension->Serve(context, routes.rest, routes.grpc));
  routes.edges = &settings.edges;
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckMethodsAreServed(routes, declared_services));
  return serve(*engine, std::move(routes));
}

absl::Status Assembly::CheckRules() const {
  const bool has_subscribers =
      !settings.edges.open_access && std::ranges::none_of(extensions, &app::Extension::RunsInQueryService);
  const auto subscriptions = app::internal::SubscriptionsOf(has_subscribers ? extensions : Extensions());
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckExposures(parts, subscriptions));
  if (settings.roles.Has(app::internal::ProcessRole::kConsumer) && !settings.edges.open_access &&
      app::internal::DeclaresRules(parts)) {
    Log(LogLevel::kWarning,
        "the access rules do not apply to command topics, so any producer with write access can send any command for "
        "any client. Restrict them with Kafka's ACLs");
  }
  return absl::OkStatus();
}

absl::Status Assembly::StartAccessControl() {
  app::EdgeSettings& edges = settings.edges;
  app::internal::EnableAuthentication(parts, edges.admission);
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckPorts(parts, extensions, edges));
  DAYBOOK_RETURN_IF_ERROR(app::internal::StartAuthentication(edges, host));
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckAccess(parts, edges));
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckHasTenants(parts, extensions, edges));
  if (edges.admission.authentication) app::internal::ReserveProcessNames(parts, *edges.admission.authentication);
  return absl::OkStatus();
}

absl::Status Assembly::Start() {
  DAYBOOK_RETURN_IF_ERROR(parts.mistake);
  DAYBOOK_RETURN_IF_ERROR(StartAccessControl());
  DAYBOOK_RETURN_IF_ERROR(CheckRules());
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckErasureRule(parts, extensions));
  DAYBOOK_RETURN_IF_ERROR(host.ServeProbes(settings.edges.admin_address));
  Extensions active = extensions;
  if (std::ranges::any_of(active, [](const auto& extension) { return extension->RunsInQueryService(); })) {
    std::erase_if(active, [](const auto& other) { return !other->RunsInQueryService() && !other->RunsEverywhere(); });
  }
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckCopyIsFinished(settings.data_dir));  // before an extension writes
  DAYBOOK_RETURN_IF_ERROR(store::internal::MoveLogIntoPartitionFolder(settings.data_dir));
  DAYBOOK_RETURN_IF_ERROR(StartEngine(active));
  host.NoteStartStep("starting the extensions and listeners");
  for (const auto& extension : active) DAYBOOK_RETURN_IF_ERROR(extension->Start(*engine, host));
  if (!is_query_service())
    DAYBOOK_RETURN_IF_ERROR(app::internal::CheckAndWatchHandlers(parts, settings.accept_schema_changes, *engine, host));
  app::internal::AddConsoleRoutes(parts, *engine, host);
  DAYBOOK_RETURN_IF_ERROR(host.ServeAdmin(settings.edges.admin_address));
  DAYBOOK_ASSIGN_OR_RETURN(const app::internal::PublicAddresses bound, StartEdges());
  // Called first, while the edges still take requests, so that none is refused.
  host.AtStop([this] { engine->Leave(); });
  host.NoteStarted();
  Log(LogLevel::kInfo, "serving",
      {{"rest", bound.rest},
       {"grpc", bound.grpc},
       {"admin", host.admin_address()},
       {"data_dir", engine->directory().path}});
  return absl::OkStatus();
}

}  // namespace

app::Settings app::internal::AdjustedSettings(const App& app, const Extensions& extensions, app::Settings settings) {
  EnableAuthentication(app::internal::PartsOf(app), settings.edges.admission);
  for (const auto& extension : extensions) extension->AdjustSettings(app, settings);
  if (settings.init) settings.roles.Declare(ProcessRole::kInit, "init");
  if (settings.verify) settings.roles.Declare(ProcessRole::kVerify, "verify");
  if (settings.print_access) settings.roles.Declare(ProcessRole::kPrintAccess, "print_access");
  if (!settings.plan_upgrade.empty()) settings.roles.Declare(ProcessRole::kPlanUpgrade, "plan_upgrade");
  if (!settings.relocate_from.empty()) settings.roles.Declare(ProcessRole::kRelocate, "relocate_from");
  if (!settings.keep_branches.empty()) settings.roles.Declare(ProcessRole::kChoosesBranches, "keep_branches");
  if (!settings.show_state.empty()) settings.roles.Declare(ProcessRole::kShowState, "show_state");
  return settings;
}

absl::Status app::internal::StartServiceWith(RouteServer serve, const App& app, const Settings& settings,
                                             Extensions extensions, Host& host) {
  Assembly assembly = {app.info(), settings,        app::internal::PartsOf(app), std::move(extensions),
                       host,       std::move(serve)};
  return host.Keep(std::make_unique<Assembly>(std::move(assembly))).Start();
}

const app::internal::ServiceParts& app::internal::PartsOf(const App& app) { return app.parts_; }

App::App(AppInfo info) : info_(std::move(info)) { parts_.add_indexes = &app::internal::AddIndexes; }
App::~App() = default;
App::App(App&&) noexcept = default;

App& App::With(std::unique_ptr<app::Extension> extension) {
  extensions_.push_back(std::move(extension));
  parts_.follows_route = false;
  return *this;
}

void App::AddExternalModel(app::internal::ModelPart model) {
  for (app::internal::ModelPart& embedded : parts_.models) {
    if (embedded.name == model.name && !embedded.is_external) embedded.is_wanted = std::not_fn(model.is_wanted);
  }
  parts_.models.push_back(std::move(model));
  parts_.follows_route = false;
}

App& App::Authenticate(app::Authentication authentication) {
  if (parts_.authentication)
    parts_.mistake.Update(
        absl::InvalidArgumentError("App::Authenticate may be called only once. Remove the other call"));
  parts_.authentication = std::move(authentication);
  return *this;
}

App& App::Replaced(std::string_view model) {
  parts_.replaced_models.emplace_back(model);
  return *this;
}

absl::StatusOr<std::unique_ptr<app::Engine>> App::Open(app::EngineOptions options) const {
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckExposures(parts_, {}));
  observe::WarnIfOthersCanRead(options.data_dir);
  if (!extensions_.empty()) {
    Log(LogLevel::kWarning,
        "App::Open does not run this app's schedules and extensions, such as calls, listeners and erasure. To run "
        "them inside your program, use App::Embed",
        {{"app", info_.name}});
  }
  return app::internal::EngineCore::Open(parts_, std::move(options));
}

absl::StatusOr<std::unique_ptr<app::Engine>> App::OpenAggregates(app::EngineOptions options) const {
  app::internal::ServiceParts parts;
  parts.aggregates = parts_.aggregates;
  parts.whole = std::make_shared<const app::internal::ServiceParts>(parts_);
  return app::internal::EngineCore::Open(parts, std::move(options));
}

absl::StatusOr<PartitionId> App::PartitionOf(const StreamId& stream, std::size_t partitions) const {
  const auto found = std::find_if(parts_.aggregates.begin(), parts_.aggregates.end(),
                                  [&](const auto& aggregate) { return aggregate.category == stream.category(); });
  const runtime::Placement placement = found == parts_.aggregates.end() ? runtime::Placement() : found->placement;
  return runtime::PartitionOf(stream, placement, partitions);
}

std::vector<std::string> App::TaggedCategories() const {
  std::vector<std::string> tagged;
  for (const app::internal::AggregatePart& aggregate : parts_.aggregates) {
    if (aggregate.tags) tagged.push_back(aggregate.category);
  }
  return tagged;
}

std::vector<std::string> App::SpreadTaggedCategories() const {
  std::vector<std::string> spread;
  for (const app::internal::AggregatePart& aggregate : parts_.aggregates) {
    if (aggregate.tags && aggregate.placement.key_of == nullptr) spread.push_back(aggregate.category);
  }
  return spread;
}

absl::Status App::AddModels(store::KeyValue& read_models, projection::ProjectionRunner& runner) const {
  return app::internal::AddModels(parts_, read_models, runner);
}

absl::Status App::ReadExtensionSettings(const app::Settings& settings) const {
  const app::Settings adjusted = app::internal::AdjustedSettings(*this, extensions_, settings);
  DAYBOOK_RETURN_IF_ERROR(adjusted.roles.Check(info_.name));
  for (const auto& extension : extensions_) DAYBOOK_RETURN_IF_ERROR(extension->ReadSettings(adjusted));
  return absl::OkStatus();
}

}  // namespace daybook
