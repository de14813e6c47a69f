#include "daybook/bus/internal/event_publisher.h"

#include <algorithm>
#include <atomic>
#include <limits>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/deliveries.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/event_substitute.h"
#include "daybook/bus/internal/fenced_writer.h"
#include "daybook/bus/internal/gap_scan.h"
#include "daybook/bus/internal/publisher_checkpoint.h"
#include "daybook/bus/internal/publisher_parts.h"
#include "daybook/bus/internal/publisher_role.h"
#include "daybook/bus/internal/route_checks.h"
#include "daybook/bus/internal/state_record.h"
#include "daybook/bus/internal/state_topic_check.h"
#include "daybook/bus/internal/topic_limits.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/bus/internal/topic_watch.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/store/internal/history.h"

namespace daybook::bus {
namespace {

using internal::Lane;
using internal::Output;
using internal::Ready;
using internal::TopicKind;

constexpr absl::Duration kNoticeWithin = absl::Milliseconds(20);     // how soon a failure or the end is noticed
constexpr absl::Duration kNoticeWhenIdle = absl::Milliseconds(200);  // the same with several idle partitions
constexpr absl::Duration kAcknowledgedWithin = absl::Seconds(10);    // or it is not ready
constexpr char kUnacknowledgedStep[] =
    "Check that the brokers can be reached, and that at least min.insync.replicas replicas of the topic are in sync. "
    "Publishing continues by itself";

bool NeedsOperator(const absl::Status& error) { return absl::IsFailedPrecondition(error) || absl::IsDataLoss(error); }

}  // namespace

struct EventPublisher::Impl {
  Impl(internal::PublisherRole given_role, EventPublisherOptions given, Bus& bus, store::EventStore& store)
      : role(std::move(given_role)),
        options(std::move(given)),
        bus(bus),
        store(store),
        checkpoint_source(absl::StrCat("daybook.publisher.", options.partition.value(), "-of-", role.partitions)) {
    for (const EventRoute& route : options.routes) {
      Lane& lane = lanes.emplace_back();
      lane.route = &route;
      lane.is_public = std::count(role.public_categories.begin(), role.public_categories.end(), route.category) > 0;
      lane.events = outputs.size();
      outputs.push_back({.topic = route.events_topic,
                         .checkpoint_key = route.category + "/" + route.events_topic,
                         .kind = TopicKind::kEvents});
      if (route.state_topic.empty()) continue;
      lane.states = outputs.size();
      outputs.push_back({.topic = route.state_topic,
                         .checkpoint_key = route.category + "/" + route.state_topic,
                         .kind = TopicKind::kStates});
    }
    const BusPartition partition(static_cast<std::int32_t>(options.partition.value()));
    for (std::size_t i = 0; i < outputs.size(); ++i) {
      topics.push_back({{outputs[i].topic, partition}, outputs[i].kind, role.partitions, role.is_recoverable});
      topics.back().may_expire = role.receipt_interval != absl::InfiniteDuration();
      all_outputs.push_back(i);
      if (outputs[i].kind == TopicKind::kEvents) events_outputs.push_back(i);
    }
    deliveries.emplace(outputs.size());
    watch.emplace(bus, *role.offsets, topics, store);
    gaps.emplace(bus, topics, store, checkpoint_source + ":gapless");
    limits.emplace(bus.admin(), topics);
  }

  bool is_fenced() const { return !role.transactional_id.empty(); }

  // The watch's thread.
  void Watch();

  // The publisher's thread.
  void Run();
  bool AwaitTerm();
  absl::Status CheckTerm() const;
  absl::Status Pause();
  absl::Status CatchUp();
  void LogFailure(const absl::Status& failed);
  absl::Status Attempt();
  absl::StatusOr<Position> FindWhereToGoOn();
  absl::Status CheckStates(const Lane& lane);
  absl::StatusOr<std::unique_ptr<Producer>> MakeProducer();
  absl::Status Follow(store::Subscription& log);
  absl::Status CheckFencedTopics();
  void StoreCheckpointIfDue(const store::EventView& last);
  absl::Status StoreReceiptsIfDue();
  absl::Status Publish(std::span<store::EventView> events);
  absl::Status Filter(store::EventView& event);
  absl::Status PrepareEvent(const store::EventView& event);
  absl::Status PrepareState(const store::EventView& event);
  Ready& NextReady();
  absl::Status SendReady(TopicKind kind);
  absl::Status CommitReady();
  absl::Status WaitUntilAnswered(std::span<const std::size_t> of);
  bool MustEnd() const;
  bool WaitForStop(absl::Duration time) const { return daybook::internal::WaitForStop(stop.get_token(), time); }
  Lane* LaneOf(std::string_view stream);

  // Any thread.
  void OnDelivered(std::size_t output, const absl::StatusOr<Delivery>& delivery);
  absl::Status CheckPlace(Output& output, const Delivery& delivery);
  void SetReadiness(const absl::Status& status);
  void NoteComparison(const absl::Status& result);
  std::uint64_t Done(TopicKind kind) const;
  absl::Status CheckAcknowledged() const;

  // Constant after construction.
  const internal::PublisherRole role;
  const EventPublisherOptions options;
  Bus& bus;
  store::EventStore& store;
  const std::string checkpoint_source;
  std::vector<internal::LogTopic> topics;  // of the outputs
  std::vector<std::size_t> all_outputs;
  std::vector<std::size_t> events_outputs;

  // Own synchronisation.
  std::optional<internal::Deliveries> deliveries;
  std::optional<internal::TopicWatch> watch;
  std::optional<internal::GapScan> gaps;
  std::atomic<bool> is_interrupted = false;  // by the watch
  std::stop_source stop;                     // ends the waits when `stopping` is set

  // The publisher's thread only; an output's topic and kind are constant.
  std::unique_ptr<Producer> producer;            // during an attempt, unless it is fenced
  std::optional<internal::FencedWriter> fenced;  // during an attempt, if it is
  std::uint64_t term = 0;                        // in which the attempt began
  absl::Duration watch_at;
  absl::Duration receipts_at;
  std::optional<internal::TopicLimits> limits;
  absl::Status send_failure;  // of this attempt
  Position checkpointed;
  std::vector<Output> outputs;
  std::vector<Lane> lanes;
  std::vector<std::unique_ptr<Ready>> ready;  // the first ready_count; the others are kept for their memory
  std::size_t ready_count = 0;
  std::vector<Producer::ToSend> to_send;
  store::internal::Timelines timelines;  // read after the events that are being published
  absl::Duration read_at;
  absl::Duration delay;  // before the next attempt
  bool has_said_that_it_waits = false;
  // After the brokers have refused it, it is not ready before it has published up to here.
  std::optional<Position> refused_up_to;

  mutable absl::Mutex mu;
  absl::Status readiness ABSL_GUARDED_BY(mu) = absl::UnavailableError("the publisher is starting");
  absl::Status fatal ABSL_GUARDED_BY(mu);         // stops it until the process is restarted
  absl::Status interruption ABSL_GUARDED_BY(mu);  // what the watch has found
  std::uint64_t restarts ABSL_GUARDED_BY(mu) = 0;
  bool stopping ABSL_GUARDED_BY(mu) = false;  // everything up to `drain_to` goes out until `drain_until`
  absl::Duration drain_until ABSL_GUARDED_BY(mu);
  Position drain_to ABSL_GUARDED_BY(mu);

  absl::Mutex join_mu;
  std::jthread thread ABSL_GUARDED_BY(join_mu);
  std::optional<daybook::internal::PeriodicTask> watch_task ABSL_GUARDED_BY(join_mu);
};

Lane* EventPublisher::Impl::LaneOf(std::string_view stream) {
  const std::string_view category = stream.substr(0, stream.find('/'));
  for (Lane& lane : lanes) {
    if (lane.route->category == category) return &lane;
  }
  return nullptr;
}

void EventPublisher::Impl::SetReadiness(const absl::Status& status) {
  absl::MutexLock lock(&mu);
  if (!stopping) readiness = status;
}

void EventPublisher::Impl::NoteComparison(const absl::Status& result) {
  if (internal::IsTopicConflict(result)) {
    absl::MutexLock lock(&mu);
    fatal = result;
  }
  if (options.on_compared) options.on_compared(result);
}

void EventPublisher::Impl::Watch() {
  if (absl::MutexLock lock(&mu); stopping || !readiness.ok()) return;  // each attempt compares the topics itself
  absl::Status found = watch->Check();
  if (found.ok()) found = gaps->Continue(role.store_checkpoint);
  if (found.ok()) return;
  if (internal::IsTopicConflict(found)) NoteComparison(found);
  absl::MutexLock lock(&mu);
  if (ReasonOf(found) == "EVENTS_MISSING") fatal = found;
  interruption = found;
  is_interrupted = true;
}

absl::Status EventPublisher::Impl::CheckAcknowledged() const {
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const std::optional<internal::Deliveries::Sent> oldest = deliveries->Oldest(i);
    if (!oldest || options.clock->Monotonic() - oldest->read_at < kAcknowledgedWithin) continue;
    return absl::UnavailableError(absl::StrCat("the brokers have not acknowledged position ", oldest->position.value(),
                                               " on ", topics[i].partition.ToString(), ". ", kUnacknowledgedStep));
  }
  return absl::OkStatus();
}

std::uint64_t EventPublisher::Impl::Done(TopicKind kind) const {
  std::uint64_t done = 0;
  for (std::size_t i = 0; i < outputs.size(); ++i) {
    if (outputs[i].kind == kind) done += deliveries->done(i);
  }
  return done;
}

bool EventPublisher::Impl::MustEnd() const {
  absl::MutexLock lock(&mu);
  if (!stopping) return false;
  return !fatal.ok() || options.clock->Monotonic() >= drain_until || deliveries->published() >= drain_to;
}

void EventPublisher::Impl::Run() {
  daybook::internal::Backoff backoff(options.retry_delay_min, options.retry_delay_max);
  while (AwaitTerm()) {
    const std::uint64_t before = Done(TopicKind::kEvents);
    absl::Status failed = Attempt();
    if (MustEnd()) return;
    if (failed.ok()) continue;
    // A former leader expects to be fenced, and may learn of its successor only now.
    const bool may_be_replaced = absl::IsAborted(failed) || FailureOf(failed) == TransactionFailure::kFenced;
    if (absl::IsAborted(may_be_replaced ? CatchUp() : CheckTerm())) continue;
    if (failed == send_failure || failed == deliveries->failure())
      failed = limits->Explain(failed, deliveries->published());
    SetReadiness(failed);
    if (absl::IsPermissionDenied(failed) || ReasonOf(failed) == "RECORD_REFUSED" || is_fenced()) {
      refused_up_to = store.DurableWatermark();
    }
    if (Done(TopicKind::kEvents) > before) backoff.Reset();
    delay = backoff.Next();
    LogFailure(failed);
    if ((WaitForStop(delay) && NeedsOperator(failed)) || MustEnd()) return;
    absl::MutexLock lock(&mu);
    ++restarts;
  }
}

// Waits until this instance leads the partition. Returns false if it is stopped first.
bool EventPublisher::Impl::AwaitTerm() {
  while ((term = role.term()) == 0) {
    SetReadiness(absl::OkStatus());
    if (WaitForStop(kNoticeWhenIdle)) return false;
  }
  return true;
}

absl::Status EventPublisher::Impl::CheckTerm() const {
  return role.term() == term ? absl::OkStatus() : absl::AbortedError("this instance no longer leads the partition");
}

absl::Status EventPublisher::Impl::Pause() {
  WaitForStop(kNoticeWithin);
  return MustEnd() ? absl::CancelledError("the shutdown timeout expired") : CheckTerm();
}

// Waits until the replica has everything that any leader has committed so far.
absl::Status EventPublisher::Impl::CatchUp() {
  const absl::Duration deadline = options.clock->Monotonic() + options.tail_timeout;
  for (const std::uint64_t asked = role.ask_for_all(); !role.has_arrived(asked);) {
    DAYBOOK_RETURN_IF_ERROR(Pause());
    if (options.clock->Monotonic() > deadline) return absl::UnavailableError("the replica is behind the journal");
  }
  return CheckTerm();
}

// At a first start somebody is just making the topics: that is no error, and is said once.
void EventPublisher::Impl::LogFailure(const absl::Status& failed) {
  const bool waits = absl::IsNotFound(failed) && Done(TopicKind::kEvents) == 0;
  if (waits && std::exchange(has_said_that_it_waits, true)) return;
  const char* what = "publishing events was interrupted. It will continue at the ends of the topics";
  if (absl::IsNotFound(failed)) what = "publishing events waits for a topic. Create it, or restart this process";
  if (NeedsOperator(failed)) what = "publishing events needs an operator";
  Log(waits ? LogLevel::kInfo : LogLevel::kError, waits ? "events wait for their topics" : what,
      {{"publisher", options.name}, {"error", failed.ToString()}, {"retry_in_ms", absl::ToInt64Milliseconds(delay)}});
}

// Publishes until it fails. OK: all that Stop asked for is out, or the next attempt can use larger batches.
absl::Status EventPublisher::Impl::Attempt() {
  {
    absl::MutexLock lock(&mu);
    DAYBOOK_RETURN_IF_ERROR(fatal);
    is_interrupted = false;
  }
  const absl::Cleanup disconnect = [this] {
    producer.reset();
    fenced.reset();
  };
  send_failure = absl::OkStatus();
  limits->Restart(options.clock->Monotonic());
  if (is_fenced()) {
    DAYBOOK_RETURN_IF_ERROR(CatchUp());  // so that a stale leader rarely fences its successor
    fenced.emplace(bus, *role.offsets, [this] { return Pause(); });
    DAYBOOK_RETURN_IF_ERROR(fenced->Open(role.transactional_id, topics, limits->sizes(), options.tail_timeout));
    watch_at = options.clock->Monotonic() + options.watch_interval;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const Position from, FindWhereToGoOn());
  if (role.filter != nullptr) DAYBOOK_RETURN_IF_ERROR(role.filter->Resume());
  for (Lane& lane : lanes) {
    if (lane.states.has_value()) lane.changes.emplace(*lane.route);
  }
  deliveries->Restart(from);
  ready_count = 0;
  if (!fenced) {
    DAYBOOK_ASSIGN_OR_RETURN(producer, MakeProducer());
  }
  const std::unique_ptr<store::Subscription> log = store.Subscribe(from.Next());
  if (!refused_up_to) SetReadiness(absl::OkStatus());
  return Follow(*log);
}

// The position up to which every topic has everything.
absl::StatusOr<Position> EventPublisher::Impl::FindWhereToGoOn() {
  Position from(std::numeric_limits<std::uint64_t>::max());
  const auto tails = internal::CompareTopics(bus, topics, store, options.tail_timeout, [this] { return CatchUp(); });
  DAYBOOK_RETURN_IF_ERROR(CheckTerm());  // a former leader may have lost its replica meanwhile
  NoteComparison(tails.status());
  DAYBOOK_RETURN_IF_ERROR(tails.status());
  DAYBOOK_ASSIGN_OR_RETURN(const auto checkpoint, internal::PublisherCheckpoint::Read(store, checkpoint_source));
  for (std::size_t i = 0; i < outputs.size(); ++i) {
    const internal::TopicTail& tail = (*tails)[i];
    outputs[i].last = tail.position;
    outputs[i].end = tail.end;
    outputs[i].states = tail.states;
    watch->Resumed(i, tail.end);
    from = std::min(from, checkpoint.CompleteUpTo(outputs[i].checkpoint_key, tail.position));
  }
  if (std::ranges::all_of(*tails, [](const auto& tail) { return tail.end == Offset(); })) gaps->NoteEmptyTopics();
  for (const Lane& lane : lanes) {
    if (lane.states && (*tails)[*lane.states].may_lack_states) DAYBOOK_RETURN_IF_ERROR(CheckStates(lane));
  }
  checkpointed = std::min(from, checkpoint.mark.position);
  return from;
}

absl::Status EventPublisher::Impl::CheckStates(const Lane& lane) {
  Output& states = outputs[*lane.states];
  const internal::StateTopicCheck check = {
      .route = lane.route, .partition = topics[*lane.states].partition, .last = states.last, .may_continue = [this] {
        return MustEnd() ? absl::CancelledError("the publisher is stopping") : CheckTerm();
      }};
  DAYBOOK_ASSIGN_OR_RETURN(states.states, internal::CheckStateTopic(bus, store, check));
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Producer>> EventPublisher::Impl::MakeProducer() {
  ProducerOptions sending;
  sending.name = options.name;
  for (const Output& output : outputs) sending.topics.push_back(output.topic);
  sending.is_gapless = true;
  sending.sizes = limits->sizes();
  sending.in_flight_max = options.in_flight_max;
  return bus.NewProducer(sending);
}

absl::Status EventPublisher::Impl::Follow(store::Subscription& log) {
  // Transactions start small, so that a record that the brokers refuse does not abort its predecessors for ever.
  store::BatchLimits batch;
  if (fenced) batch.events_max = 1;
  const std::uint64_t done_before = Done(TopicKind::kEvents) + Done(TopicKind::kStates);
  while (!MustEnd()) {
    const bool is_idle = role.partitions > 1 && deliveries->under_way() == 0;
    absl::StatusOr<std::vector<store::EventView>> events =
        log.NextBatch(batch, is_idle ? kNoticeWhenIdle : kNoticeWithin);
    if (absl::IsCancelled(events.status())) return absl::UnavailableError("the event store was closed");
    DAYBOOK_RETURN_IF_ERROR(events.status());
    if (is_interrupted) {
      absl::MutexLock lock(&mu);
      return interruption;
    }
    read_at = options.clock->Monotonic();
    if (fenced) DAYBOOK_RETURN_IF_ERROR(CheckFencedTopics());
    if (events->empty()) {
      DAYBOOK_RETURN_IF_ERROR(CheckTerm());  // only now, because the last instance to stop has no successor
    } else {
      DAYBOOK_ASSIGN_OR_RETURN(timelines, store::internal::ReadTimelines(store));
      DAYBOOK_RETURN_IF_ERROR(Publish(*events));
      deliveries->Processed(events->back().position);
      StoreCheckpointIfDue(events->back());
    }
    if (Done(TopicKind::kEvents) + Done(TopicKind::kStates) > done_before) {
      batch.events_max = std::min(batch.events_max * 4, store::BatchLimits().events_max);
    }
    DAYBOOK_RETURN_IF_ERROR(deliveries->failure());
    DAYBOOK_RETURN_IF_ERROR(StoreReceiptsIfDue());
    if (refused_up_to && deliveries->published() >= *refused_up_to) {
      refused_up_to.reset();
      SetReadiness(absl::OkStatus());
    }
    if (limits->CanBatchesGrow(read_at)) return WaitUntilAnswered(all_outputs);
  }
  return absl::OkStatus();
}

absl::Status EventPublisher::Impl::CheckFencedTopics() {
  if (read_at < watch_at) return absl::OkStatus();
  const absl::Status found = fenced->CheckOffsets();
  watch_at = options.clock->Monotonic() + options.watch_interval;
  if (!absl::IsFailedPrecondition(found)) return found;
  DAYBOOK_RETURN_IF_ERROR(CatchUp());  // a successor may have refilled the topic
  absl::MutexLock lock(&mu);
  return fatal = found;
}

void EventPublisher::Impl::StoreCheckpointIfDue(const store::EventView& last) {
  if (!role.store_checkpoint || last.position < checkpointed.Plus(role.checkpoint_events)) return;
  internal::PublisherCheckpoint checkpoint{{last.position, store::internal::TipOf(last)}};
  for (const Output& output : outputs) checkpoint.last[output.checkpoint_key] = output.last;
  role.store_checkpoint({checkpoint_source, checkpoint.ToString()});
  checkpointed = last.position;
}

absl::Status EventPublisher::Impl::StoreReceiptsIfDue() {
  if (!topics.front().may_expire || read_at < receipts_at) return absl::OkStatus();
  receipts_at = read_at + role.receipt_interval;
  for (const std::size_t& i : events_outputs) {
    if (!deliveries->WaitUntilAnswered({&i, 1}, absl::ZeroDuration()) || !deliveries->failure().ok()) continue;
    const Offset end = fenced ? fenced->EndOf(i) : watch->EndOf(i);
    DAYBOOK_ASSIGN_OR_RETURN(auto receipt, internal::NewReceipt(store, topics[i], outputs[i].last, end));
    if (receipt) role.store_checkpoint(*std::move(receipt));
  }
  return absl::OkStatus();
}

// Events first, before states are even made: they are waited for. If one cannot be published, all before it is.
absl::Status EventPublisher::Impl::Publish(std::span<store::EventView> events) {
  if (role.filter != nullptr) role.filter->BeginBatch();
  absl::Status cannot;
  for (std::size_t i = 0; i < events.size() && cannot.ok(); ++i) {
    cannot = Filter(events[i]);
    if (cannot.ok()) cannot = PrepareEvent(events[i]);
    if (!cannot.ok()) events = events.first(i);
  }
  if (!fenced) DAYBOOK_RETURN_IF_ERROR(SendReady(TopicKind::kEvents));
  for (std::size_t i = 0; i < events.size(); ++i) {
    const absl::Status prepared = PrepareState(events[i]);
    if (prepared.ok()) continue;
    cannot = prepared;
    break;
  }
  DAYBOOK_RETURN_IF_ERROR(fenced ? CommitReady() : SendReady(TopicKind::kStates));
  if (!cannot.ok()) DAYBOOK_RETURN_IF_ERROR(WaitUntilAnswered(all_outputs));
  return cannot;
}

absl::Status EventPublisher::Impl::Filter(store::EventView& event) {
  const Lane* const lane = role.filter != nullptr ? LaneOf(event.stream) : nullptr;
  if (lane == nullptr) return absl::OkStatus();
  const Position sent = std::min(outputs[lane->events].last, outputs[lane->states.value_or(lane->events)].last);
  return event.position <= sent ? absl::OkStatus() : role.filter->Apply(event);
}

Ready& EventPublisher::Impl::NextReady() {
  if (ready_count == ready.size()) ready.push_back(std::make_unique<Ready>());
  return *ready[ready_count];
}

absl::Status EventPublisher::Impl::WaitUntilAnswered(std::span<const std::size_t> of) {
  while (!deliveries->WaitUntilAnswered(of, kNoticeWithin)) {
    DAYBOOK_RETURN_IF_ERROR(deliveries->failure());
    if (MustEnd()) return absl::CancelledError("the shutdown timeout expired");
  }
  return absl::OkStatus();
}

// Nothing before all before it of its topic is answered: librdkafka 2.0.2 lets five records of a partition be on their
// way, and polls without pause while more wait; and few large requests are less work for all. States also come after
// the events that they are of.
absl::Status EventPublisher::Impl::SendReady(TopicKind kind) {
  if (ready_count == 0) return absl::OkStatus();
  to_send.clear();
  for (std::size_t i = 0; i < ready_count; ++i) {
    to_send.push_back({ready[i]->record, [this, output = ready[i]->output](const absl::StatusOr<Delivery>& delivery) {
                         OnDelivered(output, delivery);
                       }});
  }
  DAYBOOK_RETURN_IF_ERROR(WaitUntilAnswered(kind == TopicKind::kEvents ? events_outputs : all_outputs));
  for (std::size_t i = 0; i < ready_count; ++i) deliveries->Began(ready[i]->output, ready[i]->sent);
  ready_count = 0;
  for (std::size_t sent = 0; sent < to_send.size();) {
    absl::Status error;
    sent += producer->SendTogether(std::span(to_send).subspan(sent), error);
    if (error.ok()) continue;
    if (!absl::IsResourceExhausted(error)) return send_failure = error;
    DAYBOOK_RETURN_IF_ERROR(deliveries->failure());
    const absl::Status room = producer->WaitForRoom(SizeOf(to_send[sent].record), kNoticeWithin);
    if (!room.ok() && !absl::IsDeadlineExceeded(room)) return room;
    if (MustEnd()) return absl::CancelledError("the shutdown timeout expired");
  }
  return absl::OkStatus();
}

absl::Status EventPublisher::Impl::CommitReady() {
  const auto records = std::span(ready).first(std::exchange(ready_count, 0));
  if (records.empty()) return absl::OkStatus();
  for (const auto& one : records) {
    if (send_failure.ok()) send_failure = fenced->Send(one->output, one->record);
  }
  if (send_failure.ok()) send_failure = fenced->Commit();
  if (absl::IsUnavailable(send_failure) || absl::IsResourceExhausted(send_failure)) {
    return absl::UnavailableError(absl::StrCat(send_failure.message(), ". ", kUnacknowledgedStep));
  }
  DAYBOOK_RETURN_IF_ERROR(send_failure);
  Delivery committed;
  committed.offset = Offset(-1);
  for (const auto& one : records) {
    deliveries->Began(one->output, one->sent);
    OnDelivered(one->output, committed);
  }
  return absl::OkStatus();
}

absl::Status EventPublisher::Impl::PrepareEvent(const store::EventView& event) {
  Lane* const lane = LaneOf(event.stream);
  if (lane == nullptr && !role.is_internal(event.type)) {
    return WithReason(
        absl::FailedPreconditionError(absl::StrCat("the event at position ", event.position.value(), " of ",
                                                   ToAbsl(event.stream), " has no topic to go to")),
        "NO_ROUTE");
  }
  const std::size_t output = lane != nullptr ? lane->events : lanes.front().events;
  Output& events = outputs[output];
  if (event.position <= events.last) return absl::OkStatus();
  Ready& next = NextReady();
  next.output = output;
  const absl::StatusOr<EventMetadata> decoded = codec::DecodeEnvelope(event.envelope);
  if (!decoded.ok()) return Annotate(decoded.status(), absl::StrCat("the event at position ", event.position.value()));
  const EventMetadata& metadata = *decoded;
  const bool is_public = lane != nullptr && lane->is_public;
  store::EventView shown = event;
  if (is_public) {
    DAYBOOK_ASSIGN_OR_RETURN(shown, next.substitute.PublicEvent(event, metadata, role));
  }
  if (lane == nullptr) shown = next.substitute.Placeholder(event, metadata);
  const bool erases =
      lane != nullptr && shown.type != kOmittedType && lane->erasing.Has(event.type, lane->route->upcasters);
  const EventToSend outgoing = {&shown, options.partition, events.last, role.partitions, is_public, erases};
  DAYBOOK_ASSIGN_OR_RETURN(next.record, EncodeEvent(events.topic, outgoing, next.headers));
  if (timelines.At(event.position) != 0) {
    next.headers.Add(kTimelinesHeader, internal::TimelinesBefore(timelines, event.position));
    next.record.headers = next.headers.view();
  }
  next.sent = {event.position, read_at, metadata.recorded_at};
  if (IsTracing() && event.index + 1 == event.count) next.sent.traceparent = metadata.traceparent;
  limits->NoteRecord(output, event.position, next.record);
  ++ready_count;
  events.last = event.position;
  return absl::OkStatus();
}

absl::Status EventPublisher::Impl::PrepareState(const store::EventView& event) {
  Lane* const found = LaneOf(event.stream);
  if (found == nullptr || !found->states.has_value()) return absl::OkStatus();
  Lane& lane = *found;
  Output& states = outputs[*lane.states];
  if (event.position <= states.last) return absl::OkStatus();  // no state ends inside a command, so neither does `last`
  store::EventStore& log = role.filter != nullptr ? role.filter->LogOf(event) : store;
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<StateChange> change, lane.changes->Apply(event, log));
  if (!change) return absl::OkStatus();
  Ready& next = NextReady();
  next.value = lane.changes->ValueOf(*change);
  DAYBOOK_ASSIGN_OR_RETURN(next.record, internal::EncodeState(states.topic, options.partition, event.position,
                                                              states.states++, *change, next.value, next.headers));
  next.output = *lane.states;
  next.sent = {event.position, read_at, change->metadata.recorded_at};
  limits->NoteRecord(next.output, event.position, next.record);
  ++ready_count;
  states.last = event.position;
  return absl::OkStatus();
}

// A topic that was made anew takes records as if nothing had happened, and lacks all those before.
absl::Status EventPublisher::Impl::CheckPlace(Output& output, const Delivery& delivery) {
  if (delivery.offset < Offset()) return absl::OkStatus();  // the broker did not say where it is
  if (delivery.offset < output.end) {
    const absl::Status gone =
        WithReason(absl::FailedPreconditionError(absl::StrCat(
                       output.topic, " was recreated while events were being published: a record got offset ",
                       delivery.offset.value(), " after one with ", output.end.value() - 1,
                       ". Its earlier records are gone, but the log has all that was published. Stop this process, "
                       "recreate the topic, and start the process: it fills the topic again")),
                   "TOPIC_RECREATED");
    absl::MutexLock lock(&mu);
    fatal.Update(gone);
    return gone;
  }
  output.end = delivery.offset.Next();
  return absl::OkStatus();
}

void EventPublisher::Impl::OnDelivered(std::size_t output, const absl::StatusOr<Delivery>& delivery) {
  const absl::Status status = delivery.ok() ? CheckPlace(outputs[output], *delivery) : delivery.status();
  if (status.ok() && delivery->offset >= Offset()) watch->Delivered(output, delivery->offset);
  const std::optional<internal::Deliveries::Sent> sent = deliveries->Answered(output, status);
  if (!sent.has_value()) return;
  if (!sent->traceparent.empty()) internal::TracePublished(*sent, outputs[output].topic, *options.clock);
  if (!options.on_published) return;
  PublishedRecord record;
  record.topic = outputs[output].topic;
  record.position = sent->position;
  record.since_read = options.clock->Monotonic() - sent->read_at;
  record.since_recorded = ToAbslTime(options.clock->Now()) - ToAbslTime(sent->recorded_at);
  options.on_published(record);
}

EventPublisher::EventPublisher(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

EventPublisher::~EventPublisher() { Stop(absl::ZeroDuration()); }

absl::StatusOr<std::unique_ptr<EventPublisher>> EventPublisher::Start(EventPublisherOptions options, Bus& bus,
                                                                      store::EventStore& store) {
  return StartAs({}, std::move(options), bus, store);
}

absl::StatusOr<std::unique_ptr<EventPublisher>> EventPublisher::StartAs(internal::PublisherRole role,
                                                                        EventPublisherOptions options, Bus& bus,
                                                                        store::EventStore& store) {
  DAYBOOK_RETURN_IF_ERROR(internal::CheckRoutes(options.routes));
  if (role.offsets == nullptr) role.offsets = std::make_shared<internal::OffsetReader>(bus);
  auto impl = std::make_unique<Impl>(std::move(role), std::move(options), bus, store);
  {
    absl::MutexLock lock(&impl->join_mu);
    impl->thread = daybook::internal::StartThread("publisher", [raw = impl.get()] { raw->Run(); });
    if (impl->options.watch_interval != absl::InfiniteDuration() && !impl->is_fenced()) {
      impl->watch_task.emplace(std::max(impl->options.watch_interval, absl::Nanoseconds(1)),
                               [raw = impl.get()] { raw->Watch(); });
    }
  }
  return std::unique_ptr<EventPublisher>(new EventPublisher(std::move(impl)));
}

void EventPublisher::Stop(absl::Duration grace) {
  {
    absl::MutexLock lock(&impl_->mu);
    if (!impl_->stopping) {
      impl_->stopping = true;
      impl_->stop.request_stop();
      impl_->drain_until = impl_->options.clock->Monotonic() + grace;
      impl_->drain_to = impl_->store.DurableWatermark();
      impl_->readiness = absl::UnavailableError("the publisher is stopping");
    }
  }
  absl::MutexLock lock(&impl_->join_mu);
  if (impl_->thread.joinable()) impl_->thread.join();
  impl_->watch_task.reset();
}

absl::Status EventPublisher::Readiness() const {
  {
    absl::MutexLock lock(&impl_->mu);
    if (!impl_->stopping) DAYBOOK_RETURN_IF_ERROR(impl_->fatal);
    DAYBOOK_RETURN_IF_ERROR(impl_->readiness);
  }
  return impl_->CheckAcknowledged();
}

EventPublisherStats EventPublisher::stats() const {
  EventPublisherStats stats;
  stats.events = impl_->Done(TopicKind::kEvents);
  stats.states = impl_->Done(TopicKind::kStates);
  stats.in_flight = impl_->deliveries->under_way();
  stats.published = impl_->deliveries->published();
  stats.durable = impl_->store.DurableWatermark();
  absl::MutexLock lock(&impl_->mu);
  stats.restarts = impl_->restarts;
  return stats;
}

}  // namespace daybook::bus
