#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_ROLE_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_ROLE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "daybook/app/extension.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/internal/query/writes_settings.h"

namespace daybook::topics::internal {

enum class EventsFrom : std::uint8_t { kTopics, kCommandSide };

// Most fields hold the flag of the same name.
struct QueryRoleOptions {
  std::string program;  // names this process in dead letters
  EventsFrom events_from = EventsFrom::kTopics;
  std::vector<std::string> events_topics;
  std::vector<std::string> upstream_admin;
  WritesSettings writes;
  absl::Duration writes_timeout = absl::Seconds(10);
  std::string cursor_secret;  // see app::ExternalEvents
  // Used if the number of partitions is neither stored nor can be discovered; 0 = wait until it is discovered.
  std::size_t assumed_partitions = 0;
  bool restricts_callers = false;
  std::string kafka_brokers = {};  // for messages only
};

// Returns the extension whose Configure and Start turn a service into a query service. It serves one start. `bus` must
// outlive the parts that it gives to the host, and may be null with EventsFrom::kCommandSide.
std::unique_ptr<app::Extension> NewQueryRole(QueryRoleOptions options, bus::Bus* bus);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_QUERY_ROLE_H_
