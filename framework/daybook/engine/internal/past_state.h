#ifndef DAYBOOK_ENGINE_INTERNAL_PAST_STATE_H_
#define DAYBOOK_ENGINE_INTERNAL_PAST_STATE_H_

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/core/recorded.h"
#include "daybook/store/event_store.h"

// Computes an aggregate's state as it was, for StateAt, the console and `daybook state`. Thread safety: any thread.
namespace daybook::app::internal {

// Selects the last event that satisfies all given bounds. Times can go back within a stream, so earlier events with
// later times are part of the state too.
struct StatePoint {
  std::optional<Revision> revision = {};
  std::optional<Timestamp> time = {};  // compared with recorded_at
};

// Limits the events that a read passes over and folds, together.
struct ReplayLimits {
  std::uint64_t events_max = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
};

struct PastState {
  std::unique_ptr<Message> state;
  // Of the last event in the state.
  Revision revision = {};
  Position position = {};
  EventMetadata metadata = {};
};

// How to read and fold one stream.
struct StreamReplay {
  StreamId stream;
  const Message* empty;  // the default state
  std::function<std::unique_ptr<store::EventCursor>(Revision, store::Direction)> read;
  std::function<absl::Status(const store::EventView&, Message& state)> fold;
  std::function<std::optional<PastState>()> snapshot = {};  // may be empty; its result needs no metadata
};

// Errors:
//   kNotFound           the stream has no event at that point
//   kOutOfRange         it ends before the revision
//   kInvalidArgument    the time is ambiguous, because an event's source time and recorded time lie on both sides
//   kResourceExhausted  the limits are exceeded
//   kDataLoss           an event cannot be read
absl::StatusOr<PastState> Replay(const StreamReplay& replay, const StatePoint& point, const ReplayLimits& limits = {});

// Replays a running service's stream without its erased values, from its snapshot if that is not beyond the point.
// Precondition: the stream is valid, and the service has its aggregate.
absl::StatusOr<PastState> ReadPastState(Engine& engine, const StreamId& stream, const StatePoint& point,
                                        const ReplayLimits& limits = {});

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_PAST_STATE_H_
