#ifndef DAYBOOK_GRPC_INTERNAL_LISTENER_H_
#define DAYBOOK_GRPC_INTERNAL_LISTENER_H_

#include <grpcpp/server_builder.h>

#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "daybook/grpc/internal/call_limits.h"

namespace daybook::rpc::internal {

// Accepts a server's connections within their limit, and passes them to gRPC. gRPC's own listener takes every file of
// the process, and then stops for good.
//
// Thread safety: one thread at a time. The limits outlive it.
class Listener {
 public:
  explicit Listener(CallLimits& limits) : limits_(limits) {}
  ~Listener() { Stop(); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // Listens at every address of the host. A wildcard means both IPv4 and IPv6. Errors: kFailedPrecondition.
  absl::Status Bind(std::string host, std::uint16_t port);
  // Precondition: the acceptor's server has started.
  void Start(std::unique_ptr<::grpc::experimental::ExternalConnectionAcceptor> acceptor);
  // Closes the port, but not its connections. Idempotent.
  void Stop();

  std::uint16_t port() const { return port_; }

 private:
  // Returns 0 or errno.
  int BindAll(const std::string& host);
  void Run(const std::stop_token& stop);
  void Accept(int listening);

  CallLimits& limits_;
  std::vector<int> sockets_;
  std::uint16_t port_ = 0;
  std::unique_ptr<::grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::jthread thread_;
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_LISTENER_H_
