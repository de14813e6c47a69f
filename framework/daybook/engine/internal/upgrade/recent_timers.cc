#include "daybook/engine/internal/upgrade/recent_timers.h"

#include <cstdint>
#include <memory>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/process/internal/outbox/outbox_process.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/load_state.h"
#include "daybook/runtime/internal/outbox_cursors.h"

namespace daybook::app::internal {
namespace {

// Returns the first revision after `cursor` of each stream of the category, by key.
absl::StatusOr<std::map<std::string, Revision>> RevisionsAfter(store::EventStore& log, Position cursor,
                                                               const std::string& category) {
  const std::string prefix = category + "/";
  std::map<std::string, Revision> first;
  for (const auto events = log.ReadAll(cursor.Next());;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return first;
    const store::EventView& event = events->event();
    if (event.stream.starts_with(prefix)) first.emplace(event.stream.substr(prefix.size()), event.revision);
  }
}

// Runs an outbox's On for the end of a stream.
struct TimerReplay {
  absl::StatusOr<std::vector<Outgoing::Action>> TimersOf(const StreamId& stream, Revision from) const {
    std::unique_ptr<runtime::internal::StateBox> state = ops.NewState();
    if (from != Revision(1)) {
      DAYBOOK_ASSIGN_OR_RETURN(auto loaded,
                               runtime::internal::LoadStateAt(log, ops, stream, Revision(from.value() - 1)));
      state = std::move(loaded.state);
    }
    std::map<std::string, Outgoing::Action> by_name;
    for (const auto events = log.ReadStream(stream, from, store::Direction::kForwards);;) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
      if (!has_event) break;
      const store::EventView& event = events->event();
      process::internal::InputOrigin origin = {stream, event.revision, {partition, event.position}, {}};
      DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, origin.metadata));
      std::shared_ptr<void> decoded;
      Outgoing out;
      DAYBOOK_RETURN_IF_ERROR(code.apply({ops, event, origin, partitions, decoded}, *state, out));
      for (const Outgoing::Action& action : out.actions()) {
        if (action.kind == Outgoing::Action::Kind::kCancel) by_name.erase(action.name);
        if (action.kind == Outgoing::Action::Kind::kSchedule) by_name[action.name] = action;
      }
    }
    std::vector<Outgoing::Action> timers;
    timers.reserve(by_name.size());
    for (auto& [name, timer] : by_name) timers.push_back(std::move(timer));
    return timers;
  }

  const process::internal::OutboxCode& code;
  const runtime::internal::AggregateOps& ops;
  store::EventStore& log;
  PartitionId partition;
  std::uint32_t partitions;
};

}  // namespace

absl::StatusOr<TimersByKey> ReadRecentTimers(const OutboxPart& outbox, const codec::Upcasters& upcasters,
                                             const std::vector<store::EventStore*>& logs, std::size_t partition) {
  store::EventStore& log = *logs[partition];
  const auto cursors = runtime::internal::OutboxCursors::Read(log, outbox.code.category);
  if (absl::IsNotFound(cursors.status())) return TimersByKey();  // the outbox has never run
  DAYBOOK_RETURN_IF_ERROR(cursors.status());
  DAYBOOK_ASSIGN_OR_RETURN(const auto first_revisions, RevisionsAfter(log, cursors->timers, outbox.code.source));
  const auto ops = outbox.new_source_ops(upcasters);
  const TimerReplay replay = {outbox.code, *ops, log, PartitionId(static_cast<std::uint32_t>(partition)),
                              static_cast<std::uint32_t>(logs.size())};
  TimersByKey timers;
  for (const auto& [key, from] : first_revisions) {
    DAYBOOK_ASSIGN_OR_RETURN(auto of_stream, replay.TimersOf(StreamId(outbox.code.source, key), from));
    if (!of_stream.empty()) timers[key] = std::move(of_stream);
  }
  return timers;
}

}  // namespace daybook::app::internal
