#include "daybook/app/long_reads.h"

#include <utility>

#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"

namespace daybook::app {
namespace {

absl::Status Stopping() { return WithReason(absl::UnavailableError("This process is stopping."), "STOPPING"); }

}  // namespace

LongReads::LongReads(std::size_t waiting_max)
    : waiting_max_(waiting_max), thread_(daybook::internal::StartThread("long-reads", [this] { Work(); })) {}

LongReads::~LongReads() {
  End();
  thread_.join();
}

void LongReads::End() {
  const absl::MutexLock lock(&mu_);
  ending_ = true;
}

void LongReads::Run(Read read) {
  absl::Status refused = Stopping();
  {
    const absl::MutexLock lock(&mu_);
    if (!ending_ && waiting_.size() < waiting_max_) {
      waiting_.push_back(std::move(read));
      return;
    }
    if (!ending_) {
      refused =
          WithReason(absl::UnavailableError("Too many searches are waiting. Try again later."), "TOO_MANY_SEARCHES");
    }
  }
  read(refused);
}

void LongReads::Work() {
  const auto awake = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return ending_ || !waiting_.empty(); };
  while (true) {
    Read next;
    absl::Status admitted;
    {
      const absl::MutexLock lock(&mu_, absl::Condition(&awake));
      if (waiting_.empty()) return;
      next = std::move(waiting_.front());
      waiting_.pop_front();
      if (ending_) admitted = Stopping();
    }
    next(admitted);
  }
}

}  // namespace daybook::app
