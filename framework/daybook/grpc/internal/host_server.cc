#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/server_builder_option.h>
#include <grpcpp/impl/server_builder_plugin.h>
#include <grpcpp/impl/server_initializer.h>
#include <grpcpp/impl/service_type.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "daybook/base/log.h"
#include "daybook/grpc/internal/server.h"

namespace daybook::rpc::internal {
namespace {

// A server owns only the services that plugins give it. This one has no methods, and only holds the owner.
struct OwnerService final : ::grpc::Service {
  explicit OwnerService(std::shared_ptr<void> kept) : owner(std::move(kept)) {}

  const std::shared_ptr<void> owner;
};

class OwnerPlugin final : public ::grpc::ServerBuilderPlugin {
 public:
  OwnerPlugin(std::string name, std::shared_ptr<void> owner) : name_(std::move(name)), owner_(std::move(owner)) {}

  std::string name() override { return name_; }
  void InitServer(::grpc::ServerInitializer* server) override {
    server->RegisterService(std::make_shared<OwnerService>(std::move(owner_)));
  }
  void Finish(::grpc::ServerInitializer* /*server*/) override {}
  void ChangeArguments(const std::string& /*name*/, void* /*value*/) override {}

 private:
  const std::string name_;
  std::shared_ptr<void> owner_;
};

class OwnerOption final : public ::grpc::ServerBuilderOption {
 public:
  explicit OwnerOption(std::unique_ptr<OwnerPlugin> plugin) : plugin_(std::move(plugin)) {}

  void UpdateArguments(::grpc::ChannelArguments* /*arguments*/) override {}
  void UpdatePlugins(std::vector<std::unique_ptr<::grpc::ServerBuilderPlugin>>* plugins) override {
    if (plugin_ == nullptr) return;  // the builder was used before
    if (std::ranges::any_of(*plugins, [&](const auto& other) { return other->name() == plugin_->name(); })) {
      Log(LogLevel::kError,
          "the gRPC server cannot start, because two apps have added this service. For a service of daybook.v1, pass "
          "an authority to AddServicesTo. Otherwise, use two servers",
          {{"service", plugin_->name()}});
    }
    plugins->push_back(std::move(plugin_));
  }

 private:
  std::unique_ptr<OwnerPlugin> plugin_;
};

}  // namespace

void AddToHostServer(const ServiceEntry& entry, const std::string& authority, std::shared_ptr<void> owner,
                     ::grpc::ServerBuilder& builder) {
  if (authority.empty()) {
    builder.RegisterService(entry.service);
  } else {
    builder.RegisterService(authority, entry.service);
  }
  auto plugin = std::make_unique<OwnerPlugin>(authority + "/" + entry.name, std::move(owner));
  builder.SetOption(std::make_unique<OwnerOption>(std::move(plugin)));
}

}  // namespace daybook::rpc::internal
