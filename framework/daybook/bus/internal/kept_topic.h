#ifndef DAYBOOK_BUS_INTERNAL_KEPT_TOPIC_H_
#define DAYBOOK_BUS_INTERNAL_KEPT_TOPIC_H_

#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"

namespace daybook::bus {

// Creates a topic of one partition that keeps its records for ever, unless there is a topic of this name. Logs a
// warning, once per process, if the retention of that topic is limited or may not be read.
//
//   DAYBOOK_RETURN_IF_ERROR(EnsureKeptTopic(bus.admin(), "orders.dlq", absl::Seconds(30)));
//
// Errors as Admin::CreateTopic. Thread safety: a free function.
absl::Status EnsureKeptTopic(Admin& admin, std::string_view topic, absl::Duration timeout);

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_KEPT_TOPIC_H_
