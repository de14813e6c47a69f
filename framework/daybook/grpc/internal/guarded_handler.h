#ifndef DAYBOOK_GRPC_INTERNAL_GUARDED_HANDLER_H_
#define DAYBOOK_GRPC_INTERNAL_GUARDED_HANDLER_H_

#include <grpcpp/impl/rpc_service_method.h>
#include <grpcpp/impl/service_type.h>

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/grpc/internal/guarded_service.h"

namespace daybook::rpc::internal {

using MethodList = std::vector<std::unique_ptr<::grpc::internal::RpcServiceMethod>>;
const MethodList& MethodsOf(const ::grpc::Service& service);

// Ends a call of the method without running it.
void RefuseCall(const absl::Status& why, const ::grpc::internal::RpcServiceMethod& method,
                const ::grpc::internal::MethodHandler::HandlerParameter& call);
// Lets the method's own handler parse and free the request, and run the call.
void RunWithRequest(grpc_byte_buffer* request, const ::grpc::internal::RpcServiceMethod& method,
                    const ::grpc::internal::MethodHandler::HandlerParameter& call);

// Stands in for the handler of a synchronous or callback method, and can refuse a call before its request is parsed.
//
// Thread safety: any thread. The method outlives it.
class GuardedHandler final : public ::grpc::internal::MethodHandler {
 public:
  // `guard` is empty for a public method.
  GuardedHandler(const ::grpc::internal::RpcServiceMethod& method, CallGuard guard);

  void* Deserialize(grpc_call* call, grpc_byte_buffer* request, ::grpc::Status* status, void** data) override;
  void RunHandler(const HandlerParameter& call) override;

  const ::grpc::internal::RpcServiceMethod& method() const { return method_; }
  const CallGuard& guard() const { return guard_; }

 private:
  // Returns nullopt if the client streams its requests.
  std::optional<grpc_byte_buffer*> TakeRequest(grpc_call* call);

  const ::grpc::internal::RpcServiceMethod& method_;
  const CallGuard guard_;
  absl::Mutex mu_;
  std::map<grpc_call*, grpc_byte_buffer*> unparsed_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_GUARDED_HANDLER_H_
