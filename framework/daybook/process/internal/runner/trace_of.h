#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_TRACE_OF_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_TRACE_OF_H_

#include <string>
#include <string_view>

#include "daybook/runtime/partition.h"

namespace daybook::process::internal {

// What is done for a row of a to-do list (todo.h) belongs to the trace of the event that the row comes from. Its
// traceparent; "" = the row is a deadline, or no trace is recorded.
std::string TraceOf(std::string_view row, runtime::Partition& partition);

// An event with a traceparent concerns a process. Until then, TraceOfCall reads nothing unless spans are recorded.
void NoteTracedInput();

// The traceparent for a call of `process`, whether or not spans are recorded; "" = none. A call that follows a deadline
// belongs to the trace of the last event that the process took, unless that was many steps ago.
std::string TraceOfCall(std::string_view row, const StreamId& process, runtime::Partition& partition);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_TRACE_OF_H_
