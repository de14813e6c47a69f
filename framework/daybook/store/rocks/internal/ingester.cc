#include "daybook/store/rocks/internal/ingester.h"

#include <algorithm>
#include <utility>

#include "daybook/base/internal/wait.h"

namespace daybook::store::internal {

// A row takes about 256 bytes. So the index takes a quarter of the share, or all of it when the writers wait.
RunLimits RunLimits::Within(std::size_t memtable_bytes) const {
  const std::size_t rows = memtable_bytes / 256;
  return {.sealed_at = std::min(sealed_at, rows / 4), .writers_wait = std::min(writers_wait, rows)};
}

Ingester::Ingester(MemoryIndex& index, Poison& poison, const RunLimits& limits, Ingest ingest)
    : index_(index),
      poison_(poison),
      limits_(limits),
      ingest_(std::move(ingest)),
      thread_(daybook::internal::StartThread("indexer", [this] { Run(); })) {}

Ingester::~Ingester() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
  }
  thread_.join();
}

void Ingester::AwaitRoom() {
  if (index_.size() >= limits_.writers_wait) AwaitIdle();
}

void Ingester::AwaitIdle() {
  absl::MutexLock lock(&mu_);
  mu_.Await(absl::Condition(this, &Ingester::Idle));
}

void Ingester::Seal() {
  absl::MutexLock lock(&mu_);
  mu_.Await(absl::Condition(this, &Ingester::Idle));
  if (!failed_) run_ = index_.Seal();
}

void Ingester::AfterBatch() {
  if (index_.size() < limits_.sealed_at) return;
  absl::MutexLock lock(&mu_);
  if (Idle() && !failed_) run_ = index_.Seal();
}

absl::Status Ingester::IngestAll() {
  absl::MutexLock lock(&mu_);
  mu_.Await(absl::Condition(this, &Ingester::Idle));
  if (!failed_ && index_.size() > 0) run_ = index_.Seal();
  mu_.Await(absl::Condition(this, &Ingester::Idle));
  return poison_.Check();
}

void Ingester::Run() {
  while (true) {
    std::shared_ptr<const MemoryRun> run;
    {
      absl::MutexLock lock(&mu_);
      mu_.Await(absl::Condition(this, &Ingester::HasWork));
      if (stopping_) return;
      run = run_;
    }
    const absl::Status ingested = ingest_(*run);
    if (ingested.ok()) {
      index_.DropSealed();
    } else {
      poison_.Set(ingested);
    }
    absl::MutexLock lock(&mu_);
    failed_ = failed_ || !ingested.ok();
    run_ = nullptr;
  }
}

}  // namespace daybook::store::internal
