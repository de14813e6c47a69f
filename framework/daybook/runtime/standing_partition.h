#ifndef DAYBOOK_RUNTIME_STANDING_PARTITION_H_
#define DAYBOOK_RUNTIME_STANDING_PARTITION_H_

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

// A partition for executors that stays while those that decide come and go: an instance that shares a log with others
// has a new one for each of its terms.
//
//   StandingPartition standing(options, *store);
//   Executor<Payee> payees(standing);
//   standing.Begin(*std::move(term));   // a Partition on the same store
//   …
//   standing.End(absl::Seconds(10));
//   standing.Refuse(WithReason(absl::UnavailableError("instance b2 decides this partition"), "NOT_OWNER"));
//
// Thread safety: every method from any thread; Begin, End and Refuse from one at a time.
// Invariants:
//   1. Between End and Begin commands wait, up to the limits of PartitionOptions, in their order. After Refuse they are
//      answered at once.
//   2. A command is given to one term only. If that fails, its handler gets the term's error, and may send the command
//      again with the same id.
class StandingPartition final : public Partition {
 public:
  // The store outlives it.
  StandingPartition(const PartitionOptions& options, store::EventStore& store);
  ~StandingPartition() override;

  // Gives `term` the commands that wait, and all later ones. The error of one that prepares it: the term has ended.
  absl::Status Begin(std::unique_ptr<Partition> term);
  // Takes no more commands for the term, stops it within `grace`, and destroys it. Not from a handler.
  void End(absl::Duration grace);
  // While there is no term, commands are refused with `why`. OK: they wait.
  void Refuse(const absl::Status& why);
  // Answers commands that wait and whose deadline has passed.
  void Expire();

  // Ends the term, and refuses all later commands.
  void Stop(absl::Duration grace) override;
  // The health of the term. Without a term: why commands are refused, or that they wait.
  absl::Status health() const override;
  // Those of the present term.
  PartitionStats stats() const override;
  std::uint64_t term() const override;
  // Before the first Begin.
  absl::Status AtEachTerm(Prepare prepare) override;
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override;
  store::EventStore& store() override { return store_; }
  const PartitionOptions& options() const override { return options_; }
  const internal::AggregateOps& Register(std::unique_ptr<internal::AggregateOps> ops) override;
  void Submit(std::unique_ptr<internal::Request> request) override;
  void SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests) override;
  // Only the one who decides knows whether a command was done: without a term it is an error.
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override;

 private:
  using Requests = std::vector<std::unique_ptr<internal::Request>>;

  // The term, which stays until Release. Null if there is none.
  Partition* Use() const;
  Partition* UseLocked() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Release() const;
  // OK if `requests` wait now, and are moved from.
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
  std::uint64_t terms_ ABSL_GUARDED_BY(mu_) = 0;  // that have begun
  bool is_ending_ ABSL_GUARDED_BY(mu_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  mutable int users_ ABSL_GUARDED_BY(mu_) = 0;  // calls that are inside the term
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);
  std::deque<Requests> waiting_ ABSL_GUARDED_BY(mu_);  // each decided together
  std::size_t waiting_commands_ ABSL_GUARDED_BY(mu_) = 0;
  std::size_t waiting_bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_STANDING_PARTITION_H_
