#ifndef DAYBOOK_API_INTERNAL_GATHERED_H_
#define DAYBOOK_API_INTERNAL_GATHERED_H_

#include <atomic>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace daybook::app::internal {

// Collects one result for each of `count` places, and hands all of them on once the last one is there and Close was
// called. Thread safety: every method from any thread; each place gets one result.
template <class T>
class Gathered {
 public:
  using Done = absl::AnyInvocable<void(std::vector<T>)>;

  Gathered(std::size_t count, Done done) : missing_(count + 1), all_(count), done_(std::move(done)) {}

  void Take(std::size_t place, T one) {
    all_[place] = std::move(one);
    Close();
  }
  // Everything was asked for.
  void Close() {
    if (missing_.fetch_sub(1, std::memory_order_acq_rel) == 1) done_(std::move(all_));
  }

 private:
  std::atomic<std::size_t> missing_;
  std::vector<T> all_;
  Done done_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_GATHERED_H_
