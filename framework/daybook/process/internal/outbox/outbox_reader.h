#ifndef DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_READER_H_
#define DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_READER_H_

#include <cstddef>
#include <list>
#include <memory>
#include <optional>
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
  EventMetadata cause;

  bool is_call() const { return !erasure && action.kind == Outgoing::Action::Kind::kCall; }
  std::size_t bytes() const { return sizeof(OutboxWork) + key.size() + action.name.size() + action.payload.size(); }
};

// Follows one partition's durable log on its own thread, and runs the outbox's On for the events after its cursors.
//
// Thread safety: use it from one thread.
// Invariants:
//   1. On sees the state right after its event, however far the stream has moved on.
//   2. No event is skipped. One that fails is retried every second, and later events wait.
class OutboxReader {
 public:
  struct News {
    std::vector<OutboxWork> work;  // in log order
    Position read;                 // all work up to this position has been returned
    absl::Status failure;          // of the next event
    std::string failed_key;
  };

  OutboxReader(OutboxSetup& setup, runtime::Partition& log, runtime::internal::OutboxCursors from);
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
  absl::Status Read(const store::EventView& event, std::vector<OutboxWork>& work);
  TypeFacts& FactsOf(std::string_view type);
  // Adds the state before this event.
  absl::Status Load(const store::EventView& event);
  void CountChange(Folded& folded, std::size_t event_bytes);
  void Forget(States::iterator folded);
  OutboxWork& AddWork(std::vector<OutboxWork>& work) const;
  void AddActions(std::vector<Outgoing::Action> actions, const Folded& folded, std::vector<OutboxWork>& work);
  void Publish(News& batch) ABSL_LOCKS_EXCLUDED(mu_);
  bool HasRoom() const ABSL_SHARED_LOCKS_REQUIRED(mu_);

  // Constant after construction.
  OutboxSetup& setup_;
  runtime::Partition& log_;
  const runtime::internal::OutboxCursors from_;
  const std::string prefix_ = setup_.code.source + "/";
  const std::shared_ptr<const std::atomic<bool>> durable_ = std::make_shared<std::atomic<bool>>(true);

  // The reader's thread only.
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
