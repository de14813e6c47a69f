#ifndef DAYBOOK_GRPC_INTERNAL_CALL_QUEUE_H_
#define DAYBOOK_GRPC_INTERNAL_CALL_QUEUE_H_

#include <grpcpp/completion_queue.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace daybook::rpc::internal {

// A completion queue and its threads. gRPC wakes a second thread for each event if one is waiting. So only one thread
// waits there, and wakes the others while it is saturated.
//
// gRPC reads from the sockets when a thread finds the queue empty, and keeps about 10 KiB for each call that it has
// read. It also reads when two threads meet at a full queue, and then outruns any refusals. So the threads take turns.
//
// Thread safety: Start and Stop from one thread, and the rest from any.
class CallQueue {
 public:
  // The tag of an operation.
  class Event {
   public:
    virtual ~Event() = default;
    virtual void Complete(bool ok) = 0;
  };

  explicit CallQueue(std::unique_ptr<::grpc::ServerCompletionQueue> queue) : queue_(std::move(queue)) {}
  ~CallQueue() { Stop(); }
  CallQueue(const CallQueue&) = delete;
  CallQueue& operator=(const CallQueue&) = delete;

  void Start(int threads);
  // Waits until every call has been removed. Precondition: the server has shut down. Idempotent.
  void Stop();

  ::grpc::ServerCompletionQueue* get() { return queue_.get(); }
  void AddCall() { ++calls_; }
  void RemoveCall();
  // Completes the event after those of gRPC, so that refusals do not wait for methods. Only for the queue's threads.
  void Defer(void* tag);

 private:
  // Returns the next event, or null at the deadline or after Stop. `in_a_row` counts this thread's events of gRPC.
  Event* Next(gpr_timespec deadline, int& in_a_row, bool& ok);
  // Returns null if none is ready, or another thread is at the queue.
  Event* NextIfReady(bool& ok) ABSL_LOCKS_EXCLUDED(next_mu_);
  void Lead(bool has_helpers);
  void Help();

  const std::unique_ptr<::grpc::ServerCompletionQueue> queue_;
  std::atomic<std::size_t> calls_ = 0;
  std::vector<std::jthread> threads_;

  absl::Mutex next_mu_;  // is held while a thread takes an event of gRPC, or waits for one

  absl::Mutex deferred_mu_;
  std::deque<void*> deferred_ ABSL_GUARDED_BY(deferred_mu_);
  std::atomic<bool> has_deferred_ = false;

  absl::Mutex mu_;
  std::uint64_t calls_for_help_ ABSL_GUARDED_BY(mu_) = 0;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_CALL_QUEUE_H_
