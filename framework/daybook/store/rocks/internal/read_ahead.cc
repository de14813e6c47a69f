#include "daybook/store/rocks/internal/read_ahead.h"

#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"

namespace daybook::store::internal {
namespace {

// Large enough that waking a thread and seeking do not show, small enough for the processor's cache.
constexpr BatchLimits kReadAheadLimits = {.events_max = 4096, .bytes_max = 512 * 1024};

}  // namespace

ReadAhead::ReadAhead(absl::FunctionRef<std::unique_ptr<LogReader>()> new_reader, Position from, Position to) {
  for (Events& batch : batches_) batch.reader = new_reader();
  thread_ = daybook::internal::StartThread("read-ahead", [this, from, to] { Run(from, to); });
}

ReadAhead::~ReadAhead() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
  }
  thread_.join();
}

absl::Status ReadAhead::TakeBatch() {
  absl::MutexLock lock(&mu_);
  while (next_ == end_) {
    if (current_ != nullptr) {
      DAYBOOK_RETURN_IF_ERROR(current_->error);
      ++used_;
    }
    mu_.Await(absl::Condition(this, &ReadAhead::HasBatch));
    current_ = &batches_[used_ % kBatches];
    next_ = current_->events.data();
    end_ = next_ + current_->events.size();
  }
  return absl::OkStatus();
}

void ReadAhead::Run(Position from, Position to) {
  for (std::uint64_t number = 0; from <= to; ++number) {
    {
      absl::MutexLock lock(&mu_, absl::Condition(this, &ReadAhead::HasWork));
      if (stopping_) return;
    }
    Events& batch = batches_[number % kBatches];
    batch.events.clear();
    batch.error = batch.reader->Read(from, to, kReadAheadLimits, batch.events);
    from = from.Plus(batch.events.size());
    absl::MutexLock lock(&mu_);
    ++read_;
    if (!batch.error.ok()) return;
  }
}

}  // namespace daybook::store::internal
