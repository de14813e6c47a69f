#include "daybook/process/internal/process_runner.h"

#include <algorithm>
#include <optional>
#include <stop_token>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/refusals.h"
#include "daybook/process/internal/runner/list_news.h"
#include "daybook/process/internal/runner/runner_impl.h"
#include "daybook/process/internal/runner/took_effect.h"
#include "daybook/process/internal/runner/trace_of.h"
#include "daybook/process/internal/saga/saga_machine.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/runtime/internal/follow_ups.h"
#include "daybook/runtime/internal/noted_processes.h"
#include "daybook/runtime/internal/state_copies.h"

namespace daybook::process {

using internal::IsTransient;
using internal::RefusalOf;
using internal::TodoRow;
using internal::UuidOf;
using runtime::CommandOutcome;

namespace {

constexpr absl::Duration kArrivalTick = absl::Milliseconds(5);  // while it waits for events of other instances
constexpr int kRowsAtOnce = 4096;                               // of one list, before others have their turn
constexpr std::size_t kCommandsAtOnce = 64;                     // in one call of the partition
constexpr std::size_t kWaitingBytesMax = 64 * 1024 * 1024;      // of rows that wait; of more, only the keys are kept

// With --copies. A wrong kLocalInputs delays an input, but must not lose it.
constexpr absl::Duration kRemoteInputsPoll = absl::Milliseconds(20);
constexpr absl::Duration kUnexpectedInputsPoll = absl::Seconds(1);

// The router here knows the command. So it is another instance, of another release, that does not.
bool IsUnknownElsewhere(const absl::Status& status) {
  return ReasonOf(status) == "UNKNOWN_COMMAND_TYPE" || ReasonOf(status) == "UNREADABLE_COMMAND";
}

bool IsDeadline(const TodoRow& row) { return row.key.starts_with(internal::kDeadlines); }

bool MayOvertakeInputs(const TodoRow& row) { return IsDeadline(row) && !internal::FollowsEvents(row.value); }

bool WasRecordedBefore(const v1::ProcessInput& input, Timestamp time) {
  const absl::StatusOr<EventMetadata> metadata = codec::DecodeEnvelope(input.envelope());
  return metadata.ok() && metadata->recorded_at < time;
}

std::string ProcessOf(const TodoRow& row) {
  if (IsDeadline(row)) return internal::ReadDeadlineKey(row.key).process_key;
  return std::string(internal::ReadProcessKey(row.value));
}

}  // namespace

ProcessRunner::ProcessRunner(runtime::Partition& partition, const bus::CommandRouter& router,
                             projection::ProjectionRunner& models, ProcessRunnerOptions options)
    : partition_(partition), impl_(std::make_unique<Impl>(partition, router, models, options)) {}

ProcessRunner::~ProcessRunner() { Stop(); }

absl::Status ProcessRunner::CheckNotDeclared(std::string_view category) {
  const auto check = [stream = StreamId(category, kBeginning)](runtime::Partition& log) -> absl::Status {
    DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, log.store().Head(stream));
    if (head.revision == Revision()) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "the process manager ", ToAbsl(stream.category()),
        " began with the events after its first start, so it cannot begin with the first event of the log now"));
  };
  return impl_->CheckLogs(check);
}

absl::Status ProcessRunner::Impl::CheckLogs(const std::function<absl::Status(runtime::Partition&)>& check) {
  for (runtime::Partition* const log : partition.parts()) {
    const absl::Status checked = check(*log);
    // With --copies, the peers may be starting too. The check then precedes this instance's leadership.
    DAYBOOK_RETURN_IF_ERROR(absl::IsUnavailable(checked) ? log->AtEachTerm(check) : checked);
  }
  return absl::OkStatus();
}

absl::Status ProcessRunner::AddKind(std::string category, std::string todo, Calls calls, internal::StepCode code,
                                    Take take) {
  auto kind = std::make_unique<Impl::Kind>();
  DAYBOOK_ASSIGN_OR_RETURN(kind->model, impl_->models.Model(todo));
  const absl::Duration interval = code.has_local_inputs ? kUnexpectedInputsPoll : kRemoteInputsPoll;
  auto news = std::make_shared<internal::ListNews>(
      impl_->waker, std::make_unique<internal::TodoScopes>(category, partition_, interval));
  DAYBOOK_RETURN_IF_ERROR(impl_->models.Follow(todo, news));
  kind->todo = todo;
  kind->work.emplace(category, *kind->model, std::move(news), impl_->own, *impl_->options.clock, code);
  kind->progress = std::make_unique<internal::ProcessProgress>();
  // Only a request tells the operations of the process's aggregate.
  const auto probe =
      runtime::internal::CaptureRequest(partition_, [&] { take("probe", v1::ProcessAnswer(), {}, nullptr); });
  kind->ops = probe->ops;
  kind->inline_steps = internal::InlineSteps::New(
      {category, code, probe->ops, &partition_, static_cast<std::uint32_t>(partition_.parts().size()), &impl_->router,
       impl_->options.clock, &kind->copies},
      impl_->options.inline_share, upcasters_);
  kind->category = std::move(category);
  kind->calls = calls;
  kind->take = std::move(take);
  impl_->kinds.push_back(std::move(kind));
  return absl::OkStatus();
}

void ProcessRunner::CarryOut(std::string_view to, CallOptions options, CallHandler handler) {
  impl_->limiter.Add(to, options, std::move(handler));
  impl_->waker->Wake();
}

void ProcessRunner::WithholdCalls(Withholding is_withheld) {
  const absl::MutexLock lock(&impl_->withholding_mu);
  impl_->withholding = std::move(is_withheld);
}

void ProcessRunner::SendCommandsThrough(std::string_view category, CommandSender send) {
  Impl::Kind* const kind = impl_->Find(category);
  if (kind == nullptr) return;  // it is turned off
  kind->send = std::move(send);
  kind->inline_steps = nullptr;
}

void ProcessRunner::Start() {
  impl_->WarnOfMissingOutboxes();
  if (impl_->kinds.empty()) return;
  const absl::Status noted = partition_.AtEachTerm([names = Names()](runtime::Partition& log) {
    runtime::NoteProcesses(names, log);
    return absl::OkStatus();
  });
  DAYBOOK_CHECK(noted.ok(), "a note that fails is only logged");
  for (const auto& kind : impl_->kinds) {
    if (kind->inline_steps != nullptr) internal::InlineSteps::Start(kind->inline_steps, partition_);
  }
  impl_->thread = daybook::internal::StartThread(
      "process-runner", [impl = impl_.get()](const std::stop_token& stop) { impl->Run(stop); });
}

void ProcessRunner::BeginStop() {
  for (const auto& kind : impl_->kinds) {
    if (kind->inline_steps != nullptr) kind->inline_steps->Stop();
  }
  impl_->thread.request_stop();
  impl_->waker->Wake();
  if (impl_->thread.joinable()) impl_->thread.join();
  impl_->limiter.Stop();
}

void ProcessRunner::Stop() {
  BeginStop();
  absl::MutexLock lock(&impl_->mu);
  impl_->mu.Await(absl::Condition(+[](std::size_t* in_flight) { return *in_flight == 0; }, &impl_->in_flight));
}

absl::Duration ProcessRunner::Impl::Pause() const {
  const bool is_waiting = own.is_waiting() || std::any_of(kinds.begin(), kinds.end(),
                                                          [](const auto& kind) { return kind->work->is_waiting(); });
  return is_waiting ? std::min(kArrivalTick, options.tick) : options.tick;
}

void ProcessRunner::Impl::Run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    own.Look();
    clock_watch.Look(own);
    TakeResults();
    // They take turns at going first, because they may compete for the same destination.
    ++first_kind;
    for (std::size_t i = 0; i < kinds.size(); ++i) {
      const auto& kind = kinds[(first_kind + i) % kinds.size()];
      kind->progress->NoteRound();
      if (kind->work->Update()) Look(*kind);
      AdvanceLanes(*kind);
      if (!own.has_any()) BeginAnew(*kind);  // the new leader reports what fails
      if (kind->inline_steps != nullptr) kind->inline_steps->LiftBarriers(*kind->model, kind->work->StoredInFull());
    }
    limiter.EndLate(options.clock->Monotonic());
    batch.reset();
    waker->SleepAtMost(Pause());
  }
  is_ending = true;
  TakeResults();
  batch.reset();
  for (const auto& kind : kinds) FinishLanes(*kind);
}

void ProcessRunner::Impl::TakeResults() {
  std::vector<Result> done;
  {
    absl::MutexLock lock(&mu);
    done.swap(results);
  }
  for (Result& result : done) TakeResult(std::move(result));
}

void ProcessRunner::Impl::TakeResult(Result result) {
  if (result.target) --sending[*result.target];
  if (result.side == Side::kCalls) return TakeCallResult(std::move(result));
  Kind& kind = *result.kind;
  Turns& turns = kind.turns[static_cast<std::size_t>(result.side)];
  const auto turn = turns.find(result.turn);
  if (turn == turns.end()) return;
  if (result.status.ok() && result.answer) {
    auto& answer = std::get<v1::ProcessAnswer>(*result.answer);
    if (v1::TodoCommand todo;
        kind.outbox != nullptr && answer.has_refusal() && todo.ParseFromString(turn->second.row.value)) {
      internal::AddLetter(std::move(*todo.mutable_command()), kind.outbox->code.expected_refusals, answer);
    }
    return Give(kind, result.side, turn->first, turn->first, turn->second.row.key, *std::move(result.answer));
  }
  if (is_ending) return;
  if (result.is_undeliverable) return KeepCommand(kind, turn, result.status);
  if (!result.status.ok()) return Fail(kind, result.side, turn->first, turn->second, result.status);
  Continue(kind, result.side, turn);
}

void ProcessRunner::Impl::Continue(Kind& kind, Side side, Turns::iterator found) {
  Turn& turn = found->second;
  kind.held.Release(turn.held);
  turn.failures = 0;
  turn.is_logged = false;
  while (!turn.waiting.empty()) {
    TakeNext(turn);
    if (Begin(kind, side, found->first, turn) != Start::kGone) return;
  }
  kind.turns[static_cast<std::size_t>(side)].erase(found);
}

absl::Duration ProcessRunner::Impl::DelayAfter(std::uint32_t failures) const {
  return std::min(options.retry_delay_min * (1 << std::min(failures, 20U)), options.retry_delay_max);
}

void ProcessRunner::Impl::Fail(Kind& kind, Side side, const std::string& name, Turn& turn, const absl::Status& status) {
  turn.is_busy = false;
  kind.retries.emplace(options.clock->Monotonic() + DelayAfter(turn.failures), std::pair(side, name));
  ++turn.failures;
  turn.Recount();
  Hold(kind, turn.held, turn.row.key, {name, "", "", "", turn.failures, {}}, status);
  if (IsWorthLogging(status) && !std::exchange(turn.is_logged, true)) LogFailure(kind, name, status);
}

// The values of waiting rows have a limit of their own.
void ProcessRunner::Impl::Turn::Recount() {
  constexpr std::size_t kTurnBytes = 640;  // with its retry, and its record in HeldWork
  constexpr std::size_t kWaitingRowBytes = 128;
  memory.Resize(kTurnBytes + row.value.size() + waiting.size() * kWaitingRowBytes);
}

void ProcessRunner::Impl::QueueFirst(Turn& turn, TodoRow row) {
  waiting_bytes += row.value.size();
  turn.waiting.insert(std::find_if_not(turn.waiting.begin(), turn.waiting.end(), MayOvertakeInputs), std::move(row));
}

void ProcessRunner::Impl::TakeNext(Turn& turn) {
  turn.row = std::move(turn.waiting.front());
  turn.waiting.pop_front();
  waiting_bytes -= turn.row.value.size();
  turn.Recount();
}

void ProcessRunner::Impl::Retry(Kind& kind) {
  const absl::Duration now = options.clock->Monotonic();
  for (std::size_t due = kind.retries.size(); due > 0 && !IsFull() && kind.retries.begin()->first <= now; --due) {
    const auto [side, name] = std::move(kind.retries.extract(kind.retries.begin()).mapped());
    Turns& turns = kind.turns[static_cast<std::size_t>(side)];
    const auto turn = turns.find(name);
    if (turn == turns.end() || turn->second.is_busy) continue;
    if (!own.Has(kind.category, name)) {  // it is another instance's now
      kind.held.Release(turn->second.held);
      turns.erase(turn);
      continue;
    }
    // What fails does not keep a deadline from being reached.
    std::stable_partition(turn->second.waiting.begin(), turn->second.waiting.end(), MayOvertakeInputs);
    if (!turn->second.waiting.empty() && MayOvertakeInputs(turn->second.waiting.front())) {
      TodoRow failed = std::move(turn->second.row);
      TakeNext(turn->second);
      QueueFirst(turn->second, std::move(failed));
    }
    if (Begin(kind, side, turn->first, turn->second) == Start::kGone) Continue(kind, side, turn);
  }
}

void ProcessRunner::Impl::BeginAnew(Kind& kind) {
  kind.begun = kind.work->begun();
  kind.retries.clear();
  ForgetCalls(kind);
  ForgetKept(kind);
  for (Turns& turns : kind.turns) {
    for (auto turn = turns.begin(); turn != turns.end();) {
      for (const TodoRow& row : turn->second.waiting) waiting_bytes -= row.value.size();
      turn->second.waiting.clear();
      const auto next = std::next(turn);
      if (!turn->second.is_busy) {
        kind.held.Release(turn->second.held);
        turns.erase(turn);
      }
      turn = next;
    }
  }
}

void ProcessRunner::Impl::Look(Kind& kind) {
  if (kind.begun != kind.work->begun()) BeginAnew(kind);
  CancelCalls(kind);
  SkipRequestedBackoffs(kind);
  Retry(kind);
  Revisit(kind);
  const Timestamp now = DeadlineTime(kind);
  WorkQueue& work = *kind.work;
  const internal::Backlog& takes = kind.backlogs[static_cast<std::size_t>(Side::kTakes)];
  const internal::Backlog& sends = kind.backlogs[static_cast<std::size_t>(Side::kSends)];
  OfferAll(kind, Side::kTakes, [&] { return takes.HasReserve() ? work.NextDeadline(now) : std::nullopt; });
  OfferAll(kind, Side::kSends, [&] { return CheckRoom(kind, sends, "commands") ? work.NextCommand() : std::nullopt; });
  OfferAll(kind, Side::kTakes, [&] { return CheckRoom(kind, takes, "inputs") ? work.NextInput() : std::nullopt; });
  OfferCalls(kind);
}

bool ProcessRunner::Impl::CheckRoom(Kind& kind, const internal::Backlog& backlog, std::string_view queue) {
  if (backlog.HasRoom()) return true;
  if (!kind.report.IsLogLimited(absl::StrCat("backlog/", ToAbsl(queue)))) {
    Log(LogLevel::kError,
        "pending work has filled its memory, so newer work waits on disk until some has ended. Repair what fails, or "
        "give the service more memory",
        {{"process", kind.category}, {"queue", std::string(queue)}});
  }
  return false;
}

template <class Next>
void ProcessRunner::Impl::OfferAll(Kind& kind, Side side, Next next) {
  for (int rows = 0; !IsFull(); ++rows) {
    if (rows == kRowsAtOnce) return waker->Wake();
    std::optional<TodoRow> row = next();
    if (!row) return;
    std::string process = ProcessOf(*row);
    Offer(kind, side, std::move(process), *std::move(row));
  }
}

void ProcessRunner::Impl::Offer(Kind& kind, Side side, std::string name, TodoRow row) {
  const auto index = static_cast<std::size_t>(side);
  const auto [found, is_free] = kind.turns[index].try_emplace(std::move(name), kind.backlogs[index]);
  Turn& turn = found->second;
  if (is_free) {
    turn.row = std::move(row);
    Begin(kind, side, found->first, turn);
  } else if (turn.row.key == row.key) {
    return;  // it is given again
  } else if (kind.outbox == nullptr && MayOvertakeInputs(row) && !row.key.ends_with(internal::kSagaTimeout)) {
    QueueFirst(turn, std::move(row));  // an outbox has no inputs to overtake
  } else {
    const bool fits = waiting_bytes + row.value.size() <= daybook::internal::FitCache(kWaitingBytesMax);
    if (!fits && !IsDeadline(row)) std::string().swap(row.value);
    waiting_bytes += row.value.size();
    turn.waiting.push_back(std::move(row));
  }
  turn.Recount();
}

ProcessRunner::Impl::Start ProcessRunner::Impl::Begin(Kind& kind, Side side, const std::string& name, Turn& turn) {
  if (side == Side::kTakes && kind.outbox != nullptr && HoldsTimers(kind, name)) {
    turn.is_busy = false;
    kind.paused.insert(name);
    return Start::kLater;
  }
  const bool is_in_list = side == Side::kSends || turn.row.key.starts_with(internal::kInputs);
  if (is_in_list && turn.row.value.empty()) {
    const Start read = Read(kind, side, name, turn);
    if (read != Start::kDone) return read;
  }
  turn.is_busy = true;
  if (side == Side::kSends) {
    SendCommand(kind, name, turn);
  } else {
    GiveRow(kind, name, turn);
  }
  return Start::kDone;
}

// Reads a value that was not kept.
ProcessRunner::Impl::Start ProcessRunner::Impl::Read(Kind& kind, Side side, const std::string& name, Turn& turn) {
  const absl::StatusOr<WorkQueue::Reading> read = kind.work->Read(turn.row);
  if (read.ok() && *read == WorkQueue::Reading::kFound) return Start::kDone;
  if (read.ok() && *read == WorkQueue::Reading::kGone) return Start::kGone;
  if (read.ok()) {
    turn.is_busy = false;
    kind.retries.emplace(absl::ZeroDuration(), std::pair(side, name));
  } else {
    Fail(kind, side, name, turn, read.status());
  }
  return Start::kLater;
}

void ProcessRunner::Impl::GiveRow(Kind& kind, const std::string& name, const Turn& turn) {
  if (IsDeadline(turn.row)) {
    const internal::DeadlineKey deadline = internal::ReadDeadlineKey(turn.row.key);
    kind.report.NoteDeadline(kind.category, name, deadline.name);
    v1::ProcessDeadline reached;
    reached.set_name(deadline.name);
    reached.set_due_us(deadline.due_us);
    return Give(kind, Side::kTakes, name, name, turn.row.key, std::move(reached));
  }
  v1::TodoInput todo;
  todo.ParseFromString(turn.row.value);
  v1::ProcessInput& input = *todo.mutable_input();
  input.set_is_backlog(own.MayBeDone(Unpack(input.position())) && WasRecordedBefore(input, started_at));
  Give(kind, Side::kTakes, name, name, turn.row.key, std::move(input));
}

void ProcessRunner::Impl::Give(Kind& kind, Side side, const std::string& name, const std::string& process_key,
                               std::string_view row, Input input) {
  // It has no id: the process knows itself what it has taken.
  runtime::CommandOptions command;
  command.actor = kind.category;
  command.fingerprint = kind.category;
  command.traceparent = internal::TraceOf(row, partition);
  std::visit([this](auto& message) { message.set_wall_us(options.clock->Now().micros()); }, input);
  Launch();
  kind.take(process_key, std::move(input), std::move(command),
            [this, &kind, side, name = name](const absl::StatusOr<CommandOutcome>& outcome) mutable {
              Finish({&kind, side, std::move(name), outcome.status(), std::nullopt});
            });
}

void ProcessRunner::Impl::Launch() {
  if (!batch || ++batched > kCommandsAtOnce) {
    batch.reset();
    batch.emplace(partition);
    batched = 1;
  }
  absl::MutexLock lock(&mu);
  ++in_flight;
}

absl::Status ProcessRunner::Impl::ReserveTarget(const StreamId& stream, Result& result) {
  const absl::StatusOr<PartitionId> target = partition.PartitionOf(stream);
  if (!target.ok()) return absl::OkStatus();  // the command fails by itself
  if (sending[*target] >= options.in_flight_max) DAYBOOK_RETURN_IF_ERROR(own.missing().Check(*target));
  ++sending[*target];
  result.target = *target;
  return absl::OkStatus();
}

// Commands that wait for a missing partition have their own limit, so that they do not block other work.
bool ProcessRunner::Impl::IsFull() const {
  std::size_t waiting = 0;
  for (const PartitionId missing : own.missing().partitions()) {
    if (const auto found = sending.find(missing); found != sending.end()) waiting += found->second;
  }
  absl::MutexLock lock(&mu);
  return in_flight - std::min(in_flight, waiting) >= options.in_flight_max;
}

void ProcessRunner::Impl::Return(Result result) {
  {
    absl::MutexLock lock(&mu);
    results.push_back(std::move(result));
  }
  waker->Wake();
}

void ProcessRunner::Impl::Finish(Result result) {
  const std::shared_ptr<daybook::internal::Waker> sleeper = waker;
  {
    absl::MutexLock lock(&mu);
    results.push_back(std::move(result));
    --in_flight;  // Stop waits for it: then this object may be gone
  }
  sleeper->Wake();
}

void ProcessRunner::Impl::SendCommand(Kind& kind, const std::string& name, const Turn& turn) {
  v1::TodoCommand todo;
  todo.ParseFromString(turn.row.value);
  v1::SentCommand& sent = *todo.mutable_command();
  bus::BusCommand command;
  command.id = CommandId(UuidOf(sent.id()));
  command.stream = internal::StreamOf(sent);
  command.type = std::move(*sent.mutable_type());
  command.payload = std::move(*sent.mutable_payload());
  runtime::CommandOptions how;
  how.id = command.id;
  how.actor = kind.category;
  how.correlation_id = std::move(*sent.mutable_correlation_id());
  how.causation_id = std::move(*sent.mutable_causation_id());
  how.traceparent = internal::TraceOf(turn.row.key, partition);
  v1::ProcessAnswer answer;
  answer.set_command_id(std::move(*sent.mutable_id()));
  Result result{&kind, Side::kSends, name, absl::OkStatus(), std::nullopt};
  if (!command.stream.IsValid()) {
    kind.report.NoteBadKey(StreamId(kind.category, name), command.type);
    *answer.mutable_refusal() = internal::BadKeyRefusal(command.type);
    result.answer = std::move(answer);
    return Return(std::move(result));
  }
  const absl::StatusOr<bool> took_effect =
      internal::TookEffect(command, internal::ReadPlace(turn.row.key), own, partition, options.clock->Now());
  if (!took_effect.ok() || *took_effect) {
    result.status = took_effect.status();
    if (took_effect.ok()) result.answer = std::move(answer);
    return Return(std::move(result));
  }
  result.status = ReserveTarget(command.stream, result);
  if (!result.status.ok()) return Return(std::move(result));
  Launch();
  runtime::OutcomeHandler done = [this, result, answer](const absl::StatusOr<CommandOutcome>& outcome) mutable {
    if (!outcome.ok() && (IsTransient(outcome.status()) || IsUnknownElsewhere(outcome.status()))) {
      result.status = outcome.status();
      result.is_undeliverable = IsUnknownElsewhere(outcome.status());
      return Finish(std::move(result));
    }
    if (!outcome.ok()) *answer.mutable_refusal() = RefusalOf(outcome.status());
    if (outcome.ok() && outcome->rejection) *answer.mutable_refusal() = RefusalOf(*outcome->rejection);
    result.answer = std::move(answer);
    Finish(std::move(result));
  };
  const absl::Status taken = kind.send
                                 ? kind.send(StreamId(kind.category, name), command, std::move(how), std::move(done))
                                 : router.Execute(command, std::move(how), std::move(done));
  if (taken.ok()) return;
  if (!kind.kept.contains(turn.row.key)) {
    kind.report.NoteMisroutedCommand(StreamId(kind.category, name), command.stream.category(), command.type);
  }
  // A process can react to its own mistake, but an earlier program's command may have been right.
  result.is_undeliverable = kind.outbox != nullptr || own.MayBeDone(internal::ReadPlace(turn.row.key));
  if (result.is_undeliverable) {
    result.status = taken;
  } else {
    *answer.mutable_refusal() = RefusalOf(taken);
    result.answer = std::move(answer);
  }
  Finish(std::move(result));
}

}  // namespace daybook::process
