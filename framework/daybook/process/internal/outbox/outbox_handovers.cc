#include "daybook/process/internal/outbox/outbox_handovers.h"

#include <algorithm>

#include "daybook/base/internal/check.h"
#include "daybook/base/internal/trace_context.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/refusals.h"
#include "daybook/process/internal/runner/trace_of.h"

namespace daybook::process::internal {
namespace {

constexpr absl::Duration kHandoverRetryDelay = absl::Seconds(1);
constexpr absl::Duration kHandoverTimeout = absl::Seconds(10);

v1::SentCommand CommandOf(const OutboxWork& timer) {
  Cause cause = CauseOf(timer.cause);
  v1::SentCommand command;
  command.set_id(std::string(timer.id.raw()));
  command.set_stream(IsValidUtf8(timer.action.stream.text()) ? timer.action.stream.text() : "");
  command.set_type(timer.action.type);
  command.set_payload(timer.action.payload);
  command.set_correlation_id(std::move(cause.correlation_id));
  command.set_causation_id(std::move(cause.causation_id));
  return command;
}

}  // namespace

OutboxHandovers::~OutboxHandovers() {
  for (auto& [key, line] : lines_) setup_.held.Release(line.held);
}

void OutboxHandovers::Add(Ticket ticket, const OutboxWork& work, Timer timer, const absl::Status& refusal) {
  const Outgoing::Action& action = work.action;
  v1::OutboxHandover message;
  message.set_position(Pack({log_.options().partition, work.position}));
  if (work.erasure) {
    message.mutable_erasure()->set_stream(StreamId(setup_.code.source, work.key).text());
    message.mutable_erasure()->set_revision(work.erasure->value());
  } else if (work.is_call()) {
    v1::SentCall& call = *message.mutable_call();
    call.set_id(std::string(work.id.raw()));
    call.set_to(action.name);
    call.set_type(action.type);
    call.set_payload(action.payload);
    if (!refusal.ok()) {
      v1::ProcessCallAnswer answer = AnswerTo(call, refusal);
      AddLetter(call, {}, answer);
      *message.mutable_letter() = std::move(*answer.mutable_letter());
    }
  } else if (action.kind == Outgoing::Action::Kind::kCancel) {
    message.set_cancelled_timer(action.name);
  } else if (timer == Timer::kFired) {
    *message.mutable_command() = CommandOf(work);
  } else {
    message.mutable_timer()->set_name(action.name);
    message.mutable_timer()->set_due_us(action.due.micros());
    *message.mutable_timer()->mutable_command() = CommandOf(work);
  }
  if (!work.cause.traceparent.empty()) NoteTracedInput();
  Line& line = lines_[work.key];
  if (line.waiting.empty()) next_rounds_.emplace(MonotonicNow(), work.key);
  line.waiting.push_back({ticket, std::move(message), daybook::internal::ReadTraceparent(work.cause.traceparent)});
  ++size_;
}

bool OutboxHandovers::MayHold(const std::string& key) const {
  if (lines_.contains(key)) return true;
  const absl::StatusOr<store::StreamHead> head = log_.store().Head(StreamId(setup_.code.category, key));
  return !head.ok() || head->revision != Revision();
}

std::vector<Ticket> OutboxHandovers::Advance() {
  std::vector<Ticket> durable;
  if (lines_.empty()) return durable;
  for (const auto& [sent, status] : results_->Take()) {
    Line& line = lines_.at(sent.first);
    if (!status.ok()) line.succeeded = std::min(line.succeeded, sent.second);
    line.failure.Update(status);
    --in_flight_;
    if (--line.unanswered == 0) EndRound(sent.first, durable);
  }
  const absl::Duration now = MonotonicNow();
  while (in_flight_ < kInFlightMax && !next_rounds_.empty() && next_rounds_.begin()->first <= now) {
    SendRound(next_rounds_.extract(next_rounds_.begin()).mapped());
  }
  return durable;
}

void OutboxHandovers::SendRound(const std::string& key) {
  Line& line = lines_.at(key);
  DAYBOOK_CHECK(line.unanswered == 0, "an aggregate has at most one round of handovers in flight");
  line.succeeded = line.unanswered = std::min(line.waiting.size(), kRoundMax);
  in_flight_ += line.unanswered;
  bus::BusCommand command;
  command.stream = StreamId(setup_.code.category, key);
  command.type = codec::TypeName<v1::OutboxHandover>();
  auto handover = line.waiting.begin();
  for (std::size_t i = 0; i < line.unanswered; ++i, ++handover) {
    command.payload = handover->message.SerializeAsString();
    runtime::CommandOptions options;
    options.actor = setup_.code.category;
    options.traceparent = handover->traceparent;
    options.deadline = ToAbslTime(setup_.clock.Now()) + kHandoverTimeout;
    options.passed_on = runtime::PassedOn::kToDecide;  // never forwarded: the next leader repeats the work
    const absl::Status sent =
        setup_.router.Execute(command, std::move(options), [results = results_, key, i](const auto& outcome) {
          const bool is_rejected = outcome.ok() && outcome->rejection;
          results->Put({key, i},
                       is_rejected ? absl::FailedPreconditionError(outcome->rejection->message) : outcome.status());
        });
    if (!sent.ok()) results_->Put({key, i}, sent);
  }
}

void OutboxHandovers::EndRound(const std::string& key, std::vector<Ticket>& durable) {
  Line& line = lines_.at(key);
  for (; line.succeeded > 0; --line.succeeded, --size_) {
    durable.push_back(line.waiting.front().ticket);
    line.waiting.pop_front();
  }
  const absl::Status failure = std::exchange(line.failure, absl::OkStatus());
  if (failure.ok()) {
    line.failed_rounds = 0;
    setup_.held.Release(line.held);
  } else {
    setup_.hold(line.held, Unpack(line.waiting.front().message.position()), {key, "", "", "", ++line.failed_rounds, {}},
                failure);
  }
  if (line.waiting.empty()) {
    lines_.erase(key);
  } else {
    next_rounds_.emplace(MonotonicNow() + (failure.ok() ? absl::ZeroDuration() : kHandoverRetryDelay), key);
  }
}

}  // namespace daybook::process::internal
