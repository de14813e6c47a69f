#ifndef DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_LANE_H_
#define DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_LANE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/process/internal/outbox/outbox_handovers.h"
#include "daybook/process/internal/outbox/outbox_holds.h"
#include "daybook/process/internal/outbox/outbox_reader.h"
#include "daybook/process/internal/outbox/outbox_setup.h"
#include "daybook/runtime/internal/outbox_cursors.h"

namespace daybook::process::internal {

// Runs an outbox on one partition, for one term of its leader. Calls and timers stay in memory, and the log gets only
// two cursors. Failed or refused work, and anything that is open for 30 seconds, is handed over to the outbox's process
// manager.
//
// Thread safety: the runner's thread only.
// Invariants:
//   1. A cursor passes an event only when its work has finished, its handover is durable, or its aggregate is stored as
//      held in the same write. The next lane reads the log from there, so it repeats work, but never loses any.
//   2. A timer fires only after the lane has read every event that was durable when the timer became due. For the
//      process manager's timers, the runner ensures this with settled_until() and HoldsTimersOf().
//   3. A timer's name is set in memory or in the process manager. Setting it here cancels it there.
//   4. At the memory limit, the lane stops reading and hands over early. So one destination never blocks another.
class OutboxLane {
 public:
  OutboxLane(OutboxSetup& setup, runtime::Partition& log, runtime::internal::OutboxProgress stored, HeldEvents held);
  ~OutboxLane();

  // Does all that is possible now, without blocking.
  void Advance();
  // Stores the cursors before a shutdown, so that the next start repeats as little as possible.
  void Finish();

  std::uint64_t term() const { return term_; }
  // The process manager has the cancellations of all events that were durable at this time.
  Timestamp settled_until() const { return cancelling_.empty() ? read_until_ : cancelling_.begin()->second; }
  // Returns whether this aggregate is an exception to settled_until(), because it is or was held.
  bool HoldsTimersOf(const std::string& key) const {
    return holds_.IsBehind(key) || (holds_.Lists(key) && handovers_.IsSending(key));
  }

 private:
  enum class Stage : std::uint8_t { kWaiting, kInFlight, kFailed, kHandingOver };
  struct Open {
    Open(OutboxWork&& given, Timestamp until) : work(std::move(given)), limit(until) {}

    OutboxWork work;
    Stage stage = Stage::kWaiting;
    Timestamp limit;                 // when it is handed over
    std::optional<Timestamp> alarm;  // its entry in alarms_
  };
  using Names = std::pair<std::string_view, std::string_view>;             // an aggregate's key and a timer's name
  using Destination = std::pair<std::string, std::optional<std::string>>;  // nullopt: the name has no handler yet

  bool IsFull() const;
  void TakeNews();
  void TakeResults();
  Ticket Add(OutboxWork&& work);
  Open* Find(Ticket ticket);
  void Close(Ticket ticket);
  // Removes the work from alarms_ and named_.
  void Leave(Ticket ticket, Open& open, Stage next);
  void SetAlarm(Ticket ticket, Open& open, Timestamp at);
  void HandOver(Ticket ticket, const absl::Status& refusal = {});

  void HandOverCancellation(OutboxWork&& work);
  void ChangeTimer(OutboxWork&& work);
  void Erase(OutboxWork&& work);
  void RingAlarms();
  void Fire(Ticket ticket, Open& open);

  // Starts the call, unless its destination has no room or earlier calls wait for it.
  void OfferCall(Ticket ticket);
  void StartWaitingCalls();
  void StartCall(Ticket ticket, const std::string& destination, OutsideCall call);
  void FailCall(Ticket ticket, Open& open, const absl::Status& error);

  bool CanDeferCursors() const;
  void StoreCursors();

  OutboxSetup& setup_;
  runtime::Partition& log_;
  const std::uint64_t term_ = log_.term();
  const std::shared_ptr<ResultBox<Ticket>> results_ = std::make_shared<ResultBox<Ticket>>(setup_.waker);
  runtime::internal::OutboxProgress stored_;
  absl::Duration next_store_;
  absl::Duration stored_at_ = setup_.clock.Monotonic();
  Position read_at_last_check_;
  bool has_worked_ = false;   // since the last store
  bool needs_store_ = false;  // the last attempt has failed

  Ticket last_ticket_ = 0;
  std::map<Ticket, Open> calls_;
  std::map<Ticket, Open> timers_;  // with cancellations and erasures
  std::size_t bytes_ = 0;
  std::size_t firing_ = 0;
  absl::flat_hash_map<Names, Ticket> named_;  // the waiting timers, which own the texts
  std::map<Ticket, Timestamp> cancelling_;    // handovers that remove timers, with read_until_ before their event
  std::set<std::pair<Timestamp, Ticket>> alarms_;
  std::map<Destination, std::deque<Ticket>> queues_;  // they may still name calls that were handed over

  Timestamp now_;
  Position read_ = stored_.cursors.oldest();
  Timestamp read_until_;                            // all events that were durable at this time have been read
  std::pair<Timestamp, Position> next_read_until_;  // a later time, and the end of the log then
  HeldWork::Handle reader_failure_;
  std::uint32_t reader_attempts_ = 0;

  OutboxHolds holds_;
  OutboxHandovers handovers_;
  OutboxReader reader_;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_LANE_H_
