#ifndef DAYBOOK_RUNTIME_INTERNAL_PARTITION_SET_H_
#define DAYBOOK_RUNTIME_INTERNAL_PARTITION_SET_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

inline constexpr std::size_t kPartitionsMax = 64;

// Several partitions that take commands as one. Each has a log, a decider and a committer of its own, so they work at
// the same time. A command goes to the partition with the number murmur2(key) modulo their count, as a record with this
// key would on a topic of Kafka. An aggregate with PlacementOf (core/aggregate.h) chooses another key for it.
//
//   std::vector<std::unique_ptr<Partition>> parts = …;   // number i was started with PartitionOptions::partition = i
//   DAYBOOK_ASSIGN_OR_RETURN(auto partitions, PartitionSet::Join(std::move(parts)));
//   Executor<Payee> payees(*partitions);
//
// Thread safety: every method from any thread.
// Invariants:
//   1. A stream is in one partition. There is no order between events of different ones.
//   2. Positions are those of a partition's own log, and command ids are known to their partition only: the same id
//      does another command on a stream elsewhere.
//   3. A decision that asks for events with a tag is refused if other partitions may hold some: unless its aggregate,
//      and each whose events have tags, has PlacementOf. Reason TAGS_IN_SEVERAL_PARTITIONS.
//   4. Of what CommandBatch submits, each partition takes its commands together, or refuses them together.
class PartitionSet final : public Partition {
 public:
  // kInvalidArgument: not 1 to kPartitionsMax partitions, or one has another's number.
  static absl::StatusOr<std::unique_ptr<PartitionSet>> Join(std::vector<std::unique_ptr<Partition>> parts);
  ~PartitionSet() override;

  std::vector<Partition*> parts() override;
  absl::StatusOr<PartitionId> PartitionOf(const StreamId& stream) const override ABSL_LOCKS_EXCLUDED(mu_);
  // For each of parts(). Who decides is a question to one of them, too.
  absl::Status AtEachTerm(Prepare prepare) override;

  // All of them at once.
  void Stop(absl::Duration grace) override;
  // OK, or why one of them refuses commands. The others take theirs.
  absl::Status health() const override;
  // The sums; `durable` is the number of events.
  PartitionStats stats() const override;

  // Refused: how far an input was read is stored with its commands, so they must go to one of parts().
  void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) override;

  // Reads any stream. What concerns a whole log is an error that says so: each partition has its own store.
  store::EventStore& store() override { return *streams_; }
  // Those of the first partition.
  const PartitionOptions& options() const override { return parts_.front()->options(); }

  const internal::AggregateOps& Register(std::unique_ptr<internal::AggregateOps> ops) override;
  void Place(std::string_view category, const Placement& placement) override ABSL_LOCKS_EXCLUDED(mu_);
  void Submit(std::unique_ptr<internal::Request> request) override;
  void SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests) override;
  absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) override;

 private:
  explicit PartitionSet(std::vector<std::unique_ptr<Partition>> parts);

  // Makes the request ready for the partition that it gives; nullopt: it was refused, and its handler called.
  std::optional<std::size_t> Direct(std::unique_ptr<internal::Request>& request) const;
  // The category whose streams must be placed before a decision of `category` can ask for tags; "" = none.
  std::string LacksPlacement(std::string_view category) const ABSL_LOCKS_EXCLUDED(mu_);

  const std::vector<std::unique_ptr<Partition>> parts_;
  std::unique_ptr<store::EventStore> streams_;  // fixed
  mutable absl::Mutex mu_;
  std::map<std::string, Placement, std::less<>> placements_ ABSL_GUARDED_BY(mu_);  // by category
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_PARTITION_SET_H_
