// No public API of gRPC can refuse a call before its method runs. An interceptor can only cancel the call, and the
// method runs anyway. An AuthMetadataProcessor needs TLS, and in an embedded app the credentials belong to the host. So
// this file uses the handler classes of generated code, and reads the private list of a service's methods.
#include "daybook/grpc/internal/guarded_service.h"

#include <grpc/byte_buffer.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>
#include <grpcpp/impl/rpc_service_method.h>
#include <grpcpp/impl/service_type.h>
#include <grpcpp/support/method_handler.h>
#include <grpcpp/support/sync_stream.h>

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/grpc/internal/metadata.h"
#include "daybook/grpc/status.h"

namespace daybook::rpc::internal {

using ::grpc::internal::MethodHandler;
using ::grpc::internal::RpcServiceMethod;

// gRPC shows a service's methods only to its server. An explicit instantiation may name a private member.
using MethodList = std::vector<std::unique_ptr<RpcServiceMethod>>;
const MethodList& MethodsOf(const ::grpc::Service& service);
template <MethodList(::grpc::Service::*kMethods)>
struct MethodListAccess {
  friend const MethodList& MethodsOf(const ::grpc::Service& service) { return service.*kMethods; }
};
template struct MethodListAccess<&::grpc::Service::methods_>;

namespace {

class RefusingReactor final : public ::grpc::ServerBidiReactor<::grpc::ByteBuffer, ::grpc::ByteBuffer> {
 public:
  explicit RefusingReactor(const ::grpc::Status& refusal) { Finish(refusal); }
  void OnDone() override { delete this; }
};

// On the wire, every kind of call can end like a bidirectional stream without messages.
void RefuseCall(const ::grpc::Status& refusal, RpcServiceMethod::ApiType api,
                const MethodHandler::HandlerParameter& call) {
  using ::grpc::ByteBuffer;
  if (api == RpcServiceMethod::ApiType::SYNC) {
    const auto refuse = [&refusal](auto&&... /*service, context and stream*/) { return refusal; };
    ::grpc::internal::BidiStreamingHandler<::grpc::Service, ByteBuffer, ByteBuffer>(refuse, nullptr).RunHandler(call);
  } else {
    const auto refuse = [&refusal](::grpc::CallbackServerContext* /*context*/) { return new RefusingReactor(refusal); };
    ::grpc::internal::CallbackBidiHandler<ByteBuffer, ByteBuffer>(refuse).RunHandler(call);
  }
}

class GuardedHandler final : public MethodHandler {
 public:
  GuardedHandler(const RpcServiceMethod& method, CallGuard guard) : method_(method), guard_(std::move(guard)) {}

  // gRPC calls this before the metadata is available, and only the method's own handler can free a parsed request. So
  // the bytes wait for the verdict.
  void* Deserialize(grpc_call* call, grpc_byte_buffer* request, ::grpc::Status* /*status*/, void** /*data*/) override {
    const absl::MutexLock lock(&mu_);
    unparsed_[call] = request;
    return nullptr;
  }

  void RunHandler(const HandlerParameter& call) override {
    const std::optional<grpc_byte_buffer*> bytes = TakeRequest(call.call->call());
    const ::grpc::ServerContextBase& context = *call.server_context;
    const auto metadata = [&context](std::string_view key) { return MetadataValues(context, key); };
    if (const absl::Status verdict = guard_ ? guard_(metadata, context.peer()) : absl::OkStatus(); !verdict.ok()) {
      if (bytes && *bytes != nullptr) grpc_byte_buffer_destroy(*bytes);
      return RefuseCall(ToGrpc(verdict, "daybook"), method_.api_type(), call);
    }
    ::grpc::Status parsed = call.status;
    void* data = nullptr;
    void* const request = bytes ? method_.handler()->Deserialize(call.call->call(), *bytes, &parsed, &data) : nullptr;
    method_.handler()->RunHandler({call.call, call.server_context, request, parsed, data, call.call_requester});
  }

 private:
  // Returns nullopt if the client streams its requests.
  std::optional<grpc_byte_buffer*> TakeRequest(grpc_call* call) {
    const absl::MutexLock lock(&mu_);
    const auto found = unparsed_.extract(call);
    return found.empty() ? std::nullopt : std::optional(found.mapped());
  }

  const RpcServiceMethod& method_;
  const CallGuard guard_;  // empty for a public method
  absl::Mutex mu_;
  std::map<grpc_call*, grpc_byte_buffer*> unparsed_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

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
