#include "daybook/runtime/internal/snapshot_writer.h"

#include <algorithm>
#include <utility>

#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/runtime/internal/load_state.h"

namespace daybook::runtime::internal {
namespace {

constexpr std::size_t kRowsPerWrite = 64;
// Each write holds up a commit, so a snapshot waits this long for others.
constexpr absl::Duration kWaitForMore = absl::Milliseconds(20);

}  // namespace

SnapshotWriter::SnapshotWriter(CommitPoint& commit_point, store::EventStore& store, absl::Mutex& store_mu,
                               std::size_t queue_max)
    : commit_point_(commit_point),
      store_(store),
      store_mu_(store_mu),
      queue_max_(queue_max),
      thread_(daybook::internal::StartThread("snapshots", [this] { Run(); })) {}

void SnapshotWriter::Queue(std::vector<SnapshotJob>& jobs) {
  if (jobs.empty()) return;
  absl::MutexLock lock(&mu_);
  const bool was_empty = queue_.empty();
  for (SnapshotJob& job : jobs) {
    if (stopping_ || queue_.size() >= queue_max_) {
      skipped_.fetch_add(1, std::memory_order_relaxed);
    } else {
      queue_.push_back(std::move(job));
    }
  }
  if (was_empty || HasEnough()) wakeup_.Signal();
}

bool SnapshotWriter::HasEnough() const { return stopping_ || queue_.size() >= std::min(kRowsPerWrite, queue_max_ / 2); }

void SnapshotWriter::Stop() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
    wakeup_.Signal();
  }
  if (thread_.joinable()) thread_.join();
}

void SnapshotWriter::Run() {
  std::vector<SnapshotJob> jobs;
  while (true) {
    {
      absl::MutexLock lock(&mu_);
      while (queue_.empty() && !stopping_) wakeup_.Wait(&mu_);
      if (queue_.empty()) return;
      if (!HasEnough()) wakeup_.WaitWithTimeout(&mu_, kWaitForMore);
      for (; !queue_.empty() && jobs.size() < kRowsPerWrite; queue_.pop_front()) {
        jobs.push_back(std::move(queue_.front()));
      }
    }
    Write(jobs);
  }
}

void SnapshotWriter::Write(std::vector<SnapshotJob>& jobs) {
  std::vector<store::SnapshotRow> rows;
  for (const SnapshotJob& job : jobs) {
    rows.push_back(MakeSnapshot(*job.ops, job.stream, job.revision, job.position, *job.state));
    if (rows.back().fingerprint != job.fingerprint) rows.pop_back();  // the fold was corrected meanwhile
  }
  jobs.clear();
  absl::Status status;
  {
    absl::MutexLock lock(&store_mu_);
    status = commit_point_.WriteSnapshots(store_, rows);
  }
  if (status.ok()) {
    written_.fetch_add(rows.size(), std::memory_order_relaxed);
  } else {
    skipped_.fetch_add(rows.size(), std::memory_order_relaxed);
    Log(LogLevel::kWarning, "snapshots were not written", {{"error", status.ToString()}});
  }
}

}  // namespace daybook::runtime::internal
