#include "daybook/process/internal/outbox/outbox_reader.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/erasing_types.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::process::internal {
namespace {

constexpr std::size_t kFoldedBytesMax = std::size_t{32} << 20U;  // for all partitions
constexpr std::size_t kFoldedOverheadBytes = 512;
constexpr std::size_t kUnmeasuredBytesMax = 4096;
constexpr std::size_t kUntakenBytesMax = std::size_t{4} << 20U;
constexpr std::size_t kHeldAggregatesMax = 10'000;  // each is stored with the cursors
constexpr std::size_t kResumedWorkAtOnce = 1024;
constexpr absl::Duration kHeldRetryInterval = absl::Seconds(1);
constexpr absl::Duration kHeldRetryTime = absl::Milliseconds(50);  // in each interval
// After so many batches without work, the reader lets events collect instead of waking for every commit.
constexpr std::size_t kIdleBatchesMax = 64;
constexpr absl::Duration kIdlePause = absl::Milliseconds(50);
// A lane that has not caught up counts as having read until the time 0, so no timer may be due by then.
constexpr Timestamp kEarliestDue = Timestamp::FromMicros(1);

// Receivers deduplicate by this id, so it can never change. `repeats` counts the event's earlier actions with this
// name.
Uuid OutboxIdOf(const Uuid& event_id, std::string_view category, std::string_view name, std::uint32_t repeats) {
  const Uuid of_outbox = codec::EventIdOf(CommandId(event_id), static_cast<std::uint32_t>(Hash64(category)));
  return codec::EventIdOf(CommandId(of_outbox), static_cast<std::uint32_t>(Hash64(name)) + repeats);
}

}  // namespace

absl::StatusOr<HeldEvents> ReadHeldEvents(store::EventStore& log, const std::set<Position>& positions) {
  HeldEvents held;
  for (const Position position : positions) {
    const auto events = log.ReadAll(position);
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_found, events->Next());
    if (!is_found) return absl::DataLossError("an outbox waits for an event that the log lacks; restore a backup");
    const store::EventView& event = events->event();
    held.emplace(event.stream.substr(event.stream.find('/') + 1), HeldEvent{position, event.revision});
  }
  return held;
}

OutboxReader::OutboxReader(OutboxSetup& setup, runtime::Partition& log, const runtime::internal::OutboxProgress& from,
                           HeldEvents held)
    : setup_(setup),
      log_(log),
      from_(from.cursors),
      calls_done_(from.calls_done),
      held_(std::move(held)),
      news_{{}, from_.oldest(), {}, {}},
      thread_(daybook::internal::StartThread("outbox", [this](const std::stop_token& stop) { Run(stop); })) {}

OutboxReader::~OutboxReader() {
  thread_.request_stop();
  const absl::MutexLock lock(&mu_);
  is_stopping_ = true;
}

OutboxReader::News OutboxReader::Take() {
  const absl::MutexLock lock(&mu_);
  news_bytes_ = 0;
  return std::exchange(news_, {{}, news_.read, {}, {}});
}

bool OutboxReader::HasRoom() const { return is_stopping_ || news_bytes_ < kUntakenBytesMax; }

void OutboxReader::Publish(News& batch) {
  const bool has_work = !batch.work.empty();
  {
    const absl::MutexLock lock(&mu_, absl::Condition(this, &OutboxReader::HasRoom));
    for (const OutboxWork& work : batch.work) news_bytes_ += work.bytes();
    news_.work.insert(news_.work.end(), std::make_move_iterator(batch.work.begin()),
                      std::make_move_iterator(batch.work.end()));
    news_bytes_ += batch.holds.size() * sizeof(OutboxWork);
    news_.holds.insert(news_.holds.end(), batch.holds.begin(), batch.holds.end());
    news_.read = batch.read;
    news_.failure = std::exchange(batch.failure, {});
    news_.failed_key = std::exchange(batch.failed_key, {});
  }
  batch.work.clear();
  batch.holds.clear();
  if (has_work) setup_.waker->Wake();
}

void OutboxReader::Run(const std::stop_token& stop) {
  News batch = {{}, from_.oldest(), {}, {}};
  while (!stop.stop_requested()) {
    batch.failure = Follow(stop, batch);
    Publish(batch);
    const absl::MutexLock lock(&mu_);
    mu_.AwaitWithTimeout(absl::Condition(&is_stopping_), absl::Seconds(1));
  }
}

absl::Status OutboxReader::Follow(const std::stop_token& stop, News& batch) {
  const auto subscription = log_.store().Subscribe(batch.read.Next());
  const std::stop_callback cancel(stop, [&] { subscription->Cancel(); });
  for (std::size_t idle_batches = 0;;) {
    if (!held_.empty()) RetryHeld(stop, batch);
    DAYBOOK_ASSIGN_OR_RETURN(const auto events,
                             subscription->NextBatch({}, held_.empty() ? absl::Minutes(1) : kHeldRetryInterval));
    for (const store::EventView& event : events) {
      if (event.stream.starts_with(prefix_)) DAYBOOK_RETURN_IF_ERROR(ReadOrHold(event, batch));
      batch.read = event.position;
    }
    idle_batches = batch.work.empty() && !events.empty() ? idle_batches + 1 : 0;
    Publish(batch);
    if (idle_batches > kIdleBatchesMax && batch.read >= log_.store().DurableWatermark())
      daybook::internal::WaitForStop(stop, kIdlePause);
  }
}

absl::Status OutboxReader::ReadOrHold(const store::EventView& event, News& batch) {
  const std::string_view key = event.stream.substr(prefix_.size());
  const auto held = held_.find(key);
  if (held != held_.end() && held->second.position <= event.position) return absl::OkStatus();
  absl::Status read = Read(event, batch);
  if (read.ok()) return read;
  if (held == held_.end() && held_.size() >= kHeldAggregatesMax) {
    batch.failed_key = key;
    return Annotate(read, absl::StrCat("10,000 aggregates are held, so the whole outbox waits at position ",
                                       event.position.value(), " until the program is corrected"));
  }
  held_[std::string(key)] = {event.position, event.revision};
  batch.holds.push_back({std::string(key), event.position, std::move(read)});
  return absl::OkStatus();
}

void OutboxReader::RetryHeld(const std::stop_token& stop, News& batch) {
  // Up to the cursors, the events of an aggregate that is no longer held would count as finished.
  if (batch.read < std::max(from_.calls, from_.timers) || MonotonicNow() < next_retry_) return;
  const absl::Duration end = MonotonicNow() + kHeldRetryTime;
  for (std::size_t left = held_.size(); left > 0 && !stop.stop_requested(); --left) {
    auto held = held_.upper_bound(last_retried_);
    if (held == held_.end()) held = held_.begin();
    last_retried_ = held->first;
    const absl::Status resumed = Resume(held->first, held->second, batch);
    batch.holds.push_back({held->first, held->second.position, resumed});
    if (resumed.ok()) held_.erase(held);
    if (MonotonicNow() >= end) break;
  }
  Publish(batch);
  next_retry_ = MonotonicNow() + kHeldRetryInterval;
}

absl::Status OutboxReader::Resume(const std::string& key, HeldEvent& next, News& batch) {
  const StreamId stream(setup_.code.source, key);
  for (const auto events = log_.store().ReadStream(stream, next.revision, store::Direction::kForwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event || events->event().position > batch.read) return absl::OkStatus();
    next = {events->event().position, events->event().revision};
    DAYBOOK_RETURN_IF_ERROR(Read(events->event(), batch));
    next.revision = next.revision.Next();
    if (batch.work.size() >= kResumedWorkAtOnce) Publish(batch);
  }
}

OutboxReader::TypeFacts& OutboxReader::FactsOf(std::string_view type) {
  if (const auto known = types_.find(type); known != types_.end()) return known->second;
  const std::string name(type);
  return types_[name] = {.may_be_input = std::ranges::count(setup_.code.ignored_types, name) == 0,
                         .erases = bus::internal::ErasingTypes().Has(type, setup_.upcasters)};
}

absl::Status OutboxReader::Read(const store::EventView& event, News& batch) {
  TypeFacts& facts = FactsOf(event.type);
  const auto cached = by_stream_.find(event.stream);
  const bool is_cached = cached != by_stream_.end();
  if (!is_cached && !facts.may_be_input && !facts.erases && event.revision != Revision(1)) return absl::OkStatus();
  origin_.revision = event.revision;
  origin_.place = {log_.options().partition, event.position};
  DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, origin_.metadata));
  if (is_cached) {
    states_.splice(states_.begin(), states_, cached->second);
  } else {
    DAYBOOK_RETURN_IF_ERROR(Load(event));
  }
  Folded& folded = states_.front();
  origin_.stream = folded.stream;
  const OutboxInput input = {setup_.source, event, origin_, static_cast<std::uint32_t>(setup_.own.logs().size()),
                             facts.decoded};
  Outgoing out;
  absl::Status applied;
  const absl::Status guarded =
      runtime::internal::GuardUserCode("On", [&] { applied = setup_.code.apply(input, *folded.state, out); });
  applied.Update(guarded);
  if (!applied.ok()) {
    Forget(states_.begin());
    return applied;
  }
  CountChange(folded, event.data.size());
  if (facts.erases) AddWork(batch).erasure = event.revision;
  AddActions(std::move(out).actions(), folded, batch);
  return absl::OkStatus();
}

absl::Status OutboxReader::Load(const store::EventView& event) {
  Folded folded = {StreamId(setup_.code.source, event.stream.substr(prefix_.size())), nullptr, kFoldedOverheadBytes};
  if (event.revision == Revision(1)) {
    folded.state = setup_.source.NewState();
  } else {
    const Revision before(event.revision.value() - 1);
    DAYBOOK_ASSIGN_OR_RETURN(auto loaded,
                             runtime::internal::LoadStateAt(log_.store(), setup_.source, folded.stream, before));
    folded.state = std::move(loaded.state);
    folded.bytes += setup_.source.StateBytes(*folded.state);
  }
  state_bytes_ += folded.bytes;
  states_.push_front(std::move(folded));
  by_stream_.emplace(states_.front().stream.text(), states_.begin());
  return absl::OkStatus();
}

// Measuring a state costs more than changing it, so its events' sizes stand in until they have doubled it.
void OutboxReader::CountChange(Folded& folded, std::size_t event_bytes) {
  state_bytes_ -= folded.bytes;
  folded.bytes += event_bytes + 1;
  if (folded.bytes > 2 * folded.measured_bytes + kUnmeasuredBytesMax) {
    folded.bytes = folded.measured_bytes = kFoldedOverheadBytes + setup_.source.StateBytes(*folded.state);
  }
  state_bytes_ += folded.bytes;
  const std::size_t bytes_max = daybook::internal::FitCache(kFoldedBytesMax) / setup_.own.logs().size();
  while (state_bytes_ > bytes_max && states_.size() > 1) Forget(std::prev(states_.end()));
}

void OutboxReader::Forget(States::iterator folded) {
  state_bytes_ -= folded->bytes;
  by_stream_.erase(folded->stream.text());
  states_.erase(folded);
}

OutboxWork& OutboxReader::AddWork(News& batch) const {
  OutboxWork& added = batch.work.emplace_back();
  added.key = origin_.stream.key();
  added.position = origin_.place.position;
  added.cursor = batch.read;
  added.cause = origin_.metadata;
  return added;
}

void OutboxReader::AddActions(std::vector<Outgoing::Action> actions, const Folded& folded, News& batch) {
  const bool is_resumed = origin_.place.position <= batch.read;
  repeats_.clear();
  bool has_call = false;
  for (Outgoing::Action& action : actions) {
    const Uuid id = OutboxIdOf(origin_.metadata.event_id, setup_.code.category, action.name, repeats_[action.name]++);
    const bool is_call = action.kind == Outgoing::Action::Kind::kCall;
    if (!is_resumed && origin_.place.position <= (is_call ? from_.calls : from_.timers)) continue;
    if (is_call && origin_.place.position <= calls_done_) continue;
    if (action.kind == Outgoing::Action::Kind::kSchedule) action.due = std::max(action.due, kEarliestDue);
    has_call = has_call || is_call;
    OutboxWork& added = AddWork(batch);
    added.action = std::move(action);
    added.id = id;
  }
  if (!has_call || is_resumed || !setup_.copies.Wants(folded.bytes)) return;
  runtime::internal::LoadedState copy = {
      setup_.source.CloneState(*folded.state), origin_.revision, origin_.place.position, {}};
  setup_.copies.Put(origin_.stream, {&setup_.source, std::move(copy), folded.bytes, durable_});
}

}  // namespace daybook::process::internal
