#include "daybook/forwarding/internal/replica_reads.h"

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/uuid.h"
#include "daybook/forwarding/internal/page_writer.h"
#include "daybook/store/internal/history.h"

namespace daybook::forwarding {
namespace {

constexpr absl::Duration kReadWaitMax = absl::Milliseconds(500);  // less than the server's drain time

absl::StatusOr<bool> HasCallersEvent(store::EventStore& log, const v1::FetchRequest& request) {
  const Position after(request.after());
  if (after == Position()) return true;
  if (const std::optional<Uuid> id = Uuid::FromBytes(request.event_id())) {
    const absl::Status compared = bus::internal::LogComparer(log).Check({after, *id}, {});
    if (compared.ok() || bus::internal::IsTopicConflict(compared)) return compared.ok();
    return compared;
  }
  if (request.tip().empty()) return true;
  DAYBOOK_ASSIGN_OR_RETURN(const auto mark, store::internal::MarkAt(log, after));
  return mark && std::string(mark->tip.begin(), mark->tip.end()) == request.tip();
}

absl::Status CheckFetchPosition(runtime::Partition& partition, const v1::FetchRequest& request) {
  store::EventStore& log = partition.store();
  const Position after(request.after());
  if (log.DurableWatermark() < after) {
    const absl::Status replicated = AwaitReplication(partition);
    if (const Position end = log.DurableWatermark(); end < after) {
      DAYBOOK_RETURN_IF_ERROR(replicated);
      return absl::FailedPreconditionError(absl::StrCat("partition ", request.partition(), " ends at position ",
                                                        end.value(), ", before ", after.value()));
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(const bool matches, HasCallersEvent(log, request));
  if (matches) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("partition ", request.partition(), " has another event at position ", after.value()));
}

absl::Status ReadEvents(store::EventStore& copy, const v1::ReadRequest::Events& question, v1::ReadAnswer& answer) {
  const auto direction = question.backwards() ? store::Direction::kBackwards : store::Direction::kForwards;
  const StreamId stream = StreamId::Parse(question.stream()).value_or(StreamId());
  const std::unique_ptr<store::EventCursor> cursor = copy.ReadStream(stream, Revision(question.from()), direction);
  LogPageWriter page(copy, LogPageWriter::kBytesMax, *answer.mutable_events());
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more) return absl::OkStatus();
    if (page.is_full() || answer.events_size() >= static_cast<int>(question.events_max())) {
      answer.set_has_more(true);
      return absl::OkStatus();
    }
    page.AddUnnamed(cursor->event());
  }
}

absl::Status ReadSnapshot(store::EventStore& copy, const std::string& stream, v1::ReadAnswer& answer) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<store::SnapshotRow> row,
                           copy.FindSnapshot(StreamId::Parse(stream).value_or(StreamId())));
  if (!row) return absl::OkStatus();
  v1::ReadAnswer::Snapshot& read = *answer.mutable_snapshot();
  read.set_revision(row->revision.value());
  read.set_position(row->position.value());
  read.set_fingerprint(row->fingerprint);
  read.set_state(row->state);
  return absl::OkStatus();
}

absl::Status ReadOutcome(store::EventStore& copy, const v1::ReadRequest::Outcome& question, v1::ReadAnswer& answer) {
  const std::optional<Uuid> id = Uuid::FromBytes(question.command_id());
  if (!id) return absl::InvalidArgumentError("a command id has 16 bytes");
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<store::OutcomeRow> row,
                           copy.FindOutcome(CommandId(*id), Timestamp::FromMicros(question.not_before_us())));
  if (!row) return absl::OkStatus();
  answer.mutable_outcome()->set_decided_at_us(row->decided_at.micros());
  answer.mutable_outcome()->set_value(row->value);
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadFromReplica(store::EventStore& copy, const v1::ReadRequest& question, v1::ReadAnswer& answer) {
  switch (question.question_case()) {
    case v1::ReadRequest::kEvents:
      return ReadEvents(copy, question.events(), answer);
    case v1::ReadRequest::kSnapshotOf:
      return ReadSnapshot(copy, question.snapshot_of(), answer);
    case v1::ReadRequest::kOutcome:
      return ReadOutcome(copy, question.outcome(), answer);
    case v1::ReadRequest::kSchemas:
    case v1::ReadRequest::kLogs:
    case v1::ReadRequest::QUESTION_NOT_SET:
      break;
  }
  return absl::UnimplementedError("this release does not support the request: update this instance");
}

absl::Status FetchEvents(runtime::Partition& partition, const v1::FetchRequest& request, v1::FetchResponse& response) {
  DAYBOOK_RETURN_IF_ERROR(CheckFetchPosition(partition, request));
  if (request.events_max() > 0) {
    LogPageWriter page(partition.store(), request.bytes_max(), *response.mutable_events());
    DAYBOOK_RETURN_IF_ERROR(page.AddAfter(Position(request.after()), request.events_max(), kReadWaitMax));
  }
  response.set_end(partition.store().DurableWatermark().value());
  return absl::OkStatus();
}

absl::Status AwaitReplication(runtime::Partition& partition) {
  const absl::Duration deadline = MonotonicNow() + kReadWaitMax;
  const std::uint64_t barrier = partition.RequestBarrier();
  while (!partition.HasReachedBarrier(barrier)) {
    if (MonotonicNow() >= deadline) return absl::UnavailableError("its replica has not caught up with the journal");
    daybook::internal::Sleep(absl::Milliseconds(2));  // a barrier can only be polled
  }
  return absl::OkStatus();
}

absl::Status PlacementDiffers(std::string_view category) {
  return WithReason(
      absl::UnavailableError(absl::StrCat("This query service and its command side use a different PlacementOf for ",
                                          ToAbsl(category), ". An operator must run the same release on both.")),
      "PLACEMENT_DIFFERS");
}

absl::Status NoReplica(std::uint32_t partition) {
  return WithReason(absl::UnavailableError(absl::StrCat("this instance has no replica of partition ", partition)),
                    "NOT_OWNER");
}

}  // namespace daybook::forwarding
