#ifndef DAYBOOK_BUS_INTERNAL_NEW_TOPIC_H_
#define DAYBOOK_BUS_INTERNAL_NEW_TOPIC_H_

#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"

namespace daybook::bus {

// Describes a topic that CreateTopic has just created or found. Brokers learn of a new topic one by one, so this asks
// again while the answer is kNotFound. kUnavailable: the topic did not appear in time.
//
// Thread safety: as `admin`.
absl::StatusOr<TopicSpec> DescribeNewTopic(Admin& admin, std::string_view topic, absl::Duration timeout);

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_NEW_TOPIC_H_
