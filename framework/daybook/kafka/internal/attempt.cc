#include "daybook/kafka/internal/attempt.h"

#include <utility>
#include <vector>

#include "absl/synchronization/mutex.h"

namespace daybook::bus::internal {

std::size_t LeaveBehind(std::unique_ptr<Attempt> attempt, std::shared_ptr<const void> used) {
  using Left = std::pair<std::unique_ptr<Attempt>, std::shared_ptr<const void>>;
  static absl::Mutex mu;
  static auto* const all = new std::vector<Left>;  // never destroyed: that would wait for them
  absl::MutexLock lock(&mu);
  all->emplace_back(std::move(attempt), std::move(used));
  return all->size();
}

}  // namespace daybook::bus::internal
