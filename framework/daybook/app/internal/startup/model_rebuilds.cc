#include "daybook/app/internal/startup/model_rebuilds.h"

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <fstream>

#include "daybook/app/local_only.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/console/internal/page.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/model_marks.h"

namespace daybook::app::internal {
namespace {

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
  if (engine.models().External(model) == nullptr) DAYBOOK_RETURN_IF_ERROR(engine.models().Model(model).status());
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

}  // namespace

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

absl::Status DropModelsToRebuild(Engine& engine) {
  // After a conflict, a read model may hold the last copy of changes.
  if (engine.directory().path.empty() || !engine.conflict().ok() || engine.has_external_events())
    return absl::OkStatus();
  for (const std::string& model : engine.read_models().TableNames()) {
    if (!IsRequested(engine, model)) continue;
    Log(LogLevel::kInfo, "rebuilding a read model, as requested", {{"projection", model}});
    DAYBOOK_RETURN_IF_ERROR(engine.read_models().DropTable(model));
    DAYBOOK_RETURN_IF_ERROR(Withdraw(engine, model));
  }
  return absl::OkStatus();
}

void RequestExternalRebuilds(Engine& engine) {
  if (engine.directory().path.empty() || !engine.conflict().ok()) return;
  for (const std::string& model : engine.models().Names()) {
    auto* const external = engine.models().External(model);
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
