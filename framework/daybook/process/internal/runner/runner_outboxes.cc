// How the runner adds outboxes, and keeps one lane of each for every partition that it leads.
#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/process/internal/runner/runner_impl.h"
#include "daybook/runtime/internal/noted_processes.h"
#include "daybook/runtime/internal/outbox_cursors.h"

namespace daybook::process {
namespace {

using runtime::internal::OutboxCursors;

// The input that exists if an outbox has started with From::kBeginning. Its prefix lets it survive an import.
std::string BeginningNoteOf(const std::string& category) { return "daybook.processes.beginning/" + category; }

absl::Status StoreInputAndWait(runtime::Partition& log, store::InputPosition input) {
  absl::Status status;
  absl::Notification answered;
  bus::internal::StoreInputLater(log, std::move(input), [&](const auto& stored) {
    status = stored.status();
    answered.Notify();
  });
  answered.WaitForNotification();
  return status;
}

absl::Status CheckSkippedNoTimers(const std::string& category, runtime::Partition& log) {
  const absl::Status has_run = OutboxCursors::Read(log.store(), category).status();
  if (!has_run.ok()) return absl::IsNotFound(has_run) ? absl::OkStatus() : has_run;
  DAYBOOK_ASSIGN_OR_RETURN(const auto note, log.store().FindInputPosition(BeginningNoteOf(category)));
  if (note) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the outbox ", category,
                   " has run without From::kBeginning, so it cannot cover earlier events now. Remove the argument, "
                   "and add an outbox with a new kCategory for the new timers"));
}

// Stores where a new outbox starts, before the partition executes any other command.
absl::Status DeclareOutbox(const std::string& category, From from, runtime::Partition& log) {
  absl::Status status = OutboxCursors::Read(log.store(), category).status();
  if (!absl::IsNotFound(status)) return status;
  const Position end = log.store().DurableWatermark();
  if (end != Position()) {
    Log(LogLevel::kInfo,
        from == From::kNow ? "an outbox starts at the end of the log, and ignores earlier events"
                           : "an outbox sets the timers of earlier events, but makes no calls for them",
        {{"outbox", category}, {"position", static_cast<std::int64_t>(end.value())}});
  }
  if (from == From::kNow) return StoreInputAndWait(log, OutboxCursors{end, end}.ToInput(category));
  DAYBOOK_RETURN_IF_ERROR(StoreInputAndWait(log, {BeginningNoteOf(category), "1"}));
  return StoreInputAndWait(log, OutboxCursors{end, Position()}.ToInput(category));
}

absl::Status OpenLane(internal::OutboxSetup& setup, runtime::Partition& log,
                      std::unique_ptr<internal::OutboxLane>& lane) {
  DAYBOOK_ASSIGN_OR_RETURN(auto stored, runtime::internal::OutboxProgress::Read(log.store(), setup.code.category));
  DAYBOOK_ASSIGN_OR_RETURN(internal::HeldEvents held, internal::ReadHeldEvents(log.store(), stored.held));
  lane = std::make_unique<internal::OutboxLane>(setup, log, std::move(stored), std::move(held));
  return absl::OkStatus();
}

}  // namespace

absl::Status ProcessRunner::AddOutbox(const internal::OutboxCode& code, From from) {
  if (from == From::kBeginning) {
    DAYBOOK_RETURN_IF_ERROR(impl_->CheckLogs(std::bind_front(CheckSkippedNoTimers, code.category)));
  }
  const Take take = [&router = impl_->router, category = code.category](const std::string& key, Input input,
                                                                        runtime::CommandOptions options,
                                                                        runtime::OutcomeHandler done) {
    const google::protobuf::Message& message = *runtime::internal::MessageIn(input);
    bus::BusCommand command;
    command.stream = StreamId(category, key);
    command.type = message.GetTypeName();
    command.payload = message.SerializeAsString();
    const auto shared = std::make_shared<runtime::OutcomeHandler>(std::move(done));
    const absl::Status sent =
        router.Execute(command, std::move(options), [shared](auto outcome) { (*shared)(std::move(outcome)); });
    if (!sent.ok()) (*shared)(sent);
  };
  DAYBOOK_RETURN_IF_ERROR(AddKind(code.category, std::string(kTodoListPrefix) + code.category, Calls::kTaken,
                                  {.has_local_inputs = true}, take));
  DAYBOOK_RETURN_IF_ERROR(impl_->AttachOutbox(*impl_->kinds.back(), code, from));
  if (upcasters_.contains(code.source)) impl_->kinds.back()->outbox->upcasters = upcasters_.at(code.source);
  return absl::OkStatus();
}

absl::Status ProcessRunner::Impl::AttachOutbox(Kind& kind, const internal::OutboxCode& code, From from) {
  const runtime::internal::AggregateOps* const source = kind.ops->registry->Find(code.source);
  if (source == nullptr || source->type_tag() != code.source_tag) {
    return absl::InvalidArgumentError(absl::StrCat("App::Outbox: ", code.category, " follows the aggregate ",
                                                   code.source, ", which was not added with App::Add"));
  }
  const auto hold = [this, &kind](internal::HeldWork::Handle& handle, const LogPlace& place,
                                  const ProcessFailure& failure, const absl::Status& status) {
    if (!handle && IsWorthLogging(status) && !kind.report.IsLogLimited("outbox"))
      LogFailure(kind, failure.process_key, status);
    Hold(kind, handle, internal::InputFrom(place), failure, status);
  };
  kind.outbox.reset(new internal::OutboxSetup{code, *source, partition, router, kind.send, *options.clock, own, limiter,
                                              kind.report, *kind.progress, kind.held, kind.copies, waker,
                                              std::bind_front(&Impl::IsWithheld, this), hold});
  kind.lanes.resize(own.logs().size());
  return partition.AtEachTerm(std::bind_front(DeclareOutbox, code.category, from));
}

void ProcessRunner::Impl::WarnOfMissingOutboxes() const {
  store::EventStore& log = own.logs().front()->store();
  const absl::StatusOr<std::vector<std::string>> noted = runtime::NotedProcesses(log);
  if (!noted.ok()) return;  // this instance does not store the partition
  for (const std::string& category : *noted) {
    // App::OpenAggregates has the program's outboxes as aggregates, although it does not run them.
    if (router.HasCategory(category) || !OutboxCursors::Read(log, category).ok()) continue;
    Log(LogLevel::kWarning,
        "an outbox that has run on this log is not in the program, so its calls and timers wait until it is added "
        "again",
        {{"outbox", category}});
  }
}

void ProcessRunner::Impl::AdvanceLanes(Kind& kind) {
  for (std::size_t i = 0; i < kind.lanes.size(); ++i) {
    std::unique_ptr<internal::OutboxLane>& lane = kind.lanes[i];
    runtime::Partition& log = *own.logs()[i];
    if (lane != nullptr && (!own.HasLog(i) || lane->term() != log.term())) lane.reset();
    if (lane == nullptr && own.HasLog(i) && log.term() != 0) {
      const absl::Status opened = OpenLane(*kind.outbox, log, lane);
      if (!opened.ok() && !kind.report.IsLogLimited("cursors")) {
        Log(LogLevel::kError, "an outbox cannot read its cursors; retrying", {{"error", opened.ToString()}});
      }
    }
    if (lane != nullptr) lane->Advance();
  }
}

Timestamp ProcessRunner::Impl::DeadlineTime(const Kind& kind) const {
  Timestamp time = options.clock->Now();
  for (std::size_t i = 0; i < kind.lanes.size(); ++i) {
    if (!own.HasLog(i)) continue;
    const internal::OutboxLane* const lane = kind.lanes[i].get();
    const bool is_current = lane != nullptr && lane->term() == own.logs()[i]->term();
    time = std::min(time, is_current ? lane->settled_until() : Timestamp());
  }
  return time;
}

bool ProcessRunner::Impl::HoldsTimers(const Kind& kind, const std::string& key) const {
  const std::size_t log =
      kind.lanes.size() == 1 ? 0 : partition.PartitionOf(StreamId(kind.category, key)).value_or(PartitionId()).value();
  const internal::OutboxLane* const lane = kind.lanes[log].get();
  return lane == nullptr || lane->term() != own.logs()[log]->term() || lane->HoldsTimersOf(key);
}

void ProcessRunner::Impl::FinishLanes(Kind& kind) {
  for (const std::unique_ptr<internal::OutboxLane>& lane : kind.lanes) {
    if (lane != nullptr) lane->Finish();
  }
  kind.lanes.clear();
}

}  // namespace daybook::process
