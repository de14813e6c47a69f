// No public API of gRPC can refuse a call before its method runs. An interceptor can only cancel the call, and the
// method runs anyway. An AuthMetadataProcessor needs TLS, and in an embedded app the credentials belong to the host. So
// this file uses the handler classes of generated code, and reads the private list of a service's methods.
#include "daybook/grpc/internal/guarded_handler.h"

#include <grpc/byte_buffer.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>
#include <grpcpp/impl/rpc_service_method.h>
#include <grpcpp/impl/service_type.h>
#include <grpcpp/support/method_handler.h>
#include <grpcpp/support/sync_stream.h>

#include <optional>
#include <utility>

#include "daybook/grpc/internal/metadata.h"
#include "daybook/grpc/internal/status.h"

namespace daybook::rpc::internal {

using ::grpc::internal::MethodHandler;
using ::grpc::internal::RpcServiceMethod;

// gRPC shows a service's methods only to its server. An explicit instantiation may name a private member.
const MethodList& PrivateMethodsOf(const ::grpc::Service& service);
template <MethodList(::grpc::Service::* kMethods)>
struct MethodListAccess {
  friend const MethodList& PrivateMethodsOf(const ::grpc::Service& service) { return service.*kMethods; }
};
template struct MethodListAccess<&::grpc::Service::methods_>;

namespace {

class RefusingReactor final : public ::grpc::ServerBidiReactor<::grpc::ByteBuffer, ::grpc::ByteBuffer> {
 public:
  explicit RefusingReactor(const ::grpc::Status& refusal) { Finish(refusal); }
  void OnDone() override { delete this; }
};

}  // namespace

// On the wire, every kind of call can end like a bidirectional stream without messages.
void RefuseCall(const absl::Status& why, const RpcServiceMethod& method, const MethodHandler::HandlerParameter& call) {
  using ::grpc::ByteBuffer;
  const ::grpc::Status refusal = ToGrpc(why, "daybook");
  if (method.api_type() == RpcServiceMethod::ApiType::SYNC) {
    const auto refuse = [&refusal](auto&&... /*service, context and stream*/) { return refusal; };
    ::grpc::internal::BidiStreamingHandler<::grpc::Service, ByteBuffer, ByteBuffer>(refuse, nullptr).RunHandler(call);
  } else {
    const auto refuse = [&refusal](::grpc::CallbackServerContext* /*context*/) { return new RefusingReactor(refusal); };
    ::grpc::internal::CallbackBidiHandler<ByteBuffer, ByteBuffer>(refuse).RunHandler(call);
  }
}

void RunWithRequest(grpc_byte_buffer* request, const RpcServiceMethod& method,
                    const MethodHandler::HandlerParameter& call) {
  ::grpc::Status parsed = call.status;
  void* data = nullptr;
  void* const message = method.handler()->Deserialize(call.call->call(), request, &parsed, &data);
  method.handler()->RunHandler({call.call, call.server_context, message, parsed, data, call.call_requester});
}

GuardedHandler::GuardedHandler(const RpcServiceMethod& method, CallGuard guard)
    : method_(method), guard_(std::move(guard)) {}

// gRPC calls this before the metadata is available, and only the method's own handler can free a parsed request. So the
// bytes wait for the verdict.
void* GuardedHandler::Deserialize(grpc_call* call, grpc_byte_buffer* request, ::grpc::Status* /*status*/,
                                  void** /*data*/) {
  const absl::MutexLock lock(&mu_);
  unparsed_[call] = request;
  return nullptr;
}

void GuardedHandler::RunHandler(const HandlerParameter& call) {
  const std::optional<grpc_byte_buffer*> bytes = TakeRequest(call.call->call());
  const ::grpc::ServerContextBase& context = *call.server_context;
  const auto metadata = [&context](std::string_view key) { return MetadataValues(context, key); };
  if (const absl::Status verdict = guard_ ? guard_(metadata, context.peer()) : absl::OkStatus(); !verdict.ok()) {
    if (bytes && *bytes != nullptr) grpc_byte_buffer_destroy(*bytes);
    return RefuseCall(verdict, method_, call);
  }
  if (bytes) return RunWithRequest(*bytes, method_, call);
  method_.handler()->RunHandler(call);
}

std::optional<grpc_byte_buffer*> GuardedHandler::TakeRequest(grpc_call* call) {
  const absl::MutexLock lock(&mu_);
  const auto found = unparsed_.extract(call);
  return found.empty() ? std::nullopt : std::optional(found.mapped());
}

const MethodList& MethodsOf(const ::grpc::Service& service) { return PrivateMethodsOf(service); }

}  // namespace daybook::rpc::internal
