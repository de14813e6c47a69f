#ifndef DAYBOOK_GRPC_INTERNAL_QUEUED_CALL_H_
#define DAYBOOK_GRPC_INTERNAL_QUEUED_CALL_H_

#include <grpcpp/alarm.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/async_stream.h>
#include <grpcpp/support/byte_buffer.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/grpc/internal/byte_service.h"
#include "daybook/grpc/internal/call_limits.h"
#include "daybook/grpc/internal/call_queue.h"
#include "daybook/grpc/internal/guarded_service.h"

namespace daybook::rpc::internal {

using ByteChannel = ::grpc::ServerAsyncReaderWriter<::grpc::ByteBuffer, ::grpc::ByteBuffer>;

// A ByteMethod that a server runs on its completion queue.
struct QueuedMethod {
  using Ask = std::function<void(::grpc::ServerContext& context, ByteChannel& channel, void* tag)>;

  QueuedMethod(const ByteMethod& bytes, CallGuard call_guard, CallKind call_kind, CallLimits& call_limits,
               CallQueue& call_queue, Ask ask_for_call)
      : method(bytes),
        guard(std::move(call_guard)),
        kind(call_kind),
        limits(call_limits),
        queue(call_queue),
        ask(std::move(ask_for_call)) {}

  const ByteMethod& method;
  CallGuard guard;  // may be empty
  CallKind kind;
  CallLimits& limits;
  CallQueue& queue;
  // Asks gRPC for the method's next call.
  Ask ask;

  mutable std::atomic<std::size_t> expected_calls = 0;
  mutable std::atomic<std::size_t> unary_calls = 0;  // that have arrived and not ended
};

// One call of a QueuedMethod. It deletes itself once it is finished and gRPC is done with it.
//
// Thread safety: as ByteStream.
class QueuedCall final : public ByteStream {
 public:
  // Waits for the method's next calls. Each call that arrives does so again, until the server shuts down.
  static void Expect(const QueuedMethod& method);

  ::grpc::ServerContextBase& context() override { return context_; }
  void Observe(std::shared_ptr<StreamObserver> observer) override;
  void Write(::grpc::ByteBuffer response) override;
  // A unary call that is OK also sends its response.
  void Finish(const ::grpc::Status& status) override;

  // Implements BytesCall::BeginLongWait.
  static absl::Status BeginLongWait(UnaryCall& call) {
    return call.queued_ == nullptr ? absl::OkStatus() : call.queued_->ticket_.CheckStream();
  }

 private:
  class Step final : public CallQueue::Event {
   public:
    Step(QueuedCall& call, void (QueuedCall::*run)(bool)) : call_(call), run_(run) {}
    // Returns the tag for an operation, and keeps the call until that has completed.
    void* Begin();
    void Complete(bool ok) override;

   private:
    QueuedCall& call_;
    void (QueuedCall::* const run_)(bool);
  };

  explicit QueuedCall(const QueuedMethod& method) : method_(method), ticket_(method.limits, method.kind) {}

  ~QueuedCall() override;

  void OnArrival(bool ok);
  void OnRequest(bool ok);
  void OnTurn(bool ok);
  void OnWritten(bool ok);
  void OnEnd(bool ok);
  void OnFinished(bool ok);
  absl::Status Admit();
  void Release();

  const QueuedMethod& method_;
  ::grpc::ServerContext context_;
  ByteChannel channel_{&context_};
  ::grpc::ByteBuffer request_;
  ::grpc::ByteBuffer response_;
  CallTicket ticket_;
  bool is_counted_ = false;  // in unary_calls
  absl::Status refusal_;     // of the response
  std::optional<::grpc::Alarm> alarm_;

  std::atomic<int> references_ = 1;  // one until Finish, and one for each step in progress
  Step arrival_{*this, &QueuedCall::OnArrival};
  Step read_{*this, &QueuedCall::OnRequest};
  Step turn_{*this, &QueuedCall::OnTurn};
  Step written_{*this, &QueuedCall::OnWritten};
  Step end_{*this, &QueuedCall::OnEnd};
  Step finished_{*this, &QueuedCall::OnFinished};

  absl::Mutex starting_;  // held while a streaming method runs, so that its observer misses no cancellation
  bool is_cancelled_ ABSL_GUARDED_BY(starting_) = false;
  std::shared_ptr<StreamObserver> observer_;
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_QUEUED_CALL_H_
