#ifndef DAYBOOK_RUNTIME_INTERNAL_NUL_CHECK_H_
#define DAYBOOK_RUNTIME_INTERNAL_NUL_CHECK_H_

#include "absl/status/status.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::runtime::internal {

// kInvalidArgument (reason NUL_IN_TEXT): the aggregate refuses NUL, and a string field of the command has one.
// A captured change passes, because its source has already committed it. Thread safety: a free function.
absl::Status CheckNoNul(const Request& request);

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_NUL_CHECK_H_
