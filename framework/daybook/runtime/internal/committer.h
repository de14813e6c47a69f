#ifndef DAYBOOK_RUNTIME_INTERNAL_COMMITTER_H_
#define DAYBOOK_RUNTIME_INTERNAL_COMMITTER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/prefetch.h"
#include "daybook/runtime/internal/answerer.h"
#include "daybook/runtime/internal/decider.h"
#include "daybook/runtime/internal/request_queue.h"
#include "daybook/runtime/internal/snapshot_writer.h"
#include "daybook/runtime/internal/work.h"
#include "daybook/runtime/partition.h"

namespace daybook::runtime::internal {

// The partition's four threads. The decider drains the queue, decides a chunk of commands at a time and puts the rows
// into the mailbox; the writer takes all that is in the mailbox and makes it durable in one commit. While it commits,
// the mailbox grows. The answerer calls the handlers, unless the writer has nothing else to do. The fourth writes
// snapshots.
//
// Thread safety: every public method from any thread.
// Invariants:
//   1. Every answer waits for the commit of its chunk and of all before it, errors too: what was staged, and might be
//      lost, cannot be learnt from an answer.
//   2. After a failed commit nothing is decided or committed any more; every command that waits is answered.
//   3. No handler runs while a lock is held.
//   4. Committed commands are answered in their order, one after the other.
class Committer final : public Partition {
 public:
  Committer(const PartitionOptions& options, store::EventStore& store, CommitPoint& commit_point, WriterEpoch epoch);
  Committer(const PartitionOptions& options, store::EventStore& store, std::unique_ptr<CommitPoint> own,
            WriterEpoch epoch)
      : Committer(options, store, *own, epoch) {
    own_commit_point_ = std::move(own);
  }
  ~Committer() override { Stop(absl::InfiniteDuration()); }

  void Stop(absl::Duration grace) override;
  absl::Status health() const override;
  PartitionStats stats() const override;
  store::EventStore& store() override { return store_; }
  const PartitionOptions& options() const override { return options_; }
  const AggregateOps& Register(std::unique_ptr<AggregateOps> ops) override;
  void Submit(std::unique_ptr<Request> request) override;
  void SubmitTogether(std::vector<std::unique_ptr<Request>> requests) override;
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override;
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override;
  // BAD_STREAM_KEY or BAD_COMMAND_OPTIONS, if every partition would refuse it.
  static absl::Status CheckRequest(const Request& request);

 private:
  // What different threads write for every command is kept in different cache lines.
  static constexpr std::size_t kApart = daybook::internal::kCacheLineBytes;

  struct alignas(kApart) Counters {
    std::atomic<std::uint64_t> committed{0}, unchanged{0}, rejected{0}, duplicate{0}, failed{0}, events{0}, batches{0};
  };

  // OK if so many commands may wait in the queue.
  absl::Status Admit(std::size_t commands, std::size_t bytes) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // The decider's thread.
  void RunDecider();
  // Returns false at the end. While snapshots wait, it returns after a tick even without commands.
  bool Drain(std::vector<std::unique_ptr<Request>>& drained);
  void QueueQuietSnapshots();
  void FlushSnapshots();
  // Decides from `begin` on and stages; returns where to go on.
  std::size_t DecideChunk(std::vector<std::unique_ptr<Request>>& drained, std::size_t begin);
  // Whether `next` is left for the next chunk.
  bool IsFull(const Work& work, const Request& next) const;
  // `is_last`: nothing that was drained is left.
  void StageInMailbox(Work& work, bool is_last);
  bool TakesFromTheWriter(const Work& work) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasRoomFor(const Work& work) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void WaitForTheWriter() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void WaitUntilDurable(std::uint64_t chunk);

  // The writer's thread. Finish and what it calls also run on the decider's, while the writer waits.
  void RunWriter();
  bool Take(Work& work);
  void AwaitUrgentWork() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void LetTheDeciderCatchUp() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Finish(Work& work);
  // Answers after all that were committed before.
  void AnswerInOrder(std::vector<std::unique_ptr<Request>>& requests);
  absl::Status Commit(Work& work);
  // For answers that store nothing.
  absl::Status Confirm(const Work& work);
  void NoteCommitBegan(absl::Duration now);
  void NoteCommitTime(absl::Duration taken);
  void Poison(const absl::Status& cause);
  void Count(const Request& answered);
  void Count(const OutcomeCounts& counts);

  // After the decider and the writer have ended.
  void WriteLastSnapshots(absl::Duration time_max);

  // Any thread.
  absl::Status refusal() const;
  void Answer(std::vector<std::unique_ptr<Request>>& requests);
  void FailAll(std::vector<std::unique_ptr<Request>>& requests, const absl::Status& status);

  // Constant after construction.
  const PartitionOptions options_;
  store::EventStore& store_;
  std::unique_ptr<CommitPoint> own_commit_point_;  // null if the caller owns it
  CommitPoint& commit_point_;
  const WriterEpoch epoch_;

  // Their own synchronisation.
  Counters counters_;
  std::atomic<std::uint64_t> durable_chunk_{0};
  std::atomic<bool> refuse_rest_{false};  // the grace of Stop is over
  OpsRegistry ops_;
  absl::Mutex stop_mu_;  // held by the one who joins

  // Queue and mailbox.
  alignas(kApart) mutable absl::Mutex mu_;
  absl::CondVar decider_wakeup_;
  absl::CondVar writer_wakeup_;
  absl::CondVar decider_ended_;
  RequestQueue queue_ ABSL_GUARDED_BY(mu_);
  std::size_t waiting_commands_ ABSL_GUARDED_BY(mu_) = 0;  // in the queue, or drained and not staged
  std::size_t waiting_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::uint64_t staged_commands_ ABSL_GUARDED_BY(mu_) = 0;  // since the start
  std::uint64_t writer_target_ ABSL_GUARDED_BY(mu_) = 0;    // of staged_commands_, that the writer waits for
  Work mailbox_ ABSL_GUARDED_BY(mu_);
  bool decider_waits_ ABSL_GUARDED_BY(mu_) = false;
  bool decider_blocked_ ABSL_GUARDED_BY(mu_) = false;  // it waits for the writer
  bool writer_waits_ ABSL_GUARDED_BY(mu_) = false;
  bool closed_ ABSL_GUARDED_BY(mu_) = false;  // no more commands are taken
  bool decider_done_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status poisoned_ ABSL_GUARDED_BY(mu_);
  absl::Duration decide_time_ ABSL_GUARDED_BY(mu_);                  // of one command, lately
  absl::Duration commit_time_ ABSL_GUARDED_BY(mu_);                  // of the quickest commit, lately
  std::optional<absl::Duration> commit_began_ ABSL_GUARDED_BY(mu_);  // of the one that is under way

  // Used by the decider's thread only.
  alignas(kApart) Decider decider_;
  std::uint64_t chunk_ = 0;
  Work chunk_work_;
  bool has_unflushed_snapshots_ = false;

  // The writer's and the snapshot writer's threads take turns at the store.
  alignas(kApart) absl::Mutex store_mu_;
  SnapshotWriter snapshot_writer_;
  Answerer answerer_;
  std::jthread decider_thread_;
  std::jthread writer_thread_;
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_COMMITTER_H_
