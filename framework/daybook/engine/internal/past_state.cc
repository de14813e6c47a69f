#include "daybook/engine/internal/past_state.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/runtime/internal/load_state.h"

namespace daybook::app::internal {
namespace {

absl::Status ReplayTooLong() { return absl::ResourceExhaustedError("the replay exceeds its limits"); }

absl::Status ChargeEvent(const store::EventView& event, ReplayLimits& left) {
  const std::uint64_t bytes = event.envelope.size() + event.data.size();
  if (left.events_max == 0 || left.bytes_max < bytes) return ReplayTooLong();
  --left.events_max;
  left.bytes_max -= bytes;
  return absl::OkStatus();
}

absl::Status StreamEndsAt(const StreamId& stream, Revision end) {
  return absl::OutOfRangeError(absl::StrCat(stream.text(), " has ", end.value(), " events."));
}

absl::Status AmbiguousTime(const PastState& event) {
  return absl::InvalidArgumentError(absl::StrCat(
      "The state at that time is ambiguous. Revision ", event.revision.value(), " happened at its source at ",
      FormatTimestamp(*event.metadata.source_time), ", but was recorded here at ",
      FormatTimestamp(event.metadata.recorded_at), ". Give a revision instead."));
}

// Returns the event at the point, without a state. Only a search from the end is right if times go back.
absl::StatusOr<PastState> FindPoint(const StreamReplay& replay, const StatePoint& point, ReplayLimits& left) {
  if (point.revision == Revision()) return absl::NotFoundError("The first revision is 1.");
  const auto events = replay.read(point.revision.value_or(Revision()), store::Direction::kBackwards);
  std::optional<PastState> ambiguous;
  for (bool is_first = true;; is_first = false) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) break;
    const store::EventView& event = events->event();
    if (is_first && point.revision && event.revision < *point.revision) {
      return StreamEndsAt(replay.stream, event.revision);
    }
    PastState found = {nullptr, event.revision, event.position};
    DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, found.metadata));
    if (!point.time || found.metadata.recorded_at <= *point.time) {
      if (ambiguous) break;
      return found;
    }
    DAYBOOK_RETURN_IF_ERROR(ChargeEvent(event, left));
    if (found.metadata.source_time && *found.metadata.source_time <= *point.time) ambiguous = std::move(found);
  }
  if (ambiguous) return AmbiguousTime(*ambiguous);
  return absl::NotFoundError(absl::StrCat(replay.stream.text(), " has 0 events", point.time ? " at that time." : "."));
}

std::optional<PastState> UsableSnapshot(store::EventStore& log, const runtime::internal::AggregateOps& ops,
                                        const StreamId& stream) {
  const auto loaded = runtime::internal::LoadSnapshot(log, ops, stream).value_or(std::nullopt);
  if (!loaded || loaded->revision.value() < ops.snapshot_revision_min) return std::nullopt;
  const Message& state = ops.UseOf(*loaded->state, nullptr).state;
  PastState snapshot = {std::unique_ptr<Message>(state.New()), loaded->revision, loaded->position};
  snapshot.state->CopyFrom(state);
  return snapshot;
}

}  // namespace

absl::StatusOr<PastState> Replay(const StreamReplay& replay, const StatePoint& point, const ReplayLimits& limits) {
  ReplayLimits left = limits;
  DAYBOOK_ASSIGN_OR_RETURN(PastState past, FindPoint(replay, point, left));
  std::optional<PastState> snapshot = replay.snapshot ? replay.snapshot() : std::nullopt;
  if (snapshot && snapshot->revision > past.revision) snapshot.reset();
  past.state = snapshot ? std::move(snapshot->state) : std::unique_ptr<Message>(replay.empty->New());
  Revision folded = snapshot ? snapshot->revision : Revision();
  if (folded == past.revision) return past;
  if (past.revision.value() - folded.value() > left.events_max) return ReplayTooLong();
  for (const auto events = replay.read(folded.Next(), store::Direction::kForwards); folded < past.revision;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return StreamEndsAt(replay.stream, folded);  // another replica, which is a little behind
    const store::EventView& event = events->event();
    DAYBOOK_RETURN_IF_ERROR(ChargeEvent(event, left));
    absl::Status added;
    const absl::Status guarded =
        runtime::internal::GuardUserCode("Evolve", [&] { added = replay.fold(event, *past.state); });
    added.Update(guarded);
    if (event.revision != folded.Next()) added = absl::DataLossError("the event before it is missing");
    if (!added.ok()) {
      return absl::DataLossError(absl::StrCat(replay.stream.text(), " revision ", event.revision.value(),
                                              " cannot be read: ", added.message()));
    }
    folded = event.revision;
  }
  return past;
}

absl::StatusOr<PastState> ReadPastState(Engine& engine, const StreamId& stream, const StatePoint& point,
                                        const ReplayLimits& limits) {
  EngineCore& core = EngineCore::Of(engine);
  const StateFold& fold = std::ranges::find(core.aggregates(), stream.category(), &AggregatePart::category)->fold;
  store::EventStore& log = engine.store();
  StreamReplay replay = {
      stream, fold.empty, [&](Revision from, store::Direction to) { return log.ReadStream(stream, from, to); },
      [&](const store::EventView& event, Message& state) { return fold.add(event.type, event.data, state); }};
  // Even a snapshot from after an erasure has the erased values, if Evolve does not clear them.
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_filtered, core.HidesValuesOf(stream));
  if (!is_filtered) {
    DAYBOOK_RETURN_IF_ERROR(engine.CheckStream(stream));
    const auto* const ops = core.command_handler(stream.category()).ops();
    if (ops != nullptr) replay.snapshot = [&, ops] { return UsableSnapshot(log, *ops, stream); };
  }
  return Replay(replay, point, limits);
}

}  // namespace daybook::app::internal
