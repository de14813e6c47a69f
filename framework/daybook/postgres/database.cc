#include "daybook/postgres/database.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/model_check.h"
#include "daybook/app/internal/upgrade_planner.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/postgres/internal/model.h"
#include "daybook/postgres/internal/query_pool.h"
#include "daybook/postgres/internal/row_security.h"
#include "daybook/postgres/internal/state_rows.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::postgres {
namespace {

using app::internal::Finding;
using app::internal::Findings;
using app::internal::ServiceParts;
using internal::Definition;

absl::Status CheckOptions(const DatabaseOptions& options) {
  if (absl::StripAsciiWhitespace(options.url).empty() || !internal::IsWellFormedUrl(options.url)) {
    return absl::InvalidArgumentError(
        "--postgres_url must have the form postgresql://USER@HOST:PORT/DATABASE. Percent-encode special characters, "
        "and "
        "prefer --postgres_password_file for the password");
  }
  if (options.query_connections < 1 || options.query_connections > 256) {
    return absl::InvalidArgumentError("--postgres_query_connections must be from 1 to 256");
  }
  if (options.query_timeout < absl::Milliseconds(1) || options.query_timeout > absl::Hours(1)) {
    return absl::InvalidArgumentError("--postgres_query_timeout must be from 1ms to 1h");
  }
  if (options.password_file.empty()) return absl::OkStatus();
  return Annotate(ReadSecretFile(options.password_file).status(), "--postgres_password_file");
}

absl::Status CheckNames(const std::string& service, const std::vector<Definition>& definitions) {
  std::set<std::string> schemas = {internal::SchemaOf(service, "daybook")};
  for (const Definition& definition : definitions) {
    const std::string& name = definition.name;
    if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.") != std::string::npos) {
      return absl::InvalidArgumentError(absl::StrCat("the read model \"", name, "\" needs a name of [a-z0-9_.]"));
    }
    const std::string schema = internal::SchemaOf(service, name);
    if (schema.size() > internal::kIdentifierBytesMax || !schemas.insert(schema).second) {
      return absl::InvalidArgumentError(absl::StrCat("the schema name ", schema, " is taken, or has more than ",
                                                     internal::kIdentifierBytesMax, " bytes: rename the read model ",
                                                     name));
    }
  }
  return absl::OkStatus();
}

// Returns all versions of a read model, oldest first.
std::vector<std::string> VersionsOf(const ServiceParts& parts, const std::string& model) {
  std::vector<std::string> versions = {parts.FirstVersionOf(model)};
  for (const app::internal::VersionPart& version : parts.versions) {
    if (parts.FirstVersionOf(version.newer) == versions.front()) versions.push_back(version.newer);
  }
  return versions;
}

std::string DescribeTrouble(const projection::ProjectionRunner& runner, const std::string& model) {
  for (const projection::ProjectionStatus& status : runner.Status()) {
    if (status.name == model) return internal::StorableText(status.error.ok() ? status.waiting : status.error);
  }
  return "";
}

app::internal::DataCopy CopyIn(const std::string& schema) {
  return {
      .place = "PostgreSQL schema " + schema,
      .lifetime = [] { return std::nullopt; },
      .remedy = "Old row versions stay in its files until VACUUM FULL, and in its WAL and backups until they expire."};
}

// The data directory does not record whether an earlier start had a database.
app::internal::DataCopy AbandonedCopyIn(const std::string& schema) {
  return {.place = "PostgreSQL schema " + schema,
          .lifetime = [] { return std::nullopt; },
          .remedy = "No erasure reaches it without --postgres_url. If an earlier start has created it, drop it."};
}

// Adds what a start would do with one read model.
absl::Status PlanModel(const DatabaseOptions& options, const std::string& name, const Definition& definition,
                       const ServiceParts& parts, Findings& out) {
  std::vector<std::unique_ptr<internal::StateTable>> owned;
  internal::FoldRecord::Tables tables;
  for (const app::internal::AggregatePart& aggregate : parts.aggregates) {
    const auto input = std::ranges::find(definition.inputs, aggregate.category, &Definition::Input::category);
    if (input == definition.inputs.end() || !input->has_table) continue;
    DAYBOOK_ASSIGN_OR_RETURN(owned.emplace_back(), internal::StateTable::Make(name, aggregate));
    tables.push_back(owned.back().get());
  }
  const internal::SessionOptions session = {.application = "daybook plan", .only_reads = true};
  DAYBOOK_ASSIGN_OR_RETURN(auto database, internal::Connection::OpenBriefly(options, session, options.query_timeout));
  DAYBOOK_RETURN_IF_ERROR(database.BeginSnapshot(name));
  DAYBOOK_ASSIGN_OR_RETURN(const auto schema, internal::Schema::Read(database, name));
  if (!schema.has_model()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto record, internal::FoldRecord::Read(database, schema));
  DAYBOOK_ASSIGN_OR_RETURN(auto difference, record.Compare(database, tables));
  if (!difference) difference = record.FindUncomparable(schema, definition);
  const std::string subject = "the read model " + definition.name + " in PostgreSQL";
  if (difference) {
    out.push_back({Finding::Action::kRebuild, subject + ": " + difference->why});
    absl::Status obstacle = PlanRebuild(database, schema, definition, *difference).status();
    if (!absl::IsFailedPrecondition(obstacle)) return obstacle;
    out.push_back({Finding::Action::kWarn,
                   absl::StrCat(subject, " would stop: ", obstacle.message(), ". ", internal::RebuildAdvice(name))});
    return absl::OkStatus();
  }
  if (!record.exists() && !tables.empty()) {
    out.push_back({Finding::Action::kWarn,
                   subject + " has no record of its fold, so its rows are adopted. Rebuild it if Evolve has changed"});
  }
  if (const absl::Status same = record.CheckSchemaSql(schema, definition); !same.ok()) {
    out.push_back({Finding::Action::kRefuse,
                   absl::StrCat(subject, ": ", same.message(), ". ", internal::RebuildAdvice(name)),
                   "SCHEMA_INCOMPATIBLE"});
  }
  return absl::OkStatus();
}

// A database that does not respond at once must not delay the start. Its read models stop when they connect.
absl::Status RefuseChangedSchemas(DatabaseOptions options, const std::string& service,
                                  const std::vector<Definition>& definitions, const ServiceParts& parts,
                                  const std::string& data_dir) {
  options.query_timeout = absl::Milliseconds(300);
  Findings findings;
  for (const Definition& definition : definitions) {
    std::error_code error;
    if (std::filesystem::exists(projection::internal::RebuildRequestFile(data_dir, definition.name), error)) continue;
    if (!PlanModel(options, internal::SchemaOf(service, definition.name), definition, parts, findings).ok()) break;
  }
  std::erase_if(findings, [](const Finding& finding) { return finding.action != Finding::Action::kRefuse; });
  return app::internal::Enforce(findings);
}

// Events can be parked between a request's admission and its snapshot.
internal::QueryPool::Read UnlessParked(const projection::ProjectionRunner& runner, std::string_view model,
                                       internal::QueryPool::Read read) {
  return [&runner, model = std::string(model),
          read = std::move(read)](absl::StatusOr<internal::PooledReader*> reader) mutable {
    if (reader.ok() && runner.ParkedEvents(model) > 0) reader = app::internal::ResultLacksChanges(model);
    read(std::move(reader));
  };
}

}  // namespace

class Database::Impl final : public app::Extension, public app::internal::UpgradePlanner {
 public:
  explicit Impl(OptionsSource options) : options_(std::move(options)) {}

  bool is_enabled() const { return options_().has_value(); }
  void Declare(Definition definition) { definitions_.push_back(std::move(definition)); }

  void AdjustSettings(const App& app, app::Settings& /*settings*/) override { service_ = app.info().name; }
  bool RunsEverywhere() const override { return true; }

  absl::Status ReadSettings(const app::Settings& /*settings*/) override {
    // Tasks such as --verify need no database.
    const std::optional<DatabaseOptions> options = options_();
    return options && !options->url.empty() ? CheckOptions(*options) : absl::OkStatus();
  }

  absl::StatusOr<Findings> PlanUpgrade(const ServiceParts& parts) override {
    const std::optional<DatabaseOptions> options = options_();
    if (options) DAYBOOK_RETURN_IF_ERROR(CheckNames(service_, definitions_));
    Findings findings;
    for (const Definition& definition : definitions_) {
      const absl::Status checked =
          options && !options->url.empty()
              ? PlanModel(*options, internal::SchemaOf(service_, definition.name), definition, parts, findings)
              : absl::UnavailableError("pass --postgres_url");
      if (checked.ok()) continue;
      findings.push_back({Finding::Action::kWarn, absl::StrCat("the read model ", definition.name,
                                                               " in PostgreSQL was not checked: ", checked.message())});
    }
    return findings;
  }

  absl::Status Configure(app::EngineOptions& engine_options, app::Host& /*host*/) override {
    const std::optional<DatabaseOptions> options = options_();
    if (!options) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(CheckOptions(*options));
    DAYBOOK_RETURN_IF_ERROR(CheckNames(service_, definitions_));
    configured_parts_ = engine_options.hooks.parts;
    for (const Definition& definition : definitions_) {
      DAYBOOK_RETURN_IF_ERROR(internal::CheckSharedQueries(*configured_parts_, definition.name));
    }
    engine_options.hooks.add_external_models.emplace_back(
        [this, options, parts = engine_options.hooks.parts](app::Engine& engine) {
          return AddModels(*options, *parts, engine);
        });
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    const std::optional<DatabaseOptions> options = options_();
    const projection::ProjectionRunner& runner = engine.models();
    for (const Definition& definition : definitions_) {
      if (!options)
        app::internal::HostAccess(host).copies().push_back(
            AbandonedCopyIn(internal::SchemaOf(service_, definition.name)));
    }
    if (!options || projection::internal::RunnerAccess::External(runner, definitions_.front().name) == nullptr)
      return absl::OkStatus();
    for (const Definition& definition : definitions_) {
      const std::string& name = definition.name;
      host.health().AddNote("postgres." + name, [&runner, name] { return DescribeTrouble(runner, name); });
      host.metrics().AddCallback("postgres_model_stalled", "1 if the read model in PostgreSQL waits or has stopped",
                                 {{"projection", name}},
                                 [&runner, name] { return DescribeTrouble(runner, name).empty() ? 0.0 : 1.0; });
      app::internal::HostAccess(host).copies().push_back(CopyIn(internal::SchemaOf(service_, name)));
      if (const auto* const model =
              static_cast<const internal::Model*>(projection::internal::RunnerAccess::External(runner, name))) {
        app::internal::WatchUntilStop(model->AsLeaderWork(), engine, host);
      }
    }
    const absl::MutexLock lock(&mu_);
    if (pool_ != nullptr) {
      return absl::FailedPreconditionError("this postgres::Database is in use: give each running service its own");
    }
    runner_ = &runner;
    parts_ = configured_parts_;
    pool_ = std::make_unique<internal::QueryPool>(*options, service_);
    host.AtStop([this] { StopQueries(); });
    return absl::OkStatus();
  }

  // Without a `request`, the framework itself reads, and applies the access rules to the rows.
  void Submit(std::string_view model, const google::protobuf::Descriptor* request, const app::Caller& caller,
              internal::QueryPool::Read read) {
    if (!IsDeclared(model)) {
      return read(absl::InternalError(
          absl::StrCat("Database::Read: add ", ToAbsl(model), " to this database with App::ProjectTo")));
    }
    const absl::ReaderMutexLock lock(&mu_);
    if (pool_ == nullptr) return read(absl::UnavailableError("The service is stopping. Try again."));
    const auto& served = static_cast<const internal::Model&>(
        *projection::internal::RunnerAccess::External(*runner_, runner_->ServedVersion(model)));
    const bool sees_all =
        request == nullptr || caller.readable.IsAll() || internal::IsSharedQuery(*parts_, model, *request);
    if (request != nullptr && !caller.accepts_partial_results) read = UnlessParked(*runner_, model, std::move(read));
    pool_->Submit(served, caller, sees_all ? app::ClientSet::All() : caller.readable, std::move(read));
  }

 private:
  bool IsDeclared(std::string_view model) const {
    return std::ranges::count(definitions_, model, &Definition::name) > 0;
  }

  absl::Status AddModels(const DatabaseOptions& options, const ServiceParts& parts, app::Engine& engine) {
    DAYBOOK_RETURN_IF_ERROR(RefuseChangedSchemas(options, service_, definitions_, parts, engine.directory().path));
    std::vector<std::string> replaced = parts.replaced_models;
    std::erase_if(replaced, [this](const std::string& name) { return IsDeclared(name); });  // it was embedded before
    for (const Definition& definition : definitions_) {
      DAYBOOK_ASSIGN_OR_RETURN(auto translator, internal::Translator::Make(
                                                    definition, internal::SchemaOf(service_, definition.name), engine));
      internal::Model::Options model = {
          options, definition, {service_, VersionsOf(parts, definition.name)}, replaced, {parts, definition}};
      DAYBOOK_ASSIGN_OR_RETURN(const auto* const shown, internal::StateRows::ShownBy(parts, definition));
      if (shown != nullptr) model.read_rows = std::bind_front(&Impl::ReadRows, this, definition.name, *shown);
      if (const auto* const writers = app::internal::EngineCore::Of(engine).writers(); writers != nullptr) {
        model.leader_lacks = [writers, name = definition.name](PartitionId partition) {
          return writers->LeaderLacks(partition, name);
        };
      }
      DAYBOOK_RETURN_IF_ERROR(projection::internal::RunnerAccess::AddExternal(
          engine.models(), std::make_shared<internal::Model>(std::move(model), std::move(translator), engine)));
    }
    for (const auto& [newer, older] : parts.versions) {
      if (!IsDeclared(newer)) continue;
      if (!IsDeclared(older)) {
        return absl::InvalidArgumentError(
            absl::StrCat("App::Replaces: ", newer, " cannot replace ", older, ": project both to the same database"));
      }
      DAYBOOK_RETURN_IF_ERROR(engine.models().Replace(newer, older));
    }
    return absl::OkStatus();
  }

  void ReadRows(const std::string& model, const app::internal::AggregatePart& shown,
                projection::internal::RowsHandler read) {
    Submit(model, nullptr, app::Caller(),
           [&shown, read = std::move(read)](absl::StatusOr<internal::PooledReader*> reader) mutable {
             if (!reader.ok()) return read(reader.status());
             const internal::StateRows rows(**reader, shown);
             read(&rows);
           });
  }

  void StopQueries() {
    std::unique_ptr<internal::QueryPool> stopped;  // its threads are joined without the lock
    const absl::MutexLock lock(&mu_);
    stopped.swap(pool_);
  }

  // Constant while the service runs.
  const OptionsSource options_;
  std::vector<Definition> definitions_;
  std::string service_;

  const ServiceParts* configured_parts_ = nullptr;  // only the thread that starts a service uses it

  absl::Mutex mu_;
  const projection::ProjectionRunner* runner_ ABSL_GUARDED_BY(mu_) = nullptr;  // valid while there is a pool
  const ServiceParts* parts_ ABSL_GUARDED_BY(mu_) = nullptr;                   // likewise
  std::unique_ptr<internal::QueryPool> pool_ ABSL_GUARDED_BY(mu_);
};

Database::Database(DatabaseOptions options)
    : Database(std::in_place, [options = std::move(options)] { return options; }) {}

Database::Database(std::in_place_t /*tag*/, OptionsSource options)
    : impl_(std::make_shared<Impl>(std::move(options))) {}

app::internal::ModelPart Database::Add(Definition definition,
                                       std::vector<std::shared_ptr<app::Extension>>& extensions) const {
  if (std::find(extensions.begin(), extensions.end(), impl_) == extensions.end()) extensions.push_back(impl_);
  app::internal::ModelPart part;
  part.name = definition.name;
  part.add = [](auto& /*runner*/, const auto& /*upcasters*/) { return absl::OkStatus(); };
  part.is_wanted = [impl = impl_] { return impl->is_enabled(); };
  part.is_external = true;
  part.handlers = definition.handlers;
  for (const Definition::Input& input : definition.inputs) part.categories.push_back(input.category);
  impl_->Declare(std::move(definition));
  return part;
}

void Database::Submit(std::string_view model, const google::protobuf::Descriptor& request, const app::Caller& caller,
                      absl::AnyInvocable<void(absl::StatusOr<Reader*>)> read) const {
  impl_->Submit(model, &request, caller, std::move(read));
}

}  // namespace daybook::postgres
