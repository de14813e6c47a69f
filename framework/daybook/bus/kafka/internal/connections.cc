#include "daybook/bus/kafka/internal/connections.h"

#include <utility>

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

void Connections::OnRejectedFetch(std::string_view line) {
  absl::MutexLock lock(&mu_);
  rejected_.insert(std::string(" ").append(line));
  has_rejected_ = true;
}

std::set<std::string> Connections::TakeRejectedFetches() {
  if (!has_rejected_) return {};
  absl::MutexLock lock(&mu_);
  has_rejected_ = false;
  return std::exchange(rejected_, {});
}

}  // namespace daybook::bus::internal
