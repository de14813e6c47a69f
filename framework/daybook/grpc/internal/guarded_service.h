#ifndef DAYBOOK_GRPC_INTERNAL_GUARDED_SERVICE_H_
#define DAYBOOK_GRPC_INTERNAL_GUARDED_SERVICE_H_

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/grpc/internal/server.h"

namespace daybook::rpc::internal {

// Returns all values of a call's metadata key.
using CallMetadata = absl::FunctionRef<std::vector<std::string_view>(std::string_view key)>;

// Admits or refuses a call. `peer` is as in UnaryCall::peer. It runs on gRPC's threads, and must not block or throw.
using CallGuard = std::function<absl::Status(CallMetadata metadata, std::string_view peer)>;

// Stands in for a service, and asks a guard before each call, except for the service's public methods. A refused call
// ends with the guard's error: its request is not parsed, and its method does not run. gRPC's interceptors cannot do
// that, and its metadata processors need TLS.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto guarded, GuardedService::Of(entry, guard));
//   Server::Start(options, {guarded->entry()});
//
// Thread safety: const. The service must outlive this object, and this object the server.
class GuardedService {
 public:
  // kInvalidArgument: a public method does not exist, or a method is neither synchronous nor a callback.
  static absl::StatusOr<std::unique_ptr<GuardedService>> Of(const ServiceEntry& entry, CallGuard guard);
  ~GuardedService();

  const ServiceEntry& entry() const { return entry_; }

 private:
  class Service;
  GuardedService(ServiceEntry entry, std::unique_ptr<Service> service);

  ServiceEntry entry_;
  const std::unique_ptr<Service> service_;
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_GUARDED_SERVICE_H_
