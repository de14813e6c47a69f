#ifndef DAYBOOK_RUNTIME_INTERNAL_MOVING_PARTITION_H_
#define DAYBOOK_RUNTIME_INTERNAL_MOVING_PARTITION_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// A partition for executors that stays while copies of it come and go. Without one, commands are refused: whoever has
// sent them knows the leader (forwarding_partition.h).
//
//   MovingPartition partition(options, store);
//   Executor<Payee> payees(partition);
//   DAYBOOK_RETURN_IF_ERROR(partition.Use(copy));   // a Partition on the copy
//
// Thread safety: every method from any thread; Use from one at a time. The store outlives it.
class MovingPartition final : public Partition {
 public:
  MovingPartition(const PartitionOptions& options, store::EventStore& store);

  // From now on passes commands to `here`, which stays until its calls have returned. Null: there is no copy.
  absl::Status Use(std::shared_ptr<Partition> here) ABSL_LOCKS_EXCLUDED(mu_);

  void Stop(absl::Duration grace) override { Current()->Stop(grace); }
  absl::Status health() const override { return Current()->health(); }
  PartitionStats stats() const override { return Current()->stats(); }
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override {
    Current()->StoreInput(std::move(progress), std::move(done));
  }
  std::uint64_t term() const override { return Current()->term(); }
  absl::Status AtEachTerm(Prepare prepare) override ABSL_LOCKS_EXCLUDED(mu_);
  store::EventStore& store() override { return away_.store(); }
  const PartitionOptions& options() const override { return away_.options(); }
  const internal::AggregateOps& Register(std::unique_ptr<internal::AggregateOps> ops) override {
    return away_.Register(std::move(ops));
  }
  void Submit(std::unique_ptr<internal::Request> request) override { Current()->Submit(std::move(request)); }
  void SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests) override {
    Current()->SubmitTogether(std::move(requests));
  }
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override { return Current()->FindOutcome(id); }

 private:
  std::shared_ptr<Partition> Current() const ABSL_LOCKS_EXCLUDED(mu_);

  mutable StandingPartition away_;  // refuses everything
  mutable absl::Mutex mu_;
  std::vector<Prepare> prepare_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<Partition> here_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_MOVING_PARTITION_H_
