#include "daybook/engine/internal/startup/model_rebuilds.h"

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/schemas/model_records.h"
#include "daybook/app/internal/schemas/row_schemas.h"
#include "daybook/app/local_only.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/console/internal/page.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {
namespace {

using projection::internal::Rebuilds;

std::string RebuildFile(const Engine& engine, const std::string& model) {
  return projection::internal::RebuildRequestFile(engine.directory().path, model);
}

bool IsRequested(const Engine& engine, const std::string& model) {
  std::error_code error;
  return std::filesystem::exists(RebuildFile(engine, model), error);
}

absl::Status Withdraw(const Engine& engine, const std::string& model) {
  std::error_code error;
  std::filesystem::remove(RebuildFile(engine, model), error);
  return error ? absl::UnavailableError(RebuildFile(engine, model) + ": " + error.message()) : absl::OkStatus();
}

absl::Status ChangeRequest(const ServiceParts& parts, Engine& engine, const http::Request& request) {
  const std::string model(request.PathParam("model"));
  if (projection::internal::RunnerAccess::External(engine.models(), model) == nullptr)
    DAYBOOK_RETURN_IF_ERROR(engine.models().Model(model).status());
  if (request.method() == http::Method::kDelete) return Withdraw(engine, model);
  DAYBOOK_RETURN_IF_ERROR(engine.conflict());
  if (engine.models().ServedVersion(model) != model &&
      std::ranges::count(parts.versions, model, &VersionPart::older) > 0) {
    return absl::FailedPreconditionError("A replaced version is not rebuilt. Serve it first, or remove it.");
  }
  if (std::ofstream(RebuildFile(engine, model))) return absl::OkStatus();
  return absl::UnavailableError(RebuildFile(engine, model) +
                                " cannot be created. Check the disk and the folder's rights.");
}

absl::Status DropRequestedModels(const ServiceParts& parts, Engine& engine) {
  // After a conflict, a read model may hold the last copy of changes.
  if (engine.directory().path.empty() || !engine.conflict().ok()) return absl::OkStatus();
  for (const ModelPart& model : parts.models) {
    if (!RunsEmbedded(model)) continue;
    const std::string removed = projection::internal::RemovedModelFile(engine.directory().path, model.name);
    const bool is_requested = !EngineCore::Of(engine).has_external_events() && IsRequested(engine, model.name);
    std::error_code error;
    if (!is_requested && !std::filesystem::exists(removed, error)) continue;
    Log(LogLevel::kInfo, "rebuilding a read model, as requested", {{"projection", model.name}});
    if (is_requested) DAYBOOK_RETURN_IF_ERROR(projection::internal::DropModel(engine.read_models(), model.name));
    DAYBOOK_RETURN_IF_ERROR(projection::internal::RenewGeneration(engine.read_models(), model.name));
    DAYBOOK_RETURN_IF_ERROR(Withdraw(engine, model.name));
    std::filesystem::remove(removed, error);  // if it stays, the ETags only change once more
  }
  return absl::OkStatus();
}

// Releases without the record ignore kFoldVersion, and a query service cannot compare every row with the log. After a
// rollback to such a release, this program would not even take another sample.
absl::Status RebuildUnversionedRows(const ServiceParts& parts, store::KeyValue& read_models) {
  const auto has_version = [&](const auto& folded) {
    const auto aggregate = std::ranges::find(parts.aggregates, folded.first, &AggregatePart::category);
    return aggregate != parts.aggregates.end() && aggregate->fold_version != 0;
  };
  for (const ModelPart& model : parts.models) {
    if (!RunsEmbedded(model) || model.folded.empty()) continue;
    if (std::ranges::count(read_models.TableNames(), model.name) == 0) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto table, projection::internal::OpenLiveTable(read_models, model.name));
    const auto schemas = read_models.Get(table->id, projection::internal::kSchemasKey).value_or(std::nullopt);
    const bool has_record = read_models.Get(table->id, projection::internal::kFoldsKey).value_or("").has_value();
    const bool was_rolled_back = has_record && schemas && !LastProgramChecksFolds(*schemas);
    if (!was_rolled_back && (has_record || std::ranges::none_of(model.folded, has_version))) continue;
    if (!read_models.Get(table->id, projection::internal::kCheckpointKey).value_or(std::nullopt)) continue;
    store::WriteBatch batch;
    batch.Put(table->id, projection::internal::kRebuildKey, projection::internal::kRebuildRequested);
    DAYBOOK_RETURN_IF_ERROR(read_models.Write(batch, store::Durability::kUnsynced));
  }
  return absl::OkStatus();
}

struct ModelPlan {
  Findings findings;
  std::vector<std::string> outdated;  // each names a model, and says why
};

// A start neither builds a version that was removed, nor one that is replaced and has no rows.
absl::StatusOr<bool> IsBuiltIfMissing(const ServiceParts& parts, const std::string& model,
                                      store::KeyValue& read_models) {
  const bool is_newest = std::ranges::count(parts.versions, model, &VersionPart::older) == 0;
  if (std::ranges::count(read_models.TableNames(), projection::internal::kVersionsTable) == 0) return is_newest;
  if (is_newest && parts.FirstVersionOf(model) == model) return true;
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, read_models.OpenTable(projection::internal::kVersionsTable));
  DAYBOOK_ASSIGN_OR_RETURN(const auto mark, read_models.Get(table, model));
  return mark ? *mark == "served" : is_newest;
}

absl::StatusOr<ModelPlan> MakeModelPlan(const ServiceParts& parts, store::KeyValue& read_models) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> stored, projection::internal::StoredModelNames(read_models));
  ModelPlan plan;
  const auto add = [&plan](Finding::Action action, const std::string& model, const std::string& what) {
    plan.findings.push_back({action, absl::StrCat("the read model ", model, " ", what)});
  };
  for (const std::string& model : ModelsToDelete(parts)) {
    if (std::erase(stored, model) == 0) continue;
    add(Finding::Action::kWarn, model, "is replaced, so its embedded table is deleted. A rollback builds it again");
  }
  for (const ModelPart& model : parts.models) {
    if (!RunsEmbedded(model)) continue;
    if (std::ranges::count(stored, model.name) == 0) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool is_built, IsBuiltIfMissing(parts, model.name, read_models));
      if (is_built) add(Finding::Action::kRebuild, model.name, "is new, and is built from the first event");
      continue;
    }
    if (!model.process.empty()) continue;  // a to-do list has neither folded states nor routes
    DAYBOOK_ASSIGN_OR_RETURN(const auto table, projection::ReadModel::Open(read_models, model.name));
    DAYBOOK_ASSIGN_OR_RETURN(const std::string why, WhyOutdated(parts, model, table));
    const auto request = table.Get(projection::internal::kRebuildKey).value_or(std::nullopt);
    if (!why.empty()) {
      add(Finding::Action::kRebuild, model.name, "is rebuilt, and returns 503 meanwhile: " + why);
      plan.outdated.push_back(absl::StrCat("the read model ", model.name, " needs a rebuild, because ", why));
    } else if (request == projection::internal::kRowsAreWrong) {
      add(Finding::Action::kRebuild, model.name, "is rebuilt, and returns 503 meanwhile: its rows are marked as wrong");
    } else if (request) {
      add(Finding::Action::kRebuild, model.name, "is rebuilt beside its served rows, as requested");
    }
  }
  return plan;
}

}  // namespace

absl::StatusOr<Findings> PlanModels(const ServiceParts& parts, store::KeyValue& read_models) {
  DAYBOOK_ASSIGN_OR_RETURN(ModelPlan plan, MakeModelPlan(parts, read_models));
  return std::move(plan.findings);
}

absl::Status AddPlannedModels(const ServiceParts& parts, Engine& engine) {
  Rebuilds& rebuilds = Rebuilds::Of(engine.models());
  rebuilds.Forbid(engine.conflict());
  DAYBOOK_RETURN_IF_ERROR(DropRequestedModels(parts, engine));
  if (EngineCore::Of(engine).has_external_events())
    DAYBOOK_RETURN_IF_ERROR(RebuildUnversionedRows(parts, engine.read_models()));
  DAYBOOK_ASSIGN_OR_RETURN(const ModelPlan plan, MakeModelPlan(parts, engine.read_models()));
  if (!plan.outdated.empty()) {
    const absl::Status obstacle = engine.conflict().ok() ? rebuilds.CheckFirstEvents() : engine.conflict();
    if (!engine.conflict().ok() || absl::IsFailedPrecondition(obstacle)) {
      return WithReason(absl::FailedPreconditionError(
                            absl::StrCat(absl::StrJoin(plan.outdated, "; "),
                                         ". Start the previous program, or resolve this first: ", obstacle.message())),
                        "SCHEMA_INCOMPATIBLE");
    }
  }
  if (!engine.read_models().TableNames().empty()) {  // in a new directory, all of them are new
    for (const Finding& finding : plan.findings)
      Log(LogLevel::kInfo, "a read model changes", {{"change", finding.text}});
  }
  return AddModels(parts, engine.read_models(), engine.models());
}

absl::StatusOr<bool> HasOtherState(Engine& engine, const std::string& model, const StreamId& stream,
                                   const google::protobuf::Message& empty, const projection::internal::Refold& refold) {
  if (EngineCore::Of(engine).gates().StreamOf(model, stream.key()).value_or(stream) != stream) return false;
  return Rebuilds::Of(engine.models()).HasOtherState(model, stream, empty, refold);
}

absl::Status RebuildWrongModel(Engine& engine, const std::string& model) {
  Rebuilds& rebuilds = Rebuilds::Of(engine.models());
  DAYBOOK_RETURN_IF_ERROR(engine.models().Model(model).status());
  if (absl::IsNotFound(rebuilds.CheckPossible(model))) return absl::OkStatus();  // a removed version has no rows
  return rebuilds.Request(model, Rebuilds::OldRows::kWrong);
}

void AddRebuildRoutes(const ServiceParts& parts, Engine& engine, http::Router& router) {
  const auto list = [&engine](const http::Request& /*request*/) {
    boost::json::array models;
    for (const std::string& model : engine.models().Names()) {
      if (IsRequested(engine, model)) models.emplace_back(model);
    }
    return http::Response(http::StatusCode::kOk, http::kJson,
                          boost::json::serialize(boost::json::object{{"models", models}}));
  };
  const auto change = [&parts, &engine, list](const http::Request& request) -> absl::StatusOr<http::Response> {
    DAYBOOK_RETURN_IF_ERROR(ChangeRequest(parts, engine, request));
    return list(request);
  };
  console::internal::AddUnlessTaken(router, http::Method::kGet, "/console/rebuilds", http::Answering(list));
  for (const http::Method method : {http::Method::kPut, http::Method::kDelete}) {
    console::internal::AddUnlessTaken(router, method, "/console/rebuilds/{model}",
                                      AdminAction(http::Answering(change)));
  }
}

void RequestExternalRebuilds(Engine& engine) {
  if (engine.directory().path.empty() || !engine.conflict().ok()) return;
  for (const std::string& model : engine.models().Names()) {
    auto* const external = projection::internal::RunnerAccess::External(engine.models(), model);
    if (external == nullptr || !IsRequested(engine, model)) continue;
    external->RebuildAtStart([&engine, model] {
      Log(LogLevel::kInfo, "rebuilding a read model, as requested", {{"projection", model}});
      const absl::Status withdrawn = Withdraw(engine, model);
      if (!withdrawn.ok())
        Log(LogLevel::kWarning, "the next start rebuilds it again", {{"error", withdrawn.ToString()}});
    });
  }
}

}  // namespace daybook::app::internal
