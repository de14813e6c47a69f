#ifndef DAYBOOK_APP_INTERNAL_LISTENERS_H_
#define DAYBOOK_APP_INTERNAL_LISTENERS_H_

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/base/log.h"
#include "daybook/http/server.h"

// What Edges shares with an embedded app, which must not link rpc::Server. Thread safety: as Host.
namespace daybook::app::internal {

absl::StatusOr<std::unique_ptr<http::Server>> StartRest(const EdgeSettings& settings, http::Router router, Host& host);

// Gives requests in flight `limit` to finish, and destroys the server. It may be null.
template <class Server>
void DrainListener(std::string_view edge, std::unique_ptr<Server>& server, absl::Duration limit) {
  if (server == nullptr) return;
  const absl::Status drained = server->Drain(limit);
  server.reset();
  if (drained.ok()) return;
  Log(LogLevel::kWarning, "requests were cut off", {{"edge", std::string(edge)}, {"error", drained.ToString()}});
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_LISTENERS_H_
