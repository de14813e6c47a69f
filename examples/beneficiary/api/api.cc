#include "beneficiary/api/api.h"

#include <boost/json.hpp>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "beneficiary/api/grpc_api.h"
#include "beneficiary/api/internal/openapi_document.h"
#include "beneficiary/api/rest.h"
#include "beneficiary/api/service.h"
#include "beneficiary/read_models/queries.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/base/config.h"

DAYBOOK_FLAG(std::string, compat_instance, "BOS", "",
             "the BOS instance that /client/beneficiaries serves; empty = the instance of the recorded changes, or "
             "else the only one");

namespace beneficiary::api {

namespace app = daybook::app;

namespace {

constexpr std::size_t kCountedAtMost = 10'000;

// Says who may use each path that does not simply need the beneficiary's client. Service enforces these rules.
std::map<std::string, std::string> SpecialAccess(RolesFrom roles_from) {
  const bool has_roles = roles_from == RolesFrom::kHeader;
  const std::string writes_all = "the right to write all clients";
  const std::string filtered = "every caller, who sees only the clients that it may read";
  return {{"/v1/beneficiaries/{id}:erase", has_roles ? writes_all + "; and the role eraser" : writes_all},
          {"/v1/beneficiaries/{id}:screening-result",
           has_roles ? "the right to write its client; and the role reviewer" : writes_all},
          {"/v1/operations:batch", "as for each of its commands"},
          {"/v1/operations/{operation_id}", "the sender, or a caller with all clients"},
          {"/v1/screening-reviews", filtered},
          {"/v1/conflicts", filtered},
          {"/v1/beneficiary-requirements", "every caller"},
          {"/clients", "the right to read all clients"},
          {"/openapi.json", "every caller"}};
}

class BeneficiaryApi final : public app::Extension {
 public:
  BeneficiaryApi(StartRefusalFinder start_refusal_finder, const app::Extension* subscriptions)
      : start_refusal_finder_(std::move(start_refusal_finder)), subscriptions_(subscriptions) {}

  absl::Status ReadSettings(const app::Settings& settings) override {
    if (!settings.edges.admission.knows_roles()) options_.roles_from = RolesFrom::kClients;
    options_.compat_instance = daybook::FlagValue(FLAGS_compat_instance);
    if (!options_.compat_instance.empty()) return absl::OkStatus();
    options_.compat_instance = daybook::SettingText(daybook::SettingName("instance")).value_or("");
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (start_refusal_finder_ != nullptr) options_.find_refusal = start_refusal_finder_(engine, host);
    const auto queries = std::make_shared<const Queries>(engine.models());
    host.metrics().AddCallback("screening_reviews_waiting",
                               "Beneficiaries whose screening needs manual review (capped at 10000)", {}, [queries] {
                                 const absl::StatusOr<std::size_t> count = queries->list().CountReviews(kCountedAtMost);
                                 return count.ok() ? static_cast<double>(*count) : std::nan("");
                               });
    for (int rule = types::v1::CONFLICT_RULE_LATER; rule <= types::v1::ConflictRule_MAX; ++rule) {
      const auto known = static_cast<types::v1::ConflictRule>(rule);
      host.metrics().AddCallback("conflicts_resolved",
                                 "Write conflicts between BOS and Daybook that overwrote a value, by rule",
                                 {{"rule", RuleName(known)}}, [queries, known] {
                                   const absl::StatusOr<std::uint64_t> count = queries->conflicts().Count(known);
                                   return count.ok() ? static_cast<double>(*count) : std::nan("");
                                 });
    }
    return absl::OkStatus();
  }

  absl::Status Serve(const app::ApiContext& context, daybook::http::Router& router,
                     std::vector<daybook::rpc::ServiceEntry>& services) override {
    service_ = std::make_unique<Service>(context, options_);
    RestOptions rest = {.admission = context.admission};
    if (subscriptions_ != nullptr) rest.other_paths = subscriptions_->OpenApiPaths();
    // Every endpoint admits its callers, and behind a proxy the legacy one must refuse them in the form of BOS.
    const daybook::http::RouteOptions route = {.skips_authentication = context.admission->authentication() == nullptr};
    for (Endpoint& endpoint : Endpoints(*service_, rest)) {
      router.Add(endpoint.method, endpoint.path_template, std::move(endpoint.handler), route);
    }
    grpc_ = std::make_unique<GrpcApi>(*service_, GrpcOptions{.admission = context.admission});
    for (const daybook::rpc::ServiceEntry& entry : grpc_->services()) services.push_back(entry);
    return absl::OkStatus();
  }

  // Only --print_access uses this, because the API serves its own document.
  std::string OpenApiPaths() const override {
    const std::map<std::string, std::string> special = SpecialAccess(options_.roles_from);
    boost::json::value paths = boost::json::parse(std::string(internal::OpenApiDocument())).at("paths");
    for (auto& path : paths.as_object()) {
      const auto found = special.find(path.key_c_str());
      for (auto& method : path.value().as_object()) {
        const char* const usual =
            method.key() == "get" ? "the right to read its client" : "the right to write its client";
        method.value().emplace_object()["x-access"] = found != special.end() ? found->second : usual;
      }
    }
    return boost::json::serialize(paths);
  }

 private:
  const StartRefusalFinder start_refusal_finder_;
  const app::Extension* const subscriptions_;
  Service::Options options_;
  std::unique_ptr<Service> service_;
  std::unique_ptr<GrpcApi> grpc_;
};

}  // namespace

std::unique_ptr<app::Extension> Api(StartRefusalFinder start_refusal_finder, const app::Extension* subscriptions) {
  return std::make_unique<BeneficiaryApi>(std::move(start_refusal_finder), subscriptions);
}

}  // namespace beneficiary::api
