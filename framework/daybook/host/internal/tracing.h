#ifndef DAYBOOK_HOST_INTERNAL_TRACING_H_
#define DAYBOOK_HOST_INTERNAL_TRACING_H_

#include "absl/status/status.h"
#include "daybook/app/host.h"
#include "daybook/observe/internal/admin_endpoints.h"

namespace daybook::app {

// Records this program's traces and exports them to the collector in the setting trace_endpoint. Without that setting,
// it does nothing. Call it before starting other parts, so that their last spans are exported too. It adds the metrics
// trace_spans_sent_total and trace_spans_dropped_total.
//
// kInvalidArgument: a setting is invalid; the message names it.
absl::Status ExportTraces(const observe::BuildInfo& program, Host& host);

}  // namespace daybook::app

#endif  // DAYBOOK_HOST_INTERNAL_TRACING_H_
