#include "daybook/projection/internal/worker.h"

#include <algorithm>
#include <exception>
#include <new>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/packed_position.h"

namespace daybook::projection::internal {

namespace {
// Only bounds how long a wake-up that got lost in the store could matter; nothing happens when it passes.
constexpr absl::Duration kPatience = absl::Minutes(1);
// A batch takes milliseconds: after so long its disk hangs.
constexpr absl::Duration kBatchHangs = absl::Seconds(30);
// How soon a source that could not be reached is tried again.
constexpr absl::Duration kBetweenAttempts = absl::Milliseconds(500);
// How soon it notices that a partition can be read, or that the files of its replica are gone.
constexpr absl::Duration kReplicaCheckInterval = absl::Milliseconds(200);
// While a table's local rows match the replica. The feed ends its wait when the replica comes, or is closed.
constexpr absl::Duration kSettledReplicaCheckInterval = absl::Seconds(2);
// How often it looks for requests about parked events, while there are any.
constexpr absl::Duration kPatienceWhileParked = absl::Milliseconds(50);
// For projections without a follower or an interval of their own.
constexpr absl::Duration kDefaultWriteInterval = absl::Milliseconds(20);
// They do not pause for so long after a wait, because the next waiter would wait for the collected events, too.
constexpr absl::Duration kEagerAfterWait = absl::Seconds(1);
// What a follower has seen is stored after so long, when nothing came for a while, when it is so much, or when somebody
// waits for it. After a crash, the events of that time are read again.
constexpr absl::Duration kKeptFor = absl::Seconds(2);
constexpr absl::Duration kQuietFor = absl::Milliseconds(20);
// While much work is pending, a short silence is only a delay. Most of its rows would be stored and then deleted.
constexpr std::size_t kPendingRowsMin = 64;
constexpr absl::Duration kQuietWhilePendingFor = absl::Milliseconds(500);
constexpr std::size_t kKeptBytesMax = 16 * 1024 * 1024;
constexpr absl::Duration kPatienceWhileKept = absl::Milliseconds(3);

// With --copies, an instance has many logs with small commits, so wake-ups and writes cost more than the events do.
constexpr absl::Duration kMovableWriteInterval = absl::Milliseconds(100);
constexpr absl::Duration kMovablePatienceWhileKept = absl::Milliseconds(20);
// A followed table is dormant if no row has changed for this long. It then pauses between batches.
constexpr absl::Duration kDormantAfter = absl::Seconds(1);
// For a dormant table with an interval of its own, such as an outbox's. Its batches usually store only a checkpoint.
constexpr absl::Duration kDormantWriteInterval = absl::Milliseconds(500);

// As the parked events of all logs are kept.
store::EventView WithPacked(std::size_t log, const store::EventView& event) {
  store::EventView packed = event;
  packed.position = Pack(log, event.position);
  return packed;
}

// The progress of all logs identifies a table's rows, for its index.
void AppendProgress(const Checkpoint& checkpoint, std::string& progress) {
  AppendVarint(progress, checkpoint.position.value());
  AppendVarint(progress, checkpoint.events);
  AppendVarint(progress, checkpoint.parked);
}
}  // namespace

absl::StatusOr<StreamId> StreamOf(const store::EventView& event) {
  std::optional<StreamId> stream = StreamId::Parse(event.stream);
  if (!stream) return absl::DataLossError(absl::StrCat("'", ToAbsl(event.stream), "' is not a stream id"));
  return *std::move(stream);
}

Worker::Worker(std::size_t index, std::unique_ptr<ProjectionBody> body, const std::vector<EventSource*>& sources,
               PartitionId first, store::KeyValue& models, std::shared_ptr<const ModelTable> table,
               ProgressBoard& board)
    : index_(index),
      body_(std::move(body)),
      models_(models),
      table_(table->id),
      board_(board),
      writer_(models, table_) {
  tables_->versions.push_back(std::make_shared<TableSlot>(std::move(table)));
  for (EventSource* const source : sources) {
    PartitionLog& log = *logs_.emplace_back(std::make_unique<PartitionLog>());
    log.number = logs_.size() - 1;
    log.partition = first.Plus(static_cast<std::uint32_t>(log.number));
    log.source = source;
    log.is_store = dynamic_cast<StoreEventSource*>(source) != nullptr;
    log.stored_log = dynamic_cast<const LogSource*>(source);
    if (log.stored_log != nullptr) log.movable = log.stored_log->movable();
  }
}

std::unique_ptr<Worker> Worker::NewSpare(std::shared_ptr<const ModelTable> table, ProgressBoard& board,
                                         std::size_t fold_cache_bytes_max) const {
  std::unique_ptr<ProjectionBody> body = body_->NewLikeThis();
  body->LimitMemory(fold_cache_bytes_max);
  body->SetPartitions(static_cast<std::uint32_t>(logs_.size()));
  std::vector<EventSource*> sources;
  for (const auto& log : logs_) sources.push_back(log->source);
  auto spare =
      std::make_unique<Worker>(0, std::move(body), sources, logs_.front()->partition, models_, std::move(table), board);
  spare->SetIndex(row_index_.index());
  spare->is_spare_ = true;
  return spare;
}

void Worker::Run(std::size_t number, const Settings& settings) {
  PartitionLog& log = *logs_[number];
  absl::Status status;
  do {
    status = Open(log, settings);
    if (status.ok()) status = Loop(log, settings);
    {
      const absl::MutexLock turn(&turn_);
      const absl::Status stored = StoreKept();
      if (status.ok()) status = stored;
    }
    if (status.ok() || is_cancelled()) break;
    Log(LogLevel::kError, "projection stopped",
        {{"projection", std::string(name())}, {"error", std::string(ToStd(status.message()))}});
    for (const auto& each : logs_) {
      if (each->shared_events != nullptr) each->shared_events->SetStopped();
    }
    log.goal.reset();
    board_.Failed(index_ + log.number, status);
  } while (ReasonOf(status) == "PARKED_EVENTS_FULL" && AwaitRoom());
  RefuseRequests(status);
}

absl::Status Worker::RunUpTo(std::size_t number, Position end, const Settings& settings,
                             absl::FunctionRef<absl::Status(std::span<const store::EventView>)> before_batch) {
  PartitionLog& log = *logs_[number];
  DAYBOOK_RETURN_IF_ERROR(Open(log, settings));
  for (Position read = log.checkpoint.position; read < end;) {
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<store::EventView> events,
                             log.open_feed->NextBatch(settings.limits, kPatience));
    if (events.empty()) return absl::UnavailableError(absl::StrCat("no event arrives after position ", read.value()));
    read = events.back().position;
    std::erase_if(events, [end](const store::EventView& event) { return event.position > end; });
    DAYBOOK_RETURN_IF_ERROR(before_batch(events));
    DAYBOOK_RETURN_IF_ERROR(Take(log, events, settings).status());
  }
  return absl::OkStatus();
}

void Worker::Cancel() {
  {
    absl::MutexLock lock(&mu_);
    cancelled_ = true;
    for (const auto& log : logs_) {
      if (log->feed && !log->is_paused) log->feed->Cancel();
    }
  }
  for (const auto& log : logs_) board_.EndPauses(index_ + log->number);
}

void Worker::Resume() {
  for (const auto& log : logs_) board_.AllowPauses(index_ + log->number);
  absl::MutexLock lock(&mu_);
  cancelled_ = false;
}

void Worker::UseTable(std::shared_ptr<const ModelTable> table) {
  {
    const absl::MutexLock turn(&turn_);
    Discard();
    table_ = table->id;
    writer_.UseTable(table_);
    row_index_.UseTable(table_);
    for (const auto& log : logs_) log->checkpoint = {};
  }
  slot()->Set(std::move(table));
  if (const auto loaded = Load(*logs_.front()); !loaded.ok()) board_.Failed(index_, loaded.status());
}

bool Worker::is_cancelled() const {
  absl::MutexLock lock(&mu_);
  return cancelled_;
}

absl::Status Worker::waiting() const {
  absl::MutexLock lock(&mu_);
  for (const auto& log : logs_) {
    DAYBOOK_RETURN_IF_ERROR(log->feed != nullptr ? log->feed->waiting() : log->unreachable);
    if (log->movable != nullptr) DAYBOOK_RETURN_IF_ERROR(log->movable->CheckReachable());
  }
  return absl::OkStatus();
}

absl::Status Worker::stall(const Clock& clock) const {
  const std::int64_t since = busy_since_;
  const absl::Duration busy = since == 0 ? absl::ZeroDuration() : clock.Monotonic() - absl::Microseconds(since);
  if (busy <= kBatchHangs) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("a batch has been in progress for ", absl::ToInt64Seconds(busy), " s: check the disk"));
}

absl::StatusOr<Checkpoint> Worker::Load(const PartitionLog& log) {
  const absl::MutexLock turn(&turn_);
  for (const auto& each : logs_) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, models_.Get(table_, CheckpointKey(each->number)));
    if (!row) continue;
    DAYBOOK_ASSIGN_OR_RETURN(each->checkpoint, DecodeCheckpoint(*row));
  }
  if (logs_.front()->checkpoint.has_states_in_rows && !body_->has_states_in_rows()) {
    return absl::FailedPreconditionError(
        absl::StrCat("projection::States wrote it without separate states, which this projection needs. Give it a new "
                     "name, or stop the service and run: daybook models DATA_DIR rebuild ",
                     ToAbsl(name())));
  }
  DAYBOOK_RETURN_IF_ERROR(writer_.Load(logs_.front()->checkpoint.large));
  DAYBOOK_RETURN_IF_ERROR(parked_.Load(models_, table_, logs_.front()->checkpoint.parked));
  std::string progress;
  for (const auto& each : logs_) AppendProgress(each->checkpoint, progress);
  DAYBOOK_RETURN_IF_ERROR(row_index_.Prepare(name(), progress, [this] { return is_cancelled(); }));
  return log.checkpoint;
}

absl::Status Worker::Open(PartitionLog& log, const Settings& settings) {
  const absl::StatusOr<Checkpoint> checkpoint = Load(log);
  if (!checkpoint.ok()) return Annotate(checkpoint.status(), absl::StrCat("read model ", ToAbsl(name())));
  log.is_partial = checkpoint->local_until.has_value();
  log.has_local_rows = checkpoint->local_until != Position();
  if (log.is_partial && (scopes_ == nullptr || log.stored_log == nullptr)) {
    return absl::FailedPreconditionError(
        absl::StrCat(ToAbsl(name()), " was written with --copies, and only its process manager can complete it"));
  }
  if (log.shared_events != nullptr)
    log.shared_events->Reset(checkpoint->last_shared.value_or(checkpoint->position), checkpoint->position);
  absl::StatusOr<std::unique_ptr<EventFeed>> feed = OpenFeed(log, *checkpoint, settings);
  if (!feed.ok()) return Annotate(feed.status(), absl::StrCat("read model ", ToAbsl(name())));
  log.start_end = log.source->end();
  UseFeed(log, *std::move(feed));
  if (follower_ != nullptr) {
    const absl::MutexLock turn(&turn_);
    ReportLocalRows(log);
    follower_->OnShown({log.partition, checkpoint->position});
    follower_->OnStored({log.partition, checkpoint->position});
  }
  if (!log.goal) log.goal = log.start_end;
  board_.Started(index_ + log.number, checkpoint->position, checkpoint->events, *log.goal);
  return absl::OkStatus();
}

void Worker::UseFeed(PartitionLog& log, std::unique_ptr<EventFeed> feed) {
  absl::MutexLock lock(&mu_);
  log.feed.swap(feed);
  log.open_feed = log.feed.get();
  if (cancelled_) log.feed->Cancel();
}

absl::StatusOr<std::unique_ptr<EventFeed>> Worker::OpenFeed(PartitionLog& log, const Checkpoint& checkpoint,
                                                            const Settings& settings) {
  const FeedStart start{checkpoint.position, checkpoint.tip, checkpoint.cursor};
  const auto open = [&]() -> absl::StatusOr<std::unique_ptr<EventFeed>> {
    if (log.movable == nullptr) return log.source->Open(start);
    DAYBOOK_RETURN_IF_ERROR(log.stored_log->Check(start));
    return log.stored_log->Follow(start.after, FilterOf(log, settings));
  };
  absl::Status logged;
  while (true) {
    absl::StatusOr<std::unique_ptr<EventFeed>> feed = open();
    if (!absl::IsUnavailable(feed.status())) return feed;
    // The cluster reports its partitions.
    if (log.movable == nullptr && std::exchange(logged, feed.status()) != feed.status()) {
      Log(LogLevel::kWarning, "the events cannot be read yet",
          {{"projection", std::string(name())}, {"error", std::string(ToStd(feed.status().message()))}});
    }
    // What the table shows can be waited for already, however long the source takes.
    board_.Reached(index_ + log.number, checkpoint.position, checkpoint.events);
    absl::MutexLock lock(&mu_);
    log.unreachable = feed.status();
    if (mu_.AwaitWithTimeout(absl::Condition(&cancelled_),
                             log.movable == nullptr ? kBetweenAttempts : kReplicaCheckInterval)) {
      return absl::CancelledError("stopped before the events could be reached");
    }
  }
}

absl::Status Worker::Loop(PartitionLog& log, const Settings& settings) {
  {
    absl::MutexLock lock(&mu_);
    takes_requests_ = true;
  }
  if (log.number == 0) {  // a new release may be able to apply them
    const absl::MutexLock turn(&turn_);
    const absl::Status released =
        parked_.empty() ? absl::OkStatus() : ReleaseAll(Unpark::kRetry, std::nullopt).status();
    if (!released.ok()) Discard();
    DAYBOOK_RETURN_IF_ERROR(released);
    has_retried_ = true;
  }
  bool has_kept = false;
  while (true) {
    DAYBOOK_RETURN_IF_ERROR(AnswerRequests());
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_replaying, FollowReplica(log, settings));
    absl::Duration patience = parked_.empty() ? kPatience : kPatienceWhileParked;
    if (log.shared_events != nullptr) {
      const bool is_settled = log.has_local_rows == (log.movable->replica() != nullptr);
      patience = is_settled ? kSettledReplicaCheckInterval : kReplicaCheckInterval;
    }
    if (has_kept) patience = log.movable != nullptr ? kMovablePatienceWhileKept : kPatienceWhileKept;
    const Position end = log.source->end();
    absl::StatusOr<std::vector<store::EventView>> events =
        log.open_feed->NextBatch(settings.limits, is_replaying ? absl::ZeroDuration() : patience);
    if (absl::IsCancelled(events.status())) {
      absl::MutexLock lock(&mu_);
      return cancelled_ ? absl::OkStatus() : absl::UnavailableError("the event store was closed");
    }
    if (!events.ok()) return events.status();
    // After a wait, `end` is out of date, but a backlog fills the batch.
    const bool catches_up =
        !events->empty() && events->back().position >= end && events->size() < settings.limits.events_max;
    if (catches_up && !is_replaying && WriteIntervalOf(log) > absl::ZeroDuration()) {
      DAYBOOK_RETURN_IF_ERROR(TakeAndPause(log, *events, settings));
      has_kept = false;
    } else {
      DAYBOOK_ASSIGN_OR_RETURN(has_kept, Take(log, *events, settings));
      if (catches_up && !is_replaying && IsDormant(log)) board_.Pause(index_ + log.number, kMovableWriteInterval);
    }
  }
}

absl::StatusOr<bool> Worker::Take(PartitionLog& log, std::span<const store::EventView> events,
                                  const Settings& settings) {
  const absl::MutexLock turn(&turn_);
  DAYBOOK_RETURN_IF_ERROR(lost_);
  if (events.empty()) {
    if (IsTimeToStore()) {
      DAYBOOK_RETURN_IF_ERROR(StoreKept());
    }
    return log.staged && kept_by_ == &log;
  }
  // At least 1: a clock may begin at 0.
  busy_since_ = std::max<std::int64_t>(1, absl::ToInt64Microseconds(settings.clock->Monotonic()));
  const absl::Status projected = Project(log, events, settings);
  busy_since_ = 0;
  if (!projected.ok()) Discard();
  DAYBOOK_RETURN_IF_ERROR(projected);
  return log.staged && kept_by_ == &log;
}

absl::Duration Worker::WriteIntervalOf(const PartitionLog& log) const {
  // Other sources give events in the portions in which they arrive, so a pause would only make it fall behind.
  if (!log.is_store || is_spare_) return absl::ZeroDuration();
  if (const std::optional<absl::Duration> own = body_->write_interval()) return *own;
  const bool is_eager = follower_ != nullptr || board_.TimeSinceAwaited(index_) < kEagerAfterWait;
  if (is_eager) return absl::ZeroDuration();
  return log.movable != nullptr ? kMovableWriteInterval : kDefaultWriteInterval;
}

bool Worker::IsDormant(const PartitionLog& log) {
  if (log.shared_events == nullptr) return false;
  const absl::MutexLock turn(&turn_);
  return MonotonicNow() - had_rows_at_ > kDormantAfter;
}

absl::Status Worker::TakeAndPause(PartitionLog& log, std::span<const store::EventView> events,
                                  const Settings& settings) {
  {
    absl::MutexLock lock(&mu_);
    log.is_paused = true;
  }
  absl::Status status = Take(log, events, settings).status();
  if (status.ok() && follower_ != nullptr) {
    const absl::MutexLock turn(&turn_);
    status = StoreKept();
  }
  const absl::Duration interval_max = parked_.empty() ? absl::InfiniteDuration() : kPatienceWhileParked;
  absl::Duration interval = WriteIntervalOf(log);
  if (IsDormant(log) && !follower_->IsWaiting()) interval = std::max(interval, kDormantWriteInterval);
  if (status.ok()) board_.Pause(index_ + log.number, std::min(interval, interval_max));
  {
    absl::MutexLock lock(&mu_);
    log.is_paused = false;
    if (!cancelled_ || !status.ok()) return status;
  }
  const auto last = log.open_feed->NextBatch(settings.limits, absl::ZeroDuration());
  if (last.ok()) status = Take(log, *last, settings).status();
  log.open_feed->Cancel();
  return status;
}

bool Worker::IsQuiet(absl::Duration silence) {
  if (silence < kQuietFor) return false;
  if (!pending_rows_) {
    std::size_t count = 0;
    const absl::Status counted =
        writer_.ForEachChange([&](std::string_view key, const std::optional<std::string>& value) {
          if (value && key.front() != '\0' && follower_->IsPutOnce(key)) ++count;
          return count < kPendingRowsMin ? absl::OkStatus() : absl::CancelledError();
        });
    pending_rows_ = counted.ok() ? count : kPendingRowsMin;
  }
  return *pending_rows_ < kPendingRowsMin || silence >= kQuietWhilePendingFor;
}

bool Worker::IsTimeToStore() {
  if (!kept_since_) return false;
  const absl::Duration now = MonotonicNow();
  return writer_.kept_bytes() >= kKeptBytesMax || now - *kept_since_ >= kKeptFor || IsQuiet(now - kept_last_) ||
         follower_->IsWaiting() || std::any_of(logs_.begin(), logs_.end(), [&](const auto& log) {
           return log->staged && board_.IsAwaited(index_ + log->number, log->staged->position);
         });
}

absl::Status Worker::StoreKept() {
  const absl::Status stored = kept_since_ ? WriteStaged(DurabilityOfRows()) : absl::OkStatus();
  if (!stored.ok()) Discard();
  return stored;
}

absl::Status Worker::Project(PartitionLog& log, std::span<const store::EventView> events, const Settings& settings) {
  for (std::size_t done = 0; done < events.size();) {
    Applied applied = ApplyAll(log, events.subspan(done), settings);
    if (applied.failure.ok()) {
      DAYBOOK_RETURN_IF_ERROR(Commit(log, events, applied.counted));
      break;
    }
    // Nothing of the failing command may stay, all before it should: what was staged goes, and the commands before it
    // are applied again.
    const std::size_t whole = applied.events - events[done + applied.events].index;
    if (whole > 0) {
      const Applied again = ApplyAll(log, events.subspan(done, whole), settings);
      if (!again.failure.ok()) return again.failure;
      done += whole;
      DAYBOOK_RETURN_IF_ERROR(Commit(log, events.first(done), again.counted));
    }
    const std::size_t size = std::min<std::size_t>(events[done].count, events.size() - done);
    DAYBOOK_RETURN_IF_ERROR(Park(log, events.subspan(done, size), applied, settings));
    done += size;
    DAYBOOK_RETURN_IF_ERROR(Commit(log, events.first(done), 0));
  }
  if (settings.on_shown && events.back().position > log.start_end) TellShown(log, events, settings);
  return absl::OkStatus();
}

absl::Status Worker::Park(const PartitionLog& log, std::span<const store::EventView> command, const Applied& applied,
                          const Settings& settings) {
  const bool can_wait = applied.is_events_fault && follower_ == nullptr;  // followers see all events in their order
  const std::string key = can_wait ? body_->ParkingKey(command.front().stream) : std::string();
  if (key.empty()) return applied.failure;
  for (const store::EventView& event : command) {
    if (Judge(event.type, settings) != Verdict::kApply) continue;
    const absl::Status added = parked_.Add(WithPacked(log.number, event), key, settings.parked, writer_);
    if (!added.ok()) return Annotate(added, ToStd(applied.failure.message()));
  }
  parked_.Explain(key, ToStd(applied.failure.message()), writer_);
  {
    absl::MutexLock lock(&mu_);
    takes_requests_ = true;  // as soon as anybody can know of it
  }
  EventMetadata metadata;  // one that does not read leaves the line without a trace
  if (!codec::DecodeEnvelopeInto(command.front().envelope, metadata).ok()) metadata = EventMetadata();
  Log(LogLevel::kError, "an event is parked, with all later ones of its key",
      {{"projection", std::string(name())},
       {"error", std::string(ToStd(applied.failure.message()))},
       {"trace_id", TraceIdOf(metadata.traceparent)}});
  return absl::OkStatus();
}

Worker::Applied Worker::ApplyAll(const PartitionLog& log, std::span<const store::EventView> events,
                                 const Settings& settings) {
  Applied out;
  writer_.Select(SelectionOf(log));
  for (; out.events < events.size(); ++out.events) {
    const store::EventView& event = events[out.events];
    absl::Status status;
    out.is_events_fault = false;
    switch (Judge(event.type, settings)) {
      case Verdict::kApply:
        status = ApplyOrWait(log, event, settings, out);
        if (writer_.TakeSharedChange() && log.shared_events != nullptr) log.shared_events->Add(event.position);
        break;
      case Verdict::kSkip:
        break;
      case Verdict::kUnknown:
        status = UnknownType();
        break;
    }
    if (!status.ok()) {
      out.failure = At(log, event, status);
      Discard();
      break;
    }
  }
  return out;
}

absl::Status Worker::ApplyOrWait(const PartitionLog& log, const store::EventView& event, const Settings& settings,
                                 Applied& out) {
  if (follower_ == nullptr && settings.first_events != nullptr && !noted_types_.contains(event.type)) [[unlikely]] {
    noted_types_.emplace(event.type);
    settings.first_events->Note(event, log.partition);
  }
  if (!parked_.empty()) {
    const std::string key = body_->ParkingKey(event.stream);
    if (parked_.EventsOf(key) > 0) return parked_.Add(WithPacked(log.number, event), key, settings.parked, writer_);
  }
  ++out.counted;
  absl::Status status = ApplyOne(event, log.partition);
  out.is_events_fault = !writer_.is_broken();
  return status;
}

void Worker::Discard() {
  writer_.Clear();
  body_->Reset();
  parked_.Rollback();
}

absl::Status Worker::ApplyOne(const store::EventView& event, PartitionId partition) {
  absl::Status status;
  try {
    status = body_->Apply(event, partition, writer_);
  } catch (const std::bad_alloc&) {
    writer_.Break(absl::ResourceExhaustedError("out of memory"));  // the next event would fare no better
    return writer_.status();
  } catch (const std::exception& e) {
    return absl::InternalError(absl::StrCat("the projection threw an exception: ", e.what()));
  } catch (...) {
    return absl::InternalError("the projection threw something that is not a std::exception");
  }
  return status.ok() ? writer_.status() : status;
}

absl::Status Worker::At(const PartitionLog& log, const store::EventView& event, const absl::Status& why) const {
  const std::string partition = logs_.size() > 1 ? absl::StrCat(" of partition ", log.partition.value()) : "";
  return Annotate(
      why, absl::StrCat(ToAbsl(name()), " at position ", event.position.value(), partition, ", stream ",
                        ToAbsl(event.stream), " revision ", event.revision.value(), ", type ", ToAbsl(event.type)));
}

absl::Status Worker::UnknownType() {
  return absl::NotFoundError("no aggregate that was added knows this type of event");
}

Worker::Verdict Worker::Judge(std::string_view type, const Settings& settings) {
  const auto found = verdicts_.find(type);
  if (found != verdicts_.end()) return found->second;
  const Verdict verdict = body_->Knows(type)               ? Verdict::kApply
                          : settings.known_elsewhere(type) ? Verdict::kSkip
                                                           : Verdict::kUnknown;
  // An unknown one stops the projection, so that the map stays as small as the program's types are few.
  if (verdict != Verdict::kUnknown) verdicts_.emplace(std::string(type), verdict);
  return verdict;
}

absl::Status Worker::Commit(PartitionLog& log, std::span<const store::EventView> events, std::uint64_t counted) {
  const store::EventView& last = events.back();
  DAYBOOK_RETURN_IF_ERROR(body_->Flush(writer_));
  DAYBOOK_RETURN_IF_ERROR(writer_.status());
  Checkpoint next = log.staged.value_or(log.checkpoint);
  next.position = last.position;
  next.events += counted;
  next.tip = TipOf(last);
  next.last_shared.reset();
  if (log.shared_events != nullptr) next.last_shared = log.shared_events->Advance(last.position);
  next.cursor = log.open_feed->CursorAfter(events.size());
  if (daybook::internal::SeededBug("reached_before_commit")) [[unlikely]] {
    board_.Reached(index_ + log.number, next.position, next.events);
  }
  log.staged = std::move(next);
  if (follower_ != nullptr) {
    writer_.Keep(*follower_);
    follower_->OnShown({log.partition, last.position});
    kept_last_ = MonotonicNow();
    kept_by_ = &log;
    if (writer_.kept_bytes() > 0) had_rows_at_ = kept_last_;
    pending_rows_.reset();
    if (!kept_since_) kept_since_ = kept_last_;
    if (!IsTimeToStore()) return absl::OkStatus();
  }
  return Annotate(WriteStaged(DurabilityOfRows()),
                  absl::StrCat("read model ", ToAbsl(name()), " up to position ", last.position.value()));
}

void Worker::TellShown(const PartitionLog& log, std::span<const store::EventView> events, const Settings& settings) {
  const Timestamp now = settings.clock->Now();
  EventMetadata metadata;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const store::EventView& event = events[i];
    if (event.index + 1 < event.count || event.position <= log.start_end || !body_->Knows(event.type)) continue;
    if (parked_.Has(Pack(log.number, event.position))) continue;
    // The projection may do without the envelope; one that does not read is no reason to stop.
    if (!codec::DecodeEnvelopeInto(event.envelope, metadata).ok()) continue;
    settings.on_shown(Shown{name(), event.position, metadata, log.open_feed->ArrivalOf(i), now});
  }
}

absl::Status Worker::Write(PartitionLog& log, Checkpoint next) {
  log.staged = std::move(next);
  return WriteStaged(store::Durability::kUnsynced);
}

store::Durability Worker::DurabilityOfRows() const {
  // Other sources may have lost the events by the next start.
  const bool can_replay = std::all_of(logs_.begin(), logs_.end(), [](const auto& log) { return log->is_store; });
  return can_replay ? store::Durability::kReplayable : store::Durability::kUnsynced;
}

absl::Status Worker::WriteStaged(store::Durability durability) {
  const absl::Status written = TryToWriteStaged(durability);
  kept_since_.reset();
  if (follower_ != nullptr) lost_ = written;
  for (const auto& log : logs_) {
    std::optional<Checkpoint> staged = std::exchange(log->staged, std::nullopt);
    if (!staged || !written.ok()) continue;
    log->checkpoint = *std::move(staged);
    board_.Reached(index_ + log->number, log->checkpoint.position, log->checkpoint.events);
    if (follower_ != nullptr) follower_->OnStored({log->partition, log->checkpoint.position});
  }
  return written;
}

absl::Status Worker::TryToWriteStaged(store::Durability durability) {
  PartitionLog& first = *logs_.front();  // its checkpoint says what concerns the whole table
  if (!first.staged) first.staged = first.checkpoint;
  first.staged->parked = parked_.CountAfterCommit();
  first.staged->has_states_in_rows = body_->has_states_in_rows();
  store::WriteBatch batch;
  std::string progress;
  for (const auto& log : logs_) AppendProgress(log->staged ? *log->staged : log->checkpoint, progress);
  ChangeSignal& changes = board_.changes();
  const bool is_watched = follower_ == nullptr && changes.is_wanted();
  std::vector<Subject> subjects;
  DAYBOOK_RETURN_IF_ERROR(row_index_.Stage(writer_, progress, batch, is_watched ? &subjects : nullptr));
  DAYBOOK_RETURN_IF_ERROR(writer_.MoveTo(batch));
  first.staged->large = writer_.large_values();
  if (daybook::internal::SeededBug("checkpoint_apart")) [[unlikely]] {
    DAYBOOK_RETURN_IF_ERROR(models_.Write(batch, durability));
    batch.Clear();
  }
  for (const auto& log : logs_) {
    if (log->staged) batch.Put(table_, CheckpointKey(log->number), EncodeCheckpoint(*log->staged));
  }
  DAYBOOK_RETURN_IF_ERROR(models_.Write(batch, durability));
  writer_.Commit();
  parked_.Commit();
  // A live read may have begun since the subjects were collected.
  if (is_watched ? !subjects.empty() : follower_ == nullptr && changes.is_wanted()) changes.Notify(name(), subjects);
  return absl::OkStatus();
}

}  // namespace daybook::projection::internal
