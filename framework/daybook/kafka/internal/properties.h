#ifndef DAYBOOK_KAFKA_INTERNAL_PROPERTIES_H_
#define DAYBOOK_KAFKA_INTERNAL_PROPERTIES_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/kafka/internal/handles.h"
#include "daybook/kafka/internal/kafka_bus.h"

namespace daybook::bus::internal {

enum class Role { kConsumer, kProducer };

using Settings = std::map<std::string, std::string>;

// Combines the user's properties with a client's own settings. A property wins if it only tunes performance. Otherwise
// the setting wins, and a warning names the property. kInvalidArgument names an unknown, malformed or forbidden one.
absl::StatusOr<ConfHandle> CombineProperties(const KafkaOptions& options, Role role, const std::string& client,
                                             const Settings& own);

// Applies a producer's limits to combined properties. The user's may allow larger records, and ask for smaller batches.
absl::Status LimitSizes(const SizeLimits& sizes, rd_kafka_conf_t* conf);

// Returns the value of a property, or "" if it has none.
std::string ValueIn(const rd_kafka_conf_t* conf, const std::string& name);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_KAFKA_INTERNAL_PROPERTIES_H_
