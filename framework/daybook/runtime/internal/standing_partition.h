#ifndef DAYBOOK_RUNTIME_INTERNAL_STANDING_PARTITION_H_
#define DAYBOOK_RUNTIME_INTERNAL_STANDING_PARTITION_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// A partition that survives leader changes, so that executors can keep a reference to it. In a cluster, an instance has
// a new underlying partition for each of its terms as the leader.
//
//   StandingPartition standing(options, *store);
//   Executor<Payee> payees(standing);
//   standing.Begin(*std::move(term));   // a Partition on the same store
//   …
//   standing.End(absl::Seconds(10));
//   standing.Refuse(WithReason(absl::UnavailableError("instance b2 decides this partition"), "NOT_OWNER"));
//
// Thread safety: every method from any thread, but Begin, End and Refuse from one thread at a time.
// Invariants:
//   1. Between End and Begin, commands are queued in order, up to the limits of PartitionOptions. After Refuse, they
//      fail immediately.
//   2. A command is submitted to only one term. If that term fails, the handler gets its error, and may retry the
//      command with the same id.
class StandingPartition final : public Partition {
 public:
  // The store must outlive it.
  StandingPartition(const PartitionOptions& options, store::EventStore& store);
  ~StandingPartition() override;

  // Submits all queued and later commands to `term`. If a Prepare callback fails, ends the term and returns the error.
  absl::Status Begin(std::unique_ptr<Partition> term);
  // Stops submitting commands to the term, stops it within `grace`, and destroys it. Do not call it from a handler.
  void End(absl::Duration grace);
  // While there is no term, refuses commands with `why`. If `why` is OK, they are queued instead.
  void Refuse(const absl::Status& why);
  // Fails the queued commands whose deadline has passed.
  void Expire();

  // Ends the term, and refuses all later commands.
  void Stop(absl::Duration grace) override;
  // Returns the health of the term. Without a term, it reports why commands are refused, or that they are queued.
  absl::Status health() const override;
  // Returns the statistics of the current term.
  PartitionStats stats() const override;
  std::uint64_t term() const override;
  // Call it before the first Begin.
  absl::Status AtEachTerm(Prepare prepare) override;
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override;
  store::EventStore& store() override { return store_; }
  const PartitionOptions& options() const override { return options_; }
  const internal::AggregateOps& Register(std::unique_ptr<internal::AggregateOps> ops) override;
  void Submit(std::unique_ptr<internal::Request> request) override;
  void SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests) override;
  // Fails without a term, because only the leader knows whether a command was executed.
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override;

 private:
  using Requests = std::vector<std::unique_ptr<internal::Request>>;

  // Returns the term, which stays valid until Release, or null if there is none.
  Partition* Use() const;
  Partition* UseLocked() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Release() const;
  // Returns OK if `requests` were moved into the queue.
  absl::Status Keep(Requests& requests) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Never OK.
  absl::Status WhyNot() const ABSL_SHARED_LOCKS_REQUIRED(mu_);
  absl::Status WhyNoTerm() const ABSL_LOCKS_EXCLUDED(mu_);

  const PartitionOptions options_;
  store::EventStore& store_;

  internal::OpsRegistry ops_;

  mutable absl::Mutex mu_;
  std::vector<Prepare> prepare_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<Partition> term_ ABSL_GUARDED_BY(mu_);
  std::uint64_t terms_ ABSL_GUARDED_BY(mu_) = 0;  // the number of the latest term
  bool is_ending_ ABSL_GUARDED_BY(mu_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  mutable int users_ ABSL_GUARDED_BY(mu_) = 0;  // calls that are inside the term
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);
  std::deque<Requests> waiting_ ABSL_GUARDED_BY(mu_);  // each entry is submitted as a batch
  std::size_t waiting_commands_ ABSL_GUARDED_BY(mu_) = 0;
  std::size_t waiting_bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_STANDING_PARTITION_H_
