#ifndef DAYBOOK_GRPC_INTERNAL_NAMED_METHODS_H_
#define DAYBOOK_GRPC_INTERNAL_NAMED_METHODS_H_

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/grpc/internal/server.h"
#include "daybook/grpc/unary_call.h"

namespace grpc {
class ByteBuffer;
}  // namespace grpc

namespace daybook::rpc {

// A unary call with serialized messages. As with UnaryCall, call Respond or Refuse exactly once.
class BytesCall {
 public:
  BytesCall(UnaryCall call, ::grpc::ByteBuffer* response) : call_(std::move(call)), response_(response) {}

  // Returns the underlying call, with its metadata, deadline and peer.
  UnaryCall& call() { return call_; }
  const UnaryCall& call() const { return call_; }

  // Subjects a call that will wait for long to the limits of streams. Call it at most once. Fails with OVERLOADED.
  absl::Status BeginLongWait();

  // Completes the call with a serialized response.
  void Respond(std::string_view response);
  // Completes the call with an error or a domain rejection.
  void Refuse(const absl::Status& status, std::string_view domain) { call_.Finish(status, domain); }
  void Refuse(const Reject& reject, std::string_view domain) { call_.Finish(reject, domain); }

 private:
  UnaryCall call_;
  ::grpc::ByteBuffer* response_;
};

// A gRPC service whose methods are registered by name at run time, without generated code.
//
//   NamedMethods payees("payee.v1.Payees",
//                       {{"Register", [](std::string request, BytesCall call) { call.Respond(…); }}});
//   Server::Start(options, {payees.entry()});
//
// Thread safety: the handlers are called from any thread. This object must outlive the server.
class NamedMethods {
 public:
  struct Method {
    std::string name;
    // Receives the serialized request. It must not block, because it runs on one of gRPC's threads.
    std::function<void(std::string request, BytesCall call)> handle;
  };

  // `service` is the service's full name, as in the .proto file.
  NamedMethods(std::string service, std::vector<Method> methods);
  ~NamedMethods();

  ServiceEntry entry() const;

 private:
  class Service;
  const std::string name_;
  std::unique_ptr<Service> service_;
};

}  // namespace daybook::rpc

#endif  // DAYBOOK_GRPC_INTERNAL_NAMED_METHODS_H_
