#include "beneficiary/api/api.h"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "beneficiary/api/grpc_api.h"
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

class BeneficiaryApi final : public app::Extension {
 public:
  explicit BeneficiaryApi(StartRefusalFinder start_refusal_finder)
      : start_refusal_finder_(std::move(start_refusal_finder)) {}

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
    for (Endpoint& endpoint : Endpoints(*service_, {.admission = context.admission})) {
      router.Add(endpoint.method, endpoint.path_template, std::move(endpoint.handler));
    }
    grpc_ = std::make_unique<GrpcApi>(*service_, GrpcOptions{.admission = context.admission});
    for (const daybook::rpc::ServiceEntry& entry : grpc_->services()) services.push_back(entry);
    return absl::OkStatus();
  }

 private:
  const StartRefusalFinder start_refusal_finder_;
  Service::Options options_;
  std::unique_ptr<Service> service_;
  std::unique_ptr<GrpcApi> grpc_;
};

}  // namespace

std::unique_ptr<app::Extension> Api(StartRefusalFinder start_refusal_finder) {
  return std::make_unique<BeneficiaryApi>(std::move(start_refusal_finder));
}

}  // namespace beneficiary::api
