#ifndef DAYBOOK_BUS_INTERNAL_DEAD_LETTER_SENDER_H_
#define DAYBOOK_BUS_INTERNAL_DEAD_LETTER_SENDER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/wait.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/dead_letter.h"

namespace daybook::bus::internal {

// Sends dead letters on its own thread, and retries each until it is durable. A letter that its topic
// refuses is stored with less of its record (LetterContent).
//
// Thread safety: Stop from one thread, the rest from any. Callbacks run on its thread, without its lock.
class DeadLetterSender {
 public:
  struct Options {
    std::string name;
    std::vector<std::string> topics;  // of the records
    daybook::internal::Backoff backoff{absl::Milliseconds(50), absl::Seconds(5)};
    std::string infix = {};          // between the topic and ".dlq"
    std::size_t waiting_max = 1000;  // for SendOnce
  };
  struct State {
    absl::Status health;  // why letters are waiting
    std::uint64_t retries = 0;
    std::uint64_t waiting = 0;
    std::uint64_t given_up = 0;  // by SendOnce
  };

  DeadLetterSender(Options options, Bus& bus);

  // Returns at once. `stage` is a constant; see DeadLetterCause. The caller limits how many wait.
  void Send(std::shared_ptr<const Record> record, std::string_view stage, const absl::Status& why,
            std::function<void()> on_durable);
  // For a record that stays on its topic, and is read again at each start. It copies the record, and writes no letter
  // if the last 10,000 include one for it. If too many letters wait, it gives this one up until the next start.
  void SendOnce(const Record& record, const absl::Status& why);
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
    std::function<void()> on_durable;  // empty for SendOnce
    LetterContent content = LetterContent::kWhole;
    bool goes_alone = false;
  };

  void Run(const std::stop_token& stop);
  std::vector<Letter> TakeBatch();
  // Puts the letters that are not durable back. Returns false if they need a pause.
  bool SendBatch(std::vector<Letter> batch);
  absl::StatusOr<bool> HasLetter(const Record& record);
  // Calls `done` exactly once, unless it returns an error.
  absl::Status Produce(const Letter& letter, const std::function<void(const absl::Status&)>& done);

  // Used only by the thread.
  Options options_;
  Bus& bus_;
  std::unique_ptr<Producer> producer_;
  std::map<std::string, std::set<RecordPlace>> known_;  // the records that have letters, by their topic

  daybook::internal::Waker waker_;
  mutable absl::Mutex mu_;
  std::deque<Letter> waiting_ ABSL_GUARDED_BY(mu_);
  State state_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_DEAD_LETTER_SENDER_H_
