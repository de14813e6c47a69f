#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_GRPC_EVENTS_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_GRPC_EVENTS_H_

#include <memory>

#include "daybook/grpc/internal/server.h"
#include "daybook/subscriptions/internal/hub.h"

namespace daybook::subscriptions::internal {

// The gRPC service daybook.v1.Events.
//
// Thread safety: as gRPC requires. It must outlive the server.
class GrpcEvents {
 public:
  explicit GrpcEvents(Entrance entrance);
  ~GrpcEvents();

  rpc::ServiceEntry entry() const;

 private:
  class Service;
  std::unique_ptr<Service> service_;
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_GRPC_EVENTS_H_
