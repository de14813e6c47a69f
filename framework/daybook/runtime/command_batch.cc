#include "daybook/runtime/command_batch.h"

#include <utility>

#include "daybook/base/internal/trace.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/follow_ups.h"
#include "daybook/runtime/internal/trace_request.h"
#include "daybook/runtime/partition.h"

namespace daybook::runtime {
namespace {

thread_local CommandBatch* innermost_batch = nullptr;

struct Capture {
  const Partition* partition = nullptr;
  std::unique_ptr<internal::Request> request;
};
thread_local Capture* open_capture = nullptr;

}  // namespace

std::unique_ptr<internal::Request> internal::CaptureRequest(const Partition& partition,
                                                            absl::FunctionRef<void()> execute) {
  Capture capture = {&partition, nullptr};
  open_capture = &capture;
  const absl::Status executed = GuardUserCode("a command", execute);
  open_capture = nullptr;
  return executed.ok() ? std::move(capture.request) : nullptr;
}

CommandBatch::CommandBatch(Partition& partition) : partition_(partition), around_(innermost_batch) {
  innermost_batch = this;
}

CommandBatch::~CommandBatch() {
  innermost_batch = around_;  // first: a handler that is called at once may execute more
  if (!kept_.empty()) partition_.SubmitTogether(std::move(kept_));
}

CommandBatch* CommandBatch::Of(const Partition& partition) {
  CommandBatch* outermost = nullptr;
  for (CommandBatch* batch = innermost_batch; batch != nullptr; batch = batch->around_) {
    if (&batch->partition_ == &partition) outermost = batch;
  }
  return outermost;
}

void CommandBatch::Submit(Partition& partition, std::unique_ptr<internal::Request> request) {
  if (IsTracing()) [[unlikely]]
    internal::TraceRequest(*request);
  if (open_capture != nullptr) {
    if (open_capture->partition == &partition) open_capture->request = std::move(request);
  } else if (CommandBatch* const batch = Of(partition)) {
    batch->kept_.push_back(std::move(request));
  } else {
    partition.Submit(std::move(request));
  }
}

void CommandBatch::SubmitKept(Partition& partition) {
  CommandBatch* const batch = Of(partition);
  if (batch != nullptr && !batch->kept_.empty()) partition.SubmitTogether(std::exchange(batch->kept_, {}));
}

}  // namespace daybook::runtime
