#include "daybook/runtime/internal/answerer.h"

#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/base/internal/wait.h"
#include "daybook/runtime/internal/work.h"

namespace daybook::runtime::internal {

Answerer::Answerer(std::size_t waiting_max, Answer answer)
    : waiting_max_(waiting_max),
      answer_(std::move(answer)),
      thread_(daybook::internal::StartThread("responder", [this] { Run(); })) {}

void Answerer::Add(std::vector<std::unique_ptr<Request>>& requests) {
  absl::MutexLock lock(&mu_, absl::Condition(this, &Answerer::HasRoom));
  DAYBOOK_CHECK(!stopping_, "no request is added after Stop, when nothing would answer it");
  MoveBehind(waiting_, requests);
}

bool Answerer::idle() const {
  absl::MutexLock lock(&mu_);
  return waiting_.empty() && !answering_;
}

void Answerer::Stop() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
  }
  if (thread_.joinable()) thread_.join();
}

void Answerer::Run() {
  std::vector<std::unique_ptr<Request>> requests;
  while (true) {
    {
      absl::MutexLock lock(&mu_);
      answering_ = false;
      mu_.Await(absl::Condition(this, &Answerer::HasWork));
      if (waiting_.empty()) return;
      std::swap(requests, waiting_);
      answering_ = true;
    }
    answer_(requests);
  }
}

}  // namespace daybook::runtime::internal
