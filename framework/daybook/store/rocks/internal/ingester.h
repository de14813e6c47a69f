#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_INGESTER_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_INGESTER_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/store/rocks/internal/memory_index.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {

// How much the memory index holds, as MemoryRun::size().
struct RunLimits {
  std::size_t sealed_at = 64 * 1024;      // a run of this size goes to files
  std::size_t writers_wait = 256 * 1024;  // unless it has to wait for the one before; at this size, writers wait, too

  // Returns lower limits if the store's share of memory is small.
  RunLimits Within(std::size_t memtable_bytes) const;
};

// Moves the memory index into RocksDB's files, run by run, on a thread of its own. The first error poisons the store;
// the rows stay in memory then, for reads.
//
//   ingester.AwaitRoom();    // the writer, before a batch
//   ingester.AfterBatch();   // and after it
//
// Thread safety: AwaitRoom, AfterBatch, Seal and IngestAll from one thread at a time.
class Ingester {
 public:
  using Ingest = std::function<absl::Status(const MemoryRun& run)>;

  // `index` and `poison` outlive this object.
  Ingester(MemoryIndex& index, Poison& poison, const RunLimits& limits, Ingest ingest);
  // Waits for an ingest that has begun. What is in memory otherwise stays in the log only.
  ~Ingester();

  void AwaitRoom();
  void AfterBatch();

  // Returns when nothing is in memory any more, or with what poisons the store.
  absl::Status IngestAll();

  // Starts to ingest the current run, however small. Precondition: it has a batch.
  void Seal();
  // Waits until no run is being ingested. From any thread.
  void AwaitIdle();

 private:
  void Run();
  bool Idle() const ABSL_SHARED_LOCKS_REQUIRED(mu_) { return run_ == nullptr; }
  bool HasWork() const ABSL_SHARED_LOCKS_REQUIRED(mu_) { return run_ != nullptr || stopping_; }

  MemoryIndex& index_;
  Poison& poison_;
  const RunLimits limits_;
  const Ingest ingest_;

  absl::Mutex mu_;
  std::shared_ptr<const MemoryRun> run_ ABSL_GUARDED_BY(mu_);  // sealed, and not in RocksDB yet
  bool failed_ ABSL_GUARDED_BY(mu_) = false;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::jthread thread_;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_INGESTER_H_
