#ifndef DAYBOOK_RUNTIME_INTERNAL_TRIAL_PARTITION_H_
#define DAYBOOK_RUNTIME_INTERNAL_TRIAL_PARTITION_H_

#include <memory>

#include "daybook/base/clock.h"
#include "daybook/core/timestamp.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// Decides each command against the log as it is now, and stores nothing. The handler is called before Submit returns.
//
// Thread safety: one thread. The store outlives it.
class TrialPartition final : public Partition {
 public:
  explicit TrialPartition(store::EventStore& store);
  ~TrialPartition() override;

  // The time that decisions see.
  void SetTime(Timestamp now) { clock_.now = now; }

  void Stop(absl::Duration /*grace*/) override {}
  absl::Status health() const override { return store_.health(); }
  PartitionStats stats() const override { return {}; }
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override;
  store::EventStore& store() override { return store_; }
  const PartitionOptions& options() const override { return options_; }
  const AggregateOps& Register(std::unique_ptr<AggregateOps> ops) override;
  void Submit(std::unique_ptr<Request> request) override;
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override;

 private:
  struct TrialClock final : Clock {
    Timestamp Now() const override { return now; }
    absl::Duration Monotonic() const override { return MonotonicNow(); }

    Timestamp now;
  };

  store::EventStore& store_;
  TrialClock clock_;
  PartitionOptions options_;
  OpsRegistry ops_;
};

// The row of an outcome whose command is not known. Every command with its id and stream counts as a duplicate.
store::OutcomeRow RebuiltOutcomeRow(const CommandOutcome& outcome, Timestamp decided_at);

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_TRIAL_PARTITION_H_
