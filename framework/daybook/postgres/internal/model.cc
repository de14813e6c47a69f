#include "daybook/postgres/internal/model.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::postgres::internal {
namespace {

// Events collect for this long, unless somebody waits for them.
constexpr absl::Duration kWriteInterval = absl::Milliseconds(20);
// The same once no batch has been written, and nobody has waited, for kRestAfter.
constexpr absl::Duration kRestInterval = absl::Milliseconds(100);
constexpr absl::Duration kRestAfter = absl::Seconds(2);
// How often the checkpoints are read: while a request waits for another writer, while that has work, and otherwise.
constexpr absl::Duration kPollWhileAwaited = absl::Milliseconds(3);
constexpr absl::Duration kPollWhileBehind = absl::Milliseconds(100);
constexpr absl::Duration kPollWhileIdle = absl::Seconds(1);
// After this time without progress, the writer counts as stalled.
constexpr absl::Duration kSilenceReported = absl::Seconds(5);
constexpr absl::Duration kSilenceCheckInterval = absl::Seconds(1);  // a multiple of the steps of Connection::OnSilence
constexpr char kServerDiskFull[] = "53100";

// A writer loads its states before it begins, so only a frozen or disconnected one keeps the server waiting.
// idle_in_transaction_session_timeout would not end it in the middle of a pipeline.
absl::Status EndStalledWriters(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Result ended,
      database.Query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                     "WHERE datname = current_database() AND usename = session_user "
                     "AND application_name = current_setting('application_name') AND xact_start IS NOT NULL "
                     "AND wait_event_type = 'Client' AND state_change < now() - interval '5 seconds'"));
  if (ended.rows() > 0) {
    Log(LogLevel::kWarning, "ended the PostgreSQL sessions of stalled writers",
        {{"sessions", std::int64_t{ended.rows()}}});
  }
  return absl::OkStatus();
}

}  // namespace

Model::Model(Options options, std::unique_ptr<Translator> translator, app::Engine& engine)
    : options_(std::move(options)),
      schema_(SchemaOf(options_.catalog.service(), options_.definition.name)),
      checkpoints_(schema_, engine.models().partitions()),
      translator_(std::move(translator)),
      engine_(engine),
      shown_(engine.models().partitions()),
      watch_(options_.database, checkpoints_, engine.models().partitions()) {}

runtime::internal::LeaderWork Model::AsLeaderWork() const {
  const auto progress = [this](PartitionId partition) {
    return watch_.Progress(partition, app::internal::EngineCore::Of(engine_).raw_log(partition).DurableWatermark());
  };
  return {"the read model " + options_.definition.name, progress, [this] { return watch_.Probe(); }};
}

void Model::Run(projection::internal::ExternalProgress& progress, const std::stop_token& stop) {
  progress_ = &progress;
  started_at_ = MonotonicNow();
  const ModelContext context = {
      options_.definition.name, schema_, engine_, *translator_, sweeps_, checkpoints_, progress};
  for (std::uint32_t i = 0; i < shown_.size(); ++i) partitions_.emplace_back(context, PartitionId(i), shown_[i]);
  do {
    const absl::Status ended = RunSession(stop);
    if (ended.ok() || stop.stop_requested()) break;
    // After a successful start, the same errors usually mean that the schema was dropped for a rebuild.
    const bool needs_repair = !is_prepared_ && (absl::IsFailedPrecondition(ended) || absl::IsInvalidArgument(ended));
    if (needs_repair) {
      for (PartitionSync& partition : partitions_) partition.ShowError(ended);
    }
    const bool needs_operator = needs_repair || SqlStateOf(ended) == kServerDiskFull;
    watch_.Set(needs_operator ? WriterWatch::State::kResting : WriterWatch::State::kFailing);
    SetWaiting(needs_repair ? absl::OkStatus() : ended);
    AnswerRequests(absl::UnavailableError(ended.message()));
  } while (!daybook::internal::WaitForStop(stop, backoff_.Next()));
  watch_.Set(WriterWatch::State::kResting);
  if (is_removed_) rows_ = Rows::kUnused;
  partitions_.clear();
  translator_->Reset();
  {
    const absl::MutexLock lock(&mu_);
    has_ended_ = true;
  }
  AnswerRequests(absl::CancelledError("the read model no longer runs"));
}

absl::Status Model::RunSession(const std::stop_token& stop) {
  is_prepared_ = false;
  const auto on_silence = [this, &stop](absl::Duration silence) { return OnSilence(silence, stop); };
  const SessionOptions session = {
      .application = "daybook writer " + options_.catalog.service(),
      .settings = {{"lock_timeout", "2s"}, {"statement_timeout", "0"}, {"search_path", Quote(schema_) + ", public"}},
      .only_reads = app::internal::EngineCore::Of(engine_).has_external_events()};
  DAYBOOK_ASSIGN_OR_RETURN(Connection database, Connection::Open(options_.database, session, on_silence));
  watch_.BeginSession(database, session);
  claim_.clear();  // the other instances may have been unable to reject it
  while (!stop.stop_requested() && !(is_removed_ && progress_->NoteRemoved())) {
    const absl::Status status = Step(database);
    if (!status.ok()) is_blocked_ = true;
    if (!status.ok() && !absl::IsAborted(status)) return status;
    if (!difference_) NoteWritten();
    if (status.ok()) continue;
    SetWaiting(status);
    checkpoints_due_ = absl::ZeroDuration();
    DAYBOOK_RETURN_IF_ERROR(EndStalledWriters(database));
    AnswerRequests(absl::UnavailableError(absl::StrCat(status.message(), ". Try again")));
    daybook::internal::WaitForStop(stop, kWriteInterval);
  }
  return absl::OkStatus();
}

absl::Status Model::OnSilence(absl::Duration silence, const std::stop_token& stop) {
  if (stop.stop_requested()) return absl::CancelledError("the service is stopping");
  const absl::Duration interval = engine_.is_shared() ? kSilenceCheckInterval : kSilenceReported;
  const absl::Duration before = MonotonicNow();
  const bool is_frozen = silence % interval == absl::ZeroDuration() && watch_.CheckSilence();
  if (silence + (MonotonicNow() - before) < kSilenceReported) return absl::OkStatus();
  const absl::Status silent =
      absl::UnavailableError("PostgreSQL does not respond: check the server and pg_stat_activity");
  SetWaiting(silent);
  // A batch may take any time, but an operator's request must not hang.
  return is_frozen || open_requests_ > 0 ? silent : absl::OkStatus();
}

absl::Status Model::Step(Connection& database) {
  // The previous leader may have run another release, which has added columns.
  for (PartitionSync& partition : partitions_) {
    if (partition.BeginTerm()) is_prepared_ = false;
  }
  if (is_marked_wrong_) {
    served_generation_ = 0;
    is_marked_wrong_ = false;
    is_prepared_ = false;
  }
  if (!is_prepared_) DAYBOOK_RETURN_IF_ERROR(Prepare(database));
  if (MonotonicNow() >= versions_due_) {
    DAYBOOK_RETURN_IF_ERROR(PollVersions(database));
    if (!is_removed_ && !difference_) DAYBOOK_RETURN_IF_ERROR(PollRecord(database));
  }
  if (is_removed_) {  // this process may still have to switch to another version
    AnswerRequests(absl::NotFoundError(absl::StrCat("the data of ", options_.definition.name, " was removed")));
    daybook::internal::Sleep(kWriteInterval);
    return absl::OkStatus();
  }
  if (!difference_ && !sweeps_.finding().empty()) {
    difference_ = {.kind = Difference::Kind::kErasure, .why = sweeps_.finding(), .is_urgent = true};
  }
  if (difference_) return AwaitRebuild(database);
  if (MonotonicNow() >= checkpoints_due_) DAYBOOK_RETURN_IF_ERROR(PollCheckpoints(database));
  bool has_backlog = false;
  absl::Status leaders;
  for (PartitionSync& partition : partitions_) {
    if (partition.awaits_leader()) leaders.Update(partition.CheckLeader(options_.leader_lacks));
    if (!partition.has_work()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_more, partition.WriteBatch(database));
    has_backlog = has_backlog || has_more;
    active_at_ = MonotonicNow();
    NoteWritten();
    if (!is_blocked_) advanced_at_ms_ = absl::ToInt64Milliseconds(MonotonicNow());
  }
  is_blocked_ = false;
  advanced_at_ms_ = absl::ToInt64Milliseconds(MonotonicNow());
  SetWaiting(leaders);
  backoff_.Reset();
  AnswerRequests(&database);
  if (!has_backlog) Pause();
  return absl::OkStatus();
}

void Model::NoteWritten() {
  watch_.Set(WriterWatch::State::kWorking);
  for (std::size_t i = 0; i < partitions_.size(); ++i) watch_.NoteWritten(i, partitions_[i].written());
}

void Model::Pause() {
  const bool rests = MonotonicNow() - active_at_ > kRestAfter;
  const bool is_awaited = progress_->PauseUnlessAwaited(rests ? kRestInterval : kWriteInterval);
  if (is_awaited) active_at_ = MonotonicNow();
  if (is_awaited && !std::ranges::all_of(partitions_, &PartitionSync::leads)) {
    checkpoints_due_ = absl::ZeroDuration();
  } else if (std::ranges::any_of(partitions_, &PartitionSync::awaits_leader)) {
    checkpoints_due_ = std::min(checkpoints_due_, MonotonicNow() + kPollWhileBehind);
  }
  if (is_awaited && std::ranges::none_of(partitions_, &PartitionSync::has_work))
    daybook::internal::Sleep(kPollWhileAwaited);
}

absl::Status Model::PollVersions(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> live, options_.catalog.LiveVersions(database));
  if (live.empty()) return absl::UnavailableError("another release has removed this read model, so it is built again");
  progress_->SwitchTo(live.front(), kPollWhileIdle, [](const absl::Status& /*the next poll tries again*/) {});
  is_removed_ = std::ranges::count(live, name()) == 0;
  versions_due_ = MonotonicNow() + kPollWhileIdle;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Checkpoint>> Model::ReadCheckpoints(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<Checkpoint> stored, checkpoints_.Read(database));
  if (stored.front().generation == generation_) return stored;
  is_prepared_ = false;
  return absl::AbortedError("the tables were replaced");
}

absl::Status Model::PollCheckpoints(Connection& database) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<Checkpoint> stored, ReadCheckpoints(database));
  for (std::size_t i = 0; i < stored.size(); ++i)
    DAYBOOK_RETURN_IF_ERROR(partitions_[i].Observe(database, std::move(stored[i])));
  if (std::ranges::any_of(partitions_, &PartitionSync::has_conflict)) {
    rows_ = Rows::kUnused;
  } else if (std::ranges::all_of(partitions_, &PartitionSync::is_shown)) {
    rows_ = Rows::kComparable;
  }
  checkpoints_due_ = MonotonicNow() + kPollWhileIdle;
  return absl::OkStatus();
}

void Model::SetWaiting(const absl::Status& why) {
  const absl::Status next = why.ok() ? why : absl::UnavailableError(why.message());
  {
    const absl::MutexLock lock(&mu_);
    if (std::exchange(waiting_, next) == next) return;
  }
  if (why.ok()) return Log(LogLevel::kInfo, "a read model no longer waits", {{"projection", options_.definition.name}});
  Log(LogLevel::kWarning, "a read model waits, and keeps trying",
      {{"projection", options_.definition.name}, {"error", StorableText(why)}});
}

absl::Status Model::waiting() const {
  const absl::MutexLock lock(&mu_);
  return waiting_;
}

void Model::AwaitFirstCheck() const {
  while (rows_ != Rows::kUnused && MonotonicNow() < absl::Milliseconds(held_until_ms_.load()))
    daybook::internal::Sleep(kWriteInterval);
}

absl::Status Model::BeginRead(Connection& database) const {
  std::vector<std::uint64_t> shown;  // before the snapshot
  for (const ShownPositions& positions : shown_) shown.push_back(positions.highest);
  const std::vector<std::uint64_t> highest = shown;
  if (MonotonicNow() - absl::Milliseconds(advanced_at_ms_.load()) > kSilenceReported) {
    const LogPlaces ends = engine_.LogEnds();
    for (std::size_t i = 0; i < shown.size(); ++i) shown[i] = std::max(shown[i], ends[i].position.value());
  }
  DAYBOOK_RETURN_IF_ERROR(database.BeginSnapshot(schema_));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Checkpoint> stored, checkpoints_.Read(database));
  if (is_marked_wrong_ || stored.front().generation != served_generation_) {
    return absl::FailedPreconditionError("the tables may not fit this program");
  }
  for (std::size_t i = 0; i < stored.size(); ++i) {
    if (stored[i].mark.position.value() < shown[i]) return absl::FailedPreconditionError("the tables lack events");
    if (shown_[i].current < highest[i]) return absl::FailedPreconditionError("a rebuild may have parked events");
  }
  return absl::OkStatus();
}

}  // namespace daybook::postgres::internal
