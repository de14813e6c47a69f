#include "daybook/grpc/internal/served_methods.h"

#include <grpc/grpc.h>
#include <grpcpp/impl/rpc_service_method.h>

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/check.h"
#include "daybook/base/status.h"
#include "daybook/grpc/internal/grpc_versions.h"
#include "daybook/grpc/internal/guarded_handler.h"
#include "daybook/grpc/status.h"

namespace daybook::rpc::internal {
namespace {

using ::grpc::experimental::InterceptionHookPoints;
using ::grpc::experimental::ServerRpcInfo;
using ::grpc::internal::RpcMethod;
using ::grpc::internal::RpcServiceMethod;

constexpr int kExpectedCalls = 8;  // of each method; gRPC queues further ones
// gRPC keeps a generated response until it has been read. With its bytes, that takes about this many times their size.
constexpr std::size_t kMessageFactor = 6;

// Holds the ticket of a call of a generated method. Only an interceptor sees the responses and the end of such a call,
// but only a handler can refuse it.
class LimitingInterceptor final : public ::grpc::experimental::Interceptor {
 public:
  enum class Handler : std::uint8_t { kGuarded, kOfLibrary };

  LimitingInterceptor(ServerRpcInfo& call, CallLimits& limits, std::size_t response_factor, Handler handler)
      : call_(call),
        response_factor_(response_factor),
        handler_(handler),
        ticket_(limits, call.type() == ServerRpcInfo::Type::UNARY ? CallKind::kUnary : CallKind::kStream) {}

  // gRPC runs a call's handler on the thread that has just intercepted its metadata.
  static absl::Status AdmitCurrentCall(grpc_byte_buffer* request) {
    DAYBOOK_CHECK(Current() != nullptr, "a handler runs within its interceptor");
    return Current()->Admit(request);
  }

  void Intercept(::grpc::experimental::InterceptorBatchMethods* batch) override {
    if (batch->QueryInterceptionHookPoint(InterceptionHookPoints::POST_RECV_INITIAL_METADATA)) {
      if (handler_ == Handler::kOfLibrary) CancelUnlessOk(Admit(nullptr));
      Current() = this;
      batch->Proceed();  // may destroy this object
      Current() = nullptr;
      return;
    }
    if (batch->QueryInterceptionHookPoint(InterceptionHookPoints::PRE_SEND_MESSAGE)) {
      const ::grpc::ByteBuffer* const response = batch->GetSerializedSendMessage();
      if (response != nullptr) CancelUnlessOk(ticket_.HoldResponse(response->Length() * response_factor_));
    }
    if (!cancellation_.ok() && batch->QueryInterceptionHookPoint(InterceptionHookPoints::PRE_SEND_STATUS)) {
      batch->ModifySendStatus(ToGrpc(cancellation_, "daybook"));  // for the metrics
    }
    if (batch->QueryInterceptionHookPoint(InterceptionHookPoints::POST_SEND_MESSAGE)) ticket_.ResponseWasRead();
    batch->Proceed();
  }

 private:
  static LimitingInterceptor*& Current() {
    thread_local LimitingInterceptor* current = nullptr;
    return current;
  }

  absl::Status Admit(grpc_byte_buffer* request) {
    ::grpc::ServerContextBase& context = *call_.server_context();
    DAYBOOK_RETURN_IF_ERROR(ticket_.Admit(context.peer(), request));
    const bool streams_requests =
        call_.type() == ServerRpcInfo::Type::CLIENT_STREAMING || call_.type() == ServerRpcInfo::Type::BIDI_STREAMING;
    // The method would read these messages itself, so nothing could bound their expansion.
    if (!streams_requests || !IsCompressed(context.c_call())) return absl::OkStatus();
    return absl::UnimplementedError("A stream of requests cannot be compressed. Turn compression off for this call.");
  }

  // A status that follows a response would wait for the client to read. That of a cancellation does not.
  void CancelUnlessOk(const absl::Status& status) {
    if (status.ok()) return;
    cancellation_ = status;
    grpc_call_cancel_with_status(call_.server_context()->c_call(), static_cast<grpc_status_code>(status.code()),
                                 std::string(status.message()).c_str(), nullptr);
  }

  ServerRpcInfo& call_;
  const std::size_t response_factor_;
  const Handler handler_;
  CallTicket ticket_;
  absl::Status cancellation_;
};

}  // namespace

class ServedMethods::Interceptors final : public ::grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  explicit Interceptors(const ServedMethods& methods) : methods_(methods) {}

  ::grpc::experimental::Interceptor* CreateServerInterceptor(ServerRpcInfo* call) override {
    using Handler = LimitingInterceptor::Handler;
    const std::string_view path = call->method() == nullptr ? "" : call->method();
    if (const auto found = methods_.response_factors_.find(path); found != methods_.response_factors_.end()) {
      return new LimitingInterceptor(*call, methods_.limits_, found->second, Handler::kGuarded);
    }
    if (!path.starts_with("/grpc.reflection.")) return nullptr;
    return new LimitingInterceptor(*call, methods_.limits_, kMessageFactor, Handler::kOfLibrary);
  }

 private:
  const ServedMethods& methods_;
};

class ServedMethods::Service final : public ::grpc::Service {
 public:
  void AddGenerated(const RpcServiceMethod& method, CallGuard guard) {
    AddMethod(GuardedHandler::NewMethod(method, std::move(guard), LimitingInterceptor::AdmitCurrentCall));
    ++size_;
  }

  // Returns QueuedMethod::ask.
  auto AddQueued(const RpcServiceMethod& method, CallQueue& queue) {
    const int index = size_++;
    AddMethod(new RpcServiceMethod(method.name(), method.method_type(), nullptr));
    MarkMethodRaw(index);
    return [this, index, cq = queue.get()](::grpc::ServerContext& context, ::grpc::ByteBuffer& request,
                                           ByteWriter& writer, void* tag) {
      RequestAsyncServerStreaming(index, &context, &request, &writer, cq, cq, tag);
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
      service.AddGenerated(method, std::move(guard));
      const bool is_raw = method.api_type() == RpcServiceMethod::ApiType::RAW_CALL_BACK;
      response_factors_[method.name()] = is_raw ? 1 : kMessageFactor;
      continue;
    }
    CallKind kind = method.method_type() == RpcMethod::NORMAL_RPC ? CallKind::kUnary : CallKind::kStream;
    if (entry.name == "grpc.health.v1.Health") kind = CallKind::kHealth;
    queued_.push_back({*bytes, std::move(guard), kind, limits_, queue_, service.AddQueued(method, queue_)});
  }
  builder.RegisterService(&service);
  return absl::OkStatus();
}

std::unique_ptr<::grpc::experimental::ServerInterceptorFactoryInterface> ServedMethods::NewInterceptors() const {
  return std::make_unique<Interceptors>(*this);
}

void ServedMethods::Start() {
  for (const QueuedMethod& method : queued_) {
    for (int i = 0; i < kExpectedCalls; ++i) QueuedCall::Expect(method);
  }
}

}  // namespace daybook::rpc::internal
