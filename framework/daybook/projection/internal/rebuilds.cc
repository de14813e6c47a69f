#include "daybook/projection/internal/rebuilds.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/projection/internal/replay.h"
#include "daybook/projection/internal/spare_build.h"
#include "daybook/projection/internal/stored_state.h"

namespace daybook::projection::internal {
namespace {

using daybook::internal::WaitForStop;

constexpr absl::Duration kRebuildPoll = absl::Milliseconds(20);
constexpr absl::Duration kLineageRetry = absl::Milliseconds(200);
// The live table pauses at most this long for the spare one.
constexpr absl::Duration kLevelWait = absl::Milliseconds(500);
constexpr absl::Duration kFirstEventWait = absl::Seconds(1);
constexpr absl::Duration kOldReadersWait = absl::Minutes(1);

// A damaged checkpoint counts as none, because a rebuild repairs it.
Checkpoint StoredCheckpoint(const store::KeyValue& models, const Worker& worker, std::size_t log) {
  const auto row = models.Get(worker.slot()->Get()->id, CheckpointKey(log)).value_or(std::nullopt);
  return DecodeCheckpoint(row.value_or("")).value_or(Checkpoint());
}

}  // namespace

struct Rebuilds::Job {
  Job(Worker& its_worker, std::size_t its_number) : worker(its_worker), number(its_number), name(worker.name()) {}

  Worker& worker;
  const std::size_t number;  // of the worker
  const std::string name;
  OwnRows own_rows;
  std::atomic<bool> is_outdated = false;
  std::atomic<bool> is_own = false;  // this process has written all rows

  // Under mu_.
  bool is_requested = false;
  bool is_running = false;  // its thread will look at is_requested again
  bool has_spare = false;
  std::optional<std::stop_source> replay;  // while a replay uses the spare table
  bool has_yielded = false;
  bool is_yielding = false;
  bool has_replayed = false;  // the next build continues with the spare table
  std::shared_ptr<const SpareBuild> build;
  absl::Status error;

  // Under control_mu_.
  bool takes_requests = false;
  std::jthread thread;
};

Rebuilds& Rebuilds::Of(const ProjectionRunner& runner) { return runner.impl_->rebuilds; }

Rebuilds::Rebuilds(ProjectionRunner::Impl& runner) : runner_(runner) {}
Rebuilds::~Rebuilds() = default;

void Rebuilds::Add(Worker& worker) { jobs_.push_back(std::make_unique<Job>(worker, jobs_.size())); }

Rebuilds::Job* Rebuilds::Find(std::string_view model) const {
  const auto found = std::ranges::find_if(jobs_, [&](const auto& job) { return job->name == model; });
  return found == jobs_.end() ? nullptr : found->get();
}

void Rebuilds::Declare(std::string_view model, Declaration declaration) {
  Job* const job = Find(model);
  DAYBOOK_CHECK(job != nullptr, "the runner has this embedded model");
  job->own_rows = std::move(declaration.own_rows);
  job->is_outdated = declaration.is_outdated;
  if (declaration.is_outdated) MarkWrong(*job);
}

void Rebuilds::Forbid(absl::Status why) { forbidden_ = std::move(why); }

void Rebuilds::MarkWrong(const Job& job) {
  has_had_wrong_rows_ = true;
  job.worker.slot()->Get()->is_wrong = true;
}

std::uint64_t Rebuilds::GenerationOf(std::string_view model) const {
  const Job* const job = Find(model);
  return job == nullptr ? 0 : job->worker.slot()->Get()->generation;
}

bool Rebuilds::HasWrongRows(std::string_view model) const {
  const Job* const job = has_had_wrong_rows() ? Find(model) : nullptr;
  return job != nullptr && job->worker.slot()->Get()->is_wrong;
}

bool Rebuilds::ServesEarlierRows(std::string_view model) const {
  return CheckPossible(model).ok() && !Find(model)->is_own && !HasWrongRows(model);
}

absl::Status Rebuilds::CheckPossible(std::string_view model) const {
  if (!runner_.board.Find(model) || runner_.versions.IsRemoved(model)) {
    return absl::NotFoundError(absl::StrCat("there is no projection ", ToAbsl(model)));
  }
  const Job* const job = Find(model);
  if (job != nullptr && !job->worker.has_follower()) return forbidden_;
  return absl::FailedPreconditionError(absl::StrCat(
      ToAbsl(model), job == nullptr ? " is in another database" : " is a to-do list",
      ", so only a start can rebuild it. Request that in the console, or with PUT /console/rebuilds/", ToAbsl(model)));
}

absl::Status Rebuilds::CheckFirstEvents() const {
  if (!runner_.owned_sources.empty()) return absl::OkStatus();  // a log keeps all events
  const absl::Duration deadline = MonotonicNow() + kFirstEventWait;
  for (EventSource* const source : runner_.sources) {
    const auto feed = source->Open({});
    absl::Status read = feed.status();
    if (feed.ok() && source->end() != Position()) {
      read = (*feed)->NextBatch({.events_max = 1}, std::max(deadline - MonotonicNow(), kRebuildPoll)).status();
    }
    if (absl::IsUnavailable(read)) return read;
    if (!read.ok()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "a rebuild needs all events, but this service cannot read the first ones. Let it read them from the command "
          "side, with --writes_address. The cause: ",
          read.message()));
    }
    if (MonotonicNow() > deadline) break;  // the rebuild finds any other gap
  }
  return absl::OkStatus();
}

absl::Status Rebuilds::Start(std::string_view model) {
  Job& job = *Find(model);
  const absl::MutexLock control(&control_mu_);
  job.takes_requests = true;
  DAYBOOK_ASSIGN_OR_RETURN(const auto request, runner_.models.Get(job.worker.slot()->Get()->id, kRebuildKey));
  if (request == kRowsAreWrong) MarkWrong(job);
  const bool resumes_replay = !request && !job.is_outdated && Replay::HasBegun(runner_.models, model);
  if (forbidden_.ok() && !resumes_replay) DAYBOOK_RETURN_IF_ERROR(DropSpareTable(runner_.models, model));
  job.is_own = !runner_.models.Get(job.worker.slot()->Get()->id, kCheckpointKey).value_or("").has_value();
  if (resumes_replay) {
    const absl::MutexLock lock(&mu_);
    job.has_spare = true;
  }
  if (!job.is_outdated) runner_.StartWorker(job.number);
  if (!request && !job.is_outdated) return absl::OkStatus();
  const absl::Status possible = CheckPossible(model);
  const absl::MutexLock lock(&mu_);
  job.error = possible;
  if (possible.ok()) Launch(job);
  return absl::OkStatus();
}

void Rebuilds::Stop(std::string_view model) {
  Job& job = *Find(model);
  const absl::MutexLock control(&control_mu_);
  job.takes_requests = false;
  job.thread = {};
  const auto has_no_replay = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return !job.replay; };
  const absl::MutexLock lock(&mu_);
  if (job.replay) job.replay->request_stop();
  mu_.Await(absl::Condition(&has_no_replay));
  job.has_spare = false;  // the runner ends, or drops the model
}

absl::Status Rebuilds::StoreRequest(const Job& job, std::string_view request) {
  const store::TableId table = job.worker.slot()->Get()->id;
  store::WriteBatch batch;
  if (request.empty()) {
    batch.Delete(table, kRebuildKey);
  } else {
    batch.Put(table, kRebuildKey, request);
  }
  return runner_.models.Write(batch, store::Durability::kSynced);
}

absl::Status Rebuilds::Request(std::string_view model, OldRows old_rows) {
  DAYBOOK_RETURN_IF_ERROR(CheckPossible(model));
  Job& job = *Find(model);
  const absl::MutexLock control(&control_mu_);
  if (!job.takes_requests) return absl::UnavailableError("the read models are not running");
  const absl::MutexLock switching(&switch_mu_);
  if (old_rows == OldRows::kWrong) {
    DAYBOOK_RETURN_IF_ERROR(StoreRequest(job, kRowsAreWrong));
    MarkWrong(job);
  } else if (!HasWrongRows(model)) {
    DAYBOOK_RETURN_IF_ERROR(StoreRequest(job, kRebuildRequested));
  }
  const absl::MutexLock lock(&mu_);
  Launch(job);
  return absl::OkStatus();
}

void Rebuilds::Launch(Job& job) {
  job.is_requested = true;
  if (job.replay) job.replay->request_stop();
  job.error = absl::OkStatus();
  if (std::exchange(job.is_running, true)) return;
  job.thread = daybook::internal::StartThread("rebuild", [this, &job](const std::stop_token& stop) { Run(job, stop); });
}

absl::Status Rebuilds::Cancel(std::string_view model, OldRows old_rows) {
  const absl::MutexLock control(&control_mu_);
  if (!StatusOf(model)) return absl::NotFoundError(absl::StrCat(ToAbsl(model), " is not being rebuilt"));
  Job& job = *Find(model);
  if (job.is_outdated) {
    return absl::FailedPreconditionError("this program cannot use the old rows of " + job.name +
                                         ". To serve them again, start the program that wrote them");
  }
  if (HasWrongRows(model) && old_rows != OldRows::kWrong) {
    return absl::FailedPreconditionError("the rows of " + job.name +
                                         " are marked as wrong. To serve them nevertheless, cancel with --wrong");
  }
  job.thread = {};
  const absl::MutexLock switching(&switch_mu_);
  const absl::Status withdrawn = StoreRequest(job, "");
  if (withdrawn.ok()) job.worker.slot()->Get()->is_wrong = false;
  const absl::MutexLock lock(&mu_);
  job.is_requested = false;
  job.error = withdrawn;
  return withdrawn;
}

std::optional<RebuildStatus> Rebuilds::StatusOf(std::string_view model) const {
  const Job* const job = Find(model);
  if (job == nullptr) return std::nullopt;
  RebuildStatus status;
  std::shared_ptr<const SpareBuild> build;
  {
    const absl::MutexLock lock(&mu_);
    if (!job->is_requested && job->error.ok()) return std::nullopt;
    status.error = job->error;
    build = job->build;
    if (job->is_requested && !job->has_spare && holds_ > 0) {
      status.waiting = absl::UnavailableError("it starts when the erasure sweep has ended");
    }
  }
  status.rows_are_wrong = HasWrongRows(model);
  for (const EventSource* const source : runner_.sources) status.log_end += source->end().value();
  if (build != nullptr) build->Describe(status);
  return status;
}

absl::StatusOr<bool> Rebuilds::HasOtherState(std::string_view model, const StreamId& stream,
                                             const google::protobuf::Message& empty, const Refold& refold) const {
  const Job* const job = Find(model);
  if (job == nullptr || runner_.versions.IsRemoved(model)) return false;
  const std::shared_ptr<const ModelTable> table = job->worker.slot()->Get();
  if (table->is_wrong) return false;
  return DiffersFromRefold(ReadModel(runner_.models, table->id).Snapshot(), job->worker.body(), stream, empty, refold);
}

absl::StatusOr<ReplayResult> Rebuilds::CompareWithReplay(std::string_view model, const ReplayOptions& options,
                                                         const std::stop_token& stop) {
  if (!ServesEarlierRows(model)) return ReplayResult();
  Job* const job = Find(model);
  if (StoredCheckpoint(runner_.models, job->worker, 0).parked > 0 && !job->worker.has_retried())
    return absl::UnavailableError("its parked events have not been retried yet");
  std::stop_source interrupt;
  {
    const absl::MutexLock control(&control_mu_);
    const absl::MutexLock lock(&mu_);
    if (!job->takes_requests || job->is_requested || job->is_running || (holds_ > 0 && !job->has_spare))
      return absl::UnavailableError("a rebuild or an erasure sweep is under way");
    job->replay = interrupt;
    job->has_spare = true;
  }
  const std::stop_callback forward(stop, [&interrupt] { interrupt.request_stop(); });
  DAYBOOK_ASSIGN_OR_RETURN(const ReplayResult result, RunReplay(*job, options, interrupt.get_token()));
  using Verdict = ReplayResult::Verdict;
  if (result.verdict == Verdict::kWrong) DAYBOOK_RETURN_IF_ERROR(Request(model, OldRows::kWrong));
  if (result.verdict == Verdict::kDifferent) DAYBOOK_RETURN_IF_ERROR(Request(model, OldRows::kServed));
  return result;
}

absl::StatusOr<ReplayResult> Rebuilds::RunReplay(Job& job, const ReplayOptions& options, const std::stop_token& stop) {
  absl::Status possible = CheckLineage(job, stop);
  if (possible.ok()) possible = CheckFirstEvents();
  absl::StatusOr<ReplayResult> result =
      possible.ok() ? Replay(runner_, job.worker, options, stop).Run(job.own_rows) : possible;
  using Verdict = ReplayResult::Verdict;
  const bool differs = result.ok() && (result->verdict == Verdict::kWrong || result->verdict == Verdict::kDifferent);
  bool resumes = !result.ok() && (stop.stop_requested() || absl::IsUnavailable(result.status()));
  {
    const absl::MutexLock lock(&mu_);
    if (std::exchange(job.is_yielding, false)) resumes = false;
  }
  const bool keeps = differs || (resumes && Replay::HasBegun(runner_.models, job.name));
  const absl::Status dropped = keeps ? absl::OkStatus() : DropSpareTable(runner_.models, job.name);
  const absl::MutexLock lock(&mu_);
  job.replay.reset();
  job.has_replayed = differs;
  job.has_spare = keeps || !dropped.ok();
  return dropped.ok() ? result : dropped;
}

void Rebuilds::YieldToSweep() {
  const absl::MutexLock lock(&mu_);
  for (const auto& job : jobs_) {
    if (!job->replay || std::exchange(job->has_yielded, true)) continue;
    job->is_yielding = true;
    job->replay->request_stop();
  }
}

std::shared_ptr<void> Rebuilds::Hold() {
  const auto release = [](Rebuilds* self) {
    const absl::MutexLock lock(&self->mu_);
    --self->holds_;
  };
  const absl::MutexLock lock(&mu_);
  ++holds_;
  return std::shared_ptr<Rebuilds>(this, release);
}

absl::Status Rebuilds::CheckNoSpareTable() const {
  const absl::MutexLock lock(&mu_);
  for (const auto& job : jobs_) {
    if (!job->has_spare) continue;
    return absl::UnavailableError("the read model " + job->name +
                                  " is being rebuilt, or compared with a new build; see `daybook models`");
  }
  return absl::OkStatus();
}

bool Rebuilds::AwaitTurn(Job& job, const std::stop_token& stop) {
  const auto is_free = [&]()
                           ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return !job.replay && (holds_ == 0 || job.has_spare); };
  const absl::MutexLock lock(&mu_);
  while (job.is_requested && !stop.stop_requested()) {
    if (!mu_.AwaitWithTimeout(absl::Condition(&is_free), kRebuildPoll)) continue;
    job.has_spare = true;
    return true;
  }
  job.is_running = false;
  return false;
}

void Rebuilds::Run(Job& job, const std::stop_token& stop) {
  while (AwaitTurn(job, stop)) {
    Log(LogLevel::kInfo, "rebuilding a read model beside its old rows", {{"projection", job.name}});
    const std::weak_ptr<const ModelTable> old = job.worker.slot()->Get();
    const absl::Status built = Build(job, stop);
    if (built.ok()) Log(LogLevel::kInfo, "a read model was rebuilt", {{"projection", job.name}});
    const absl::Duration deadline = MonotonicNow() + kOldReadersWait;
    while (built.ok() && !old.expired() && MonotonicNow() < deadline) {
      if (WaitForStop(stop, kRebuildPoll)) break;
    }
    const absl::Status dropped = DropSpareTable(runner_.models, job.name);
    if (!stop.stop_requested() && !(built.ok() && dropped.ok())) Fail(job, built.ok() ? dropped : built);
    const absl::MutexLock lock(&mu_);
    job.has_spare = !dropped.ok();
  }
}

void Rebuilds::Fail(Job& job, const absl::Status& why) {
  Log(LogLevel::kError, "a rebuild has failed", {{"projection", job.name}, {"error", why.ToString()}});
  const absl::MutexLock lock(&mu_);
  job.is_requested = false;
  job.error = why;
}

absl::StatusOr<std::shared_ptr<const ModelTable>> Rebuilds::PrepareSpareTable(Job& job) {
  bool has_replayed = false;
  {
    const absl::MutexLock lock(&mu_);
    has_replayed = std::exchange(job.has_replayed, false);
  }
  if (has_replayed) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto replayed, Replay::TakeOver(runner_.models, job.name));
    if (replayed != nullptr) return replayed;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto table, CreateSpareTable(runner_.models, job.name));
  store::WriteBatch batch;
  for (const auto& [key, value] : job.own_rows) batch.Put(table->id, key, value);
  DAYBOOK_RETURN_IF_ERROR(runner_.models.Write(batch, store::Durability::kUnsynced));
  return table;
}

absl::Status Rebuilds::Build(Job& job, const std::stop_token& stop) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto table, PrepareSpareTable(job));
  const auto build = std::make_shared<SpareBuild>(job.worker, runner_.options, runner_.settings, table);
  {
    const absl::MutexLock lock(&mu_);
    job.build = build;
  }
  absl::StatusOr<bool> switched = false;
  if (const absl::Status lineage = CheckLineage(job, stop); !lineage.ok()) switched = lineage;
  while (switched.ok() && !*switched) {
    switched = build->Reaches(PlacesOf(job), kLevelWait, stop);
    if (!switched.value_or(false)) continue;
    runner_.StopWorker(job.number);
    job.worker.Resume();
    switched = TrySwitch(job, *build, table, stop);
    if (!job.is_outdated) runner_.StartWorker(job.number);
  }
  build->Stop();
  const absl::MutexLock lock(&mu_);
  job.build = nullptr;
  return switched.status();
}

absl::Status Rebuilds::CheckLineage(const Job& job, const std::stop_token& stop) const {
  for (std::size_t log = 0; log < runner_.sources.size();) {
    const Checkpoint checkpoint = StoredCheckpoint(runner_.models, job.worker, log);
    const FeedStart start = {checkpoint.position, checkpoint.tip, checkpoint.cursor};
    const absl::Status held = runner_.owned_sources.empty() ? runner_.sources[log]->Open(start).status()
                                                            : runner_.owned_sources[log]->Check(start);
    if (held.ok()) {
      ++log;
    } else if (!absl::IsUnavailable(held) || WaitForStop(stop, kLineageRetry)) {
      return Annotate(held, "the old rows are kept, because they may hold changes that a rebuild would lose");
    }
  }
  return absl::OkStatus();
}

LogPlaces Rebuilds::PlacesOf(const Job& job) const {
  const std::vector<ProgressBoard::Row> rows = runner_.board.Rows();
  LogPlaces places;
  for (std::uint32_t log = 0; log < runner_.sources.size(); ++log) {
    const Position reported = rows[job.number * runner_.sources.size() + log].position;
    const Position stored = StoredCheckpoint(runner_.models, job.worker, log).position;
    places.push_back({runner_.options.partition.Plus(log), std::max(reported, stored)});
  }
  return places;
}

absl::StatusOr<bool> Rebuilds::TrySwitch(Job& job, SpareBuild& build, const std::shared_ptr<const ModelTable>& table,
                                         const std::stop_token& stop) {
  const LogPlaces places = PlacesOf(job);
  runner_.Expedite(places);
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_level, build.Reaches(places, kLevelWait, stop));
  if (!is_level) return false;
  build.Stop();
  const absl::MutexLock switching(&switch_mu_);
  const std::shared_ptr<const ModelTable> old = job.worker.slot()->Get();
  if (!old->is_wrong) DAYBOOK_RETURN_IF_ERROR(build.CheckParksNoMore(places));
  DAYBOOK_RETURN_IF_ERROR(SwitchTables(runner_.models, job.name, old->id, table->id));
  table->is_wrong = old->is_wrong.load();  // until the worker knows what the new table has parked
  job.worker.UseTable(table);
  table->is_wrong = false;
  job.is_outdated = false;
  job.is_own = true;
  const absl::MutexLock lock(&mu_);
  job.is_requested = false;
  return true;
}

}  // namespace daybook::projection::internal
