#include "beneficiary/api/tests/api_fixture.h"

#include <grpcpp/grpcpp.h>

#include <vector>

#include "absl/flags/flag.h"
#include "beneficiary/migration/migration.h"
#include "beneficiary/service.h"
#include "daybook/base/config.h"
#include "daybook/erasure/sweep.h"

DAYBOOK_DECLARE_FLAG(std::string, compat_instance);

namespace beneficiary {

// Gives the test the service's engine and routes. It must be the last extension, to see the routes of all others.
class ApiTest::Probe final : public daybook::app::Extension {
 public:
  explicit Probe(ApiTest& test) : test_(test) {}

  bool RunsInQueryService() const override { return test_.is_query_service_; }

  absl::Status Configure(daybook::app::EngineOptions& options, daybook::app::Host& /*host*/) override {
    test_.Configure(options);
    return absl::OkStatus();
  }

  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& /*host*/) override {
    test_.engine_ = &engine;
    return absl::OkStatus();
  }

  absl::Status Serve(const daybook::app::ApiContext& /*context*/, daybook::http::Router& router,
                     std::vector<daybook::rpc::ServiceEntry>& /*services*/) override {
    router.ForEach([this](const daybook::http::Router::Route& route) {
      test_.routes_.emplace(daybook::http::MethodName(route.method), route.path_template);
    });
    return absl::OkStatus();
  }

 private:
  ApiTest& test_;
};

void ApiTest::Start() {
  Stop();
  app_ = std::make_unique<daybook::App>(ProgramInfo());
  DeclareService(*app_);
  app_->With(daybook::erasure::Sweep());  // the only part of the deployment without which it does not start
  AddMigration(*app_);
  app_->With(std::make_unique<Probe>(*this));
  absl::SetFlag(&FLAGS_compat_instance, compat_instance_);
  const absl::Status read = app_->ReadExtensionSettings(settings_);
  ASSERT_TRUE(read.ok()) << read;
  auto running = app_->Start(settings_);
  ASSERT_TRUE(running.ok()) << running.status();
  running_ = *std::move(running);
  client_ = std::make_unique<daybook::http::testing::Client>(running_->http_port(), absl::Seconds(30));
  ASSERT_TRUE(daybook::testing::Eventually([&] { return engine_->models().Readiness().ok(); }));
}

void ApiTest::Stop() {
  client_.reset();
  running_.reset();
  engine_ = nullptr;
  app_.reset();
}

std::shared_ptr<::grpc::Channel> ApiTest::Channel() const {
  return ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", running_->grpc_port()), ::grpc::InsecureChannelCredentials());
}

}  // namespace beneficiary
