#ifndef DAYBOOK_GRPC_HOST_SERVER_H_
#define DAYBOOK_GRPC_HOST_SERVER_H_

#include <memory>
#include <string>

#include "daybook/grpc/server.h"

namespace grpc {
class ServerBuilder;
}  // namespace grpc

namespace daybook::rpc::internal {

// Adds a service to a server that another program builds, which keeps `owner` until it is destroyed. Unless `authority`
// is empty, the service gets only calls with that :authority. If a builder gets the same name and authority twice,
// BuildAndStart logs an error and returns null. Thread safety: as the builder.
void AddToHostServer(const ServiceEntry& entry, const std::string& authority, std::shared_ptr<void> owner,
                     ::grpc::ServerBuilder& builder);

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_HOST_SERVER_H_
