#ifndef DAYBOOK_RUNTIME_INTERNAL_DECIDER_H_
#define DAYBOOK_RUNTIME_INTERNAL_DECIDER_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/cached_parts.h"
#include "daybook/runtime/internal/follow_ups.h"
#include "daybook/runtime/internal/quiet_snapshots.h"
#include "daybook/runtime/internal/spare_rows.h"
#include "daybook/runtime/internal/staged_tags.h"
#include "daybook/runtime/internal/state_cache.h"
#include "daybook/runtime/internal/work.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// Turns commands into rows: looks each id up, loads the state, decides, and stages what came of it, so that the next
// command sees it. Knows nothing of threads, queues or durability beyond the number of the last durable chunk.
//
// Thread safety: one thread; Reuse and the figures from any.
// Invariants:
//   1. A command that is not staged has changed nothing: no position, no revision, no state that is used again.
//   2. Positions are handed out densely from the log's end, in the order of the commands.
//   3. Whatever is staged and not durable stays in memory: states and outcomes.
class Decider {
 public:
  // `log_end`: the last position of the log. Everything given outlives it.
  Decider(const PartitionOptions& options, store::EventStore& store, Position log_end);

  // Begins a chunk: what is decided until the next call becomes durable together. `durable_chunk`: everything up to
  // that one is durable.
  void BeginChunk(std::uint64_t chunk, std::uint64_t durable_chunk);

  // Looks up what the store holds for the ids of `requests`, which are decided next, and in this chunk. Decide can look
  // up a single id, but that takes three times as long.
  void LookUp(absl::Span<const std::unique_ptr<Request>> requests);

  // The chunk that must be durable before `request` can be decided; 0 = none. (Its state is broken, and the log does
  // not yet hold what it would be loaded from.)
  std::uint64_t MustWaitFor(const Request& request);

  // Decides, puts the answer into the request, and the rows and the request into `work`.
  void Decide(std::unique_ptr<Request> request, Work& work);

  // Ends the chunk: decides its follow-ups (follow_ups.h), and adds the snapshots that are due.
  void EndChunk(Work& work);

  // Takes rows of a committed batch, to reuse their memory.
  void Reuse(store::Batch& batch) { spare_.Keep(batch); }

  // Forgets everything, after a commit that failed.
  void DropEverything();

  QuietSnapshots& quiet_snapshots() { return quiet_; }

  std::size_t cache_bytes() const { return cache_.bytes(); }
  std::uint64_t states_loaded() const { return states_loaded_.load(std::memory_order_relaxed); }
  std::uint64_t snapshots_ignored() const { return snapshots_ignored_.load(std::memory_order_relaxed); }

 private:
  friend class OpenChunk;

  // An outcome that is not durable yet. The stream is not kept: an equal fingerprint means an equal stream.
  struct StagedOutcome {
    std::uint64_t chunk = 0;
    CommandId id;
    Fingerprint fingerprint = {};
    CommandOutcome::Result result = CommandOutcome::Result::kUnchanged;
    Revision revision;
    Position position;
    std::uint32_t event_count = 0;
    std::unique_ptr<Reject> rejection;
  };

  void LookUpStates(absl::Span<const std::unique_ptr<Request>> requests);
  // The stream as it is, for a command that is not to be decided.
  CommandOutcome LookedUp(const Request& request, const CachedState& state) const;
  // Whether what a command looked up, and the tags of its events, are good.
  absl::Status CheckTags(const std::vector<store::EventData>& events) const;
  // Encodes and checks the accepted parts, and then folds them into their states.
  absl::Status ApplyParts();
  absl::StatusOr<CommandOutcome> DecideOne(Request& request, Work& work);
  // Runs Decide and stages the events, but not the outcome.
  absl::StatusOr<CommandOutcome> DecideOn(Request& request, CachedState& state, Work& work);
  CommandId NewId() const { return CommandId(options_.ids->New(now_)); }
  // Like FindState, for follow-ups and parts. They cannot wait until a broken state can be loaded again.
  absl::StatusOr<CachedState*> FindUnbroken(const AggregateOps& ops, const StreamId& stream);
  // The outcome of an earlier command with this id; nullopt if there is none.
  absl::StatusOr<std::optional<CommandOutcome>> FindEarlier(const Request& request);
  absl::StatusOr<std::optional<store::OutcomeRow>> FindStored(const Request& request) const;
  // Ids with an older outcome are free again.
  Timestamp OutcomesKeptFrom() const;
  absl::StatusOr<CachedState*> FindState(const Request& request);
  CachedState* FindCached(const Request& request);
  const StagedOutcome* FindStaged(CommandId id) const;
  void ForgetStaged(std::uint64_t durable_chunk);
  CommandOutcome Stage(Request& request, CachedState& state, Decided decided, Work& work);
  // Stages the parts, and then the lead, so that the position of the outcome covers all of them.
  void StageCommand(const Request& request, CachedState& lead, std::vector<store::EventData> events, Work& work);
  // Swaps `events` with spare ones.
  void StageEvents(codec::EnvelopeFields fields, CachedState& state, std::vector<store::EventData>& events, Work& work);
  void StageOutcome(const Request& request, const CommandOutcome& outcome, Work& work);
  void NoteSnapshotDue(CachedState& state);
  void NoteInput(const Request& request);

  const PartitionOptions& options_;
  store::EventStore& store_;
  StateCache cache_;
  QuietSnapshots quiet_;
  Position log_end_;  // with everything that is staged

  std::uint64_t chunk_ = 0;
  std::uint64_t durable_chunk_ = 0;
  const OpsRegistry* registry_ = nullptr;  // of the cached states
  std::uint64_t corrections_ = 0;          // of that registry, as of this chunk
  bool any_broken_ = false;                // a state may be broken
  Timestamp now_;                          // for events
  absl::Time deadlines_until_;             // have passed
  absl::Duration monotonic_now_;

  std::deque<StagedOutcome> staged_;                         // oldest first
  std::uint64_t forgotten_ = 0;                              // how many are no longer in staged_
  absl::flat_hash_map<CommandId, std::uint64_t> staged_at_;  // the place in staged_, plus forgotten_
  std::vector<CommandId> looked_up_;
  std::vector<std::optional<store::OutcomeRow>> stored_outcomes_;  // of looked_up_
  StagedTags tags_;
  CachedParts parts_;
  SpareRows spare_;
  std::vector<CachedState*> snapshots_due_;             // of this chunk
  std::vector<std::shared_ptr<InputProgress>> inputs_;  // of this chunk's commands, each once
  std::vector<std::shared_ptr<EventListener>> listeners_;

  std::atomic<std::uint64_t> states_loaded_{0};
  std::atomic<std::uint64_t> snapshots_ignored_{0};
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_DECIDER_H_
