#ifndef DAYBOOK_BUS_INTERNAL_DEAD_LETTER_SENDER_H_
#define DAYBOOK_BUS_INTERNAL_DEAD_LETTER_SENDER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/wait.h"
#include "daybook/bus/bus.h"

namespace daybook::bus::internal {

// Sends dead letters on its own thread, and retries each until it is durable. The caller limits how many wait.
//
// Thread safety: Stop from one thread, the rest from any. Callbacks run on its thread, without its lock.
class DeadLetterSender {
 public:
  struct Options {
    std::string name;
    std::vector<std::string> topics;  // of the records
    daybook::internal::Backoff backoff;
    std::size_t batch_max = 256;
    // Returns whether the record has a dead letter already, which then counts as durable.
    std::function<absl::StatusOr<bool>(const Record&)> has_letter = [](const Record&) { return false; };
    std::string infix = {};  // between the topic and ".dlq"
  };
  struct State {
    absl::Status health;  // why letters are waiting
    std::uint64_t retries = 0;
  };

  DeadLetterSender(Options options, Bus& bus);

  // Returns at once. `stage` is a constant; see DeadLetterCause.
  void Send(std::shared_ptr<const Record> record, std::string_view stage, const absl::Status& why,
            std::function<void()> on_durable);
  // Waits for the batch in progress, as the destructor does. Other letters are never sent, and get no callback.
  void Stop() { thread_ = {}; }
  State state() const;

 private:
  // The status is kept in parts, because ThreadSanitizer cannot see the reference counting inside Abseil.
  struct Letter {
    std::shared_ptr<const Record> record;
    std::string_view stage;
    absl::StatusCode code = absl::StatusCode::kUnknown;
    std::string reason;
    std::string message;
    std::function<void()> on_durable;
  };

  void Run(const std::stop_token& stop);
  void Fill(std::vector<Letter>& batch);
  // Returns the letters that are not durable.
  std::vector<Letter> SendBatch(std::vector<Letter> batch);
  // Calls `done` exactly once, unless it returns an error.
  absl::Status Produce(const Letter& letter, const std::function<void(const absl::Status&)>& done);

  // Used only by the thread.
  Options options_;
  Bus& bus_;
  std::unique_ptr<Producer> producer_;

  daybook::internal::Waker waker_;
  mutable absl::Mutex mu_;
  std::deque<Letter> waiting_ ABSL_GUARDED_BY(mu_);
  State state_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_DEAD_LETTER_SENDER_H_
