#ifndef DAYBOOK_RUNTIME_PARTITION_H_
#define DAYBOOK_RUNTIME_PARTITION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/uuid_source.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/internal/commit_point.h"
#include "daybook/runtime/internal/placement.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

namespace internal {
class AggregateOps;
class Request;
struct AggregateUse;

// How an engine refuses erased streams, and applies its access rules. None of them blocks, and each may be empty.
struct PartitionChecks {
  using StreamCheck = std::function<absl::Status(const StreamId&)>;

  StreamCheck load = {};    // for Executor::Load
  StreamCheck create = {};  // before a command that expects no stream
  StreamCheck values = {};  // fails if a decision must not see the personal values in this stream's events
  // For Context::Read and Context::Try.
  std::function<absl::Status(const CallerRights&, const AggregateUse&)> rights = {};
};
}  // namespace internal

struct PartitionOptions {
  PartitionId partition;
  std::size_t queue_commands_max = 16384;           // waiting commands; more are kResourceExhausted
  std::size_t batch_commands_max = 4096;            // decided into one batch
  std::size_t queue_bytes_max = 256 * 1024 * 1024;  // of waiting commands; likewise
  std::size_t batch_bytes_max = 8 * 1024 * 1024;
  std::size_t snapshot_queue_max = 1024;  // states waiting to be written as snapshots; more are skipped
  std::size_t state_cache_bytes_max = 256 * 1024 * 1024;
  absl::Duration outcome_retention = absl::Hours(168);
  const Clock* clock = &Clock::System();
  UuidSource* ids = &UuidSource::System();
  WriterEpoch epoch;  // to write under, claimed already, as by TagStoredEvents; 0 = Start begins a new one
  const Clock* event_clock = nullptr;  // for the times of events; nullptr = `clock`
  // Called by Start with a commit point, after the term has begun and before the first command; may be empty. An error
  // is Start's.
  std::function<absl::Status(store::EventStore&, CommitPoint&, WriterEpoch)> prepare_term = {};
  std::vector<std::string> processes = {};  // categories of the process managers that run, for Context::RunsProcess
  // An existing directory on a local disk, for the states that leave the cache. Loading such a state takes one read
  // instead of a replay. The files have no name, and disappear with the partition. "" = states are always replayed.
  std::string spill_directory = {};
  std::uint64_t spill_bytes_max = std::uint64_t{1}
                                  << 30;  // on disk, plus 1/32 of it in memory; 0 = as without directory
  internal::PartitionChecks checks = {};  // internal to the framework
};

// Figures since the start; for metrics.
struct PartitionStats {
  std::uint64_t commands_committed = 0;
  std::uint64_t commands_unchanged = 0;
  std::uint64_t commands_rejected = 0;
  std::uint64_t commands_duplicate = 0;
  std::uint64_t commands_failed = 0;
  std::uint64_t events = 0;
  std::uint64_t batches = 0;
  std::uint64_t snapshots_written = 0;
  std::uint64_t snapshots_ignored = 0;  // damaged, of another schema, or not on the log: replayed instead
  std::uint64_t snapshots_skipped = 0;  // due, but too many waited
  std::uint64_t states_loaded = 0;
  std::uint64_t cache_bytes = 0;
  std::uint64_t queue_commands = 0;  // waiting now
  Position durable;                  // the watermark now
};

// One partition's committer: drains all waiting commands, decides them in order against cached states (each sees what
// the earlier ones staged), makes them durable in one batch, and only then answers.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto partition, Partition::Start(options, *store));
//   Executor<Payee> payees(*partition);
//   payees.Execute("42", pb::Suspend(), {}, [](absl::StatusOr<CommandOutcome> outcome) { … });
//
// Thread safety: every method from any thread.
// Invariants (docs/concepts.md names the test of each):
//   1. Positions are dense from 1, in the order in which the commands were decided.
//   2. A command's events and its outcome are stored together or not at all.
//   3. A queued command is answered only once its outcome and everything decided before it are durable. This holds for
//      rejections and errors too.
//   4. One command id has one outcome, over any crash, for as long as outcomes are kept. The same id with other content
//      is refused.
//   5. After a failed commit every command is refused until the partition is opened again.
class Partition {
 public:
  // Claims the store's writer epoch, unless the options have one, and starts the threads. The store outlives the
  // partition.
  static absl::StatusOr<std::unique_ptr<Partition>> Start(const PartitionOptions& options, store::EventStore& store);
  // The same with another commit point, which outlives the partition, and whose Begin says under which epoch to write.
  static absl::StatusOr<std::unique_ptr<Partition>> Start(const PartitionOptions& options, store::EventStore& store,
                                                          CommitPoint& commit_point);

  // As Stop(InfiniteDuration). Not from a handler.
  virtual ~Partition() = default;

  // Closes the intake (kUnavailable from now on), lets what waits finish until `grace` has passed, then refuses the
  // rest with kUnavailable (reason STOPPING), and joins the threads. Every handler has been called when it returns.
  // Idempotent. Not from a handler: it would wait for itself.
  virtual void Stop(absl::Duration grace) = 0;

  // OK, or why commands are refused: kUnavailable with reason PARTITION_POISONED or STOPPING.
  virtual absl::Status health() const = 0;

  virtual PartitionStats stats() const = 0;

  // Stores an input's position without a command, in the next batch: when it has moved because of what was set aside,
  // or the reader has nothing more. `done` as OutcomeHandler, with an outcome that says nothing; QUEUE_FULL, STOPPING
  // and PARTITION_POISONED occur.
  virtual void StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) = 0;

  // The partitions that this stands for, by number: itself, if it is not a PartitionSet.
  virtual std::vector<Partition*> parts() { return {this}; }

  // Where a stream is. kInternal: PlacementOf threw.
  virtual absl::StatusOr<PartitionId> PartitionOf(const StreamId&) const { return options().partition; }

  // --- For those who work the log off, such as process managers. Several instances may share it. ---

  // 0: another instance decides this partition, or none. Otherwise this one does, and the number is another one each
  // time it begins to.
  virtual std::uint64_t term() const { return 1; }
  // Asks for all that any instance has committed before this call. HasReachedBarrier says, by the number that this
  // returns, whether store() has it.
  virtual std::uint64_t RequestBarrier() { return 0; }
  virtual bool HasReachedBarrier(std::uint64_t /*asked*/) const { return true; }
  // Calls `prepare` with the partition that decides, before any later command: now, or, if the log is shared, at the
  // beginning of each term here, from another thread. The error is returned, or ends that term.
  using Prepare = std::function<absl::Status(Partition& deciding)>;
  virtual absl::Status AtEachTerm(Prepare prepare) { return prepare(*this); }

  virtual store::EventStore& store() = 0;
  virtual const PartitionOptions& options() const = 0;

  // For Executor. Takes over an aggregate type's operations; a category's first ones stay and are returned.
  virtual const internal::AggregateOps& Register(std::unique_ptr<internal::AggregateOps> ops) = 0;
  // For Executor. How a category's streams are spread, if this stands for several partitions (partition_set.h).
  virtual void Place(std::string_view, const Placement&) {}
  // For Executor. Queues the request, or calls its handler at once with the reason for not doing so.
  virtual void Submit(std::unique_ptr<internal::Request> request) = 0;
  // For CommandBatch. Queues all of them, to be decided one after the other, or none. Unless it is overridden, each is
  // submitted on its own.
  virtual void SubmitTogether(std::vector<std::unique_ptr<internal::Request>> requests);
  // For Executor. The outcome stored for an id.
  virtual absl::StatusOr<CommandOutcome> FindOutcome(CommandId id) = 0;
};

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_PARTITION_H_
