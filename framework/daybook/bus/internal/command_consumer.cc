#include "daybook/bus/internal/command_consumer.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/answered_offsets.h"
#include "daybook/bus/internal/command_positions.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/dead_letter_sender.h"
#include "daybook/bus/internal/direct_capture.h"
#include "daybook/bus/internal/offset_gaps.h"

namespace daybook::bus {
namespace {

using internal::AnsweredOffsets;

constexpr absl::Duration kPatience = absl::Milliseconds(100);      // how soon the end is noticed
constexpr absl::Duration kQueueFullDelay = absl::Milliseconds(5);  // it is the only one that waits, and in order
constexpr absl::Duration kStoreInterval = absl::Seconds(1);        // for positions that moved without a command

// Connect's names of where a record failed.
constexpr std::string_view kUndecodable = "VALUE_CONVERTER";
constexpr std::string_view kNotCarriedOut = "TASK_PUT";

// A record with the memory behind it, and where its answer is kept.
struct Place {
  std::shared_ptr<const RecordBatch> batch;
  std::size_t index = 0;
  std::shared_ptr<AnsweredOffsets> offsets;
  std::optional<Timestamp> source_time;
  internal::CommandPositions::Inputs all_offsets = {};  // if its log is unknown: these wait for its dead letter too

  const Record& record() const { return batch->records()[index]; }
};

// Why a partition executes no more commands in a term.
struct TermFailure {
  std::uint64_t term = 0;
  absl::Status status;
};

runtime::CommandOptions OptionsOf(const BusCommand& command, const Place& place) {
  runtime::CommandOptions options;
  options.id = command.id;
  options.actor = command.actor;
  options.correlation_id = command.correlation_id;
  options.causation_id = command.causation_id;
  options.traceparent = command.traceparent;
  options.source_time = command.source_time;
  options.source_change = command.source_change;
  options.input = runtime::CommandInput{place.offsets, static_cast<std::uint64_t>(place.record().offset.value())};
  options.passed_on = runtime::PassedOn::kToDecide;  // forwarding or retrying it could reorder commands
  return options;
}

// The way through the topic as a step of the command's trace. Returns what names the trace from now on.
std::string TraceArrival(const std::string& traceparent, const Record& record) {
  std::optional<Span> span =
      NextSpan(traceparent, SpanKind::kConsumer, absl::StrCat("receive ", ToAbsl(record.topic)), record.timestamp);
  if (!span) return traceparent;
  std::string next = span->context;
  span->attributes = {{"messaging.destination.name", std::string(record.topic)},
                      {"messaging.kafka.offset", record.offset.value()}};
  EndSpan(*std::move(span));
  return next;
}

}  // namespace

struct CommandConsumer::Impl {
  Impl(CommandConsumerOptions given, Bus& bus, runtime::Partition& partition, const CommandRouter& router)
      : options(std::move(given)),
        bus(bus),
        partition(partition),
        router(router),
        logs(partition.parts()),
        failures(logs.size()),
        letters({.name = options.name,
                 .topics = options.topics,
                 .backoff = {options.retry_delay_min, options.retry_delay_max},
                 .infix = options.dead_letter_infix},
                bus) {}

  // The reader's thread.
  void Read();
  absl::Status ReadFromStoredPositions();
  std::vector<std::uint64_t> LedTerms();
  absl::Status LoadPositions(Consumer& consumer);
  absl::Status ForgetPositions(Consumer& consumer);
  absl::Status Take(Consumer& consumer);
  void Execute(Place place);
  // Hands the command over; a full queue is for the caller to wait for.
  std::optional<absl::Duration> TryExecute(const BusCommand& command, const Place& place);
  std::size_t WaitForRoom();
  void WaitUntilAnswered();
  void StoreMovedPositions();
  void StoreGaps();
  void StoreInputs(const internal::CommandPositions::Inputs& inputs);
  void NoteLag(const Consumer& consumer);
  void Wait(absl::Duration delay);

  // The partition's threads, or the reader's.
  void OnOutcome(const Place& place, absl::StatusOr<runtime::CommandOutcome> outcome);
  void OnError(const Place& place, const absl::Status& error);
  void FailTerm(const AnsweredOffsets& input, const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
  void SetAside(const Place& place, std::string_view stage, const absl::Status& why);

  // The thread of dead letters.
  void OnLetterDurable(const Place& place);

  absl::Status MayRead() const { return options.may_read ? options.may_read() : absl::OkStatus(); }

  // Constant after construction.
  const CommandConsumerOptions options;
  Bus& bus;
  runtime::Partition& partition;
  const CommandRouter& router;
  const std::vector<runtime::Partition*> logs;

  // The reader's thread only.
  std::optional<internal::CommandPositions> positions;
  std::optional<internal::OffsetGaps> gaps;
  absl::Duration gaps_stored_at;  // monotonic
  internal::DirectCapture direct_capture;
  absl::Duration stored_at;                   // monotonic
  std::optional<std::uint64_t> catch_up_end;  // the ends of the topics when they were first reached
  bool only_watches = false;                  // may_read has refused for good
  bool has_forgotten = false;

  mutable absl::Mutex mu;
  bool stopping ABSL_GUARDED_BY(mu) = false;
  std::size_t awaiting ABSL_GUARDED_BY(mu) = 0;                  // answers of the partition
  std::size_t setting_aside ABSL_GUARDED_BY(mu) = 0;             // letters that are not durable yet
  std::optional<absl::Duration> queue_full ABSL_GUARDED_BY(mu);  // said by the answer to the command being handed over
  absl::Status assignment ABSL_GUARDED_BY(mu) = absl::UnavailableError("the command consumer is starting");
  std::thread::id reader_id ABSL_GUARDED_BY(mu);
  std::vector<TermFailure> failures ABSL_GUARDED_BY(mu);  // by log
  bool must_reload ABSL_GUARDED_BY(mu) = false;           // a term has failed since the positions were loaded
  absl::Status connection ABSL_GUARDED_BY(mu);
  CommandConsumerStats counts ABSL_GUARDED_BY(mu);

  internal::DeadLetterSender letters;
  absl::Mutex join_mu;
  std::jthread reader ABSL_GUARDED_BY(join_mu);
};

// ---- The reader's thread ----

void CommandConsumer::Impl::Read() {
  daybook::internal::Backoff backoff(options.retry_delay_min, options.retry_delay_max);
  while (true) {
    absl::Status allowed = MayRead();
    only_watches = only_watches || absl::IsFailedPrecondition(allowed);
    if (only_watches) allowed = absl::OkStatus();
    if (!allowed.ok()) Wait(options.retry_delay_min);
    const absl::Status failed = allowed.ok() ? ReadFromStoredPositions() : allowed;
    {
      absl::MutexLock lock(&mu);
      if (stopping) break;
      if (!allowed.ok() || failed.ok()) continue;
      if (assignment.ok()) backoff.Reset();
      assignment = failed;
      ++counts.retries;
    }
    const absl::Duration delay = backoff.Next();
    Log(absl::IsUnavailable(failed) ? LogLevel::kWarning : LogLevel::kError, "commands cannot be read",
        {{"consumer", options.name}, {"error", failed.ToString()}, {"retry_in_ms", absl::ToInt64Milliseconds(delay)}});
    Wait(delay);
  }
}

// Returns the term in which this instance executes the commands of each log, or 0 if it only measures the lag.
std::vector<std::uint64_t> CommandConsumer::Impl::LedTerms() {
  std::vector<std::uint64_t> terms;
  for (const runtime::Partition* const log : logs) terms.push_back(only_watches ? 0 : log->term());
  absl::MutexLock lock(&mu);
  for (std::size_t i = 0; i < terms.size(); ++i) {
    if (failures[i].term == terms[i]) terms[i] = 0;
  }
  return terms;
}

// Reads until an error occurs. Returns OK if it is stopped, if reading is suspended, or if a term begins or ends.
absl::Status CommandConsumer::Impl::ReadFromStoredPositions() {
  WaitUntilAnswered();
  StoreMovedPositions();  // otherwise the latest dead letters would be sent again
  WaitUntilAnswered();
  {
    absl::MutexLock lock(&mu);
    if (stopping) return absl::OkStatus();
    reader_id = std::this_thread::get_id();
    must_reload = false;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer,
                           bus.NewConsumer({.name = options.name,
                                            .isolation = options.isolation,
                                            .fetch_wait_max = absl::Milliseconds(20),
                                            .queue_bytes_max = options.queue_bytes_max,
                                            .on_refusal = OnRefusal::kRetry}));
  const std::vector<std::uint64_t> terms = LedTerms();  // first, so that the positions are not older than the terms
  positions.emplace(logs, terms);
  catch_up_end.reset();
  DAYBOOK_ASSIGN_OR_RETURN(direct_capture, internal::DirectCapture::Read(logs.front()->store()));
  DAYBOOK_RETURN_IF_ERROR(LoadPositions(*consumer));
  if (!has_forgotten) DAYBOOK_RETURN_IF_ERROR(ForgetPositions(*consumer));
  has_forgotten = has_forgotten || (!options.log_is_shared && std::count(terms.begin(), terms.end(), 0U) == 0);
  std::vector<bus::Start> starts = positions->Begin();
  gaps.emplace(logs, terms, starts);
  DAYBOOK_RETURN_IF_ERROR(consumer->AssignTopics(options.topics, starts, options.assign_timeout));
  {
    absl::MutexLock lock(&mu);
    assignment = absl::OkStatus();
  }
  while ((only_watches || MayRead().ok()) && LedTerms() == terms) {
    DAYBOOK_RETURN_IF_ERROR(Take(*consumer));
    absl::MutexLock lock(&mu);
    connection = consumer->health();
    if (stopping || must_reload) break;
  }
  return absl::OkStatus();
}

absl::Status CommandConsumer::Impl::LoadPositions(Consumer& consumer) {
  for (const std::string& topic : options.topics) {
    const absl::StatusOr<std::int32_t> count = consumer.PartitionCount(topic, options.assign_timeout);
    if (!count.ok() && !absl::IsNotFound(count.status())) return count.status();
    DAYBOOK_RETURN_IF_ERROR(positions->Load(topic, count.value_or(0)));
  }
  return absl::OkStatus();
}

// Resets the positions in the topics of `forget_positions`, and waits until that is durable.
absl::Status CommandConsumer::Impl::ForgetPositions(Consumer& consumer) {
  const auto is_forgotten = [&](const bus::Start& start) -> absl::StatusOr<bool> {
    const std::string& topic = start.partition.topic;
    if (std::count(options.forget_positions.begin(), options.forget_positions.end(), topic) == 0) return false;
    if (options.log_is_shared) {
      const absl::Status matches = consumer.AssignTopics({topic}, {&start, 1}, options.assign_timeout);
      if (matches.ok()) return false;
      if (!absl::IsFailedPrecondition(matches)) return matches;
    }
    Log(LogLevel::kWarning, "resetting a stored position because of --forget_positions",
        {{"partition", start.partition.ToString()}, {"was", start.next.value()}});
    return true;
  };
  DAYBOOK_ASSIGN_OR_RETURN(const auto forgotten, positions->Reset(is_forgotten));
  struct Answers {
    absl::Mutex mu;
    absl::Status failed ABSL_GUARDED_BY(mu);
  };
  const auto answers = std::make_shared<Answers>();  // they come later than this returns, if it must end
  for (const std::shared_ptr<AnsweredOffsets>& input : forgotten) {
    {
      absl::MutexLock lock(&mu);
      ++awaiting;
    }
    logs[input->partition().value()]->StoreInput(input, [this, answers](const auto& stored_now) {
      {
        absl::MutexLock lock(&answers->mu);
        answers->failed.Update(stored_now.status());
      }
      absl::MutexLock lock(&mu);
      --awaiting;
    });
  }
  WaitUntilAnswered();
  {
    absl::MutexLock lock(&mu);
    if (stopping) return absl::CancelledError("the command consumer is stopping");
  }
  absl::MutexLock lock(&answers->mu);
  return answers->failed;
}

absl::Status CommandConsumer::Impl::Take(Consumer& consumer) {
  const std::size_t room = WaitForRoom();
  if (room == 0) return absl::OkStatus();
  PollOptions poll;
  poll.records_max = std::min<std::size_t>(room, 1000);
  poll.timeout = kPatience;
  DAYBOOK_ASSIGN_OR_RETURN(RecordBatch polled, consumer.Poll(poll));
  const auto batch = std::make_shared<const RecordBatch>(std::move(polled));
  const std::vector<PartitionProgress> progress = consumer.Progress();
  DAYBOOK_RETURN_IF_ERROR(positions->Verify(*batch, progress));
  gaps->Observe(*batch, progress);
  for (std::size_t i = 0; i < batch->size(); ++i) {
    Execute({.batch = batch, .index = i, .offsets = nullptr, .source_time = std::nullopt});
    absl::MutexLock lock(&mu);
    if (stopping || must_reload) return absl::OkStatus();  // the rest is read again
  }
  positions->Pass(*batch);
  // With several logs, every record moves every position, and storing each at once would multiply the commits.
  if (logs.size() == 1 ? batch->empty() : MonotonicNow() - stored_at >= kStoreInterval) StoreMovedPositions();
  if (MonotonicNow() - gaps_stored_at >= kStoreInterval) StoreGaps();
  NoteLag(consumer);
  return absl::OkStatus();
}

void CommandConsumer::Impl::Execute(Place place) {
  absl::StatusOr<BusCommand> command = options.decode(place.record());
  absl::StatusOr<PartitionId> log = PartitionId(0);
  const bool is_known = command.ok() && router.HasCategory(command->stream.category());
  if (logs.size() > 1 && is_known) log = partition.PartitionOf(command->stream);
  if (is_known && log.ok()) {
    place.offsets = positions->Take(place.record(), *log);
  } else {
    place.all_offsets = positions->TakeInAll(place.record());
    if (!place.all_offsets.empty()) place.offsets = place.all_offsets.front();
  }
  if (place.offsets == nullptr) return;
  {
    absl::MutexLock lock(&mu);
    ++counts.commands;
  }
  if (!command.ok()) return SetAside(place, kUndecodable, command.status());
  if (!log.ok()) return SetAside(place, kNotCarriedOut, log.status());
  if (const absl::Status stale = direct_capture.Check(*command, place.record()); !stale.ok()) {
    Log(LogLevel::kError, "commands are not executed", {{"consumer", options.name}, {"error", stale.ToString()}});
    absl::MutexLock lock(&mu);
    return FailTerm(*place.offsets, stale);
  }
  if (IsTracing()) command->traceparent = TraceArrival(command->traceparent, place.record());
  place.source_time = command->source_time;
  while (const std::optional<absl::Duration> delay = TryExecute(*command, place)) {
    Wait(*delay);
    absl::MutexLock lock(&mu);
    if (stopping || must_reload) return;  // not answered, so read again by the next one
    ++counts.retries;
  }
}

std::optional<absl::Duration> CommandConsumer::Impl::TryExecute(const BusCommand& command, const Place& place) {
  {
    absl::MutexLock lock(&mu);
    ++awaiting;
    queue_full.reset();
  }
  const absl::Status taken = router.Execute(
      command, OptionsOf(command, place),
      [this, place](absl::StatusOr<runtime::CommandOutcome> outcome) { OnOutcome(place, std::move(outcome)); });
  if (!taken.ok()) {
    SetAside(place, kUndecodable, taken);
    absl::MutexLock lock(&mu);
    --awaiting;
    return std::nullopt;
  }
  absl::MutexLock lock(&mu);
  return std::exchange(queue_full, std::nullopt);
}

// How many more may be read now; 0 after a while, or at the end.
std::size_t CommandConsumer::Impl::WaitForRoom() {
  absl::MutexLock lock(&mu);
  const auto has_room = [this] {
    mu.AssertReaderHeld();
    return stopping || awaiting + setting_aside < options.in_flight_max;
  };
  mu.AwaitWithTimeout(absl::Condition(&has_room), kPatience);
  const std::size_t in_flight = awaiting + setting_aside;
  return stopping || must_reload || in_flight >= options.in_flight_max ? 0 : options.in_flight_max - in_flight;
}

void CommandConsumer::Impl::WaitUntilAnswered() {
  absl::MutexLock lock(&mu);
  const auto answered = [this] {
    mu.AssertReaderHeld();
    return stopping || awaiting + setting_aside == 0;
  };
  mu.Await(absl::Condition(&answered));
}

void CommandConsumer::Impl::StoreMovedPositions() {
  if (!positions) return;
  stored_at = MonotonicNow();
  StoreInputs(positions->Moved());
}

void CommandConsumer::Impl::StoreGaps() {
  gaps_stored_at = MonotonicNow();
  if (gaps) StoreInputs(gaps->Unstored());
}

void CommandConsumer::Impl::StoreInputs(const internal::CommandPositions::Inputs& inputs) {
  for (const std::shared_ptr<AnsweredOffsets>& input : inputs) {
    {
      absl::MutexLock lock(&mu);
      ++awaiting;
    }
    // An error is the partition's, which the next command meets too; a full queue, the next time's.
    logs[input->partition().value()]->StoreInput(input, [this](const absl::StatusOr<runtime::CommandOutcome>&) {
      absl::MutexLock lock(&mu);
      --awaiting;
    });
  }
}

void CommandConsumer::Impl::NoteLag(const Consumer& consumer) {
  const bool is_read = consumer.CaughtUp();
  const internal::CommandPositions::Backlog backlog = positions->Measure(consumer.Progress());
  if (is_read && !catch_up_end) catch_up_end = backlog.end - backlog.unread;
  absl::MutexLock lock(&mu);
  counts.lag_records = backlog.unread + backlog.watched;
  counts.offsets_reached = backlog.reached;
  counts.offsets_end = backlog.end;
  if (options.log_is_shared) counts.awaited = backlog.awaited;
  counts.has_caught_up = counts.has_caught_up || (catch_up_end && backlog.reached >= *catch_up_end);
}

void CommandConsumer::Impl::Wait(absl::Duration delay) {
  absl::MutexLock lock(&mu);
  mu.AwaitWithTimeout(absl::Condition(&stopping), delay);
}

// ---- The partition's threads ----

void CommandConsumer::Impl::OnOutcome(const Place& place, absl::StatusOr<runtime::CommandOutcome> outcome) {
  if (!outcome.ok()) OnError(place, outcome.status());
  if (outcome.ok() && options.on_answered) {
    AnsweredCommand answered;
    answered.topic = place.record().topic;
    answered.record = &place.record();
    answered.result = outcome->result;
    answered.duplicate = outcome->duplicate;
    const absl::Time now = ToAbslTime(options.clock->Now());
    answered.since_sent = now - ToAbslTime(place.record().timestamp);
    if (place.source_time.has_value()) answered.since_source = now - ToAbslTime(*place.source_time);
    options.on_answered(answered);
  }
  absl::MutexLock lock(&mu);
  --awaiting;
  if (outcome.ok()) {
    ++counts.answered;
    if (outcome->duplicate) ++counts.duplicates;
  }
}

// Only an error of the command itself makes it a dead letter. A partition that refuses commands does so at once, on the
// reader's thread, and with any code. Testing the thread covers every kind of partition, so none must mark its errors.
void CommandConsumer::Impl::OnError(const Place& place, const absl::Status& error) {
  {
    absl::MutexLock lock(&mu);
    const bool is_refused = std::this_thread::get_id() == reader_id && !absl::IsInvalidArgument(error);
    if (is_refused && absl::IsResourceExhausted(error)) {
      queue_full = kQueueFullDelay;
      return;
    }
    if (is_refused || absl::IsUnavailable(error) || absl::IsResourceExhausted(error)) {
      return FailTerm(*place.offsets, error);
    }
  }
  SetAside(place, kNotCarriedOut, error);
}

void CommandConsumer::Impl::FailTerm(const AnsweredOffsets& input, const absl::Status& why) {
  TermFailure& failure = failures[input.partition().value()];
  if (failure.term != input.term()) failure = {input.term(), why};
  must_reload = true;
}

void CommandConsumer::Impl::SetAside(const Place& place, std::string_view stage, const absl::Status& why) {
  if (daybook::internal::SeededBug("dead_letter_not_awaited")) [[unlikely]]
    place.offsets->Answered(place.record().offset);
  Log(LogLevel::kWarning, "dead-lettering a command",
      {{"topic", std::string(place.record().topic)},
       {"partition", std::int64_t{place.record().partition.value()}},
       {"offset", place.record().offset.value()},
       {"code", std::string(ToStd(absl::StatusCodeToString(why.code())))},
       {"reason", ReasonOf(why)},
       {"trace_id", TraceIdOf(cloudevents::FindHeader(place.record().headers, "traceparent").value_or(""))}});
  {
    absl::MutexLock lock(&mu);
    ++setting_aside;
  }
  letters.Send({place.batch, &place.record()}, stage, why, [this, place] { OnLetterDurable(place); });
}

// Only now may the stored position pass the command.
void CommandConsumer::Impl::OnLetterDurable(const Place& place) {
  place.offsets->Answered(place.record().offset);
  for (const auto& offsets : place.all_offsets) offsets->Answered(place.record().offset);
  absl::MutexLock lock(&mu);
  ++counts.dead_letters;
  --setting_aside;
}

// ---- Callers' threads ----

CommandConsumer::CommandConsumer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

CommandConsumer::~CommandConsumer() { Stop(absl::ZeroDuration()); }

absl::StatusOr<std::unique_ptr<CommandConsumer>> CommandConsumer::Start(CommandConsumerOptions options, Bus& bus,
                                                                        runtime::Partition& partition,
                                                                        const CommandRouter& router) {
  if (options.topics.empty()) return absl::InvalidArgumentError("CommandConsumerOptions: no topics");
  if (options.in_flight_max == 0) return absl::InvalidArgumentError("CommandConsumerOptions: in_flight_max is 0");
  std::vector<std::string> topics = options.topics;
  std::sort(topics.begin(), topics.end());
  if (std::adjacent_find(topics.begin(), topics.end()) != topics.end()) {
    return absl::InvalidArgumentError("CommandConsumerOptions: a topic is given twice");
  }
  for (const std::string& topic : options.forget_positions) {
    if (std::binary_search(topics.begin(), topics.end(), topic)) continue;
    return absl::InvalidArgumentError(absl::StrCat(topic, ", whose positions are to be reset, is not consumed here"));
  }
  auto impl = std::make_unique<Impl>(std::move(options), bus, partition, router);
  {
    absl::MutexLock lock(&impl->join_mu);
    impl->reader = daybook::internal::StartThread("command-reader", [raw = impl.get()] { raw->Read(); });
  }
  return std::unique_ptr<CommandConsumer>(new CommandConsumer(std::move(impl)));
}

void CommandConsumer::Stop(absl::Duration grace) {
  Impl& impl = *impl_;
  absl::MutexLock join(&impl.join_mu);
  if (!impl.reader.joinable()) return;
  {
    absl::MutexLock lock(&impl.mu);
    impl.stopping = true;
  }
  impl.reader.join();
  {
    absl::MutexLock lock(&impl.mu);
    const auto aside = [&impl] {
      impl.mu.AssertReaderHeld();
      return impl.awaiting + impl.setting_aside == 0;
    };
    impl.mu.AwaitWithTimeout(absl::Condition(&aside), grace);
  }
  impl.letters.Stop();
  impl.StoreMovedPositions();
  impl.StoreGaps();
  absl::MutexLock lock(&impl.mu);
  const auto answered = [&impl] {
    impl.mu.AssertReaderHeld();
    return impl.awaiting == 0;
  };
  impl.mu.Await(absl::Condition(&answered));
}

absl::Status CommandConsumer::Readiness() const {
  const absl::Status allowed = impl_->MayRead();
  std::vector<std::uint64_t> terms;
  for (const runtime::Partition* const log : impl_->logs) terms.push_back(log->term());
  absl::MutexLock lock(&impl_->mu);
  if (impl_->stopping) return absl::UnavailableError("the command consumer is stopping");
  DAYBOOK_RETURN_IF_ERROR(allowed);
  for (std::size_t i = 0; i < terms.size(); ++i) {
    if (impl_->failures[i].term == terms[i]) DAYBOOK_RETURN_IF_ERROR(impl_->failures[i].status);
  }
  DAYBOOK_RETURN_IF_ERROR(impl_->assignment);
  DAYBOOK_RETURN_IF_ERROR(impl_->letters.state().health);
  DAYBOOK_RETURN_IF_ERROR(impl_->connection);
  const CommandConsumerStats counts = impl_->counts;
  if (counts.has_caught_up) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("has not read the commands to their end yet: ", counts.lag_records,
                                             " are left", counts.awaited ? counts.awaited->Explain() : ""));
}

CommandConsumerStats CommandConsumer::stats() const {
  absl::MutexLock lock(&impl_->mu);
  CommandConsumerStats stats = impl_->counts;
  stats.retries += impl_->letters.state().retries;
  stats.in_flight = impl_->awaiting + impl_->setting_aside;
  stats.dead_letters_waiting = impl_->setting_aside;
  stats.offsets_reached -= std::min(stats.offsets_reached, stats.in_flight);
  return stats;
}

}  // namespace daybook::bus
