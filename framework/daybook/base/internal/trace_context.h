#ifndef DAYBOOK_BASE_INTERNAL_TRACE_CONTEXT_H_
#define DAYBOOK_BASE_INTERNAL_TRACE_CONTEXT_H_

#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Propagation of W3C Trace Context. Thread safety: every function from any thread.
namespace daybook::internal {

// A traceparent of any version, rewritten as version 00; "" = the text is none.
std::string ReadTraceparent(std::string_view text);

// Remembers a request's tracestate headers for its trace. Events do not store them, so only this process knows them,
// and only for the most recent traces.
void NoteTraceState(std::string_view traceparent, const std::vector<std::string_view>& headers);
// "" = none is known.
std::string TraceStateOf(std::string_view traceparent);

// While it lives, the HTTP requests that this thread sends belong to a trace.
class CurrentTrace {
 public:
  explicit CurrentTrace(std::string_view traceparent) : outer_(std::exchange(current_, traceparent)) {}
  ~CurrentTrace() { current_ = outer_; }
  CurrentTrace(const CurrentTrace&) = delete;
  CurrentTrace& operator=(const CurrentTrace&) = delete;

  // "" = none.
  static std::string_view traceparent() { return current_; }

 private:
  static inline thread_local std::string_view current_;
  const std::string_view outer_;
};

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_TRACE_CONTEXT_H_
