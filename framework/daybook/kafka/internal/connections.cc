#include "daybook/kafka/internal/connections.h"

#include <utility>

#include "daybook/base/clock.h"

namespace daybook::bus::internal {

void Connections::OnState(std::int32_t broker, std::string_view state) {
  static std::atomic<std::uint32_t> last_number = 0;
  if (broker < 0) return;
  absl::MutexLock lock(&mu_);
  if (state == "UP" && up_.insert(broker).second) {
    newest_.store(++last_number, std::memory_order_release);
  } else if (state == "DOWN" && up_.erase(broker) > 0) {
    lost_.fetch_add(1, std::memory_order_release);
  }
}

void Connections::OnRejectedFetch(TopicPartition partition) {
  absl::MutexLock lock(&mu_);
  interruptions_.rejected.insert(std::move(partition));
  has_interruptions_ = true;
}

void Connections::SetFetchWait(absl::Duration wait) {
  absl::MutexLock lock(&mu_);
  fetch_wait_ = wait;
}

void Connections::OnFetchResponse(std::int32_t broker) {
  constexpr absl::Duration kStall = absl::Milliseconds(250);  // ordinary delays stay below it
  const absl::Duration now = MonotonicNow();
  absl::MutexLock lock(&mu_);
  absl::Duration& last = fetched_at_.try_emplace(broker, now).first->second;
  if (now - std::exchange(last, now) <= fetch_wait_ + kStall) return;
  interruptions_.stalled.insert(broker);
  has_interruptions_ = true;
}

void Connections::OnQueueFull() {
  absl::MutexLock lock(&mu_);
  was_queue_full_ = true;
}

void Connections::OnFetchingBegins(TopicPartition partition) {
  absl::MutexLock lock(&mu_);
  if (!was_queue_full_) return;
  interruptions_.resumed.insert(std::move(partition));
  has_interruptions_ = true;
}

std::optional<Connections::Interruptions> Connections::TakeInterruptions() {
  if (!has_interruptions_) return std::nullopt;
  absl::MutexLock lock(&mu_);
  has_interruptions_ = false;
  return std::exchange(interruptions_, {});
}

void Connections::ForgetPauses() {
  absl::MutexLock lock(&mu_);
  was_queue_full_ = false;
  interruptions_.resumed.clear();
  interruptions_.stalled.clear();
  fetched_at_.clear();
}

}  // namespace daybook::bus::internal
