#include "daybook/runtime/internal/forwarding_partition.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/answer.h"
#include "daybook/runtime/internal/committer.h"
#include "daybook/runtime/internal/find_outcome.h"
#include "daybook/runtime/internal/load_state.h"

namespace daybook::runtime {
namespace {

using Requests = std::vector<std::unique_ptr<internal::Request>>;

// Between two looks at whether the partition has changed hands.
constexpr absl::Duration kLook = absl::Milliseconds(10);
// The same while all commands are in flight. They need this thread only after a failover, or at their deadline.
constexpr absl::Duration kLookInFlight = absl::Milliseconds(100);
// Before a command is sent to the same leader again.
constexpr absl::Duration kSameLeaderAgain = absl::Milliseconds(100);
constexpr absl::Duration kQueueFullRetryAfter = absl::Milliseconds(250);

// Errors of an attempt that say nothing about the command: another leader, or the same one later, may carry it out.
constexpr std::array<std::string_view, 9> kAttemptFailed = {
    "NOT_OWNER",          "NO_OWNER",  "COPY_STOPPED", "COMMAND_SERVICE_AWAY", "STOPPING",
    "PARTITION_POISONED", "TERM_OVER", "FATE_UNKNOWN", "LINK_BROKEN"};
// Of these, the ones after which nothing can have been written.
constexpr std::size_t kSurelyNotDone = 5;

std::size_t PlaceOf(const absl::Status& status) {
  const std::string reason = status.ok() ? "" : ReasonOf(status);
  return static_cast<std::size_t>(std::find(kAttemptFailed.begin(), kAttemptFailed.end(), reason) -
                                  kAttemptFailed.begin());
}
bool AttemptFailed(const absl::Status& status) { return PlaceOf(status) < kAttemptFailed.size(); }
bool MayBeDone(const absl::Status& status) { return AttemptFailed(status) && PlaceOf(status) >= kSurelyNotDone; }
// Also if it only says that this attempt was not decided, and an earlier one may have been.
bool SaysNothing(const internal::Request& request, const absl::Status& status) {
  const bool undecided = absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status);
  return AttemptFailed(status) || (request.may_be_done && undecided);
}

// For an attempt whose fate is unknown. If the conditions refused, the leader was only asked, and has written nothing.
void NoteUnanswered(internal::Request& request, const absl::Status& refusal) {
  if (refusal.ok()) request.may_be_done = true;
}

// Whether the answer to a look-up shows that the conditions have seen an earlier state.
bool WasBehind(const internal::Request& request, Revision seen, const CommandOutcome& answer) {
  if (!answer.duplicate) return answer.revision != seen;
  return answer.stream == request.stream && answer.revision > seen;
}

// For a command that nobody will send again.
absl::Status GiveUp(const internal::Request& request, std::string_view why, const absl::Status& if_not_done) {
  if (!request.may_be_done) return if_not_done;
  return WithReason(
      absl::UnavailableError(absl::StrCat(
          ToAbsl(why), ", and the command may have been executed: look up its outcome, or retry it with the same id")),
      "OUTCOME_UNKNOWN");
}

absl::Status Stopping(const internal::Request& request) {
  return GiveUp(
      request, "this instance is stopping",
      WithReason(absl::UnavailableError("this instance is stopping. The command was not decided"), "STOPPING"));
}

absl::Status TooLate(const internal::Request& request) {
  return GiveUp(request, "the deadline passed before the partition's leader responded",
                absl::DeadlineExceededError(
                    "the deadline passed before a leader of the partition could be reached. Nothing was written"));
}

absl::Status Mismatch(const internal::Request& request, Revision revision) {
  return WithReason(
      absl::AbortedError(absl::StrCat("stream ", request.stream.text(), " is at revision ", revision.value(),
                                      ", which does not meet the command's precondition")),
      "REVISION_MISMATCH");
}

void Finish(std::unique_ptr<internal::Request> request, absl::StatusOr<CommandOutcome> outcome) {
  request->returns = nullptr;
  internal::Answer(std::move(request), std::move(outcome));
}
void FinishStopping(std::unique_ptr<internal::Request> request) {
  const absl::Status why = Stopping(*request);
  Finish(std::move(request), why);
}
void FinishTooLate(std::unique_ptr<internal::Request> request) {
  const absl::Status why = TooLate(*request);
  Finish(std::move(request), why);
}

// Before a command is sent anywhere: without an id, a second attempt would be another command.
void EnsureId(const PartitionOptions& options, internal::Request& request) {
  if (request.options.id != CommandId()) return;
  request.options.id = CommandId(options.ids->New(options.clock->Now()));
}

bool HasConditions(const internal::Request& request) { return request.IsGuarded() || request.options.admits; }

CommandMessage MessageOf(const internal::Request& request) {
  CommandMessage message;
  message.stream = request.stream;
  message.type = request.message()->GetTypeName();
  message.payload = request.message()->SerializeAsString();
  const CommandOptions& from = request.options;
  CommandOptions& to = message.options;
  to.id = from.id;
  to.fingerprint = from.fingerprint;
  to.expected = from.expected;
  to.deadline = from.deadline;
  to.actor = from.actor;
  to.correlation_id = from.correlation_id;
  to.causation_id = from.causation_id;
  to.traceparent = from.traceparent;
  to.source_time = from.source_time;
  to.source_change = from.source_change;
  to.background = from.background;
  to.rights = from.rights;
  to.passed_on = PassedOn::kToDecide;
  return message;
}

}  // namespace

// Gets back what `here` could not carry out.
class ForwardingPartition::Returns final : public internal::Returns {
 public:
  explicit Returns(ForwardingPartition& partition) : partition_(partition) {}
  bool TakeBack(std::unique_ptr<internal::Request>& request, const absl::Status& why) override {
    if (!SaysNothing(*request, why)) return false;
    request->may_be_done = request->may_be_done || MayBeDone(why);
    if (!partition_.Wait(request)) FinishStopping(std::move(request));
    return true;
  }

 private:
  ForwardingPartition& partition_;
};

ForwardingPartition::ForwardingPartition(Partition& here, SharedPartition& shared, CommandTransport& transport)
    : ForwardingPartition(here, shared, transport, absl::OkStatus) {}

ForwardingPartition::ForwardingPartition(Partition& here, SharedPartition& shared, CommandTransport& transport,
                                         std::function<absl::Status()> may_retry)
    : here_(here),
      shared_(shared),
      transport_(transport),
      may_retry_(std::move(may_retry)),
      returns_(std::make_unique<Returns>(*this)),
      thread_(daybook::internal::StartThread("forwarder", [this] { Run(); })) {}

ForwardingPartition::~ForwardingPartition() {
  Stop(absl::ZeroDuration());
  absl::MutexLock lock(&mu_);
  const auto is_answered = [this] {
    mu_.AssertReaderHeld();
    return calls_ == 0;
  };
  mu_.Await(absl::Condition(&is_answered));
}

void ForwardingPartition::Stop(absl::Duration grace) {
  absl::MutexLock stop_lock(&stop_mu_);
  Requests open;
  {
    absl::MutexLock lock(&mu_);
    mu_.AwaitWithTimeout(absl::Condition(this, &ForwardingPartition::IsIdle), grace);
    is_stopping_ = true;
    has_work_.Signal();
    ends_pause_.Signal();
    for (auto& [number, sent] : away_) {
      NoteUnanswered(*sent.request, sent.refusal);
      open.push_back(std::move(sent.request));
    }
    away_.clear();
    for (std::unique_ptr<internal::Request>& request : waiting_) open.push_back(std::move(request));
    waiting_.clear();
    for (auto& [stream, line] : lines_) std::move(line.begin(), line.end(), std::back_inserter(open));
    lines_.clear();
    in_lines_ = 0;
  }
  for (std::unique_ptr<internal::Request>& request : open) FinishStopping(std::move(request));
  if (thread_.joinable()) thread_.join();
  absl::MutexLock lock(&mu_);
  const auto is_left = [this] {
    mu_.AssertReaderHeld();
    return callers_ == 0;
  };
  mu_.Await(absl::Condition(&is_left));
}

// --- Sending ---------------------------------------------------------------------------------------------------------

void ForwardingPartition::Submit(std::unique_ptr<internal::Request> request) {
  if (request->options.passed_on != PassedOn::kNot || request->message() == nullptr) {
    return here_.Submit(std::move(request));  // whoever passed it on sends it again
  }
  EnsureId(options(), *request);
  const absl::Status room = CheckRoom();
  if (!room.ok()) return Finish(std::move(request), room);
  if (!WaitsItsTurn(request)) Route(std::move(request));
}

absl::Status ForwardingPartition::CheckRoom() const {
  absl::MutexLock lock(&mu_);
  const std::size_t open = away_.size() + waiting_.size() + in_lines_;
  if (open < options().queue_commands_max) return absl::OkStatus();
  return WithRetryAfter(
      WithReason(absl::ResourceExhaustedError(
                     absl::StrCat(open, " commands are already waiting for the partition's leader. Try again later")),
                 "QUEUE_FULL"),
      kQueueFullRetryAfter);
}

void ForwardingPartition::SubmitTogether(Requests requests) {
  const bool all_here = shared_.leader().is_here;
  if (!all_here) return Partition::SubmitTogether(std::move(requests));
  for (const std::unique_ptr<internal::Request>& request : requests) {
    if (request->options.passed_on != PassedOn::kNot || request->message() == nullptr) continue;
    EnsureId(options(), *request);
    request->returns = returns_.get();
  }
  here_.SubmitTogether(std::move(requests));
}

void ForwardingPartition::Route(std::unique_ptr<internal::Request> request) {
  const Leader leader = shared_.leader();
  // `here` asks a guard before it looks for the id, so the guard could refuse the effect of an earlier attempt. Such a
  // command is sent to this instance's own address.
  const bool needs_look_up = request->may_be_done && request->IsGuarded() && !leader.address.empty();
  if (leader.is_here && !needs_look_up) {
    request->returns = returns_.get();
    return here_.Submit(std::move(request));
  }
  if (!leader.address.empty()) return SendAway(leader, std::move(request));
  if (!Wait(request)) FinishStopping(std::move(request));
}

absl::Status ForwardingPartition::AskConditions(Sent& sent) const {
  const internal::Request& request = *sent.request;
  DAYBOOK_ASSIGN_OR_RETURN(const internal::LoadedState loaded,
                           internal::LoadState(here_.store(), *request.ops, request.stream));
  sent.seen = loaded.revision;
  if (request.IsGuarded()) sent.refusal = request.AskGuard(*loaded.state);
  sent.guard_refuses = !sent.refusal.ok() && request.options.private_id != request.options.id;
  const bool admitted = request.options.expected.Admits(loaded.revision) &&
                        (!request.options.admits || request.options.admits(loaded.revision));
  if (sent.refusal.ok() && !admitted) sent.refusal = Mismatch(request, loaded.revision);
  return absl::OkStatus();
}

std::uint64_t ForwardingPartition::NoteSent(Sent& sent) {
  absl::MutexLock lock(&mu_);
  if (is_stopping_) return 0;
  ++calls_;
  ++callers_;
  has_strays_ = has_strays_ || sent.term != known_term_;
  next_deadline_ = std::min(next_deadline_, sent.request->options.deadline);
  if (away_.empty()) has_work_.Signal();
  away_.emplace(++last_number_, std::move(sent));
  return last_number_;
}

void ForwardingPartition::SendAway(const Leader& leader, std::unique_ptr<internal::Request> request) {
  // A text that is not UTF-8 would make the whole message unreadable, with the commands of others.
  const absl::Status checked = internal::Committer::CheckRequest(*request);
  if (!checked.ok()) return Finish(std::move(request), checked);
  Sent sent;
  sent.request = std::move(request);
  sent.term = leader.term;
  CommandMessage message = MessageOf(*sent.request);
  if (HasConditions(*sent.request)) {
    const absl::Status asked = AskConditions(sent);
    if (AttemptFailed(asked)) {  // there is no copy here, and nobody who has one answers
      if (!Wait(sent.request)) FinishStopping(std::move(sent.request));
      return;
    }
    if (!asked.ok()) return Finish(std::move(sent.request), asked);
    message.options.expected =
        *sent.seen == Revision() ? store::ExpectedRevision::NoStream() : store::ExpectedRevision::Exactly(*sent.seen);
    if (!sent.refusal.ok()) message.options.passed_on = PassedOn::kToLookUp;
  }
  const std::uint64_t number = NoteSent(sent);
  if (number == 0) return FinishStopping(std::move(sent.request));
  transport_.Execute(leader.address, std::move(message),
                     [this, number](absl::StatusOr<CommandOutcome> outcome) { Arrived(number, std::move(outcome)); });
  absl::MutexLock lock(&mu_);
  --callers_;
}

// --- Keeping the order -----------------------------------------------------------------------------------------------

bool ForwardingPartition::WaitsItsTurn(std::unique_ptr<internal::Request>& request) {
  const bool holds_up_others = HasConditions(*request) && !shared_.leader().is_here;
  absl::MutexLock lock(&mu_);
  if (is_stopping_) return false;
  if (const auto line = lines_.find(request->stream.text()); line != lines_.end()) {
    next_deadline_ = std::min(next_deadline_, request->options.deadline);
    line->second.push_back(std::move(request));
    if (in_lines_++ == 0) ends_pause_.Signal();
    has_work_.Signal();
    return true;
  }
  if (holds_up_others) {
    lines_.try_emplace(request->stream.text());
    ReleaseLineAtAnswer(*request);
  }
  return false;
}

void ForwardingPartition::ReleaseLineAtAnswer(internal::Request& request) {
  request.done = [this, stream = request.stream.text(),
                  done = std::move(request.done)](absl::StatusOr<CommandOutcome> outcome) mutable {
    {
      absl::MutexLock lock(&mu_);
      if (is_stopping_ || lines_.at(stream).empty()) {
        lines_.erase(stream);
      } else {
        released_.push_back(std::move(stream));
      }
    }
    done(std::move(outcome));
  };
}

void ForwardingPartition::SendLine(const std::string& stream) {
  bool holds_up_others = false;
  while (!holds_up_others) {
    std::unique_ptr<internal::Request> request;
    {
      absl::MutexLock lock(&mu_);
      if (is_stopping_ || lines_.at(stream).empty()) {
        lines_.erase(stream);
        return;
      }
      request = std::move(lines_.at(stream).front());
      lines_.at(stream).pop_front();
      --in_lines_;
    }
    holds_up_others = HasConditions(*request) && !shared_.leader().is_here;
    if (holds_up_others) ReleaseLineAtAnswer(*request);
    Route(std::move(request));
  }
}

// --- Answers ---------------------------------------------------------------------------------------------------------

void ForwardingPartition::Arrived(std::uint64_t number, absl::StatusOr<CommandOutcome> outcome) {
  std::optional<Sent> sent;
  {
    absl::MutexLock lock(&mu_);
    const auto found = away_.find(number);
    if (found != away_.end()) {  // otherwise it was sent again meanwhile, or given up
      sent = std::move(found->second);
      away_.erase(found);
    }
  }
  if (sent) Conclude(*std::move(sent), std::move(outcome));
  absl::MutexLock lock(&mu_);
  --calls_;
}

void ForwardingPartition::Conclude(Sent sent, absl::StatusOr<CommandOutcome> outcome) {
  internal::Request& request = *sent.request;
  bool again = SaysNothing(request, outcome.status());
  if (MayBeDone(outcome.status())) NoteUnanswered(request, sent.refusal);
  if (!sent.refusal.ok() && outcome.ok()) {
    // The leader was only asked. The outcome of the same id counts, whatever `admits` says now. If the guard refuses,
    // it counts only if it is of an earlier attempt: that one has changed the aggregate.
    const bool done_before = outcome->duplicate && (request.may_be_done || !sent.guard_refuses);
    again = !done_before && WasBehind(request, *sent.seen, *outcome);
    if (!done_before && !again) outcome = sent.refusal;
  } else if (sent.seen && ReasonOf(outcome.status()) == "REVISION_MISMATCH") {
    again = true;  // this instance's copy was behind
  } else if (sent.guard_refuses && !again) {
    outcome = sent.refusal;  // nor does the caller learn that the id was used
  }
  if (again && Wait(sent.request)) return;
  if (again) outcome = Stopping(request);
  if (outcome.ok() && request.may_be_done) outcome->duplicate = false;  // the earlier attempt was ours
  Finish(std::move(sent.request), std::move(outcome));
}

// --- Sending again ---------------------------------------------------------------------------------------------------

bool ForwardingPartition::Wait(std::unique_ptr<internal::Request>& request) {
  absl::MutexLock lock(&mu_);
  if (is_stopping_) return false;
  if (waiting_.empty()) {
    has_work_.Signal();
    ends_pause_.Signal();
  }
  waiting_.push_back(std::move(request));
  return true;
}

void ForwardingPartition::TakeDue(const Leader& leader, Requests& again, Requests& late) {
  const absl::Time now = ToAbslTime(options().clock->Now());
  has_strays_ = false;
  next_deadline_ = absl::InfiniteFuture();
  for (auto at = away_.begin(); at != away_.end();) {
    Sent& sent = at->second;
    const bool is_late = sent.request->options.deadline <= now;
    if (!is_late && sent.term == leader.term) {
      next_deadline_ = std::min(next_deadline_, sent.request->options.deadline);
      ++at;
      continue;
    }
    NoteUnanswered(*sent.request, sent.refusal);
    (is_late ? late : again).push_back(std::move(sent.request));
    at = away_.erase(at);
  }
  for (std::unique_ptr<internal::Request>& request : waiting_) {
    (request->options.deadline <= now ? late : again).push_back(std::move(request));
  }
  waiting_.clear();
  for (auto& [stream, line] : lines_) {
    for (std::unique_ptr<internal::Request>& request : line) {
      if (request->options.deadline <= now) {
        late.push_back(std::move(request));
      } else {
        next_deadline_ = std::min(next_deadline_, request->options.deadline);
      }
    }
    in_lines_ -= line.remove(nullptr);
  }
}

void ForwardingPartition::Retry(std::unique_ptr<internal::Request> request) {
  const absl::Status allowed = request->may_be_done ? absl::OkStatus() : may_retry_();
  if (!allowed.ok()) return Finish(std::move(request), allowed);
  Route(std::move(request));
}

bool ForwardingPartition::HasDue() const {
  return has_strays_ || !waiting_.empty() || next_deadline_ <= ToAbslTime(options().clock->Now());
}

void ForwardingPartition::Run() {
  absl::Duration next_try;
  while (true) {
    const Leader leader = shared_.leader();
    Requests again;
    Requests late;
    std::vector<std::string> released;
    {
      absl::MutexLock lock(&mu_);
      if (is_stopping_) return;
      released.swap(released_);
      const absl::Duration now = MonotonicNow();
      if (leader.term != known_term_ || (now >= next_try && HasDue())) {
        known_term_ = leader.term;
        TakeDue(leader, again, late);
        next_try = now + kSameLeaderAgain;
      }
    }
    for (std::unique_ptr<internal::Request>& request : late) FinishTooLate(std::move(request));
    for (std::unique_ptr<internal::Request>& request : again) Retry(std::move(request));
    for (const std::string& stream : released) SendLine(stream);
    // A condition that the lock knows would be asked by everybody who lets go of it.
    absl::MutexLock lock(&mu_);
    while (!is_stopping_ && IsIdle()) has_work_.Wait(&mu_);
    const bool all_in_flight = waiting_.empty() && lines_.empty() && !has_strays_;
    if (!is_stopping_ && all_in_flight && ends_pause_.WaitWithTimeout(&mu_, kLookInFlight)) continue;
    if (!is_stopping_) ends_pause_.WaitWithTimeout(&mu_, kLook);
  }
}

// --- The rest --------------------------------------------------------------------------------------------------------

absl::Status ForwardingPartition::health() const {
  const Leader leader = shared_.leader();
  if (leader.is_here || leader.address.empty()) return here_.health();
  return absl::OkStatus();
}

PartitionStats ForwardingPartition::stats() const {
  PartitionStats stats = here_.stats();
  absl::MutexLock lock(&mu_);
  stats.queue_commands += waiting_.size() + away_.size() + in_lines_;
  return stats;
}

void ForwardingPartition::StoreInput(std::shared_ptr<InputProgress> progress, OutcomeHandler done) {
  here_.StoreInput(std::move(progress), std::move(done));
}

const internal::AggregateOps& ForwardingPartition::Register(std::unique_ptr<internal::AggregateOps> ops) {
  return here_.Register(std::move(ops));
}

absl::StatusOr<CommandOutcome> ForwardingPartition::FindOutcome(CommandId id) {
  return internal::FindOutcome(here_.store(), options(), id);
}

}  // namespace daybook::runtime
