#include "daybook/runtime/internal/committer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/runtime/internal/answer.h"
#include "daybook/runtime/internal/find_outcome.h"

namespace daybook::runtime::internal {
namespace {

using daybook::internal::SeededBug;

// Small enough that the writer never waits long for a command that is ready, large enough that the lock does not show.
constexpr std::size_t kCommandsPerChunk = 64;

// The writer's thread calls the handlers of so many commands by itself. More would hold up the next commit.
constexpr std::size_t kAnsweredByWriter = 64;

// A commit takes milliseconds: after so long its disk hangs.
constexpr absl::Duration kCommitHangs = absl::Seconds(30);

// How long a commit that nothing depends on waits to share the fsync of another.
constexpr absl::Duration kCommitDelayMax = absl::Milliseconds(10);

// How long a stop may spend on snapshots.
constexpr absl::Duration kLastSnapshotsTimeMax = absl::Seconds(2);

constexpr absl::Duration kQueueFullRetryAfter = absl::Milliseconds(250);

absl::Status Stopping() {
  return WithReason(absl::UnavailableError("the partition is stopping. The command was not decided"), "STOPPING");
}

void Increase(std::atomic<std::uint64_t>& counter, std::uint64_t amount) {
  if (amount > 0) counter.fetch_add(amount, std::memory_order_relaxed);
}

}  // namespace

Committer::Committer(const PartitionOptions& options, store::EventStore& store, CommitPoint& commit_point,
                     WriterEpoch epoch)
    : options_(options),
      store_(store),
      commit_point_(commit_point),
      epoch_(epoch),
      decider_(options_, store, store.DurableWatermark()),
      snapshot_writer_(commit_point, store, store_mu_, options.snapshot_queue_max),
      answerer_(options.batch_commands_max, [this](std::vector<std::unique_ptr<Request>>& done) { Answer(done); }),
      decider_thread_(daybook::internal::StartThread("decider", [this] { RunDecider(); })),
      writer_thread_(daybook::internal::StartThread("writer", [this] { RunWriter(); })) {}

// ---- Any thread ----

absl::Status Committer::CheckRequest(const Request& request) {
  if (request.IsInputOnly()) return absl::OkStatus();
  if (!request.stream.IsValid() || !IsValidUtf8(request.stream.text())) {
    return WithReason(
        absl::InvalidArgumentError("the stream key must be 1 to 255 bytes of UTF-8 without control characters"),
        "BAD_STREAM_KEY");
  }
  const CommandOptions& options = request.options;
  codec::EnvelopeFields fields;
  fields.correlation_id = options.correlation_id;
  fields.causation_id = options.causation_id;
  fields.actor = options.actor;
  fields.traceparent = options.traceparent;
  fields.source_change = options.source_change;
  if (absl::Status status = codec::CheckEnvelope(fields); !status.ok()) {
    return WithReason(std::move(status), "BAD_COMMAND_OPTIONS");
  }
  return absl::OkStatus();
}

absl::Status Committer::Admit(std::size_t commands, std::size_t bytes) const {
  if (!poisoned_.ok()) return poisoned_;
  if (closed_) return Stopping();
  if (commands > 1 && (commands > options_.queue_commands_max || bytes > options_.queue_bytes_max)) {
    return WithReason(absl::InvalidArgumentError(absl::StrCat(
                          "a batch of ", commands, " commands and ", bytes, " bytes; at most ",
                          options_.queue_commands_max, " commands and ", options_.queue_bytes_max, " bytes can wait")),
                      "BATCH_TOO_LARGE");
  }
  if (waiting_commands_ + commands > options_.queue_commands_max || waiting_bytes_ + bytes > options_.queue_bytes_max) {
    return WithRetryAfter(
        WithReason(absl::ResourceExhaustedError(absl::StrCat(waiting_commands_, " commands of ", waiting_bytes_,
                                                             " bytes are already waiting. Try again later")),
                   "QUEUE_FULL"),
        kQueueFullRetryAfter);
  }
  return absl::OkStatus();
}

void Committer::Submit(std::unique_ptr<Request> request) {
  absl::Status status = CheckRequest(*request);
  if (status.ok()) {
    absl::MutexLock lock(&mu_);
    status = Admit(1, request->bytes);
    if (status.ok()) {
      ++waiting_commands_;
      waiting_bytes_ += request->bytes;
      queue_.Add(std::move(request));
      if (decider_waits_) decider_wakeup_.Signal();
      return;
    }
  }
  request->result = std::move(status);
  std::vector<std::unique_ptr<Request>> refused;
  refused.push_back(std::move(request));
  Answer(refused);
}

void Committer::SubmitTogether(std::vector<std::unique_ptr<Request>> requests) {
  std::vector<std::unique_ptr<Request>> admitted;
  std::vector<std::unique_ptr<Request>> refused;
  std::size_t bytes = 0;
  for (std::unique_ptr<Request>& request : requests) {
    absl::Status status = CheckRequest(*request);
    if (status.ok()) {
      bytes += request->bytes;
      admitted.push_back(std::move(request));
    } else {
      request->result = std::move(status);
      refused.push_back(std::move(request));
    }
  }
  for (std::size_t i = 0; i < admitted.size(); ++i) admitted[i]->followers = admitted.size() - i - 1;
  absl::Status status;
  {
    absl::MutexLock lock(&mu_);
    status = Admit(admitted.size(), bytes);
    if (status.ok() && !admitted.empty()) {
      waiting_commands_ += admitted.size();
      waiting_bytes_ += bytes;
      queue_.Add(admitted);
      if (decider_waits_) decider_wakeup_.Signal();
    }
  }
  Answer(refused);
  if (!status.ok()) FailAll(admitted, status);
}

void Committer::StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) {
  auto request = std::make_unique<InputRequest>();
  request->options.input = CommandInput{std::move(progress), 0};
  request->done = std::move(done);
  Submit(std::move(request));
}

const AggregateOps& Committer::Register(std::unique_ptr<AggregateOps> ops) { return ops_.Register(std::move(ops)); }

absl::StatusOr<CommandOutcome> Committer::FindOutcome(CommandId id) {
  return internal::FindOutcome(store_, options_, id);
}

absl::Status Committer::health() const {
  absl::MutexLock lock(&mu_);
  if (!poisoned_.ok()) return poisoned_;
  if (closed_) return Stopping();
  const absl::Duration taken = commit_began_ ? options_.clock->Monotonic() - *commit_began_ : absl::ZeroDuration();
  if (taken <= kCommitHangs) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("a commit has been in progress for ", absl::ToInt64Seconds(taken),
                   " s, and all commands wait for it: check the disk of the log, or the brokers that keep it"));
}

absl::Status Committer::refusal() const {
  absl::MutexLock lock(&mu_);
  return poisoned_;
}

PartitionStats Committer::stats() const {
  PartitionStats stats;
  stats.commands_committed = counters_.committed.load(std::memory_order_relaxed);
  stats.commands_unchanged = counters_.unchanged.load(std::memory_order_relaxed);
  stats.commands_rejected = counters_.rejected.load(std::memory_order_relaxed);
  stats.commands_duplicate = counters_.duplicate.load(std::memory_order_relaxed);
  stats.commands_failed = counters_.failed.load(std::memory_order_relaxed);
  stats.events = counters_.events.load(std::memory_order_relaxed);
  stats.batches = counters_.batches.load(std::memory_order_relaxed);
  stats.snapshots_written = snapshot_writer_.written();
  stats.snapshots_skipped = snapshot_writer_.skipped();
  stats.snapshots_ignored = decider_.snapshots_ignored();
  stats.states_loaded = decider_.states_loaded();
  stats.cache_bytes = decider_.cache_bytes();
  stats.durable = store_.DurableWatermark();
  absl::MutexLock lock(&mu_);
  stats.queue_commands = waiting_commands_;
  return stats;
}

void Committer::Stop(absl::Duration grace) {
  absl::MutexLock stop_lock(&stop_mu_);
  const bool was_running = decider_thread_.joinable();
  const absl::Duration until = MonotonicNow() + grace;
  if (grace <= absl::ZeroDuration()) refuse_rest_.store(true);  // before anybody can see that it is closed
  {
    absl::MutexLock lock(&mu_);
    closed_ = true;
    decider_wakeup_.Signal();
    while (!decider_done_) {
      if (decider_ended_.WaitWithTimeout(&mu_, grace)) break;
    }
  }
  refuse_rest_.store(true);
  if (decider_thread_.joinable()) decider_thread_.join();
  if (writer_thread_.joinable()) writer_thread_.join();
  answerer_.Stop();
  snapshot_writer_.Stop();
  // A cluster's leader stops after its successor has begun, so it could not commit them.
  if (was_running && own_commit_point_ != nullptr && refusal().ok()) {
    WriteLastSnapshots(std::min(until - MonotonicNow(), kLastSnapshotsTimeMax));
  }
}

void Committer::WriteLastSnapshots(absl::Duration time_max) {
  constexpr std::size_t kRowsPerWrite = 256;
  QuietSnapshots& quiet = decider_.quiet_snapshots();
  for (const absl::Duration until = MonotonicNow() + time_max; quiet.has_waiting() && MonotonicNow() < until;) {
    quiet.TakeAtStop(kRowsPerWrite, options_.clock->Monotonic());
    snapshot_writer_.Write(quiet.taken());
  }
}

void Committer::Answer(std::vector<std::unique_ptr<Request>>& requests) {
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (i + 2 < requests.size()) PrefetchRequest(requests[i + 2].get());
    std::unique_ptr<Request>& request = requests[i];
    Count(*request);
    absl::StatusOr<CommandOutcome> result = std::move(request->result);
    internal::Answer(std::move(request), std::move(result));
  }
  requests.clear();
}

void Committer::FailAll(std::vector<std::unique_ptr<Request>>& requests, const absl::Status& status) {
  for (const std::unique_ptr<Request>& request : requests) request->result = status;
  Answer(requests);
}

void Committer::Count(const Request& answered) {
  if (answered.IsInputOnly()) return;
  if (!answered.result.ok()) return Increase(counters_.failed, 1);
  if (answered.result->duplicate) return Increase(counters_.duplicate, 1);
  OutcomeCounts counts;
  counts.Add(*answered.result);
  Count(counts);
}

void Committer::Count(const OutcomeCounts& counts) {
  Increase(counters_.committed, counts.committed);
  Increase(counters_.unchanged, counts.unchanged);
  Increase(counters_.rejected, counts.rejected);
}

// ---- The decider's thread ----

void Committer::RunDecider() {
  std::vector<std::unique_ptr<Request>> drained;
  while (Drain(drained)) {
    std::size_t next = 0;
    while (next < drained.size()) next = DecideChunk(drained, next);
    if (drained.empty()) FlushSnapshots();
    drained.clear();
    QueueQuietSnapshots();
  }
  absl::MutexLock lock(&mu_);
  DAYBOOK_CHECK(waiting_commands_ == 0, "the decider leaves no admitted command behind");
  decider_done_ = true;
  writer_wakeup_.Signal();
  decider_ended_.SignalAll();
}

bool Committer::Drain(std::vector<std::unique_ptr<Request>>& drained) {
  const bool ticks = decider_.quiet_snapshots().has_waiting() || has_unflushed_snapshots_;
  absl::MutexLock lock(&mu_);
  decider_waits_ = true;
  while (queue_.empty() && !closed_) {
    if (!ticks) {
      decider_wakeup_.Wait(&mu_);
    } else if (decider_wakeup_.WaitWithTimeout(&mu_, QuietSnapshots::kTick)) {
      break;
    }
  }
  decider_waits_ = false;
  queue_.TakeTurn(decide_time_, drained);
  return !drained.empty() || !closed_;
}

void Committer::QueueQuietSnapshots() {
  QuietSnapshots& quiet = decider_.quiet_snapshots();
  if (quiet.has_waiting()) quiet.TakeQuiet(options_.clock->Monotonic(), durable_chunk_.load(std::memory_order_acquire));
  if (quiet.taken().empty()) return;
  if (refusal().ok()) {
    snapshot_writer_.Queue(quiet.taken());
    has_unflushed_snapshots_ = own_commit_point_ == nullptr;
  }
  quiet.taken().clear();
}

// A cluster's snapshots travel with the next commit, so an idle partition makes an empty one.
void Committer::FlushSnapshots() {
  if (!std::exchange(has_unflushed_snapshots_, false)) return;
  auto nothing = std::make_unique<InputRequest>();
  nothing->done = [](const absl::StatusOr<CommandOutcome>& /*outcome*/) {};
  Submit(std::move(nothing));
}

bool Committer::IsFull(const Work& work, const Request& next) const {
  const std::size_t decided = work.answers.size();
  if (decided == 0) return false;
  if (work.bytes >= options_.batch_bytes_max || decided >= options_.batch_commands_max) return true;
  if (work.answers.back()->followers > 0) return false;  // what came together is committed together
  return decided >= kCommandsPerChunk || decided + next.followers >= options_.batch_commands_max;
}

std::size_t Committer::DecideChunk(std::vector<std::unique_ptr<Request>>& drained, std::size_t begin) {
  Work& work = chunk_work_;
  const absl::Duration began = options_.clock->Monotonic();
  std::size_t next = begin;
  std::size_t looked_up = begin;
  decider_.BeginChunk(++chunk_, durable_chunk_.load(std::memory_order_acquire));
  while (next < drained.size() && !IsFull(work, *drained[next])) {
    if (next == looked_up) {
      looked_up = std::min(next + kCommandsPerChunk, drained.size());
      decider_.LookUp(absl::MakeConstSpan(drained).subspan(next, looked_up - next));
    }
    if (refuse_rest_.load(std::memory_order_relaxed)) {
      drained[next]->result = Stopping();
      work.answers.push_back(std::move(drained[next++]));
      continue;
    }
    if (const std::uint64_t chunk = decider_.MustWaitFor(*drained[next]); chunk != 0) {
      if (!work.answers.empty()) break;  // stage what there is, then come back
      WaitUntilDurable(chunk);
      decider_.BeginChunk(chunk_, durable_chunk_.load(std::memory_order_acquire));
      looked_up = next;  // what was staged then, and is forgotten now, is in the store
      if (absl::Status refused = refusal(); !refused.ok()) {
        drained[next]->result = std::move(refused);
        work.answers.push_back(std::move(drained[next++]));
      }
      continue;
    }
    decider_.Decide(std::move(drained[next++]), work);
  }
  decider_.EndChunk(work);
  if (!work.answers.empty()) {
    const absl::Duration each = (options_.clock->Monotonic() - began) / static_cast<double>(work.answers.size());
    absl::MutexLock lock(&mu_);
    decide_time_ += (each - decide_time_) / 8;
  }
  StageInMailbox(work, next == drained.size());
  return next;
}

bool Committer::HasRoomFor(const Work& work) const {
  if (mailbox_.answers.empty()) return true;
  return mailbox_.answers.size() + work.answers.size() <= options_.batch_commands_max &&
         mailbox_.bytes + work.bytes <= options_.batch_bytes_max;
}

// The decider commits by itself if nobody else waits, and nobody is about to hear an answer and send the next command.
// Two threads would help only if deciding took much longer than a commit: waking them, and moving the rows between
// their caches, costs more than what they could do at the same time.
bool Committer::TakesFromTheWriter(const Work& work) const {
  if (work.can_wait || !writer_waits_ || !mailbox_.answers.empty() || !queue_.empty() || !answerer_.idle())
    return false;
  return decide_time_ * static_cast<double>(work.answers.size()) <= 2 * commit_time_;
}

void Committer::StageInMailbox(Work& work, bool is_last) {
  absl::Status poisoned;
  {
    absl::MutexLock lock(&mu_);
    while (poisoned_.ok() && !HasRoomFor(work)) WaitForTheWriter();
    for (const std::unique_ptr<Request>& request : work.answers) waiting_bytes_ -= request->bytes;
    waiting_commands_ -= work.answers.size();
    staged_commands_ += work.answers.size();
    if (poisoned_.ok() && !(is_last && TakesFromTheWriter(work))) {
      mailbox_.TakeFrom(work);
      if (writer_waits_ && staged_commands_ >= writer_target_) writer_wakeup_.Signal();
      return;
    }
    poisoned = poisoned_;
  }
  if (poisoned.ok()) {
    Finish(work);
  } else {
    decider_.DropEverything();
    FailAll(work.answers, poisoned);
  }
  work.Clear();
}

void Committer::WaitUntilDurable(std::uint64_t chunk) {
  absl::MutexLock lock(&mu_);
  while (poisoned_.ok() && durable_chunk_.load(std::memory_order_acquire) < chunk) WaitForTheWriter();
}

void Committer::WaitForTheWriter() {
  decider_waits_ = true;
  decider_blocked_ = true;
  if (writer_waits_) writer_wakeup_.Signal();
  decider_wakeup_.Wait(&mu_);
  decider_blocked_ = false;
  decider_waits_ = false;
}

// ---- The writer's thread ----

void Committer::RunWriter() {
  Work work;
  while (Take(work)) {
    Finish(work);
    work.Clear();
  }
}

bool Committer::Take(Work& work) {
  absl::MutexLock lock(&mu_);
  writer_waits_ = true;
  while (mailbox_.answers.empty() && !decider_done_) writer_wakeup_.Wait(&mu_);
  AwaitUrgentWork();
  LetTheDeciderCatchUp();
  writer_waits_ = false;
  if (mailbox_.answers.empty()) return false;
  std::swap(work, mailbox_);
  if (decider_waits_) decider_wakeup_.Signal();
  return true;
}

void Committer::AwaitUrgentWork() {
  if (!mailbox_.can_wait) return;
  const absl::Duration until = MonotonicNow() + kCommitDelayMax;
  while (mailbox_.can_wait && mailbox_.answers.size() < kCommandsPerChunk && !decider_blocked_ && !decider_done_) {
    if (writer_wakeup_.WaitWithTimeout(&mu_, until - MonotonicNow())) return;
  }
}

// A commit costs much the same for few and for many. Where deciding all that waits is much quicker than a commit, it is
// worth waiting for: those who wait would otherwise wait for this commit and then for one of their own. Waiting longer
// would make all commands move from step to step together, so that one thread works while the others wait for it.
void Committer::LetTheDeciderCatchUp() {
  if (waiting_commands_ == 0 || decide_time_ * static_cast<double>(waiting_commands_) > commit_time_ / 4) return;
  writer_target_ = staged_commands_ + waiting_commands_;
  while (staged_commands_ < writer_target_ && !decider_blocked_ && !decider_done_) {
    if (writer_wakeup_.WaitWithTimeout(&mu_, commit_time_)) break;  // a stream had to be loaded, perhaps
  }
  writer_target_ = 0;
}

void Committer::Finish(Work& work) {
  DAYBOOK_CHECK(work.last_chunk > durable_chunk_.load(std::memory_order_acquire),
                "chunks are committed once, in the order in which they were decided");
  absl::Status status = refusal();
  if (status.ok()) {
    if (SeededBug("ack_before_sync")) {
      Answer(work.answers);
    }
    status = Commit(work);
    if (!status.ok() && SeededBug("sync_failure_swallowed")) status = absl::OkStatus();
    if (!status.ok()) {
      Poison(status);
      status = refusal();
    }
  }
  if (!status.ok()) {
    for (const std::unique_ptr<Request>& request : work.answers) request->result = status;
    AnswerInOrder(work.answers);
    return;
  }
  for (const auto& is_durable : work.durable_flags) is_durable->store(true);
  {
    absl::MutexLock lock(&mu_);
    durable_chunk_.store(work.last_chunk, std::memory_order_release);
    if (decider_waits_) decider_wakeup_.Signal();
  }
  Count(work.follow_ups);
  for (const auto& append : work.batch.appends) Increase(counters_.events, append.events.size());
  snapshot_writer_.Queue(work.snapshots);
  AnswerInOrder(work.answers);
  decider_.Reuse(work.batch);
}

void Committer::AnswerInOrder(std::vector<std::unique_ptr<Request>>& requests) {
  bool more = false;
  {
    absl::MutexLock lock(&mu_);
    more = !mailbox_.answers.empty();
  }
  if (more || requests.size() > kAnsweredByWriter || !answerer_.idle()) {
    answerer_.Add(requests);
  } else {
    Answer(requests);
  }
}

absl::Status Committer::Commit(Work& work) {
  if (!work.HasRows()) return Confirm(work);
  work.batch.epoch = epoch_;
  absl::StatusOr<store::Appended> appended = absl::InternalError("not committed");
  const absl::Duration began = options_.clock->Monotonic();
  NoteCommitBegan(began);
  {
    absl::MutexLock lock(&store_mu_);
    appended = commit_point_.Commit(work.batch);
  }
  NoteCommitTime(options_.clock->Monotonic() - began);
  DAYBOOK_RETURN_IF_ERROR(appended.status());
  counters_.batches.fetch_add(1, std::memory_order_relaxed);
  if (work.batch.first_position != Position() && appended->first != work.batch.first_position) {
    return absl::InternalError(absl::StrCat("the commit point put a batch at position ", appended->first.value(),
                                            " that was decided for ", work.batch.first_position.value()));
  }
  return absl::OkStatus();
}

// A former owner that does not know yet that it was replaced would refuse commands because of an old state. What is
// stored for a command id stays true.
absl::Status Committer::Confirm(const Work& work) {
  const auto is_repeated = [](const std::unique_ptr<Request>& request) {
    return request->result.ok() && request->result->duplicate;
  };
  if (std::all_of(work.answers.begin(), work.answers.end(), is_repeated)) return absl::OkStatus();
  if (SeededBug("confirm_skipped")) return absl::OkStatus();
  NoteCommitBegan(options_.clock->Monotonic());
  absl::Status confirmed;
  {
    absl::MutexLock lock(&store_mu_);
    confirmed = commit_point_.Confirm();
  }
  absl::MutexLock lock(&mu_);
  commit_began_.reset();
  return confirmed;
}

void Committer::NoteCommitBegan(absl::Duration now) {
  absl::MutexLock lock(&mu_);
  DAYBOOK_CHECK(poisoned_.ok(), "nothing is committed after a failed commit");
  DAYBOOK_CHECK(!commit_began_.has_value(), "the decider and the writer never commit at the same time");
  commit_began_ = now;
}

// What a commit costs whatever is in it: the quickest of late. It drifts upwards slowly, since disks do.
void Committer::NoteCommitTime(absl::Duration taken) {
  absl::MutexLock lock(&mu_);
  commit_began_.reset();
  commit_time_ = commit_time_ == absl::ZeroDuration() ? taken : std::min(taken, commit_time_ * 1.001);
}

void Committer::Poison(const absl::Status& cause) {
  // No error: another instance continues.
  const bool is_replaced = ReasonOf(cause) == "TERM_OVER";
  Log(is_replaced ? LogLevel::kInfo : LogLevel::kError,
      is_replaced ? "a partition has failed over to another instance"
                  : "a commit failed. The partition accepts no more commands until it is opened again",
      {{"partition", std::int64_t{options_.partition.value()}}, {"error", cause.ToString()}});
  absl::MutexLock lock(&mu_);
  poisoned_ =
      WithReason(absl::UnavailableError(absl::StrCat(
                     "partition ", options_.partition.value(), " is poisoned by a failed commit (", cause.ToString(),
                     "). Whether the command took effect is known only after it is opened again")),
                 "PARTITION_POISONED");
  poisoned_ = daybook::internal::WithCause(poisoned_, daybook::internal::CauseOf(cause));
  decider_wakeup_.Signal();
}

}  // namespace daybook::runtime::internal
