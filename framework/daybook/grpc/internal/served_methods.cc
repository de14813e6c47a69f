#include "daybook/grpc/internal/served_methods.h"

#include <grpcpp/impl/rpc_service_method.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/grpc/internal/guarded_handler.h"

namespace daybook::rpc::internal {
namespace {

using ::grpc::experimental::ServerRpcInfo;
using ::grpc::internal::RpcMethod;
using ::grpc::internal::RpcServiceMethod;

}  // namespace

class ServedMethods::Interceptors final : public ::grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  explicit Interceptors(const ServedMethods& methods) : methods_(methods) {}

  ::grpc::experimental::Interceptor* CreateServerInterceptor(ServerRpcInfo* call) override {
    const std::string_view path = call->method() == nullptr ? "" : call->method();
    if (const auto found = methods_.generated_.find(path); found != methods_.generated_.end()) {
      return found->second->NewInterceptor(*call);
    }
    if (!path.starts_with("/grpc.reflection.")) return nullptr;
    return LimitedHandler::NewReflectionInterceptor(*call, methods_.limits_);
  }

 private:
  const ServedMethods& methods_;
};

// Every method is registered as bidirectional, so that its calls count before their requests have arrived.
class ServedMethods::Service final : public ::grpc::Service {
 public:
  const LimitedHandler* AddGenerated(const RpcServiceMethod& method, CallGuard guard, CallLimits& limits) {
    auto* const handler = new LimitedHandler(method, std::move(guard), limits);
    auto* const limited = new RpcServiceMethod(method.name(), RpcMethod::BIDI_STREAMING, handler);
    limited->SetServerApiType(method.api_type());
    AddMethod(limited);
    ++size_;
    return handler;
  }

  QueuedMethod::Ask AddQueued(const RpcServiceMethod& method, CallQueue& queue) {
    const int index = size_++;
    AddMethod(new RpcServiceMethod(method.name(), RpcMethod::BIDI_STREAMING, nullptr));
    MarkMethodRaw(index);
    return [this, index, cq = queue.get()](::grpc::ServerContext& context, ByteChannel& channel, void* tag) {
      RequestAsyncBidiStreaming(index, &context, &channel, cq, cq, tag);
    };
  }

 private:
  int size_ = 0;
};

ServedMethods::ServedMethods(CallLimits& limits, CallQueue& queue) : limits_(limits), queue_(queue) {}

ServedMethods::~ServedMethods() = default;

absl::Status ServedMethods::Add(const ServiceEntry& entry, ::grpc::ServerBuilder& builder) {
  Service& service = *services_.emplace_back(std::make_unique<Service>());
  for (const std::unique_ptr<RpcServiceMethod>& listed : MethodsOf(*entry.service)) {
    if (listed == nullptr || listed->handler() == nullptr) {
      return absl::InvalidArgumentError(absl::StrCat("the gRPC service ", entry.name,
                                                     " has an asynchronous or generic method. Use the callback API"));
    }
    const auto* const guarded = dynamic_cast<const GuardedHandler*>(listed->handler());
    const RpcServiceMethod& method = guarded == nullptr ? *listed : guarded->method();
    CallGuard guard = guarded == nullptr ? CallGuard() : guarded->guard();
    const ByteMethod* const bytes = ByteService::MethodOf(method);
    if (bytes == nullptr) {
      generated_[method.name()] = service.AddGenerated(method, std::move(guard), limits_);
      continue;
    }
    CallKind kind = method.method_type() == RpcMethod::NORMAL_RPC ? CallKind::kUnary : CallKind::kStream;
    if (entry.name == "grpc.health.v1.Health") kind = CallKind::kHealth;
    queued_.emplace_back(*bytes, std::move(guard), kind, limits_, queue_, service.AddQueued(method, queue_));
  }
  builder.RegisterService(&service);
  return absl::OkStatus();
}

std::unique_ptr<::grpc::experimental::ServerInterceptorFactoryInterface> ServedMethods::NewInterceptors() const {
  return std::make_unique<Interceptors>(*this);
}

void ServedMethods::Start() {
  for (const QueuedMethod& method : queued_) QueuedCall::Expect(method);
}

}  // namespace daybook::rpc::internal
