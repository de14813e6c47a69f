#include "daybook/subscriptions/internal/listener.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/http/query.h"
#include "daybook/subscriptions/internal/listener_marks.h"

namespace daybook::subscriptions::internal {
namespace {

using Checkpoint = v1::ListenerCheckpoint;

constexpr absl::Duration kListenerStopGrace = absl::Seconds(2);
constexpr absl::Duration kSourceOverdue = absl::Seconds(6);      // an idle subscription has a heartbeat every 5 seconds
constexpr absl::Duration kIdleWriteInterval = absl::Seconds(5);  // of a cursor that has passed only skipped events
constexpr char kResumedCursor[] = "resumed";      // until the first batch after an operator has resumed the listener
constexpr double kTrustedShareOfRetention = 0.9;  // leaves time for the batch, and for clock skew

observe::Counter EventCounter(observe::Metrics& metrics, const std::string& listener, const std::string& result) {
  return metrics.GetCounter("listener_events_total", "Events that a listener has handled, skipped or dead_lettered",
                            {{"listener", listener}, {"result", result}});
}

// Command ids suppress the repeats of a younger event, so only an older one needs the marks.
Order OrderIfOld(const ReceivedEvent& event, const Checkpoint& checkpoint, const runtime::PartitionOptions& options) {
  const Order order = OrderOf(event, checkpoint);
  if (order == Order::kInOrder) return order;
  const absl::Duration age = ToAbslTime(options.clock->Now()) - ToAbslTime(event.metadata.recorded_at);
  return age > options.outcome_retention * kTrustedShareOfRetention ? order : Order::kInOrder;
}

absl::Status PossibleRepeat() {
  return WithReason(absl::FailedPreconditionError(
                        "the event follows later ones on its topic. It fills a gap, is from another source, or repeats "
                        "an expired record. Its outcomes may have expired (--outcome_retention). Check the aggregates: "
                        "discard the letter if the commands took effect, and resend it otherwise"),
                    "COMMAND_ID_EXPIRED");
}

absl::Status NotePartitions(std::uint32_t partitions, Checkpoint& checkpoint) {
  if (partitions == 0) return absl::OkStatus();
  if (checkpoint.source_partitions() != 0 && checkpoint.source_partitions() != partitions) {
    return WithReason(absl::FailedPreconditionError(absl::StrCat(
                          "the source had ", checkpoint.source_partitions(), " partitions and now has ", partitions,
                          ", so the listener cannot recognize the events that it has seen, and needs ?after=TIME")),
                      "LOG_REPLACED");
  }
  checkpoint.set_source_partitions(partitions);
  return absl::OkStatus();
}

// Only the log can reveal a type that the Input has forgotten.
void LogSkippedType(const std::string& listener, const std::string& type, std::set<std::string>& logged) {
  constexpr std::size_t kLoggedTypesMax = 100;
  if (logged.size() == kLoggedTypesMax || !logged.insert(type).second) return;
  Log(LogLevel::kInfo, "a listener skips an event type that is not in its Input",
      {{"listener", listener}, {"type", type}});
}

bool IsCursorRefused(const absl::Status& problem) { return ReasonOf(problem) == "LOG_REPLACED"; }

// Whether no retry or failover can help.
bool NeedsOperator(const absl::Status& problem) {
  const std::string reason = ReasonOf(problem);
  return IsCursorRefused(problem) || reason == "EVENTS_MISSING" || reason == "EVENT_TYPE_REMOVED" ||
         reason == "UNKNOWN_EVENT_TYPE";
}

std::string ProblemText(const absl::Status& problem) {
  const std::string reason = ReasonOf(problem);
  return absl::StrCat(reason, reason.empty() ? "" : ": ", problem.message());
}

}  // namespace

Listener::Listener(const ListenerPart& part, Connector connector, app::Engine& engine, observe::Metrics& metrics)
    : name_(part.name),
      store_(name_, *engine.partitions().front()),
      dispatcher_(part, engine.router(), store_, metrics),
      letters_(name_, store_, dispatcher_),
      handled_(EventCounter(metrics, name_, "handled")),
      skipped_(EventCounter(metrics, name_, "skipped")),
      dead_lettered_(EventCounter(metrics, name_, "dead_lettered")),
      has_problem_(metrics.GetGauge("listener_problem", "1 if /readyz?verbose reports a problem of the listener",
                                    {{"listener", name_}})),
      lag_(metrics.GetGauge("listener_lag_seconds", "Age of a listener's latest event; 0 once it has caught up",
                            {{"listener", name_}})),
      connector_(std::move(connector)) {}

void Listener::Start() {
  thread_ = daybook::internal::StartThread("listener", [this](const std::stop_token& stop) { Run(stop); });
}

void Listener::Stop() {
  store_.Close(kListenerStopGrace);
  thread_.request_stop();
  thread_.join();
  store_.Close(absl::ZeroDuration());
}

void Listener::Run(const std::stop_token& stop) {
  while (true) {
    Session session;
    session.term = store_.term();
    const absl::Status ended = session.term == 0 ? absl::OkStatus() : Follow(session, stop);
    if (stop.stop_requested()) return;
    const bool has_failed = !ended.ok() && store_.CheckTerm(session.term).ok();
    if (!has_failed || NeedsOperator(ended)) StopAwaitingSource();
    if (has_failed) {
      ReportFailure(ended, session);
    } else {
      SetProblem(absl::OkStatus());
      lag_.Set(0);
    }
    if (daybook::internal::WaitForStop(stop, has_failed ? backoff_.Next() : kListenerPoll)) return;
  }
}

absl::Status Listener::Follow(Session& session, const std::stop_token& stop) {
  {
    absl::MutexLock lock(&store_.mutex());
    session.resumes = resumes_;
    DAYBOOK_ASSIGN_OR_RETURN(session.checkpoint, store_.Read<Checkpoint>(""));
  }
  session.stored_cursor = session.checkpoint.cursor();
  const bool is_resumed = session.stored_cursor == kResumedCursor;
  std::string cursor = is_resumed ? "" : session.stored_cursor;
  AwaitSource(absl::ZeroDuration());
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<SourceReader> reader, connector_(cursor, Purpose::kListen));
  while (!stop.stop_requested()) {
    DAYBOOK_RETURN_IF_ERROR(store_.CheckTerm(session.term));
    AwaitSource(kSourceOverdue);
    DAYBOOK_ASSIGN_OR_RETURN(std::optional<ReceivedBatch> batch, reader->Read());
    if (!batch) continue;
    if (batch->Advances(std::exchange(cursor, batch->cursor))) StopAwaitingSource();
    if (!is_resumed) DAYBOOK_RETURN_IF_ERROR(batch->expired);
    DAYBOOK_RETURN_IF_ERROR(reader->MarkRepeats(PossibleRepeats(*batch, session.checkpoint), *batch, stop));
    absl::MutexLock lock(&store_.mutex());
    if (session.resumes != resumes_) break;
    DAYBOOK_RETURN_IF_ERROR(Handle(*std::move(batch), session));
  }
  return absl::OkStatus();
}

// A search in vain reads the whole topic. It is limited to events that then start a mark or become dead letters.
std::vector<std::size_t> Listener::PossibleRepeats(const ReceivedBatch& batch, const Checkpoint& checkpoint) {
  std::vector<std::size_t> indexes;
  for (std::size_t i = 0; i < batch.events.size(); ++i) {
    const ReceivedEvent& event = batch.events[i];
    if (!event.malformed.ok() || event.is_placeholder) continue;
    const Order order = OrderIfOld(event, checkpoint, store_.options());
    if (order == Order::kInOrder || PrecedesResume(event, checkpoint)) continue;
    if (order == Order::kBehindLane) {
      if (!dispatcher_.Handles(event)) continue;
      const absl::MutexLock lock(&store_.mutex());  // a resend calls the same functions
      const EventJob job = dispatcher_.Prepare(event);
      if (job.commands.empty() && job.failure.ok()) continue;
    }
    indexes.push_back(i);
  }
  return indexes;
}

bool Listener::IsWanted(const ReceivedEvent& event, Session& session) const {
  if (!dispatcher_.Handles(event)) {
    LogSkippedType(name_, event.type, session.skipped_types);
    return false;
  }
  if (PrecedesResume(event, session.checkpoint)) return false;
  if (!event.is_repeat) return true;
  if (!std::exchange(session.has_logged_repeat, true)) {
    Log(LogLevel::kWarning,
        "a listener skips old events that their topic repeats. To handle one again, add the header ce_replay",
        {{"listener", name_}, {"first", event.origin}});
  }
  return false;
}

absl::Status Listener::StopAt(const ListenerStop& stop) {
  stopped_at_ = stop.key();
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "stopped, because ", stop.advice, ". To continue without such events, POST /listeners/", name_,
                        ":skip?", stop.parameter, "=", http::PercentEncode(stop.value), " on the admin address")),
                    stop.reason);
}

absl::Status Listener::Handle(ReceivedBatch batch, Session& session) {
  Checkpoint& checkpoint = session.checkpoint;
  DAYBOOK_RETURN_IF_ERROR(NotePartitions(batch.partitions, checkpoint));
  const int types_before = checkpoint.source_types_size();
  if (const std::optional<ListenerStop> stop = FindStop(batch, dispatcher_, checkpoint)) return StopAt(*stop);
  stopped_at_.clear();
  std::vector<EventJob> jobs;
  for (const ReceivedEvent& event : batch.events) {
    if (event.is_placeholder || (event.malformed.ok() && !IsWanted(event, session))) continue;
    EventJob& job = jobs.emplace_back(dispatcher_.Prepare(event));
    if (!job.commands.empty() && OrderIfOld(event, checkpoint, store_.options()) == Order::kBehindLane) {
      job.failure = PossibleRepeat();
    }
  }
  const bool has_jobs = !jobs.empty();
  if (has_jobs) DAYBOOK_RETURN_IF_ERROR(Process(jobs, session));
  DAYBOOK_RETURN_IF_ERROR(letters_.Erase(batch.events, session.term));
  for (const ReceivedEvent& event : batch.events) {
    // A repeat would start its lane's mark too low.
    if (event.malformed.ok() && !event.is_repeat) NoteLatest(event, checkpoint);
  }
  checkpoint.set_cursor(batch.cursor);
  if (has_jobs || checkpoint.source_types_size() != types_before ||
      (batch.cursor != session.stored_cursor && MonotonicNow() >= session.next_idle_write)) {
    DAYBOOK_RETURN_IF_ERROR(StoreCheckpoint(session));
  }
  for (const EventJob& job : jobs) (job.failure.ok() ? handled_ : dead_lettered_).Increment();
  const auto events = std::ranges::count(batch.events, false, &ReceivedEvent::is_placeholder);
  skipped_.Increment(static_cast<double>(events - std::ssize(jobs)));
  if (batch.is_caught_up) {
    lag_.Set(0);
  } else if (!batch.events.empty() && batch.events.back().malformed.ok()) {
    const absl::Time recorded = ToAbslTime(batch.events.back().metadata.recorded_at);
    lag_.Set(std::max(0.0, absl::ToDoubleSeconds(ToAbslTime(store_.options().clock->Now()) - recorded)));
  }
  backoff_.Reset();
  SetProblem(batch.warning.empty() ? absl::OkStatus() : absl::UnavailableError(batch.warning));
  return absl::OkStatus();
}

// Removes the jobs that are dead letters already, and those that repeat another job of the batch.
absl::Status Listener::Process(std::vector<EventJob>& jobs, Session& session) {
  DAYBOOK_ASSIGN_OR_RETURN(v1::ListenerLetters letters, letters_.Load());
  DAYBOOK_RETURN_IF_ERROR(ListenerLetterBox::CheckRoom(letters));
  std::vector<std::uint64_t> hashes;
  for (const EventJob& job : jobs) hashes.push_back(job.hash);
  std::set<std::uint64_t> known;
  for (const auto& entry : letters.entries()) known.insert(entry.event_hash());
  std::erase_if(jobs, [&known](const EventJob& job) { return !known.insert(job.hash).second; });
  if (NoteStarted(jobs, session.checkpoint)) DAYBOOK_RETURN_IF_ERROR(StoreCheckpoint(session));
  DAYBOOK_RETURN_IF_ERROR(dispatcher_.Execute(jobs, session.term));
  DAYBOOK_RETURN_IF_ERROR(letters_.Add(jobs, std::move(letters), session.term));
  for (const std::uint64_t hash : hashes) session.checkpoint.mutable_started_us()->erase(hash);
  return absl::OkStatus();
}

// Lists the jobs in the checkpoint, and fails those that were listed too long ago. Returns whether it has changed.
bool Listener::NoteStarted(std::vector<EventJob>& jobs, Checkpoint& checkpoint) const {
  const Timestamp now = store_.options().clock->Now();
  const absl::Duration trusted = store_.options().outcome_retention * kTrustedShareOfRetention;
  bool has_changed = false;
  for (EventJob& job : jobs) {
    if (job.commands.empty()) continue;
    const auto [entry, is_new] = checkpoint.mutable_started_us()->insert({job.hash, now.micros()});
    has_changed = has_changed || is_new;
    const Timestamp started = Timestamp::FromMicros(entry->second);
    if (ToAbslTime(now) - ToAbslTime(started) <= trusted) continue;
    job.failure = WithReason(
        absl::FailedPreconditionError(absl::StrCat(
            "the listener was interrupted at ", FormatTimestamp(started),
            " while it executed this event's commands, and their outcomes may have expired (--outcome_retention). "
            "Check the aggregates: discard the letter if the commands took effect, and resend it otherwise")),
        "COMMAND_ID_EXPIRED");
  }
  return has_changed;
}

absl::Status Listener::StoreCheckpoint(Session& session) {
  DAYBOOK_RETURN_IF_ERROR(store_.Write({{"", session.checkpoint.SerializeAsString()}}, session.term));
  session.stored_cursor = session.checkpoint.cursor();
  session.next_idle_write = MonotonicNow() + kIdleWriteInterval;
  return absl::OkStatus();
}

absl::Status Listener::Resume(std::optional<Timestamp> after) {
  const std::uint64_t term = store_.term();
  DAYBOOK_RETURN_IF_ERROR(store_.CheckTerm(term));
  if (absl::MutexLock lock(&mu_); !IsCursorRefused(problem_)) {
    return absl::FailedPreconditionError("The source has not refused this listener's cursor. Nothing was changed.");
  }
  if (after && *after > store_.options().clock->Now()) {
    return absl::InvalidArgumentError("The time is in the future, so new events would be skipped.");
  }
  absl::MutexLock lock(&store_.mutex());
  DAYBOOK_ASSIGN_OR_RETURN(Checkpoint checkpoint, store_.Read<Checkpoint>(""));
  checkpoint.set_cursor(kResumedCursor);
  if (after) {
    checkpoint.clear_latest();
    checkpoint.clear_source_partitions();
    checkpoint.set_skip_until_us(after->micros());
  }
  *checkpoint.mutable_skip() = checkpoint.latest();
  ++resumes_;
  Log(LogLevel::kWarning, "an operator resumes a listener on a replaced log", {{"listener", name_}});
  return store_.Write({{"", checkpoint.SerializeAsString()}}, term);
}

absl::Status Listener::Skip(const std::string& key) {
  const std::uint64_t term = store_.term();
  DAYBOOK_RETURN_IF_ERROR(store_.CheckTerm(term));
  absl::MutexLock lock(&store_.mutex());
  if (key != stopped_at_) {
    return absl::FailedPreconditionError(
        "The listener has not stopped at this. Nothing was changed. /readyz?verbose gives the request.");
  }
  DAYBOOK_ASSIGN_OR_RETURN(Checkpoint checkpoint, store_.Read<Checkpoint>(""));
  checkpoint.add_accepted(std::exchange(stopped_at_, ""));
  ++resumes_;
  Log(LogLevel::kWarning, "an operator lets a listener skip events", {{"listener", name_}, {"skipped", key}});
  return store_.Write({{"", checkpoint.SerializeAsString()}}, term);
}

void Listener::ReportFailure(const absl::Status& error, const Session& session) {
  if (!IsCursorRefused(error)) return SetProblem(error);
  std::int64_t latest_us = session.checkpoint.skip_until_us();
  for (const auto& entry : session.checkpoint.latest()) latest_us = std::max(latest_us, entry.second.recorded_us());
  const std::string message = absl::StrCat(
      "stopped, because the source cannot continue from the cursor (", error.message(),
      "). If unread records of a topic have expired, republish it first or read them through a subscription "
      "(--listen), or they are lost. If it is the right "
      "source, POST /listeners/",
      name_,
      ":resume on the admin address skips the events that were seen, and handles the rest. The latest event that was "
      "seen is from ",
      FormatTimestamp(Timestamp::FromMicros(latest_us)),
      ", but other partitions may have been read less far. The commands of lost events are not undone, and a lost "
      "write that is executed again may be handled twice");
  SetProblem(WithReason(absl::FailedPreconditionError(message), "LOG_REPLACED"));
}

void Listener::SetProblem(const absl::Status& problem) {
  absl::MutexLock lock(&mu_);
  if (ProblemText(problem) == ProblemText(problem_)) return;
  problem_ = problem;
  has_problem_.Set(problem.ok() ? 0 : 1);
  if (problem.ok()) return Log(LogLevel::kInfo, "a listener's problem has ended", {{"listener", name_}});
  Log(NeedsOperator(problem_) ? LogLevel::kError : LogLevel::kWarning, "a listener has a problem",
      {{"listener", name_}, {"problem", ProblemText(problem)}});
}

void Listener::AwaitSource(absl::Duration patience) {
  absl::MutexLock lock(&mu_);
  overdue_at_ = std::min(overdue_at_, MonotonicNow() + patience);
}

void Listener::StopAwaitingSource() {
  absl::MutexLock lock(&mu_);
  overdue_at_ = absl::InfiniteDuration();
  ++waits_ended_;
}

runtime::internal::WorkProgress Listener::Progress(PartitionId partition) const {
  absl::MutexLock lock(&mu_);
  return {waits_ended_, partition == PartitionId(0) && MonotonicNow() >= overdue_at_};
}

absl::Status Listener::Probe() const {
  const absl::Duration deadline = MonotonicNow() + kListenerProbeTimeout;
  DAYBOOK_ASSIGN_OR_RETURN(const Checkpoint stored, store_.Read<Checkpoint>(""));
  const std::string cursor = stored.cursor() == kResumedCursor ? "" : stored.cursor();
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<SourceReader> reader, connector_(cursor, Purpose::kProbe));
  while (MonotonicNow() < deadline) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<ReceivedBatch> batch, reader->Read());
    if (batch && !batch->warning.empty()) return absl::UnavailableError(batch->warning);
    if (batch && batch->Advances(cursor)) return absl::OkStatus();
  }
  return absl::UnavailableError("its source does not respond, or is behind");
}

std::string Listener::problem() const {
  absl::MutexLock lock(&mu_);
  return ProblemText(problem_);
}

}  // namespace daybook::subscriptions::internal
