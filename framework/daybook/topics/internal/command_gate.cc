#include "daybook/topics/internal/command_gate.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/internal/history_file.h"

namespace daybook::topics::internal {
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

CommandGate::CommandGate(Options options, store::EventStore& log)
    : options_(std::move(options)),
      log_(log),
      standing_(options_.partition, log),
      readiness_(TopicsNotCompared("")),
      comparison_(readiness_) {}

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
  if (state_ == State::kWaiting && (log_has_all || options_.continues_last_run)) {
    if (has_expired && !options_.continues_last_run) RequestTimeline();  // the topic may have been ahead
    const absl::Status opened = Open();
    if (!opened.ok()) return Close(absl::FailedPreconditionError(opened.ToString()));
  }
  // Topics that do not exist are usually being created, so commands continue to wait for them.
  if (state_ == State::kWaiting && !absl::IsNotFound(result)) standing_.Refuse(CommandsRefused());
  const absl::MutexLock lock(&mu_);
  if (!comparison_.ok()) {
    comparison_ = log_has_all ? absl::OkStatus() : TopicsNotCompared(absl::StrCat(": ", result.message()));
  }
  readiness_ = state_ == State::kOpen ? absl::OkStatus() : comparison_;
}

absl::Status CommandGate::Open() {
  if (!options_.data_dir.empty()) {
    DAYBOOK_RETURN_IF_ERROR(store::internal::ResumeHistory(options_.data_dir, {{&log_, options_.partition.epoch}}));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const store::internal::Timelines timelines, store::internal::ReadTimelines(log_));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<runtime::Partition> term,
                           runtime::Partition::Start(options_.partition, log_));
  {
    const absl::MutexLock lock(&mu_);
    timelines_ = timelines.ToString();
  }
  DAYBOOK_RETURN_IF_ERROR(standing_.Begin(std::move(term)));
  state_ = State::kOpen;
  return absl::OkStatus();
}

void CommandGate::Close(const absl::Status& why) {
  if (std::exchange(state_, State::kClosed) == State::kClosed) return;
  standing_.Refuse(CommandsRefused());
  standing_.End(absl::ZeroDuration());
  Log(LogLevel::kError, "no commands are executed", {{"error", why.ToString()}});
  const absl::MutexLock lock(&mu_);
  readiness_ = why;
  comparison_ = why;
}

void CommandGate::RequestTimeline() const {
  if (options_.data_dir.empty()) return;
  const absl::Status noted = store::internal::RequestTimeline(options_.data_dir);
  if (!noted.ok()) Log(LogLevel::kError, "the history file cannot be updated", {{"error", noted.ToString()}});
}

void CommandGate::Stop(absl::Duration grace) {
  const absl::MutexLock changing(&change_mu_);
  standing_.Stop(grace);
  if (std::exchange(state_, State::kClosed) != State::kOpen || options_.data_dir.empty()) return;
  const absl::Status recorded = store::internal::RecordLogEnds(options_.data_dir, {{&log_, options_.partition.epoch}});
  if (!recorded.ok()) Log(LogLevel::kWarning, "the end of the log was not recorded", {{"error", recorded.ToString()}});
}

absl::Status CommandGate::Readiness() const {
  {
    const absl::MutexLock lock(&mu_);
    DAYBOOK_RETURN_IF_ERROR(readiness_);
  }
  return standing_.health();
}

absl::Status CommandGate::MayReadTopics() const {
  const absl::MutexLock lock(&mu_);
  return comparison_;
}

std::optional<std::string> CommandGate::timelines() const {
  const absl::MutexLock lock(&mu_);
  return timelines_;
}

}  // namespace daybook::topics::internal
