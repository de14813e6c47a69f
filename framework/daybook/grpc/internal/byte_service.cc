#include "daybook/grpc/internal/byte_service.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>
#include <grpcpp/impl/rpc_service_method.h>

#include <exception>
#include <utility>
#include <vector>

namespace daybook::rpc::internal {
namespace {

using ::grpc::ByteBuffer;

class CallbackStream final : public ByteStream, public ::grpc::ServerWriteReactor<ByteBuffer> {
 public:
  explicit CallbackStream(::grpc::CallbackServerContext& context) : context_(context) {}

  ::grpc::ServerContextBase& context() override { return context_; }
  void Observe(std::shared_ptr<StreamObserver> observer) override { observer_ = std::move(observer); }
  void Write(ByteBuffer response) override {
    written_.Swap(&response);
    StartWrite(&written_);
  }
  void Finish(const ::grpc::Status& status) override { ServerWriteReactor::Finish(status); }

 private:
  void OnWriteDone(bool ok) override {
    written_.Clear();
    observer_->OnWriteDone(ok);
  }
  void OnCancel() override {
    if (observer_ != nullptr) observer_->OnCancel();
  }
  void OnDone() override { delete this; }

  ::grpc::CallbackServerContext& context_;
  std::shared_ptr<StreamObserver> observer_;
  ByteBuffer written_;
};

// These are the handlers that protoc generates for raw callback methods.
class UnaryByteHandler final : public ByteMethod,
                               public ::grpc::internal::CallbackUnaryHandler<ByteBuffer, ByteBuffer> {
 public:
  explicit UnaryByteHandler(ByteMethod method)
      : ByteMethod(std::move(method)),
        CallbackUnaryHandler(
            [this](::grpc::CallbackServerContext* context, const ByteBuffer* request, ByteBuffer* response) {
              UnaryCall call(context);
              ::grpc::ServerUnaryReactor* const reactor = call.reactor();
              Serve(BytesOf(*request), BytesCall(std::move(call), response));
              return reactor;
            }) {}
};

class StreamByteHandler final : public ByteMethod,
                                public ::grpc::internal::CallbackServerStreamingHandler<ByteBuffer, ByteBuffer> {
 public:
  explicit StreamByteHandler(ByteMethod method)
      : ByteMethod(std::move(method)),
        CallbackServerStreamingHandler([this](::grpc::CallbackServerContext* context, const ByteBuffer* request) {
          auto* const reactor = new CallbackStream(*context);
          stream(BytesOf(*request), *reactor);
          return reactor;
        }) {}
};

}  // namespace

void ByteMethod::Serve(std::string request, BytesCall call) const {
  try {
    unary(std::move(request), std::move(call));
  } catch (const std::exception& thrown) {
    LogThrown(thrown.what());
  } catch (...) {
    LogThrown("an object that is not a std::exception");
  }
}

void ByteService::Add(std::string path, ByteMethod method) {
  using ::grpc::internal::RpcMethod;
  const int index = static_cast<int>(paths_.size());
  const bool is_unary = method.unary != nullptr;
  AddMethod(new ::grpc::internal::RpcServiceMethod(paths_.emplace_back(std::move(path)).c_str(),
                                                   is_unary ? RpcMethod::NORMAL_RPC : RpcMethod::SERVER_STREAMING,
                                                   nullptr));
  if (is_unary) {
    MarkMethodRawCallback(index, new UnaryByteHandler(std::move(method)));
  } else {
    MarkMethodRawCallback(index, new StreamByteHandler(std::move(method)));
  }
}

const ByteMethod* ByteService::MethodOf(const ::grpc::internal::RpcServiceMethod& method) {
  return dynamic_cast<const ByteMethod*>(method.handler());
}

std::string BytesOf(const ByteBuffer& buffer) {
  std::vector<::grpc::Slice> slices;
  std::string bytes;
  if (!buffer.Dump(&slices).ok()) return bytes;  // it has no message
  bytes.reserve(buffer.Length());
  for (const ::grpc::Slice& slice : slices) bytes.append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  return bytes;
}

}  // namespace daybook::rpc::internal
