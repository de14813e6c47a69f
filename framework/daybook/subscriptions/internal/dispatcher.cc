#include "daybook/subscriptions/internal/dispatcher.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/trace.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/subscriptions/internal/filter.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr std::size_t kCommandsInFlightMax = 1024;
constexpr absl::Duration kCommandTimeout = absl::Seconds(30);

std::uint64_t HashOfCommand(const Commands::Command& command) {
  return Hash64(absl::StrCat(command.stream.text(), "\n", command.type, "\n", command.payload));
}

bool IsTransient(const absl::Status& error) {
  return absl::IsUnavailable(error) || absl::IsResourceExhausted(error) || absl::IsDeadlineExceeded(error) ||
         absl::IsCancelled(error);
}

}  // namespace

Dispatcher::Dispatcher(ListenerPart listener, const bus::CommandRouter& router, const ListenerStore& store,
                       observe::Metrics& metrics)
    : listener_(std::move(listener)), router_(router), store_(store) {
  for (const char* const result : {"committed", "unchanged", "rejected", "duplicate"}) {
    results_.push_back(metrics.GetCounter("listener_commands_total",
                                          "Commands of a listener: committed, unchanged, rejected or duplicate",
                                          {{"listener", listener_.name}, {"result", result}}));
  }
}

const ListenerPart::Handler* Dispatcher::FindHandler(const std::string& type) const {
  for (const ListenerPart::Handler& handler : listener_.handlers) {
    if (handler.type->GetDescriptor()->full_name() == type) return &handler;
  }
  return nullptr;
}

const ListenerPart::ForeignHandler* Dispatcher::FindForeignHandler(std::string_view type) const {
  const ListenerPart::ForeignHandler* best = nullptr;
  for (const ListenerPart::ForeignHandler& handler : listener_.foreign_handlers) {
    if (handler.pattern == type) return &handler;
    if (!MatchesPattern(handler.pattern, type)) continue;
    if (best == nullptr || handler.pattern.size() > best->pattern.size()) best = &handler;
  }
  return best;
}

absl::Status Dispatcher::Call(const ReceivedEvent& event, Commands& out) const {
  if (event.foreign) return FindForeignHandler(event.type)->call(*event.foreign, event.data, out);
  const ListenerPart::Handler& handler = *FindHandler(event.type);
  const std::unique_ptr<google::protobuf::Message> message(handler.type->New());
  DAYBOOK_RETURN_IF_ERROR(WithReason(codec::ParseStrictly(event.data, *message), "UNREADABLE_EVENT"));
  handler.call({*message, event.stream, event.revision, event.position, event.partition, event.metadata}, out);
  return absl::OkStatus();
}

EventJob Dispatcher::Prepare(ReceivedEvent received) const {
  EventJob job;
  job.event = std::move(received);
  const ReceivedEvent& event = job.event;
  // This derivation can never change. An event id alone is not unique: it derives from a command id, which a caller
  // can use again in another partition, or after the retention period.
  job.key = NameBasedUuid(event.metadata.event_id,
                          absl::StrCat(listener_.name, "\n", event.stream.text(), "\n", event.revision.value()));
  job.hash = Hash64(job.key.raw());
  if (!Handles(event)) {
    job.failure = event.malformed;
    job.failure.Update(absl::FailedPreconditionError("the listener has no function for this event"));
    return job;
  }
  Commands out;
  const absl::Status thrown = runtime::internal::GuardUserCode("On", [&] { job.failure = Call(event, out); });
  job.failure.Update(thrown);
  if (job.failure.ok()) job.commands = out.all();
  return job;
}

absl::Status Dispatcher::Execute(std::span<EventJob> jobs, std::uint64_t term) const {
  std::vector<std::deque<Step>> lanes;  // one for each aggregate
  std::map<StreamId, std::size_t> lane_of;
  for (EventJob& job : jobs) {
    std::vector<std::uint64_t> executed = job.executed;
    for (std::size_t i = 0; job.failure.ok() && i < job.commands.size(); ++i) {
      if (const auto at = std::find(executed.begin(), executed.end(), HashOfCommand(job.commands[i]));
          at != executed.end()) {
        executed.erase(at);
        continue;
      }
      const auto [lane, is_new] = lane_of.try_emplace(job.commands[i].stream, lanes.size());
      if (is_new) lanes.emplace_back();
      lanes[lane->second].push_back({&job, i});
    }
  }
  std::deque<std::size_t> ready(lanes.size());
  std::iota(ready.begin(), ready.end(), std::size_t{0});
  const auto inbox = std::make_shared<OutcomeInbox>();
  absl::Status error;  // the commands in flight still complete, so that a retry does not add to a full queue
  for (std::size_t in_flight = 0; in_flight > 0 || (error.ok() && !ready.empty());) {
    DAYBOOK_RETURN_IF_ERROR(store_.CheckTerm(term));
    for (; error.ok() && !ready.empty() && in_flight < kCommandsInFlightMax; ready.pop_front(), ++in_flight) {
      Submit(lanes[ready.front()].front(), *inbox, ready.front());
    }
    for (const auto& [lane, outcome] : inbox->Take()) {
      --in_flight;
      EventJob* const job = lanes[lane].front().job;
      const absl::Status completed = Complete(lanes[lane].front(), outcome);
      (IsTransient(completed) ? error : job->failure).Update(completed);
      lanes[lane].pop_front();
      // The event's later commands for this aggregate wait in its dead letter, so that a resend keeps their order.
      while (!completed.ok() && !lanes[lane].empty() && lanes[lane].front().job == job) lanes[lane].pop_front();
      if (!lanes[lane].empty()) ready.push_back(lane);
    }
  }
  return error;
}

void Dispatcher::Submit(const Step& step, OutcomeInbox& inbox, std::size_t tag) const {
  const Commands::Command& sent = step.job->commands[step.index];
  const EventMetadata& cause = step.job->event.metadata;
  const Timestamp now = store_.options().clock->Now();
  bus::BusCommand command;
  command.stream = sent.stream;
  command.type = sent.type;
  command.payload = sent.payload;
  runtime::CommandOptions options;
  std::string name = absl::StrCat(step.index);
  const auto rejections = step.job->rejections.find(static_cast<std::uint32_t>(step.index));
  if (rejections != step.job->rejections.end()) absl::StrAppend(&name, "/", rejections->second);
  options.id = CommandId(NameBasedUuid(step.job->key, name));
  options.deadline = ToAbslTime(now) + kCommandTimeout;
  options.actor = listener_.name;
  options.correlation_id = cause.correlation_id.empty() ? cause.command_id.ToString() : cause.correlation_id;
  options.causation_id = cause.event_id.ToString();
  options.traceparent = cause.traceparent;
  options.background = true;
  if (std::optional<Span> span = NextSpan(cause.traceparent, SpanKind::kConsumer, "listen " + listener_.name, now)) {
    options.traceparent = span->context;
    EndSpan(*std::move(span));
  }
  const absl::Status routed = router_.Execute(command, std::move(options), inbox.HandlerFor(tag));
  if (!routed.ok()) inbox.HandlerFor(tag)(routed);
}

absl::Status Dispatcher::Complete(const Step& step, const absl::StatusOr<runtime::CommandOutcome>& outcome) const {
  const Commands::Command& command = step.job->commands[step.index];
  if (!outcome.ok()) return IsTransient(outcome.status()) ? outcome.status() : Annotate(outcome.status(), command.type);
  (outcome->duplicate ? results_.back() : results_[static_cast<std::size_t>(outcome->result)]).Increment();
  if (const std::optional<Reject>& rejection = outcome->rejection;
      rejection && std::ranges::count(listener_.expected_refusals, rejection->reason) == 0) {
    ++step.job->rejections[static_cast<std::uint32_t>(step.index)];
    // The rejection's message may be personal, and the list of dead letters is not masked.
    const std::string message =
        absl::StrCat(command.stream.text(), " rejected ", command.type, ": ", rejection->reason);
    return WithReason(absl::FailedPreconditionError(message), rejection->reason);
  }
  step.job->executed.push_back(HashOfCommand(command));
  return absl::OkStatus();
}

}  // namespace daybook::subscriptions::internal
