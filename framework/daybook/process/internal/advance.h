#ifndef DAYBOOK_PROCESS_INTERNAL_ADVANCE_H_
#define DAYBOOK_PROCESS_INTERNAL_ADVANCE_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "daybook/core/context.h"
#include "daybook/core/decision.h"
#include "daybook/core/reaction.h"
#include "daybook/core/recorded.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/uuid.h"
#include "daybook/v1/process.pb.h"

// What ProcessAggregate does that does not depend on the user's types. Pure functions.
namespace daybook::process::internal {

// The event of an input, besides its message. `stream` and `metadata` outlive the Recorded that refers to them.
struct EventContext {
  StreamId stream;
  EventMetadata metadata;
};
// "" or what is wrong with it.
std::string ReadContext(const v1::ProcessInput& input, EventContext& context);

// Whether the process has taken the event at this position, as in ProcessInput, or a later one of its partition.
bool IsTaken(const v1::ProcessState& process, std::uint64_t position);
// Whether the event goes to a process that was never started, or is an erasing event for one that has ended.
bool ConcernsNone(const v1::ProcessState& process, const v1::ProcessInput& input);
// Whether the process has taken the erasure of `stream` at this revision, or a later one.
bool HasTakenErasure(const v1::ProcessState& process, std::string_view stream, std::uint64_t revision);
v1::ProcessAdvanced Ignored(const v1::ProcessInput& input);

// "" if the process may take the event: a start where none runs, anything else where one does.
std::string WhyNotTaken(const v1::ProcessState& process, const v1::ProcessInput& input, const StreamId& stream);
v1::ProcessAdvanced Failed(const v1::ProcessInput& input, const std::string& error);

// An id as the messages hold it: 16 bytes.
Uuid UuidOf(std::string_view bytes);

// What the commands that follow from an input carry.
struct Cause {
  std::string correlation_id;
  std::string causation_id;
};
Cause CauseOf(const v1::ProcessInput& input, const v1::ProcessState& process);
Cause CauseOf(const EventMetadata& input);
Cause CauseOf(const v1::SentCommand& answered);
Cause CauseOf(const v1::ProcessState& process);

// A view of what one or several consecutive steps do. Cancellations apply before new calls and deadlines.
struct Effects {
  Effects() = default;
  Effects(const Reaction& reaction)  // NOLINT(google-explicit-constructor)
      : commands(reaction.commands()),
        calls(reaction.calls()),
        cancelled_calls(reaction.cancelled_calls()),
        deadlines(reaction.deadlines()),
        cancelled(reaction.cancelled()),
        ended(reaction.ended()) {}

  std::span<const Reaction::Command> commands;
  std::span<const Reaction::Question> calls;
  std::span<const std::string> cancelled_calls;
  std::span<const Reaction::Deadline> deadlines;
  std::span<const std::string> cancelled;
  bool ended = false;
  int commands_finished = 0;  // commands before `commands` that already have an outcome
};

// Returns the id of the command with this index among the commands of the process's next event.
Uuid CommandIdOf(int index, const Context& context);

// The reaction as an event. Ids of commands and calls come from the process, its revision and their order, so that a
// repeated decision gives the same ones. `wall_us` is the input's, as in ProcessInput.
v1::ProcessAdvanced Advance(const v1::ProcessState& process, const Effects& effects, const Cause& cause,
                            std::int64_t wall_us, const Context& context);

// nullptr: it was answered, or never sent.
const v1::SentCommand* FindWaiting(const v1::ProcessState& process, std::string_view command_id);
// nullptr: it was answered or cancelled, or never made.
const v1::SentCall* FindCall(const v1::ProcessState& process, std::string_view call_id);
bool IsSet(const v1::ProcessState& process, const v1::ProcessDeadline& deadline);
StreamId StreamOf(const v1::SentCommand& command);
Reject RejectOf(const v1::Refusal& refusal);

void Evolve(v1::ProcessState& process, const v1::ProcessAdvanced& event);

// Removes what an erasure removes from a step: the state, the payloads and the operator's note.
void ClearValues(v1::ProcessAdvanced& step);

// Wraps a ProcessResolution or a ProcessErasure in an input without a position, because users may rely on the
// alternatives of ProcessAggregate::Command.
v1::ProcessInput AsSagaCommand(const google::protobuf::Message& command);
bool IsSagaCommand(const v1::ProcessInput& input);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_ADVANCE_H_
