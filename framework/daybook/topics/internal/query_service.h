#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_SERVICE_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_SERVICE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/app.h"
#include "daybook/app/edge_settings.h"
#include "daybook/app/edges.h"
#include "daybook/app/host.h"
#include "daybook/bus/bus.h"
#include "daybook/topics/internal/writes_settings.h"

namespace daybook::topics::internal {

// The settings of RunQueries, apart from those of the brokers. Most fields hold the flag of the same name.
struct QueryServiceOptions {
  std::string program;   // names this process in dead letters
  std::string captured;  // see QueryService
  std::string data_dir;
  bool must_exist = false;
  std::vector<std::string> events_topics;
  std::vector<std::string> upstream_admin;
  app::EdgeSettings edges;
  WritesSettings writes;
  absl::Duration writes_timeout = absl::Seconds(10);
  std::string cursor_secret;  // see app::ExternalEvents
};

// Starts a query service as parts of `host`, and returns its listeners. Neither the brokers nor the command service
// have to be running. `app` and `bus` must outlive the parts.
absl::StatusOr<const app::Edges*> StartQueryService(const QueryServiceOptions& options, const App& app, bus::Bus& bus,
                                                    app::Host& host);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_SERVICE_H_
