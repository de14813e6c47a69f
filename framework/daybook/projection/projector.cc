#include "daybook/projection/projector.h"

#include <algorithm>
#include <optional>
#include <span>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/projection/internal/packed_position.h"
#include "daybook/projection/internal/partial_progress.h"
#include "daybook/projection/internal/projector_impl.h"
#include "daybook/projection/internal/worker.h"

namespace daybook::projection {

namespace {

absl::Status NoSuchProjection(std::string_view name) {
  return absl::NotFoundError(absl::StrCat("there is no projection ", ToAbsl(name)));
}

using internal::ProgressBoard;

// After a start, every remote partition is unreachable until its holder first responds.
constexpr absl::Duration kFirstResponseWait = absl::Seconds(10);

// A projection's rows taken together: positions are numbers of events.
struct Progress {
  Position position;
  Position start_end;
  Position began;
  std::uint64_t events = 0;
  bool started = true;
  bool caught_up = true;
  absl::Duration started_at;
  absl::Status error;
};
Progress Sum(std::span<const ProgressBoard::Row> rows) {
  Progress all;
  all.started_at = rows.front().started_at;
  for (const ProgressBoard::Row& row : rows) {
    all.position = all.position.Plus(row.position.value());
    all.start_end = all.start_end.Plus(row.start_end.value());
    all.began = all.began.Plus(row.began.value());
    all.events += row.events;
    all.started = all.started && row.started;
    all.caught_up = all.caught_up && row.CaughtUp();
    if (all.error.ok()) all.error = row.error;
  }
  return all;
}

std::optional<absl::Duration> TimeLeft(const Progress& row, Position log_end, const Clock& clock) {
  if (!row.started || row.caught_up || !row.error.ok() || row.position <= row.began) return std::nullopt;
  const auto done = static_cast<double>(row.position.value() - row.began.value());
  const auto left = static_cast<double>(log_end.value() - std::min(row.position, log_end).value());
  return (clock.Monotonic() - row.started_at) * (left / done);
}

// A model with wrong rows counts as one that is being built, or as stopped if its rebuild has failed.
void ShowWrongRows(const internal::RebuildStatus& rebuild, ProjectionStatus& status) {
  status.caught_up = false;
  status.error = rebuild.error;
  status.waiting = rebuild.waiting.ok() ? rebuild.waiting : WithReason(rebuild.waiting, "CATCHING_UP");
  status.time_left = rebuild.time_left;
}

}  // namespace

bool ProjectionStatus::IsPast(const LogPlaces& places) const {
  return std::all_of(places.begin(), places.end(), [this](const LogPlace& place) {
    return std::any_of(partitions.begin(), partitions.end(), [&](const PartitionProgress& one) {
      return one.partition == place.partition && one.position >= place.position;
    });
  });
}

ProjectionRunner::ProjectionRunner(store::EventStore& store, store::KeyValue& read_models, ProjectorOptions options)
    : impl_(MakeImpl({&store}, read_models, std::move(options))) {}

ProjectionRunner::ProjectionRunner(const std::vector<store::EventStore*>& logs, store::KeyValue& read_models,
                                   ProjectorOptions options)
    : impl_(MakeImpl(logs, read_models, std::move(options))) {}

ProjectionRunner::ProjectionRunner(EventSource& source, store::KeyValue& read_models, ProjectorOptions options)
    : impl_(std::make_unique<Impl>(std::vector<std::unique_ptr<internal::LogSource>>(),
                                   std::vector<EventSource*>{&source}, read_models, std::move(options))) {}

ProjectionRunner::ProjectionRunner(std::span<EventSource* const> sources, store::KeyValue& read_models,
                                   ProjectorOptions options)
    : impl_(std::make_unique<Impl>(std::vector<std::unique_ptr<internal::LogSource>>(),
                                   std::vector<EventSource*>(sources.begin(), sources.end()), read_models,
                                   std::move(options))) {}

std::unique_ptr<ProjectionRunner::Impl> ProjectionRunner::MakeImpl(const std::vector<store::EventStore*>& logs,
                                                                   store::KeyValue& read_models,
                                                                   ProjectorOptions options) {
  std::vector<std::unique_ptr<internal::LogSource>> owned;
  std::vector<EventSource*> sources;
  for (store::EventStore* const log : logs) {
    sources.push_back(owned.emplace_back(std::make_unique<internal::LogSource>(*log)).get());
  }
  return std::make_unique<Impl>(std::move(owned), std::move(sources), read_models, std::move(options));
}

ProjectionRunner::~ProjectionRunner() { Stop(); }

absl::Status ProjectionRunner::AddBody(std::unique_ptr<internal::ProjectionBody> body) {
  DAYBOOK_CHECK(!impl_->started, "projections are added before Start");
  DAYBOOK_CHECK(impl_->externals.empty(), "external read models are added last");
  if (impl_->board.Find(body->name())) {
    return absl::AlreadyExistsError(absl::StrCat("projection ", ToAbsl(body->name()), " was added before"));
  }
  DAYBOOK_RETURN_IF_ERROR(body->CheckUpcasters());
  DAYBOOK_ASSIGN_OR_RETURN(const auto table, internal::OpenLiveTable(impl_->models, body->name()));
  DAYBOOK_ASSIGN_OR_RETURN(const std::size_t index, impl_->board.AddName(body->name()));
  body->LimitMemory(impl_->options.fold_cache_bytes_max);
  body->SetPartitions(static_cast<std::uint32_t>(impl_->sources.size()));
  impl_->workers.push_back(std::make_unique<internal::Worker>(
      index, std::move(body), impl_->sources, impl_->options.partition, impl_->models, table, impl_->board));
  impl_->rebuilds.Add(*impl_->workers.back());
  impl_->was_ready.emplace_back(false);
  impl_->board.SetParked(index, impl_->workers.back()->parked());
  return absl::OkStatus();
}

void ProjectionRunner::RecogniseTypes(internal::KnowsType knows) {
  DAYBOOK_CHECK(!impl_->started, "aggregates are recognised before Start");
  impl_->recognised.push_back(std::move(knows));
}

absl::Status ProjectionRunner::Follow(std::string_view name, std::shared_ptr<RowFollower> follower) {
  DAYBOOK_CHECK(!impl_->started, "projections are followed from the start");
  internal::Worker* const worker = Find(name);
  if (worker == nullptr) return NoSuchProjection(name);
  worker->SetFollower(std::move(follower));
  return absl::OkStatus();
}

internal::ChangeSignal& ProjectionRunner::Changes() const { return impl_->board.changes(); }

void ProjectionRunner::Index(std::string_view name, const internal::RowIndex& index) {
  internal::Worker* const worker = Find(name);
  DAYBOOK_CHECK(worker != nullptr && !impl_->started, "a projection is indexed between Add and Start");
  worker->SetIndex(index);
}

void ProjectionRunner::Start() {
  DAYBOOK_CHECK(!impl_->started, "a runner starts once");
  impl_->started = true;
  impl_->started_at = impl_->options.clock->Monotonic();
  internal::Worker::Settings& settings = impl_->settings;
  settings.limits = {impl_->options.batch_events_max, impl_->options.batch_bytes_max};
  settings.known_elsewhere = [impl = impl_.get()](std::string_view type) { return impl->KnownElsewhere(type); };
  settings.on_shown = impl_->options.on_shown;
  settings.clock = impl_->options.clock;
  settings.first_events = &impl_->first_events;
  settings.parked = {impl_->options.parked_events_max, impl_->options.parked_bytes_max};
  const absl::Status versions = impl_->versions.Load(impl_->options.builds_old_versions);
  const std::size_t logs = impl_->sources.size();
  {
    absl::MutexLock lock(&impl_->stop_mu);
    impl_->threads.resize(impl_->workers.size() * logs);
  }
  for (std::size_t i = 0; i < impl_->workers.size(); ++i) {
    const std::string_view name = impl_->workers[i]->name();
    absl::Status status = versions;
    if (status.ok()) {  // adding a removed version has made its table again
      status = impl_->versions.IsRemoved(name) ? internal::DropModel(impl_->models, name) : impl_->rebuilds.Start(name);
    }
    for (std::size_t log = 0; log < logs && !status.ok(); ++log) impl_->board.Failed(i * logs + log, status);
  }
  absl::MutexLock lock(&impl_->stop_mu);
  impl_->StartExternals();
}

void ProjectionRunner::Impl::StartWorker(std::size_t number) {
  internal::Worker* const worker = workers[number].get();
  absl::MutexLock lock(&stop_mu);
  for (std::size_t log = 0; log < sources.size(); ++log) {
    threads[number * sources.size() + log] = daybook::internal::StartThread(
        "p:" + std::string(worker->name()), [this, worker, log] { worker->Run(log, settings); });
  }
}

void ProjectionRunner::Impl::StopWorker(std::size_t number) {
  workers[number]->Cancel();
  std::vector<std::jthread> ended;  // joined after the lock is released
  absl::MutexLock lock(&stop_mu);
  const std::size_t end = std::min(threads.size(), (number + 1) * sources.size());
  for (std::size_t i = number * sources.size(); i < end; ++i) ended.push_back(std::move(threads[i]));
}

void ProjectionRunner::Stop() {
  for (const auto& worker : impl_->workers) impl_->rebuilds.Stop(worker->name());  // first, because they start workers
  for (const auto& worker : impl_->workers) worker->Cancel();
  {
    absl::MutexLock lock(&impl_->stop_mu);
    for (std::jthread& thread : impl_->threads) thread.request_stop();
    impl_->threads.clear();  // joins
  }
  impl_->board.Stop();
}

internal::Worker* ProjectionRunner::Find(std::string_view name) const {
  for (const auto& worker : impl_->workers) {
    if (worker->name() == name) return worker.get();
  }
  return nullptr;
}

void ProjectionRunner::Impl::Expedite(const LogPlaces& places) const {
  for (const LogPlace& place : places) {
    const std::size_t log = place.partition.value() - options.partition.value();
    store::MovableLog* const movable = log < owned_sources.size() ? owned_sources[log]->movable() : nullptr;
    if (movable != nullptr) movable->Expedite(place.position);
  }
}

absl::Status ProjectionRunner::Impl::OnlyUnreachable(std::span<const ProgressBoard::Row> rows) const {
  absl::Status unreachable;
  if (owned_sources.empty() || std::ranges::none_of(rows, &ProgressBoard::Row::CaughtUp)) return unreachable;
  if (options.clock->Monotonic() - started_at < kFirstResponseWait) return unreachable;
  for (const ProgressBoard::Row& row : rows) {
    if (row.CaughtUp()) continue;
    const store::MovableLog* const log = owned_sources[row.log]->movable();
    const absl::Status reach = log == nullptr ? absl::OkStatus() : log->CheckReachable();
    if (reach.ok() || !row.error.ok()) return absl::OkStatus();
    unreachable.Update(reach);
  }
  return unreachable;
}

const internal::ParkedEvents* ProjectionRunner::Impl::ParkedOf(std::string_view name) const {
  for (const auto& worker : workers) {
    if (worker->name() == name) return &worker->parked();
  }
  for (const ExternalEntry& entry : externals) {
    if (entry.model->name() == name) return &entry.parked;
  }
  return nullptr;
}

absl::StatusOr<ReadModel> ProjectionRunner::Model(std::string_view name) const {
  if (External(name) != nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("the rows of ", ToAbsl(name), " are in another database: read them there"));
  }
  const internal::Worker* const worker = Find(name);
  if (worker == nullptr) return NoSuchProjection(name);
  const auto* const family = impl_->versions.Find(name);
  return internal::ServedTables::Follow(impl_->models, family != nullptr ? family->tables : worker->tables());
}

absl::StatusOr<std::vector<ParkedKey>> ProjectionRunner::Parked(std::string_view name, std::string_view after,
                                                                std::size_t limit) const {
  const internal::ParkedEvents* const parked = impl_->ParkedOf(name);
  if (parked == nullptr) return NoSuchProjection(name);
  std::vector<ParkedKey> keys = parked->List(after, limit);
  for (ParkedKey& key : keys) {
    key.partition = impl_->options.partition.Plus(static_cast<std::uint32_t>(internal::LogOf(key.first)));
    key.first = internal::Unpack(key.first);
  }
  return keys;
}

std::uint64_t ProjectionRunner::ParkedEvents(std::string_view name) const {
  const internal::ParkedEvents* const parked = impl_->ParkedOfServed(name);
  return parked == nullptr ? 0 : parked->events();
}

bool ProjectionRunner::IsParked(std::string_view name, std::string_view stream_key) const {
  const internal::ParkedEvents* const parked = impl_->ParkedOfServed(name);
  return parked != nullptr && parked->HasStreamKey(stream_key);
}

void ProjectionRunner::Release(std::string_view name, Unpark how, std::optional<std::string> key,
                               UnparkedHandler done) {
  if (auto* const external = External(name)) return external->Release(how, std::move(key), std::move(done));
  internal::Worker* const worker = Find(name);
  if (worker == nullptr) return done(NoSuchProjection(name));
  worker->Release(how, std::move(key), std::move(done));
}

std::size_t ProjectionRunner::partitions() const { return impl_->sources.size(); }

std::vector<std::string> ProjectionRunner::Names() const { return impl_->board.Names(); }

absl::StatusOr<LogPlaces> ProjectionRunner::PlacesOf(Position position) const {
  if (impl_->sources.size() == 1) return LogPlaces{{impl_->options.partition, position}};
  return absl::InvalidArgumentError(absl::StrCat("there are ", impl_->sources.size(), " partitions: position ",
                                                 position.value(), " can be in any; name the partition, too"));
}

void ProjectionRunner::WhenReached(std::vector<std::string> names, Position position, absl::Duration timeout,
                                   ReachedHandler done) {
  absl::StatusOr<LogPlaces> places = PlacesOf(position);
  if (!places.ok()) return done(std::move(places).status());
  WhenReached(std::move(names), *std::move(places), timeout, std::move(done));
}

void ProjectionRunner::WhenReached(std::vector<std::string> names, LogPlaces places, absl::Duration timeout,
                                   ReachedHandler done) {
  const bool reads_feeds = std::ranges::any_of(names, [this](const auto& name) { return External(name) == nullptr; });
  if (reads_feeds) impl_->Expedite(places);
  if (impl_->versions.empty()) return impl_->board.WhenReached(names, places, timeout, std::move(done));
  std::vector<std::string> served;
  for (const std::string& name : names) served.push_back(ServedVersion(name));
  const absl::Duration deadline = impl_->options.clock->Monotonic() + timeout;
  impl_->board.WhenReached(
      served, places, timeout,
      [this, names = std::move(names), served, places, deadline, done = std::move(done)](absl::Status status) mutable {
        // If another version is served by now, it may have come less far than this one since.
        const auto is_served = [this](const std::string& name) { return ServedVersion(name) == name; };
        if (!status.ok() || std::all_of(served.begin(), served.end(), is_served)) return done(std::move(status));
        WhenReached(std::move(names), std::move(places), deadline - impl_->options.clock->Monotonic(), std::move(done));
      });
}

void ProjectionRunner::WhenReached(std::string_view name, Position position, absl::Duration timeout,
                                   ReachedHandler done) {
  WhenReached(std::vector<std::string>{std::string(name)}, position, timeout, std::move(done));
}

absl::Status ProjectionRunner::WaitUntil(const std::vector<std::string>& names, const LogPlaces& places,
                                         absl::Duration timeout) {
  return Await([&](ReachedHandler done) { WhenReached(names, places, timeout, std::move(done)); });
}

absl::Status ProjectionRunner::WaitUntil(const std::vector<std::string>& names, Position position,
                                         absl::Duration timeout) {
  return Await([&](ReachedHandler done) { WhenReached(names, position, timeout, std::move(done)); });
}

absl::Status ProjectionRunner::WaitUntil(std::string_view name, Position position, absl::Duration timeout) {
  return WaitUntil(std::vector<std::string>{std::string(name)}, position, timeout);
}

std::vector<std::string> ProjectionRunner::Pending(const std::vector<std::string>& names, Position position) const {
  const absl::StatusOr<LogPlaces> places = PlacesOf(position);
  return places.ok() ? Pending(names, *places) : names;
}

std::vector<std::string> ProjectionRunner::Pending(const std::vector<std::string>& names,
                                                   const LogPlaces& places) const {
  std::vector<std::string> pending;
  for (const std::string& name : names) {
    if (!impl_->board.Pending({ServedVersion(name)}, places).empty()) pending.push_back(name);
  }
  return pending;
}

std::vector<ProjectionStatus> ProjectionRunner::Status() const {
  std::vector<ProjectionStatus> out;
  const std::vector<ProgressBoard::Row> rows = impl_->board.Rows();
  const std::size_t logs = impl_->sources.size();
  std::vector<Position> ends;
  for (const EventSource* const source : impl_->sources) ends.push_back(source->end());
  for (std::size_t i = 0; i < rows.size() / logs; ++i) {
    const std::span<const ProgressBoard::Row> own = std::span(rows).subspan(i * logs, logs);
    const Progress row = Sum(own);
    if (impl_->versions.IsRemoved(own.front().name)) continue;
    ProjectionStatus& status = out.emplace_back();
    status.name = own.front().name;
    status.is_external = i >= impl_->workers.size();
    Position log_end;
    for (std::uint32_t log = 0; log < logs; ++log) {
      // Another instance can write an external model from events that this one lacks.
      const Position end =
          status.is_external ? std::max({ends[log], own[log].position, own[log].start_end}) : ends[log];
      status.partitions.push_back({impl_->options.partition.Plus(log), own[log].position, end});
      log_end = log_end.Plus(end.value());
    }
    status.position = row.position;
    status.log_end = log_end;
    status.lag_events = log_end > row.position ? log_end.value() - row.position.value() : 0;
    status.events = row.events;
    status.caught_up = row.caught_up;
    status.error = row.error;
    if (status.is_external) {
      status.waiting = External(status.name)->waiting();
    } else {
      status.waiting = impl_->workers[i]->stall(*impl_->options.clock);
      if (status.waiting.ok()) status.waiting = impl_->workers[i]->waiting();
    }
    if (!status.caught_up) {  // internal::HasAllReachable relies on this reason
      if (internal::HasAllReachable(status)) status.waiting = WithReason(status.waiting, "CATCHING_UP");
      if (absl::Status only = impl_->OnlyUnreachable(own); !only.ok()) status.waiting = std::move(only);
    }
    status.parked = own.front().parked->Count();
    status.served = !impl_->versions.IsIdle(status.name);
    status.time_left = TimeLeft(row, log_end, *impl_->options.clock);
    if (impl_->rebuilds.HasWrongRows(status.name)) {
      ShowWrongRows(impl_->rebuilds.StatusOf(status.name).value_or(internal::RebuildStatus()), status);
    }
  }
  return out;
}

bool ProjectionRunner::AnyStopped() const { return impl_->board.AnyFailed(); }

absl::Status ProjectionRunner::Readiness() const {
  std::vector<std::string> stopped;
  std::vector<std::string> behind;
  std::string cause;
  const auto add_stopped = [&](const std::string& prefix, const absl::Status& error) {
    stopped.push_back(absl::StrCat(prefix, error.message()));
    if (cause.empty()) cause = daybook::internal::CauseOf(error);
  };
  const std::vector<ProgressBoard::Row> rows = impl_->board.Rows();
  const std::size_t logs = impl_->sources.size();
  for (std::size_t i = 0; i < impl_->workers.size(); ++i) {
    const std::string& name = rows[i * logs].name;
    const std::span<const ProgressBoard::Row> own = std::span(rows).subspan(i * logs, logs);
    const Progress row = Sum(own);
    if (!row.caught_up && !impl_->OnlyUnreachable(own).ok()) impl_->was_ready[i] = true;
    if (impl_->versions.IsIdle(name)) continue;
    if (impl_->rebuilds.HasWrongRows(name)) {
      const internal::RebuildStatus rebuild = impl_->rebuilds.StatusOf(name).value_or(internal::RebuildStatus());
      if (!rebuild.error.ok()) add_stopped(name + " cannot be rebuilt: ", rebuild.error);
      behind.push_back(absl::StrCat(name, " is being rebuilt, and is at ", rebuild.position, " of ", rebuild.log_end));
    } else if (!row.error.ok()) {
      const std::string reason = ReasonOf(row.error);
      add_stopped(absl::StrCat(name, ": ", reason, reason.empty() ? "" : ": "), row.error);
    } else if (!row.caught_up && !impl_->was_ready[i]) {
      std::string why = row.started ? absl::StrCat(name, " is at ", row.position.value(), " of ", row.start_end.value())
                                    : absl::StrCat(name, " has not started");
      const absl::Status waiting = impl_->workers[i]->waiting();
      if (!waiting.ok()) absl::StrAppend(&why, ": ", waiting.message());
      behind.push_back(std::move(why));
    } else if (const absl::Status stall = impl_->workers[i]->stall(*impl_->options.clock); !stall.ok()) {
      behind.push_back(absl::StrCat(name, ": ", stall.message()));
    }
  }
  if (!stopped.empty()) {
    return daybook::internal::WithCause(absl::FailedPreconditionError(absl::StrJoin(stopped, "; ")), cause);
  }
  if (!behind.empty()) return absl::UnavailableError(absl::StrJoin(behind, "; "));
  return absl::OkStatus();
}

absl::Status ProjectionRunner::DropTable(std::string_view name) {
  if (impl_->board.Find(name)) {
    return absl::FailedPreconditionError(absl::StrCat("table ", ToAbsl(name), " belongs to a projection in use"));
  }
  DAYBOOK_RETURN_IF_ERROR(internal::DropSpareTable(impl_->models, name));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string live, internal::LiveTableOf(impl_->models, name));
  return impl_->models.DropTable(live);
}

}  // namespace daybook::projection
