#ifndef DAYBOOK_GRPC_INTERNAL_SERVER_H_
#define DAYBOOK_GRPC_INTERNAL_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/internal/tls.h"

namespace grpc {
class ChannelCredentials;
class Service;
class ServerBuilder;
}  // namespace grpc

namespace daybook::rpc {

// What happened to one call of a registered method, for metrics and access logs. Views live as long as the call.
struct Answered {
  std::string_view method;  // "/beneficiary.v1.BeneficiaryQueries/GetBeneficiary"
  absl::StatusCode code;
  absl::Duration latency;  // from the request's head to the status given to the library
};

// One service to serve.
struct ServiceEntry {
  std::string name;                    // generated: BeneficiaryQueries::service_full_name()
  ::grpc::Service* service;            // not owned; must outlive the Server
  std::size_t response_bytes_max = 0;  // raises ServerOptions::response_bytes_max, for all services of the server
  // In an App that identifies its callers, every other method refuses unknown callers before it runs.
  std::vector<std::string> public_methods = {};  // by their short names, such as "GetVersion"
  bool skips_authentication = false;             // for a service whose methods all admit their callers themselves
};

enum class Reflection { kOff, kOn };

// Whom a port serves. Peers have their own share of the process's files, and callers cannot take their memory.
enum class Audience { kCallers, kPeers };

struct ServerOptions {
  // "host:port"; port 0 takes a free one, which Server::port() tells.
  std::string address = "127.0.0.1:9090";

  // Without it calls come in the clear. Renewed files apply to new connections within seconds.
  std::optional<TlsFiles> tls;

  std::size_t request_bytes_max = 1 << 20;   // as sent and decompressed; above: RESOURCE_EXHAUSTED
  std::size_t response_bytes_max = 4 << 20;  // what clients take by default
  std::size_t metadata_bytes_max = 16 << 10;
  // Of all calls in flight; above: UNAVAILABLE. The process's memory limit may lower it.
  std::size_t memory_bytes_max = 256 << 20;

  // grpc.health.v1 reports SERVING, for "" and every service, while this returns true. Asked on a thread of its own,
  // every `ready_poll`. Empty: always ready.
  std::function<bool()> ready;
  absl::Duration ready_poll = absl::Milliseconds(200);

  Reflection reflection = Reflection::kOn;

  // Called on one of the library's threads as each call ends; must not block or throw. The calls of a server that has
  // it are also steps of traces (base/internal/trace.h): methods find their own in the metadata traceparent, in place
  // of the caller's.
  std::function<void(const Answered&)> on_answered;

  // Clients that ping more often, while the server sends them nothing, are disconnected.
  absl::Duration pings_at_most_every = absl::Minutes(5);

  // Open connections. Above, the longest idle one is closed for the new one. The process's limits may lower it.
  std::size_t connections_max = 4096;
  // Of all responses that clients have not read yet. A call whose large response (above 64 KiB) would exceed it ends
  // with UNAVAILABLE. The process's memory limit may lower it.
  std::size_t unread_bytes_max = 1 << 30;
  // Under pressure, a connection is closed once it has read none of its responses for this long.
  absl::Duration stall_timeout = absl::Seconds(5);
  int io_threads = 1;  // for NamedMethods; all but one sleep until that one is saturated
  Audience audience = Audience::kCallers;
};

// A gRPC server for generated callback services, with health (grpc.health.v1) and reflection.
//
//   DAYBOOK_ASSIGN_OR_RETURN(
//       auto server, Server::Start({.address = "127.0.0.1:0", .ready = [&] { return health.ready(); }},
//                                  {{BeneficiaryQueries::service_full_name(), &queries}}));
//   …
//   absl::Status drained = server->Drain(absl::Seconds(10));
//
// Thread safety: every method from any thread, but not from a service's method.
// Invariants:
//  1. No call is answered before Start returned OK; none is accepted after Drain began.
//  2. The library's own log lines come out as this process's JSON lines.
class Server {
 public:
  // kInvalidArgument: address, options or TLS files; kFailedPrecondition: the address cannot be bound.
  static absl::StatusOr<std::unique_ptr<Server>> Start(ServerOptions options, std::vector<ServiceEntry> services);

  // Drain(zero) if Drain was not called.
  ~Server();

  std::uint16_t port() const;
  // "127.0.0.1:40123", the address really bound.
  std::string address() const;

  // Ends gracefully: health says NOT_SERVING, new calls are refused, those in flight may finish; after `limit` they are
  // cancelled, and it returns kDeadlineExceeded. Blocks until every call's handler has finished it, also a cancelled
  // one. A second call returns OK at once.
  absl::Status Drain(absl::Duration limit);

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

namespace internal {

// Adds a service to a server that another program builds, which keeps `owner` until it is destroyed. Unless `authority`
// is empty, the service gets only calls with that :authority. If a builder gets the same name and authority twice,
// BuildAndStart logs an error and returns null. Thread safety: as the builder.
void AddToHostServer(const ServiceEntry& entry, const std::string& authority, std::shared_ptr<void> owner,
                     ::grpc::ServerBuilder& builder);

// Returns a client's credentials for mutual TLS. They follow renewals of the files while the caller keeps the pointer.
// Errors as RenewedTls::Open.
absl::StatusOr<std::shared_ptr<::grpc::ChannelCredentials>> RenewedChannelCredentials(const TlsFiles& files);

}  // namespace internal
}  // namespace daybook::rpc

#endif  // DAYBOOK_GRPC_INTERNAL_SERVER_H_
