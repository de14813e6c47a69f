#include "daybook/grpc/internal/call_queue.h"

#include <grpc/support/time.h>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"

namespace daybook::rpc::internal {
namespace {

constexpr absl::Duration kLoadWindow = absl::Milliseconds(100);
constexpr std::int64_t kHelpMs = 500;
constexpr auto kGotEvent = ::grpc::CompletionQueue::GOT_EVENT;
constexpr int kEventsPerDeferred = 64;  // so that a flood of refusals cannot stop the methods

}  // namespace

void CallQueue::Start(int threads) {
  threads_.push_back(daybook::internal::StartThread("grpc-server", [this, threads] { Lead(threads > 1); }));
  for (int i = 1; i < threads; ++i) {
    threads_.push_back(daybook::internal::StartThread("grpc-server", [this] { Help(); }));
  }
}

void CallQueue::Stop() {
  {
    const auto has_no_calls = [this] { return calls_ == 0; };
    const absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(&has_no_calls));
    if (is_stopped_) return;
    is_stopped_ = true;
  }
  queue_->Shutdown();
  if (threads_.empty()) Lead(false);  // gRPC requires a drained queue
  threads_.clear();
}

void CallQueue::RemoveCall() {
  if (--calls_ > 0) return;
  const absl::MutexLock lock(&mu_);  // makes Stop check its condition
}

void CallQueue::Defer(void* tag) {
  const absl::MutexLock lock(&deferred_mu_);
  deferred_.push_back(tag);
  has_deferred_ = true;
}

CallQueue::Event* CallQueue::NextIfReady(bool& ok) {
  if (!next_mu_.TryLock()) return nullptr;
  void* tag = nullptr;
  const bool is_ready = queue_->AsyncNext(&tag, &ok, gpr_time_0(GPR_CLOCK_MONOTONIC)) == kGotEvent;
  next_mu_.Unlock();
  return is_ready ? static_cast<Event*>(tag) : nullptr;
}

CallQueue::Event* CallQueue::Next(gpr_timespec deadline, int& in_a_row, bool& ok) {
  void* tag = nullptr;
  while (has_deferred_) {
    if (Event* const event = ++in_a_row <= kEventsPerDeferred ? NextIfReady(ok) : nullptr) return event;
    in_a_row = 0;
    const absl::MutexLock lock(&deferred_mu_);
    if (deferred_.empty()) continue;
    tag = deferred_.front();
    deferred_.pop_front();
    has_deferred_ = !deferred_.empty();
    ok = true;
    return static_cast<Event*>(tag);
  }
  const absl::MutexLock lock(&next_mu_);
  return queue_->AsyncNext(&tag, &ok, deadline) == kGotEvent ? static_cast<Event*>(tag) : nullptr;
}

// The thread counts as saturated if methods take half of its time. gRPC's own work takes most of the rest.
void CallQueue::Lead(bool has_helpers) {
  absl::Duration window_began = MonotonicNow();
  absl::Duration busy;
  int in_a_row = 0;
  for (bool ok = false; Event* const event = Next(gpr_inf_future(GPR_CLOCK_MONOTONIC), in_a_row, ok);) {
    const absl::Duration began = has_helpers ? MonotonicNow() : absl::ZeroDuration();
    event->Complete(ok);
    if (!has_helpers) continue;
    const absl::Duration now = MonotonicNow();
    busy += now - began;
    if (now - window_began < kLoadWindow) continue;
    if (busy * 2 > now - window_began) {
      const absl::MutexLock lock(&mu_);
      ++calls_for_help_;
    }
    window_began = now;
    busy = absl::ZeroDuration();
  }
}

void CallQueue::Help() {
  for (std::uint64_t seen = 0;;) {
    {
      const auto is_called = [&]()
                                 ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return is_stopped_ || calls_for_help_ != seen; };
      const absl::MutexLock lock(&mu_);
      mu_.Await(absl::Condition(&is_called));
      if (is_stopped_) return;
      seen = calls_for_help_;
    }
    const gpr_timespec until = gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_millis(kHelpMs, GPR_TIMESPAN));
    int in_a_row = 0;
    for (bool ok = false; Event* const event = Next(until, in_a_row, ok);) event->Complete(ok);
  }
}

}  // namespace daybook::rpc::internal
