#ifndef DAYBOOK_GRPC_INTERNAL_BYTE_SERVICE_H_
#define DAYBOOK_GRPC_INTERNAL_BYTE_SERVICE_H_

#include <grpcpp/impl/service_type.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/status.h>

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "daybook/grpc/internal/named_methods.h"

namespace daybook::rpc::internal {

// Follows a ByteStream. It is called on gRPC's threads, never from within the stream's methods, and must not block.
class StreamObserver {
 public:
  virtual ~StreamObserver() = default;
  virtual void OnWriteDone(bool ok) = 0;
  // The stream must still be finished.
  virtual void OnCancel() = 0;
};

// A call that streams serialized responses. It is valid until Finish, which must be called exactly once.
//
// Thread safety: any thread, one at a time. Write and Finish must wait until the previous write is done.
class ByteStream {
 public:
  virtual ~ByteStream() = default;
  virtual ::grpc::ServerContextBase& context() = 0;
  // Call it from the method, before the first Write. The stream keeps the observer for as long as it calls it.
  virtual void Observe(std::shared_ptr<StreamObserver> observer) = 0;
  virtual void Write(::grpc::ByteBuffer response) = 0;
  virtual void Finish(const ::grpc::Status& status) = 0;
};

// A method with serialized messages. Exactly one of its functions is set. They must not block.
struct ByteMethod {
  // Runs `unary`. If that throws, the call ends with kInternal.
  void Serve(std::string request, BytesCall call) const;

  std::function<void(std::string request, BytesCall call)> unary = {};
  std::function<void(const std::string& request, ByteStream& stream)> stream = {};
};

// A service of ByteMethods. rpc::Server runs them on its completion queue, and any other server as callback methods.
//
// Thread safety: add all methods before a server gets it.
class ByteService : public ::grpc::Service {
 public:
  // `path` is like "/payee.v1.Payees/Register".
  void Add(std::string path, ByteMethod method);

  // Returns null unless the method belongs to a ByteService.
  static const ByteMethod* MethodOf(const ::grpc::internal::RpcServiceMethod& method);

 private:
  std::deque<std::string> paths_;  // gRPC keeps pointers to them
};

std::string BytesOf(const ::grpc::ByteBuffer& buffer);

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_BYTE_SERVICE_H_
