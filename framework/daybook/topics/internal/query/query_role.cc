#include "daybook/topics/internal/query/query_role.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <filesystem>
#include <limits>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/first_load.h"
#include "daybook/app/engine.h"
#include "daybook/app/ticks.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/topic_event_source.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/topics/internal/publish/stage_status.h"
#include "daybook/topics/internal/query/checked_events.h"
#include "daybook/topics/internal/query/command_service_watch.h"
#include "daybook/topics/internal/query/query_checks.h"
#include "daybook/topics/internal/query/query_source_file.h"
#include "daybook/topics/internal/query/query_topics.h"
#include "daybook/topics/internal/query/remote_events.h"
#include "daybook/topics/internal/query/remote_writes.h"
#include "daybook/topics/internal/schemas_topic.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kDiscoveryTimeout = absl::Seconds(2);
constexpr absl::Duration kSourceCheckInterval = absl::Milliseconds(100);
constexpr absl::Duration kPositionSaveInterval = absl::Seconds(5);

// Backups of read models are pruned only in favour of read models with the same identity.
absl::Status IdentifyDirectory(const app::DataDirectory& directory) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto recorded, store::internal::ReadHistoryFile(directory.path));
  const bool belongs_to_log = !recorded.logs.empty();
  if (belongs_to_log || (recorded.identity != 0 && !directory.is_new)) return absl::OkStatus();
  return store::internal::WriteHistoryFile(directory.path, {.identity = store::internal::NewLogId()});
}

// Its pointers refer to parts of the host.
class QueryRole final : public app::Extension {
 public:
  QueryRole(QueryRoleOptions options, bus::Bus* bus) : options_(std::move(options)), bus_(bus) {}

  bool RunsInQueryService() const override { return true; }
  absl::Status Configure(app::EngineOptions& engine, app::Host& host) override;
  absl::Status Start(app::Engine& engine, app::Host& host) override;

 private:
  bool is_direct() const { return options_.events_from == EventsFrom::kCommandSide; }

  absl::StatusOr<std::size_t> FindPartitions(const app::EngineOptions& engine, app::Host& host);
  absl::StatusOr<std::size_t> DiscoverPartitions() const;
  absl::Status OpenSources(const app::internal::ServiceParts& parts, app::ExternalEvents& external, app::Host& host);
  absl::Status PrepareDirectory(const app::DataDirectory& directory, app::Host& host);
  absl::Status CheckFirstLoad() const;
  absl::Status CheckComplete() const;
  absl::Status CheckPublisher();
  void ConfirmPartitions();
  void SaveSource();

  const QueryRoleOptions options_;
  bus::Bus* const bus_;
  ExpectedCommandSide expected_;
  std::size_t partitions_ = 0;
  forwarding::CommandLinks* links_ = nullptr;  // null without --writes_address
  CommandServiceWatch* watch_ = nullptr;       // likewise
  FollowedHistory* history_ = nullptr;
  app::FirstLoad* first_load_ = nullptr;
  app::Engine* engine_ = nullptr;
  std::deque<observe::LagWatch> publisher_lags_;  // by partition
  std::optional<QuerySourceFile> saved_;
  absl::Duration positions_due_;
  std::atomic<bool> confirms_partitions_ = false;  // partitions_ is still an assumption
  std::atomic<bool> has_more_partitions_ = false;
  mutable std::atomic<bool> has_compared_ = false;
  std::optional<daybook::internal::PeriodicTask> task_;
};

absl::StatusOr<std::size_t> QueryRole::DiscoverPartitions() const {
  if (is_direct()) return PartitionsOfCommandSide(*links_, expected_);
  DAYBOOK_ASSIGN_OR_RETURN(const std::size_t count,
                           bus::PartitionsOnTopics(*bus_, options_.events_topics, kDiscoveryTimeout));
  if (count <= runtime::kPartitionsMax) return count;
  return absl::FailedPreconditionError(
      absl::StrCat("the topics have ", count, " partitions, which is more than a log can have. Check --events_topics"));
}

absl::StatusOr<std::size_t> QueryRole::FindPartitions(const app::EngineOptions& engine, app::Host& host) {
  const bool has_models = app::HasLog({.path = engine.data_dir}, store::internal::kReadModelsFolder);
  if (has_models) saved_ = QuerySourceFile::Read(engine.data_dir);
  if (saved_) {
    if (saved_->events_from == options_.events_from) return saved_->partitions.size();
    return absl::FailedPreconditionError(
        absl::StrCat(engine.data_dir, " was built with --events_from=", EventsFromName(saved_->events_from),
                     ". Keep that setting, or use a new --data_dir"));
  }
  // The engine refuses the directory, so there is no need to wait.
  if (!has_models && engine.must_exist) return engine.partitions;
  absl::StatusOr<std::size_t> found = DiscoverPartitions();
  if (!found.ok() && options_.assumed_partitions != 0) {
    if (!is_direct()) confirms_partitions_ = true;  // the watch compares those of the command side
    return options_.assumed_partitions;
  }
  if (!absl::IsUnavailable(found.status())) return found;
  Log(LogLevel::kWarning, "waiting to discover the number of partitions",
      {{"reason", std::string(found.status().message())}});
  const std::string source = is_direct() ? "" : "Kafka brokers " + options_.kafka_brokers + ": ";
  daybook::internal::Backoff backoff(absl::Milliseconds(50), absl::Seconds(1));
  for (; absl::IsUnavailable(found.status()); found = DiscoverPartitions()) {
    host.NoteStartStep(absl::StrCat("the number of partitions is not known yet: ", source, found.status().message()));
    daybook::internal::Sleep(backoff.Next());  // observe::LongStart handles signals
  }
  return found;
}

absl::Status QueryRole::OpenSources(const app::internal::ServiceParts& parts, app::ExternalEvents& external,
                                    app::Host& host) {
  history_ = &host.Keep(std::make_unique<FollowedHistory>(partitions_));
  for (std::uint32_t i = 0; saved_ && is_direct() && i < partitions_; ++i) {
    const RemoteHistory& last = saved_->partitions[i].history;
    DAYBOOK_RETURN_IF_ERROR(history_->FromCommandService(PartitionId(i), last.timelines.ToString(), last.identity));
  }
  if (links_ != nullptr)
    watch_ = &host.Keep(std::make_unique<CommandServiceWatch>(*links_, expected_, partitions_, *history_));
  if (!is_direct()) {
    DAYBOOK_ASSIGN_OR_RETURN(external.sources, OpenTopicSources(options_, partitions_, *bus_, *history_, watch_, host));
    if (options_.events_topics.empty()) return absl::OkStatus();
    CheckSchemasBeforeEvents(external.sources, expected_.reader, *bus_, SchemasTopicOf(options_.events_topics), watch_,
                             host);
    return absl::OkStatus();
  }
  RemoteEventsOptions remote;
  remote.omits_process_events = std::none_of(parts.aggregates.begin(), parts.aggregates.end(), StoresProcesses);
  for (std::uint32_t i = 0; i < partitions_; ++i) {
    remote.partition = PartitionId(i);
    if (saved_) remote.complete_at = saved_->partitions[i].complete_at;
    external.sources.push_back(&host.Keep(NewRemoteEventSource(remote, *watch_)));
  }
  return absl::OkStatus();
}

absl::Status QueryRole::PrepareDirectory(const app::DataDirectory& directory, app::Host& host) {
  DAYBOOK_RETURN_IF_ERROR(IdentifyDirectory(directory));
  const std::string source_file = QuerySourceFile::PathIn(directory.path);
  std::error_code error;
  if (directory.is_new) std::filesystem::remove(source_file, error);  // it described read models that were deleted
  if (error) return absl::UnavailableError(absl::StrCat(source_file, " cannot be deleted: ", error.message()));
  // Before anything is written: if this start fails, the next one still knows that the data is not complete.
  DAYBOOK_ASSIGN_OR_RETURN(auto first_load,
                           app::FirstLoad::Start(directory, options_.upstream_admin, DurablePositionIn));
  first_load_ = &host.Keep(std::move(first_load));
  return absl::OkStatus();
}

absl::Status QueryRole::Configure(app::EngineOptions& engine, app::Host& host) {
  const app::internal::ServiceParts& parts = *engine.hooks.parts;
  DAYBOOK_RETURN_IF_ERROR(CheckQueryRole(options_, parts, engine.data_dir));
  expected_.addresses = options_.writes.addresses();
  expected_.supplies_events = is_direct();
  expected_.reader = {parts.aggregates, engine.accept_schema_changes, app::internal::SchemaReader::Reads::kOwnTypes};
  for (const app::internal::AggregatePart& aggregate : parts.aggregates) {
    if (app::internal::StoresTicks(aggregate)) continue;  // unrelated services have it too
    if (!StoresProcesses(aggregate)) expected_.categories.push_back(aggregate.category);
  }
  if (is_direct() || !expected_.addresses.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(
        auto links, forwarding::CommandLinks::Open({.tls = options_.writes.tls, .secret = options_.writes.secret}));
    links_ = &host.Keep(std::move(links));
  }
  DAYBOOK_ASSIGN_OR_RETURN(partitions_, FindPartitions(engine, host));
  if (engine.partitions > 1 && engine.partitions != partitions_) {
    return absl::FailedPreconditionError(absl::StrCat("--partitions is ", engine.partitions,
                                                      ", but the followed log has ", partitions_,
                                                      ". Remove the setting, or use a new --data_dir for another log"));
  }
  app::ExternalEvents& external = engine.external_events;
  DAYBOOK_RETURN_IF_ERROR(OpenSources(parts, external, host));
  external.cursor_secret = options_.cursor_secret;
  external.prepare_directory = [this, &host](const app::DataDirectory& directory) {
    return PrepareDirectory(directory, host);
  };
  external.opens_when = [this] { return CheckComplete(); };
  if (watch_ == nullptr) external.write_refusal = NotServedHere();
  return ConfigureRemoteWrites(options_, partitions_, watch_, engine, host);
}

absl::Status QueryRole::Start(app::Engine& engine, app::Host& host) {
  engine_ = &engine;
  history_->Mirror(&engine.history());
  host.health().AddCheck("first_load", [this] { return CheckFirstLoad(); });
  if (!is_direct() && watch_ != nullptr) {
    for (std::size_t i = 0; i < partitions_; ++i) publisher_lags_.emplace_back(absl::StrCat("events of partition ", i));
    host.AddSharedCheck("follows", [this] { return CheckPublisher(); });
  }
  host.AddRestartCheck([this] {
    if (!confirms_partitions_ || !has_more_partitions_) return absl::OkStatus();
    return absl::UnavailableError("the topics have more partitions than this process assumed at its start");
  });
  task_.emplace(kSourceCheckInterval, [this] {
    ConfirmPartitions();
    SaveSource();
  });
  host.AtStop([this] {
    task_.reset();
    positions_due_ = absl::ZeroDuration();
    SaveSource();
    history_->Mirror(nullptr);
  });
  return absl::OkStatus();
}

// A record reveals a wrong assumption by itself, but the assumed partitions can be empty while others have events.
void QueryRole::ConfirmPartitions() {
  if (!confirms_partitions_ || !engine_->models().Readiness().ok()) return;
  const LogPlaces ends = engine_->LogEnds();
  if (std::all_of(ends.begin(), ends.end(), [](const LogPlace& end) { return end.position == Position(); })) {
    if (has_more_partitions_) return;
    const absl::StatusOr<std::size_t> found = DiscoverPartitions();
    has_more_partitions_ = found.ok() && *found > partitions_;
    confirms_partitions_ = !found.ok() || has_more_partitions_;
    return;
  }
  for (const projection::ProjectionStatus& status : engine_->models().Status()) {
    if (!status.is_external && status.position != Position()) confirms_partitions_ = false;
  }
}

absl::Status QueryRole::CheckFirstLoad() const {
  if (confirms_partitions_) {
    return absl::UnavailableError(
        has_more_partitions_ ? "the topics have more partitions than this process assumed at its start: restart it"
                             : "the number of partitions is not confirmed yet");
  }
  // The watch started before the read models were opened, so it may have accepted a log that they do not belong to.
  if (watch_ != nullptr && !has_compared_) {
    if (!engine_->models().Readiness().ok()) return absl::UnavailableError("the read models have not caught up");
    if (!watch_->HasCompared()) return absl::UnavailableError("comparing the read models with the command side");
    has_compared_ = true;
  }
  std::uint64_t position = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t end = 0;
  for (const projection::ProjectionStatus& status : engine_->models().Status()) {
    if (!status.served || status.is_external) continue;
    position = std::min(position, status.position.value());
    end = std::max(end, status.log_end.value());
  }
  return first_load_->Check(std::min(position, end), end, MonotonicNow());
}

// Until this is OK, the API would respond 404 for data that has not arrived. Stale data is still served.
absl::Status QueryRole::CheckComplete() const {
  DAYBOOK_RETURN_IF_ERROR(engine_->models().Readiness());
  return CheckFirstLoad();
}

// Topics whose publisher has stalled look idle, so only the command side can tell that events are missing.
absl::Status QueryRole::CheckPublisher() {
  std::vector<projection::ProjectionStatus> readers = engine_->models().Status();
  std::erase_if(readers, [](const auto& status) { return status.is_external || !status.error.ok(); });
  absl::Status lag;
  for (std::uint32_t i = 0; i < partitions_ && !readers.empty(); ++i) {
    Position arrived;
    for (const auto& reader : readers) arrived = std::max(arrived, reader.partitions[i].position);
    lag.Update(publisher_lags_[i].Check(arrived.value(), watch_->EndOf(PartitionId(i)).value(), MonotonicNow()));
  }
  if (lag.ok()) return lag;
  return WithReason(absl::UnavailableError(absl::StrCat("this query service ", lag.message(),
                                                        ". Check that the command side can publish: see its /readyz")),
                    "FALLEN_BEHIND");
}

void QueryRole::SaveSource() {
  if ((!is_direct() && partitions_ == 1) || !CheckComplete().ok()) return;
  QuerySourceFile file = {options_.events_from, {}};
  for (const LogPlace& end : engine_->LogEnds())
    file.partitions.push_back({end.position, history_->OfCommandService(end.partition)});
  bool has_events = false;
  for (const projection::ProjectionStatus& status : engine_->models().Status()) {
    if (status.is_external) continue;
    has_events = has_events || status.position != Position();
    for (std::size_t i = 0; status.served && i < partitions_; ++i) {
      file.partitions[i].complete_at = std::min(file.partitions[i].complete_at, status.partitions[i].position);
    }
  }
  if (!is_direct() && !has_events) return;  // empty topics can have more partitions than their log
  if (saved_ && MonotonicNow() < positions_due_) {
    for (std::size_t i = 0; i < partitions_; ++i) file.partitions[i].complete_at = saved_->partitions[i].complete_at;
  }
  if (saved_ && saved_->ToString() == file.ToString()) return;
  const absl::Status written = file.Write(engine_->directory().path);
  if (!written.ok())
    Log(LogLevel::kWarning, "the next start may have to wait for the command side", {{"error", written.ToString()}});
  saved_ = std::move(file);
  positions_due_ = MonotonicNow() + kPositionSaveInterval;
}

}  // namespace

std::unique_ptr<app::Extension> NewQueryRole(QueryRoleOptions options, bus::Bus* bus) {
  return std::make_unique<QueryRole>(std::move(options), bus);
}

}  // namespace daybook::topics::internal
