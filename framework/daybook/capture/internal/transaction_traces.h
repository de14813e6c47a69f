#ifndef DAYBOOK_CAPTURE_INTERNAL_TRANSACTION_TRACES_H_
#define DAYBOOK_CAPTURE_INTERNAL_TRANSACTION_TRACES_H_

#include <deque>
#include <string>
#include <utility>

#include "daybook/cdc/internal/command_sink.h"

namespace daybook::capture {

// Begins a trace for each transaction of a captured database, as far as traces are recorded (base/internal/trace.h).
// All commands that a transaction causes belong to its trace, whichever gateway sends them.
//
//   options.traceparent = traces.ContextOf(command);
//
// Thread safety: one thread.
class TransactionTraces {
 public:
  explicit TransactionTraces(std::string source) : source_(std::move(source)) {}

  // Names the first step: the way from the commit to the gateway. "" = there is no trace.
  std::string ContextOf(const cdc::Command& command);

 private:
  const std::string source_;
  std::deque<std::string> recorded_;  // first steps, the newest last: each is recorded once
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_TRANSACTION_TRACES_H_
