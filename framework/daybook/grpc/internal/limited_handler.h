#ifndef DAYBOOK_GRPC_INTERNAL_LIMITED_HANDLER_H_
#define DAYBOOK_GRPC_INTERNAL_LIMITED_HANDLER_H_

#include <grpcpp/impl/rpc_service_method.h>
#include <grpcpp/support/server_interceptor.h>

#include "daybook/grpc/internal/call_limits.h"
#include "daybook/grpc/internal/guarded_service.h"

namespace daybook::rpc::internal {

// Stands in for the handler of a generated method, and puts its calls under the server's limits. Register it as a
// bidirectional method, because gRPC hides other calls until their request has arrived, however many there are.
//
// Thread safety: any thread. The method and the limits outlive it.
class LimitedHandler final : public ::grpc::internal::MethodHandler {
 public:
  // `guard` may be empty.
  LimitedHandler(const ::grpc::internal::RpcServiceMethod& method, CallGuard guard, CallLimits& limits);

  // Each call needs one, as its server's first interceptor. Only an interceptor sees a call's responses and its end.
  ::grpc::experimental::Interceptor* NewInterceptor(::grpc::experimental::ServerRpcInfo& call) const;
  // For gRPC's own reflection service, whose handler cannot be replaced. It cancels the calls that do not fit.
  static ::grpc::experimental::Interceptor* NewReflectionInterceptor(::grpc::experimental::ServerRpcInfo& call,
                                                                     CallLimits& limits);

  void RunHandler(const HandlerParameter& call) override;

 private:
  class RequestReader;

  void RunWith(grpc_byte_buffer* request, CallTicket& ticket, const HandlerParameter& call) const;

  const ::grpc::internal::RpcServiceMethod& method_;
  const CallGuard guard_;
  CallLimits& limits_;
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_LIMITED_HANDLER_H_
