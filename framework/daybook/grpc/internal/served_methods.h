#ifndef DAYBOOK_GRPC_INTERNAL_SERVED_METHODS_H_
#define DAYBOOK_GRPC_INTERNAL_SERVED_METHODS_H_

#include <grpcpp/server_builder.h>
#include <grpcpp/support/server_interceptor.h>

#include <deque>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "absl/status/status.h"
#include "daybook/grpc/internal/call_limits.h"
#include "daybook/grpc/internal/call_queue.h"
#include "daybook/grpc/internal/limited_handler.h"
#include "daybook/grpc/internal/queued_call.h"
#include "daybook/grpc/internal/server.h"

namespace daybook::rpc::internal {

// Stands in for the services of one server, and puts each of their calls under its limits. ByteMethods run on the
// completion queue. Generated methods keep their handlers.
//
// Thread safety: one thread. The limits and the queue outlive it, and it outlives the server.
class ServedMethods {
 public:
  ServedMethods(CallLimits& limits, CallQueue& queue);
  ~ServedMethods();

  // kInvalidArgument: a method is neither synchronous nor a callback.
  absl::Status Add(const ServiceEntry& entry, ::grpc::ServerBuilder& builder);
  // It must be the builder's first interceptor, so that it runs just before a method does.
  std::unique_ptr<::grpc::experimental::ServerInterceptorFactoryInterface> NewInterceptors() const;
  // Precondition: the server has started.
  void Start();

 private:
  class Service;
  class Interceptors;

  CallLimits& limits_;
  CallQueue& queue_;
  std::vector<std::unique_ptr<Service>> services_;
  std::deque<QueuedMethod> queued_;
  std::unordered_map<std::string_view, const LimitedHandler*> generated_;  // by path
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_SERVED_METHODS_H_
