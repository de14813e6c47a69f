#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_WRITES_SERVER_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_WRITES_SERVER_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/topics/internal/query/writes_settings.h"

namespace daybook::topics::internal {

struct WritesServerOptions {
  WritesSettings writes;
  // Returns OK, or why the log must not be used, as before it has been compared with its topics. The timelines must be
  // final once it returns OK. Called from any thread; may be empty.
  std::function<absl::Status()> readiness = {};
  const cluster::Instance* instance = nullptr;  // in a cluster; the engine owns it
};

// Serves query services until the host stops: their writes, outcomes, single streams and the stored events. Returns the
// address that was bound. The host must keep the engine. kInvalidArgument: there are several addresses.
absl::StatusOr<std::string> ServeWrites(const WritesServerOptions& options, app::Engine& engine, app::Host& host);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_WRITES_SERVER_H_
