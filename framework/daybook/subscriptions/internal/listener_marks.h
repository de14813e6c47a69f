#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_MARKS_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_MARKS_H_

#include <cstdint>

#include "daybook/subscriptions/internal/listener_source.h"
#include "daybook/v1/listener.pb.h"

// The marks in a listener's checkpoint. They recognize the events that it has seen, where its cursor cannot.
// Precondition of each function: the event is not malformed.
namespace daybook::subscriptions::internal {

// Returns whether the event follows a gap in its topic.
bool NoteLatest(const ReceivedEvent& event, v1::ListenerCheckpoint& checkpoint);

// Returns whether the event was seen before an operator resumed the listener on a replaced log.
bool PrecedesResume(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint);

enum class Order : std::uint8_t {
  kInOrder,
  kBehindOthers,  // its lane has no mark, but the listener has seen later events of its category
  kBehindLane,    // its lane has had later events
};

// Only a Daybook event from a topic can be behind, and it may then be a repeat.
Order OrderOf(const ReceivedEvent& event, const v1::ListenerCheckpoint& checkpoint);

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_MARKS_H_
