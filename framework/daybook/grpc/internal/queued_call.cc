#include "daybook/grpc/internal/queued_call.h"

#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/grpc/internal/metadata.h"
#include "daybook/grpc/internal/status.h"

namespace daybook::rpc::internal {
namespace {

constexpr std::size_t kExpectedCallsMin = 8;

// Only the C buffer tells whether a message is compressed. It is a ByteBuffer's only member.
grpc_byte_buffer* CoreBufferOf(::grpc::ByteBuffer& buffer) {
  static_assert(std::is_standard_layout_v<::grpc::ByteBuffer> && sizeof buffer == sizeof(void*));
  return *reinterpret_cast<grpc_byte_buffer**>(&buffer);
}

// A flood gets the same refusal many times, so it is encoded once.
const ::grpc::Status& EncodedRefusal(const absl::Status& refusal) {
  thread_local std::pair<absl::Status, ::grpc::Status> last;
  if (refusal != last.first) last = {refusal, ToGrpc(refusal, "daybook")};
  return last.second;
}

}  // namespace

void* QueuedCall::Step::Begin() {
  ++call_.references_;
  return static_cast<CallQueue::Event*>(this);
}

void QueuedCall::Step::Complete(bool ok) {
  (call_.*run_)(ok);
  call_.Release();
}

void QueuedCall::Release() {
  if (--references_ > 0) return;
  CallQueue& queue = method_.queue;
  delete this;
  queue.RemoveCall();
}

QueuedCall::~QueuedCall() {
  if (is_counted_) --method_.unary_calls;
}

// Calls that nobody expects wait inside gRPC, where they can be neither counted nor refused. So a busy method expects
// more of them.
void QueuedCall::Expect(const QueuedMethod& method) {
  while (method.expected_calls < kExpectedCallsMin + method.unary_calls) {
    ++method.expected_calls;
    method.queue.AddCall();
    auto* const call = new QueuedCall(method);
    call->context_.AsyncNotifyWhenDone(call->end_.Begin());
    method.ask(call->context_, call->channel_, call->arrival_.Begin());
  }
}

void QueuedCall::OnArrival(bool ok) {
  if (!ok) {
    references_ -= 2;  // the server has shut down, so there will be neither a Finish nor an end
    return;
  }
  --method_.expected_calls;
  is_counted_ = method_.method.unary != nullptr;
  if (is_counted_) ++method_.unary_calls;
  Expect(method_);
  if (const absl::Status admitted = Admit(); !admitted.ok()) return Finish(EncodedRefusal(admitted));
  channel_.Read(&request_, read_.Begin());
}

void QueuedCall::OnRequest(bool ok) {
  const absl::Status taken = ticket_.TakeRequest(ok ? CoreBufferOf(request_) : nullptr);
  if (!taken.ok()) return Finish(ToGrpc(taken, "daybook"));
  if (method_.kind == CallKind::kHealth) return OnTurn(true);
  method_.queue.Defer(turn_.Begin());
}

void QueuedCall::OnTurn(bool /*ok*/) {
  if (const absl::Status room = ticket_.CheckUnread(); !room.ok()) return Finish(ToGrpc(room, "daybook"));
  std::string request = BytesOf(request_);
  request_.Clear();
  if (method_.method.unary) {
    return method_.method.Serve(std::move(request), BytesCall(UnaryCall(&context_, this), &response_));
  }
  const absl::MutexLock lock(&starting_);
  method_.method.stream(request, *this);
  if (is_cancelled_ && observer_ != nullptr) observer_->OnCancel();
}

absl::Status QueuedCall::Admit() {
  const std::string peer = context_.peer();
  DAYBOOK_RETURN_IF_ERROR(ticket_.Admit(peer));
  if (!method_.guard) return absl::OkStatus();
  return method_.guard([this](std::string_view key) { return MetadataValues(context_, key); }, peer);
}

void QueuedCall::Observe(std::shared_ptr<StreamObserver> observer) { observer_ = std::move(observer); }

void QueuedCall::Write(::grpc::ByteBuffer response) {
  refusal_ = ticket_.HoldResponse(response.Length());
  if (refusal_.ok()) return channel_.Write(response, written_.Begin());
  // The observer learns of the refusal as of any failed write.
  alarm_.emplace().Set(method_.queue.get(), gpr_inf_past(GPR_CLOCK_MONOTONIC), written_.Begin());
}

void QueuedCall::OnWritten(bool ok) {
  ticket_.ResponseWasRead();
  observer_->OnWriteDone(ok && refusal_.ok());
}

void QueuedCall::OnEnd(bool /*ok*/) {
  if (method_.method.unary || !context_.IsCancelled()) return;
  const absl::MutexLock lock(&starting_);
  is_cancelled_ = true;
  if (observer_ != nullptr) observer_->OnCancel();
}

void QueuedCall::Finish(const ::grpc::Status& status) {
  const bool responds = status.ok() && method_.method.unary;
  if (responds) refusal_ = ticket_.HoldResponse(response_.Length());
  ::grpc::ByteBuffer response;
  response.Swap(&response_);
  if (responds && refusal_.ok()) {
    channel_.WriteAndFinish(response, ::grpc::WriteOptions(), status, finished_.Begin());
  } else {
    channel_.Finish(refusal_.ok() ? status : ToGrpc(refusal_, "daybook"), finished_.Begin());
  }
}

// Only the queue's threads delete calls, because the queue may be destroyed as soon as the last one is gone.
void QueuedCall::OnFinished(bool /*ok*/) { --references_; }

}  // namespace daybook::rpc::internal
