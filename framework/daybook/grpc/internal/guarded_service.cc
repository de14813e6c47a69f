#include "daybook/grpc/internal/guarded_service.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/grpc/internal/guarded_handler.h"

namespace daybook::rpc::internal {

using ::grpc::internal::RpcServiceMethod;

class GuardedService::Service final : public ::grpc::Service {
 public:
  void Add(const RpcServiceMethod& method, CallGuard guard) {
    auto* const guarded =
        new RpcServiceMethod(method.name(), method.method_type(), new GuardedHandler(method, std::move(guard)));
    guarded->SetServerApiType(method.api_type());
    AddMethod(guarded);
  }
};

absl::StatusOr<std::unique_ptr<GuardedService>> GuardedService::Of(const ServiceEntry& entry, CallGuard guard) {
  auto service = std::make_unique<Service>();
  std::set<std::string> public_methods(entry.public_methods.begin(), entry.public_methods.end());
  for (const std::unique_ptr<RpcServiceMethod>& method : MethodsOf(*entry.service)) {
    if (method == nullptr || method->handler() == nullptr) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the callers of the gRPC service ", entry.name,
          " cannot be authenticated, because it has an asynchronous or generic method. Use the callback API"));
    }
    const std::string path = method->name();
    const bool is_public = public_methods.erase(path.substr(path.rfind('/') + 1)) > 0;
    service->Add(*method, is_public ? CallGuard() : guard);
  }
  if (!public_methods.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("the gRPC service ", entry.name, " has no method \"",
                                                   *public_methods.begin(), "\". Correct its public_methods"));
  }
  return std::unique_ptr<GuardedService>(new GuardedService(entry, std::move(service)));
}

GuardedService::GuardedService(ServiceEntry entry, std::unique_ptr<Service> service)
    : entry_(std::move(entry)), service_(std::move(service)) {
  entry_.service = service_.get();
}

GuardedService::~GuardedService() = default;

}  // namespace daybook::rpc::internal
