#include "daybook/erasure/internal/tracked_log.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/core/uuid.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/filtered_log.h"
#include "daybook/erasure/internal/peers/cluster_progress.h"
#include "daybook/erasure/internal/stream_search.h"
#include "daybook/erasure/internal/sweep/first_sweep.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/v1/process.pb.h"

namespace daybook::erasure::internal {
namespace {

constexpr absl::Duration kFollowInterval = absl::Milliseconds(200);
constexpr absl::Duration kCarryInterval = absl::Milliseconds(100);
// Each call would otherwise wait for a request to every peer.
constexpr absl::Duration kRemoteLagMax = absl::Seconds(1);
constexpr absl::Duration kReplicaOpenWait = absl::Minutes(1);
constexpr int kGeneratedIdVersion = 5;

std::vector<store::EventStore*> LogsOf(const app::Engine& engine) {
  std::vector<store::EventStore*> logs;
  for (const store::OpenStore& store : engine.stores()) {
    if (store.events != nullptr) logs.push_back(store.events);
  }
  if (!logs.empty()) return logs;
  for (runtime::Partition* const partition : engine.partitions()) logs.push_back(&partition->store());  // in memory
  return logs;
}

// In a restored backup, only partition 0 knows of the register. Its replica opens in the background.
absl::Status CheckNeedsNoRegister(app::Engine& engine, const RestoreGuard& guard) {
  const store::MovableLog& log = *store::MovableLog::Of(app::internal::EngineCore::Of(engine).raw_log(PartitionId()));
  const absl::Duration deadline = MonotonicNow() + kReplicaOpenWait;
  while (log.is_on_disk() && MonotonicNow() < deadline) {
    if (const auto replica = log.replica()) return guard.RequireIn(*replica);
    daybook::internal::Sleep(kCarryInterval);
  }
  return absl::OkStatus();  // LocalReplicas reports a replica that comes later
}

}  // namespace

TrackedLog::TrackedLog(app::Engine& engine, const Parts& parts, SweepOptions options)
    : engine_(engine),
      outcome_retention_(parts.outcome_retention),
      options_(std::move(options)),
      rules_(parts.aggregates),
      models_(parts.models),
      cluster_(app::internal::EngineCore::Of(engine).peers()),
      is_partial_(!engine.has_whole_log()),
      log_notes_(is_partial_ || engine.stores().empty() ? nullptr : NewNotesInLogs(LogsOf(engine))),
      notes_(is_partial_ ? parts.separate_notes : log_notes_.get()),
      exposures_(parts.separate_notes, rules_),
      guard_(engine.stores().empty() ? "" : options_.register_file, engine, rules_, notes_),
      // A log in a conflict may be the wrong one, so it is left alone.
      list_(LogsOf(engine), engine.conflict().ok() ? notes_ : nullptr, rules_,
            {std::bind_front(&TrackedLog::OnEvent, this), std::bind_front(&TrackedLog::OnRecording, this),
             [this] { return !lost_.is_empty(); }}),
      processes_(engine, rules_, list_.logs(), hidden_, exposures_),
      lost_(engine, rules_, list_.logs(), parts.models, hidden_),
      replicas_(NewReplicas()),
      purged_(engine.directory().path, list_, replicas_.get()),
      peers_(rules_.hash()),
      resumed_(NewResumedModels()) {}

std::unique_ptr<ResumedModels> TrackedLog::NewResumedModels() {
  if (replicas_ == nullptr || models_ == nullptr || !rules_.has_erasing_types() || !engine_.conflict().ok())
    return nullptr;
  return std::make_unique<ResumedModels>(engine_, rules_, list_, *notes_, exposures_, peers_);
}

std::unique_ptr<LocalReplicas> TrackedLog::NewReplicas() {
  if (!is_partial_ || engine_.stores().empty()) return nullptr;
  return std::make_unique<LocalReplicas>(engine_, list_, rules_, [this](store::EventStore& replica) {
    DAYBOOK_RETURN_IF_ERROR(DistrustSweeps(replica));
    return guard_.RequireIn(replica);
  });
}

absl::Status TrackedLog::BeginFirstSweepWait() {
  const bool sweeps = options_.interval != absl::InfiniteDuration() && rules_.has_erasing_types();
  if (!sweeps || notes_ == nullptr || !engine_.conflict().ok()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto left, ReadFirstSweepWait(*notes_, list_.logs().size()));
  // A new directory has nothing to lose to an interval that its operator has chosen.
  const bool is_new = engine_.directory().is_new;
  first_sweep_wait_ = left.value_or(is_new ? std::min(options_.interval, kFirstSweepWait) : kFirstSweepWait);
  if (!left && !is_new) {
    Log(LogLevel::kInfo, "this data has never been swept, so the first sweep of erased values waits for a day");
  }
  return WriteFirstSweepWait(*notes_, first_sweep_wait_);
}

absl::Status TrackedLog::Open() {
  DAYBOOK_RETURN_IF_ERROR(BeginFirstSweepWait());  // first, because Load can make swept erasures pending again
  DAYBOOK_RETURN_IF_ERROR(list_.Load());
  // After a run with --copies, the journal has supplied the missing partitions, with their original values.
  if (std::error_code error; log_notes_ != nullptr)
    wants_sweep_ =
        std::filesystem::exists(engine_.directory().path + "/" + store::internal::kSomePartitionsFile, error);
  if (options_.drops_register && engine_.conflict().ok()) DAYBOOK_RETURN_IF_ERROR(guard_.DropRequirement());
  if (replicas_ != nullptr && options_.register_file.empty())
    DAYBOOK_RETURN_IF_ERROR(CheckNeedsNoRegister(engine_, guard_));
  DAYBOOK_RETURN_IF_ERROR(HideNoted());
  if (is_partial_) DAYBOOK_RETURN_IF_ERROR(NoteModelsAtStart());
  const absl::Status compared = CompareRegister();
  if (!is_partial_ || !absl::IsUnavailable(compared)) DAYBOOK_RETURN_IF_ERROR(compared);
  // Now, so that the first read need not.
  if (const absl::Status searched = is_partial_ ? absl::OkStatus() : list_.CatchUp(); !searched.ok()) {
    Log(LogLevel::kError, "the log cannot be searched for erasing events, so its reads fail and calls wait",
        {{"error", searched.ToString()}});
  }
  app::internal::EngineCore::Of(engine_).HideErased(*this);
  if (rules_.has_erasing_types()) engine_.processes().WithholdCalls(std::bind_front(&TrackedLog::WithholdsCall, this));
  return absl::OkStatus();
}

absl::Status TrackedLog::NoteModelsAtStart() {
  DAYBOOK_ASSIGN_OR_RETURN(marks_at_start_, projection::internal::ReadModelMarks(engine_.read_models()));
  if (resumed_ == nullptr) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(resumed_->Open(*models_, marks_at_start_));
  list_.VisitPending([&](const ErasureNote& erasure, const absl::Status& /*obstacle*/) {
    resumed_->Add({erasure});
    return true;
  });
  return absl::OkStatus();
}

absl::Status TrackedLog::HideNoted() {
  absl::Status added;
  list_.VisitPending([&](const ErasureNote& erasure, const absl::Status& /*obstacle*/) {
    hidden_.Hide(erasure.stream(), Revision(erasure.revision()));
    added = is_partial_ ? processes_.AddKnown(erasure, {}) : processes_.Add(erasure);
    return added.ok();
  });
  if (!added.ok() || !is_partial_) return added;
  // A peer's replica, or the next one here, may still have the values.
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ErasureNote> swept, list_.AllSwept());
  for (const ErasureNote& erasure : swept) {
    hidden_.Hide(erasure.stream(), Revision(erasure.revision()));
    DAYBOOK_ASSIGN_OR_RETURN(const v1::ErasureExposures noted, exposures_.Read(erasure));
    for (const auto& exposure : noted.exposures()) hidden_.Hide(exposure.stream(), Revision(exposure.boundary()));
  }
  return absl::OkStatus();
}

absl::Status TrackedLog::CompareRegister() {
  DAYBOOK_RETURN_IF_ERROR(guard_.Open(list_));
  DAYBOOK_RETURN_IF_ERROR(WithholdLost());
  is_compared_ = true;
  return absl::OkStatus();
}

absl::Status TrackedLog::AwaitComparison(app::Host& host) {
  while (!is_compared_) {
    const absl::Status compared = CompareRegister();
    if (!absl::IsUnavailable(compared)) return compared;
    host.NoteStartStep(absl::StrCat("comparing the erasure register with the log: ", compared.message()));
    daybook::internal::Sleep(kFollowInterval);  // observe::LongStart handles signals
  }
  return absl::OkStatus();
}

absl::Status TrackedLog::WithholdLost() {
  const std::map<std::string, std::int64_t> lost = guard_.Lost();
  for (const auto& [stream, erased_at_us] : lost) {
    const std::optional<Uuid> id = Uuid::Parse(std::string_view(stream).substr(stream.find('/') + 1));
    if (id && id->version() == kGeneratedIdVersion) erased_ids_.insert(stream);
  }
  for (const std::string& stream : guard_.Streams(Presence::kMissing, lost.size())) {
    DAYBOOK_RETURN_IF_ERROR(lost_.Add(StreamId::Parse(stream).value_or(StreamId()), lost.at(stream)));
  }
  if (lost_.is_empty()) return absl::OkStatus();
  lost_.Update();
  Log(LogLevel::kError, "data is withheld", {{"why", DescribeLost()}});
  return absl::OkStatus();
}

absl::Status TrackedLog::RepeatLost() {
  lost_.SetStates(LostErasures::States::kLoadable);  // no request is served yet
  const absl::Cleanup withhold = [this] { lost_.SetStates(LostErasures::States::kWithheld); };
  for (const auto& [stream, erased_at_us] : guard_.Lost()) {
    Log(LogLevel::kWarning, "repeating an erasure from the register", {{"stream", stream}});
    const runtime::CommandOptions options = {.source_time = Timestamp::FromMicros(erased_at_us),
                                             .source_change = kRepeatedErasure};
    const absl::Status repeated = options_.repeat(engine_, StreamId::Parse(stream).value_or(StreamId()), options);
    DAYBOOK_RETURN_IF_ERROR(Annotate(repeated, "the erasure of " + stream + " cannot be repeated"));
  }
  return absl::OkStatus();
}

absl::Status TrackedLog::OnEvent(const store::EventView& event, PartitionId partition, const ErasureNote* erasure) {
  if (erasure != nullptr) {  // first, because a repeated erasure ends what lost_ hides
    hidden_.Hide(erasure->stream(), Revision(erasure->revision()));
    DAYBOOK_RETURN_IF_ERROR(processes_.Add(*erasure));
  }
  lost_.OnEvent(event, partition, erasure);
  if (erasure != nullptr) ++app::internal::EngineCore::Of(engine_).rewrites();
  return absl::OkStatus();
}

void TrackedLog::OnRecording(const std::vector<ErasureNote>& erasures) {
  guard_.Add(erasures);
  if (resumed_ != nullptr) resumed_->Add(erasures);
}

absl::StatusOr<Revision> TrackedLog::CutoffOf(std::string_view stream, ReadOf read) {
  const AggregatePart* const aggregate = rules_.AggregateOf(stream);
  const bool is_process = aggregate != nullptr && aggregate->process_inputs != nullptr;
  if (!is_process && !rules_.IsErasable(stream)) return hidden_.Before(stream);
  if (!is_compared_) return absl::UnavailableError("The erasure register has not been compared with the log yet.");
  if (is_process) {
    DAYBOOK_RETURN_IF_ERROR(CatchUpFor(StreamId::Parse(stream).value_or(StreamId())));
    return hidden_.Before(stream);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const PartitionId partition,
                           engine_.partition().PartitionOf(StreamId::Parse(stream).value_or(StreamId())));
  store::EventStore& log = *list_.logs()[partition.value()];
  if (read == ReadOf::kStream && store::IsRemote(log)) {  // the leader's stream can be ahead of the watermark here
    DAYBOOK_ASSIGN_OR_RETURN(const Revision last, LastErasure(log, rules_, stream));
    return std::max(last, hidden_.Before(stream));
  }
  DAYBOOK_RETURN_IF_ERROR(list_.CatchUp(partition));
  return hidden_.Before(stream);
}

std::unique_ptr<store::EventStore> TrackedLog::Filter(store::EventStore& log) {
  if (!rules_.has_erasing_types() && lost_.is_empty() && is_compared_) return nullptr;
  return NewFilteredLog(log, rules_, [this](ReadOf read) -> absl::StatusOr<Cutoffs> {
    if (!is_partial_) {
      DAYBOOK_RETURN_IF_ERROR(list_.CatchUp());
      return Cutoffs([this](std::string_view stream) { return hidden_.Before(stream); });
    }
    return Cutoffs(
        [this, read, last = std::string(), cutoff = absl::StatusOr<Revision>()](std::string_view stream) mutable {
          if (stream != last) cutoff = CutoffOf(stream, read);
          last = stream;
          return cutoff;
        });
  });
}

absl::StatusOr<bool> TrackedLog::Filters(const StreamId& stream) {
  if (is_partial_) {
    DAYBOOK_ASSIGN_OR_RETURN(const Revision cutoff, CutoffOf(stream.text(), ReadOf::kStream));
    return cutoff != Revision();
  }
  DAYBOOK_RETURN_IF_ERROR(list_.CatchUp());
  return hidden_.Before(stream.text()) != Revision();
}

absl::Status TrackedLog::CatchUpFor(const StreamId& process) {
  absl::Status all = list_.CatchUp(kRemoteLagMax);
  if (!is_partial_ || !absl::IsUnavailable(all)) return all;
  DAYBOOK_ASSIGN_OR_RETURN(
      const auto loaded,
      app::internal::EngineCore::Of(engine_).command_handler(process.category()).Load(process.key()));
  const auto& state = dynamic_cast<const v1::ProcessState&>(*loaded);
  // The state has the last input from each partition. An outbox has no inputs, and shares its aggregate's partition.
  DAYBOOK_ASSIGN_OR_RETURN(const PartitionId own, engine_.partition().PartitionOf(process));
  std::vector<PartitionId> sources = {own};
  if (state.position() != 0) sources.emplace_back();
  for (const std::uint64_t input : state.positions()) sources.push_back(Unpack(input).partition);
  for (const PartitionId source : sources) {
    DAYBOOK_RETURN_IF_ERROR(source.value() < list_.logs().size() ? list_.CatchUp(source, kRemoteLagMax) : all);
  }
  return absl::OkStatus();
}

bool TrackedLog::WithholdsCall(const StreamId& process, std::string_view call_id) {
  return !is_compared_ || !CatchUpFor(process).ok() || lost_.WithholdsCallsOf(process) ||
         processes_.IsStale(process, call_id);
}

absl::StatusOr<SweepEnd> TrackedLog::Sweep(const SweepContext& context) {
  if (!has_swept_) DAYBOOK_RETURN_IF_ERROR(WriteFirstSweepWait(*notes_, absl::ZeroDuration()));
  has_swept_ = true;
  const bool includes_peers = includes_peers_.exchange(false) && peers_.is_active();
  return includes_peers ? SweepCluster(swept_log(), context) : SweepLog(swept_log(), context);
}

std::string TrackedLog::DescribeLost() const {
  if (lost_.is_empty()) return "";
  const std::size_t missing = guard_.Count(Presence::kMissing);
  if (missing == 0) return "the read models have not applied the repeated erasures yet; see `daybook models`";
  return absl::StrCat("the log lacks erasures that the erasure register names (", missing,
                      "). `daybook erasures` lists their streams. Send their erasing commands again");
}

absl::Status TrackedLog::StartFollowing(Sweeper* sweeper, app::Host& host) {
  if (replicas_ != nullptr) DAYBOOK_RETURN_IF_ERROR(replicas_->ReopenBehind(marks_at_start_));
  if (cluster_ != nullptr && sweeper != nullptr && rules_.has_erasing_types()) {
    host.BeforeStop([this] { peers_.Stop(); });
    DAYBOOK_RETURN_IF_ERROR(peers_.Start(*cluster_, engine_, [this, sweeper, &host](const v1::ErasureQuery& query) {
      return RespondTo(query, swept_log(), *sweeper, host);
    }));
  }
  DAYBOOK_RETURN_IF_ERROR(AwaitComparison(host));
  if (options_.repeat && !engine_.is_shared()) DAYBOOK_RETURN_IF_ERROR(RepeatLost());
  if (resumed_ != nullptr) {
    host.AddRestartCheck([this] { return resumed_->rebuild(); });
    model_check_.emplace(kFollowInterval, [this] { resumed_->Update(); });
  }
  host.health().AddCheck("erasures", [this] {
    if (resumed_ != nullptr) DAYBOOK_RETURN_IF_ERROR(resumed_->rebuild());
    if (!lost_.AffectsEveryone()) return absl::OkStatus();
    return WithReason(absl::FailedPreconditionError(DescribeLost()), "ERASURES_MISSING");
  });
  host.health().AddNote("erasures.missing", [this] { return lost_.AffectsEveryone() ? "" : DescribeLost(); });
  follower_.emplace(kFollowInterval, [this, sweeper] {
    Follow();
    if (wants_sweep_.exchange(false) && sweeper != nullptr && sweeper->Hasten()) {
      Log(LogLevel::kInfo, "a sweep starts for the erasures whose values had returned");
    }
  });
  if (rules_.has_erasing_types()) transport_.emplace(kCarryInterval, [this] { processes_.Advance(stop_.get_token()); });
  host.AtStop([this] {
    stop_.request_stop();
    model_check_.reset();
    transport_.reset();
    follower_.reset();
    Follow();  // registers the last erasures
  });
  return absl::OkStatus();
}

void TrackedLog::AddMetrics(observe::Metrics& metrics) {
  metrics.AddCallback("erasures_pending", "Erasures whose data is still in the files of this process", {},
                      [this] { return static_cast<double>(list_.counts().pending); });
  metrics.AddCallback("erasures_blocked", "Pending erasures that the sweep refuses until the domain is corrected", {},
                      [this] { return static_cast<double>(list_.counts().blocked); });
  metrics.AddCallback("erasures_missing", "Streams whose erasure is in the register, but not in the log", {},
                      [this] { return static_cast<double>(guard_.Count(Presence::kMissing)); });
  metrics.AddCallback("erasures_recreated", "Streams that a restore lost with their erasure, and that exist again", {},
                      [this] { return static_cast<double>(guard_.Count(Presence::kRecreated)); });
  metrics.AddCallback("erasure_oldest_pending_seconds", "Age of the oldest pending erasure; 0 if there is none", {},
                      [this] {
                        const ErasureList::Counts counts = list_.counts();
                        const std::int64_t age_us = Clock::System().Now().micros() - counts.oldest_recorded_at_us;
                        return counts.pending == 0 ? 0.0 : static_cast<double>(std::max<std::int64_t>(age_us, 0)) / 1e6;
                      });
}

void TrackedLog::Follow() {
  absl::Status followed = list_.Record();
  followed.Update(guard_.Update());
  if (is_partial_ && absl::IsUnavailable(followed) && !list_.CatchUp(kRemoteLagMax).ok())
    followed = absl::OkStatus();  // the cluster reports this
  followed.Update(purged_.Update());
  if (replicas_ != nullptr) {
    followed.Update(replicas_->Update());
    if (replicas_->TakeReopened()) wants_sweep_ = true;
  }
  if (lost_.Update()) {
    Log(LogLevel::kInfo, "the log has every erasure in the register, and nothing is withheld any more");
    wants_sweep_ = true;
  }
  const absl::MutexLock lock(&mu_);
  if (!followed.ok() && followed != error_) {
    Log(LogLevel::kError, "new erasures cannot be recorded", {{"error", followed.ToString()}});
  }
  error_ = followed;
}

absl::Status TrackedLog::error() const {
  const absl::MutexLock lock(&mu_);
  return error_;
}

absl::Status TrackedLog::Describe(std::vector<app::internal::DataCopy> copies, const ReportFilter& filter,
                                  v1::ErasureReport& report) {
  const auto category = std::string_view(filter.stream).substr(0, filter.stream.find('/'));
  if (!filter.stream.empty() && std::ranges::count(rules_.aggregates(), category, &AggregatePart::category) == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("The service has no aggregate with the category ", ToAbsl(category), "."));
  }
  Follow();
  absl::Status failure = error();
  const absl::Status searched = list_.CatchUp(kRemoteLagMax);  // otherwise the list may be incomplete
  if (ReasonOf(searched) == "PARTITION_UNAVAILABLE") return searched;
  failure.Update(searched);
  if (!failure.ok()) report.set_error(std::string(failure.message()));
  const auto cluster = peers_.is_active() ? std::make_unique<ClusterProgress>(swept_log()) : nullptr;
  const ErasureList::Counts counts = list_.counts();
  report.set_has_log(true);
  report.set_pending(counts.pending);
  report.set_blocked(counts.blocked);
  report.set_missing(guard_.Count(Presence::kMissing));
  report.set_recreated(guard_.Count(Presence::kRecreated));
  for (const std::string& one : guard_.Streams(Presence::kMissing, filter.limit)) report.add_missing_streams(one);
  for (const std::string& one : guard_.Streams(Presence::kRecreated, filter.limit)) report.add_recreated_streams(one);
  report.set_has_more(std::max(report.missing(), report.recreated()) > filter.limit);
  DAYBOOK_ASSIGN_OR_RETURN(const auto own, CopiesOfEngine(engine_, outcome_retention_));
  copies.insert(copies.end(), own.begin(), own.end());
  return DescribeErasures(&list_, cluster.get(), copies, filter, report);
}

}  // namespace daybook::erasure::internal
