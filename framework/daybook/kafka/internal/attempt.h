#ifndef DAYBOOK_KAFKA_INTERNAL_ATTEMPT_H_
#define DAYBOOK_KAFKA_INTERNAL_ATTEMPT_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "daybook/base/internal/wait.h"

namespace daybook::bus::internal {

// A call of librdkafka that may never return, in a thread of its own.
//
//   auto end = std::make_unique<Attempt>([client] { rd_kafka_destroy(client); });
//   if (!end->Await(absl::Seconds(5))) LeaveBehind(std::move(end), std::move(callback_data));
//
// Thread safety: one thread at a time.
class Attempt {
 public:
  explicit Attempt(std::function<void()> call)
      : thread_(daybook::internal::StartThread("kafka-attempt", [this, call = std::move(call)] {
          call();
          returned_.Notify();
        })) {}

  // Whether the call has returned; waits for it at most `timeout`. Until it has, the attempt must not be destroyed.
  bool Await(absl::Duration timeout) const { return returned_.WaitForNotificationWithTimeout(timeout); }

 private:
  absl::Notification returned_;
  std::jthread thread_;
};

// Keeps an attempt that does not return, and what its client still uses, until the process ends. Returns how many there
// are.
std::size_t LeaveBehind(std::unique_ptr<Attempt> attempt, std::shared_ptr<const void> used);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_ATTEMPT_H_
