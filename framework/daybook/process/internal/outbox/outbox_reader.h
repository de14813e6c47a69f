#ifndef DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_READER_H_
#define DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_READER_H_

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/strings.h"
#include "daybook/core/outbox.h"
#include "daybook/process/internal/outbox/outbox_setup.h"
#include "daybook/runtime/internal/outbox_cursors.h"

namespace daybook::process::internal {

// One action of an outbox, with its origin.
struct OutboxWork {
  Outgoing::Action action;
  std::optional<Revision> erasure;  // set instead of the action, for an erasing event
  Uuid id;                          // the call's idempotency key, or the command's id
  std::string key;                  // of the aggregate
  Position position;
  Position cursor;  // how far a cursor may advance while this is open
  EventMetadata cause;

  bool is_call() const { return !erasure && action.kind == Outgoing::Action::Kind::kCall; }
  // Whether its event was held, so that the cursors may have passed it.
  bool is_resumed() const { return position <= cursor; }
  std::size_t bytes() const { return sizeof(OutboxWork) + key.size() + action.name.size() + action.payload.size(); }
};

// The first event of an aggregate that the outbox has not handled.
struct HeldEvent {
  Position position;
  Revision revision;
};
using HeldEvents = std::map<std::string, HeldEvent, std::less<>>;  // by the aggregate's key

// Finds the events at the positions of OutboxProgress::held.
absl::StatusOr<HeldEvents> ReadHeldEvents(store::EventStore& log, const std::set<Position>& positions);

// Follows one partition's durable log on its own thread, and runs the outbox's On for the events after its cursors.
//
// Thread safety: use it from one thread.
// Invariants:
//   1. On sees the state right after its event, however far the stream has moved on.
//   2. No event is skipped. One that fails is retried, and the later events of its aggregate wait in the log.
//   3. Other aggregates wait only while 10,000 are held.
class OutboxReader {
 public:
  struct HoldChange {
    std::string key;
    Position position;
    absl::Status failure;  // OK: the aggregate has caught up
  };
  struct News {
    std::vector<OutboxWork> work;  // in log order for each aggregate
    Position read;                 // all work up to this position has been returned, except that of held aggregates
    absl::Status failure;          // of the next event
    std::string failed_key;
    std::vector<HoldChange> holds = {};  // in order
  };

  OutboxReader(OutboxSetup& setup, runtime::Partition& log, const runtime::internal::OutboxProgress& from,
               HeldEvents held);
  ~OutboxReader();

  // The reader pauses while much work has not been taken.
  News Take() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Folded {
    StreamId stream;
    std::unique_ptr<runtime::internal::StateBox> state;
    std::size_t bytes = 0;  // an estimate
    std::size_t measured_bytes = 0;
  };
  using States = std::list<Folded>;  // the most recently used first
  struct TypeFacts {
    bool may_be_input = false;
    bool erases = false;
    std::shared_ptr<void> decoded = {};
  };

  void Run(const std::stop_token& stop);
  absl::Status Follow(const std::stop_token& stop, News& batch);
  absl::Status ReadOrHold(const store::EventView& event, News& batch);
  void RetryHeld(const std::stop_token& stop, News& batch);
  // Reads the aggregate's events from `next` up to the batch's position, and leaves `next` at the one that fails.
  absl::Status Resume(const std::string& key, HeldEvent& next, News& batch);
  absl::Status Read(const store::EventView& event, News& batch);
  TypeFacts& FactsOf(std::string_view type);
  // Adds the state before this event.
  absl::Status Load(const store::EventView& event);
  void CountChange(Folded& folded, std::size_t event_bytes);
  void Forget(States::iterator folded);
  OutboxWork& AddWork(News& batch) const;
  void AddActions(std::vector<Outgoing::Action> actions, const Folded& folded, News& batch);
  void Publish(News& batch) ABSL_LOCKS_EXCLUDED(mu_);
  bool HasRoom() const ABSL_SHARED_LOCKS_REQUIRED(mu_);

  // Constant after construction.
  OutboxSetup& setup_;
  runtime::Partition& log_;
  const runtime::internal::OutboxCursors from_;
  const Position calls_done_;
  const std::string prefix_ = setup_.code.source + "/";
  const std::shared_ptr<const std::atomic<bool>> durable_ = std::make_shared<std::atomic<bool>>(true);

  // The reader's thread only.
  HeldEvents held_;
  std::string last_retried_;
  absl::Duration next_retry_;
  States states_;
  absl::flat_hash_map<std::string_view, States::iterator> by_stream_;
  std::size_t state_bytes_ = 0;
  StringMap<TypeFacts> types_;
  InputOrigin origin_;
  StringMap<std::uint32_t> repeats_;  // of the names in one event's actions

  absl::Mutex mu_;
  News news_ ABSL_GUARDED_BY(mu_);
  std::size_t news_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool is_stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::jthread thread_;  // last: it uses all of the above
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_READER_H_
