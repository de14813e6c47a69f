#ifndef DAYBOOK_RUNTIME_INTERNAL_FOLLOW_UPS_H_
#define DAYBOOK_RUNTIME_INTERNAL_FOLLOW_UPS_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

// Follow-ups are commands that react to an event, and are decided in that event's commit.
//
// Invariants:
//   1. Every listener sees every event that is staged after its Begin, once and in log order. This includes the events
//      of follow-ups.
//   2. Follow-ups are committed atomically with the event that caused them, so they need no stored outcome.
//   3. A follow-up that fails changes nothing, and does not affect the command that caused it.
//   4. No follow-up comes between the commands of a CommandBatch.
namespace daybook::runtime::internal {

class Decider;
class OpenChunk;
class StateCopies;
struct Work;

struct StagedEvent {
  const StreamId& stream;  // valid until OpenChunk::Decide
  Revision revision;
  Position position;
  const store::EventData& data;
};

// Thread safety: it is called on the decider's thread only.
class EventListener {
 public:
  virtual ~EventListener() = default;

  // The listener has missed the events up to `log_end`.
  virtual void Begin(Position log_end) = 0;
  virtual void OnEvent(const StagedEvent& event, OpenChunk& chunk) = 0;
  // Returns whether nothing waits for the commit of this decided request. It may then share a later commit's fsync.
  virtual bool CanWait(const Request& request, OpenChunk& chunk) = 0;
  // Returns whether the sender of this request, which came without an id, never looks up its outcome.
  virtual bool IgnoresStoredOutcome(const Request& request) const = 0;
};

// A chunk whose submitted commands are decided, and which still takes follow-ups.
//
// Thread safety: the decider's thread only.
class OpenChunk {
 public:
  struct State {
    const StateBox* box = nullptr;  // valid until the chunk ends
    Revision revision;
  };

  OpenChunk(Decider& decider, Work& work);

  // Shows the chunk's events to the listeners, and determines whether its commit can wait.
  void Run(const std::vector<std::shared_ptr<EventListener>>& listeners);

  // Returns whether the chunk should take another follow-up. The limit is advisory.
  bool HasRoom() const;
  // Returns the stream's state, including what is staged; nullopt if it cannot be loaded now.
  std::optional<State> Find(const AggregateOps& ops, const StreamId& stream);
  // Decides the request and stages its events. It neither looks up nor stores an outcome, so the id must be new or nil.
  absl::StatusOr<CommandOutcome> Decide(Request& request);
  // Stores the outcome of a decided request, for a command that will be sent again.
  void StoreOutcome(const Request& request, const CommandOutcome& outcome);
  // Copies the stream's state, including what is staged, if it is cached and `copies` wants it.
  void CopyState(const StreamId& stream, StateCopies& copies);

 private:
  Decider& decider_;
  Work& work_;
  std::size_t decisions_left_ = 0;
};

// Adds a listener to a partition that decides, as Partition::AtEachTerm passes it. The listener begins before any
// command that this thread submits later.
void AddListener(Partition& deciding, std::shared_ptr<EventListener> listener);
// Returns the listener that the request adds; null for any other request.
std::shared_ptr<EventListener> ListenerOf(const Request& request);

// Runs `execute`, and returns the request that it passes to an executor instead of submitting it. Returns null if no
// request was made, or if the executor belongs to another partition. Defined in command_batch.cc.
std::unique_ptr<Request> CaptureRequest(const Partition& partition, absl::FunctionRef<void()> execute);

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_FOLLOW_UPS_H_
