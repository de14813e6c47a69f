#include "daybook/process/internal/outbox/outbox_lane.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "daybook/base/internal/budget.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/base/log.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/process/internal/refusals.h"
#include "daybook/process/internal/runner/took_effect.h"

namespace daybook::process::internal {
namespace {

constexpr absl::Duration kOpenTimeMax = absl::Seconds(30);
constexpr absl::Duration kOpenTimeMin = absl::Seconds(5);  // for old events, as after a restart
constexpr absl::Duration kCursorInterval = absl::Seconds(1);
constexpr absl::Duration kIdleCursorInterval = absl::Seconds(10);
constexpr std::size_t kOpenBytesMax = std::size_t{64} << 20U;
constexpr std::size_t kFiringMax = 1024;
constexpr Ticket kCursorTicket = 0;

Timestamp TimeAfter(Timestamp time, absl::Duration delay) {
  return Timestamp::FromMicros(time.micros() + absl::ToInt64Microseconds(delay));
}

OutsideCall CallOfWork(const OutboxWork& work) {
  OutsideCall call = {work.id.ToString(), work.key, absl::ZeroDuration(), work.action.type, work.action.payload};
  call.key = call.id;
  return call;
}

}  // namespace

OutboxLane::OutboxLane(OutboxSetup& setup, runtime::Partition& log, runtime::internal::OutboxProgress stored,
                       HeldEvents held)
    : setup_(setup),
      log_(log),
      stored_(std::move(stored)),
      holds_(setup, log.options().partition, held),
      handovers_(setup, log),
      reader_(setup, log, stored_, std::move(held)) {}

OutboxLane::~OutboxLane() {
  setup_.open_calls -= calls_.size();
  setup_.open_timers -= timers_.size();
  setup_.held.Release(reader_failure_);
}

void OutboxLane::Advance() {
  now_ = setup_.clock.Now();
  TakeResults();
  StartWaitingCalls();
  if (!IsFull()) TakeNews();
  RingAlarms();
  for (const Ticket ticket : handovers_.Advance()) {
    cancelling_.erase(ticket);
    Close(ticket);
  }
  if (MonotonicNow() < next_store_) return;
  next_store_ = MonotonicNow() + kCursorInterval;
  if (!CanDeferCursors()) StoreCursors();
  read_at_last_check_ = read_;
}

// Each store is a commit. Events without work are cheap to read again, so their cursors wait while the log grows.
bool OutboxLane::CanDeferCursors() const {
  return !has_worked_ && !needs_store_ && calls_.empty() && timers_.empty() && read_ != read_at_last_check_ &&
         setup_.clock.Monotonic() - stored_at_ < kIdleCursorInterval;
}

void OutboxLane::Finish() {
  TakeResults();
  const OutboxReader::News news = reader_.Take();
  for (const OutboxWork& work : news.work) {
    if (work.is_resumed()) holds_.Open(work);
  }
  for (const OutboxReader::HoldChange& change : news.holds) holds_.Apply(change);
  read_ = news.work.empty() ? news.read : news.work.front().cursor;
  StoreCursors();
}

bool OutboxLane::IsFull() const { return bytes_ >= daybook::internal::FitCache(kOpenBytesMax); }

void OutboxLane::TakeNews() {
  const Position end = log_.store().DurableWatermark();
  OutboxReader::News news = reader_.Take();
  has_worked_ = has_worked_ || !news.work.empty() || !news.holds.empty();
  for (OutboxWork& work : news.work) {
    if (work.erasure) {
      Erase(std::move(work));
    } else if (work.is_call()) {
      OfferCall(Add(std::move(work)));
    } else {
      ChangeTimer(std::move(work));
    }
  }
  for (const OutboxReader::HoldChange& change : news.holds) holds_.Apply(change);
  if (std::exchange(read_, news.read) != news.read && std::exchange(reader_attempts_, 0) > 0)
    setup_.held.Release(reader_failure_);
  if (!news.failure.ok()) {
    setup_.hold(reader_failure_, {log_.options().partition, read_.Next()},
                {news.failed_key, "", "", "", ++reader_attempts_, {}}, news.failure);
  }
  if (read_ >= next_read_until_.second) read_until_ = std::exchange(next_read_until_, {now_, end}).first;
  if (read_ >= end) read_until_ = now_;
}

void OutboxLane::TakeResults() {
  for (const auto& [ticket, status] : results_->Take()) {
    if (ticket == kCursorTicket) needs_store_ = true;
    Open* const open = Find(ticket);
    if (open == nullptr || open->stage != Stage::kInFlight) continue;  // an erasure has handed it over
    // A failed call becomes pending only in the process manager, which retries it.
    if (open->work.is_call()) setup_.progress.NoteCall(log_.options().partition, open->work.action.name, status);
    if (status.ok()) {
      Close(ticket);
    } else if (open->work.is_call()) {
      FailCall(ticket, *open, status);
    } else {
      HandOver(ticket);
    }
  }
}

// ---- Open work ----

Ticket OutboxLane::Add(OutboxWork&& work) {
  const Timestamp limit = std::clamp(TimeAfter(work.cause.recorded_at, kOpenTimeMax), TimeAfter(now_, kOpenTimeMin),
                                     TimeAfter(now_, kOpenTimeMax));
  bytes_ += work.bytes();
  ++(work.is_call() ? setup_.open_calls : setup_.open_timers);
  std::map<Ticket, Open>& all = work.is_call() ? calls_ : timers_;
  DAYBOOK_CHECK(all.empty() || all.rbegin()->second.work.cursor <= work.cursor, "the first ticket limits the cursor");
  if (work.is_resumed()) holds_.Open(work);
  all.try_emplace(all.end(), ++last_ticket_, std::move(work), limit);
  return last_ticket_;
}

OutboxLane::Open* OutboxLane::Find(Ticket ticket) {
  if (const auto call = calls_.find(ticket); call != calls_.end()) return &call->second;
  const auto timer = timers_.find(ticket);
  return timer == timers_.end() ? nullptr : &timer->second;
}

void OutboxLane::Close(Ticket ticket) {
  Open* const open = Find(ticket);
  if (open == nullptr) return;
  has_worked_ = true;
  Leave(ticket, *open, open->stage);
  if (open->work.is_resumed()) holds_.Close(open->work);
  bytes_ -= open->work.bytes();
  --(open->work.is_call() ? setup_.open_calls : setup_.open_timers);
  (open->work.is_call() ? calls_ : timers_).erase(ticket);
}

void OutboxLane::Leave(Ticket ticket, Open& open, Stage next) {
  if (open.alarm) alarms_.erase({*open.alarm, ticket});
  open.alarm.reset();
  const Stage left = std::exchange(open.stage, next);
  if (open.work.action.kind != Outgoing::Action::Kind::kSchedule) return;
  if (left == Stage::kWaiting) named_.erase(Names(open.work.key, open.work.action.name));
  if (left == Stage::kInFlight) --firing_;
}

void OutboxLane::SetAlarm(Ticket ticket, Open& open, Timestamp at) {
  open.alarm = std::min(at, open.limit);
  alarms_.emplace_hint(alarms_.end(), *open.alarm, ticket);
}

void OutboxLane::HandOver(Ticket ticket, const absl::Status& refusal) {
  Open& open = calls_.contains(ticket) ? calls_.at(ticket) : timers_.at(ticket);
  DAYBOOK_CHECK(open.stage != Stage::kHandingOver, "work is handed over once");
  using Timer = OutboxHandovers::Timer;
  handovers_.Add(ticket, open.work, open.stage == Stage::kWaiting ? Timer::kPending : Timer::kFired, refusal);
  Leave(ticket, open, Stage::kHandingOver);
  if (daybook::internal::SeededBug("cursor_before_handover")) Close(ticket);
}

void OutboxLane::StoreCursors() {
  stored_at_ = setup_.clock.Monotonic();
  has_worked_ = false;
  const auto before_oldest = [this](const std::map<Ticket, Open>& all) {
    return all.empty() ? read_ : all.begin()->second.work.cursor;
  };
  DAYBOOK_CHECK(calls_.empty() || stored_.cursors.calls <= before_oldest(calls_), "the cursor has passed no open call");
  const runtime::internal::OutboxProgress next = {{std::max(stored_.cursors.calls, before_oldest(calls_)),
                                                   std::max(stored_.cursors.timers, before_oldest(timers_))},
                                                  holds_.Positions(),
                                                  stored_.calls_done};
  if (next == stored_ && !needs_store_) return;
  stored_ = next;
  needs_store_ = false;
  bus::internal::StoreInputLater(log_, next.ToInput(setup_.code.category), [results = results_](const auto& stored) {
    if (!stored.ok()) results->Put(kCursorTicket, stored.status());
  });
}

// ---- Timers ----

void OutboxLane::HandOverCancellation(OutboxWork&& work) {
  const Ticket ticket = Add(std::move(work));
  cancelling_.emplace(ticket, read_until_);
  HandOver(ticket);
}

void OutboxLane::ChangeTimer(OutboxWork&& work) {
  if (const auto earlier = named_.find(Names(work.key, work.action.name)); earlier != named_.end()) {
    Close(earlier->second);
  } else if (handovers_.MayHold(work.key)) {
    OutboxWork cancellation = work;
    cancellation.action = {Outgoing::Action::Kind::kCancel, work.action.name};
    HandOverCancellation(std::move(cancellation));
  }
  if (work.action.kind == Outgoing::Action::Kind::kCancel) return;
  const Ticket ticket = Add(std::move(work));
  Open& open = timers_.rbegin()->second;
  const bool is_new = named_.emplace(Names(open.work.key, open.work.action.name), ticket).second;
  DAYBOOK_CHECK(is_new, "a name has one waiting timer");
  SetAlarm(ticket, open, open.work.action.due);
}

// The process manager, and the sweep after it, decide which of the aggregate's pending work has erased data.
void OutboxLane::Erase(OutboxWork&& work) {
  std::vector<Ticket> pending;
  for (const auto* const all : {&calls_, &timers_}) {
    for (const auto& [ticket, open] : *all) {
      if (open.stage != Stage::kHandingOver && open.work.key == work.key) pending.push_back(ticket);
    }
  }
  for (const Ticket ticket : pending) HandOver(ticket);
  if (handovers_.MayHold(work.key)) HandOverCancellation(std::move(work));
}

void OutboxLane::RingAlarms() {
  while (!alarms_.empty() && firing_ < kFiringMax) {
    const auto [at, ticket] = *alarms_.begin();
    if (at > read_until_ && (!IsFull() || handovers_.has_backlog())) return;
    const auto timer = timers_.find(ticket);
    if (timer != timers_.end() && timer->second.work.action.due <= read_until_ &&
        !holds_.IsBehind(timer->second.work.key)) {
      Fire(ticket, timer->second);
    } else {
      HandOver(ticket);
    }
  }
}

void OutboxLane::Fire(Ticket ticket, Open& open) {
  DAYBOOK_CHECK(open.stage == Stage::kWaiting, "a timer fires once, and not after its handover");
  Leave(ticket, open, Stage::kInFlight);
  ++firing_;
  const OutboxWork& work = open.work;
  bus::BusCommand command;
  command.id = CommandId(work.id);
  command.stream = work.action.stream;
  command.type = work.action.type;
  command.payload = work.action.payload;
  const absl::StatusOr<bool> took_effect =
      TookEffect(command, {log_.options().partition, work.position}, setup_.own, setup_.partition, now_);
  if (!took_effect.ok() || *took_effect) return results_->Put(ticket, took_effect.status());
  Cause cause = CauseOf(work.cause);
  runtime::CommandOptions options;
  options.id = command.id;
  options.deadline = ToAbslTime(now_) + kOpenTimeMax;
  options.actor = setup_.code.category;
  options.correlation_id = std::move(cause.correlation_id);
  options.causation_id = std::move(cause.causation_id);
  // After an unexpected rejection, the process manager sends the command again, and gets the same outcome.
  const auto done = [results = results_, ticket, expected = setup_.code.expected_refusals](const auto& outcome) {
    const bool is_letter =
        outcome.ok() && outcome->rejection && std::ranges::count(expected, outcome->rejection->reason) == 0;
    results->Put(ticket, is_letter ? absl::FailedPreconditionError("rejected") : outcome.status());
  };
  const absl::Status sent =
      setup_.send ? setup_.send(StreamId(setup_.code.category, work.key), command, std::move(options), done)
                  : setup_.router.Execute(command, std::move(options), done);
  if (!sent.ok()) results_->Put(ticket, sent);
}

// ---- Calls ----

void OutboxLane::OfferCall(Ticket ticket) {
  Open& open = calls_.at(ticket);
  Destination to = {open.work.action.name, std::nullopt};
  if (setup_.limiter.Knows(to.first)) {
    OutsideCall call = CallOfWork(open.work);
    const std::string& destination = to.second.emplace(DestinationOf(setup_.limiter.OptionsOf(to.first), call));
    if (!queues_.contains(to) && setup_.limiter.RoomOf(to.first, destination) > 0)
      return StartCall(ticket, destination, std::move(call));
  } else if (setup_.limiter.is_complete()) {
    return HandOver(ticket);  // the runner reports it
  } else if (!queues_.contains(to) && !setup_.own.MayBeDone({log_.options().partition, open.work.position})) {
    Log(LogLevel::kWarning, "an outbox's call waits, because its name has no handler yet",
        {{"outbox", setup_.code.category}, {"to", to.first}});
  }
  queues_[to].push_back(ticket);
  SetAlarm(ticket, open, open.limit);
}

void OutboxLane::StartWaitingCalls() {
  for (auto next = queues_.begin(); next != queues_.end();) {
    const auto& [name, destination] = next->first;
    std::deque<Ticket>& queue = next->second;
    for (; !queue.empty(); queue.pop_front()) {
      const Open* const open = Find(queue.front());
      if (open == nullptr || open->stage != Stage::kWaiting) continue;
      if (!destination && (setup_.limiter.Knows(name) || setup_.limiter.is_complete())) {
        OfferCall(queue.front());
      } else if (destination && setup_.limiter.RoomOf(name, *destination) > 0) {
        StartCall(queue.front(), *destination, CallOfWork(open->work));
      } else {
        break;
      }
    }
    next = queue.empty() ? queues_.erase(next) : std::next(next);
  }
}

void OutboxLane::StartCall(Ticket ticket, const std::string& destination, OutsideCall call) {
  Open& open = calls_.at(ticket);
  if (setup_.is_withheld(StreamId(setup_.code.category, open.work.key), open.work.id.raw())) return HandOver(ticket);
  Leave(ticket, open, Stage::kInFlight);
  const runtime::internal::StateCopies::Scope copies(&setup_.copies);
  setup_.limiter.Start(open.work.action.name, destination, std::move(call),
                       daybook::internal::ReadTraceparent(open.work.cause.traceparent), setup_.clock.Monotonic(),
                       [results = results_, ticket](const absl::StatusOr<OutsideAnswer>& response) {
                         results->PutWithoutWaking(ticket, response.status());
                       });
}

// The process manager calls at once, so the first backoff passes here.
void OutboxLane::FailCall(Ticket ticket, Open& open, const absl::Status& error) {
  const std::string& to = open.work.action.name;
  const RetryPolicy policy = setup_.limiter.OptionsOf(to).retry.value_or(RetryPolicy());
  setup_.report.NoteCall(StreamId(setup_.code.category, open.work.key), to, error, policy);
  if (!IsRetried(error, policy)) {
    return std::ranges::count(setup_.code.expected_refusals, to) > 0 ? Close(ticket) : HandOver(ticket, error);
  }
  Leave(ticket, open, Stage::kFailed);
  SetAlarm(ticket, open, TimeAfter(now_, std::min(PolicyDelay(policy, 0, error), kOpenTimeMax)));
}

}  // namespace daybook::process::internal
