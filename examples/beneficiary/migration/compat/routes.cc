#include "beneficiary/migration/compat/routes.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/compat/bos_api.h"
#include "beneficiary/migration/compat/openapi_paths.h"
#include "beneficiary/migration/merge/client.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"

DAYBOOK_FLAG(std::string, compat_instance, "BOS", "",
             "the BOS instance that /client/beneficiaries serves; empty = the instance of the recorded changes, or "
             "else the only one");

namespace beneficiary {
namespace {

class CompatRoutes final : public daybook::app::Extension {
 public:
  absl::Status ReadSettings(const daybook::app::Settings& /*settings*/) override {
    instance_ = daybook::FlagValue(FLAGS_compat_instance);
    if (instance_.empty()) instance_ = daybook::SettingText(daybook::SettingName("instance")).value_or("");
    return absl::OkStatus();
  }

  absl::Status Serve(const daybook::app::ApiContext& context, daybook::http::Router& router,
                     std::vector<daybook::rpc::ServiceEntry>& /*services*/) override {
    DAYBOOK_ASSIGN_OR_RETURN(daybook::projection::ReadModel model, context.models.Model(CompatProjection::kName));
    api_ = std::make_unique<compat::BosApi>(context, std::move(model), instance_);
    // Each route admits its callers, and behind a proxy it must refuse them as BOS does.
    const daybook::http::RouteOptions options = {.skips_authentication =
                                                     context.admission->authentication() == nullptr};
    const auto add = [&](daybook::http::Method method, const char* path, auto handler) {
      router.Add(method, path,
                 daybook::app::Admitting(context.admission, "beneficiary", std::bind_front(handler, std::ref(*api_)),
                                         compat::Refused),
                 options);
    };
    using enum daybook::http::Method;
    add(kGet, "/client/beneficiaries", compat::ListBeneficiaries);
    add(kGet, "/clients", compat::ListClients);
    add(kPost, "/beneficiaries", compat::CreateBeneficiary);
    add(kGet, "/beneficiaries/{id}", compat::GetBeneficiary);
    add(kPatch, "/beneficiaries/{id}", compat::UpdateBeneficiary);
    add(kDelete, "/beneficiaries/{id}", compat::DeleteBeneficiary);
    return absl::OkStatus();
  }

  std::string OpenApiPaths() const override { return std::string(compat::OpenApiPaths()); }

 private:
  std::string instance_;
  std::unique_ptr<compat::BosApi> api_;
};

}  // namespace

void AddCompatRoutes(daybook::App& app) {
  app.Project<CompatProjection, Beneficiary, Client>().Replaced("compat.v1");
  app.With(std::make_unique<CompatRoutes>());
}

}  // namespace beneficiary
