#include "daybook/engine/internal/command_gate.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/internal/history_file.h"

namespace daybook::app::internal {
namespace {

absl::Status TopicsNotCompared(const std::string& why) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("commands wait until the event topics have been compared with the log", why)),
      "TOPICS_NOT_COMPARED");
}

// For callers, who are not told about topics and flags.
absl::Status CommandsRefused() {
  return WithRetryAfter(
      WithReason(
          absl::UnavailableError("The command service accepts no commands now, so this request was not executed."),
          "COMMAND_SERVICE_AWAY"),
      absl::Seconds(1));
}

}  // namespace

CommandGate::CommandGate(std::string data_dir, Logs logs, History& history)
    : data_dir_(std::move(data_dir)),
      logs_(std::move(logs)),
      history_(history),
      readiness_(TopicsNotCompared("")),
      comparison_(readiness_) {}

absl::StatusOr<std::unique_ptr<CommandGate>> CommandGate::Create(std::string data_dir, Logs logs, History& history) {
  std::unique_ptr<CommandGate> gate(new CommandGate(std::move(data_dir), std::move(logs), history));
  if (gate->data_dir_.empty()) return gate;
  DAYBOOK_ASSIGN_OR_RETURN(gate->continues_last_run_, store::internal::ContinuesLastRun(gate->data_dir_, gate->logs_));
  return gate;
}

std::unique_ptr<runtime::Partition> CommandGate::NewPartition(runtime::PartitionOptions options) {
  const store::internal::ClaimedLog& log = logs_[options.partition.value()];
  options.epoch = log.epoch;
  auto partition = std::make_unique<runtime::StandingPartition>(options, *log.store);
  partitions_.push_back(partition.get());
  return partition;
}

void CommandGate::RefuseWhileWaiting() {
  const absl::MutexLock changing(&change_mu_);
  if (state_ == State::kWaiting) RefuseCommands();
}

void CommandGate::AwaitDecision(absl::Duration timeout) {
  const absl::MutexLock changing(&change_mu_);
  const auto is_decided = +[](State* state) { return *state != State::kWaiting; };
  change_mu_.AwaitWithTimeout(absl::Condition(is_decided, &state_), timeout);
}

void CommandGate::RefuseCommands() {
  for (runtime::StandingPartition* const partition : partitions_) partition->Refuse(CommandsRefused());
}

void CommandGate::OnCompared(const absl::Status& result) {
  const std::string reason = ReasonOf(result);
  const absl::MutexLock changing(&change_mu_);
  if (reason == "TOPIC_AHEAD_OF_LOG" || reason == "TOPIC_OF_ANOTHER_LOG") {
    Close(result);
    return RequestTimeline();
  }
  if (state_ == State::kClosed) return;
  const bool has_expired = reason == "TOPIC_EXPIRED" || reason == "EVENTS_MISSING";
  const bool log_has_all = result.ok() || has_expired;
  if (state_ == State::kWaiting && (log_has_all || continues_last_run_)) {
    if (has_expired && !continues_last_run_) RequestTimeline();  // the topic may have been ahead
    const absl::Status opened = Open();
    if (!opened.ok()) return Close(absl::FailedPreconditionError(opened.ToString()));
  }
  // Topics that do not exist are usually being created, so commands continue to wait for them.
  if (state_ == State::kWaiting && !absl::IsNotFound(result)) RefuseCommands();
  const absl::MutexLock lock(&mu_);
  if (!comparison_.ok()) {
    comparison_ = log_has_all ? absl::OkStatus() : TopicsNotCompared(absl::StrCat(": ", result.message()));
  }
  readiness_ = state_ == State::kOpen ? absl::OkStatus() : comparison_;
}

absl::Status CommandGate::Open() {
  if (!data_dir_.empty()) {
    DAYBOOK_RETURN_IF_ERROR(store::internal::ResumeHistory(data_dir_, logs_));
  }
  for (runtime::StandingPartition* const partition : partitions_) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto timelines, store::internal::ReadTimelines(partition->store()));
    history_.Follow(partition->options().partition, timelines, &partition->store());
    const absl::MutexLock lock(&mu_);
    if (!timelines_) timelines_ = timelines.ToString();
  }
  for (runtime::StandingPartition* const partition : partitions_) {
    DAYBOOK_ASSIGN_OR_RETURN(auto term, runtime::Partition::Start(partition->options(), partition->store()));
    DAYBOOK_RETURN_IF_ERROR(partition->Begin(std::move(term)));
  }
  state_ = State::kOpen;
  return absl::OkStatus();
}

void CommandGate::Close(const absl::Status& why) {
  if (std::exchange(state_, State::kClosed) == State::kClosed) return;
  RefuseCommands();
  for (runtime::StandingPartition* const partition : partitions_) partition->End(absl::ZeroDuration());
  Log(LogLevel::kError, "no commands are executed", {{"error", why.ToString()}});
  const absl::MutexLock lock(&mu_);
  readiness_ = why;
  comparison_ = why;
}

void CommandGate::RequestTimeline() const {
  if (data_dir_.empty()) return;
  const absl::Status noted = store::internal::RequestTimeline(data_dir_);
  if (!noted.ok()) Log(LogLevel::kError, "the history file cannot be updated", {{"error", noted.ToString()}});
}

void CommandGate::Stop(runtime::Partition& all, absl::Duration grace) {
  const absl::MutexLock changing(&change_mu_);
  all.Stop(grace);
  if (std::exchange(state_, State::kClosed) != State::kOpen || data_dir_.empty()) return;
  const absl::Status recorded = store::internal::RecordLogEnds(data_dir_, logs_);
  if (!recorded.ok()) Log(LogLevel::kWarning, "the end of the log was not recorded", {{"error", recorded.ToString()}});
}

absl::Status CommandGate::Readiness() const {
  const absl::MutexLock lock(&mu_);
  return readiness_;
}

absl::Status CommandGate::MayReadTopics() const {
  const absl::MutexLock lock(&mu_);
  return comparison_;
}

std::optional<std::string> CommandGate::timelines() const {
  const absl::MutexLock lock(&mu_);
  return timelines_;
}

}  // namespace daybook::app::internal
