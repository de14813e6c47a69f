#include "daybook/grpc/internal/limited_handler.h"

#include <grpc/grpc.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/impl/call.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"
#include "daybook/grpc/internal/grpc_versions.h"
#include "daybook/grpc/internal/guarded_handler.h"
#include "daybook/grpc/internal/metadata.h"
#include "daybook/grpc/internal/status.h"

namespace daybook::rpc::internal {
namespace {

using ::grpc::experimental::InterceptionHookPoints;
using ::grpc::experimental::ServerRpcInfo;
using ::grpc::internal::RpcMethod;
using ApiType = ::grpc::internal::RpcServiceMethod::ApiType;

// gRPC keeps a generated response until it has been read. With its bytes, that takes about this many times their size.
constexpr std::size_t kMessageFactor = 6;

// The method reads these messages itself, so nothing could bound their expansion.
absl::Status BeginRequestStream(CallTicket& ticket, grpc_call* call) {
  if (IsCompressed(call)) {
    return absl::UnimplementedError("A stream of requests cannot be compressed. Turn compression off for this call.");
  }
  ticket.BeginRequestStream();
  return absl::OkStatus();
}

class TicketInterceptor final : public ::grpc::experimental::Interceptor {
 public:
  enum class Admitter : std::uint8_t { kHandler, kInterceptor };

  TicketInterceptor(ServerRpcInfo& call, CallLimits& limits, CallKind kind, std::size_t response_factor,
                    Admitter admitter)
      : call_(call), response_factor_(response_factor), admitter_(admitter), ticket_(limits, kind) {}

  // gRPC runs a call's handler on the thread that has just intercepted its metadata.
  static CallTicket*& CurrentTicket() {
    thread_local CallTicket* current = nullptr;
    return current;
  }

  void Intercept(::grpc::experimental::InterceptorBatchMethods* batch) override {
    if (batch->QueryInterceptionHookPoint(InterceptionHookPoints::POST_RECV_INITIAL_METADATA)) {
      if (admitter_ == Admitter::kInterceptor) CancelUnlessOk(Admit());
      CurrentTicket() = &ticket_;
      batch->Proceed();  // may destroy this object
      CurrentTicket() = nullptr;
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
  absl::Status Admit() {
    DAYBOOK_RETURN_IF_ERROR(ticket_.Admit(call_.server_context()->peer()));
    return BeginRequestStream(ticket_, call_.server_context()->c_call());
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
  const Admitter admitter_;
  CallTicket ticket_;
  absl::Status cancellation_;
};

}  // namespace

// Reads a call's only request, runs the method, and deletes itself. The call's queue expects a functor as its tag,
// unless the method is synchronous.
class LimitedHandler::RequestReader final : public grpc_completion_queue_functor {
 public:
  RequestReader(const LimitedHandler& handler, CallTicket& ticket, const HandlerParameter& call)
      : grpc_completion_queue_functor(), handler_(handler), ticket_(ticket), call_(call) {
    functor_run = [](grpc_completion_queue_functor* tag, int /*ok*/) { static_cast<RequestReader*>(tag)->Run(); };
  }

  void Start() {
    const bool is_synchronous = handler_.method_.api_type() == ApiType::SYNC;
    grpc_completion_queue_functor* const tag = this;
    grpc_op read = {};
    read.op = GRPC_OP_RECV_MESSAGE;
    read.data.recv_message.recv_message = &request_;
    const grpc_call_error started = grpc_call_start_batch(call_.call->call(), &read, 1, tag, nullptr);
    DAYBOOK_CHECK(started == GRPC_CALL_OK, "nothing else reads the request");
    if (!is_synchronous) return;
    grpc_completion_queue_pluck(call_.call->cq()->cq(), tag, gpr_inf_future(GPR_CLOCK_REALTIME), nullptr);
    Run();
  }

 private:
  void Run() {
    const std::unique_ptr<RequestReader> self(this);
    handler_.RunWith(request_, ticket_, call_);
  }

  const LimitedHandler& handler_;
  CallTicket& ticket_;
  const HandlerParameter call_;
  grpc_byte_buffer* request_ = nullptr;
};

LimitedHandler::LimitedHandler(const ::grpc::internal::RpcServiceMethod& method, CallGuard guard, CallLimits& limits)
    : method_(method), guard_(std::move(guard)), limits_(limits) {}

::grpc::experimental::Interceptor* LimitedHandler::NewInterceptor(ServerRpcInfo& call) const {
  const CallKind kind = method_.method_type() == RpcMethod::NORMAL_RPC ? CallKind::kUnary : CallKind::kStream;
  const std::size_t factor = method_.api_type() == ApiType::RAW_CALL_BACK ? 1 : kMessageFactor;
  return new TicketInterceptor(call, limits_, kind, factor, TicketInterceptor::Admitter::kHandler);
}

::grpc::experimental::Interceptor* LimitedHandler::NewReflectionInterceptor(ServerRpcInfo& call, CallLimits& limits) {
  return new TicketInterceptor(call, limits, CallKind::kStream, kMessageFactor,
                               TicketInterceptor::Admitter::kInterceptor);
}

void LimitedHandler::RunHandler(const HandlerParameter& call) {
  CallTicket* const ticket = TicketInterceptor::CurrentTicket();
  DAYBOOK_CHECK(ticket != nullptr, "a handler runs within its interceptor");
  const ::grpc::ServerContextBase& context = *call.server_context;
  const std::string peer = context.peer();
  const bool streams_requests =
      method_.method_type() == RpcMethod::CLIENT_STREAMING || method_.method_type() == RpcMethod::BIDI_STREAMING;
  absl::Status verdict = ticket->Admit(peer);
  if (verdict.ok() && guard_)
    verdict = guard_([&](std::string_view key) { return MetadataValues(context, key); }, peer);
  if (verdict.ok() && streams_requests) verdict = BeginRequestStream(*ticket, call.call->call());
  if (!verdict.ok()) return RefuseCall(verdict, method_, call);
  if (streams_requests) return method_.handler()->RunHandler(call);
  (new RequestReader(*this, *ticket, call))->Start();
}

void LimitedHandler::RunWith(grpc_byte_buffer* request, CallTicket& ticket, const HandlerParameter& call) const {
  if (const absl::Status taken = ticket.TakeRequest(request); !taken.ok()) {
    if (request != nullptr) grpc_byte_buffer_destroy(request);
    return RefuseCall(taken, method_, call);
  }
  RunWithRequest(request, method_, call);
}

}  // namespace daybook::rpc::internal
